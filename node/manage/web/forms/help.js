/* Help for the fields of /fields, written for a form. The help that /fields has describes pxectl's options.
 *
 * A key is a field's path, or "NOUN:PATH" where one kind of object differs. A row has the help and, for a field that is typed, an example.
 * The example of a map is a name and a value.
 */

import {CHOICES} from "./choices.js";

/** @type {Record<string, [string, (string | string[])?]>} */
const FORM_HELP = {
	"profile": ["What its machines boot, unless their host has its own profile. local is the disk, and menu offers all profiles.", "local"],
	"host:profile": ["What it boots every time. local is the disk, and menu offers all profiles. If empty, its groups or subnet decide.", "local"],
	"subnet:profile": ["What its machines boot, unless a group or host says otherwise. local is the disk, and menu offers all profiles.", "menu"],
	"profiles": ["Machines of one architecture boot this profile instead.", ["uefi-arm64", "local"]],
	"lease": ["How long an address is leased. If empty, the time is inherited.", "2h"],
	"lease_min": ["The shortest lease, for machines that request less.", "10m"],
	"lease_max": ["The longest lease, for machines that request more.", "1d"],
	"options": ["Further DHCP options, by name or number. A name that begins with ! is sent even if it is not requested.", ["root-path", "/srv/root"]],
	"vars": ["Values for scripts and answer files, which use them as {{vars.NAME}}.", ["disk", "/dev/sda"]],
	"args+": ["They are added to the profile's kernel arguments.", "console=ttyS0"],
	"https_boot": ["HTTP Boot firmware gets an HTTPS URL. It must trust the cluster's certificate for machines."],
	"bond": ["The installed system bonds the cards with the host's MAC addresses."],
	"locked": ["Every profile that erases a disk is refused."],
	"ignore": ["Its machines get no response."],
	"host:ignore": ["The machine gets no response."],

	"quirks": ["Workarounds for clients that do not follow the standards."],
	"quirks.overload": ["Options that do not fit go into the file and sname fields."],
	"quirks.broadcast": ["Replies are broadcast, whatever the client requests."],
	"quirks.echo_client_id": ["Replies repeat the client identifier."],
	"quirks.rapid_commit": ["A client that requests it gets a lease in two messages."],
	"quirks.tell_name": ["A host without a hostname is sent its name."],
	"quirks.reply_delay": ["The delay before an address is offered.", "500ms"],

	"mac": ["One line for each network card.", "52:54:00:aa:00:01"],
	"uuid": ["The machine's SMBIOS UUID, as its firmware shows it.", "4c4c4544-0051-3510-8052-b4c04f4d3132"],
	"client_id": ["DHCP client identifiers, for a machine that is not identified by its MAC address.", "01:52:54:00:aa:00:01"],
	"circuit_id": ["Any machine on this port of a DHCP relay is this host.", "Gi1/0/7"],
	"remote_id": ["The switch that has this circuit. Without it, the circuit matches only in the subnets of the reserved addresses.", "leaf7"],
	"ip": ["At most one in each subnet. Enter auto to keep its lease or to get a free address. If empty, it gets an address from a pool.", "10.20.0.101"],
	"hostname": ["The name that is sent to the machine. If empty, it gets the host's name.", "db1"],
	"groups": ["It also belongs to the groups whose rules match it.", "rack7"],
	"bmc": ["The controller that powers it on and off, by redfish:// or ipmi://.", "redfish://10.0.9.7"],

	"cidr": ["The network's address and prefix length.", "10.20.0.0/22"],
	"gateway": ["The machines' default router.", "10.20.0.1"],
	"more_gateways": ["Further routers, which are listed after the gateway.", "10.20.0.254"],
	"dns": ["The machines' DNS servers. If empty, they get the cluster's.", "10.20.0.2"],
	"domain": ["The machines' domain name. If empty, they get the cluster's.", "lab.example.org"],
	"ntp": ["The machines' time servers.", "10.20.0.3"],
	"mtu": ["The MTU of the machines' interfaces, in bytes.", "9000"],
	"shared_network": ["Subnets that have the same name here are on one link.", "floor2"],
	"interface": ["The nodes' additional interface on this subnet. Leave it empty for their boot interface, or behind a relay.", "eth1.30"],
	"dhcp": ["With proxy, another server assigns the addresses. The default is the cluster's mode."],
	"renew": ["When machines renew their lease.", "30m"],
	"rebind": ["When machines try to renew their lease with any server.", "50m"],
	"identify": ["How clients are identified. client-id is for containers that share a MAC address."],
	"dhcpv6": ["For IPv6. With stateful, DHCPv6 assigns the addresses; with stateless, machines use SLAAC."],
	"adverts": ["For IPv6. With auto, the nodes send router advertisements while no router does."],
	"vlan": ["The tag under which installed hosts reach the subnet. If empty, it is untagged.", "30"],
	"addressing": ["With static, a host's reservation is written into its installed system."],
	"default_route": ["Installed hosts use this subnet's gateway, instead of that of the subnet in which they boot."],

	"subnet": ["The subnet that contains the range. If empty, it is found by the range.", "lab"],
	"range": ["The first and the last address.", "10.20.2.0-10.20.2.199"],
	"exclude": ["Addresses or ranges that are never leased.", "10.20.2.10-10.20.2.19"],
	"only": ["Only machines of these groups get an address here. known means all declared hosts.", "known"],
	"except": ["Machines of these groups get no address here.", "unknown"],

	"order": ["If two groups set the same thing, the higher number wins.", "10"],
	"match": ["Machines that meet all filled-in rules belong to the group, besides the hosts that name it. In a pattern, * stands for any text."],
	"match.known": ["Whether the machine is a declared host."],
	"match.mac": ["Patterns for its MAC address.", "d4:be:d9:*"],
	"match.arch": ["The architecture of its firmware.", "uefi-x64"],
	"match.uuid": ["Its whole SMBIOS UUID.", "4c4c4544-0051-3510-8052-b4c04f4d3132"],
	"match.vendor_class": ["Patterns for its DHCP vendor class.", "PXEClient*"],
	"match.user_class": ["Patterns for its DHCP user class.", "iPXE"],
	"match.client_id": ["Patterns for its DHCP client identifier.", "01:52:54:*"],
	"match.subnet": ["The subnets that it may be in.", "lab"],
	"match.circuit_id": ["Patterns for its port on a DHCP relay.", "Gi1/0/*"],
	"match.remote_id": ["Patterns for the identifier of its DHCP relay.", "leaf7*"],
	"match.hardware": ["A fact of its inventory, and a pattern for the value.", "vendor=Dell*"],

	"title": ["Its text in the built-in menu. If empty, the menu shows its name.", "Debian 12 installer"],
	"image": ["The image that holds its files. Add @ and a digest to stay with one version.", "debian12"],
	"kernel": ["The kernel's path in the image.", "casper/vmlinuz"],
	"initrd": ["Paths of initial RAM disks in the image. PATH=NAME adds one file or template as /NAME.", "casper/initrd"],
	"iso": ["An ISO file in the image. It boots as it is, unless the profile has a kernel or a script.", "image.iso"],
	"disk_image": ["The image of a disk, which the agent writes to the machine.", "debian12-cloud"],
	"args": ["The kernel's command line. {{mac}}, {{ip}}, {{name}} and {{base_url}} are filled in.", "console=ttyS0 hostname={{name}}"],
	"nbp": ["Its own boot file for an architecture, instead of iPXE: a path in the image or on the next server, or a URL.", ["uefi-x64", "grubx64.efi"]],
	"next_server": ["Another TFTP server, which has this profile's boot loaders.", "10.20.0.9"],
	"server_name": ["The server's host name in DHCP replies.", "wds.example.org"],
	"chain": ["The boot loader that starts the kernel. The default is iPXE; shim is for Secure Boot, and wimboot for Windows PE."],
	"shim": ["The path of the distribution's shim in the image. It verifies the kernel under Secure Boot.", "EFI/BOOT/BOOTX64.EFI"],
	"uki": ["The kernel is a unified kernel image, which takes no arguments or initrd."],
	"ends": ["What ends a one-time boot: the system's request for an address, an installer's report, or the agent's inventory."],
	"erases": ["Whether it erases a disk without asking, so that locked hosts must not get it. If unknown, the cluster guesses."],
	"time_limit": ["An installation that ends with a report fails if a try takes longer.", "90m"],
	"memory_mib": ["The least memory that the system needs, in MiB. Large files that it loads into memory raise the need.", "4096"],
	"accepts": ["The values of a variable that the system can use: a shell pattern, a space, and a description. A host with another value cannot be armed.", ["iso_url", "*.iso a URL that ends in .iso"]],
	"script": ["A complete iPXE script, instead of a kernel and initrd.", "#!ipxe\nchain https://boot.example.org/menu.ipxe"],
	"grub_script": ["A complete grub.cfg, instead of the generated one.", "linux {{image}}/vmlinuz\nboot"],
	"pxelinux_script": ["A complete PXELINUX configuration, instead of the generated one.", "default disk\nlabel disk\n  localboot 0"],
	"local": ["The machine boots from its disk."],
	"own_ipxe": ["BIOS machines load the cluster's iPXE first, even if their network card has its own."],
	"templates": ["Files that are generated for each machine, at {{base_url}}/t/{{mac}}/NAME.", ["user-data", "hostname: {{name}}"]],
	"seed": ["Templates that the machine receives as files in its initrd. Only these may use secrets.", "preseed.cfg"],
	"secrets_by": ["Whether secrets may be delivered by any transport, or only by HTTPS."],

	"menu": ["A menu that the PXE firmware itself shows."],
	"menu.prompt": ["The text before the menu, which F8 opens. If empty, the menu is shown at once.", "Press F8 for the menu"],
	"menu.timeout": ["The time until the first item starts. Enter none to wait for a choice.", "10s"],
	"menu.broadcast": ["Machines may look for boot servers by broadcast."],
	"menu.multicast": ["Machines may look for boot servers at this multicast address.", "224.0.1.2"],
	"menu.items": ["The lines of the menu."],
	"menu.items.text": ["What the line says.", "Boot from disk"],
	"menu.items.profile": ["What it boots.", "local"],
	"menu.items.type": ["The type of another boot server.", "7"],
	"menu.items.server": ["The addresses of that server.", "10.20.0.9"],
};

/** The fields with this help, and with their choices.
 * @param {string} noun @param {Field[]} fields @param {string} prefix @returns {Field[]} */
export function describedFields(noun, fields, prefix = "") {
	return fields.map((field) => {
		const path = prefix + field.name, [help, example] = FORM_HELP[`${noun}:${path}`] || FORM_HELP[path] || [""];
		return {...field, help, example, ...CHOICES[path], ...(field.fields && {fields: describedFields(noun, field.fields, `${path}.`)})};
	});
}
