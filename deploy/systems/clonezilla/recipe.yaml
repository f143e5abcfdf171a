title: Clonezilla (live ISO or zip)
match:
  has: [live/filesystem.squashfs, live/vmlinuz, live/initrd.img, Clonezilla-Live-Version|live/Clonezilla-Live-Version]
kernel: live/vmlinuz
initrd: [live/initrd.img]
shim: EFI/BOOT/BOOTX64.EFI|EFI/BOOT/BOOTAA64.EFI
# live-boot uses DHCP by default, and takes any ip= argument for a static configuration.
args: >-
  boot=live union=overlay username=user config components noswap net.ifnames=0 nosplash noprompt
  ocs_live_run=ocs-live-general ocs_live_batch=no
  BOOTIF=01-{{mac_dash}} fetch=@{url}/live/filesystem.squashfs
note: Clonezilla is interactive. To automate it, add its ocs_* arguments with --args.
memory: 2G
tried: not
tried_text: "Only recognition and URLs were tested, with placeholder files."
sources:
  - "live-boot: 9990-cmdline-old, 9990-networking.sh"
  - "netboot.xyz: clonezilla.ipxe"
