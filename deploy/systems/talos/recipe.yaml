title: Talos Linux (kernel and initramfs, or ISO)
match:
  has:
    - vmlinuz-amd64|vmlinuz-arm64|kernel-amd64|kernel-arm64|boot/vmlinuz
    - initramfs-amd64.xz|initramfs-arm64.xz|boot/initramfs.xz
kernel: vmlinuz-amd64|vmlinuz-arm64|kernel-amd64|kernel-arm64|boot/vmlinuz
initrd: [initramfs-amd64.xz|initramfs-arm64.xz|boot/initramfs.xz]
args: >-
  talos.platform=metal slab_nomerge pti=on init_on_alloc=1 printk.devkmsg=on consoleblank=0
  BOOTIF=01-{{mac_dash}}{{#vars.talos_config}} talos.config={{base_url}}/t/{{mac_dash}}/{{vars.talos_config}}{{/vars.talos_config}}
secrets:
  refuse: >-
    Talos does not read its configuration from a plain file in the initrd. Leave talos_config unset
    and send the configuration, with its join token, by talosctl apply-config.
vars:
  talos_config: {help: "name of a template of this profile that holds the machine configuration"}
note: >-
  Talos starts in maintenance mode and erases nothing until it gets a configuration, which names the
  disk: use talosctl apply-config. A configuration served through talos_config contains the Talos
  cluster's keys, and travels unencrypted. Talos does not report the end of its installation.
memory: 2G
tried: not
tried_text: "Only recognition and URLs were tested, with placeholder files."
sources:
  - "Talos reference: Kernel"
  - "Talos: config/acquire.go, platform/metal/metal.go"
  - "netboot.xyz: talos.ipxe"
