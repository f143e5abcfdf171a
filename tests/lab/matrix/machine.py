"""A scripted UEFI machine. It uses only what the network tells it: it follows its leases and the real script, and fetches every URL in the
kernel's arguments."""

import hashlib
import re
import ssl
import subprocess

import ipv6

from lab import PATIENCE, run, wait_for

from .ipxe import Exit, Ipxe, Started
from .leases import lease4, lease6
from .table import Refused

HTTP_ERROR = 22  # curl's exit code
NEEDS_IP4 = re.compile(r" (ip=dhcp|boot=live|boot=casper)( |$)")


class Machine:
    """families: the versions of IP that it uses, beginning with that of its firmware. enrolled: the PEM file of the machine authority."""

    def __init__(self, client, families, authority=None):
        self.client, self.name, self.mac, self.families, self.authority = client, client.name, client.mac, families, authority
        self.trusts, self.urls, self.started = False, [], Started()
        self.after_download = lambda url: None
        self.options, self.uuid = {"firmware": {}, "ipxe": {}, "system": {}}, ""  # further DHCPv4 options of each stage
        self.host_name = f"mac-{self.mac.replace(':', '')}"
        self.reservation = None  # if it is set, each stage must get this address, and the system its host's name
        self.needs_file, self.via = True, None  # via: the node that receives all HTTP requests
        if "6" in families:
            ipv6.link_local(client.ns)

    def send(self, code, value, *stages):
        for stage in stages:
            self.options[stage][str(code)] = value.hex()

    def lease(self, family, stage):
        if family == "6":
            return lease6(self.client, stage)
        lease = lease4(self.client, stage, self.options[stage], self.needs_file)
        if self.reservation:
            assert lease.ip == self.reservation and (stage != "system" or lease.name == self.host_name), (stage, lease)
        return lease

    def run_curl(self, url, *options):
        options += ("--connect-to", f"::{self.via.ip}:") if self.via else ()
        trust = ["--cacert", self.authority] if self.trusts else []
        done = subprocess.run(["ip", "netns", "exec", self.client.ns, "curl", "-fsSgL", "--noproxy", "*", *trust, *map(str, options), url],
                              capture_output=True, check=False, timeout=2 * PATIENCE)
        print(self.name, url, done.stderr.decode().strip() or f"{len(done.stdout)} bytes")
        return done

    def curl(self, url, *options):
        """The content, or None."""
        done = self.run_curl(url, *options)
        return done.stdout if done.returncode == 0 else None

    def tftp(self, url):
        """BusyBox retransmits a request about as soon as iPXE does; curl would wait for seconds."""
        host, _, path = url.removeprefix("tftp://").partition("/")
        done = self.client.run("busybox", "tftp", "-g", "-b", 1400, "-r", path, "-l", self.client.dir / "tftp", host, check=False)
        print(self.name, url, done.stderr.strip())
        return (self.client.dir / "tftp").read_bytes() if done.returncode == 0 else None

    def download(self, url, stall_s=0):
        """As a boot loader does: one attempt."""
        limits = ["--connect-timeout", stall_s, "--speed-time", stall_s] if stall_s else []
        content = self.tftp(url) if url.startswith("tftp:") else self.curl(url, *limits)
        if content is not None:
            self.urls.append(url)
            self.after_download(url)
        return content

    def get(self, url):
        """As an installer does: it repeats a request whose connection fails, but not one that the server refuses."""
        done = wait_for(f"a response from {url}", lambda: (done := self.run_curl(url, "--connect-timeout", 1)).returncode in (0, HTTP_ERROR) and done)
        assert done.returncode == 0, (url, done.stderr)
        return done.stdout

    def boot(self, choice=None):
        """Until the kernel or the disc starts. Raises Refused with the console's text if iPXE returns to the firmware."""
        first = self.lease(self.families[0], "firmware")
        if not first.url and not self.needs_file:
            raise Refused("no boot file")
        loader = self.download(first.url)
        assert loader and loader.startswith(b"MZ"), first
        if self.authority:
            self.trusts = hashlib.sha256(ssl.PEM_cert_to_DER_cert(self.authority.read_text())).digest() in first.ipxe_options
        leases = {family: self.lease(family, "ipxe") for family in sorted(self.families)}
        settings = {"mac": self.mac, "mac:hexhyp": self.mac.replace(":", "-"), "platform": "efi", "buildarch": "x86_64", "uuid": self.uuid,
                    **{"ip" if family == "4" else "ip6": lease.ip for family, lease in leases.items()}}
        ipxe = Ipxe(self.download, settings, choice)
        try:
            ipxe.do_chain({}, ipxe.expand(next(lease.url for lease in leases.values() if lease.url)))
        except Exit as console:
            raise Refused(str(console)) from None
        except Started as started:
            self.started = started
            return started
        raise AssertionError("iPXE got no script")

    def start_system(self):
        """The kernel has started, and configures the network."""
        assert "4" in self.families or not NEEDS_IP4.search(self.started.args), f"the system waits for an IPv4 lease: {self.started.args}"
        for family in self.families:
            self.lease(family, "system")

    def argument(self, name):
        return re.search(rf"(?:^| ){re.escape(name)}=(\S+)", self.started.args)[1]

    def follow(self, name, suffix=""):
        """The file that a kernel argument names."""
        return self.get(self.argument(name) + suffix)

    def unpack(self, root):
        """The files that the nodes have added to the initramfs."""
        root.mkdir(exist_ok=True)
        for name, content in self.started.initrds:
            if content.startswith(b"07070"):
                (self.client.dir / "cpio").write_bytes(content)
                run("cpio", "-idu", "--quiet", "--no-absolute-filenames", "-F", self.client.dir / "cpio", cwd=root)
            elif name:
                (root / name).write_bytes(content)
        return root
