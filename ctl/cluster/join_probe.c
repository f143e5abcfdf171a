#include "ctl/cluster/join_probe.h"

#include "ctl/cli/ctl.h"
#include "ctl/cluster/node_interface.h"
#include "ctl/object/neighbour_ask.h"
#include "ctl/preflight/firewall.h"
#include "proto/base/ip_port.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/doctor.h"
#include "proto/host/tcp_probe.h"
#include "proto/msg/admin.pb-c.h"
#include "proto/msg/msg_ip.h"
#include "proto/wire/packet/neighbour.h"
#include "proto/wording/server_names.h"

#include <errno.h>
#include <string.h>

#define JOIN_PORTS_WAIT_MS 4000u /* TCP has sent its SYN three times by then */

/* Ports of nodes. After probe_all(), only those that could not be reached are left. */
struct node_ports {
	struct tcp_probe_target target[TCP_PROBE_MAX];
	const Pxe__Member *member[TCP_PROBE_MAX];
	bool is_peer[TCP_PROBE_MAX]; /* the port is for replication; else for images */
	size_t count;
	bool reaches_a_peer;
};

static void add_port(struct node_ports *ports, const Pxe__Member *member, bool is_peer)
{
	struct tcp_probe_target target = {
		msg_ip_get(member->serve_ip), (uint16_t)member->http_port};

	if (ports->count == TCP_PROBE_MAX ||
		(is_peer && !ip_port_parse(member->peer_address, &target.ip, &target.port)) ||
		target.ip == 0 || target.port == 0)
		return;
	ports->target[ports->count] = target;
	ports->member[ports->count] = member;
	ports->is_peer[ports->count++] = is_peer;
}

/* Returns true if replication is impossible with every node of the list. */
static bool probe_all(struct node_ports *ports)
{
	while (ports->count > 0) {
		const int found = tcp_probe(ports->target, ports->count, JOIN_PORTS_WAIT_MS);

		if (found == -ETIMEDOUT)
			return !ports->reaches_a_peer;
		if (found < 0) {
			ports->count = 0; /* nothing is known about the others */
			break;
		}
		ports->reaches_a_peer |= ports->is_peer[found];
		ports->count--;
		ports->target[found] = ports->target[ports->count];
		ports->member[found] = ports->member[ports->count];
		ports->is_peer[found] = ports->is_peer[ports->count];
	}
	return false;
}

static void describe(const struct node_ports *ports, struct strbuf *text)
{
	strbuf_add(text, "this host cannot connect to");
	for (size_t i = 0; i < ports->count; i++) {
		const Pxe__Member *member = ports->member[i];
		const char *server = member->server != NULL ? member->server->host_name : "";

		if (!server_names_differ(member->name, server))
			server = "";
		strbuf_printf(text, "\n  TCP port %u (%s) of node %.63s at %s%s%.64s",
			ports->target[i].port, ports->is_peer[i] ? "replication" : "images",
			member->name, TEXT_IP(ports->target[i].ip),
			server[0] != '\0' ? ", host name " : "", server);
	}
	strbuf_add(text, "\n  " JOIN_PORTS_ADVICE);
}

int join_ports_check(const struct ctl *ctl, const Pxe__JoinReply *survey, bool copies_images)
{
	struct node_ports ports = {.count = 0};
	char buffer[NODE_OBSTACLE_BYTES];
	struct strbuf text = strbuf_over(buffer, sizeof buffer);

	for (size_t i = 0; i < survey->n_members; i++) {
		add_port(&ports, survey->members[i], true);
		if (copies_images && survey->members[i]->role == PXE__MEMBER_ROLE__MEMBER_FULL)
			add_port(&ports, survey->members[i], false);
	}
	bool is_cut_off = probe_all(&ports);

	/* Only the leader sends the state. */
	for (size_t i = 0; i < ports.count; i++)
		is_cut_off |= ports.is_peer[i] && ports.member[i]->id == survey->leader;
	describe(&ports, &text);
	if (is_cut_off)
		return ctl_fail_as(ctl, CTL_UNREACHABLE, CODE(port_unreachable),
			"cannot join: %s\n  Then repeat this command; the token was not used.",
			buffer);
	if (ports.count > 0)
		ctl_warn(ctl, NULL, CODE(port_unreachable), "%s", buffer);
	return CTL_OK;
}

