#include "ctl/serve/create_plan.h"

#include "ctl/client/client.h"
#include "ctl/object/edit.h"
#include "ctl/object/neighbour_ask.h"
#include "ctl/serve/serve_menu.h"
#include "ctl/serve/serve_network.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/host/tcp_probe.h"
#include "proto/msg/msg_ip.h"
#include "proto/value/edit_message.h"

#include <arpa/inet.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CREATE_NODES_MAX    15
#define CREATE_JOIN_WAIT_MS 1000u
#define CREATE_STATUS_MS    5000u
#define CREATE_BLOCK_FORM   "10.20.0.200-10.20.0.250"
#define CREATE_HOW_TO_JOIN                                                                         \
	"run `pxectl cluster token create` on one of its nodes, and `pxectl cluster join TOKEN` here"

/* ---- the block */

/* The block is never guessed: a probe finds neither a device that is off nor a router's range. */
static int read_block(const struct ctl *ctl, const struct invocation *in, struct create_plan *plan)
{
	const char *text = command_text(in, "addresses");
	char line[128];

	if (text == NULL && isatty(STDIN_FILENO)) {
		fputs("The cluster needs a block of addresses in the machines' network that no device uses and no\n"
		      "other DHCP server assigns, such as " CREATE_BLOCK_FORM ".\nAddresses: ",
			ctl->err);
		fflush(ctl->err);
		text = fgets(line, sizeof line, stdin);
		if (text != NULL)
			line[strcspn(line, "\n")] = '\0';
	}
	if (text == NULL)
		return ctl_fail_field(ctl, "addresses", CTL_USAGE,
			"name a block of addresses that no device uses and no other DHCP server assigns, "
			"such as --addresses " CREATE_BLOCK_FORM);
	if (edit_range(text, &plan->first, &plan->last) != 0 || plan->first == 0)
		return ctl_fail_field(ctl, "addresses", CTL_USAGE,
			"--addresses '%s': write the first and the last address, such as " CREATE_BLOCK_FORM,
			text);
	if (ip_is6(plan->first))
		return ctl_fail_field(ctl, "addresses", CTL_USAGE,
			"--addresses must be IPv4; you can add IPv6 afterwards. On a network without IPv4, use: "
			"pxectl cluster init --name NAME --interface IF --service ADDRESS,...");
	return CTL_OK;
}

static bool is_in_block(const struct create_plan *plan, ipaddr ip)
{
	return ip >= plan->first && ip <= plan->last;
}

static int check_block(const struct ctl *ctl, const struct create_plan *plan)
{
	const struct serve_network *network = &plan->network;
	const struct {
		ipaddr ip;
		const char *what;
	} used[] = {{network->ip, "this host's address"}, {plan->gateway, "the gateway"},
		{ip_network(network->ip, network->prefix), "the network's own address"},
		{ip_last(network->ip, network->prefix), "the broadcast address"},
		{plan->dns[0], "a DNS server"}, {plan->dns[1], "a DNS server"},
		{plan->dns[2], "a DNS server"},
		{network->offered_ip, "which the other DHCP server has just offered"}};

	for (size_t i = 0; i < ARRAY_COUNT(used); i++)
		if (is_in_block(plan, used[i].ip))
			return ctl_fail_field(ctl, "addresses", CTL_USAGE,
				"--addresses contains %s, %s; choose a block that nothing else uses or assigns",
				TEXT_IP(used[i].ip), used[i].what);
	return CTL_OK;
}

static int check_block_size(const struct ctl *ctl, const struct create_plan *plan)
{
	const unsigned size = ip_v4(plan->last - plan->first) + 1;

	if (size >= plan->nodes + !plan->is_proxy)
		return CTL_OK;
	return ctl_fail_field(ctl, "addresses", CTL_USAGE,
		"--addresses is too small: it has %u, and the cluster needs %u for its nodes%s",
		size, plan->nodes, plan->is_proxy ? "" : " and more for the machines");
}

