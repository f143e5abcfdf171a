title: Fedora 42 and newer, and related systems built with KIWI (live ISO)
match:
  # SUSE's Agama installer has the same files. Only the boot menu differs.
  has: ["boot/*/loader/linux", "boot/*/loader/initrd", LiveOS/squashfs.img]
  contains: {file: boot/grub2/grub.cfg, text: "root=live:CDLABEL="}
kernel: "boot/*/loader/linux"
initrd: ["boot/*/loader/initrd"]
secure_boot: EFI/BOOT/BOOTX64.EFI|EFI/BOOT/BOOTAA64.EFI
# Some versions of dracut mount a root file system without an inner rootfs.img only with overlayfs.
args: >-
  ip=dhcp BOOTIF=01-{{mac_dash}} root=live:@{url}/LiveOS/squashfs.img ro rd.live.image
  rd.live.overlay.overlayfs=1
note: This starts a live session. For an unattended installation, push the DVD or the netinst ISO.
memory: 4G
erases: no
tried: start
tried_text: "Debian 12 with dracut, in this medium's layout, started in QEMU with these arguments. Fedora did not run."
sources:
  - "netboot.xyz: live-fedora.ipxe"
