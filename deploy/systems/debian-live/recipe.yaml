title: Debian live and other systems built with live-boot (live ISO)
match:
  has: [live/filesystem.squashfs, "live/vmlinuz*", "live/initrd*"]
kernel: "live/vmlinuz|live/vmlinuz*"
initrd: ["live/initrd.img*|live/initrd*.img|live/initrd*"]
shim: EFI/BOOT/BOOTX64.EFI|EFI/BOOT/BOOTAA64.EFI
# live-boot uses DHCP by default, and takes any ip= argument for a static configuration.
args: "boot=live components BOOTIF=01-{{mac_dash}} fetch=@{url}/live/filesystem.squashfs"
memory: 3G
erases: no
tried: start
tried_text: "Debian 12 with live-boot, in this medium's layout, started in QEMU with these arguments. No released ISO ran."
sources:
  - "live-boot: 9990-cmdline-old, 9990-networking.sh"
  - "netboot.xyz: live-debian.ipxe"
