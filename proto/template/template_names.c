#include "proto/template/template_names.h"

#include "proto/base/array.h"
#include "proto/base/text.h"

#include <assert.h>
#include <string.h>

#define NAMES_VARIABLE_MAX 63

static const struct template_name names[] = {
	{"mac", "MAC address, aa:bb:cc:dd:ee:ff"},
	{"mac_dash", "MAC address, aa-bb-cc-dd-ee-ff"},
	{"ip", "IP address; IPv6 only if the machine boots by IPv6 and has no IPv4 address"},
	{"ip4", "IPv4 address, if it has one"},
	{"ip6", "IPv6 address, if it has one"},
	{"name", "the host's name, or mac-aabbccddeeff"},
	{"hostname", "host name sent by DHCP"},
	{"uuid", "SMBIOS UUID, if known"},
	{"arch", "architecture: bios, uefi-x64, ..."},
	{"base_url", "http://IP of the serving node"},
	{"base_urls", "the same for all nodes, separated by spaces"},
	{"image_url", "URL of the current version of the profile's image"},
	{"image", "that image version, NAME@DIGITS"},
	{"iso_url", "URL of the profile's ISO file in that version"},
	{"root_server", "service address that serves the root file system"},
	{"node", "name of the serving node"},
	{"server", "address of the serving node"},
	{"profile", "profile name"},
	{"subnet", "subnet name"},
	{"gateway", "router"},
	{"netmask", "255.255.255.0"},
	{"dns", "DNS servers, separated by spaces"},
	{"domain", "domain name"},
	{"phone_home", "URL to which the booted system reports its result"},
	{"permit_url", "URL at which an installer asks for the permit to erase a disk"},
	{"syslog", "address that receives syslog messages"},
	{"once", "number of the one-time boot in progress; undefined in any other boot"},
	{"disk_image", "version of the profile's disk image, NAME@DIGITS"},
	{"planned_serial",
		"serial number of the disk that the one-time boot erases; undefined if it is not known"},
	{"installed.script",
		"shell script that writes the files of the installed system below its argument; undefined if there are none"},
	{"installed.ignition", "the same files as an Ignition config"},
	{"installed.network", "yes, if these files configure the network"},
	{"network.netplan", "the installed system's network, for netplan"},
	{"network.keyfiles",
		"the same as NetworkManager's key files, each after a comment with its path"},
	{"network.networkd", "the same as files of systemd-networkd"},
	{"network.bond", "lacp, active-backup, or empty"},
	{"network.macs", "MAC addresses of the bond's cards, or of the card that booted"},
	{"network.ip", "reservation in the IPv4 subnet with the default route, or empty"},
	{"network.prefix", "prefix length of that subnet"},
	{"network.gateway", "its gateway"},
	{"network.vlan", "its VLAN tag, or empty"},
	{"network.mtu", "MTU of its link"},
	{"network.ip6", "reservation in the IPv6 subnet with the default route, or empty"},
	{"network.prefix6", "prefix length of that subnet"},
	{"network.dns", "DNS servers of all of the host's subnets"},
	{"hw.vendor", "the machine's manufacturer; all hw. values come from its inspection"},
	{"hw.model", "product name"},
	{"hw.serial", "serial number"},
	{"hw.cpu", "processor model"},
	{"hw.cpu_sockets", "number of processors"},
	{"hw.cpu_threads", "number of hardware threads"},
	{"hw.memory_gib", "memory in GiB, rounded"},
	{"hw.disks", "number of disks"},
	{"hw.smallest_disk", "stable path of the smallest non-removable disk; undefined for a tie"},
	{"hw.nics", "number of network cards"},
	{"hw.switch", "LLDP neighbour of the card that booted"},
	{"hw.switch_port", "its port"},
	{"hw.firmware", "bios, uefi or uefi-secure"},
	{"hw.bmc_ip", "IPv4 address of the BMC"},
};

const struct template_name *template_name_at(size_t index)
{
	return index < ARRAY_COUNT(names) ? &names[index] : NULL;
}

/* The identifier that follows `prefix`; NULL: the name does not have that form. */
static const char *name_after(const char *prefix, const char *name)
{
	assert(name != NULL);
	name = text_after(name, prefix);
	const size_t bytes = name != NULL ? strlen(name) : 0;

	if (bytes == 0 || bytes > NAMES_VARIABLE_MAX ||
		strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") !=
			bytes)
		return NULL;
	return name;
}

const char *template_name_variable(const char *name)
{
	return name_after("vars.", name);
}

const char *template_name_fact(const char *name)
{
	return name_after("hw.", name);
}

const char *template_name_secret(const char *name)
{
	const char *secret = name_after("secret.", name);

	return secret != NULL && strlen(secret) <= TEMPLATE_SECRET_NAME_MAX ? secret : NULL;
}

const char *template_name_group(const char *name)
{
	return strncmp(name, "group.", strlen("group.")) == 0 ? name + strlen("group.") : NULL;
}

bool template_name_is_known(const char *name)
{
	return ARRAY_FIND(names, ARRAY_COUNT(names), name, name) != NULL ||
	       template_name_variable(name) != NULL;
}

bool template_name_is_of_system(const char *name)
{
	return (name_after("installed.", name) != NULL || name_after("network.", name) != NULL) &&
	       template_name_is_known(name);
}
