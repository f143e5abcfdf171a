debian:
  releases:
    "12": {codename: bookworm}
    "13": {codename: trixie}
  architectures: {amd64: {}, arm64: {}}
  # The installer must be as new as the packages, so it comes from the recipe's mirror.
  vars: {mirror: deb.debian.org, mirror_directory: /debian}
  installer:
    base: "http://@{mirror}@{mirror_directory}"
    directory: "dists/@{codename}/main/installer-@{arch}/current/images"
    file: netboot/netboot.tar.gz
    list: SHA256SUMS
    index: "dists/@{codename}/InRelease"
    signature: inline
    # Unlike the archive's automatic keys, this one signs only its own release.
    key: "debian-@{release}.asc"
    needs:
      "*": a package mirror, and a network card that works without firmware files, which it lacks
  disk:
    base: https://cloud.debian.org/images/cloud
    directory: "@{codename}/latest"
    file: "debian-@{release}-generic-@{arch}.qcow2"
    list: SHA512SUMS
    signature: none
    needs:
      "12:amd64": a serial port, without which its first boot panics
      "*": network cards and disk controllers that work without firmware files, which it lacks