static bool blocks_all_nodes(const struct node_conf *conf, const struct node_ports *ports)
{
	struct firewall_path path = firewall_path_of(conf);

	for (size_t i = 0; i < ports->count; i++) {
		path.node_ip = ports->target[i].ip;
		if (node_interface_towards(path.node_ip) != conf->serve_ip ||
			firewall_closed_ports(&path, PORT_BIT(PORT_PEER)) == 0)
			return false;
	}
	return ports->count > 0;
}

/* start.yaml lists the nodes until the state has arrived. */
bool join_ports_find_obstacle(
	const char *directory, const struct node_conf *conf, char ret_text[NODE_OBSTACLE_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, NODE_OBSTACLE_BYTES);
	struct node_ports ports = {.count = 0};
	struct node_start start;
	char error[NODE_CONF_ERROR_BYTES];

	if (node_start_load(directory, &start, error, sizeof error) != 0)
		return false;
	for (size_t i = 0; i < start.member_count; i++)
		if (start.members[i]->id != conf->id)
			add_port(&ports, start.members[i], true);
	bool is_blocked = blocks_all_nodes(conf, &ports);

	if (is_blocked)
		strbuf_printf(&text,
			"the firewall of this host (%s) blocks TCP port %u, to which the other nodes "
			"connect. The warning above has the command that opens it",
			TEXT_IP(conf->serve_ip), port_table_number(conf, PORT_PEER));
	else
		is_blocked = probe_all(&ports);
	if (text.bytes == 0 && ports.count > 0)
		describe(&ports, &text);
	node_start_fini(&start);
	return is_blocked;
}

/* ---- the segment */

#define SEGMENT_QUICK_MS    60u
#define SEGMENT_THOROUGH_MS 1800u

/* 1 if a node answers from its boot interface, 0 if none does, or negative errno. An answer from
 * another hardware address is that of a router with proxy ARP, or of another interface. */
static int find_neighbour(const char *interface, const Pxe__JoinReply *survey, unsigned wait_ms)
{
	size_t count =
		survey->n_neighbours < NEIGHBOUR_ASK_MAX ? survey->n_neighbours : NEIGHBOUR_ASK_MAX;
	struct neighbour_answer answers[NEIGHBOUR_ASK_MAX];
	ipaddr ips[NEIGHBOUR_ASK_MAX];

	for (size_t i = 0; i < count; i++)
		ips[i] = msg_ip_get(survey->neighbours[i]->ip);
	int answered = neighbour_ask(interface, ips, count, wait_ms, answers);

	for (int a = 0; a < answered; a++) {
		for (size_t i = 0; i < count; i++) {
			const ProtobufCBinaryData *mac = &survey->neighbours[i]->mac;
			if (answers[a].ip == ips[i] && mac->len == sizeof answers[a].mac &&
				memcmp(mac->data, answers[a].mac, mac->len) == 0)
				return 1;
		}
	}
	return answered < 0 ? answered : 0;
}

int join_segment_check(const struct ctl *ctl, const char *interface, const Pxe__JoinReply *survey)
{
	if (survey->n_neighbours == 0)
		return CTL_OK;
	int found = find_neighbour(interface, survey, SEGMENT_QUICK_MS);

	if (found == 0)
		found = find_neighbour(interface, survey, SEGMENT_THOROUGH_MS);
	if (found < 0) {
		ctl_hint(ctl, "cannot check that %s is on the segment of the other nodes: %s",
			interface, strerror(-found));
	}
	if (found != 0)
		return CTL_OK;
	ipaddr first = msg_ip_get(survey->neighbours[0]->ip);

	return ctl_fail(ctl, CTL_REFUSED,
		"%s is not on the segment of the serving nodes: %s (%s) does not answer %s "
		"there. This host has not joined, and the token was not used.\n  Name the boot "
		"interface with --interface, or check its cable and VLAN.\n  A witness may be on "
		"any segment: pxectl cluster token create --witness\n  %s",
		interface, survey->neighbours[0]->name, TEXT_IP(first), neighbour_protocol(first),
		survey->has_service
			? "Machines could not reach the cluster's service addresses on this node. A "
			  "server in another network, behind DHCP relays, joins with --other-segment."
			: "If DHCP relays forward requests to every node, join with --other-segment.");
}
