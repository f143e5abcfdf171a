"""Windows by wimboot, as far as it can be tested without Microsoft's media. No Windows program runs here.

PXE_WIMBOOT names the file wimboot for the test in QEMU; Debian has no package of it.
"""

import concurrent.futures
import hashlib
import json
import os
import re
import subprocess
from xml.etree import ElementTree

import pytest
from conftest import BUILD, ROOT
from consent import needs_consent
from lab import PATIENCE, run, wait_for
from test_image import files_of
from windows_media import EDITIONS, build_programs, make_medium, write
from winpe import WinPE, start_wine, stop_wine

pytestmark = pytest.mark.full

PASSWORD = "p%PATH%&<\"^'>!ä€ {{x}}]]>"
XML = {"": "urn:schemas-microsoft-com:unattend"}
DRIVERS = {"net card/e1.inf": b"[Version]", "net card/e1.sys": b"network", "disk/A name that is longer than 31 characters.inf": b"[Version]"}


@pytest.fixture(scope="module")
def programs(tmp_path_factory):
    return build_programs(tmp_path_factory.mktemp("windows") / "programs")


@pytest.fixture(scope="module")
def node(lab, programs):
    """With the profiles `win` and `with-drivers`."""
    node, top = lab.nodes[0], programs.parent
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("image", "push", "wimboot", write(top / "loader", {"wimboot": b"stands for wimboot"}))
    node.pxectl("image", "push", "win11", make_medium(top, programs, filler_bytes=16 << 20))
    node.pxectl("image", "push", "drivers", write(top / "drivers", DRIVERS))
    node.pxectl("secret", "set", "admin_password", "-", input=PASSWORD)
    for name, more in {"win": [], "with-drivers": ["--drivers", "drivers"]}.items():
        node.pxectl("profile", "add-os", name, "--image", "win11", "--var", "edition=windows 11 PRO", *more)
    lab.wait_ticket_key()
    return node


@pytest.fixture
def host(node, client):
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "local")
    assert client.udhcpc()
    return client


def script_of(node, host, arch=7):
    return host.run("curl", "-fsS", "--noproxy", "*", f"http://{node.ip}/boot/{host.mac.replace(':', '-')}.ipxe?arch={arch}&boot=1a2b").stdout


def load(node, host, profile, directory, variables=None):
    """Arms the host and fetches its files as iPXE does. Returns their names in order. The variables are set in between, so that
    wrong ones reach the machine."""
    node.pxectl("boot", "once", host.name, profile)
    for name, value in (variables or {}).items():
        node.pxectl("host", "set", host.name, "--var", f"{name}={value}")
    script = script_of(node, host)
    base = re.search(r"^set node0 (.*)", script, re.M)
    assert base, script
    files = re.findall(r"^initrd --timeout \d+ --name (\S+) \$\{base\}(\S+)", script.partition(":try1\n")[0], re.M)
    host.run("curl", "-fsS", "--fail-early", "--noproxy", "*", *[word for name, path in files for word in ("-o", directory / name, base[1] + path)])
    return [name for name, _ in files]


def outcome(node, host):
    return node.pxectl("boot", "show", host.name, check=False).stdout


def add_os(node, *words, **kwargs):
    return node.pxectl("profile", "add-os", *words, check=False, **kwargs)


# ---- add-os

def test_curl_comes_with_the_dlls_that_windows_pe_lacks(node):
    assert sorted(files_of(node, "win-winpe")) == ["sources/boot.wim", "sources/install.wim", "winpe/curl.exe", "winpe/first.dll",
                                                   "winpe/medium.ini", "winpe/second.dll"]


def test_the_edition_is_checked_against_the_medium(node):
    done = add_os(node, "wrong", "--image", "win11", "--var", "edition=Windows 11")
    assert done.returncode == 2 and all(edition in done.stderr for edition in EDITIONS), done
    assert "wrong" not in node.pxectl("image", "list").stdout + node.pxectl("profile", "list").stdout
    done = add_os(node, "open", "--image", "win11")
    assert done.returncode == 0 and "edition is required" in done.stderr and EDITIONS[2] in done.stderr, done
    assert "not been tried with Windows" in done.stderr and "secret set admin_password" in done.stderr
    assert [add_os(node, "open", "--replace", "--var", f"edition={index}").returncode for index in (3, 4)] == [0, 2]


