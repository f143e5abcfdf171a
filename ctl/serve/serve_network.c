#include "ctl/serve/serve_network.h"

#include "ctl/client/client.h"
#include "ctl/cluster/node_interface.h"
#include "ctl/serve/serve_step.h"
#include "proto/base/net.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/cred/node_conf.h"
#include "proto/host/dhcp_ask.h"
#include "proto/host/port_holder.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"
#include "proto/value/edit_message.h"
#include "proto/wire/dhcp/dhcp4.h"

#include <errno.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define NETWORK_NAME "lan" /* of the subnet and the pool; those of further networks are numbered */
/* 192.0.2.1 (RFC 5737), for looking up the default route. Nothing is sent to it. */
#define REMOTE_IP 0xc0000201u

/* ---- the interface */

/* A member that is 0 or NULL matches any interface. */
struct wanted {
	const char *interface;
	ipaddr ip, first, last;
	const char *option; /* that has given `first` and `last` */
	bool is_kept;       /* `interface` is that of an earlier run */
};

static int read_range(const struct ctl *ctl, const struct invocation *in, struct wanted *wanted)
{
	const char *range = command_text(in, "range");

	if (range == NULL || strcmp(range, "none") == 0) {
		if (command_text(in, "gateway") == NULL && command_text(in, "dns") == NULL)
			return CTL_OK;
		return ctl_fail(ctl, CTL_USAGE,
			"--gateway and --dns require --range; without it, they come from the "
			"network's DHCP server");
	}
	if (edit_range(range, &wanted->first, &wanted->last) == 0 && wanted->first != 0 &&
		!ip_is6(wanted->first))
		return CTL_OK;
	return ctl_fail(ctl, CTL_USAGE,
		"--range '%s': write the first and the last IPv4 address, such as "
		"192.168.1.100-192.168.1.199",
		range);
}

/* False for loopback, tunnels and other links without broadcast. */
static bool read_entry(const struct ifaddrs *entry, struct serve_network *ret_network)
{
	if (entry->ifa_addr == NULL || entry->ifa_addr->sa_family != AF_INET ||
		(entry->ifa_flags & IFF_BROADCAST) == 0)
		return false;
	*ret_network = (struct serve_network){.ip = net_address_ip(entry->ifa_addr),
		.is_up = (entry->ifa_flags & IFF_UP) != 0,
		.has_link = (entry->ifa_flags & IFF_RUNNING) != 0,
		.prefix = (unsigned)__builtin_popcount(ip_v4(net_address_ip(entry->ifa_netmask)))};
	snprintf(ret_network->interface, sizeof ret_network->interface, "%.*s",
		(int)strcspn(entry->ifa_name, ":"), entry->ifa_name); /* without an alias */
	return true;
}

static bool matches(const struct serve_network *network, const struct wanted *wanted)
{
	ipaddr base = ip_network(network->ip, network->prefix);

	return (wanted->interface == NULL || strcmp(wanted->interface, network->interface) == 0) &&
	       (wanted->ip == 0 || wanted->ip == network->ip) &&
	       (wanted->first == 0 || (ip_in(wanted->first, base, network->prefix) &&
					      ip_in(wanted->last, base, network->prefix)));
}

static int refuse_no_match(const struct ctl *ctl, const struct wanted *wanted, const char *known)
{
	char text[400];
	struct strbuf out = strbuf_over(text, sizeof text);

	strbuf_add(&out, "there is no Ethernet interface");
	if (wanted->interface != NULL)
		strbuf_printf(&out, " '%s'", wanted->interface);
	if (wanted->ip != 0)
		strbuf_printf(&out, " with the address %s", TEXT_IP(wanted->ip));
	else
		strbuf_add(&out, " with an IPv4 address");
	if (wanted->first != 0)
		strbuf_printf(&out, " whose network contains %s", wanted->option);
	if (wanted->is_kept)
		strbuf_add(&out, "; the node in --data used it. To use another, give --interface");
	return ctl_fail(ctl, CTL_USAGE,
		"%s\n  This host has: %s\n  To add an address: ip address add ADDRESS/PREFIX dev INTERFACE",
		text, known[0] != '\0' ? known : "none");
}

