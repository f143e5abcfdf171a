#include "node/failover/reach/reach_watch.h"

#include "node/failover/reach/reach_firewall.h"
#include "node/failover/reach/reach_peers.h"
#include "node/failover/reach/reach_serve.h"
#include "node/link/packet/packet.h"
#include "node/log/log.h"
#include "proto/base/ip.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/network.h"
#include "proto/host/address_netlink.h"
#include "proto/host/echo.h"
#include "proto/msg/msg_ip.h"
#include "proto/wire/cursor.h"
#include "proto/wire/service/fetch_probe.h"
#include "proto/wording/reach_text.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/replica/replica.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

#define FIREWALL_ROUNDS 4u   /* between two tests while all ports are open */
#define PROBED_ROUNDS   8u   /* the same, while the other nodes' probes pass */
#define LINK_ROUNDS     4u   /* between two searches for a missing interface, which are slow */
#define FRAMES_MAX      256u /* read in one round */

static_assert(FIREWALL_ROUNDS <= PROBED_ROUNDS &&
		      PROBED_ROUNDS + REACH_MISSED_CLOSED <= REACH_NOTICE_ROUNDS,
	"a closed port is found in time");

/* ---- the gateway's echo
 * A reply proves that this node's switch port passes that size. Silence proves nothing.
 * IPv4 only. The socket is open only while a size is tested. */

struct reach_echo {
	int fd;         /* -1 at the start */
	uint16_t bytes; /* of the last reply */
	uint64_t heard_ms;
};

static void reach_echo_fini(struct reach_echo *echo)
{
	if (echo->fd >= 0)
		close(echo->fd);
	*echo = (struct reach_echo){.fd = -1};
}

/* Reads replies and, unless `bytes` or `gateway_ip` is 0, sends a request. Returns the size of a
 * recent reply, or 0. */
static uint16_t reach_echo_step(struct reach_echo *echo, const char *interface, ipaddr gateway_ip,
	uint16_t bytes, uint64_t now_ms)
{
	if (gateway_ip == 0 || ip_is6(gateway_ip) || bytes <= ECHO_BYTES_MIN ||
		bytes > ECHO_BYTES_MAX) {
		reach_echo_fini(echo);
		return 0;
	}
	if (echo->fd < 0)
		echo->fd = echo_open(interface, gateway_ip);
	if (echo->fd < 0)
		return 0;
	uint16_t echoed_bytes = echo_receive(echo->fd);

	if (echoed_bytes != 0) {
		echo->bytes = echoed_bytes;
		echo->heard_ms = now_ms;
	}
	echo_send(echo->fd, bytes);
	return now_ms - echo->heard_ms < REACH_SILENT_MS ? echo->bytes : 0;
}

/* ---- the two paths to each peer
 * Beacons need no reply, so they show that a peer runs although TCP fails in either direction.
 * Replication without beacons shows that the switch blocks the nodes' EtherType. */

struct reach_sign {
	uint64_t peer;   /* 0: none */
	unsigned rounds; /* in a row */
};

/* All zero at the start. */
struct reach_paths {
	struct reach_sign only_beacons, no_beacons;
	bool is_deaf;         /* the peer of `only_beacons` receives none from this node */
	uint32_t beacon_rank; /* as in PeerStatus */
};

/* A node that starts uses one path before the other. */
#define ROUNDS_CONFIRMED 5u
/* A peer that has died has no recent beacon by the time that it is silent. */
#define RECENT_MS (3 * REACH_ROUND_MS)
_Static_assert(RECENT_MS + REACH_ROUND_MS <= REPLICA_SILENCE_MS, "beacons are read once a round");

static void note_sign(struct reach_sign *sign, uint64_t peer)
{
	if (peer != sign->peer)
		*sign = (struct reach_sign){.peer = peer};
	sign->rounds += sign->rounds < ROUNDS_CONFIRMED;
}

static uint64_t confirmed_peer(const struct reach_sign *sign)
{
	return sign->rounds == ROUNDS_CONFIRMED ? sign->peer : 0;
}

