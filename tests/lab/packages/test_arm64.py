"""The programs of the arm64 packages under qemu-user, with the libraries of the root tree that built them."""

import runpy
import shlex
import shutil
from pathlib import Path

import pytest
from conftest import BUILD, ROOT

from lab import Node, run, wait_for

pytestmark = [pytest.mark.full, pytest.mark.needs("packages for arm64")]

PACKAGES = ROOT / "build" / "packages" / "bookworm-arm64"
GOLDEN = runpy.run_path(str(ROOT / "tests" / "golden" / "golden_files.py"))["REPLAYED"]
EXAMPLES = ROOT / "deploy" / "examples"


@pytest.fixture(scope="module")
def arm64(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A directory laid out like a build, with scripts that start the emulator. No binfmt handler is needed."""
    build, unpacked, prefix = (tmp_path_factory.mktemp(name) for name in ("build", "unpacked", "prefix"))
    for name in ("pxectl", "pxecluster-node"):
        package, = PACKAGES.glob(f"{name}_*_arm64.deb")
        run("dpkg-deb", "--extract", package, unpacked)
    # QEMU looks up every path under the prefix first, so the whole tree would hide this host's /etc and /tmp.
    tree = Path(run(ROOT / "deploy" / "debian-tree", "bookworm", "arm64", timeout=1800).stdout.strip())
    (prefix / "lib").symlink_to(tree / "usr/lib")
    for script, program in ((build / "ctl/pxectl", unpacked / "usr/bin/pxectl"), (build / "node/pxed", unpacked / "usr/sbin/pxed"),
                            (build / "golden_replay", PACKAGES / "debug/golden_replay")):
        script.parent.mkdir(exist_ok=True)
        # The default processor has pointer authentication, which is slow to emulate.
        words = ["qemu-aarch64", "-cpu", "cortex-a72", "-L", str(prefix), str(program)]
        script.write_text(f'#!/bin/sh\nexec {shlex.join(words)} "$@"\n')
        script.chmod(0o755)
    return build


def validate(build: Path, site: Path) -> tuple[int, str]:
    done = run(build / "ctl/pxectl", "validate", "-f", site, check=False)
    return done.returncode, done.stdout + done.stderr


def test_validate_accepts_the_example_site(arm64: Path) -> None:
    code, output = validate(arm64, EXAMPLES / "site.yaml")
    assert code == 0, output
    assert (code, output) == validate(Path(BUILD), EXAMPLES / "site.yaml")


@pytest.mark.parametrize(("good", "bad"), [("10.20.0.101", "10.20.0.301"), ("printer", "büro")])  # char is unsigned on arm64
def test_validate_reports_the_same_error_as_on_amd64(arm64: Path, tmp_path: Path, good: str, bad: str) -> None:
    site = shutil.copytree(EXAMPLES, tmp_path / "site") / "site.yaml"
    site.write_text(site.read_text().replace(good, bad), encoding="utf-8")
    code, output = validate(arm64, site)
    assert code == 2 and bad in output, output
    assert (code, output) == validate(Path(BUILD), site)


@pytest.mark.parametrize("file", GOLDEN, ids=lambda file: file.name)
def test_a_golden_log_gives_the_digests_recorded_on_amd64(arm64: Path, file: Path) -> None:
    assert "the same state after" in run(arm64 / "golden_replay", file, timeout=600).stdout


def test_a_witness_votes_with_amd64_nodes_and_keeps_the_same_state(arm64: Path, lab, client) -> None:
    """A node that serves clients cannot start, because qemu-user does not implement PACKET_AUXDATA."""
    first, witness = lab.nodes[0], Node(lab, 4)
    witness.bin, witness.unconfined = arm64, "QEMU needs memory that is both writable and executable"
    witness.setup()
    lab.nodes.append(witness)
    lab.enrol(witness, first.pxectl("cluster", "token", "create", "--witness").stdout.split()[0])
    witness.start()
    wait_for("four voters", lambda: first.status()["voters_up"] == 4)
    next(node for node in lab.nodes[1:3] if node is not lab.leader()).kill()  # the quorum now needs the witness
    witness.pxectl("host", "add", "db1", "--mac", client.mac, "--ip", "10.77.0.60")
    assert client.udhcpc()["ip"] == "10.77.0.60"
    witness.kill()
    witness.start()
    lab.wait_equal()
    assert client.mac in witness.pxectl("--node", witness.name, "host", "list").stdout