@pytest.mark.parametrize("flaw, text", [({"arch": 12}, "only x64"), ({"without": ["curl.exe"]}, r"System32\curl.exe"),
                                        ({"without": ["second.dll"]}, r"System32\second.dll")])
def test_a_medium_that_cannot_be_installed_is_refused(node, programs, tmp_path, flaw, text):
    node.pxectl("image", "push", "flawed", make_medium(tmp_path, programs, **flaw))
    done = add_os(node, "flawed", "--var", "edition=1")
    assert done.returncode != 0 and text in done.stderr, done


def test_add_os_says_what_it_lacks(node, tmp_path):
    node.pxectl("image", "push", "damaged", write(tmp_path, {"sources/boot.wim": b"x", "sources/install.wim": b"x"}))
    node.pxectl("image", "push", "taken-winpe", tmp_path)
    for words, text in [(["damaged"], "failed on install.wim"), (["x", "--image", "win11", "--drivers", "damaged"], "no .inf file"),
                        (["x", "--image", "win11", "--drivers", "missing"], "missing"), (["taken", "--image", "win11"], "did not generate"),
                        (["x", "--image", "win11", "--drivers", "drivers", "--ask"], "only for unattended")]:
        done = add_os(node, *words)
        assert done.returncode != 0 and text in done.stderr, done
    done = node.exec("env", "PATH=/nonexistent", node.bin / "ctl" / "pxectl", "--dir", node.conf, "profile", "add-os", "x", "--image", "win11",
                     check=False)
    assert done.returncode == 9 and "package wimtools" in done.stderr, done


def test_the_image_of_a_profile_changes_only_with_replace(node):
    node.pxectl("profile", "add-os", "kept", "--image", "win11", "--var", "edition=1", "--drivers", "drivers")
    done = add_os(node, "kept", "--image", "win11")
    assert done.returncode == 7 and "downloading" not in done.stderr, done
    assert "--image" in node.pxectl("profile", "add-os", "kept", "--replace").stderr
    assert "winpe/drivers.bin" in files_of(node, "kept-winpe") and "winpe/drivers.bin" in node.json("profile", "show", "kept")["initrd"]
    done = needs_consent(node, "drivers_removed", "-o", "json", "profile", "add-os", "kept", "--replace", "--image", "win11")
    assert json.loads(done.stdout) and "winpe/drivers.bin" not in files_of(node, "kept-winpe")


def test_the_password_is_refused_as_a_variable(node):
    done = add_os(node, "win", "--replace", "--var", "admin_password=swordfish")
    assert done.returncode == 2 and "pxectl secret set admin_password" in done.stderr, done
    assert "swordfish" not in done.stderr + node.pxectl("export").stdout


def test_an_own_answer_file_still_ends_with_the_report(node, tmp_path):
    write(tmp_path, {"mine.xml": b"<unattend/>"})
    node.pxectl("profile", "add-os", "own", "--image", "win-winpe", "--var", "edition=1", "--answers", tmp_path / "mine.xml")
    assert node.json("profile", "show", "own")["ends"] == "ENDS_REPORT"


def test_a_medium_without_install_wim_only_starts_windows_pe(node, host, tmp_path):
    node.pxectl("image", "push", "pe", write(tmp_path / "medium", {"Sources/Boot.wim": b"stands for boot.wim"}))
    assert "ERASES" not in node.pxectl("profile", "add-os", "pe").stderr
    assert load(node, host, "pe", tmp_path) == ["boot.wim"] and (tmp_path / "boot.wim").read_bytes() == b"stands for boot.wim"


