ubuntu:
  releases:
    "22.04": {codename: jammy}
    "24.04": {codename: noble}
    "26.04": {codename: resolute}
    "26.10": {codename: stonking}
  architectures:
    amd64: {host: releases.ubuntu.com, before: "", after: ""}
    arm64: {host: cdimage.ubuntu.com, before: releases/, after: /release}
  installer:
    base: "https://@{host}"
    directory: "@{before}@{release}@{after}"
    file: "ubuntu-@{release}*(.+([0-9]))-live-server-@{arch}.iso"
    list: SHA256SUMS
    signature: SHA256SUMS.gpg
    key: ubuntu-cdimage.asc
  disk:
    base: https://cloud-images.ubuntu.com
    directory: "releases/@{codename}/release"
    file: "ubuntu-@{release}-server-cloudimg-@{arch}.img"
    list: SHA256SUMS
    signature: SHA256SUMS.gpg
    key: ubuntu-cloudimage.asc
    early_dhcp: "*@(ubuntu?([-_:])@(2[6-9]|3[0-9])|resolute|stonking)*"
    needs:
      "2[24].04:*": network cards and disk controllers that work without linux-modules-extra and linux-firmware, which it lacks
      "!(2[24].04):*": network cards and disk controllers that work without linux-firmware, which it lacks
