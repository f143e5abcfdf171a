title: Memtest86+
match:
  has: [memtest.bin, memtest.efi]
kernel: memtest.bin
loaders: {uefi-x64: memtest.efi}
obtain: "Memtest86+: apt install memtest86+, then pxectl image add-loaders memtest"
erases: no
tried: whole
tried_text: "Debian's Memtest86+ starts in QEMU."
