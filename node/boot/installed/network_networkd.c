/* The files of systemd-networkd: systemd.netdev(5) and systemd.network(5). */
#include "node/boot/installed/network_files.h"

#include <stdio.h>

/* The first file that matches a link configures it, so these precede those of cloud-init and Flatcar. */
static void add_file(
	struct system_files *files, const char *name, const char *suffix, struct strbuf *text)
{
	char path[96];

	snprintf(path, sizeof path, "/etc/systemd/network/05-pxecluster-%s.%s", name, suffix);
	system_files_add(files, SYSTEM_NETWORKD, path, 0644, strbuf_take(text));
}

static void add_mtu(const struct network_link *link, struct strbuf *out)
{
	if (link->mtu != 0)
		strbuf_printf(out, "MTUBytes=%u\n", link->mtu);
}

/* A bond gives its own address to its cards and VLANs, so only the permanent one selects a card. */
static void add_card_match(const char *mac, struct strbuf *out)
{
	strbuf_printf(out, "[Match]\nPermanentMACAddress=%s\nType=ether\n", mac);
}

static void add_bond(const struct network *network, struct system_files *files)
{
	struct strbuf out = {0};
	char name[32];

	strbuf_printf(&out, "[NetDev]\nName=" NETWORK_BOND "\nKind=bond\nMACAddress=%s\n",
		network->macs[0]);
	add_mtu(&network->links[0], &out);
	strbuf_printf(&out, "\n[Bond]\nMode=%s\nMIIMonitorSec=%dms\n", network_bond_mode(network),
		NETWORK_MONITOR_MS);
	if (network->bond == PXE__BOND__BOND_LACP)
		strbuf_add(&out,
			"LACPTransmitRate=fast\nTransmitHashPolicy=" NETWORK_HASH_POLICY "\n");
	add_file(files, NETWORK_BOND, "netdev", &out);
	for (size_t i = 0; i < network->mac_count; i++) {
		add_card_match(network->macs[i], &out);
		strbuf_add(&out, "\n[Link]\nRequiredForOnline=no\n");
		add_mtu(&network->links[0], &out);
		strbuf_add(&out, "\n[Network]\nBond=" NETWORK_BOND "\n");
		snprintf(name, sizeof name, "card%zu", i);
		add_file(files, name, "network", &out);
	}
}

/* The MTU is set later, by the .network file: the device may not have its own yet. */
static void add_vlan(const struct network_link *link, struct system_files *files)
{
	struct strbuf out = {0};

	strbuf_printf(
		&out, "[NetDev]\nName=%s\nKind=vlan\n\n[VLAN]\nId=%u\n", link->name, link->vlan);
	add_file(files, link->name, "netdev", &out);
}

void network_networkd_add_ip6(const struct network_link *link, struct strbuf *out)
{
	const struct network_family *family = &link->family[true];
	bool is_static = false;

	if (!link->accepts_adverts)
		return;
	for (size_t i = 0; i < link->address_count; i++)
		is_static |= ip_is6(link->addresses[i].ip) && !family->uses_dhcp;
	strbuf_item(out, "\n", "[DHCPv6]\nDUIDType=link-layer\n");
	if (family->uses_dhcp)
		strbuf_add(out, "WithoutRA=solicit\n");
	strbuf_printf(out, "\n[IPv6AcceptRA]\nUseGateway=%s\n",
		network_takes_router(link, true) ? "yes" : "no");
	/* A lease would give the static address a lifetime. */
	if (is_static)
		strbuf_add(out, "DHCPv6Client=no\n");
}

static void add_addressing(const struct network_link *link, struct strbuf *out)
{
	static const char *const dhcp[2][2] = {{"no", "ipv6"}, {"ipv4", "yes"}};

	strbuf_printf(out, "DHCP=%s\nIPv6AcceptRA=%s\n",
		dhcp[link->family[false].uses_dhcp][link->family[true].uses_dhcp],
		link->accepts_adverts ? "yes" : "no");
	if (network_link_is_bare(link))
		strbuf_add(out, "LinkLocalAddressing=no\n");
	for (size_t i = 0; i < link->address_count; i++)
		strbuf_printf(out, "Address=%s\n",
			TEXT_CIDR(link->addresses[i].ip, link->addresses[i].prefix));
	for (size_t i = 0; i < link->resolver.server_count; i++)
		strbuf_printf(out, "DNS=%s\n", TEXT_IP(link->resolver.servers[i]));
	if (link->resolver.domains[0] != '\0')
		strbuf_printf(out, "Domains=%s\n", link->resolver.domains);
	if (link->family[false].gateway != 0)
		strbuf_printf(out, "\n[Route]\nGateway=%s\n%s",
			TEXT_IP(link->family[false].gateway),
			link->family[false].is_gateway_outside ? "GatewayOnLink=yes\n" : "");
	if (link->family[false].uses_dhcp)
		strbuf_printf(out, "\n[DHCPv4]\nClientIdentifier=mac\nUseDomains=yes\n%s",
			network_takes_router(link, false) ? "" : "UseRoutes=no\nUseGateway=no\n");
	network_networkd_add_ip6(link, out);
}

void network_networkd_add_link(
	const struct network *network, const struct network_link *link, struct system_files *files)
{
	struct strbuf out = {0};

	if (link->name[0] == '\0')
		add_card_match(network->macs[0], &out);
	else
		strbuf_printf(&out, "[Match]\nName=%s\n", link->name);
	strbuf_printf(&out, "\n[Link]\nRequiredForOnline=%s\n",
		network_link_is_bare(link) ? "no" : "routable");
	add_mtu(link, &out);
	strbuf_add(&out, "\n[Network]\n");
	for (size_t i = 1; link == network->links && i < network->link_count; i++)
		if (network->links[i].vlan != 0)
			strbuf_printf(&out, "VLAN=%s\n", network->links[i].name);
	add_addressing(link, &out);
	add_file(files, link->name[0] != '\0' ? link->name : "card0", "network", &out);
}

static void add_resolver(const struct network_resolver *resolver, struct system_files *files)
{
	struct strbuf out = {0};

	if (resolver->server_count == 0)
		return;
	for (size_t i = 0; i < resolver->server_count; i++)
		strbuf_printf(&out, "nameserver %s\n", TEXT_IP(resolver->servers[i]));
	if (resolver->domains[0] != '\0')
		strbuf_printf(&out, "search %s\n", resolver->domains);
	system_files_add(files, SYSTEM_RESOLVER, "/etc/resolv.conf", 0644, strbuf_take(&out));
}

void network_networkd_add(const struct network *network, struct system_files *files)
{
	if (network_is_bonded(network))
		add_bond(network, files);
	for (size_t i = 0; i < network->link_count; i++) {
		if (network->links[i].vlan != 0)
			add_vlan(&network->links[i], files);
		network_networkd_add_link(network, &network->links[i], files);
	}
	add_resolver(&network->resolver, files);
}
