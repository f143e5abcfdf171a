#include "ctl/preflight/firewall.h"

#include "ctl/preflight/own_address.h"
#include "proto/base/clock.h"
#include "proto/base/strbuf.h"
#include "proto/host/firewall_loop.h"
#include "proto/host/process.h"
#include "proto/wire/dhcp/dhcp4.h"

#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FIREWALL_WAIT_MS     500u /* an admitted probe usually returns before it has been sent */
#define FIREWALL_SOURCE_PORT 7439

/* ---- the test */

static int send_test(int index, int protocol, const struct firewall_flow *flow)
{
	const bool is6 = ip_is6(flow->destination);
	const enum firewall_service service = protocol == IPPROTO_UDP
						      ? (is6 ? FIREWALL_TFTP6 : FIREWALL_TFTP)
						      : (is6 ? FIREWALL_HTTP6 : FIREWALL_HTTP);

	/* The loopback interface has no other hosts. */
	if (index == 0 || ip_is_loopback(flow->destination) ||
		!ip_same_family(flow->source, flow->destination))
		return -1;
	return firewall_loop_send(flow, service, index);
}

/* Closes the socket, which may be -1. */
static bool was_dropped(int fd, uint64_t end_ms)
{
	struct pollfd ready = {.fd = fd, .events = POLLIN};
	const uint64_t now_ms = clock_now_ms();

	if (fd < 0)
		return false;
	(void)poll(&ready, 1, now_ms < end_ms ? (int)(end_ms - now_ms) : 0);
	const bool has_returned = firewall_loop_has_returned(fd);

	close(fd);
	return !has_returned;
}

/* Returns false if no packet for this port passes the firewall on this path. The node reads the DHCPv6
 * of its own link from a packet socket. */
static bool is_filtered(const struct firewall_path *path, enum port_id id)
{
	if (id == PORT_DHCP6)
		return ip_is6(path->own_ip) && path->is_routed;
	return path->port[id] != 0 &&
	       (!ip_is6(path->own_ip) || (PORT_BIT(id) & PORTS_OF_DHCP) == 0);
}

/* These are the flows that the daemon tests (node/failover/reach/reach_plan.c). A new machine's broadcast
 * is rewritten to come from 0.0.0.0. A relay's address is not known, so a renewal stands for it. */
static struct firewall_flow flow_of(const struct firewall_path *path, enum port_id id)
{
	const uint16_t port = path->port[id];

	if (id == PORT_DHCP)
		return (struct firewall_flow){path->machine_ip,
			path->is_routed ? path->own_ip : INADDR_BROADCAST, DHCP4_CLIENT_PORT, port};
	return (struct firewall_flow){
		(PORT_BIT(id) & PORTS_OF_NODES) != 0 ? path->node_ip : path->machine_ip,
		path->own_ip, id == PORT_PXE || id == PORT_DHCP6 ? port : FIREWALL_SOURCE_PORT,
		port};
}

struct firewall_path firewall_path_of(const struct node_conf *conf)
{
	const struct own_address own = own_address_find(conf->interface, conf->serve_ip);
	const ipaddr other = own.exists ? own_address_neighbour(&own) : 0;
	struct firewall_path path = {conf->interface, conf->serve_ip, other, other, false, {0}};

	for (enum port_id id = 0; id < PORT_COUNT; id++)
		path.port[id] = port_table_number(conf, id);
	return path;
}

/* A table for rewriting that exists already belongs to the daemon, and stays. */
unsigned firewall_closed_ports(const struct firewall_path *path, unsigned ports)
{
	const int index = (int)if_nametoindex(path->interface);
	struct firewall_rewrite rewrite = {0};
	int fds[PORT_COUNT];
	unsigned closed = 0;

	for (enum port_id id = 0; id < PORT_COUNT; id++) {
		const struct firewall_flow flow = flow_of(path, id);

		fds[id] = -1;
		if ((ports & PORT_BIT(id)) == 0 || !is_filtered(path, id))
			continue;
		if (firewall_rewrite_applies(&flow) && !firewall_rewrite_exists())
			(void)firewall_rewrite_ensure(&rewrite);
		fds[id] = send_test(index, port_table[id].protocol, &flow);
	}
	const uint64_t end_ms = clock_now_ms() + FIREWALL_WAIT_MS;

	for (enum port_id id = 0; id < PORT_COUNT; id++)
		if (was_dropped(fds[id], end_ms))
			closed |= PORT_BIT(id);
	if (rewrite.is_made)
		firewall_rewrite_remove(&rewrite);
	return closed;
}

bool firewall_drops_udp(const char *interface, ipaddr source, ipaddr destination, uint16_t port)
{
	const struct firewall_path path = {interface, destination, source, .port[PORT_TFTP] = port};

	return firewall_closed_ports(&path, PORT_BIT(PORT_TFTP)) != 0;
}

/* ---- lists of ports */

/* The text around the ports of one protocol. A '%' stands for the protocol, and a '@' for the interface. */
struct port_syntax {
	const char *start, *separator, *end, *range;
	const char *between; /* the two protocols */
	const char *udp, *tcp;
};

static void add_piece(const struct firewall_path *path, struct strbuf *text, const char *piece,
	const char *protocol)
{
	for (; *piece != '\0'; piece++)
		if (*piece == '%' || *piece == '@')
			strbuf_add(text, *piece == '%' ? protocol : path->interface);
		else
			strbuf_add_char(text, *piece);
}

