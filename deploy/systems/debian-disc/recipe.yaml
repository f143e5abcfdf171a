title: Debian (netinst, DVD)
names: [debian]
match:
  has: ["install.amd/vmlinuz|install.a64/vmlinuz|install.386/vmlinuz", .disk/info]
  lacks: [live/filesystem.squashfs]
release: {file: .disk/info, after: "Debian GNU/Linux "}
refuse: >-
  The installer on this disc looks for its packages on a local drive, so it cannot start from the
  network. Use Debian's netboot installer, which pxectl downloads by name, such as debian:13, in
  place of this file. Without internet access, push netboot.tar.gz from a Debian mirror.
sources: ["Cobbler's bug tracker: Debian's CD installer does not start from the network"]
