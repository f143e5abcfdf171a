/* The key files of NetworkManager: nm-settings-keyfile(5). */
#include "node/boot/installed/network_files.h"

#include "proto/base/mem.h"

#include <stdio.h>
#include <string.h>

/* After a timeout, NetworkManager would take the device down, and its VLANs with it. */
#define NO_TIMEOUT "2147483647"

/* NetworkManager ignores a key file that others can read. */
static void add_file(struct system_files *files, const char *name, struct strbuf *text)
{
	char path[96];

	snprintf(path, sizeof path,
		"/etc/NetworkManager/system-connections/pxecluster-%s.nmconnection", name);
	system_files_add(files, SYSTEM_NETWORK_MANAGER, path, 0600, strbuf_take(text));
}

static void add_connection(const char *name, const char *type, struct strbuf *out)
{
	strbuf_printf(out,
		"[connection]\nid=%s\ntype=%s\nautoconnect-priority=100\nautoconnect-retries=0\n",
		name, type);
}

/* `key` may be NULL. */
static void add_ethernet(const char *key, const char *mac, uint32_t mtu, struct strbuf *out)
{
	strbuf_add(out, "\n[ethernet]\n");
	if (key != NULL)
		strbuf_printf(out, "%s=%s\n", key, mac);
	if (mtu != 0)
		strbuf_printf(out, "mtu=%u\n", mtu);
}

static void add_static(const struct network_link *link, bool is6, struct strbuf *out)
{
	const struct network_resolver *resolver = &link->resolver;
	size_t addresses = 0, servers = 0;

	for (size_t i = 0; i < link->address_count; i++)
		if (ip_is6(link->addresses[i].ip) == is6)
			strbuf_printf(out, "address%zu=%s\n", ++addresses,
				TEXT_CIDR(link->addresses[i].ip, link->addresses[i].prefix));
	if (link->family[is6].gateway != 0)
		strbuf_printf(out, "gateway=%s\n", TEXT_IP(link->family[is6].gateway));
	for (size_t i = 0; i < resolver->server_count; i++)
		if (ip_is6(resolver->servers[i]) == is6)
			strbuf_printf(out, "%s%s;", servers++ == 0 ? "dns=" : "",
				TEXT_IP(resolver->servers[i]));
	if (servers > 0)
		strbuf_add_char(out, '\n');
	if (addresses == 0 || resolver->domains[0] == '\0')
		return;
	strbuf_add(out, "dns-search=");
	for (const char *at = resolver->domains; *at != '\0'; at++)
		strbuf_add_char(out, *at == ' ' ? ';' : *at);
	strbuf_add(out, ";\n");
}

static void add_family(const struct network_link *link, bool is6, struct strbuf *out)
{
	const struct network_family *family = &link->family[is6];
	const bool is_automatic = is6 ? link->accepts_adverts : family->uses_dhcp;

	strbuf_printf(out, "\n[ipv%d]\nmethod=%s\n", is6 ? 6 : 4,
		is_automatic      ? "auto"
		: family->is_used ? "manual"
				  : "disabled");
	if (is6 && (is_automatic || family->is_used))
		strbuf_add(out, "addr-gen-mode=eui64\n");
	if (is_automatic)
		strbuf_add(out, is6 ? "dhcp-duid=ll\ndhcp-iaid=mac\n" : "dhcp-client-id=mac\n");
	if (!family->is_used)
		return;
	if (is_automatic)
		strbuf_printf(out, "dhcp-timeout=" NO_TIMEOUT "\n%s",
			is6 ? "ra-timeout=" NO_TIMEOUT "\n" : "");
	if (!family->has_default_route)
		strbuf_add(out, "never-default=true\n");
	else if (is_automatic && family->gateway != 0)
		strbuf_add(out, "ignore-auto-routes=true\n");
	add_static(link, is6, out);
}

static void add_cards(const struct network *network, struct system_files *files)
{
	struct strbuf out = {0};
	char name[32];

	for (size_t i = 0; i < network->mac_count; i++) {
		snprintf(name, sizeof name, "card%zu", i);
		add_connection(name, "ethernet", &out);
		strbuf_add(&out, "master=" NETWORK_BOND "\nslave-type=bond\n");
		add_ethernet("mac-address", network->macs[i], network->links[0].mtu, &out);
		add_file(files, name, &out);
	}
}

static void add_bond(const struct network *network, struct strbuf *out)
{
	add_connection(NETWORK_BOND, "bond", out);
	strbuf_add(out, "interface-name=" NETWORK_BOND "\nautoconnect-slaves=1\n");
	add_ethernet("cloned-mac-address", network->macs[0], network->links[0].mtu, out);
	strbuf_printf(out, "\n[bond]\nmode=%s\nmiimon=%d\n", network_bond_mode(network),
		NETWORK_MONITOR_MS);
	if (network->bond == PXE__BOND__BOND_LACP)
		strbuf_add(out, "lacp_rate=fast\nxmit_hash_policy=" NETWORK_HASH_POLICY "\n");
}

/* Without a parent, a VLAN lies on the card that has its mac-address. */
static void add_vlan(
	const struct network *network, const struct network_link *link, struct strbuf *out)
{
	const bool is_bonded = network_is_bonded(network);

	add_connection(link->name, "vlan", out);
	strbuf_printf(out, "interface-name=%s\n", link->name);
	add_ethernet(is_bonded ? NULL : "mac-address", network->macs[0], link->mtu, out);
	strbuf_printf(out, "\n[vlan]\nid=%u\n%s", link->vlan,
		is_bonded ? "parent=" NETWORK_BOND "\n" : "");
}

/* The kernel's and systemd's names of InfiniBand devices begin with "ib". */
static void add_device(const struct network_link *link, struct strbuf *out)
{
	const bool is_infiniband = strncmp(link->name, "ib", 2) == 0;

	add_connection(link->name, is_infiniband ? "infiniband" : "ethernet", out);
	strbuf_printf(out, "interface-name=%s\n\n%s", link->name,
		is_infiniband ? "[infiniband]\ntransport-mode=datagram\n" : "[ethernet]\n");
	if (link->mtu != 0)
		strbuf_printf(out, "mtu=%u\n", link->mtu);
}

void network_keyfiles_add_link(
	const struct network *network, const struct network_link *link, struct system_files *files)
{
	struct strbuf out = {0};

	if (link->is_device) {
		add_device(link, &out);
	} else if (link->vlan != 0) {
		add_vlan(network, link, &out);
	} else if (network_is_bonded(network)) {
		add_bond(network, &out);
	} else {
		add_connection("card0", "ethernet", &out);
		add_ethernet("mac-address", network->macs[0], link->mtu, &out);
	}
	add_family(link, false, &out);
	add_family(link, true, &out);
	add_file(files, link->name[0] != '\0' ? link->name : "card0", &out);
}

void network_keyfiles_add(const struct network *network, struct system_files *files)
{
	if (network_is_bonded(network))
		add_cards(network, files);
	for (size_t i = 0; i < network->link_count; i++)
		network_keyfiles_add_link(network, &network->links[i], files);
	/* Other cards would get DHCP, and a second default route. */
	system_files_add(files, SYSTEM_NETWORK_MANAGER,
		"/etc/NetworkManager/conf.d/50-pxecluster.conf", 0644,
		mem_strdup("[main]\nno-auto-default=*\n"));
}