static int probe_block(const struct ctl *ctl, const struct create_plan *plan)
{
	struct neighbour_answer answers[NEIGHBOUR_ASK_MAX];
	ipaddr ips[CREATE_NODES_MAX];

	for (unsigned i = 0; i < plan->nodes; i++)
		ips[i] = plan->first + i;
	const int count = neighbour_ask_twice(plan->network.interface, ips, plan->nodes, answers);

	if (count < 0)
		return ctl_fail(ctl, CTL_REFUSED, "cannot send an ARP probe on %s: %s",
			plan->network.interface, strerror(-count));
	if (count > 0)
		return ctl_fail_field(ctl, "addresses", CTL_CONFLICT,
			"%s is in use by %s; choose another block.\n  If you have already created the cluster, " CREATE_HOW_TO_JOIN,
			TEXT_IP(answers[0].ip), TEXT_MAC(answers[0].mac));
	return CTL_OK;
}

/* ---- the gateway and the DNS servers */

static bool is_on_segment(const struct serve_network *network, ipaddr ip)
{
	return ip_in(ip, ip_network(network->ip, network->prefix), network->prefix);
}

/* Returns the router of this host's best default route into the machines' network, or 0. */
static ipaddr detect_gateway(const struct serve_network *network)
{
	FILE *routes = fopen("/proc/net/route", "re");
	char line[256], router[9], metric[11], mask[9];
	unsigned long best = ULONG_MAX;
	ipaddr gateway = 0;

	if (routes == NULL)
		return 0;
	while (fgets(line, sizeof line, routes) != NULL) {
		if (sscanf(line, "%*s %*s %8s %*s %*s %*s %10s %8s", router, metric, mask) != 3 ||
			strcmp(mask, "00000000") != 0)
			continue;
		const ipaddr ip = ntohl((uint32_t)strtoul(router, NULL, 16));

		if (is_on_segment(network, ip) && strtoul(metric, NULL, 10) < best) {
			best = strtoul(metric, NULL, 10);
			gateway = ip;
		}
	}
	fclose(routes);
	return gateway;
}

/* Machines can use neither this host's local resolver nor, without a gateway, a remote one. */
static void detect_dns(const char *path, struct create_plan *plan)
{
	FILE *file = fopen(path, "re");
	char line[512], word[64];
	uint32_t ip;

	if (file == NULL)
		return;
	while (plan->dns_count < CREATE_DNS_MAX && fgets(line, sizeof line, file) != NULL)
		if (sscanf(line, "nameserver %63s", word) == 1 && text_ip4_parse(word, &ip) == 0 &&
			ip != 0 && !ip_is_loopback(ip) && !ip_is_link_local(ip) &&
			ip != plan->dns[0] && ip != plan->dns[1] &&
			(plan->gateway != 0 || is_on_segment(&plan->network, ip)))
			plan->dns[plan->dns_count++] = ip;
	fclose(file);
}

static int choose_gateway(const struct ctl *ctl, const char *text, struct create_plan *plan)
{
	const struct serve_network *network = &plan->network;

	if (text == NULL)
		plan->gateway = detect_gateway(network);
	else if (strcmp(text, "none") != 0 && (text_ip_parse(text, &plan->gateway) != 0 ||
						      !is_on_segment(network, plan->gateway)))
		return ctl_fail_field(ctl, "gateway", CTL_USAGE,
			"--gateway '%s': write an address in %s, or none", text,
			TEXT_CIDR(ip_network(network->ip, network->prefix), network->prefix));
	return CTL_OK;
}

static int choose_dns(const struct ctl *ctl, const char *text, struct create_plan *plan)
{
	const char *rest = text;
	ipaddr ip;

	if (text == NULL) {
		detect_dns("/etc/resolv.conf", plan);
		if (plan->dns_count == 0)
			detect_dns("/run/systemd/resolve/resolv.conf", plan);
		return CTL_OK;
	}
	for (int more; strcmp(text, "none") != 0 && (more = edit_next_ip(&rest, &ip)) != 0;) {
		if (more < 0 || ip_is6(ip) || plan->dns_count == CREATE_DNS_MAX)
			return ctl_fail_field(ctl, "dns", CTL_USAGE,
				"--dns '%s': write up to %d IPv4 addresses with commas, or none",
				text, CREATE_DNS_MAX);
		plan->dns[plan->dns_count++] = ip;
	}
	return CTL_OK;
}

/* ---- the DHCP mode */

