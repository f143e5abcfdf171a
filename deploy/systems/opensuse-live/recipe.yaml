title: openSUSE live ISO
match:
  # The Agama installer has the same files, but no root= argument in its boot menu.
  has: ["boot/*/loader/linux", "boot/*/loader/initrd", LiveOS/squashfs.img, boot/grub2/grub.cfg]
  contains: {file: boot/grub2/grub.cfg, text: "root=live:CDLABEL=openSUSE"}
refuse: >-
  This is a live desktop or rescue system without an unattended installer. Push the DVD of Leap 15
  or Tumbleweed, or the offline installer of Leap 16.
sources:
  - "Agama: build scripts of the live ISO"
