"""What surrounds the golden cluster while it is recorded and checked: IPv6, an additional interface, a BMC, webhook receivers and machines.

Released archives contain these addresses and names, so they must not change.
"""

import json
import os
import re
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from golden_shown import ROOT  # first: it extends the module path
from controllers import Redfish
from lab import Client, Lab, LabError, Node, run, spawn, wait_for
from rawclient import RawClient
from vlans import Vlan

CREDENTIALS = "expect/credentials.json"
SECRETS = {"password": "the shared value", "token": "the host's own value"}
DISK_IMAGE = "expect/disk.raw"
RECEIVER_PORTS = {"ops": 8080, "gone": 8081}
MACHINE_IP = "10.77.0.40"  # reserved for the host secrets-given

REMOVED_MAC = "52:54:00:60:10:02"  # its host was removed during an installation
BOUND_MAC = "52:54:00:60:12:01"  # the machine of the host by-client-id
BOUND_CLIENT_ID = "ff00000002"
# Only the inventory lists the second and third one. From 0.6.0 on, another host has taken the third.
ADOPTED_MACS = ("52:54:00:60:13:01", "52:54:00:60:13:02", "52:54:00:60:13:03")
PERMIT = "status=permit&boot_id=1&disk=sda&bytes=480000000000&model=SSD&serial=S1"


class Bmc(Redfish):
    """It keeps its key in the archive, because the nodes pin that key."""

    def __init__(self, lab: Lab) -> None:
        self.kept = lab.dir / "expect" / "bmc"
        super().__init__(lab, "bmc", 20)

    def make_certificate(self) -> None:
        if self.kept.exists():
            shutil.copytree(self.kept, self.dir, dirs_exist_ok=True)
        else:
            super().make_certificate()
            shutil.copytree(self.dir, self.kept)


