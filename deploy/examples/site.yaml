# The complete configuration of a small cluster.
#   pxectl validate -f site.yaml     check the file (needs no cluster)
#   pxectl diff -f site.yaml         show what would change
#   pxectl apply -f site.yaml        apply it; a second run changes nothing
version: 1
name: lab                               # marks the objects that this file creates, for apply --prune
cluster:
  service_ip: [10.20.0.5, 10.20.0.6]    # unused addresses; the first is the server identifier
  domain: lab.example.org
  dns: [10.20.0.2, 10.20.0.3]
  boot: local
subnets:
  - name: lab
    cidr: 10.20.0.0/22
    gateway: 10.20.0.1
    lease: 1h
    options: {ntp-servers: [10.20.0.2]}
    pools:
      - range: 10.20.2.0-10.20.3.199
      - range: 10.20.3.200-10.20.3.254
        only: [unknown]
  # - name: lab6                        # IPv6: also add a service address such as "2001:db8:20::5"
  #   cidr: "2001:db8:20::/64"          # without a pool, addresses are derived from MAC addresses
images:
  - name: debian12                      # pxectl image push debian12 DIR; or add `from: DIR`, and apply pushes it
profiles:
  - name: debian12-install
    image: debian12
    kernel: linux
    initrd: [initrd.gz]
    args: ["auto=true", "priority=critical", "url={{base_url}}/t/{{mac}}/preseed.cfg"]
    templates: {preseed.cfg: templates/preseed.cfg}
    vars: {disk: /dev/sda}
  - name: shell
    script: |
      #!ipxe
      echo {{name}} on node {{node}}
      shell
groups:                                 # later ones override earlier ones, hosts override groups
  - name: unknown
    match: {known: false}
    boot: wait                          # until the machine is declared
    lease: 5m
  - name: nvme
    match: {mac: ["d4:be:d9:*", "18:66:da:*"]}
    vars: {disk: /dev/nvme0n1}
    args+: ["console=ttyS1"]           # appended to the profile's kernel arguments
  - name: compute                       # no match: hosts name it
    boot: {bios: shell, default: local}
hosts:
  - {name: n01, mac: "52:54:00:aa:00:01", ip: 10.20.0.101, groups: [compute]}
  - name: db1
    mac: ["d4:be:d9:00:10:01", "d4:be:d9:00:10:02"]   # two ports, one machine
    ip: 10.20.0.50
    boot: local
    once: {profile: debian12-install, serial: 1}      # arm it with apply --arm-after-restore; raise serial to repeat it
  - {name: printer, mac: "00:11:22:33:44:55", ip: auto, boot: none}
include: [rack7.csv]
