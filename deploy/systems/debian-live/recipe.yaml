title: Debian live and other systems built with live-boot (live ISO)
match:
  has: [live/filesystem.squashfs, "live/vmlinuz*", "live/initrd.img*"]
kernel: "live/vmlinuz|live/vmlinuz*"
initrd: ["live/initrd.img|live/initrd.img*"]
# live-boot uses DHCP by default, and takes any ip= argument for a static configuration.
args: "boot=live components BOOTIF=01-{{mac_dash}} fetch=@{url}/live/filesystem.squashfs"
note: Each machine copies live/filesystem.squashfs into memory, and needs about twice its size.
memory: 4G
tried: not
tried_text: "Only recognition and URLs were tested, with placeholder files."
sources:
  - "live-boot: 9990-cmdline-old, 9990-networking.sh"
  - "netboot.xyz: live-debian.ipxe"
