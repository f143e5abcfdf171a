title: Alpine Linux (netboot archive; runs from memory)
match:
  has:
    - "boot/vmlinuz-lts|boot/vmlinuz-virt|boot/vmlinuz-*"
    - "boot/initramfs-lts|boot/initramfs-virt|boot/initramfs-*"
    - "boot/modloop-lts|boot/modloop-virt|boot/modloop-*"
# The archive does not state its release; files copied from the standard ISO do.
release: {file: .alpine-release, after: "alpine-standard-"}
releases:
  "3.19": {repo: "http://dl-cdn.alpinelinux.org/alpine/v3.19/main"}
  "3.20": {repo: "http://dl-cdn.alpinelinux.org/alpine/v3.20/main"}
  "3.21": {repo: "http://dl-cdn.alpinelinux.org/alpine/v3.21/main"}
  "3.22": {repo: "http://dl-cdn.alpinelinux.org/alpine/v3.22/main"}
  "3.23": {repo: "http://dl-cdn.alpinelinux.org/alpine/v3.23/main"}
  "3.24": {repo: "http://dl-cdn.alpinelinux.org/alpine/v3.24/main"}
kernel: "boot/vmlinuz-lts|boot/vmlinuz-virt|boot/vmlinuz-*"
initrd: ["boot/initramfs-lts|boot/initramfs-virt|boot/initramfs-*"]
files: {modloop: "boot/modloop-lts|boot/modloop-virt|boot/modloop-*"}
args: >-
  ip=dhcp BOOTIF=01-{{mac_dash}} modules=loop,squashfs modloop=@{url}/@{modloop}
  alpine_repo={{vars.repo}}{{#vars.ssh_key}} ssh_key={{base_url}}/t/{{mac_dash}}/keys{{/vars.ssh_key}}{{#vars.apkovl}} apkovl={{vars.apkovl}}{{/vars.apkovl}}
templates: [keys]
vars:
  repo:
    default: http://dl-cdn.alpinelinux.org/alpine/latest-stable/main
    help: "URL of the package repository of the archive's release"
    pattern: "!(*[[:space:]]*)"
  ssh_key: {help: "public SSH keys of root, one per line"}
  apkovl: {help: "URL of an overlay archive with the machine's configuration", pattern: "!(*[[:space:]]*)"}
note: >-
  The repository must be that of the archive's release, which the archive does not state.
  Name the release (add-os alpine-3.22) or set the variable repo; the default is latest-stable.
memory: 512M
online: repo
tried: not
tried_text: "Only recognition and URLs were tested, with placeholder files."
sources:
  - "mkinitfs: initramfs-init"
  - "aports: mkimg.netboot.sh"
  - "netboot.xyz: alpinelinux.ipxe"