/* A node that is not fit, such as a fenced one, may be silent on purpose. */
static bool has_only_beacons(
	const struct reach_peer *peer, const struct replica_member_view *member, uint64_t now_ms)
{
	return peer->heard_ms != 0 && now_ms - peer->heard_ms < RECENT_MS &&
	       peer->said.rank < FITNESS_IMPAIRED && member->heard_ms_ago >= REPLICA_SILENCE_MS;
}

/* A split segment has a finding of its own. */
static bool has_no_beacons(
	const struct reach_peer *peer, const struct replica_member_view *member, uint64_t now_ms)
{
	return !reach_peer_is_heard(peer, now_ms) && member->is_steady &&
	       member->status.segment_weight != 0 && member->status.segment_unheard == 0;
}

/* A beacon counts only if it is clearly newer than the status, because it is read up to a round late. */
static void note_rank(struct reach_paths *paths, const struct reach_peer *peer,
	const struct replica_member_view *member, uint64_t now_ms)
{
	const uint32_t rank = peer->said.rank < FITNESS_FENCED ? peer->said.rank : FITNESS_FENCED;

	if (reach_peer_is_heard(peer, now_ms) &&
		now_ms - peer->heard_ms + 3 * REACH_ROUND_MS / 2 < member->heard_ms_ago &&
		(paths->beacon_rank == 0 || 1 + rank < paths->beacon_rank))
		paths->beacon_rank = 1 + rank;
}

/* Call it in each round. */
static void reach_paths_step(struct reach_paths *paths, const struct reach_peers *peers,
	const struct replica_view *view, uint64_t now_ms)
{
	uint64_t only_beacons = 0, no_beacons = 0;

	paths->beacon_rank = 0;
	for (unsigned i = 0; i < view->member_count; i++) {
		const struct reach_peer *peer = reach_peers_find(peers, view->member[i].id);

		if (peer != NULL)
			note_rank(paths, peer, &view->member[i], now_ms);
		if (peer != NULL && has_only_beacons(peer, &view->member[i], now_ms)) {
			only_beacons = peer->id;
			paths->is_deaf = peer->said.sent_bytes[NODE_SIZE_STANDARD] == 0;
		}
		if (peer != NULL && has_no_beacons(peer, &view->member[i], now_ms))
			no_beacons = peer->id;
	}
	note_sign(&paths->only_beacons, only_beacons);
	note_sign(&paths->no_beacons, no_beacons);
}

/* Fills unconnected_*, beacon_rank and beacons_unheard. */
static void reach_paths_fill_status(const struct reach_paths *paths, Pxe__PeerStatus *status)
{
	status->unconnected_peer = confirmed_peer(&paths->only_beacons);
	status->unconnected_is_deaf = status->unconnected_peer != 0 && paths->is_deaf;
	status->beacon_rank = paths->beacon_rank;
	status->beacons_unheard = confirmed_peer(&paths->no_beacons);
}

/* ---- the watch */

struct reach_watch {
	struct reach_watch_config config;
	uv_timer_t timer;
	uint64_t rounds;
	struct address_netlink *netlink;
	struct address_link link;
	int fd, interface_index; /* of the socket for beacons; fd is negative if there is none */
	struct reach_peers peers;
	struct reach_echo echo;
	struct reach_firewall firewall;
	struct reach_verdict verdict;
	struct reach_paths paths;
	struct reach_serve serve;
	uint64_t closed_ports, closed_ports6;
};

/* What one round knows about the cluster. */
struct round {
	const struct model *model;
	uint64_t now_ms, cluster, self;
	struct fitness fitness;
	ipaddr own_ip, gateway_ip;
};

static struct round begin_round(struct reach_watch *watch, const struct replica_view *view)
{
	struct round round = {.model = replica_model(watch->config.replica),
		.now_ms = uv_now(watch->config.loop)};
	const Pxe__Settings *settings = model_settings(round.model);
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(round.model, members, MODEL_MEMBERS_MAX), peer_count = 0;
	uint64_t peers[MODEL_MEMBERS_MAX];
	struct cursor_reader id;

