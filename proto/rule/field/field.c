#include "proto/rule/field/field.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/base/word.h"
#include "proto/rule/field/rule.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define DAY_S  86400u
#define YEAR_S RULE_LEASE_MAX_S

#define OF_OBJECTS (OF(SUBNET) | OF(POOL) | OF(GROUP) | OF(HOST))
#define OF_NAMED   ((OF_QUIRKS - 1) & ~OF(SETTINGS)) /* every kind but the settings */
#define OF_LEVELS  (OF(SETTINGS) | OF(SUBNET) | OF(GROUP) | OF(HOST)) /* that say what is booted */

#define YES_NO           .min = PXE__TOGGLE__TOGGLE_NO, .max = PXE__TOGGLE__TOGGLE_YES
#define YES_NO_OR(on)    YES_NO, .preset = (on) ? PXE__TOGGLE__TOGGLE_YES : PXE__TOGGLE__TOGGLE_NO
#define PLAIN            .column = FIELD_COLUMN_PLAIN
#define QUOTE(number)    #number
#define DIGITS(constant) QUOTE(constant)
/* The help of a field: what it means, and then what only its option on the command line needs. */
#define HELP(meaning, usage) .help = meaning usage, .about = meaning
#define LEASE_MIN_HELP       HELP("shortest lease, for machines that request less", "; or default")
#define LEASE_MAX_HELP       HELP("longest lease, for machines that request more", "; or default")

