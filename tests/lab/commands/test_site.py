"""The site file against a living cluster: what diff shows apply does, once; a file of what is there is no difference."""

import os
import pty
import re
import subprocess
import time

import pytest

from lab import PATIENCE

SITE = """
version: 1
name: site-test
cluster:
  decline: 2h
profiles:
  - name: ask
    script: |
      #!ipxe
      echo {{name}} has {{vars.disk}}
      shell
    vars: {disk: /dev/sda}
groups:
  - name: racks
    match: {mac: ["52:54:00:99:*"]}
    lease: 20m
subnets:
  - name: other
    cidr: 10.78.0.0/24
    gateway: 10.78.0.1
    boot: ask
    pools:
      - range: 10.78.0.100-10.78.0.199
hosts:
  - {name: a1, mac: "52:54:00:99:00:01", ip: 10.78.0.11, groups: [racks]}
  - {name: a2, mac: "52:54:00:99:00:02", ip: 10.78.0.12, boot: {bios: local, default: ask}}
  - {name: a3, mac: "52:54:00:99:00:03", ip: auto}
"""


def write(lab, text, name="site.yaml"):
    path = lab.dir / name
    path.write_text(text)
    return path


def revision(text):
    return int(re.search(r"revision (\d+)", text).group(1))


def test_a_file_is_applied_once_and_what_is_there_is_no_difference(healthy):
    node = healthy.nodes[1]
    path = write(healthy, SITE)
    assert node.pxectl("validate", "-f", path).returncode == 0
    shown = node.pxectl("diff", "-f", path, check=False)
    assert shown.returncode == 1 and "+ host a1" in shown.stdout and "7 added" in shown.stdout, shown
    dry = node.pxectl("apply", "-f", path, "--dry-run")
    assert "+ subnet other" in dry.stdout
    assert node.pxectl("host", "show", "a1", check=False).returncode == 6
    done = node.pxectl("apply", "-f", path)
    assert "7 added, 1 changed, 0 removed" in done.stdout, done
    again = healthy.nodes[2].pxectl("apply", "-f", path)
    assert "0 changes" in again.stdout and revision(again.stdout) == revision(done.stdout), again
    assert node.pxectl("diff", "-f", path).returncode == 0
    assert re.search(r"10\.7[78]\.0\.1\d\d", node.pxectl("host", "show", "a3").stdout)

    exported = write(healthy, node.pxectl("export").stdout, "exported.yaml")
    assert node.pxectl("validate", "-f", exported).returncode == 0
    same = node.pxectl("diff", "-f", exported, check=False)
    assert same.returncode == 0, same


def test_hosts_change_places_and_what_a_file_made_is_pruned(healthy):
    node = healthy.nodes[0]
    path = write(healthy, SITE)
    node.pxectl("apply", "-f", path)
    node.pxectl("host", "add", "byhand", "--mac", "52:54:00:98:00:01")
    swapped = SITE.replace("ip: 10.78.0.11", "ip: 10.78.0.XX").replace("ip: 10.78.0.12", "ip: 10.78.0.11")
    swapped = swapped.replace("10.78.0.XX", "10.78.0.12").replace('  - {name: a3, mac: "52:54:00:99:00:03", ip: auto}\n', "")
    path = write(healthy, swapped)
    shown = node.pxectl("diff", "-f", path, "--prune", check=False)
    assert "~ host a1" in shown.stdout and "ip: 10.78.0.11 -> 10.78.0.12" in shown.stdout, shown
    assert "- host a3" in shown.stdout and "byhand" not in shown.stdout, shown
    refused = node.pxectl("apply", "-f", path, "--prune", check=False)
    assert refused.returncode == 2, refused  # nobody is there to ask
    kept = node.pxectl("apply", "-f", path)
    assert "2 changed, 0 removed" in kept.stdout, kept
    pruned = node.pxectl("apply", "-f", path, "--prune", "--yes")
    assert "0 added, 0 changed, 1 removed" in pruned.stdout, pruned
    assert node.pxectl("host", "show", "a3", check=False).returncode == 6
    assert node.pxectl("host", "show", "byhand").returncode == 0