def test_a_host_name_that_is_too_long_needs_a_computer_name(node, host):
    node.pxectl("host", "set", host.name, "--hostname", "sixteen-letters1")
    assert "cannot use the host name" in node.pxectl("boot", "once", host.name, "win", check=False).stderr
    node.pxectl("host", "set", host.name, "--var", "computer_name=short")
    node.pxectl("boot", "once", host.name, "win")


def test_values_that_would_stop_the_first_start_are_refused(node, host):
    good = {"admin_user": "Zoë O'Neil-2.b", "product_key": "AAAAA-BBBBB-CCCCC-DDDDD-EEEEE"}
    for name, value in [("product_key", "AAAAA-BBBBB"), ("admin_user", "NONE"), *(("admin_user", f"a{each}b") for each in "\\@[]|")]:
        node.pxectl("host", "set", host.name, "--var", f"{name}={value}")
        done = node.pxectl("boot", "once", host.name, "win", check=False)
        assert done.returncode != 0 and name in done.stderr, value
        node.pxectl("host", "set", host.name, "--var", f"{name}={good[name]}")
    node.pxectl("boot", "once", host.name, "win")


def test_a_bonded_host_is_installed_only_without_its_settings(node, host):
    node.pxectl("host", "set", host.name, "--mac", host.mac, "--mac", host.mac.replace(":79:", ":7a:"), "--bond", "lacp")
    assert "To install without them, set the variable own_network=yes" in node.pxectl("boot", "once", host.name, "win", check=False).stderr
    node.pxectl("host", "set", host.name, "--var", "own_network=yes")
    node.pxectl("boot", "once", host.name, "win")


def test_a_product_key_may_be_a_secret(node, host, tmp_path):
    node.pxectl("secret", "set", "product_key", "-", "--for", host.name, input="AAAAA-BBBBB")
    node.pxectl("profile", "add-os", "keyed", "--image", "win-winpe", "--var", "edition=1", "--secret", "product_key")
    load(node, host, "keyed", tmp_path)
    assert ElementTree.parse(tmp_path / "unattend.xml").findtext(".//ProductKey", None, XML) == "AAAAA-BBBBB"


# ---- the chain

def test_the_machine_gets_its_files_one_by_one(node, host, programs, tmp_path):
    node.pxectl("host", "set", host.name, "--more-args", "console=ttyS0")
    assert load(node, host, "win", tmp_path) == ["boot.wim", "curl.exe", "first.dll", "medium.ini", "second.dll", "unattend.xml", "install.ini",
                                                 "install.cmd", "winpeshl.ini"]
    assert "console=" not in script_of(node, host)
    assert (tmp_path / "curl.exe").read_bytes() == (programs / "curl.exe").read_bytes()
    for name in ("medium.ini", "unattend.xml", "install.ini", "install.cmd", "winpeshl.ini"):
        data = (tmp_path / name).read_bytes()
        assert data.count(b"\n") == data.count(b"\r\n") == data.count(b"\r") > 0, name
        assert name == "unattend.xml" or b"%PATH%" not in data
    answers = ElementTree.parse(tmp_path / "unattend.xml")
    assert [each.text for each in answers.iterfind(".//Value", XML)] == [PASSWORD] * 2
    assert [answers.findtext(f".//{name}", None, XML) for name in ("ComputerName", "UILanguage", "ProductKey")] == [host.name, "de-DE", None]


def test_other_firmware_is_refused_with_the_reason(node, host):
    node.pxectl("boot", "once", host.name, "win")
    for arch in ("bios", "uefi-x86", "uefi-arm64", "uefi-x64", "uefi-x64-http"):
        said = node.pxectl("boot", "explain", host.name, "--arch", arch, check=False).stdout
        assert ("only on x64 UEFI" in said) == ("problem" in said) == ("x64" not in arch), said
    assert "only iPXE can start wimboot" in node.pxectl("boot", "explain", host.name, "--render", "grub.cfg", check=False).stdout


