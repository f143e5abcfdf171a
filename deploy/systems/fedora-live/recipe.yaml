title: Fedora 42 and newer (live ISO)
match:
  # SUSE's Agama installer has the same files. Only the boot menu differs.
  has: [boot/x86_64/loader/linux, boot/x86_64/loader/initrd, LiveOS/squashfs.img]
  contains: {file: boot/grub2/grub.cfg, text: Fedora}
kernel: boot/x86_64/loader/linux
initrd: [boot/x86_64/loader/initrd]
secure_boot: EFI/BOOT/BOOTX64.EFI
# Some versions of dracut mount a root file system without an inner rootfs.img only with overlayfs.
args: >-
  ip=dhcp BOOTIF=01-{{mac_dash}} root=live:@{url}/LiveOS/squashfs.img ro rd.live.image
  rd.live.overlay.overlayfs=1
note: This starts a live session. For an unattended installation, push the DVD or the netinst ISO.
memory: 6G
tried: start
tried_text: "Debian 12 with dracut, in this medium's layout, started in QEMU with these arguments. Fedora did not run."
sources:
  - "netboot.xyz: live-fedora.ipxe"