/* In the order in which site files are written. */
static const struct field fields[] = {
	{OF_NAMED, "name", "name", NULL, .type = FIELD_ELSEWHERE, PLAIN},

	/* ---- the cluster */
	{OF(SETTINGS), "cluster", "name", NULL, .type = FIELD_NAME, .own_check = true},
	{OF(SETTINGS), "dhcp", "dhcp", "dhcp", FIELD_WORD, .value = "off|on|proxy", .needed = true,
		.own_check = true,
		.help = "proxy: another server assigns the addresses, and the cluster supplies "
			"boot information"},
	{OF(SETTINGS), "server_ip", "server_id", "server-id", FIELD_IP, .needed = true,
		.own_check = true,
		.help = "DHCP server identifier while there is no service address"},
	{OF(SETTINGS), "domain", "domain", "domain", FIELD_TEXT, .value = "NAME", .own_check = true,
		.help = "domain name for subnets that do not set one; or none"},
	{OF(SETTINGS), "dns_ip", "dns", "dns", FIELD_IPS, .max = RULE_SERVERS_MAX,
		.own_check = true, .help = "DNS servers for subnets that do not set any; or none"},
	{OF(SETTINGS), "dns_update_ip", "dns_update", "dns-update", FIELD_IP,
		.help = "DNS server that receives updates for hosts and leases; or none"},
	{OF(SETTINGS), "hosts_file", "hosts_file", "hosts-file", FIELD_BOOL,
		.help = "each node writes the names of hosts and leases to "
			"/run/pxecluster/machines.hosts, for a local dnsmasq or CoreDNS"},

	/* ---- subnets */
	{OF(SUBNET), "network_ip", "cidr", "cidr", FIELD_CIDR, .min = 8, .max = 30, .needed = true,
		.help = "the network", .example = "10.20.0.0/22"},
	{OF(SUBNET), "gateway_ip", "gateway", "gateway", FIELD_IP, .dhcp = 3, .own_check = true,
		HELP("default gateway of machines", ", or none"), .example = "10.20.0.1"},
	{OF(SUBNET), "more_gateway_ip", "more_gateways", "more-gateways", FIELD_IPS,
		.max = RULE_SERVERS_MAX,
		HELP("further routers, listed after the gateway", "; or none"),
		.example = "10.20.0.254"},
	{OF(SUBNET), "dns_ip", "dns", "dns", FIELD_IPS, .max = RULE_SERVERS_MAX, .dhcp = 6,
		.own_check = true, HELP("DNS servers", ", replacing the current list; or none"),
		.example = "10.20.0.2"},
	{OF(SUBNET), "domain", "domain", "domain", FIELD_TEXT, .value = "NAME", .dhcp = 15,
		.own_check = true, HELP("domain name", ", or none"), .example = "lab.example.org"},
	{OF(SUBNET), "ntp_ip", "ntp", "ntp", FIELD_IPS, .max = RULE_SERVERS_MAX, .dhcp = 42,
		.own_check = true, HELP("NTP servers", ", replacing the current list; or none"),
		.example = "10.20.0.3"},
	{OF(SUBNET), "mtu", "mtu", "mtu", FIELD_NUMBER, 576, 65535, "BYTES", .dhcp = 26,
		.own_check = true, HELP("interface MTU of machines", ", or none"),
		.example = "9000"},
	{OF(SUBNET), "shared_network", "shared_network", "shared-network", FIELD_NAME,
		.own_check = true,
		HELP("subnets that name the same network share one link", "; or none"),
		.example = "floor2"},
	{OF(SUBNET), "interface", "interface", "interface", FIELD_TEXT, .value = "NAME",
		HELP("the nodes' additional interface on this subnet, such as eth1.30",
			"; or none"),
		.example = "eth1.30"},
	{OF(SUBNET), "dhcp", "dhcp", "dhcp", FIELD_WORD, .value = "default|on|proxy|off",
		.own_check = true,
		.help = "proxy: another server assigns the addresses; default: the cluster's mode"},
	{OF(SUBNET), "renew_s", "renew", "renew", FIELD_SECONDS, 5, YEAR_S,
		HELP("when machines renew their lease (T1, option 58)", "; or default"),
		.example = "30m"},
	{OF(SUBNET), "rebind_s", "rebind", "rebind", FIELD_SECONDS, 5, YEAR_S,
		HELP("when machines try to renew with any server (T2, option 59)", "; or default"),
		.example = "50m"},
	{OF(SUBNET), "identify", "identify", "identify", FIELD_WORD, .value = "mac|client-id",
		.help = "how clients are identified; client-id: for containers that share a MAC "
			"address"},
	{OF(SUBNET), "dhcpv6", "dhcpv6", "dhcpv6", FIELD_WORD, .value = "stateful|stateless|off",
		.help = "IPv6 only; stateful (default): addresses by DHCPv6; stateless: addresses "
			"by SLAAC, options by DHCPv6"},
	{OF(SUBNET), "adverts", "adverts", "adverts", FIELD_WORD, .value = "auto|on|off",
		.help = "IPv6 only: the nodes send router advertisements; auto (default): while no "
			"router does"},
	{OF(SUBNET), "vlan", "vlan", "vlan", FIELD_NUMBER, 1, 4094, "ID",
		HELP("VLAN tag under which installed hosts reach it", "; none: untagged"),
		.example = "30"},
	{OF(SUBNET), "addressing", "addressing", "addressing", FIELD_WORD, .value = "dhcp|static",
		.help = "how installed hosts get their address: by dhcp (default), or their "
			"reservation as a static address"},
	{OF(SUBNET), "default_route", "default_route", "default-route", FIELD_BOOL,
		.help = "installed hosts with a reservation here use its gateway, instead of that "
			"of the subnet in which they boot"},
	{OF(SUBNET), "device", "device", "device", FIELD_TEXT, .value = "NAME",
		HELP("a further card of hosts, such as ib0, which gets their reservation here; its DNS name is HOST-SUBNET",
			"; or none"),
		.example = "ib0"},

	/* ---- pools */
	{OF(POOL), "subnet", NULL, "subnet", FIELD_NAME, .help = "subnet that the pool belongs to",
		.example = "lab"},
	{OF(POOL), "first_ip", "range", "range", FIELD_RANGE, .needed = true,
		.help = "first and last address", .example = "10.20.2.0-10.20.2.199"},
	{OF(POOL), "exclude", "exclude", "exclude", FIELD_RANGES,
		HELP("addresses (FIRST-LAST, or one) that are never leased",
			", replacing the current list; or none"),
		.example = "10.20.2.10-10.20.2.19"},
	{OF(POOL), "only", "only", "only", FIELD_NAMES, .max = RULE_GROUPS_OF_MAX,
		.value = "GROUP,GROUP",
		HELP("only for machines of these groups; known and unknown are groups, too",
			"; or none"),
		.example = "known"},
	{OF(POOL), "except", "except", "except", FIELD_NAMES, .max = RULE_GROUPS_OF_MAX,
		.value = "GROUP,GROUP", HELP("not for machines of these groups", "; or none"),
		.example = "unknown"},

	/* ---- groups */
	{OF(GROUP), "order", "order", "order", FIELD_NUMBER, 0, UINT32_MAX,
		.help = "groups with a higher number override those with a lower one (default 0)",
		.example = "10"},
	{OF(GROUP), "match", "match", "match", FIELD_RECORD, .value = "KEY=VALUE",
		.usual = "only the hosts that name it",
		HELP("machines that belong to it",
			": known=yes|no, or a pattern for mac, arch, uuid, vendor-class, user-class, client-id, subnet, circuit, remote; hardware=FACT=PATTERN for a fact of the inventory; KEY=none removes one key, none removes all")},
	{OF(GROUP), "ignore", "ignore", "ignore", FIELD_BOOL,
		.help = "never respond to its machines"},

	/* ---- profiles */
	{OF(PROFILE), "title", "title", "title", FIELD_TEXT, .value = "TEXT",
		HELP("text of its item in the built-in menu", "; none: its name"),
		.example = "Debian 12 installer"},
	{OF(PROFILE), "image", "image", "image", FIELD_TEXT, .value = "NAME",
		.help = "image that holds the files: NAME or NAME@DIGEST", .example = "debian12"},
	{OF(PROFILE), "kernel", "kernel", "kernel", FIELD_TEXT, .value = "PATH",
		.help = "kernel, in the image", .example = "casper/vmlinuz"},
	{OF(PROFILE), "initrd", "initrd", "initrd", FIELD_TEXTS, .max = RULE_INITRDS_MAX,
		.value = "PATH",
		.help = "initial RAM disk, in the image; PATH=NAME adds the image's file PATH, or "
			"the template PATH, to the initramfs as /NAME",
		.example = "casper/initrd"},
	{OF(PROFILE), "iso", "iso", "iso", FIELD_TEXT, .value = "IMAGE/FILE",
		HELP("ISO file in the image, which is booted directly unless there is a kernel or script; {{iso_url}} is its URL",
			"; write IMAGE/FILE, an IMAGE that contains one, or FILE with --image; or none"),
		.example = "image.iso"},
	{OF(PROFILE), "disk_image", "disk_image", "disk-image", FIELD_TEXT, .value = "IMAGE|SYSTEM",
		HELP("disk image that the agent writes to the machine's disk",
			": an image pushed with --disk; in commands also a name such as debian:13, and for profile add a raw or qcow2 file"),
		.example = "debian12-cloud"},
	{OF(PROFILE), "args", "args", "args", FIELD_ARGS,
		.help = "kernel command line; {{mac}}, {{ip}}, "
			"{{name}}, {{base_url}} and others are filled in",
		.example = "console=ttyS0 hostname={{name}}"},
	{OF(PROFILE), "loaders", "nbp", "loader", FIELD_LOADERS,
		.help = "boot file for an architecture, for ipxe (clients that run iPXE) or for "
			"any "
			"(all others, PXE or not): a path in the image or on the next server, or "
			"a URL",
		.example = "uefi-x64=grubx64.efi"},
	{OF(PROFILE), "next_server_ip", "next_server", "next-server", FIELD_IP,
		HELP("another TFTP server, which has the profile's boot loaders", "; or none"),
		.example = "10.20.0.9"},
	{OF(PROFILE), "server_name", "server_name", "server-name", FIELD_TEXT, .value = "NAME",
		HELP("server host name in DHCP replies (the sname field)", "; or none"),
		.example = "wds.example.org"},
	{OF(PROFILE), "chain", "chain", "chain", FIELD_WORD,
		.value = "default|ipxe|grub|shim|pxelinux|wimboot",
		.help = "boot loader that starts the kernel: ipxe (default), grub, shim (Secure "
			"Boot), pxelinux, wimboot (the kernel is a Windows PE image)"},
	{OF(PROFILE), "shim", "shim", "shim", FIELD_TEXT, .value = "PATH",
		HELP("shim of the kernel's distribution, in the image, which verifies the kernel under Secure Boot",
			"; or none"),
		.example = "EFI/BOOT/BOOTX64.EFI"},
	{OF(PROFILE), "uki", "uki", "uki", FIELD_BOOL,
		.help = "the kernel is a unified kernel image, which takes no arguments, initrd or "
			"seed"},
	{OF(PROFILE), "ends", "ends", "ends", FIELD_WORD, .value = "address|report|inventory",
		.help = "what ends a one-time boot: the read of a root that the cluster serves or else "
			"the system's first DHCP request (default), the report of an installer, or the agent's inventory"},
	{OF(PROFILE), "erases", "erases", "erases", FIELD_WORD, .value = "unknown|no|yes",
		.help = "whether it erases a disk without asking, so that locked hosts must not get "
			"it; unknown (default): the cluster guesses"},
	{OF(PROFILE), "every_boot", "every_boot", "every-boot", FIELD_BOOL,
		.help = "an unattended installer may be a usual profile, which erases a disk at every "
			"network boot, and the built-in menu offers it to every machine"},
	{OF(PROFILE), "permit", "permit", "permit", FIELD_TEXT, .value = "always",
		HELP("always: its installer never erases a disk without a permit; add-os stores the checksum of a shipped recipe instead; unknown: do not rely on the recipe",
			"; or none"),
		.example = "always"},
	{OF(PROFILE), "time_limit_s", "time_limit", "time-limit", FIELD_SECONDS,
		RULE_TIME_LIMIT_MIN_S, RULE_TIME_LIMIT_MAX_S, .preset = DEFAULT_TIME_LIMIT_H * 3600,
		HELP("a one-time boot fails if a try takes longer",
			"; default " DIGITS(DEFAULT_TIME_LIMIT_H) "h"),
		.example = "90m"},
	{OF(PROFILE), "memory_mib", "memory_mib", "memory-mib", FIELD_NUMBER, 1, 16777216, "MIB",
		HELP("least memory that the system needs; large files that it loads into memory raise the need",
			"; or none"),
		.example = "4096"},
	{OF(PROFILE), "accepts", "accepts", "accepts", FIELD_VARS, .value = "NAME=RULE",
		HELP("values of a variable that the system can use: a shell pattern, then a description",
			"; NAME= removes it"),
		.example = "iso_url=*.iso a URL that ends in .iso"},
	{OF(PROFILE), "script", "script", "script", FIELD_SCRIPT,
		HELP("a complete iPXE script instead of kernel and initrd", "; or none"),
		.example = "#!ipxe\nchain https://boot.example.org/menu.ipxe"},
	{OF(PROFILE), "grub_script", "grub_script", "grub-script", FIELD_SCRIPT,
		HELP("a complete grub.cfg instead of the generated one", "; or none"),
		.example = "linux {{image}}/vmlinuz\nboot"},
	{OF(PROFILE), "pxelinux_script", "pxelinux_script", "pxelinux-script", FIELD_SCRIPT,
		HELP("a complete PXELINUX configuration instead of the generated one", "; or none"),
		.example = "default disk\nlabel disk\n  localboot 0"},
	{OF(PROFILE), "local", "local", NULL, .type = FIELD_BOOL,
		.about = "the machine boots from its disk"},
	{OF(PROFILE), "own_ipxe", "own_ipxe", "own-ipxe", FIELD_BOOL,
		.help = "BIOS machines load undionly.kpxe first, even if their ROM has iPXE"},
	{OF(PROFILE), "menu", "menu", NULL, .type = FIELD_RECORD,
		.about = "a menu that the PXE firmware itself shows"},
	{OF(PROFILE), "templates", "templates", "template", FIELD_TEMPLATES,
		HELP("file generated for each machine, at http://NODE/t/MAC/NAME",
			"; NAME=none removes it"),
		.example = "user-data=hostname: {{name}}"},
	{OF(PROFILE), "seed", "seed", "seed", FIELD_NAMES, .max = RULE_SEED_MAX,
		.value = "NAME,NAME",
		HELP("templates that the machine receives as files in its last initrd; only these may use {{secret.NAME}}",
			"; or none"),
		.example = "preseed.cfg"},
	{OF(PROFILE), "secrets_by", "secrets_by", "secrets-by", FIELD_WORD, .value = "any|https",
		.help = "transport by which secrets may be delivered: any (default), or only https"},

	/* ---- hosts */
	{OF(HOST), "mac", "mac", "mac", FIELD_MACS, .max = RULE_MACS_MAX, PLAIN,
		HELP("MAC address", "; may be given several times for one machine"),
		.example = "52:54:00:aa:00:01"},
	{OF(HOST), "inventory_mac", "inventory_mac", "inventory-mac", FIELD_MACS,
		.max = RULE_MACS_MAX,
		.help = "those of its MAC addresses that host adopt took from the inventory; another host may take them over",
		.example = "52:54:00:aa:00:02"},
	{OF(HOST), "uuid", "uuid", "uuid", FIELD_UUID, PLAIN,
		.help = "SMBIOS UUID, as dmidecode shows it",
		.example = "4c4c4544-0051-3510-8052-b4c04f4d3132"},
	{OF(HOST), "client_id", "client_id", "client-id", FIELD_IDENTITIES, .max = RULE_MACS_MAX,
		PLAIN,
		HELP("client identifier (option 61), for a machine that is not identified by its MAC address",
			"; or none"),
		.example = "01:52:54:00:aa:00:01"},
	{OF(HOST), "circuit_id", "circuit_id", "circuit", FIELD_IDENTITIES, .max = RULE_MACS_MAX,
		PLAIN,
		HELP("match any machine on this relay port (option 82), but only in the subnets of the host's reserved addresses, if it has any",
			"; or none"),
		.example = "Gi1/0/7"},
	{OF(HOST), "remote_id", "remote_id", "remote-id", FIELD_IDENTITIES,
		.max = RULE_REMOTE_IDS_MAX, .column = FIELD_COLUMN_TENTATIVE,
		HELP("the switch that has this circuit, by its remote ID (option 82); the circuit then matches in any subnet",
			"; or none"),
		.example = "leaf7"},
	{OF(HOST), "ip", "ip", "ip", FIELD_RESERVED, .max = RULE_IPS_MAX, .usual = "from the pool",
		PLAIN,
		HELP("reserved address, one in each subnet; auto or auto:SUBNET: its current lease, or a free one",
			"; or none"),
		.example = "10.20.0.101"},
	{OF(HOST), "hostname", "hostname", "hostname", FIELD_NAME, PLAIN,
		.help = "host name sent to the machine (default: the host's name)",
		.example = "db1"},
	{OF(HOST), "groups", "groups", "group", FIELD_NAMES, .max = RULE_GROUPS_OF_MAX,
		.value = "GROUP,GROUP", PLAIN,
		HELP("groups that it belongs to besides those that match it", "; or none"),
		.example = "rack7"},
	{OF(HOST), "bmc", "bmc", "bmc", FIELD_TEXT, .value = "URL", PLAIN,
		HELP("BMC that powers it on and off: redfish://ADDRESS or ipmi://ADDRESS",
			"; or none"),
		.example = "redfish://10.0.9.7"},

	/* ---- what several levels say; later ones win: cluster, subnet, pool, groups, host */
	{OF(HOST), "profile", "boot", "profile", FIELD_BOOT, .usual = "the subnet's", PLAIN,
		HELP("profile that it boots every time; local is its disk",
			"; none: that of its groups or subnet"),
		.example = "local"},
	{OF(SETTINGS) | OF(SUBNET) | OF(GROUP), "profile", "boot", "profile", FIELD_BOOT,
		HELP("what machines boot unless a later scope overrides it: a profile, or built in: local (the disk), menu (of all profiles), wait (until the machine is declared as a host)",
			"; or none"),
		.example = "local"},
	{OF_LEVELS, "profiles", NULL, "boot", FIELD_ARCHS,
		HELP("what machines of this architecture boot instead", "; ARCH=none removes it"),
		.example = "uefi-arm64=local"},
	{OF(HOST), NULL, "once", NULL, .type = FIELD_ELSEWHERE, PLAIN},
	/* Below 10 s there is a warning (proto/rule/warning/warning.h); for all of the cluster it is refused. */
	{OF(SETTINGS), "lease_s", "lease", "lease", FIELD_SECONDS, 10, YEAR_S, .needed = true,
		.preset = DEFAULT_LEASE_S, .own_check = true,
		.help = "lease time for subnets that do not set one"},
	{OF(SETTINGS), "lease_min_s", "lease_min", "lease-min", FIELD_SECONDS, 10, YEAR_S,
		.preset = DEFAULT_LEASE_MIN_S, .usual = "default", .own_check = true,
		LEASE_MIN_HELP},
	{OF(SETTINGS), "lease_max_s", "lease_max", "lease-max", FIELD_SECONDS, 10, YEAR_S,
		.usual = "default", .own_check = true, LEASE_MAX_HELP},
	{OF(SUBNET), "lease_s", "lease", "lease", FIELD_SECONDS, 1, YEAR_S,
		.usual = "cluster's default", .own_check = true, HELP("lease time", ", or default"),
		.example = "2h"},
	{OF(POOL) | OF(GROUP) | OF(HOST), "lease_s", "lease", "lease", FIELD_SECONDS, 1, YEAR_S,
		PLAIN, HELP("lease time", ", or default"), .example = "2h"},
	{OF_OBJECTS, "lease_min_s", "lease_min", "lease-min", FIELD_SECONDS, 1, YEAR_S,
		.own_check = true, PLAIN, LEASE_MIN_HELP, .example = "10m"},
	{OF_OBJECTS, "lease_max_s", "lease_max", "lease-max", FIELD_SECONDS, 1, YEAR_S,
		.own_check = true, PLAIN, LEASE_MAX_HELP, .example = "1d"},
	{OF(SETTINGS) | OF_OBJECTS, "options", "options", "option", FIELD_OPTIONS, PLAIN,
		HELP("DHCP option, by name or number",
			" (see: option list); NAME=none removes it; !NAME=VALUE is sent even if not requested"),
		.example = "root-path=/srv/root"},
	{OF_LEVELS, "quirks", "quirks", "quirk", FIELD_RECORD, .usual = "default", PLAIN,
		HELP("workarounds for non-standard clients",
			": overload, broadcast, echo-client-id, rapid-commit, tell-name (each yes, no or default); reply-delay=TIME")},
	{OF_LEVELS | OF(PROFILE), "vars", "vars", "var", FIELD_VARS, PLAIN,
		HELP("variable for scripts and templates: {{vars.NAME}}", "; NAME= removes it"),
		.example = "disk=/dev/sda"},
	{OF(SUBNET) | OF(GROUP) | OF(HOST), "more_args", "args+", "more-args", FIELD_ARGS, PLAIN,
		HELP("kernel arguments added to the profile's", "; or none"),
		.example = "console=ttyS0"},
	{OF_LEVELS, "files", "files", "files", FIELD_NAMES, .max = RULE_FILES_MAX,
		.value = "IMAGE,IMAGE", .own_check = true,
		HELP("images of files that diskless machines get, besides those of wider scopes",
			"; or none"),
		.example = "compute-files"},
	{OF(GROUP) | OF(HOST), "https_boot", "https_boot", "https-boot", FIELD_TOGGLE,
		YES_NO_OR(DEFAULT_HTTPS_BOOT), PLAIN,
		HELP("HTTP Boot firmware gets an https:// URL; it must trust the certificate for machines",
			", from: cluster ca --machines")},
	{OF(GROUP) | OF(HOST), "bond", "bond", "bond", FIELD_WORD,
		.value = "default|off|lacp|active-backup", .column = FIELD_COLUMN_TENTATIVE,
		.help = "the installed system bonds the cards with the host's MAC addresses; "
			"default: as its groups say, or else off"},
	{OF(GROUP) | OF(HOST), "locked", "locked", "locked", FIELD_BOOL, PLAIN,
		.help = "refuse every profile that erases a disk"},
	{OF(HOST), "ignore", "ignore", "ignore", FIELD_BOOL, PLAIN,
		.help = "never respond to this machine"},
	{OF(SUBNET), NULL, "pools", NULL, .type = FIELD_ELSEWHERE},
	{OF(IMAGE), NULL, "from", NULL, .type = FIELD_ELSEWHERE},
	{OF(IMAGE) | OF(PROFILE), NULL, "root", NULL, .type = FIELD_ELSEWHERE},
	{OF(PROFILE), NULL, "by", NULL, .type = FIELD_ELSEWHERE},
	{OF(PROFILE), NULL, "in_memory", NULL, .type = FIELD_ELSEWHERE},
	{OF(IMAGE), NULL, "files", NULL, .type = FIELD_ELSEWHERE},
	{OF(IMAGE), NULL, "disk", NULL, .type = FIELD_ELSEWHERE},
	{OF(IMAGE), NULL, "mirror", NULL, .type = FIELD_ELSEWHERE},
	{OF(IMAGE), NULL, "digest", NULL, .type = FIELD_ELSEWHERE},

	/* ---- the rest of the cluster's settings */
	{OF(SETTINGS), "mclt_s", "mclt", "mclt", FIELD_SECONDS, 10, DAY_S, .needed = true,
		.preset = DEFAULT_MCLT_S, .own_check = true,
		.help = "maximum client lead time: longest lease that a node grants without "
			"quorum"},
	{OF(SETTINGS), "offer_s", "offer", "offer", FIELD_SECONDS, 5, 3600, .needed = true,
		.preset = DEFAULT_OFFER_S, .own_check = true,
		.help = "how long an offered address is held"},
	{OF(SETTINGS), "decline_s", "decline", "decline", FIELD_SECONDS, 1, 7 * DAY_S,
		.needed = true, .preset = DEFAULT_DECLINE_S, .own_check = true,
		.help = "how long an address is not offered after a machine found it in use"},
	{OF(SETTINGS), "reserve_percent", "reserve", "reserve", FIELD_PERCENT, 1, RULE_PERCENT_MAX,
		.preset = DEFAULT_RESERVE_PERCENT,
		.usual = "at most " DIGITS(DEFAULT_RESERVE_PERCENT) " %", .own_check = true,
		.help = "share of the free addresses that nodes keep as fallback pools for use "
			"without quorum; default " DIGITS(DEFAULT_RESERVE_PERCENT) " %, in a pair 75 %, and with 3 or more voters at most " DIGITS(
				DEFAULT_RESERVE_MEMBER_PERCENT) " % per node"},
	{OF(SETTINGS), "probe", "probe", "probe", FIELD_TOGGLE, YES_NO_OR(DEFAULT_PROBE),
		.own_check = true,
		.help = "probe an address by ARP, or by ping behind a relay, before it is first offered"},
	{OF(SETTINGS), "known_percent", "known_percent", "known-percent", FIELD_PERCENT, 1,
		RULE_PERCENT_MAX, .preset = DEFAULT_KNOWN_PERCENT, .own_check = true,
		.help = "share of a subnet's pool addresses that is kept for hosts without a "
			"reservation"},
	{OF(SETTINGS), "unknown_per_s", "unknown_per_s", "unknown-per-s", FIELD_NUMBER, 1, 1000000,
		.preset = DEFAULT_UNKNOWN_PER_S, .own_check = true,
		.help = "first offers per second that a node makes to unknown clients; "
			"default " DIGITS(DEFAULT_UNKNOWN_PER_S)},
	{OF(SETTINGS), "menu_timeout_s", "menu_timeout", "menu-timeout", FIELD_SECONDS, 1,
		RULE_MENU_TIMEOUT_MAX_S, .usual = "none",
		.help = "the built-in menu starts its default after this time; none: it waits for "
			"a choice"},
	{OF(SETTINGS), "menu_default", "menu_default", "menu-default", FIELD_NAME,
		.value = "PROFILE", .usual = "local",
		.help = "item that the built-in menu preselects: local (the disk), or a profile "
			"that erases no disk"},
	{OF(SETTINGS), "syslog", "syslog", "syslog", FIELD_TOGGLE, YES_NO_OR(DEFAULT_SYSLOG),
		.own_check = true,
		.help = "receive log lines from machines on UDP and TCP port 514"},
	{OF(SETTINGS), "nfs", "nfs", "nfs", FIELD_TOGGLE, YES_NO_OR(DEFAULT_NFS),
		.help = "images can be mounted from the nodes by NFS"},
	{OF(SETTINGS), "boot_interface_only", "boot_interface_only", "boot-interface-only",
		FIELD_TOGGLE, YES_NO_OR(DEFAULT_BOOT_INTERFACE_ONLY),
		.help = "HTTP, TFTP and NFS serve boot content only on each node's boot interface; "
			"new clusters start with yes"},
	{OF(SETTINGS), "firewall_check", "firewall_check", "firewall-check", FIELD_TOGGLE,
		YES_NO_OR(DEFAULT_FIREWALL_CHECK),
		.help = "a node that fails a test of its firewall, routes or downloads leaves "
			"machines to other nodes"},
	{OF(SETTINGS), "tftp_blksize", "tftp_blksize", "tftp-blksize", FIELD_NUMBER, 512, 65464,
		"BYTES", .usual = "none",
		.help = "largest TFTP block; none: whatever fits the MTU of the route and the subnet"},
	{OF(SETTINGS), "downloads", "downloads", "downloads", FIELD_NUMBER, 1, 4096, "N",
		.usual = "none",
		.help = "large downloads of each node at which further machines wait; none: as many "
			"as fill its port"},
	{OF(SETTINGS), "https", "https", "https", FIELD_TOGGLE, YES_NO_OR(DEFAULT_HTTPS),
		.help = "boot content is also served by HTTPS, and clients that support it use it"},
	{OF(SETTINGS), "https_port", "https_port", "https-port", FIELD_NUMBER, 1, 65535, "PORT",
		.preset = DEFAULT_HTTPS_PORT, .help = "port for boot content by HTTPS; or default"},
	{OF(SETTINGS), "api", "api", "api", FIELD_TOGGLE, YES_NO_OR(DEFAULT_API),
		.help = "the nodes serve the HTTP API, for other tools"},
	{OF(SETTINGS), "api_port", "api_port", "api-port", FIELD_NUMBER, 1, 65535, "PORT",
		.preset = DEFAULT_API_PORT, .help = "port of the HTTP API; or default"},
	{OF(SETTINGS), "loaders", "loaders", NULL, .type = FIELD_LOADERS},
	{OF(SETTINGS), "service_ip", "service_ip", "service", FIELD_SERVICE,
		.max = RULE_SERVICE_MAX,
		.help = "unused addresses that machines load from: the nodes share them and take "
			"over those of a failed node; the first is the DHCP server identifier; or "
			"none"},
	{OF(SETTINGS), "http_takeover", "http_takeover", "http-takeover", FIELD_TOGGLE,
		YES_NO_OR(DEFAULT_HTTP_TAKEOVER),
		.help = "the next owner of a service address continues its HTTP downloads"},
	{OF(SETTINGS), "service_mac", "service_mac", "service-mac", FIELD_TOGGLE,
		YES_NO_OR(DEFAULT_SERVICE_MAC),
		.help = "each service address has a MAC address that moves with it, for machines "
			"that send only one ARP request; port security must be off on the "
			"nodes' switch ports"},
	{OF(SETTINGS), "retain_leases", "retain_leases", "retain-leases", FIELD_TOGGLE,
		YES_NO_OR(DEFAULT_RETAIN_LEASES),
		.help = "the last running server keeps the site's machines, also with three or more "
			"voters; while a server is down, their addresses go to no other machine"},
	{OF(SETTINGS), "arming_limit_s", "arming_limit", "arming-limit", FIELD_SECONDS,
		RULE_ARMING_MIN_S, RULE_ARMING_MAX_S, .preset = DEFAULT_ARMING_LIMIT_S,
		.has_none = true,
		.help = "a one-time boot that may erase a disk lapses if the machine has not started it "
			"within this time; none: the host stays armed"},
	{OF(SETTINGS), "hold_installers", "hold_installers", "hold-installers", FIELD_BOOL,
		.help = "only one-time boots get a profile that erases a disk; a restore sets this if "
			"machines have such a usual profile"},
	{OF(SETTINGS), "hold_level", "hold_upgrade", "hold-upgrade", FIELD_BOOL,
		.help = "do not finish upgrades automatically, so that nodes can still be rolled "
			"back to the previous version"},

	/* ---- messages inside */
	{OF_QUIRKS, "overload", "overload", "overload", FIELD_TOGGLE, YES_NO_OR(DEFAULT_OVERLOAD),
		HELP("options that do not fit are put into the file and sname fields (option 52)",
			"; default no")},
	{OF_QUIRKS, "broadcast", "broadcast", "broadcast", FIELD_TOGGLE,
		YES_NO_OR(DEFAULT_BROADCAST),
		HELP("replies are broadcast, regardless of the client's broadcast flag",
			"; default no")},
	{OF_QUIRKS, "echo_client_id", "echo_client_id", "echo-client-id", FIELD_TOGGLE,
		YES_NO_OR(DEFAULT_ECHO_CLIENT_ID),
		HELP("replies echo the client identifier (RFC 6842)", "; default yes")},
	{OF_QUIRKS, "rapid_commit", "rapid_commit", "rapid-commit", FIELD_TOGGLE,
		YES_NO_OR(DEFAULT_RAPID_COMMIT),
		HELP("a client that requests it gets a lease in two messages (RFC 4039)",
			"; default no")},
	{OF_QUIRKS, "tell_name", "tell_name", "tell-name", FIELD_TOGGLE,
		YES_NO_OR(DEFAULT_TELL_NAME),
		HELP("a host without a hostname is sent its name as the host name",
			"; default yes")},
	{OF_QUIRKS, "reply_delay_ms", "reply_delay", "reply-delay", FIELD_MS, .min = 1,
		.max = RULE_DELAY_MAX_MS,
		HELP("delay before the reply to a DISCOVER", "; default none"), .example = "500ms"},
	{OF_QUIRKS, "reply_delay_ms", "reply_delay_ms", NULL, FIELD_NUMBER, 1, RULE_DELAY_MAX_MS,
		.other_way = true},

	{OF_MATCH, "known", "known", "known", FIELD_TOGGLE, .min = PXE__KNOWN__KNOWN_NO,
		.max = PXE__KNOWN__KNOWN_YES, .about = "whether the machine is a declared host"},
	{OF_MATCH, "mac", "mac", "mac", .type = FIELD_HEX_GLOBS,
		.about = "patterns for its MAC address, in which * stands for any text",
		.example = "d4:be:d9:*"},
	{OF_MATCH, "arch", "arch", "arch", .type = FIELD_ARCH_GLOBS,
		.about = "the architecture of its firmware", .example = "uefi-x64"},
	{OF_MATCH, "uuid", "uuid", "uuid", .type = FIELD_UUIDS, .about = "its whole SMBIOS UUID",
		.example = "4c4c4544-0051-3510-8052-b4c04f4d3132"},
	{OF_MATCH, "vendor_class", "vendor_class", "vendor-class", .type = FIELD_GLOBS,
		.about = "patterns for its DHCP vendor class", .example = "PXEClient*"},
	{OF_MATCH, "user_class", "user_class", "user-class", .type = FIELD_GLOBS,
		.about = "patterns for its DHCP user class", .example = "iPXE"},
	{OF_MATCH, "client_id", "client_id", "client-id", .type = FIELD_HEX_GLOBS,
		.about = "patterns for its DHCP client identifier", .example = "01:52:54:*"},
	{OF_MATCH, "subnet", "subnet", "subnet", .type = FIELD_NAMES,
		.about = "the subnets that it may be in", .example = "lab"},
	{OF_MATCH, "circuit_id", "circuit_id", "circuit", .type = FIELD_GLOBS,
		.about = "patterns for its port on a DHCP relay", .example = "Gi1/0/*"},
	{OF_MATCH, "remote_id", "remote_id", "remote", .type = FIELD_GLOBS,
		.about = "patterns for the identifier of its DHCP relay", .example = "leaf7*"},
	{OF_MATCH, "hardware", "hardware", "hardware", .type = FIELD_GLOBS,
		.about = "a fact of its inventory, and a pattern for the value",
		.example = "vendor=Dell*"},

	{OF_MENU, "prompt", "prompt", "menu-prompt", FIELD_TEXT, .value = "TEXT",
		HELP("text shown before the menu, which F8 opens",
			"; none: show the menu immediately"),
		.example = "Press F8 for the menu"},
	{OF_MENU, "timeout_s", "timeout", "menu-timeout", FIELD_WAIT, 0, 255,
		.help = "time until the first item starts; 0: immediately; none: never",
		.example = "10s"},
	{OF_MENU, "broadcast_discovery", "broadcast", "menu-broadcast", FIELD_BOOL,
		.help = "machines may look for boot servers by broadcast"},
	{OF_MENU, "multicast_ip", "multicast", "menu-multicast", FIELD_IP,
		HELP("machines may look for boot servers by multicast to this address",
			"; or none"),
		.example = "224.0.1.2"},
	{OF_MENU, "items", "items", "menu-item", FIELD_ITEMS,
		HELP("a line of the menu that PXE firmware shows; local: the disk",
			"; PROFILE,type=N,server=IP for other boot servers")},

	{OF_ITEM, "text", "text", "text", .type = FIELD_TEXT, .about = "what the line says",
		.example = "Boot from disk"},
	{OF_ITEM, "profile", "profile", "profile", .type = FIELD_NAME, .about = "what it boots",
		.example = "local"},
	{OF_ITEM, "type", "type", "type", FIELD_NUMBER, .min = 1, .max = 65535,
		.about = "the type of another boot server", .example = "7"},
	{OF_ITEM, "server_ip", "server", "server", .type = FIELD_IPS,
		.about = "the addresses of that server", .example = "10.20.0.9"},
	{OF_ITEM, "server_ip", "server_ip", NULL, FIELD_IPS, .other_way = true},
};
#define FIELDS (ARRAY_COUNT(fields))