/* A kept node has its address if the host still does. Otherwise it stays on its interface, so that it
 * does not start to answer machines on a network that nobody has chosen. */
static void prefer_kept(
	const struct ifaddrs *all, const struct node_conf *kept, struct wanted *wanted)
{
	struct serve_network network;

	wanted->ip = kept->serve_ip;
	for (const struct ifaddrs *entry = all; entry != NULL; entry = entry->ifa_next)
		if (read_entry(entry, &network) && matches(&network, wanted))
			return;
	wanted->ip = 0;
	wanted->is_kept = wanted->interface == NULL;
	if (wanted->is_kept)
		wanted->interface = kept->interface;
}

static int choose_wanted(const struct ctl *ctl, struct wanted wanted, const struct node_conf *kept,
	struct serve_network *ret_network)
{
	struct serve_network chosen = {.ip = 0}, disabled = {.ip = 0}, network;
	ipaddr routed_ip = node_interface_towards(REMOTE_IP);
	char text[512];
	struct strbuf known = strbuf_over(text, sizeof text);
	bool has_several = false;
	struct ifaddrs *all;

	if (getifaddrs(&all) != 0)
		return ctl_fail(ctl, CTL_REFUSED, "cannot list the network interfaces: %s",
			strerror(errno));
	if (kept != NULL)
		prefer_kept(all, kept, &wanted);
	for (const struct ifaddrs *entry = all; entry != NULL; entry = entry->ifa_next) {
		if (!read_entry(entry, &network))
			continue;
		strbuf_item(&known, ", ", "%s (%s%s)", network.interface,
			TEXT_CIDR(network.ip, network.prefix),
			!network.is_up      ? ", disabled"
			: !network.has_link ? ", link down"
					    : "");
		if (!matches(&network, &wanted))
			continue;
		if (!network.is_up) {
			disabled = network;
			continue;
		}
		if (chosen.ip == 0 || network.ip == routed_ip)
			chosen = network;
		has_several = has_several || strcmp(chosen.interface, network.interface) != 0;
	}
	freeifaddrs(all);
	if (chosen.ip == 0 && disabled.ip != 0)
		return ctl_fail(ctl, CTL_USAGE,
			"the interface %s is down. To enable it: ip link set %s up",
			disabled.interface, disabled.interface);
	if (chosen.ip == 0)
		return refuse_no_match(ctl, &wanted, text);
	if (has_several && chosen.ip != routed_ip)
		return ctl_fail(ctl, CTL_USAGE,
			"choose the machines' network with --interface. This host has: %s", text);
	*ret_network = chosen;
	return CTL_OK;
}

int serve_network_choose(const struct ctl *ctl, const struct invocation *in,
	const struct node_conf *kept, struct serve_network *ret_network)
{
	struct wanted wanted = {.interface = command_text(in, "interface"), .option = "--range"};
	int result = read_range(ctl, in, &wanted);

	if (result == CTL_OK)
		result = choose_wanted(ctl, wanted, kept, ret_network);
	if (result == CTL_OK)
		ret_network->has_range = wanted.first != 0;
	return result;
}

int serve_network_choose_for_block(const struct ctl *ctl, const struct invocation *in,
	const struct node_conf *node, ipaddr first, ipaddr last, struct serve_network *ret_network)
{
	struct wanted wanted = {.interface = command_text(in, "interface"),
		.first = first,
		.last = last,
		.option = "--addresses"};
	const char *address = command_text(in, "address");

	if (address != NULL && text_ip_parse(address, &wanted.ip) != 0)
		return ctl_fail_field(ctl, "address", CTL_USAGE,
			"--address '%s': write one address of this host; the block is --addresses",
			address);
	if (node != NULL)
		wanted.ip = node->serve_ip;
	return choose_wanted(ctl, wanted, NULL, ret_network);
}

