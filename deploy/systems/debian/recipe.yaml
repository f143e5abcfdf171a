title: Debian 11, 12, 13 (netboot, amd64 and arm64)
match:
  has:
    - "debian-installer/amd64/linux|debian-installer/arm64/linux"
    - "debian-installer/amd64/initrd.gz|debian-installer/arm64/initrd.gz"
release: {file: version.info, after: "Debian version:  "}
releases:
  "11": {suite: bullseye}
  "12": {suite: bookworm}
  "13": {suite: trixie}
kernel: "debian-installer/amd64/linux|debian-installer/arm64/linux"
initrd: ["debian-installer/amd64/initrd.gz|debian-installer/arm64/initrd.gz"]
shim: "debian-installer/amd64/bootnetx64.efi|debian-installer/arm64/bootnetaa64.efi"
args: "BOOTIF=01-{{mac_dash}}{{#syslog}} log_host={{syslog}} log_port=514{{/syslog}} ---"
unattended:
  # The network is configured before the preseed is fetched, so its answers are arguments.
  # Without a frame buffer, debian.sh can read the text of a dialog.
  args: >-
    auto=true priority=critical url={{base_url}}/t/{{mac_dash}}/preseed.cfg interface=auto
    hostname={{hostname}}{{#domain}} domain={{domain}}{{/domain}}
    netcfg/get_nameservers= netcfg/no_default_route=true fb=false
  templates: [preseed.cfg, debian.sh, install.sh, keys, mirror-key, join-token]
  ends: report
  hostname: dns
  time_limit: 2h
  needs_one_of: [ssh_key, root_password_hash]
secrets:
  # The installer loads /preseed.cfg by itself, and takes the files that it names from beside it.
  # With auto=true it would postpone locale and keyboard until a preseed URL is loaded, so for ever.
  args: >-
    priority=critical interface=auto
    hostname={{hostname}}{{#domain}} domain={{domain}}{{/domain}}
    netcfg/get_nameservers= netcfg/no_default_route=true fb=false
  templates: [phone-home.url]
  seed: [preseed.cfg, debian.sh, install.sh, keys, mirror-key, join-token, phone-home.url]
vars:
  disk: {help: "the disk to erase, as a path or a rule; needed if the machine has several"}
  ssh_key: {help: "root's public SSH keys, one per line"}
  root_password_hash: {secret: true, help: "root's password for the console, from mkpasswd -m sha-512", pattern: "[$*!]*([!:[:space:]])*([[:space:]])"}
  join_token: {secret: true, help: "text for /etc/join-token, which only root can read"}
  locale: {default: en_US.UTF-8, help: "language and country"}
  keyboard: {default: us, help: "keyboard layout"}
  timezone: {default: UTC, help: "time zone"}
  mirror:
    default: deb.debian.org
    help: "HOST or HOST:PORT of the package mirror, without http://"
    pattern: "!(|*://*|*[[:space:]]*)"
  mirror_directory: {default: /debian, help: "path of the archive on the mirror"}
  mirror_key:
    help: "public key that signs a site's own mirror, from gpg --export --armor"
    pattern: "*BEGIN?PGP?PUBLIC?KEY?BLOCK*"
  security_mirror:
    default: security.debian.org
    help: "host that serves security updates, or 'no' to disable them"
    pattern: "!(*://*|*[[:space:]]*)"
  proxy: {help: "URL of an HTTP proxy for the mirrors", pattern: "http?(s)://!(*[[:space:]]*)"}
  suite: {help: "release to install; by default that of the installer"}
  tasks: {default: standard, help: "tasksel's tasks, separated by commas or one per line"}
  packages: {help: "additional packages, separated by spaces or one per line"}
obtain: >-
  Debian: apt install debian-installer-@{release}-netboot-amd64, then
  pxectl image push debian-@{release} /usr/lib/debian-installer/images/@{release}/amd64/text
memory: 1G
online: mirror
tried: start
tried_text: >-
  Debian 12 was installed in QEMU up to the SSH login, under BIOS and UEFI. Stand-ins replaced the
  partitioner, grub-installer and finish-install; clock and time zone were not set. An installation
  with these real components is untested. Debian 13's installer ran until it needed packages.
  Debian 11 and arm64 were not started.
sources:
  - "Sources of Debian's installer: preseed, partman-base, partman-auto, partman-efi, partman-lvm, partman-md, netcfg, user-setup, tzsetup, apt-setup, pkgsel, grub-installer, finish-install"