@pytest.mark.parametrize("words, text", [
    (["--initrd", "winpe/curl.exe=" + "n" * 32], "at most 31"), (["--initrd", "winpe/curl.exe=a/b"], "without a directory"),
    (["--initrd", "sources/install.wim"], "instead of the kernel"), (["--initrd", "winpe/curl.exe=a", "--initrd", "winpe/first.dll=A"], "that name"),
    (["--args", "quiet console=ttyS0"], "no argument 'console=ttyS0'"), (["--kernel", "winpe/curl.exe"], "needs a WIM file")])
def test_what_would_stop_wimboot_is_refused_when_arming(node, host, words, text):
    kernel = [] if "--kernel" in words else ["--kernel", "sources/boot.wim"]
    node.pxectl("profile", "add", host.name, "--image", "win-winpe", "--chain", "wimboot", *kernel, *words)
    done = node.pxectl("boot", "once", host.name, host.name, check=False)
    assert done.returncode != 0 and text in done.stderr, done


def test_a_profile_with_the_most_files_is_served(node, host, tmp_path):
    text = write(tmp_path, {"text": b"{{name}}\n"}) / "text"
    node.pxectl("profile", "add", "most", "--image", "win-winpe", "--chain", "wimboot", "--kernel", "sources/boot.wim",
                *[word for i in range(16) for word in ("--template", f"s{i}={text}", "--seed", f"s{i}")],
                "--template", f"plain={text}", *[word for i in range(16) for word in ("--initrd", f"plain={i:031}")])
    names = load(node, host, "most", tmp_path)
    assert [(tmp_path / name).read_bytes() for name in names[1:]] == [f"{host.name}\r\n".encode()] * 32


def test_a_missing_wimboot_is_named(node, host, programs):
    node.pxectl("image", "push", "wimboot", programs / "tool.exe", "--yes")
    done = node.pxectl("boot", "once", host.name, "win", check=False)
    node.pxectl("image", "push", "wimboot", programs.parent / "loader")
    assert done.returncode != 0 and "add-loaders wimboot" in done.stderr, done


# ---- install.cmd

@pytest.fixture(scope="module")
def wine(tmp_path_factory):
    prefix = tmp_path_factory.mktemp("wine") / "prefix"
    try:
        start_wine(prefix)
        yield prefix
    finally:
        stop_wine(prefix)


@pytest.fixture
def pe(wine, programs, host, tmp_path):
    return WinPE(wine, programs, tmp_path, host)


def install(node, pe, profile="win", **variables):
    """Whether the cluster has recorded a success, and what it shows."""
    load(node, pe.client, profile, pe.system32, variables)
    code = pe.install()
    node.lab.wait_equal()
    state = node.json("boot", "show", pe.client.name, check=False)["state"]
    assert (code, state, "wpeutil reboot" in pe.calls) in [(0, "ONCE_DONE", True), (1, "ONCE_FAILED", False)], pe.output
    return code == 0, outcome(node, pe.client)


def files_with_password(pe):
    return [path for drive in pe.drives.values() for path in drive.rglob("*") if path.is_file() and b"p%PATH%" in path.read_bytes()]


def test_install_cmd_installs_and_reports_after_bcdboot(node, pe):
    pe.disks = {0: "USB", 1: "iSCSI", 2: "SATA"}
    assert install(node, pe, "with-drivers", edition=EDITIONS[2])[0]
    steps = ["drvload", "wpeinit", "status=permit", "partition.txt", "/Index:3 /ApplyDir:W:", "/Add-Driver", "/inheritance:r", "bcdboot W:",
             "status=ok", "reboot"]
    found = [next(at for at, call in enumerate(pe.calls) if step in call) for step in steps]
    assert found == sorted(found) and pe.erased == [2] and sum(call.startswith("drvload") for call in pe.calls) == 2
    windows = pe.drives["W"] / "Windows"
    assert os.listdir(pe.drives["W"]) == ["Windows"] and (windows / "System32" / "unrelated.dll").exists()
    assert (windows / "Panther" / "unattend.xml").read_bytes() == (pe.system32 / "unattend.xml").read_bytes()
    assert (windows / "Setup" / "Scripts" / "SetupComplete.cmd").read_text().strip() == r"@del /f /q %SystemRoot%\Panther\unattend.xml"