static bool has_port(
	const struct firewall_path *path, unsigned ports, int protocol, unsigned number)
{
	for (enum port_id id = 0; id < PORT_COUNT; id++)
		if ((ports & PORT_BIT(id)) != 0 && port_table[id].protocol == protocol &&
			path->port[id] == number)
			return true;
	return false;
}

/* Returns false if the set has no port of that protocol. */
static bool add_protocol(const struct firewall_path *path, unsigned ports, int protocol,
	const struct port_syntax *syntax, const char *prefix, struct strbuf *text)
{
	const char *name = protocol == IPPROTO_UDP ? syntax->udp : syntax->tcp;
	bool has_any = false;

	for (unsigned number = 1; number <= UINT16_MAX; number++) {
		if (!has_port(path, ports, protocol, number))
			continue;
		strbuf_add(text, has_any ? "" : prefix);
		add_piece(path, text, has_any ? syntax->separator : syntax->start, name);
		strbuf_printf(text, "%u", number);
		has_any = true;
		if (syntax->range == NULL || !has_port(path, ports, protocol, number + 1))
			continue;
		while (has_port(path, ports, protocol, number + 1))
			number++;
		strbuf_printf(text, "%s%u", syntax->range, number);
	}
	if (has_any)
		add_piece(path, text, syntax->end, name);
	return has_any;
}

static void add_ports(const struct firewall_path *path, unsigned ports,
	const struct port_syntax *syntax, struct strbuf *text)
{
	const bool has_udp = add_protocol(path, ports, IPPROTO_UDP, syntax, "", text);

	(void)add_protocol(path, ports, IPPROTO_TCP, syntax, has_udp ? syntax->between : "", text);
}

const char *firewall_describe(
	const struct firewall_path *path, unsigned ports, char ret_text[DIAG_TEXT_BYTES])
{
	static const struct port_syntax prose = {"% ", ", ", "", NULL, " and ", "UDP", "TCP"};
	struct strbuf text = strbuf_over(ret_text, DIAG_TEXT_BYTES);

	add_ports(path, ports, &prose, &text);
	if ((ports & PORT_BIT(PORT_NFS)) != 0)
		strbuf_printf(&text, " (%u is NFS)", port_table[PORT_NFS].number);
	return ret_text;
}

/* ---- commands */

/* The commands name ports instead of the packages' profile, so that they open nothing else, and so that
 * the rules do not depend on an installed file. `zone` is NULL for the default zone. */
static void add_firewalld(const struct firewall_path *path, unsigned ports, const char *zone,
	bool is_temporary, struct strbuf *text)
{
	static const struct port_syntax options = {
		" --add-port=", "/% --add-port=", "/%", "-", "", "udp", "tcp"};

	strbuf_printf(text, "sudo firewall-cmd%s%s%s", is_temporary ? "" : " --permanent",
		zone != NULL ? " --zone=" : "", zone != NULL ? zone : "");
	add_ports(path, ports, &options, text);
	if (!is_temporary)
		strbuf_add(text, " && sudo firewall-cmd --reload");
}

/* firewalld has no rules for one interface. */
static bool has_own_zone(const char *interface, const char *zone)
{
	char *members = zone == NULL ? NULL
				     : process_query(PROCESS_WORDS("firewall-cmd", "--zone", zone,
					       "--list-interfaces"));
	const bool is_alone = members != NULL && strcmp(members, interface) == 0;

	free(members);
	return is_alone;
}

static bool starts_output(const char *const *words, const char *start)
{
	char *output = process_query(words);
	const bool is_so = output != NULL && strncmp(output, start, strlen(start)) == 0;

	free(output);
	return is_so;
}

/* In a container, neither program is visible, although the host may run one of them. */
void firewall_advise(const struct firewall_path *path, unsigned ports, bool is_temporary,
	char ret_text[DIAG_TEXT_BYTES])
{
	static const struct port_syntax ufw = {
		"sudo ufw allow in on @ to any port ", ",", " proto %", ":", " && ", "udp", "tcp"};
	struct strbuf text = strbuf_over(ret_text, DIAG_TEXT_BYTES);

	if (starts_output(PROCESS_WORDS("firewall-cmd", "--state"), "running")) {
		char *zone = process_query(
			PROCESS_WORDS("firewall-cmd", "--get-zone-of-interface", path->interface));

		if (has_own_zone(path->interface, zone))
			strbuf_add(&text, "To open them, run: ");
		else
			strbuf_printf(&text,
				"If a public interface is in the same zone, first move %s to another. To open them in the whole zone, run: ",
				path->interface);
		add_firewalld(path, ports, zone, is_temporary, &text);
		free(zone);
	} else if (starts_output(PROCESS_WORDS("ufw", "status"), "Status: active")) {
		strbuf_add(&text, "To open them, run: ");
		add_ports(path, ports, &ufw, &text);
	} else {
		strbuf_add(&text, "Admit them in its rules. For ufw, that is `");
		add_ports(path, ports, &ufw, &text);
		strbuf_add(&text, "`, and for firewalld `");
		add_firewalld(path, ports, NULL, is_temporary, &text);
		strbuf_add(&text, "`");
	}
}
