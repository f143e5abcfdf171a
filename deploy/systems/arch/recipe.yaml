title: Arch Linux (live ISO)
match:
  has: [arch/boot/x86_64/vmlinuz-linux, arch/boot/x86_64/initramfs-linux.img]
kernel: arch/boot/x86_64/vmlinuz-linux
initrd:
  - arch/boot/intel-ucode.img?
  - arch/boot/amd-ucode.img?
  - arch/boot/x86_64/initramfs-linux.img
# Every archiso image has a checksum. cms_verify=y would reject images that a site built unsigned.
args: "ip=dhcp BOOTIF=01-{{mac_dash}} archisobasedir=arch archiso_http_srv=@{url}/ checksum=y"
memory: 2G
tried: not
tried_text: "Only recognition and URLs were tested, with placeholder files."
sources:
  - "archiso: archiso_pxe-linux.cfg"
  - "mkinitcpio-archiso: hooks archiso_pxe_common and archiso_pxe_http"
