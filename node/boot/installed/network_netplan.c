/* The configuration of netplan: netplan(5). */
#include "node/boot/installed/network_files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *id_of(const struct network_link *link)
{
	return link->name[0] != '\0' ? link->name : "card0";
}

static void add_mtu(const struct network_link *link, struct strbuf *out)
{
	if (link->mtu != 0)
		strbuf_printf(out, "      mtu: %u\n", link->mtu);
}

/* netplan demands the same overrides for both families. DHCP's MTU is that of one subnet, and would
 * also lower the MTU of the VLANs. */
static void add_dhcp(const struct network_link *link, struct strbuf *out)
{
	const bool takes_routes =
		!link->family[false].uses_dhcp || network_takes_router(link, false);

	for (size_t is6 = 0; is6 < 2; is6++) {
		const int version = is6 ? 6 : 4;

		if (link->family[is6].uses_dhcp)
			strbuf_printf(out,
				"      dhcp%d: true\n"
				"      dhcp%d-overrides: {use-mtu: %s, use-routes: %s}\n",
				version, version, link->mtu == 0 ? "true" : "false",
				takes_routes ? "true" : "false");
	}
	if (link->family[false].uses_dhcp)
		strbuf_add(out, "      dhcp-identifier: mac\n");
}

static void add_resolver(const struct network_resolver *resolver, struct strbuf *out)
{
	if (resolver->server_count > 0 || resolver->domains[0] != '\0')
		strbuf_add(out, "      nameservers:\n");
	for (size_t i = 0; i < resolver->server_count; i++)
		strbuf_printf(out, "%s          - \"%s\"\n", i == 0 ? "        addresses:\n" : "",
			TEXT_IP(resolver->servers[i]));
	for (const char *at = resolver->domains; *at != '\0';
		at += strcspn(at, " "), at += *at == ' ')
		strbuf_printf(out, "%s          - \"%.*s\"\n",
			at == resolver->domains ? "        search:\n" : "", (int)strcspn(at, " "),
			at);
}

static void add_addressing(const struct network_link *link, struct strbuf *out)
{
	const struct network_family *family = &link->family[false];

	add_mtu(link, out);
	add_dhcp(link, out);
	strbuf_printf(out, "      accept-ra: %s\n", link->accepts_adverts ? "true" : "false");
	if (network_link_is_bare(link))
		strbuf_add(out, "      link-local: []\n      optional: true\n");
	for (size_t i = 0; i < link->address_count; i++)
		strbuf_printf(out, "%s        - \"%s\"\n", i == 0 ? "      addresses:\n" : "",
			TEXT_CIDR(link->addresses[i].ip, link->addresses[i].prefix));
	if (family->gateway != 0)
		strbuf_printf(out, "      routes:\n        - {to: 0.0.0.0/0, via: %s%s}\n",
			TEXT_IP(family->gateway),
			family->is_gateway_outside ? ", on-link: true" : "");
	add_resolver(&link->resolver, out);
}

static void add_bond(const struct network *network, struct strbuf *out)
{
	strbuf_add(out, "  bonds:\n    " NETWORK_BOND ":\n      interfaces: [");
	for (size_t i = 0; i < network->mac_count; i++)
		strbuf_printf(out, "%scard%zu", i > 0 ? ", " : "", i);
	strbuf_printf(out,
		"]\n      macaddress: \"%s\"\n      parameters:\n        mode: %s\n"
		"        mii-monitor-interval: %d\n",
		network->macs[0], network_bond_mode(network), NETWORK_MONITOR_MS);
	if (network->bond == PXE__BOND__BOND_LACP)
		strbuf_add(out, "        lacp-rate: fast\n"
				"        transmit-hash-policy: " NETWORK_HASH_POLICY "\n");
}

char *network_netplan_text(const struct network *network)
{
	const struct network_link *device = &network->links[0];
	struct strbuf out = {0};

	strbuf_add(&out, "network:\n  version: 2\n  ethernets:\n");
	for (size_t i = 1; i < network->link_count; i++) {
		if (!network->links[i].is_device)
			continue;
		strbuf_printf(&out, "    %s:\n", network->links[i].name);
		add_addressing(&network->links[i], &out);
	}
	for (size_t i = 0; i < network->mac_count; i++) {
		strbuf_printf(&out, "    card%zu:\n      match: {macaddress: \"%s\"}\n", i,
			network->macs[i]);
		if (network_is_bonded(network)) {
			add_mtu(device, &out);
			strbuf_add(&out, "      optional: true\n");
		}
	}
	if (network_is_bonded(network))
		add_bond(network, &out);
	add_addressing(device, &out);
	for (size_t i = 1, vlans = 0; i < network->link_count; i++) {
		const struct network_link *link = &network->links[i];

		if (link->is_device)
			continue;
		strbuf_printf(&out, "%s    %s:\n      id: %u\n      link: %s\n",
			vlans++ == 0 ? "  vlans:\n" : "", link->name, link->vlan, id_of(device));
		add_addressing(link, &out);
	}
	return strbuf_take(&out);
}

/* netplan has no keys for the DUID and for the use of advertisements, so its output gets drop-ins. */
void network_netplan_add(const struct network *network, struct system_files *files)
{
	char path[96];

	system_files_add(files, SYSTEM_NETPLAN, "/etc/netplan/50-pxecluster.yaml", 0600,
		network_netplan_text(network));
	for (size_t i = 0; i < network->link_count; i++) {
		const struct network_link *link = &network->links[i];
		struct strbuf out = {0};

		if (!link->family[true].is_used || !link->accepts_adverts)
			continue;
		network_networkd_add_ip6(link, &out);
		snprintf(path, sizeof path,
			"/etc/systemd/network/10-netplan-%s.network.d/pxecluster.conf",
			id_of(link));
		system_files_add(files, SYSTEM_NETPLAN, path, 0644, strbuf_take(&out));
	}
}