	round.self = view->self;
	if (settings != NULL) {
		cursor_reader_init(&id, settings->cluster_id.data, settings->cluster_id.len);
		round.cluster = cursor_u64(&id);
	}
	for (size_t i = 0; i < count; i++)
		if (members[i]->id == view->self)
			round.own_ip =
				model_main_ip_on(round.model, members[i], watch->config.additional);
		else if (members[i]->role == PXE__MEMBER_ROLE__MEMBER_FULL)
			peers[peer_count++] = members[i]->id;
	round.fitness = replica_fitness_on(&view->member[0], watch->config.additional);
	reach_peers_set(&watch->peers, peers, peer_count);
	for (unsigned i = 0; i < view->member_count; i++)
		if (view->member[i].live && view->member[i].status.saturated)
			reach_peers_excuse(&watch->peers, view->member[i].id);
	const Pxe__Subnet *subnet =
		round.own_ip == 0 ? NULL : model_subnet_of(round.model, round.own_ip);

	round.gateway_ip = subnet == NULL ? 0 : msg_ip_get(subnet->gateway_ip);
	return round;
}

/* ---- beacons */

static void follow_link(struct reach_watch *watch)
{
	struct address_link link = {0};
	struct packet_filter filter;

	if (watch->link.index == 0 && watch->rounds % LINK_ROUNDS != 0)
		return;
	(void)address_netlink_link(watch->netlink, &link);
	watch->link = link;
	if (!link.has_mac || link.index == watch->interface_index)
		return;
	watch->interface_index = link.index;
	packet_filter_node_frames(NODE_FRAME_BEACON, &filter);
	if (watch->fd < 0)
		watch->fd = packet_open(link.index, NODE_FRAME_ETHERTYPE, &filter);
	else
		(void)packet_bind(watch->fd, link.index, NODE_FRAME_ETHERTYPE);
}

static void receive_beacons(struct reach_watch *watch, const struct round *round)
{
	uint8_t body[NODE_FRAME_BYTES];
	struct packet_frame frame;
	struct node_beacon beacon;
	bool more = watch->fd >= 0;

	for (unsigned i = 0; i < FRAMES_MAX && more; i++)
		if (packet_receive(watch->fd, body, sizeof body, &frame, &more) > 0 &&
			node_beacon_decode(body, frame.bytes, &beacon) &&
			beacon.cluster == round->cluster && beacon.to == round->self)
			reach_peers_on_beacon(&watch->peers, &beacon, frame.mac, round->now_ms);
}

static uint64_t own_conditions(const struct reach_watch *watch)
{
	const uint64_t suspect = watch->verdict.suspect;

	return CONDITION_IF(watch->closed_ports != 0, FIREWALL) |
	       CONDITION_IF(watch->closed_ports == 0 && watch->closed_ports6 != 0, FIREWALL_IP6) |
	       CONDITION_IF(suspect != 0 && suspect != watch->verdict.lost_peer, FRAMES_LOST) |
	       CONDITION_IF(reach_is_busy(watch->config.busy), PORT_IN_USE);
}

/* The small beacon for a peer that is not heard is a broadcast, which also finds a new MAC address. */
static void send_beacons(const struct reach_watch *watch, const struct round *round)
{
	uint8_t body[REACH_BYTES_MAX] = {0};
	struct node_beacon beacon = {.cluster = round->cluster,
		.from = round->self,
		.rank = (uint8_t)round->fitness.rank,
		.mtu = (uint16_t)(watch->link.mtu < REACH_BYTES_MAX ? watch->link.mtu
								    : REACH_BYTES_MAX),
		.proven_bytes = watch->verdict.proven_bytes};

	for (size_t i = 0; watch->fd >= 0 && watch->link.is_up && i < watch->peers.count; i++) {
		const struct reach_peer *peer = &watch->peers.peer[i];
		const uint8_t *to = reach_peer_is_heard(peer, round->now_ms) ? peer->mac : NULL;

		reach_peer_address(peer, round->now_ms, &beacon);
		for (beacon.size = 0; beacon.size <= NODE_SIZES; beacon.size++) {
			size_t bytes = beacon.size < NODE_SIZES ? beacon.sent_bytes[beacon.size]
								: NODE_FRAME_BYTES;

			node_beacon_encode(&beacon, body);
			if (bytes > 0)
				(void)packet_send(watch->fd, watch->interface_index,
					NODE_FRAME_ETHERTYPE, to, body, bytes);
		}
	}
}