class Site:
    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.vlan = Vlan(lab, 30)
        for node in lab.nodes:
            self.vlan.plug(node)
            node.exec("ip", "addr", "add", f"{node.ip6}/64", "dev", "eth0", "nodad")
        self.bmc = Bmc(lab)
        self.receiver_ip = lab.add_numbered_host("hooks", 19)
        self.machine = lab.client("machine", "52:54:00:ab:00:09")  # sends the HTTP requests of all hosts
        self.machine.run("ip", "addr", "add", f"{MACHINE_IP}/24", "dev", "eth0")

    @property
    def node(self) -> Node:
        return self.lab.nodes[0]

    # ---- webhooks

    def webhook_url(self, name: str) -> str:
        return f"http://{self.receiver_ip}:{RECEIVER_PORTS[name]}/events"

    def start_receiver(self, name: str, secret: str) -> Path:
        """Returns the file to which it appends each event."""
        file, inside = self.lab.dir / f"{name}.jsonl", ["ip", "netns", "exec", f"{self.lab.name}-hooks"]
        spawn([*inside, "/usr/bin/python3", ROOT / "tests/lab/webhook_receiver.py", str(RECEIVER_PORTS[name]), secret, file],
              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait_for("the receiver to listen", lambda: f":{RECEIVER_PORTS[name]} " in run(*inside, "ss", "-Hltn").stdout)
        return file

    def is_disabled(self, name: str) -> bool:
        return any(hook["name"] == name and hook["disabled"] for hook in self.node.json("webhook", "list", check=False)["webhooks"])

    # ---- tasks

    def run_task(self, node: Node, token: str) -> dict:
        """Starts or retries the task that cancels the one-time boot of the host `renamed`."""
        done = self.machine.run("curl", "-skf", "--noproxy", "*", "-H", f"Authorization: Bearer {token}", "-H", "Idempotency-Key: golden",
                                "--json", '{"hosts": ["renamed"]}', f"https://{node.ip}:7444/api/v1/run/boot-cancel", check=False)
        return json.loads(done.stdout or "{}")

    # ---- DHCP

    def vlan_client(self, name: str, mac: str) -> Client:
        client = self.lab.client(name, mac)
        self.lab.sw("ip", "link", "set", name, "master", self.vlan.bridge)
        return client

    @staticmethod
    def lease4(client: Client, mac: str | None = None) -> str:
        raw = RawClient(client)
        try:
            return raw.lease(mac=mac or client.mac)["ip"]
        finally:
            raw.close()

    @staticmethod
    def lease6(*clients: Client) -> list[str]:
        """The address that dhclient gets on each client. It keeps running until the lab is removed."""
        def lease(client: Client) -> str:
            file = client.dir / "dhclient6.leases"
            file.touch()
            wait_for("a link-local address", lambda: client.run("ip", "-6", "addr", "show", "dev", "eth0", "scope", "link", "-tentative").stdout)
            client.run("dhclient", "-6", "-1", "-D", "LL", "-sf", "/bin/true", "-lf", file, "--no-pid", "eth0")
            return wait_for("the lease file", lambda: re.findall(r"iaaddr (\S+)", file.read_text()))[-1]
        with ThreadPoolExecutor() as pool:
            return list(pool.map(lease, clients))

    # ---- boots

    def get(self, path: str, *options: str | Path) -> str:
        return self.machine.run("curl", "-s", "--noproxy", "*", *options, f"http://{self.node.ip}/{path}").stdout

    def mac(self, host: str) -> str:
        return self.node.json("host", "show", host)["mac"][0]

    def get_on_node(self, path: str, *options: str | Path) -> str:
        """For an installer's templates, which other machines do not get."""
        url = f"http://{self.node.ip}/{path}"
        return self.node.exec("curl", "-sf", "--retry", "20", "--retry-delay", "1", "--noproxy", "*", *options, url).stdout

    def script(self, host: str) -> str:
        """Starts a new boot. Repeats the request, as iPXE does, while the cluster defers its decision."""
        path = f"boot/{self.mac(host)}.ipxe?boot={os.urandom(4).hex()}"
        return wait_for(f"a boot script for {host}", lambda: "Trying again" not in (text := self.get(path)) and text)

    def seed(self, host: str) -> Path:
        """Starts a new boot, and returns the directory of its unpacked seed."""
        script = self.script(host)
        if not (path := re.search(r"@seed/\S+", script)):
            raise LabError(f"the boot script of {host} loads no seed:\n{script}")
        directory = self.machine.dir / f"seed-{host}"
        directory.mkdir(exist_ok=True)
        (self.get if "/tkt." in path.group() else self.get_on_node)(path.group(), "-f", "-o", directory / "cpio")
        run("cpio", "-iu", "--no-absolute-filenames", "-F", "cpio", cwd=directory)
        return directory

    def report(self, host: str, query: str) -> str:
        return self.get(f"phone-home/{self.mac(host)}?{query}")

    def keep_report_path(self, host: str) -> None:
        """An installed system keeps the URL with the token of its try, without which its report is ignored."""
        path, = re.findall(r"^report=http://[^/]+/(.*)", self.get_on_node(f"t/{self.mac(host)}/answers"), re.M)
        (self.lab.dir / "expect" / f"{host}.report").write_text(path)

    def report_first_boot(self, host: str, form: str) -> str:
        path = (self.lab.dir / "expect" / f"{host}.report").read_text()
        return self.get(f"{path}?status=first-boot", "-d", form)

    def first_boot(self, host: str) -> str:
        return self.node.json("boot", "show", host)["first_boot"]["state"].removeprefix("FIRST_BOOT_")

    def status(self, host: str) -> str:
        return self.node.json("boot", "show", host)["summary"]["status"].removeprefix("ONCE_STATUS_")

    def wait_armed(self, host: str) -> None:
        """For a host of a rollout, which has no one-time boot before its turn."""
        wait_for(f"{host} to be armed", lambda: "ONCE_ARMED" in self.node.pxectl("boot", "show", host, "-o", "json", check=False).stdout)

    def wait_once(self, host: str, *states: str) -> dict:
        """Returns the host's one-time boot when it is in one of these states."""
        return wait_for(f"the one-time boot of {host} to be {' or '.join(states)}",
                        lambda: (once := self.node.json("boot", "show", host))["state"].removeprefix("ONCE_") in states and once)