/* ---- rows */

const struct field *field_next(unsigned of, const struct field *before)
{
	for (const struct field *field = before == NULL ? fields : before + 1;
		field < fields + FIELDS; field++)
		if ((field->of & of) != 0)
			return field;
	return NULL;
}

/* '_' for '-' in the name of an option, too. */
static bool is_same(const char *name, const char *wanted)
{
	for (; *name != '\0' && (*name == *wanted || (*name == '-' && *wanted == '_')); name++)
		wanted++;
	return *name == *wanted;
}

/* By one of the names that a row has; `member`: its offset. */
static const struct field *field_by_name(unsigned of, size_t member, const char *wanted)
{
	const struct field *field = NULL;

	while ((field = field_next(of, field)) != NULL) {
		const char *name =
			*(const char *const *)(const void *)((const char *)field + member);
		if (name != NULL && is_same(name, wanted))
			return field;
	}
	return NULL;
}

const struct field *field_by_json(unsigned of, const char *json)
{
	return field_by_name(of, offsetof(struct field, json), json);
}

const struct field *field_by_key(unsigned of, const char *key)
{
	return field_by_name(of, offsetof(struct field, key), key);
}

const struct field *field_by_option(unsigned of, const char *option)
{
	return field_by_name(of, offsetof(struct field, option), option);
}