/* ---- the tests; each returns true if its result has changed */

static bool test_frames(struct reach_watch *watch, const struct round *round)
{
	const struct reach_verdict last = watch->verdict;
	Pxe__PeerStatus status = PXE__PEER_STATUS__INIT;
	struct diag fault;

	receive_beacons(watch, round);
	uint16_t gateway_bytes = reach_echo_step(&watch->echo, watch->config.interface,
		round->gateway_ip, last.doubted_bytes, round->now_ms);

	watch->verdict =
		reach_peers_judge(&watch->peers, round->self, gateway_bytes, round->now_ms);
	reach_watch_fill_status(watch, &status);
	const Pxe__Member *self = model_member(round->model, round->self);
	const Pxe__Member *peer = model_member(round->model, watch->verdict.lost_peer);

	if (last.lost_bytes == 0 && self != NULL && peer != NULL)
		log_warn("%s: %s", watch->config.interface,
			reach_text_frames(&status, self, peer, &fault));
	return last.lost_bytes != watch->verdict.lost_bytes ||
	       last.lost_peer != watch->verdict.lost_peer || last.suspect != watch->verdict.suspect;
}

static bool test_firewall(struct reach_watch *watch, const struct round *round)
{
	const uint64_t last = watch->closed_ports, last6 = watch->closed_ports6;
	Pxe__PeerStatus status = PXE__PEER_STATUS__INIT;
	struct reach_plan plan = {0};
	struct diag fault;

	if (watch->rounds % (watch->serve.outcome.is_passing ? PROBED_ROUNDS : FIREWALL_ROUNDS) !=
			0 &&
		((last | last6) != 0 || !reach_firewall_is_waiting(&watch->firewall)))
		return false;
	if (watch->link.is_up && watch->link.has_mac && !reach_is_busy(watch->config.busy))
		plan = reach_plan_of(round->model, model_member(round->model, round->self),
			watch->config.additional, watch->config.tftp_port, watch->config.http_port);
	if (!reach_firewall_needs_table(&plan))
		firewall_rewrite_remove(&watch->firewall.rewrite);
	reach_firewall_probe(&watch->firewall, &plan, watch->link.index);
	watch->closed_ports = reach_firewall_closed(&watch->firewall, false);
	watch->closed_ports6 = reach_firewall_closed(&watch->firewall, true);
	reach_watch_fill_status(watch, &status);
	if ((watch->closed_ports & ~last) != 0 || (watch->closed_ports6 & ~last6) != 0)
		events_alarm(watch->config.events, CODE_NAME(firewall_blocks), 0,
			"the firewall on %s %s", watch->config.interface,
			reach_text_firewall(&status, &fault));
	return watch->closed_ports != last || watch->closed_ports6 != last6;
}

static bool test_service(
	struct reach_watch *watch, const struct round *round, const struct replica_view *view)
{
	const Pxe__ServeFault last = watch->serve.outcome.fault;
	const bool is_explained = own_conditions(watch) != 0 || watch->verdict.doubted_bytes != 0 ||
				  view->member[0].status.n_lossy > 0 || round->own_ip == 0 ||
				  fitness_is(round->fitness, FITNESS_SUSPENDED | FITNESS_STALLED) ||
				  FITNESS_HAS(round->fitness, NO_ADDRESS) ||
				  FITNESS_HAS(round->fitness, NO_INTERFACE);
	struct reach_scene scene = {.loop = watch->config.loop,
		.model = round->model,
		.additional = watch->config.additional,
		.link = &watch->link,
		.plan = &watch->firewall.plan};
	Pxe__PeerStatus status = PXE__PEER_STATUS__INIT;
	struct diag fault;

	if (reach_plan_is_enabled(round->model))
		reach_reports_read(round->model, view, scene.additional, &scene.reports);
	if (!reach_serve_step(&watch->serve, &scene, watch->netlink, is_explained))
		return false;
	reach_serve_fill_status(&watch->serve, &status);
	if (status.serve_fault != last && status.serve_fault != PXE__SERVE_FAULT__SERVE_FAULT_NONE)
		events_alarm(watch->config.events, CODE_NAME(node_not_serving), 0,
			"on %s, this node %s", watch->config.interface,
			reach_text_serve(&status, NULL, &fault));
	return true;
}

