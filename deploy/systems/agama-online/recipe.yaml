title: openSUSE Leap 16, SLES 16 (online ISO, without packages)
names: [opensuse, sles]
match:
  has: [boot/x86_64/loader/linux, boot/x86_64/loader/initrd, LiveOS/squashfs.img]
kernel: boot/x86_64/loader/linux
initrd: [boot/x86_64/loader/initrd]
secure_boot: EFI/BOOT/bootx64.efi
args: >-
  ip=dhcp BOOTIF=01-{{mac_dash}}
  root=live:@{url}/LiveOS/squashfs.img{{#vars.repo_url}} inst.install_url={{vars.repo_url}}{{/vars.repo_url}}
unattended:
  args: "inst.script={{base_url}}/t/{{mac_dash}}/agama-disk.sh inst.auto={{base_url}}/t/{{mac_dash}}/profile.jsonnet"
  templates: [profile.jsonnet, agama-disk.sh, install.sh, keys, join-token]
  ends: report
  hostname: dns
  time_limit: 2h
  needs_one_of: [ssh_key, root_password_hash]
secrets:
  args: "inst.script={{base_url}}/t/{{mac_dash}}/agama-disk.sh inst.auto=file:///run/pxecluster/profile.jsonnet"
  templates: [phone-home.url, keep-seed.conf]
  initrd: [keep-seed.conf=etc/systemd/system/initrd-switch-root.service.d/pxecluster.conf]
  seed: [profile.jsonnet, join-token, phone-home.url]
vars:
  product: {default: openSUSE_Leap, help: "Agama's product ID: openSUSE_Leap, SLES, Tumbleweed"}
  registration_code: {secret: true, help: "SUSE registration code"}
  disk: {help: "the disk to erase, as a path or a rule; needed if the machine has several"}
  ssh_key: {help: "public SSH keys of root, one per line"}
  root_password_hash: {secret: true, help: "password hash of root (mkpasswd -m sha-512)", pattern: "[$*!]*([!:[:space:]])"}
  join_token: {secret: true, help: "text for /etc/join-token, which only root can read"}
  locale: {default: en_US.UTF-8, help: "locale, such as en_US.UTF-8", pattern: "*([![:space:]])"}
  keyboard: {default: us, help: "keyboard layout, such as us", pattern: "*([![:space:]])"}
  timezone: {default: UTC, help: "time zone, such as Europe/Oslo", pattern: "*([![:space:]])"}
  repo_url: {help: "URL of the package repository; default: SUSE's servers", pattern: "+([a-z]):/!(*[[:space:]]*)"}
note: >-
  This medium has no packages: machines download them from SUSE or from repo_url. For SLES, set
  product=SLES and registration_code. If Agama waits for the answer to a question, the
  installation fails at its time limit.
memory: 3G
online: repo_url
tried: answers
tried_text: "jsonnet evaluates the profile, and its scripts ran in a chroot, also with secrets and a made-up journal. The installer did not run."
sources:
  - "Agama: Network-based installation; Boot options; Profile reference"
  - "Agama: agama-autoinstall, storage/finisher.rb, software/manager.rb, manager.rb"
