#include "ctl/preflight/own_address.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/host/address_netlink.h"
#include "proto/host/process.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void match_address(void *ctx, const struct address_found *found)
{
	struct own_address *own = ctx;

	if (found->ip == own->ip)
		*own = (struct own_address){
			own->ip, found->prefix_bits, true, !ip_is6(own->ip) && found->is_dynamic};
}

struct own_address own_address_find(const char *interface, ipaddr ip)
{
	struct own_address own = {.ip = ip};
	struct address_netlink *netlink;

	if (address_netlink_open(interface, &netlink) == 0) {
		(void)address_netlink_each(netlink, match_address, &own);
		address_netlink_close(netlink);
	}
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

/* ---- the command for NetworkManager */

#define EXCLUDE_FIRST "Exclude it from that server's range, and "
/* The values come from a DHCP server, and go into a command for the shell. */
#define PLAIN_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

/* Returns the field's values, separated by " | ", or NULL. The caller frees them. */
static char *query_device(const char *interface, const char *field)
{
	return process_query(PROCESS_WORDS("nmcli", "-g", field, "device", "show", interface));
}

static void add_setting(
	const char *interface, const char *field, const char *setting, struct strbuf *text)
{
	char *value = query_device(interface, field);
	const char *separator = setting;

	for (char *rest = value, *word; (word = strsep(&rest, " |\n")) != NULL;)
		if (word[0] != '\0' && word[strspn(word, PLAIN_CHARACTERS)] == '\0') {
			strbuf_printf(text, "%s%s", separator, word);
			separator = ",";
		}
	free(value);
}

/* The gateway and the address already imply two of the routes. */
static void add_routes(const char *interface, const struct own_address *own, struct strbuf *text)
{
	char *routes = query_device(interface, "IP4.ROUTE"), network[20], router[16];
	bool has_any = false;

	for (char *rest = routes, *route; (route = strsep(&rest, "|")) != NULL;)
		if (sscanf(route, " dst = %19[0-9./], nh = %15[0-9.]", network, router) == 2 &&
			strcmp(network, "0.0.0.0/0") != 0 &&
			strcmp(network, TEXT_CIDR(ip_network(own->ip, own->prefix_bits),
						own->prefix_bits)) != 0) {
			strbuf_printf(text, "%s%s %s", has_any ? "," : " +ipv4.routes '", network,
				router);
			has_any = true;
		}
	strbuf_add(text, has_any ? "'" : "");
	free(routes);
}

/* Returns false unless NetworkManager itself has leased the address, and the command fits. */
static bool add_command(const char *interface, const struct own_address *own, struct strbuf *text)
{
	char *lease = query_device(interface, "DHCP4.OPTION");
	char *path = lease == NULL || lease[0] == '\0'
			     ? NULL
			     : query_device(interface, "GENERAL.CON-PATH");
	char *uuid = path == NULL ? NULL
				  : process_query(PROCESS_WORDS("nmcli", "-g", "connection.uuid",
					    "connection", "show", "apath", path));
	const bool is_managed = uuid != NULL;

	if (is_managed) {
		strbuf_printf(text,
			"run: sudo nmcli connection modify %s ipv4.method manual +ipv4.addresses %s",
			uuid, TEXT_CIDR(own->ip, own->prefix_bits));
		add_setting(interface, "IP4.GATEWAY", " ipv4.gateway ", text);
		add_setting(interface, "IP4.DNS", " ipv4.dns ", text);
		add_setting(interface, "IP4.SEARCHES", " +ipv4.dns-search ", text);
		add_setting(interface, "IP4.DOMAIN", " +ipv4.dns-search ", text);
		if (strstr(lease, " interface_mtu = ") != NULL)
			add_setting(interface, "GENERAL.MTU", " ethernet.mtu ", text);
		add_routes(interface, own, text);
		strbuf_printf(text, " && sudo nmcli connection up %s", uuid);
	}
	free(lease);
	free(path);
	free(uuid);
	return is_managed && !text->overflowed;
}

void own_address_advise(const struct own_address *own, const char *interface,
	char ret_text[OWN_ADDRESS_ADVICE_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, OWN_ADDRESS_ADVICE_BYTES);

	strbuf_add(&text, EXCLUDE_FIRST);
	if (!add_command(interface, own, &text))
		snprintf(ret_text, OWN_ADDRESS_ADVICE_BYTES,
			EXCLUDE_FIRST
			"give %s the static address %s and the lease's routes and DNS settings in NetworkManager, netplan, "
			"systemd-networkd or /etc/network/interfaces",
			interface, TEXT_CIDR(own->ip, own->prefix_bits));
}
