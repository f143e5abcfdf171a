title: Rocky Linux, AlmaLinux, Fedora up to 41 (live ISO)
match:
  has: ["images/pxeboot/vmlinuz|isolinux/vmlinuz*", "images/pxeboot/initrd.img|isolinux/initrd*.img", LiveOS/squashfs.img]
kernel: "images/pxeboot/vmlinuz|isolinux/vmlinuz*"
initrd: ["images/pxeboot/initrd.img|isolinux/initrd*.img"]
secure_boot: EFI/BOOT/BOOTX64.EFI
shim: EFI/BOOT/BOOTX64.EFI|EFI/BOOT/BOOTAA64.EFI
# Some versions of dracut mount a root file system without an inner rootfs.img only with overlayfs.
args: >-
  ip=dhcp BOOTIF=01-{{mac_dash}} root=live:@{url}/LiveOS/squashfs.img ro rd.live.image
  rd.live.overlay.overlayfs=1
note: This starts a live session. For an unattended installation, push the DVD or the netinst ISO.
memory: 4G
erases: no
tried: not
tried_text: "Only recognition and URLs were tested, with placeholder files."
sources:
  - "netboot.xyz: live-fedora.ipxe"