def test_a_revision_guards_the_whole_and_a_refusal_names_the_line(healthy):
    node = healthy.nodes[0]
    path = write(healthy, """version: 1
subnets:
  - {name: guarded, cidr: 10.79.0.0/24}
hosts:
  - {name: g1, mac: "52:54:00:9a:00:01", ip: 10.79.0.11}
  - {name: g2, mac: "52:54:00:9a:00:02", ip: 10.79.0.12}
""", "guarded.yaml")
    shown = node.pxectl("diff", "-f", path, check=False).stdout
    guard = re.search(r"--if-revision (\d+)", shown).group(1)
    node.pxectl("host", "add", "between", "--mac", "52:54:00:97:00:01")
    late = node.pxectl("apply", "-f", path, "--if-revision", guard, check=False)
    assert late.returncode == 7 and "it has changed; review" in late.stderr, late
    assert node.pxectl("subnet", "show", "guarded", check=False).returncode == 6
    node.pxectl("host", "add", "holder", "--mac", "52:54:00:9a:00:02")
    broken = node.pxectl("apply", "-f", path, check=False)
    assert broken.returncode == 2 and "guarded.yaml:6:22: error: mac 52:54:00:9a:00:02 is used twice" in broken.stderr, broken
    assert "host holder" in broken.stderr and node.pxectl("subnet", "show", "guarded", check=False).returncode == 6, broken
    node.pxectl("host", "remove", "holder", "--yes")

    # what only the leader can judge: the address is leased
    (healthy.dir / "leases").write_text("0 52:54:00:9a:00:03 10.77.0.240 busy *\n")
    node.pxectl("lease", "import", "--from", "dnsmasq", healthy.dir / "leases")
    leased = write(healthy, path.read_text() + "cluster: {service_ip: 10.77.0.240/24}\n", "leased.yaml")
    broken = node.pxectl("apply", "-f", leased, check=False)
    assert broken.returncode == 7 and "leased.yaml:7:" in broken.stderr and "leased to a client" in broken.stderr, broken
    assert "nothing was changed: the 4 changes are applied together or not at all" in broken.stderr, broken
    assert node.pxectl("subnet", "show", "guarded", check=False).returncode == 6
    guard = str(revision(node.pxectl("apply", "-f", path).stdout))
    assert node.pxectl("apply", "-f", path, "--if-revision", guard).returncode == 0


def test_a_subnet_moves_with_its_pool_and_reservations(healthy):
    node = healthy.nodes[0]
    site = """version: 1
subnets:
  - {name: floor, cidr: 10.81.0.0/24, pools: [{name: floor, range: 10.81.0.100-10.81.0.199}]}
profiles:
  - {name: first, menu: {items: [{text: More, profile: second}]}}
  - {name: second, menu: {items: [{text: Disk, profile: local}]}}
hosts:
  - {name: f1, mac: "52:54:00:9d:00:01", ip: 10.81.0.11, args+: [console=ttyS1]}
"""
    assert "5 added" in node.pxectl("apply", "-f", write(healthy, site, "floor.yaml")).stdout
    moved = node.pxectl("apply", "-f", write(healthy, site.replace("10.81.0", "10.82.0"), "floor.yaml"))
    assert "0 added, 3 changed, 0 removed" in moved.stdout, moved
    assert "10.82.0.11" in node.pxectl("host", "show", "f1").stdout
    assert "10.82.0.100" in node.pxectl("pool", "show", "floor").stdout
    # another subnet gets its addresses at the same moment, as soon as its pool moves, too
    taken = "version: 1\nname: floor\nsubnets:\n  - {name: late, cidr: 10.82.0.0/24}\n  - {name: floor, cidr: 10.83.0.0/24POOLS}\n"
    refused = node.pxectl("apply", "-f", write(healthy, taken.replace("POOLS", ""), "taken.yaml"), check=False)
    assert refused.returncode == 2 and "taken.yaml:5:" in refused.stderr and "pool floor" in refused.stderr, refused
    assert "10.82.0.0/24" in node.pxectl("subnet", "show", "floor").stdout
    pools = ", pools: [{name: floor, range: 10.83.0.100-10.83.0.199}]"
    node.pxectl("apply", "-f", write(healthy, taken.replace("POOLS", pools), "taken.yaml"))
    assert "10.82.0.0/24" in node.pxectl("subnet", "show", "late").stdout