/* ---- other DHCP servers */

/* A process that holds the port need not serve this interface, so only an offer counts. */
static int find_other_server(const struct ctl *ctl, struct serve_network *network)
{
	struct dhcp_answer answers[DHCP_ASK_MAX];
	int count;

	ctl_note(ctl, "looking for a DHCP server on %s", network->interface);
	count = dhcp_ask_with_host(network->interface, DHCP_ASK_WAIT_MS, answers);
	if (count < 0) {
		return ctl_fail(ctl, CTL_REFUSED, "cannot send a DHCP request on %s: %s%s",
			network->interface, strerror(-count),
			count == -EPERM ? " (requires CAP_NET_RAW)" : "");
	}
	for (int i = 0; i < count && network->offered_ip == 0; i++) {
		if (answers[i].offered_ip == 0 ||
			(network->own_server_ip != 0 &&
				answers[i].server_ip == network->own_server_ip))
			continue;
		network->other_ip = answers[i].source_ip;
		network->offered_ip = answers[i].offered_ip;
		if (answers[i].server_ip == network->ip && network->port_holder[0] != '\0')
			snprintf(network->other_server, sizeof network->other_server,
				"%s on this host", network->port_holder);
		else
			snprintf(network->other_server, sizeof network->other_server, "%s",
				TEXT_IP4(answers[i].server_ip));
	}
	return CTL_OK;
}

/* Only one process on this host can assign addresses on an interface. */
static int refuse_held_port(
	const struct ctl *ctl, const struct serve_network *network, enum ctl_exit code)
{
	if (network->other_server[0] != '\0')
		return ctl_fail(ctl, code,
			"%s already assigns addresses, and the DHCP port is in use. Use --range none to work beside it",
			network->other_server);
	return ctl_fail(ctl, code,
		"%s holds the DHCP port of %s, but offered no address there. To use a range, stop it or "
		"bind it to its own interface (dnsmasq: bind-interfaces)",
		network->port_holder, network->interface);
}

int serve_network_probe(const struct ctl *ctl, struct serve_network *network)
{
	char text[300];
	int result;

	(void)port_holder_on(network->interface, 0, IPPROTO_UDP, DHCP4_SERVER_PORT,
		network->port_holder, sizeof network->port_holder);
	result = network->has_link ? find_other_server(ctl, network) : CTL_OK;
	if (result != CTL_OK || !network->has_range)
		return result;
	if (network->port_holder[0] != '\0')
		return refuse_held_port(ctl, network, CTL_USAGE);
	if (network->other_server[0] == '\0')
		return CTL_OK;
	snprintf(text, sizeof text,
		"%s already assigns addresses. Leave out --range to work beside it.\n"
		"Start a second DHCP server, which may disconnect other devices?",
		network->other_server);
	return (int)ctl_confirm(ctl, text);
}

/* ---- the node's configuration */

static bool is_own_name(const char *name)
{
	const size_t length = strlen(NETWORK_NAME);

	return strncmp(name, NETWORK_NAME, length) == 0 &&
	       name[length + strspn(name + length, "0123456789")] == '\0';
}

/* Sets network->subnet to the subnet of this host's address, and adds one if there is none. */
static int put_subnet(struct ctl *ctl, const struct invocation *in, struct serve_network *network)
{
	const Pxe__ObjectList *list;
	int result = client_objects(ctl, KIND(SUBNET), NULL, &list);

	if (result != CTL_OK)
		return result;
	for (size_t i = 0; i < list->n_subnets; i++)
		if (msg_subnet_has(list->subnets[i], network->ip)) {
			snprintf(network->subnet, sizeof network->subnet, "%s",
				list->subnets[i]->name);
			return CTL_OK;
		}
	snprintf(network->subnet, sizeof network->subnet, NETWORK_NAME);
	for (unsigned number = 2; serve_step_exists(ctl, KIND(SUBNET), network->subnet); number++)
		snprintf(network->subnet, sizeof network->subnet, NETWORK_NAME "%u", number);
	return serve_step(ctl, in,
		COMMAND_WORDS("subnet", "add", network->subnet,
			TEXT_CIDR(ip_network(network->ip, network->prefix), network->prefix)));
}