const struct field *field_by_dhcp(unsigned of, unsigned code)
{
	const struct field *field = NULL;

	while ((field = field_next(of, field)) != NULL)
		if (field->dhcp != 0 && field->dhcp == code)
			return field;
	return NULL;
}

/* ---- messages */

const ProtobufCMessageDescriptor *field_inner_type(
	const ProtobufCMessage *message, const struct field *field)
{
	return protobuf_c_message_descriptor_get_field_by_name(message->descriptor, field->json)
		->descriptor;
}

void *field_at(const ProtobufCMessage *message, const char *json, size_t **ret_count)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(message->descriptor, json);
	char *base = (char *)(uintptr_t)message;

	if (ret_count != NULL) {
		*ret_count = field != NULL && field->label == PROTOBUF_C_LABEL_REPEATED
				     ? (size_t *)(void *)(base + field->quantifier_offset)
				     : NULL;
	}
	return field == NULL ? NULL : base + field->offset;
}

/* ---- values */

const char *field_default(const struct field *field, char buffer[FIELD_DEFAULT_BYTES])
{
	if (field->preset == 0)
		return NULL;
	if (field->type == FIELD_TOGGLE)
		return field->preset == field->max ? "yes" : "no";
	if (field->type == FIELD_SECONDS)
		return text_duration_format((uint64_t)field->preset * 1000, buffer);
	snprintf(buffer, FIELD_DEFAULT_BYTES, "%u%s", field->preset,
		field->type == FIELD_PERCENT ? " %" : "");
	return buffer;
}

