"""A cluster's files for Secure Boot, and firmware that trusts them.

The test key `site` is in the firmware's db beside Microsoft's authorities. It signs the stand-in for iPXE's shim and the unified kernel
image. Debian 13's iPXE is signed by a second key, which only that shim trusts. Debian's shim, GRUB and kernel are as Debian signed them."""

import shutil
from pathlib import Path

import signing
from conftest import GUEST
from packaged import package

GRUBS = "usr/lib/grub/x86_64-efi-signed"
ARGS = "console=ttyS0 booted={{profile}}"
UKI_ARGS = "console=ttyS0 no_timer_check booted=uki"


class SecureSite:
    """The image `os` has the guest's kernel signed, unsigned and as a UKI, and Debian's shim in three directories, each with a GRUB."""

    def __init__(self, lab):
        self.lab, self.node, self.dir = lab, lab.nodes[0], lab.dir / "secure"
        self.os = self.dir / "os"
        self.os.mkdir(parents=True)
        self.key = signing.Key(self.dir, "site")
        self.microsoft = {year: signing.microsoft_authority(year, self.dir) for year in (2011, 2023)}
        self.variables = signing.variables_trusting([self.key.der, *self.microsoft.values()], self.dir / "variables")
        self.add_ipxe()
        self.add_os()

    def add_ipxe(self):
        vendor, release = signing.Key(self.dir, "ipxe"), self.dir / "ipxeboot"
        self.ipxe = vendor.sign(package("trixie", "ipxe") / "usr/lib/ipxe/snponly.efi", release / "x86_64-sb/snponly.efi")
        self.ipxe_shim = self.key.sign(signing.ipxe_shim(vendor, self.dir / "shim.efi"), release / "x86_64-sb/shimx64.efi")
        self.node.pxectl("image", "add-loaders", "ipxe", "--from", release)

    def add_os(self):
        for name in ("vmlinuz", "initrd.img"):
            shutil.copy(Path(GUEST, name), self.os)
        signing.without_signature(self.os / "vmlinuz", self.os / "unsigned")
        self.key.sign(signing.unified_kernel(GUEST, UKI_ARGS, self.dir / "uki.efi"), self.os / "uki.efi")
        for directory, suite, grub in (("old", "bookworm", "grubnetx64"), ("new", "trixie", "grubnetx64"), ("disc", "trixie", "gcdx64")):
            (self.os / directory).mkdir()
            shutil.copy(signing.SHIM, self.os / directory / "shimx64.efi")
            shutil.copy(package(suite, "grub-efi-amd64-signed") / GRUBS / f"{grub}.efi.signed", self.os / directory / "grubx64.efi")
            (self.os / directory / "grub.cfg").write_text("echo THE-CONFIGURATION-OF-THE-DISC\nhalt\n")
        signing.without_signature(signing.SHIM, self.os / "new/shim2011.efi", 2)
        shutil.copy(package("bookworm", "ipxe") / "usr/lib/ipxe/snponly.efi", self.os / "old")
        self.node.pxectl("image", "push", "os", self.os)

    def profile(self, kernel, *options):
        """A new profile; returns its name."""
        name = f"p{next(self.lab.numbers)}"
        rest = () if kernel == "uki.efi" else ("--initrd", "initrd.img", "--args", ARGS)
        self.node.pxectl("profile", "add", name, "--image", "os", "--kernel", kernel, *rest, *options)
        return name

    def once(self, host):
        return self.node.json("boot", "show", host)