/* The pool of a network on which this host was earlier is kept, but has no effect here. */
static bool is_in_use(const struct serve_network *network, const Pxe__Pool *pool)
{
	return !is_own_name(pool->subnet) || strcmp(pool->subnet, network->subnet) == 0;
}

static bool has_pool_in_use(const struct serve_network *network, const Pxe__ObjectList *list)
{
	for (size_t i = 0; i < list->n_pools; i++)
		if (is_in_use(network, list->pools[i]))
			return true;
	return false;
}

static int put_pool(struct ctl *ctl, const struct invocation *in, const char *name)
{
	const char *gateway = command_text(in, "gateway"), *dns = command_text(in, "dns");
	int result = CTL_OK;

	if (gateway != NULL)
		result = serve_step(
			ctl, in, COMMAND_WORDS("subnet", "set", name, "--gateway", gateway));
	if (result == CTL_OK && dns != NULL)
		result = serve_step(ctl, in, COMMAND_WORDS("subnet", "set", name, "--dns", dns));
	if (result != CTL_OK)
		return result;
	return serve_step(ctl, in,
		COMMAND_WORDS("pool", serve_step_exists(ctl, KIND(POOL), name) ? "set" : "add",
			name, "--subnet", name, "--range", command_text(in, "range")));
}

/* The node is already running, so this does not wait for a confirmation. */
static int check_kept_range(const struct ctl *ctl, const struct serve_network *network)
{
	if (network->port_holder[0] != '\0')
		return refuse_held_port(ctl, network, CTL_CONFLICT);
	if (network->other_server[0] == '\0' || ctl->yes)
		return CTL_OK;
	return ctl_fail(ctl, CTL_CONFLICT,
		"%s already assigns addresses, and this node has a range from an earlier run. "
		"Add --range none to work beside it, or --yes to keep the range",
		network->other_server);
}

int serve_network_configure(
	struct ctl *ctl, const struct invocation *in, struct serve_network *network)
{
	const Pxe__ObjectList *list;
	int result = put_subnet(ctl, in, network);

	if (result != CTL_OK)
		return result;
	if (network->has_range)
		return put_pool(ctl, in, network->subnet);
	result = client_objects(ctl, KIND(POOL), NULL, &list);
	if (result != CTL_OK || !has_pool_in_use(network, list))
		return result;
	if (command_text(in, "range") == NULL)
		return check_kept_range(ctl, network);
	for (size_t i = 0; i < list->n_pools && result == CTL_OK; i++)
		if (is_in_use(network, list->pools[i]))
			result = serve_step(ctl, in,
				COMMAND_WORDS("pool", "remove", list->pools[i]->name, "--force",
					"--yes"));
	return result == CTL_OK ? serve_network_start(ctl, in, network) : result;
}

int serve_network_start(
	struct ctl *ctl, const struct invocation *in, const struct serve_network *network)
{
	const Pxe__ObjectList *list;
	const int result = client_objects(ctl, KIND(POOL), NULL, &list);

	if (result != CTL_OK)
		return result;
	return serve_step(ctl, in,
		COMMAND_WORDS("cluster", "set",
			has_pool_in_use(network, list) ? "dhcp=on" : "dhcp=proxy", "--yes"));
}

