rocky:
  releases: {"8": {}, "9": {}, "10": {}}
  needs:
    "9:amd64": an x86-64-v2 processor
    "10:amd64": an x86-64-v3 processor (Intel Haswell, AMD Excavator or newer)
  architectures: {amd64: {cpu: x86_64}, arm64: {cpu: aarch64}}
  # The lists do not always have the files named "latest", and the signatures have had both names.
  installer:
    base: https://dl.rockylinux.org/pub/rocky
    directory: "@{release}/isos/@{cpu}"
    file: ["Rocky-@{release}-latest-@{cpu}-minimal.iso", "Rocky-@{release}.+([0-9.-])-@{cpu}-minimal.iso"]
    list: CHECKSUM
    signature: [CHECKSUM.asc, CHECKSUM.sig]
    key: "rocky-@{release}.asc"
  disk:
    base: https://dl.rockylinux.org/pub/rocky
    directory: "@{release}/images/@{cpu}"
    file:
      - "Rocky-@{release}-GenericCloud-Base.latest.@{cpu}.qcow2"
      - "Rocky-@{release}-GenericCloud-Base-@{release}.+([0-9.-]).@{cpu}.qcow2"
    list: CHECKSUM
    signature: [CHECKSUM.asc, CHECKSUM.sig]
    key: "rocky-@{release}.asc"
    needs:
      "*": network cards and disk controllers that work without linux-firmware, which it may lack

almalinux:
  releases: {"8": {}, "9": {}, "10": {}}
  needs:
    "9:amd64": an x86-64-v2 processor
    "10:amd64": an x86-64-v3 processor (Intel Haswell, AMD Excavator or newer)
  architectures: {amd64: {cpu: x86_64}, arm64: {cpu: aarch64}}
  installer:
    base: https://repo.almalinux.org/almalinux
    directory: "@{release}/isos/@{cpu}"
    file: ["AlmaLinux-@{release}-latest-@{cpu}-minimal.iso", "AlmaLinux-@{release}.+([0-9])-@{cpu}-minimal.iso"]
    list: CHECKSUM
    signature: inline
    key: "almalinux-@{release}.asc"
  disk:
    base: https://repo.almalinux.org/almalinux
    directory: "@{release}/cloud/@{cpu}/images"
    file: "AlmaLinux-@{release}-GenericCloud-latest.@{cpu}.qcow2"
    list: CHECKSUM
    signature: CHECKSUM.asc
    key: "almalinux-@{release}.asc"
    needs:
      "!(8):*": network cards and disk controllers that work without linux-firmware, which it lacks

fedora:
  releases:
    "44": {build: "1.7"}
    "45": {build: "1.4"}
  architectures: {amd64: {cpu: x86_64}, arm64: {cpu: aarch64}}
  installer:
    base: https://download.fedoraproject.org/pub/fedora/linux
    directory: "releases/@{release}/Server/@{cpu}/iso"
    file: "Fedora-Server-dvd-@{cpu}-@{release}-@{build}.iso"
    list: "Fedora-Server-@{release}-@{build}-@{cpu}-CHECKSUM"
    signature: inline
    key: "fedora-@{release}.asc"
  disk:
    base: https://download.fedoraproject.org/pub/fedora/linux
    directory: "releases/@{release}/Cloud/@{cpu}/images"
    file: "Fedora-Cloud-Base-Generic-@{release}-@{build}.@{cpu}.qcow2"
    list: "Fedora-Cloud-@{release}-@{build}-@{cpu}-CHECKSUM"
    signature: inline
    key: "fedora-@{release}.asc"
    needs:
      "*": network cards and disk controllers that work without kernel-modules and linux-firmware, which it lacks
