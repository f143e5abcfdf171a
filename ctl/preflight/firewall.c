#include "ctl/preflight/firewall.h"

#include "proto/base/array.h"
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
#define FIREWALL_PROFILE     "pxecluster" /* the files of deploy/firewall */

/* ---- the test */

static int send_test(const char *interface, int protocol, const struct firewall_flow *flow)
{
	const bool is6 = ip_is6(flow->destination);
	const enum firewall_service service = protocol == IPPROTO_UDP
						      ? (is6 ? FIREWALL_TFTP6 : FIREWALL_TFTP)
						      : (is6 ? FIREWALL_HTTP6 : FIREWALL_HTTP);
	const int index = (int)if_nametoindex(interface);

	/* The loopback interface has no other hosts. */
	if (index == 0 || ip_is_loopback(flow->destination) ||
		!ip_same_family(flow->source, flow->destination))
		return -1;
	return firewall_loop_send(flow, service, index, 0);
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

static struct firewall_flow flow_of(const struct node_conf *conf, enum port_id id, ipaddr source)
{
	const uint16_t port = port_table_number(conf, id);

	if (id == PORT_DHCP)
		return (struct firewall_flow){source, INADDR_BROADCAST, DHCP4_CLIENT_PORT, port};
	return (struct firewall_flow){
		source, conf->serve_ip, id == PORT_PXE ? port : FIREWALL_SOURCE_PORT, port};
}

unsigned firewall_closed_ports(
	const struct node_conf *conf, unsigned ports, ipaddr machine_ip, ipaddr node_ip)
{
	int fds[PORT_COUNT];
	unsigned closed = 0;

	for (enum port_id id = 0; id < PORT_COUNT; id++) {
		const struct firewall_flow flow = flow_of(
			conf, id, (PORT_BIT(id) & PORTS_OF_NODES) != 0 ? node_ip : machine_ip);

		fds[id] = (ports & PORT_BIT(id)) != 0 && flow.destination_port != 0
				  ? send_test(conf->interface, port_table[id].protocol, &flow)
				  : -1;
	}
	const uint64_t end_ms = clock_now_ms() + FIREWALL_WAIT_MS;

	for (enum port_id id = 0; id < PORT_COUNT; id++)
		if (was_dropped(fds[id], end_ms))
			closed |= PORT_BIT(id);
	return closed;
}

bool firewall_drops_udp(const char *interface, ipaddr source, ipaddr destination, uint16_t port)
{
	const struct firewall_flow flow = {source, destination, FIREWALL_SOURCE_PORT, port};
	const int fd = send_test(interface, IPPROTO_UDP, &flow);

	return was_dropped(fd, clock_now_ms() + FIREWALL_WAIT_MS);
}

/* ---- lists of ports */

/* The text around the ports of one protocol. Where it has a '%', the protocol's name is inserted. */
struct port_syntax {
	const char *start, *separator, *end, *range;
	const char *between; /* the two protocols */
	const char *udp, *tcp;
};

static void add_piece(struct strbuf *text, const char *piece, const char *protocol)
{
	for (; *piece != '\0'; piece++)
		if (*piece == '%')
			strbuf_add(text, protocol);
		else
			strbuf_add_char(text, *piece);
}

static bool has_port(const struct node_conf *conf, unsigned ports, int protocol, unsigned number)
{
	for (enum port_id id = 0; id < PORT_COUNT; id++)
		if ((ports & PORT_BIT(id)) != 0 && port_table[id].protocol == protocol &&
			port_table_number(conf, id) == number)
			return true;
	return false;
}

/* Returns false if the set has no port of that protocol. */
static bool add_protocol(const struct node_conf *conf, unsigned ports, int protocol,
	const struct port_syntax *syntax, const char *prefix, struct strbuf *text)
{
	const char *name = protocol == IPPROTO_UDP ? syntax->udp : syntax->tcp;
	bool has_any = false;

	for (unsigned number = 1; number <= UINT16_MAX; number++) {
		if (!has_port(conf, ports, protocol, number))
			continue;
		strbuf_add(text, has_any ? "" : prefix);
		add_piece(text, has_any ? syntax->separator : syntax->start, name);
		strbuf_printf(text, "%u", number);
		has_any = true;
		if (syntax->range == NULL || !has_port(conf, ports, protocol, number + 1))
			continue;
		while (has_port(conf, ports, protocol, number + 1))
			number++;
		strbuf_printf(text, "%s%u", syntax->range, number);
	}
	if (has_any)
		add_piece(text, syntax->end, name);
	return has_any;
}

static void add_ports(const struct node_conf *conf, unsigned ports,
	const struct port_syntax *syntax, struct strbuf *text)
{
	const bool has_udp = add_protocol(conf, ports, IPPROTO_UDP, syntax, "", text);

	(void)add_protocol(conf, ports, IPPROTO_TCP, syntax, has_udp ? syntax->between : "", text);
}

const char *firewall_describe(
	const struct node_conf *conf, unsigned ports, char ret_text[DIAG_TEXT_BYTES])
{
	static const struct port_syntax prose = {"% ", ", ", "", NULL, " and ", "UDP", "TCP"};
	struct strbuf text = strbuf_over(ret_text, DIAG_TEXT_BYTES);

	add_ports(conf, ports, &prose, &text);
	if ((ports & PORT_BIT(PORT_NFS)) != 0)
		strbuf_printf(&text, " (%u is NFS)", port_table[PORT_NFS].number);
	return ret_text;
}

/* ---- commands */

static bool succeeds(const char *const *words)
{
	char *output = process_query(words);

	free(output);
	return output != NULL;
}

/* `zone` is NULL for the default zone. */
static void add_firewalld(const struct node_conf *conf, unsigned ports, const char *zone,
	bool is_temporary, struct strbuf *text)
{
	static const struct port_syntax options = {
		" --add-port=", "/% --add-port=", "/%", "-", "", "udp", "tcp"};

	strbuf_printf(text, "sudo firewall-cmd%s%s%s", is_temporary ? "" : " --permanent",
		zone != NULL ? " --zone=" : "", zone != NULL ? zone : "");
	if (ports == 0)
		strbuf_add(text, " --add-service=" FIREWALL_PROFILE);
	add_ports(conf, ports, &options, text);
	if (!is_temporary)
		strbuf_add(text, " && sudo firewall-cmd --reload");
}

static void add_ufw(const struct node_conf *conf, unsigned ports, struct strbuf *text)
{
	static const struct port_syntax rules = {
		"sudo ufw allow ", ",", "/%", ":", " && ", "udp", "tcp"};

	if (ports == 0)
		strbuf_add(text, "sudo ufw allow " FIREWALL_PROFILE);
	add_ports(conf, ports, &rules, text);
}

/* The packages' profile also opens the ports that later settings need, but only by their default numbers. */
static bool suits_profile(const struct node_conf *conf, unsigned ports)
{
	for (enum port_id id = 0; id < PORT_COUNT; id++)
		if ((ports & PORT_BIT(id)) != 0 &&
			port_table_number(conf, id) != port_table[id].number)
			return false;
	return (ports & ~PORTS_OF_NODES) != 0;
}

static bool is_ufw_active(void)
{
	static const char active[] = "Status: active";
	char *status = process_query(PROCESS_WORDS("ufw", "status"));
	const bool is_active = status != NULL && strncmp(status, active, strlen(active)) == 0;

	free(status);
	return is_active;
}

/* In a container, neither program is visible, although the host may run one of them. */
void firewall_advise(const struct node_conf *conf, unsigned ports, bool is_temporary,
	char ret_text[DIAG_TEXT_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, DIAG_TEXT_BYTES);
	const bool suits = !is_temporary && suits_profile(conf, ports);

	if (succeeds(PROCESS_WORDS("firewall-cmd", "--state"))) {
		char *zone = process_query(
			PROCESS_WORDS("firewall-cmd", "--get-zone-of-interface", conf->interface));
		const bool by_name = suits && succeeds(PROCESS_WORDS("firewall-cmd", "--permanent",
						      "--info-service", FIREWALL_PROFILE));

		strbuf_add(&text, "To open them, run: ");
		add_firewalld(conf, by_name ? 0 : ports, zone, is_temporary, &text);
		free(zone);
	} else if (is_ufw_active()) {
		const bool by_name =
			suits && succeeds(PROCESS_WORDS("ufw", "app", "info", FIREWALL_PROFILE));

		strbuf_add(&text, "To open them, run: ");
		add_ufw(conf, by_name ? 0 : ports, &text);
	} else {
		strbuf_add(&text, "Admit them in its rules. For ufw, that is `");
		add_ufw(conf, ports, &text);
		strbuf_add(&text, "`, and for firewalld `");
		add_firewalld(conf, ports, NULL, is_temporary, &text);
		strbuf_add(&text, "`");
	}
}
