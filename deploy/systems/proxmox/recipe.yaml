title: Proxmox VE (ISO as released; interactive installer)
match:
  has: [boot/linux26, boot/initrd.img, .cd-info|.disk/info]
kernel: boot/linux26
# The ISO comes last: the kernel's EFI stub copies all that it has read for each further initrd.
initrd: [boot/initrd.img, image.iso=proxmox.iso]
iso: whole
args: "ramdisk_size=16777216 rw quiet BOOTIF=01-{{mac_dash}}"
note: >-
  This ISO cannot install unattended. For that, push the ISO created by:
  proxmox-auto-install-assistant prepare-iso FILE.iso --fetch-from http --url http://ADDRESS/t/answer.toml
  where ADDRESS is a service address or a node's address. The directory that its option --pxe
  creates works too.
memory: 6G
tried: not
tried_text: "Only recognition and URLs were tested, with placeholder files."
sources:
  - "pve-installer: unconfigured.sh, proxmox-fetch-answer, proxmox-auto-installer, proxmox-post-hook"
  - "pve-installer: proxmox-auto-install-assistant"
  - "netboot.xyz: proxmox.ipxe"