static int check_other_server(const struct ctl *ctl, const struct create_plan *plan, bool is_chosen)
{
	const struct serve_network *network = &plan->network;
	const struct tcp_probe_target join = {network->other_ip, NODE_CONF_JOIN_PORT};

	if (!is_chosen && join.ip != network->ip && tcp_probe(&join, 1, CREATE_JOIN_WAIT_MS) == 0)
		return ctl_fail(ctl, CTL_CONFLICT,
			"the DHCP server %s listens on port %d, as a pxecluster node does.\n  To join that cluster, " CREATE_HOW_TO_JOIN
			".\n  If it is another program, add --dhcp proxy",
			TEXT_IP(join.ip), NODE_CONF_JOIN_PORT);
	if (!plan->is_proxy)
		return ctl_fail_field(ctl, "dhcp", CTL_CONFLICT,
			"%s already assigns addresses on %s. Stop it first, or leave out --dhcp to work beside it",
			network->other_server, network->interface);
	if (!is_chosen && !is_on_segment(network, network->offered_ip))
		return ctl_fail(ctl, CTL_CONFLICT,
			"the DHCP server %s offered %s, which is outside the network of --addresses. Choose a "
			"block in the machines' network, or add --dhcp proxy if a router connects the two",
			network->other_server, TEXT_IP(network->offered_ip));
	return check_block(ctl, plan);
}

/* The node of an interrupted run may already answer DHCP, from the block that it was given then. */
static ipaddr resumed_server_ip(struct ctl *ctl, const struct create_plan *plan)
{
	const Pxe__Status *status;

	if (client_try_status(ctl, NULL, CREATE_STATUS_MS, &status) == CTL_OK &&
		status->n_service > 0)
		return msg_ip_get(status->server_ip);
	return plan->first;
}

static int choose_dhcp(struct ctl *ctl, const char *mode, bool is_resumed, struct create_plan *plan)
{
	struct serve_network *network = &plan->network;

	if (mode != NULL && strcmp(mode, "on") != 0 && strcmp(mode, "proxy") != 0)
		return ctl_fail_field(
			ctl, "dhcp", CTL_USAGE, "--dhcp '%s': write on or proxy", mode);
	if (!network->has_link)
		return ctl_fail(ctl, CTL_REFUSED,
			"%s has no link, so other DHCP servers cannot be detected; connect it first",
			network->interface);
	network->own_server_ip = is_resumed ? resumed_server_ip(ctl, plan) : 0;
	const int result = serve_network_probe(ctl, network);

	if (result != CTL_OK)
		return result;
	plan->is_proxy = mode != NULL ? strcmp(mode, "proxy") == 0 : network->offered_ip != 0;
	if (network->offered_ip != 0)
		return check_other_server(ctl, plan, mode != NULL);
	if (!plan->is_proxy && !is_resumed && network->port_holder[0] != '\0')
		return ctl_fail(ctl, CTL_CONFLICT,
			"%s holds the DHCP port of %s, but offered no address there. Stop it, or bind it to its "
			"own interface (dnsmasq: bind-interfaces)",
			network->port_holder, network->interface);
	return CTL_OK;
}

int create_plan_make(struct ctl *ctl, const struct invocation *in, const struct node_conf *resumed,
	struct create_plan *ret_plan)
{
	const char *name = command_text(in, "name");
	struct create_plan plan = {
		.name = name != NULL ? name : "pxe", .has_menu = in->arg_count > 0};
	uint64_t nodes = 3;
	int result = command_number(ctl, in, "nodes", CREATE_NODES_MAX, &nodes);

	plan.nodes = (unsigned)nodes;
	if (result == CTL_OK)
		result = edit_check_name(ctl, "cluster", plan.name);
	if (result == CTL_OK)
		result = read_block(ctl, in, &plan);
	if (result == CTL_OK)
		result = serve_network_choose_for_block(
			ctl, in, resumed, plan.first, plan.last, &plan.network);
	if (result == CTL_OK && resumed == NULL)
		result = serve_ports_claim(ctl, &plan.network);
	if (result == CTL_OK)
		result = choose_gateway(ctl, command_text(in, "gateway"), &plan);
	if (result == CTL_OK)
		result = choose_dns(ctl, command_text(in, "dns"), &plan);
	if (result == CTL_OK)
		result = check_block(ctl, &plan);
	if (result == CTL_OK)
		result = choose_dhcp(ctl, command_text(in, "dhcp"), resumed != NULL, &plan);
	if (result == CTL_OK)
		result = check_block_size(ctl, &plan);
	if (result == CTL_OK)
		result = probe_block(ctl, &plan);
	if (result == CTL_OK)
		*ret_plan = plan;
	return result;
}