char *field_word(const struct field *field, int number, char ret_word[FIELD_WORD_BYTES])
{
	const char *word = field->value;

	assert(field->type == FIELD_WORD);
	for (; number > 0 && *word != '\0'; number--) {
		word += strcspn(word, "|");
		word += *word == '|';
	}
	snprintf(
		ret_word, FIELD_WORD_BYTES, "%.*s", number < 0 ? 0 : (int)strcspn(word, "|"), word);
	return ret_word;
}

/* Whether `text` is another way to write `known`. A digit is not read as yes or no, because bonding
 * modes have numbers, too. */
static bool is_synonym(const struct field *field, const char *text, const char *known)
{
	static const struct {
		const char *key, *word, *synonym;
	} synonyms[] = {{"bond", "off", "none"}, {"bond", "lacp", "802.3ad"},
		{"bond", "lacp", "8023ad"}, {"bond", "lacp", "ieee 802.3ad"},
		{"bond", "lacp", "802.1ax"}, {"bond", "lacp", "4"}, {"bond", "lacp", "mode=4"},
		{"bond", "lacp", "mode=802.3ad"}, {"bond", "active-backup", "mode=1"},
		{"bond", "active-backup", "mode=active-backup"},
		{"bond", "active-backup", "active-passive"},
		{"bond", "active-backup", "active-standby"}, {"bond", "active-backup", "failover"}};
	const bool is_digit = text[0] >= '0' && text[0] <= '9';

	for (size_t i = 0; i < ARRAY_COUNT(synonyms); i++)
		if (strcmp(synonyms[i].key, field->key) == 0 &&
			strcmp(synonyms[i].word, known) == 0 && word_is(text, synonyms[i].synonym))
			return true;
	return !is_digit && ((word_is_yes(text) && word_is_yes(known)) ||
				    (word_is_no(text) && word_is_no(known)));
}