static void on_timer(uv_timer_t *timer)
{
	struct reach_watch *watch = timer->data;
	struct replica_view view;

	timer_grid_align(timer, on_timer);
	replica_get_view(watch->config.replica, &view);
	const struct round round = begin_round(watch, &view);
	const uint32_t beacon_rank = watch->paths.beacon_rank;

	follow_link(watch);
	bool has_changed = test_frames(watch, &round);

	reach_paths_step(&watch->paths, &watch->peers, &view, round.now_ms);
	has_changed = test_firewall(watch, &round) || has_changed;
	has_changed = test_service(watch, &round, &view) || has_changed;
	send_beacons(watch, &round);
	watch->rounds++;
	if (has_changed || watch->paths.beacon_rank != beacon_rank)
		watch->config.on_change(watch->config.ctx);
}

/* ---- for the daemon */

/* A smaller file would not show that full-size packets arrive. */
void reach_watch_on_event(struct reach_watch *watch, const Pxe__Event *event, bool has_failed_here)
{
	const unsigned family = reach_kinds_of_family(event->ip.len == IP_BYTES_MAX);

	if (has_failed_here)
		watch->serve.missed |= family;
	if (has_failed_here || event->bytes < FETCH_PROBE_HTTP_BYTES)
		return;
	if (event->kind == PXE__EVENT_KIND__EVENT_TFTP_DONE)
		watch->serve.loaded |= family & REACH_TFTP;
	else if (event->kind == PXE__EVENT_KIND__EVENT_HTTP_DONE)
		watch->serve.loaded |= family & REACH_HTTP;
}

void reach_watch_fill_status(const struct reach_watch *watch, Pxe__PeerStatus *status)
{
	status->conditions |= own_conditions(watch);
	status->lost_frame_bytes = watch->verdict.lost_bytes;
	status->lost_frame_peer = watch->verdict.lost_peer;
	status->lost_frame_suspect = watch->verdict.suspect;
	status->firewall_ports = watch->closed_ports;
	status->firewall_source =
		watch->closed_ports == 0 ? 0 : ip_v4(watch->firewall.plan.machine_ip);
	status->firewall_ports6 = watch->closed_ports6;
	status->busy_tftp_port = watch->config.busy->tftp;
	status->busy_http_port = watch->config.busy->http;
	reach_paths_fill_status(&watch->paths, status);
	reach_serve_fill_status(&watch->serve, status);
}

bool reach_watch_hears(const struct reach_watch *watch, uint64_t member)
{
	const struct reach_peer *peer = reach_peers_find(&watch->peers, member);

	return peer != NULL && uv_now(watch->config.loop) - peer->heard_ms <= 2 * REACH_ROUND_MS;
}

int reach_watch_open(const struct reach_watch_config *config, struct reach_watch **ret_watch)
{
	assert(config->loop != NULL && config->replica != NULL && config->on_change != NULL);
	struct reach_watch *watch = mem_calloc(1, sizeof *watch);
	int result = address_netlink_open(config->interface, &watch->netlink);

	if (result < 0) {
		free(watch);
		return result;
	}
	watch->config = *config;
	watch->fd = watch->echo.fd = -1;
	reach_firewall_init(&watch->firewall);
	reach_serve_init(&watch->serve);
	uv_timer_init(config->loop, &watch->timer);
	watch->timer.data = watch;
	uv_timer_start(&watch->timer, on_timer, 0, REACH_ROUND_MS);
	*ret_watch = watch;
	return 0;
}

void reach_watch_stop(struct reach_watch *watch)
{
	if (watch == NULL)
		return;
	uv_timer_stop(&watch->timer);
	reach_firewall_fini(&watch->firewall);
	firewall_rewrite_remove(&watch->firewall.rewrite);
	reach_serve_fini(&watch->serve);
}

void reach_watch_close(struct reach_watch *watch)
{
	if (watch == NULL)
		return;
	if (watch->fd >= 0)
		close(watch->fd);
	reach_echo_fini(&watch->echo);
	reach_watch_stop(watch);
	address_netlink_close(watch->netlink);
	handles_close(free, watch, &watch->timer, NULL);
}