static void print_warnings(
	const struct ctl *ctl, const struct serve_network *network, bool has_pool)
{
	const ipaddr base = ip_network(network->ip, network->prefix);

	if (!network->has_link) {
		fprintf(ctl->err,
			"warning: the link of %s is down. Machines cannot boot until it is connected%s\n",
			network->interface,
			has_pool ? "; connect it only to a network without a DHCP server"
				 : "; if that network has no DHCP server, add --range FIRST-LAST");
	} else if (!has_pool && network->other_server[0] == '\0') {
		fprintf(ctl->err,
			"warning: no DHCP server answered on %s. If the network has none, machines cannot "
			"boot until you add --range FIRST-LAST\n",
			network->interface);
	} else if (!has_pool && !ip_in(network->offered_ip, base, network->prefix)) {
		fprintf(ctl->err,
			"warning: the DHCP server offered %s, which is outside this host's network %s. "
			"Machines may not reach this host; give %s an address in their network\n",
			TEXT_IP(network->offered_ip), TEXT_CIDR(base, network->prefix),
			network->interface);
	}
}

int serve_network_print(struct ctl *ctl, const struct serve_network *network)
{
	const Pxe__ObjectList *list;
	int result = client_objects(ctl, KIND(POOL), NULL, &list);

	if (result != CTL_OK)
		return result;
	for (size_t i = 0; i < list->n_pools; i++) {
		if (!is_in_use(network, list->pools[i]))
			continue;
		ctl_note(ctl, "  addresses: %s to %s, from this host%s",
			TEXT_IP(msg_ip_get(list->pools[i]->first_ip)),
			TEXT_IP(msg_ip_get(list->pools[i]->last_ip)),
			network->has_range ? ""
					   : " (kept from an earlier run; --range none ends that)");
	}
	if (!has_pool_in_use(network, list) && network->other_server[0] != '\0')
		ctl_note(ctl, "  addresses: from the network's DHCP server, %s",
			network->other_server);
	print_warnings(ctl, network, has_pool_in_use(network, list));
	return CTL_OK;
}

/* ---- ports */

#define TFTP_PORT 69
#define BACKLOG   1024 /* connections are never accepted */

/* The claim is an abstract socket, which belongs to the network namespace and ends with its process.
 * Returns the pid of the `pxectl serve` that has it, or 0. Any user can bind such a name, so only a
 * socket of root counts. */
static pid_t claim_interface(const char *interface)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	struct ucred peer = {0};
	socklen_t peer_bytes = sizeof peer;
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return 0;
	snprintf(address.sun_path + 1, sizeof address.sun_path - 1, "pxectl-serve/%s", interface);
	if (bind(fd, (const struct sockaddr *)&address, sizeof address) == 0 &&
		listen(fd, BACKLOG) == 0)
		return 0;
	if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0)
		(void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &peer_bytes);
	close(fd);
	return peer.uid == 0 ? peer.pid : 0;
}

int serve_ports_claim(const struct ctl *ctl, const struct serve_network *network)
{
	const char *interface = network->interface;
	pid_t other = claim_interface(interface);
	struct port_holder holder;

	if (other != 0)
		return ctl_fail(ctl, CTL_REFUSED,
			"pxectl serve is already running on %s (pid %d). Stop it, and name all files in one command",
			interface, (int)other);
	if (!port_holder_find(interface, network->ip, IPPROTO_UDP, TFTP_PORT, &holder) &&
		!port_holder_find(
			interface, network->ip, IPPROTO_TCP, NODE_CONF_PEER_PORT, &holder))
		return CTL_OK;
	if (strcmp(holder.process, "pxed") == 0)
		return ctl_fail(ctl, CTL_REFUSED,
			"a boot server is already running on %s: %s. If it is the service, stop it: systemctl stop pxecluster",
			interface, holder.text);
	return ctl_fail(ctl, CTL_REFUSED,
		"%s holds a port that pxed needs on %s (UDP %d for TFTP, or TCP %d). Stop it, or choose another --interface",
		holder.text, interface, TFTP_PORT, NODE_CONF_PEER_PORT);
}
