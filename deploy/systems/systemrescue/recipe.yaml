title: SystemRescue (live ISO)
match:
  has:
    - sysresccd/boot/x86_64/vmlinuz|sysresccd/boot/i686/vmlinuz
    - sysresccd/boot/x86_64/sysresccd.img|sysresccd/boot/i686/sysresccd.img
kernel: sysresccd/boot/x86_64/vmlinuz|sysresccd/boot/i686/vmlinuz
initrd:
  - sysresccd/boot/intel_ucode.img?
  - sysresccd/boot/amd_ucode.img?
  - sysresccd/boot/x86_64/sysresccd.img|sysresccd/boot/i686/sysresccd.img
args: "ip=dhcp BOOTIF=01-{{mac_dash}} archisobasedir=sysresccd archiso_http_srv=@{url}/ checksum=y"
# archiso always copies its root file system into memory. By HTTP it first downloads it there too.
nfs_args: "ip=dhcp BOOTIF=01-{{mac_dash}} archisobasedir=sysresccd archiso_nfs_srv=@{export} checksum=y"
memory: 2G
erases: no
tried: not
tried_text: "Only recognition and URLs were tested, with placeholder files."
sources:
  - "SystemRescue manual: PXE network booting"
  - "mkinitcpio-archiso: hooks archiso, archiso_pxe_common, archiso_pxe_http and archiso_pxe_nfs"
  - "netboot.xyz: systemrescue.ipxe"
