title: RHEL and its derivatives, Fedora (boot.iso or netinst, without packages)
names: [rhel, fedora, rocky, almalinux, centos]
match:
  has: [images/pxeboot/vmlinuz, images/pxeboot/initrd.img, images/install.img]
  lacks: ["repodata/repomd.xml|*/repodata/repomd.xml|images/pxeboot/rootfs.img"]
release: {file: .treeinfo, after: "version = "}
kernel: images/pxeboot/vmlinuz
initrd: [images/pxeboot/initrd.img]
secure_boot: EFI/BOOT/BOOTX64.EFI
shim: EFI/BOOT/BOOTX64.EFI|EFI/BOOT/BOOTAA64.EFI
# dracut uses inst.proxy for all downloads, so no_proxy exempts the node.
args: >-
  ip=dhcp BOOTIF=01-{{mac_dash}} inst.stage2=@{url}
  inst.repo={{vars.mirror}}{{#vars.proxy}} inst.proxy={{vars.proxy}}
  systemd.setenv=no_proxy={{server}}{{/vars.proxy}}{{#syslog}} inst.syslog={{syslog}}{{/syslog}}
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
  mirror:
    required: true
    help: "URL of the release's package tree, such as .../9/BaseOS/x86_64/os; no password, because kernel arguments are public"
    pattern: "@(http|https|ftp|nfs|hd):!(*[[:space:]]*|//*([!/]):*([!/])@*)"
  disk: {help: "the disk to erase, as a path or a rule; needed if the machine has several"}
  ssh_key: {help: "public SSH keys of root, one per line"}
  root_password_hash: {secret: true, help: "password hash of root (mkpasswd -m sha-512)", pattern: "[$*!]*([!:])"}
  join_token: {secret: true, help: "text for /etc/join-token, which only root can read"}
  locale: {default: en_US.UTF-8, help: "locale"}
  keyboard: {default: us, help: "keyboard layout"}
  timezone: {default: UTC, help: "time zone"}
  packages: {help: "additional packages and @groups, separated by spaces or one per line"}
  proxy: {help: "URL of an HTTP proxy for the mirror, and for dnf in the installed system; no password, because kernel arguments are public", pattern: "http?(s)://!(*[[:space:]@]*)"}
note: This medium has no packages. Set the variable mirror, or push the DVD instead.
memory: 4G
tried: not
tried_text: >-
  The kickstart's scripts ran in a chroot, with secrets. Debian's dnf installed test packages from the
  mirror. Neither Anaconda nor a kickstart validator ran.
sources:
  - "Anaconda: Boot options; kickstart.py, modules/boss/installation.py"
  - "pykickstart: parser.py"