def test_nothing_is_pruned_that_something_else_uses(healthy):
    node = healthy.nodes[0]
    site = "version: 1\nprofiles: [{name: lent, local: true}]\ngroups: [{name: lentgroup}]\n"
    node.pxectl("apply", "-f", write(healthy, site, "lent.yaml"))
    node.pxectl("host", "add", "borrower", "--mac", "52:54:00:9e:00:01", "--profile", "lent")
    path = write(healthy, "version: 1\nhosts: [{name: new, mac: \"52:54:00:9e:00:02\"}]\n", "lent.yaml")
    refused = node.pxectl("apply", "-f", path, "--prune", "--yes", check=False)
    assert refused.returncode == 2 and "profile lent is no longer in the file" in refused.stderr, refused
    assert "host borrower uses it" in refused.stderr, refused
    assert node.pxectl("host", "show", "new", check=False).returncode == 6
    node.pxectl("host", "remove", "borrower", "--yes")
    assert "1 added, 0 changed, 2 removed" in node.pxectl("apply", "-f", path, "--prune", "--yes").stdout


def test_a_part_of_a_site_is_applied_with_what_the_cluster_has(healthy):
    node = healthy.nodes[0]
    node.pxectl("cluster", "set", "var.mirror=http://mirror")
    node.pxectl("group", "add", "disks", "--var", "disk=/dev/sdb")
    part = """version: 1
profiles:
  - name: part
    script: |
      #!ipxe
      echo {{vars.disk}} {{vars.mirror}}
hosts:
  - {name: part1, mac: "52:54:00:9b:00:01", boot: part, groups: [disks]}
"""
    path = write(healthy, part, "part.yaml")
    alone = node.pxectl("validate", "-f", path)
    assert "warning: there is no group 'disks' in this file: the cluster must provide it" in alone.stderr, alone
    assert "2 added" in node.pxectl("apply", "-f", path).stdout
    path = write(healthy, part.replace(", groups: [disks]", ""), "part.yaml")
    missing = node.pxectl("apply", "-f", path, check=False)
    assert missing.returncode == 2 and "no scope sets vars.disk" in missing.stderr, missing
    node.pxectl("--yes", "cluster", "set", "var.mirror=")


