title: FreeBSD installation ISO
match:
  has: [boot/loader.efi, boot/kernel/kernel]
refuse: >-
  Its installer needs the medium as its root file system, with symbolic links, which images do not
  keep. Use an mfsBSD ISO, which runs from memory.
remedy: Push it with --keep-iso and boot it with profile add --iso.
sources:
  - "netboot.xyz: freebsd.ipxe"
