version: 1
name: lab-1
cluster:
  dhcp: proxy
  server_id: 10.20.0.5
  service_ip: [10.20.0.6, 10.20.0.7]
  domain: lab.example.org
  dns: [10.20.0.2, 10.20.0.3]
  dns_update: 10.20.0.2
  hosts_file: true
  files: [overlay]
  boot: {bios: rescue, uefi-x64-http: debian12, default: local}
  lease: 1h
  lease_min: 10m
  lease_max: 1d
  options: {wpad: "http://wpad/wpad.dat", "!222": "hex:07:c0", vendor.3: "hex:02:01", 125.3561.1: "text:abc"}
  quirks: {overload: false, broadcast: true, echo_client_id: false, rapid_commit: true, tell_name: false, reply_delay: 500ms}
  vars: {mirror: "deb.example.org", empty: ""}
  mclt: 5m
  offer: 30s
  decline: 2h
  reserve: 40%
  probe: false
  known_percent: 20
  unknown_per_s: 100
  menu_timeout: 20s
  menu_default: rescue
  syslog: true
  http_takeover: false
  service_mac: true
  retain_leases: true
  boot_interface_only: true
  firewall_check: false
  tftp_blksize: 1024
  downloads: 40
  nfs: false
  api: true
  api_port: 8443
  https: true
  https_port: 9443
  arming_limit: 7d
  hold_installers: true
  hold_upgrade: true
  loaders: {bios: ipxe/undionly.kpxe}
subnets:
  - name: lab
    cidr: 10.20.0.0/22
    gateway: 10.20.0.1
    more_gateways: [10.20.0.254]
    dns: [10.20.0.2]
    domain: lab.example.org
    ntp: [10.20.0.4]
    mtu: 9000
    shared_network: floor-1
    dhcp: on
    renew: 30m
    rebind: 1h
    identify: client-id
    boot: debian12
    lease: 2h
    lease_min: 1h
    lease_max: 4h
    options: {time-offset: "-3600"}
    quirks: {broadcast: false}
    vars: {disk: /dev/sda}
    args+: "net.ifnames=0"
    files: [overlay]
    pools:
      - range: 10.20.2.0-10.20.2.199
        exclude: [10.20.2.7, 10.20.2.10-10.20.2.19]
        only: [unknown, racks]
        except: [blocked]
        lease: 10m
        lease_min: 1m
        lease_max: 20m
        options: {tftp-server: "none of yours"}
      - {name: second, range: 10.20.3.0-10.20.3.9}
  - {name: other, cidr: 192.168.7.0/24, dhcp: off, boot: {uefi-arm64: local}}
  - {name: ib, cidr: 10.30.0.0/24, device: ib0}
  - name: other6
    cidr: 2001:DB8:7:0::/64
    dns: [2001:db8:7::2]
    dhcpv6: stateless
    adverts: off
    interface: eth1.7
    vlan: 7
    addressing: static
    default_route: true
    pools: [{range: 2001:db8:7::1000-2001:db8:7::1fff, exclude: 2001:db8:7::1007}]
images:
  - {name: debian12}
  - {name: overlay}
profiles:
  - name: debian12
    image: debian12@prev
    kernel: vmlinuz
    initrd: [initrd.img, more.img]
    args: ["console=ttyS0", "url={{base_url}}/t/{{mac}}/preseed.cfg", "disk={{vars.disk}}"]
    chain: shim
    ends: report
    time_limit: 90m
    iso: image.iso
    templates:
      preseed.cfg: "d-i mirror {{vars.mirror}}\nsecond \"line\"\\\n"
      one-line: {text: "just {{name}}"}
    vars: {disk: /dev/vda}
    accepts: {disk: "/dev/* a device path"}
    memory_mib: 2048
    erases: yes
    every_boot: true
    permit: always
  - name: rescue
    image: debian12
    nbp: {bios: pxelinux.0, uefi-x64: grub/grubx64.efi, ipxe: "http://10.20.0.9/a.ipxe", any: a.cfg}
    next_server: 10.20.0.9
    server_name: boot1
    own_ipxe: true
    grub_script: {text: "configfile /x"}
    pxelinux_script: "DEFAULT a\nLABEL a\n"
    menu:
      prompt: "Press F8"
      timeout: 10
      broadcast: true
      multicast: 224.0.1.2
      items:
        - {text: Local disk, profile: local}
        - {text: Elsewhere, type: 7, server: [10.20.0.9]}
  - name: install
    image: debian12
    kernel: vmlinuz
    shim: bootx64.efi
    templates: {answers: "password {{secret.root_hash}}\n"}
    seed: [answers]
    secrets_by: https
  - {name: cloud, image: debian12, kernel: vmlinuz, disk_image: debian12, ends: report, templates: {agent.json: "{}\n"}, seed: [agent.json]}
  - {name: unified, image: debian12, kernel: linux.efi, uki: true}
  - {name: shell, title: iPXE shell, script: "#!ipxe\nshell\n"}
  - {name: disk, local: true}
groups:
  - name: racks
    match:
      known: true
      mac: ["d4:be:d9:*", "18:66:da:*"]
      arch: [bios, "7"]
      uuid: 4c4c4544-0051-3510-8052-b4c04f4d3132
      vendor_class: ["PXEClient*"]
      user_class: [iPXE]
      client_id: ["01:52:*"]
      subnet: [lab]
      circuit_id: [switch7/12]
      remote_id: ["remote*"]
      hardware: ["vendor=Acme*"]
    boot: {uefi-x64: shell, default: debian12}
    lease: 5m
    lease_min: 4m
    lease_max: 6m
    options: {host-name: x}
    quirks: {reply_delay_ms: 20}
    vars: {rack: "7"}
    https_boot: true
    bond: active-backup
    files: [overlay]
    args+: ["console=ttyS1", "rack={{vars.rack}}"]
  - {name: blocked, ignore: true, locked: true}
  - {name: unknown, boot: wait}
  - {name: known, match: none}
hosts:
  - name: n01
    mac: ["52:54:00:aa:00:01", "52:54:00:aa:00:02"]
    inventory_mac: ["52:54:00:aa:00:02"]
    uuid: 4c4c4544-0051-3510-8052-b4c04f4d3133
    client_id: ["01:52:54:00:aa:00:01", "text:deadbeef"]
    circuit_id: [port7, 0aff]
    remote_id: [leaf7]
    ip: [10.20.0.101, 192.168.7.2]
    hostname: node-1.example.org
    groups: [racks, blocked]
    locked: true
    bmc: redfish://10.20.9.1:8443/System.1
    boot: {uefi-riscv64: local, default: rescue}
    lease: 45m
    lease_min: 1m
    lease_max: 1h
    options: {ntp-servers: [10.20.0.2, 10.20.0.3], interface-mtu: 9000}
    quirks: {overload: true}
    vars: {disk: "/dev/nvme0n1", quote: "a \"b\" \\ c: #d"}
    args+: quiet
    https_boot: false
    bond: off
    files: [overlay]
    ignore: true
