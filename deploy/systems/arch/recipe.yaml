title: Arch Linux and systems built with archiso (live ISO)
match:
  has: ["arch/boot/x86_64/vmlinuz*", "arch/boot/x86_64/initramfs*.img|arch/boot/x86_64/archiso.img"]
kernel: "arch/boot/x86_64/vmlinuz-linux|arch/boot/x86_64/vmlinuz*"
initrd:
  - arch/boot/intel-ucode.img|arch/boot/intel_ucode.img?
  - arch/boot/amd-ucode.img|arch/boot/amd_ucode.img?
  - "arch/boot/x86_64/initramfs-linux.img|arch/boot/x86_64/initramfs*.img|arch/boot/x86_64/archiso.img"
# Every archiso image has a checksum. cms_verify=y would reject images that a site built unsigned.
# With fs_label: null, cloud-init ignores a partition CIDATA, which belongs to the system on the disk.
args: "ip=dhcp BOOTIF=01-{{mac_dash}} archisobasedir=arch archiso_http_srv=@{url}/ checksum=y
  cc:datasource:%20%7BNoCloud:%20%7Bfs_label:%20null%7D%7Dend_cc"
# archiso always copies its root file system into memory. By HTTP it first downloads it there too.
nfs_args: "ip=dhcp BOOTIF=01-{{mac_dash}} archisobasedir=arch archiso_nfs_srv=@{export} checksum=y
  cc:datasource:%20%7BNoCloud:%20%7Bfs_label:%20null%7D%7Dend_cc"
memory: 2G
erases: no
tried: not
tried_text: "A stand-in for archiso's hooks, with klibc's nfsmount, loaded a file of real size at the stated memory. Arch Linux did not run."
sources:
  - "archiso: archiso_pxe-linux.cfg"
  - "mkinitcpio-archiso: hooks archiso, archiso_pxe_common, archiso_pxe_http and archiso_pxe_nfs"