/* ---- texts */

static void add_dns_list(const struct create_plan *plan, struct strbuf *out)
{
	for (size_t i = 0; i < plan->dns_count; i++)
		strbuf_printf(out, "%s%s", i > 0 ? ", " : "", TEXT_IP(plan->dns[i]));
}

char *create_plan_summary(const struct create_plan *plan, const struct invocation *in)
{
	const struct serve_network *network = &plan->network;
	const ipaddr pool = plan->first + plan->nodes;
	struct strbuf out = {0};

	strbuf_printf(&out, "interface  %s, %s, gateway %s, DNS %s", network->interface,
		TEXT_CIDR(network->ip, network->prefix),
		plan->gateway != 0 ? TEXT_IP(plan->gateway) : "none",
		plan->dns_count == 0 ? "none" : "");
	add_dns_list(plan, &out);
	if (!plan->is_proxy)
		strbuf_add(&out,
			"\nDHCP       no other server answers, so the cluster assigns addresses\n");
	else if (network->offered_ip != 0)
		strbuf_printf(&out,
			"\nDHCP       %s assigns addresses, so the cluster adds only boot information (proxy mode)\n",
			network->other_server);
	else
		strbuf_add(&out,
			"\nDHCP       proxy mode, but no other server has answered; machines need one to boot\n");
	if (plan->nodes == 1)
		strbuf_printf(&out, "failover   none with one node; its service address is %s\n",
			TEXT_IP(plan->first));
	else
		strbuf_printf(&out,
			"failover   %s to %s, one service address for each of %u nodes\n"
			"           a boot from your own GRUB tree also needs service-mac=yes to survive its node\n",
			TEXT_IP(plan->first), TEXT_IP(pool - 1), plan->nodes);
	if (plan->is_proxy)
		strbuf_add(&out,
			"machines   get their addresses from the other server, which must not assign those above\n");
	else
		strbuf_printf(&out, "machines   %s to %s\n", TEXT_IP(pool), TEXT_IP(plan->last));
	if (plan->is_proxy && pool <= plan->last)
		strbuf_printf(&out, "pool       %s to %s, unused until you set dhcp=on\n",
			TEXT_IP(pool), TEXT_IP(plan->last));
	strbuf_add(&out, plan->has_menu ? "boot       a menu with "
					: "boot       nothing, until you add a profile");
	for (size_t i = 0; i < in->arg_count; i++)
		strbuf_printf(&out, "%s%s", i > 0 ? ", " : "", in->args[i]);
	if (plan->has_menu)
		strbuf_add(
			&out, "; after " SERVE_MENU_TIMEOUT " the local disk. Nothing is erased.");
	return strbuf_take(&out);
}

char *create_plan_site(const struct create_plan *plan)
{
	const struct serve_network *network = &plan->network;
	struct strbuf out = {0};

	strbuf_printf(&out,
		"# Written by pxectl cluster create. After an edit, run pxectl diff -f FILE and pxectl apply -f FILE.\n"
		"version: 1\nname: cluster-create\ncluster:\n  dhcp: %s\n  service_ip: [",
		plan->is_proxy ? "proxy" : "on");
	for (unsigned i = 0; i < plan->nodes; i++)
		strbuf_printf(&out, "%s%s", i > 0 ? ", " : "", TEXT_IP(plan->first + i));
	strbuf_add(&out, "]\n");
	if (plan->has_menu)
		strbuf_add(&out, "  boot: menu\n  menu_timeout: " SERVE_MENU_TIMEOUT "\n");
	strbuf_printf(&out, "subnets:\n  - name: \"%s\"\n    cidr: %s\n", plan->name,
		TEXT_CIDR(ip_network(network->ip, network->prefix), network->prefix));
	if (plan->gateway != 0)
		strbuf_printf(&out, "    gateway: %s\n", TEXT_IP(plan->gateway));
	if (plan->dns_count > 0) {
		strbuf_add(&out, "    dns: [");
		add_dns_list(plan, &out);
		strbuf_add(&out, "]\n");
	}
	if (plan->first + plan->nodes <= plan->last)
		strbuf_printf(&out, "    pools:\n      - name: \"%s\"\n        range: %s-%s\n",
			plan->name, TEXT_IP(plan->first + plan->nodes), TEXT_IP(plan->last));
	return strbuf_take(&out);
}