def test_the_download_continues_on_another_node(healthy, node, pe):
    victim = healthy.nodes[0]

    def slowly_until_killed(words, file):
        if not victim.alive():
            return pe.client.run(*words, check=False)
        assert any(victim.ip in str(word) for word in words)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            done = pool.submit(pe.client.run, *words, "--limit-rate", "1M", check=False)
            wait_for("a part of install.wim", lambda: file.exists() and file.stat().st_size > 0, every=0.02)
            victim.kill()
            return done.result()
    pe.download = slowly_until_killed
    load(node, pe.client, "win", pe.system32)
    assert pe.install() == 0
    failed, *_, continued = pe.downloads
    medium = dict(line.split("=") for line in (pe.system32 / "medium.ini").read_text().splitlines())
    assert failed[0] != 0 and continued[:2] == (0, 206) and failed[2] + continued[2] == int(medium["bytes"])
    wait_for("the report", lambda: healthy.nodes[1].json("boot", "show", pe.client.name, check=False)["state"] == "ONCE_DONE")


@pytest.mark.parametrize("call, code, step", [
    ("/ApplyDir:X:", 2, "unpacking the drivers"), ("partition.txt", -2147024809, "partitioning disk 0"),
    (" -C ", 23, "downloading sources/install.wim"),
    ("/ApplyDir:W:", -1051328239, "applying image 2"), ("/Add-Driver", 50, "adding the drivers"), ("icacls", 5, "storing the answer file"),
    ("bcdboot W:", 1, "bcdboot")])
def test_a_failed_step_is_reported_and_leaves_no_password(node, pe, call, code, step):
    pe.failing = {call: code}
    is_installed, shown = install(node, pe, "with-drivers")
    assert not is_installed and f"{step} failed with exit code {code}" in shown, shown
    assert files_with_password(pe) == []


@pytest.mark.parametrize("disks, variables, text", [
    ({0: "SATA", 3: "SAS"}, {}, "one of 0 3"), ({0: "USB"}, {}, "no disk found"), ({0: "SATA"}, {"disk": "1"}, "not the number of a disk"),
    ({0: "Fibre Channel", 1: "FIBRE", 2: "iSCSI", 3: "SD"}, {}, "no disk found"), ({0: "SATA", 15: "iSCSI", 20: "SAS"}, {}, "one of 0 20"),
    ({0: "SATA"}, {"disk": "/dev/sda"}, "not the number of a disk"), ({0: "SATA"}, {"edition": 'x" & "%y%'}, "names no image"),
    ({0: "SATA"}, {"computer_name": "sixteen-letters1"}, "computer_name"), ({0: "SATA"}, {"computer_name": "a.b"}, "computer_name"),
    ({0: "SATA"}, {"computer_name": "123"}, "computer_name")])
def test_nothing_is_erased_if_a_setting_is_wrong(node, pe, disks, variables, text):
    node.pxectl("profile", "set", "win", "--accepts", "disk=", "--accepts", "computer_name=")  # so that the values reach install.cmd
    pe.disks = disks
    is_installed, shown = install(node, pe, **variables)
    assert not is_installed and text in shown and pe.erased == [], shown


@pytest.mark.parametrize("failing, text", [({}, "a storage controller has no driver"), ({"/enum-devices": 1}, "pnputil cannot list"),
                                           ({"/deviceids": 1}, "a storage controller has no driver")])
def test_no_disk_is_chosen_while_others_may_be_hidden(node, pe, failing, text):
    pe.driverless, pe.failing = ["010400", "0C0500"], failing
    is_installed, shown = install(node, pe)
    assert not is_installed and text in shown and pe.erased == [], shown


