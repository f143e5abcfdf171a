title: Ubuntu Server 18.04 (live server ISO)
names: [ubuntu]
match:
  has: ["casper/vmlinuz*", "casper/initrd*", .disk/info]
  lacks: [casper/filesystem.manifest-remove]
  contains: {file: .disk/info, text: "Ubuntu-Server 18."}
refuse: >-
  Its installer cannot install unattended. Push the live server ISO of Ubuntu 20.04 or newer.
