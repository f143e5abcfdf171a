#include "ctl/preflight/own_address.h"

#include "proto/base/net.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/host/process.h"

#include <linux/rtnetlink.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* IFA_ADDRESS is the other end of a point-to-point link, if IFA_LOCAL follows it. */
static void read_address(const uint8_t *body, size_t bytes, struct own_address *own)
{
	struct ifaddrmsg address;
	struct rtattr attribute;
	ipaddr ip = 0;

	memcpy(&address, body, sizeof address);
	for (size_t at = NLMSG_ALIGN(sizeof address); at + sizeof attribute <= bytes;
		at += RTA_ALIGN(attribute.rta_len)) {
		memcpy(&attribute, body + at, sizeof attribute);
		if (attribute.rta_len < sizeof attribute || attribute.rta_len > bytes - at)
			return;
		if (attribute.rta_type == IFA_ADDRESS || attribute.rta_type == IFA_LOCAL)
			ip = ip_read(
				body + at + sizeof attribute, attribute.rta_len - sizeof attribute);
	}
	if (ip == own->ip)
		*own = (struct own_address){ip, address.ifa_prefixlen, true,
			!ip_is6(ip) && (address.ifa_flags & IFA_F_PERMANENT) == 0};
}

static void read_addresses(int fd, struct own_address *own)
{
	uint8_t buffer[32768];
	struct nlmsghdr header;

	for (ssize_t bytes; (bytes = recv(fd, buffer, sizeof buffer, 0)) > 0;) {
		for (size_t at = 0; at + sizeof header <= (size_t)bytes;
			at += NLMSG_ALIGN(header.nlmsg_len)) {
			memcpy(&header, buffer + at, sizeof header);
			if (header.nlmsg_type != RTM_NEWADDR ||
				header.nlmsg_len < sizeof header + sizeof(struct ifaddrmsg) ||
				header.nlmsg_len > (size_t)bytes - at)
				return;
			read_address(
				buffer + at + sizeof header, header.nlmsg_len - sizeof header, own);
		}
	}
}

struct own_address own_address_find(ipaddr ip)
{
	const struct {
		struct nlmsghdr header;
		struct ifaddrmsg body;
	} request = {{.nlmsg_len = sizeof request,
			     .nlmsg_type = RTM_GETADDR,
			     .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
		{.ifa_family = (uint8_t)net_family(ip)}};
	struct own_address own = {.ip = ip};
	const int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_ROUTE);

	if (fd < 0)
		return own;
	if (send(fd, &request, sizeof request, 0) > 0)
		read_addresses(fd, &own);
	close(fd);
	return own;
}

/* The middle of the network is neither a router's usual address nor the broadcast address. */
ipaddr own_address_neighbour(const struct own_address *own)
{
	const unsigned host_bits = ip_bits(own->ip) - own->prefix_bits;

	if (host_bits < 2)
		return own->ip ^ 1;
	const ipaddr middle =
		ip_network(own->ip, own->prefix_bits) + ((ipaddr)1 << (host_bits - 1));

	return middle == own->ip ? middle - 1 : middle;
}

/* Appends what nmcli shows for a field of the interface, if anything, as an argument. */
static void add_setting(
	const char *interface, const char *field, const char *setting, struct strbuf *text)
{
	char *value =
		process_query(PROCESS_WORDS("nmcli", "-g", field, "device", "show", interface));
	const char *separator = setting;

	for (char *rest = value, *word; (word = strsep(&rest, " |\n")) != NULL;)
		if (word[0] != '\0') {
			strbuf_printf(text, "%s%s", separator, word);
			separator = ",";
		}
	free(value);
}

/* Returns the UUID of the interface's connection, if NetworkManager itself has leased the address. */
static char *find_connection(const char *interface)
{
	char *lease = process_query(
		PROCESS_WORDS("nmcli", "-g", "DHCP4.OPTION", "device", "show", interface));
	char *path = lease == NULL || lease[0] == '\0'
			     ? NULL
			     : process_query(PROCESS_WORDS("nmcli", "-g", "GENERAL.CON-PATH",
				       "device", "show", interface));
	char *uuid = path == NULL ? NULL
				  : process_query(PROCESS_WORDS("nmcli", "-g", "connection.uuid",
					    "connection", "show", "apath", path));

	free(lease);
	free(path);
	return uuid;
}

void own_address_advise(
	const struct own_address *own, const char *interface, char ret_text[DIAG_TEXT_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, DIAG_TEXT_BYTES);
	char *uuid = find_connection(interface);

	strbuf_add(&text, "Exclude it from that server's range, and ");
	if (uuid == NULL) {
		strbuf_printf(&text,
			"give %s the static address %s in netplan, systemd-networkd or /etc/network/interfaces",
			interface, TEXT_CIDR(own->ip, own->prefix_bits));
		return;
	}
	strbuf_printf(&text,
		"run: sudo nmcli connection modify %s ipv4.method manual ipv4.addresses %s", uuid,
		TEXT_CIDR(own->ip, own->prefix_bits));
	add_setting(interface, "IP4.GATEWAY", " ipv4.gateway ", &text);
	add_setting(interface, "IP4.DNS", " ipv4.dns ", &text);
	strbuf_printf(&text, " && sudo nmcli connection up %s", uuid);
	free(uuid);
}