def test_changes_that_others_make_while_images_are_pushed_are_kept(healthy):
    node = healthy.nodes[0]
    files = healthy.dir / "pushed"
    files.mkdir(exist_ok=True)
    (files / "vmlinuz").write_bytes(b"kernel one")
    text = """version: 1
images: [{name: pushed, from: pushed}]
hosts:
  - {name: p1, mac: "52:54:00:9c:00:01", lease: 1h}
"""
    node.pxectl("apply", "-f", write(healthy, text + '  - {name: p2, mac: "52:54:00:9c:00:02"}\n', "pushed.yaml"))
    (files / "vmlinuz").write_bytes(b"kernel two")
    path = write(healthy, text.replace("1h", "2h"), "pushed.yaml")
    guard = revision(node.pxectl("apply", "-f", path, "--prune", "--dry-run").stdout)
    # It asks before it pushes: by the time of the answer the host is another.
    ours, theirs = pty.openpty()
    apply = subprocess.Popen(["ip", "netns", "exec", node.ns, str(node.lab.bin / "ctl" / "pxectl"), "--dir", str(node.conf),
                              "apply", "-f", str(path), "--prune", "--if-revision", str(guard)],
                             stdin=theirs, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    try:
        asked = b""
        while b"[y/N]" not in asked:
            asked += os.read(apply.stderr.fileno(), 4096) or b"[y/N] was not asked"
        node.pxectl("host", "set", "p1", "--lease", "3h")
        os.write(ours, b"y\n")
        out, err = apply.communicate(timeout=PATIENCE)
    finally:
        os.close(ours)
        os.close(theirs)
    assert apply.returncode == 7 and b"while images were pushed" in err, (asked, out, err)
    assert b"- host p2" in out, out
    assert "3h" in node.pxectl("host", "show", "p1").stdout and node.pxectl("host", "show", "p2").returncode == 0


def test_once_with_a_serial_is_armed_once(healthy):
    node = healthy.nodes[0]
    text = SITE.replace("ip: 10.78.0.11,", "ip: 10.78.0.11, once: {profile: ask, serial: 1},")
    assert "once: boots" in node.pxectl("apply", "-f", write(healthy, text), "--arm-after-restore").stdout
    assert "0 changes" in node.pxectl("apply", "-f", write(healthy, text)).stdout
    text = text.replace("serial: 1", "serial: 2")
    assert "once: boots ask the next time (serial 2)" in node.pxectl("apply", "-f", write(healthy, text)).stdout


def test_an_image_is_pushed_when_its_files_differ(healthy):
    node = healthy.nodes[0]
    files = healthy.dir / "site-image"
    files.mkdir(exist_ok=True)
    (files / "vmlinuz").write_bytes(b"kernel one")
    text = "version: 1\nimages:\n  - {name: siteimg, from: site-image}\nprofiles:\n" \
           "  - {name: sitep, image: siteimg, kernel: vmlinuz}\n"
    path = write(healthy, text, "image.yaml")
    assert node.pxectl("diff", "-f", path, check=False).returncode == 1
    assert "1 image to push" in node.pxectl("apply", "-f", path).stdout
    assert "0 changes" in node.pxectl("apply", "-f", path).stdout
    (files / "vmlinuz").write_bytes(b"kernel two")
    assert "~ image siteimg" in node.pxectl("diff", "-f", path, check=False).stdout
    assert node.pxectl("apply", "-f", path).returncode == 0
    assert node.pxectl("diff", "-f", path).returncode == 0


@pytest.mark.full
def test_ten_thousand_hosts_are_applied_and_applied_again(healthy):
    """Each boots a profile with templates, whose variables come from the host, its group and the subnet."""
    uses = " ".join(f"{{{{vars.{name}}}}}" for name in ("slot", "disk", "mirror"))
    lines = ["version: 1", "subnets:", "  - {name: big, cidr: 10.80.0.0/16, vars: {mirror: m}}", "profiles:"]
    for name in ("even", "odd"):
        lines.append(f'  - {{name: {name}, script: "#!ipxe\\necho {uses}\\n", templates: {{a: {{text: "{uses}"}}, b: {{text: "{uses}"}}}}}}')
    lines += ["groups:"] + [f"  - {{name: rack{i}, vars: {{disk: sda}}}}" for i in range(50)] + ["hosts:"]
    for i in range(10000):
        lines.append(f'  - {{name: h{i:05}, mac: "52:54:01:{i >> 16:02x}:{(i >> 8) & 255:02x}:{i & 255:02x}", '
                     f'ip: 10.80.{16 + i // 250}.{1 + i % 250}, vars: {{slot: "{i}"}}, groups: [rack{i % 50}], boot: {("even", "odd")[i % 2]}}}')
    path = write(healthy, "\n".join(lines) + "\n", "big.yaml")
    node = healthy.nodes[1]
    began = time.monotonic()
    done = node.pxectl("apply", "-f", path, timeout=300)
    first = time.monotonic() - began
    assert "10053 added" in done.stdout, done.stdout[-500:]
    began = time.monotonic()
    assert "0 changes" in node.pxectl("apply", "-f", path, timeout=300).stdout
    print(f"10 000 hosts: {first:.1f} s, again {time.monotonic() - began:.1f} s")


def test_what_export_writes_is_applied_whatever_is_missing_in_the_cluster(healthy, tmp_path):
    """A forced removal leaves names of what is gone: they refuse neither the whole nor a part of the site."""
    node = healthy.nodes[0]
    node.pxectl("profile", "add", "doomed", "--image", "never-pushed", "--kernel", "k", "--args", "x={{vars.unsaid}}")
    node.pxectl("host", "add", "orphan", "--mac", "52:54:00:7d:00:01", "--profile", "doomed")
    node.pxectl("profile", "add", "late", "--image", "never-pushed", "--kernel", "k")
    node.pxectl("profile", "remove", "doomed", "--force")
    whole, part = tmp_path / "site.yaml", tmp_path / "part.yaml"
    try:
        whole.write_text(node.pxectl("export").stdout)
        done = node.pxectl("--yes", "apply", "-f", whole)
        assert "0 changes" in done.stdout and "warning: there is no profile 'doomed'" in done.stderr, done
        part.write_text('hosts: [{name: sound, mac: "52:54:00:7d:00:02"}]\n')
        done = node.pxectl("--yes", "apply", "-f", part)
        assert "1 added" in done.stdout and done.stderr == "", done
        part.write_text('hosts: [{name: wrong, mac: "52:54:00:7d:00:03", boot: dooomed}]\n')
        done = node.pxectl("--yes", "apply", "-f", part, check=False)
        assert done.returncode == 2 and "error: there is no profile 'dooomed'" in done.stderr, done
    finally:
        node.pxectl("--yes", "host", "remove", "orphan", "sound")
        node.pxectl("profile", "remove", "late", "--force")