int field_word_number(const struct field *field, const char *word)
{
	char known[FIELD_WORD_BYTES];

	for (int i = 0; field_word(field, i, known)[0] != '\0'; i++)
		if (word_is(word, known) || is_synonym(field, word, known))
			return i;
	return -1;
}

const char *field_syntax(const struct field *field)
{
	static const char *const values[] = {[FIELD_TEXT] = "TEXT",
		[FIELD_NAME] = "NAME",
		[FIELD_ARGS] = "TEXT",
		[FIELD_SCRIPT] = "FILE",
		[FIELD_NUMBER] = "N",
		[FIELD_PERCENT] = "PERCENT",
		[FIELD_SECONDS] = "TIME",
		[FIELD_MS] = "TIME",
		[FIELD_WAIT] = "TIME",
		[FIELD_BOOL] = "yes|no",
		[FIELD_TOGGLE] = "yes|no|default",
		[FIELD_IP] = "IP",
		[FIELD_UUID] = "UUID",
		[FIELD_CIDR] = "CIDR",
		[FIELD_RANGE] = "FIRST-LAST",
		[FIELD_BOOT] = "NAME",
		[FIELD_IPS] = "IP,IP",
		[FIELD_SERVICE] = "IP,IP",
		[FIELD_RESERVED] = "IP,IP",
		[FIELD_RANGES] = "FIRST-LAST",
		[FIELD_MACS] = "MAC",
		[FIELD_IDENTITIES] = "TEXT|BYTES",
		[FIELD_ITEMS] = "TEXT=PROFILE",
		[FIELD_OPTIONS] = "NAME=VALUE",
		[FIELD_VARS] = "NAME=VALUE",
		[FIELD_ARCHS] = "ARCH=PROFILE",
		[FIELD_LOADERS] = "ARCH=PATH",
		[FIELD_TEMPLATES] = "NAME=FILE",
		[FIELD_RECORD] = "NAME=VALUE",
		[FIELD_ELSEWHERE] = NULL};

	return field->value != NULL ? field->value : values[field->type];
}
