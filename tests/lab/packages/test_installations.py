"""Each kind of installation has the files that the manual names, and its removal leaves the real firewalld and ufw working."""

import contextlib
import os

import pytest
from installations import make_all, named_paths
from ordinary_site import from_guide
from server_tools import Tools
from test_readme import segment

from lab import run

pytestmark = pytest.mark.full

KEPT = "/etc/firewalld/services/pxecluster.xml"
# The commands that install and remove each kind. The root has no rpm, so this host's runs outside it.
KINDS = {"setup": ("PATH=/source/bin:$PATH /source/deploy/setup", "pxecluster-uninstall"),
         "native": ("dpkg --install /source/native/*.deb", "dpkg --purge pxecluster-node pxectl"),
         "deb": ("dpkg --install /source/portable/pxecluster_*.deb", "dpkg --purge pxecluster"),
         "tarball": ("tar -xzf /source/portable/pxecluster-[0-9]*.tar.gz; sh pxecluster-*/install", "pxecluster-uninstall"),
         "rpm": ("rpm --install --nodeps source/portable/pxecluster-[0-9]*.rpm", "rpm --erase pxecluster")}


@pytest.fixture(scope="module")
def host():
    with segment(f"pxi{os.getpid()}") as lab:
        node = lab.nodes[0]
        (node.dir / "home").mkdir()
        make_all(node.dir / "source")
        tools = Tools(node)
        run("cp", "-a", node.dir / "source", f"{tools.root}/")
        yield tools


@pytest.fixture(scope="module")
def guarded(host):
    """The site has opened a port of its own."""
    host.firewalld()
    host.ufw()
    host.sh("firewall-cmd --permanent --zone=work --add-port=2222/tcp; ufw allow 2222/tcp")
    return host


def execute(host, command):
    if not command.startswith("rpm "):
        return host.sh(command)
    return run("nsenter", "--target", host.bus.pid, "--mount", "--net", "sh", "-ec",
               f'cd "$0"; test -d source; rpm --root "$0" {command.removeprefix("rpm ")}', host.dir / "root").stdout


def existing(host, paths):
    return host.sh(f"ls -dLU {' '.join(paths)}", check=False).split()


@contextlib.contextmanager
def installed(host, kind):
    """Yields a list that gets the output of the removal."""
    said = []
    execute(host, KINDS[kind][0])
    try:
        yield said
    finally:
        said.append(execute(host, KINDS[kind][1]))


@pytest.mark.parametrize("kind", KINDS)
def test_the_paths_of_the_manual_exist(host, kind):
    paths = named_paths(kind)
    assert "/usr/share/pxecluster/systems/rhel" in paths and existing(host, paths) == []
    with installed(host, kind):
        assert existing(host, paths) == paths
    assert existing(host, [*paths, KEPT]) == []


def test_the_tarball_removes_the_recipes_of_an_earlier_version(host):
    """pxectl would prefer a directory of recipes in /opt, even an empty one."""
    old = ["/opt/pxecluster/share/pxecluster/systems/debian/recipe.yaml", "/usr/share/pxecluster/systems/dropped/recipe.yaml"]
    for path in old:
        host.sh(f"install -D /dev/null {path}; mkdir -p /usr/share/pxecluster/setup; echo {path} >> /usr/share/pxecluster/setup/files")
    with installed(host, "tarball"):
        assert existing(host, ["/opt/pxecluster/share/pxecluster", "/usr/share/pxecluster/systems/dropped"]) == []


@pytest.mark.parametrize("kind", KINDS)
def test_the_firewalls_work_after_the_removal(guarded, kind):
    with installed(guarded, kind) as said:
        for start in ("sudo firewall-cmd", "sudo ufw"):
            guarded.sh(from_guide("requirements.md", start))
    guarded.sh("firewall-cmd --reload; ufw reload")
    assert guarded.sh("firewall-cmd --zone=work --list-ports") == "2222/tcp\n"
    rules = guarded.sh("iptables --list-rules ufw-user-input").splitlines()[1:]
    assert "--dport 2222 " in rules[0] and len(rules) > 1 and all(" -i eth1 " in rule for rule in rules[1:])
    guarded.sh(said[0].split("To close them:")[1].splitlines()[0].replace("ZONE", "work") + f"; rm {KEPT}")
