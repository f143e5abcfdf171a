title: Ubuntu Server 20.04 and newer (live server ISO)
match:
  has: [casper/vmlinuz, casper/initrd]
  lacks: [casper/filesystem.manifest-remove]  # desktop media with the Ubiquity installer
  contains: {file: .disk/info, text: Ubuntu-Server, optional: true}
release: {file: .disk/info, after: "Ubuntu-Server "}
kernel: casper/vmlinuz
initrd: [casper/initrd]
shim: EFI/BOOT/BOOTX64.EFI|EFI/BOOT/BOOTAA64.EFI
iso: whole
# Without cloud-config-url, cloud-init takes url= for its configuration and loads the ISO again.
# With fs_label: null, cloud-init ignores a partition CIDATA, which belongs to the system on the disk.
args: >-
  ip=dhcp BOOTIF=01-{{mac_dash}} root=/dev/ram0 ramdisk_size=1500000 cloud-config-url=/dev/null
  cc:datasource:%20%7BNoCloud:%20%7Bfs_label:%20null%7D%7Dend_cc
  url={{#vars.iso_url}}{{vars.iso_url}}{{/vars.iso_url}}{{^vars.iso_url}}{{iso_url}}{{/vars.iso_url}} ---
unattended:
  # Unlike ds=nocloud, ds=nocloud-net also works with the cloud-init of 20.04 and 22.04.
  args: "autoinstall ds=nocloud-net;s={{base_url}}/t/{{mac_dash}}/"
  templates: [user-data, meta-data, vendor-data, install.sh, join-token]
  ends: report
  hostname: dns
  time_limit: 2h
  needs_one_of: [ssh_key, root_password_hash]
secrets:
  args: "autoinstall ds=nocloud;s=file:///run/pxecluster/"
  templates: [phone-home.url, keep-seed.sh]
  initrd: [keep-seed.sh=conf/param.conf]
  seed: [user-data, meta-data, vendor-data, join-token, phone-home.url]
vars:
  iso_url:
    help: "URL of the ISO, ending in .iso; default: the ISO kept in the image"
    pattern: "@(http|https|ftp)://!(*[[:space:]]*).iso"
  disk: {help: "the disk to erase, as a path or a rule; needed if the machine has several"}
  user:
    default: ubuntu
    help: "name of the administrator's account; Ubuntu reserves root, admin and other system names"
    pattern: "!(|root|admin|adm|backup|daemon|operator|staff|sudo|users|*[[:space:]:]*)"
  ssh_key: {help: "public SSH keys of that account, one per line"}
  root_password_hash:
    secret: true
    help: "password hash of that account; without it, sudo needs no password"
    pattern: "[$*!]*([!:[:space:]])"
  join_token: {secret: true, help: "text for /etc/join-token, which only root can read"}
  locale: {default: en_US.UTF-8, help: "locale, such as en_US.UTF-8", pattern: "*([![:space:]])"}
  keyboard: {default: us, help: "keyboard layout, such as us", pattern: "*([![:space:]])"}
  timezone: {default: UTC, help: "time zone, such as Europe/Oslo", pattern: "*([![:space:]])"}
  packages: {help: "additional packages, separated by spaces or one per line"}
  proxy: {help: "URL of an HTTP proxy for apt and snapd", pattern: "http?(s)://!(*[[:space:]]*)"}
note: For Secure Boot, use Ubuntu's netboot archive instead. The GRUB on this ISO is not built for TFTP.
memory: 6G
tried: answers
tried_text: "A YAML parser accepts the answer file, and its scripts ran in a chroot, also with secrets and made-up logs. The installer did not run."
sources:
  - "Ubuntu Server documentation: How to netboot the server installer on amd64"
  - "Subiquity: Autoinstall configuration reference; server.py, controllers/cmdlist.py"
  - "curtin: commands/install.py, util.py"
