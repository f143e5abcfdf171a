title: Ubuntu Desktop, its flavours and derivatives (live session)
match:
  has: ["casper/vmlinuz*", "casper/initrd*", .disk/info|casper/filesystem.squashfs]
release: {file: .disk/info, after: "buntu "}
kernel: "casper/vmlinuz|casper/vmlinuz.efi|casper/vmlinuz*"
initrd: ["casper/initrd|casper/initrd.lz|casper/initrd.gz|casper/initrd.img*|casper/initrd*"]
shim: EFI/BOOT/BOOTX64.EFI|EFI/BOOT/BOOTAA64.EFI
iso: whole
# With fs_label: null, cloud-init ignores a partition CIDATA, which belongs to the system on the disk.
args: >-
  boot=casper ip=dhcp BOOTIF=01-{{mac_dash}} cloud-config-url=/dev/null
  cc:datasource:%20%7BNoCloud:%20%7Bfs_label:%20null%7D%7Dend_cc
  url={{#vars.iso_url}}{{vars.iso_url}}{{/vars.iso_url}}{{^vars.iso_url}}{{iso_url}}{{/vars.iso_url}}
vars:
  iso_url:
    help: "URL of the ISO, ending in .iso; default: the ISO kept in the image"
    pattern: "@(http|https|ftp)://!(*[[:space:]]*).iso"
note: >-
  This starts a live session from a copy of the ISO in memory, which works with systems that are
  based on Ubuntu 20.04 or newer. For an unattended installation, push the live server ISO.
memory: 4G
tried: not
tried_text: "Only recognition and URLs were tested, with placeholder files."
sources:
  - "Ubuntu Server documentation: How to netboot the server installer on amd64"
  - "netboot.xyz: ubuntu.ipxe"
