title: Debian (netinst, DVD)
names: [debian]
match:
  has: ["install.amd/vmlinuz|install.a64/vmlinuz|install.386/vmlinuz", .disk/info]
  lacks: [live/filesystem.squashfs]
release: {file: .disk/info, after: "Debian GNU/Linux "}
refuse: >-
  The installer on this disc looks for its packages on a local drive, so it cannot start from the
  network. Push Debian's netboot installer instead: install the package
  debian-installer-12-netboot-amd64 (or that of your release and architecture) and push
  /usr/lib/debian-installer/images/12/amd64/text, or push netboot.tar.gz from a Debian mirror.
sources: ["Cobbler's bug tracker: Debian's CD installer does not start from the network"]
