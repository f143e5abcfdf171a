title: Alpine Linux (ISO; runs from memory, virtual machines only)
names: [alpine]
match:
  has:
    - "boot/vmlinuz-lts|boot/vmlinuz-virt|boot/vmlinuz-*"
    - "boot/initramfs-lts|boot/initramfs-virt|boot/initramfs-*"
    - "boot/modloop-lts|boot/modloop-virt|boot/modloop-*"
    - "apks/*/APKINDEX.tar.gz"
kernel: "boot/vmlinuz-lts|boot/vmlinuz-virt|boot/vmlinuz-*"
initrd: ["boot/initramfs-lts|boot/initramfs-virt|boot/initramfs-*"]
files: {modloop: "boot/modloop-lts|boot/modloop-virt|boot/modloop-*"}
args: >-
  ip=dhcp BOOTIF=01-{{mac_dash}} modules=loop,squashfs modloop=@{url}/@{modloop}
  alpine_repo={{#vars.repo}}{{vars.repo}}{{/vars.repo}}{{^vars.repo}}@{url}/apks{{/vars.repo}}{{#vars.ssh_key}} ssh_key={{base_url}}/t/{{mac_dash}}/keys{{/vars.ssh_key}}{{#vars.apkovl}} apkovl={{vars.apkovl}}{{/vars.apkovl}}
templates: [keys]
vars:
  repo: {help: "URL of the package repository; default: the packages on the ISO", pattern: "!(*[[:space:]]*)"}
  ssh_key: {help: "public SSH keys of root, one per line"}
  apkovl: {help: "URL of an overlay archive with the machine's configuration", pattern: "!(*[[:space:]]*)"}
note: >-
  The ISO's initramfs has no drivers for physical network cards, only for virtio.
  For other machines, push the alpine-netboot archive.
memory: 512M
tried: not
tried_text: "Only recognition and URLs were tested, with placeholder files."
sources:
  - "mkinitfs: initramfs-init"
  - "aports: mkimg.netboot.sh"
  - "netboot.xyz: alpinelinux.ipxe"
