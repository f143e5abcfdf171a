title: RHEL, Rocky Linux, AlmaLinux, CentOS Stream, Fedora Server (DVD)
names: [fedora, rocky, almalinux, centos]
match:
  has:
    - images/pxeboot/vmlinuz
    - images/pxeboot/initrd.img
    - images/install.img|LiveOS/squashfs.img
    - "repodata/repomd.xml|*/repodata/repomd.xml"
  lacks: [images/pxeboot/rootfs.img]
release: {file: .treeinfo, after: "version = "}
kernel: images/pxeboot/vmlinuz
initrd: [images/pxeboot/initrd.img]
secure_boot: EFI/BOOT/BOOTX64.EFI
shim: EFI/BOOT/BOOTX64.EFI|EFI/BOOT/BOOTAA64.EFI
args: >-
  ip=dhcp BOOTIF=01-{{mac_dash}} inst.repo=@{url}{{#syslog}} inst.syslog={{syslog}}{{/syslog}}
unattended:
  args: "inst.ks={{base_url}}/t/{{mac_dash}}/ks.cfg ---"
  templates: [ks.cfg, install.sh, join-token]
  ends: report
  hostname: dns
  time_limit: 2h
  needs_one_of: [ssh_key, root_password_hash]
secrets:
  args: "inst.ks=file:/ks.cfg ---"
  templates: [phone-home.url, keep-seed.conf]
  initrd: [keep-seed.conf=etc/systemd/system/initrd-switch-root.service.d/pxecluster.conf]
  seed: [ks.cfg, join-token, phone-home.url]
vars:
  disk: {help: "the disk to erase, as a path or a rule; needed if the machine has several"}
  ssh_key: {help: "public SSH keys of root, one per line"}
  root_password_hash: {secret: true, help: "password hash of root (mkpasswd -m sha-512)", pattern: "[$*!]*([!:])"}
  join_token: {secret: true, help: "text for /etc/join-token, which only root can read"}
  locale: {default: en_US.UTF-8, help: "locale"}
  keyboard: {default: us, help: "keyboard layout"}
  timezone: {default: UTC, help: "time zone"}
  packages: {help: "additional packages and @groups, separated by spaces or one per line"}
  proxy: {help: "URL of an HTTP proxy for dnf in the installed system", pattern: "http?(s)://!(*[[:space:]]*)"}
memory: 4G
tried: not
tried_text: >-
  The kickstart's scripts ran in a chroot, also with secrets. Debian's dnf installed test packages from the
  image, and its rsyslog sent a log as Anaconda's does. Neither Anaconda nor a kickstart validator ran.
sources:
  - "Anaconda: Boot options; kickstart.py, modules/boss/installation.py"
  - "pykickstart: parser.py"