@pytest.mark.parametrize("command, reason", [("boot cancel {}", "was cancelled"), ("host set {} --locked yes", "is locked")])
def test_nothing_is_erased_or_reported_if_the_permit_is_refused(node, pe, command, reason):
    load(node, pe.client, "win", pe.system32)
    node.pxectl(*command.format(pe.client.name).split())
    assert pe.install() == 1 and pe.erased == [] and re.search(f"No permit to erase disk 0: .*{reason}", pe.output)
    assert not any("status=failed" in call for call in pe.calls) and files_with_password(pe) == []


def test_nothing_is_erased_if_no_node_answers_the_request_for_a_permit(node, pe):
    pe.failing = {"status=permit": 28}
    is_installed, shown = install(node, pe)
    assert not is_installed and "no permit to erase disk 0" in shown and pe.erased == [], shown


def test_the_success_is_repeated_until_it_is_acknowledged(node, pe):
    def curl(*words):
        return (22, "") if "status=ok" in words and sum(call.startswith("ping") for call in pe.calls) < 3 else WinPE.curl(pe, *words)
    pe.curl = curl
    assert install(node, pe)[0] and "Waiting for a node" in pe.output


@pytest.mark.parametrize("columns, fits", [("Online  31 MB", False), ("En línea  31 MB", False), ("Online  32 MB", True), ("Online  12 TB", True)])
def test_the_disk_must_hold_the_download_and_the_system(node, pe, columns, fits):
    pe.status_and_size = columns
    is_installed, shown = install(node, pe, disk="0")
    assert (is_installed, bool(pe.erased), "need at least 32 MiB" not in shown) == (fits, fits, fits), shown


def test_the_named_disk_is_erased(node, pe):
    pe.disks, pe.driverless = {0: "SATA", 1: "USB"}, ["010400"]
    assert install(node, pe, disk="1", edition="1", computer_name="Fifteen-Letters")[0] and pe.erased == [1]


# ---- wimboot

@pytest.mark.vm
@pytest.mark.skipif("PXE_WIMBOOT" not in os.environ, reason="PXE_WIMBOOT does not name wimboot")
def test_try_windows_reaches_the_boot_manager_and_waits_for_the_report(programs, tmp_path):
    """The boot manager is a GRUB that prints the files on wimboot's disk. The test then reports in place of install.cmd."""
    write(tmp_path, {"grub.cfg": b"search -f /install.ini -s root\nsha256sum /curl.exe\nhexdump -n 16 /winpeshl.ini\ncat /install.ini\n"
                                 b"echo END-OF-FILES\nsleep 3600\n"})
    run("grub-mkimage", "-O", "x86_64-efi", "-p", "/", "-c", tmp_path / "grub.cfg", "-o", tmp_path / "grub.efi",
        *"fat part_msdos search cat echo sleep hashsum gcry_sha256 hexdump".split())
    iso, serial = make_medium(tmp_path, programs, (tmp_path / "grub.efi").read_bytes()), tmp_path / "out" / "serial.log"
    with subprocess.Popen([ROOT / "deploy" / "try-windows", iso, "--wimboot", os.environ["PXE_WIMBOOT"], "--edition", "2", "--build", BUILD,
                           "--out", serial.parent, "--accel", "tcg", "--memory", "512"], stdin=subprocess.DEVNULL) as script:
        try:
            wait_for("the boot manager", lambda: script.poll() is not None or serial.exists() and b"END-OF-FILES" in serial.read_bytes(),
                     timeout=5 * PATIENCE)
            assert script.poll() is None
            console = re.sub(r"\x1b\[[0-9;=?]*[A-Za-z]|[\r\n]", "", serial.read_text(errors="replace"))
            assert hashlib.sha256((programs / "curl.exe").read_bytes()).hexdigest() in console and "[LaunchApps]" in console, console
            url = re.search(r"phone_home=(.*?)<d>edition=2", console)[1]  # GRUB prints CR as <d>
            for status in ("permit", "ok"):
                run("ip", "netns", "exec", f"pxtry{script.pid}-gw", "curl", "-fsS", "--noproxy", "*", f"{url}?status={status}")
            assert script.wait(PATIENCE) == 0
        finally:
            script.terminate()
