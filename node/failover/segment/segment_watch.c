#include "node/failover/segment/segment_watch.h"

#include "node/failover/segment/segment_file.h"
#include "node/failover/segment/segment_ip6.h"
#include "node/failover/segment/segment_probe.h"
#include "node/failover/segment/segment_publish.h"
#include "node/failover/segment/segment_subnet.h"
#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define SEGMENT_TICK_MS         100u
#define SEGMENT_NO_INTERFACE_MS 1000u /* looking for a missing interface is slow */
#define SEGMENT_SCAN_MS         2000u /* between two listings of the host's addresses */
#define SEGMENT_SCANS_LACKING   2u    /* in a row; a network manager may be adding it again */

/* What the host's addresses show, for these service addresses and this own address. */
struct segment_scan {
	ipaddr near_ip[MODEL_SERVICE_MAX]; /* segment_marks.near_ip */
	ipaddr own_ip;
	bool is_additional, has_own_ip;
	unsigned own_prefix_bits;
	uint32_t evidence; /* SEGMENT_ON_LINK for each slot */
};

struct segment_watch {
	struct segment_watch_config config;
	uv_timer_t timer;
	struct address_netlink *netlink;
	struct address_link link;
	uint64_t link_due_ms;
	struct segment_scan scan;
	uint64_t scan_due_ms;
	unsigned scans_lacking;
	struct segment_probe probe;
	struct segment_memory memory;
	struct segment_report report;
	uint64_t conditions;
	struct segment_ip6 ip6;
	struct segment_publish *publish; /* NULL on an additional interface */
	uint32_t ip6_slots;              /* of the IPv6 service addresses */
};

/* One decision in the making. */
struct segment_round {
	const struct model *model;
	const char *additional;
	ipaddr own_ip; /* 0: the member record of this node has none */
	struct segment_input input;
	ipaddr peer_ip[MODEL_MEMBERS_MAX]; /* as input.peer; 0: it is not probed */
	ipaddr near_ip[MODEL_SERVICE_MAX], gateway_ip[MODEL_SERVICE_MAX];
	uint32_t ip6_slots;
	struct segment_host host[SEGMENT_PROBE_HOSTS_MAX];
	size_t host_count;
};

/* ---- this host */

static void read_link(struct segment_watch *watch, uint64_t now_ms)
{
	struct address_link link = {0};

	if (now_ms < watch->link_due_ms)
		return;
	if (address_netlink_link(watch->netlink, &link) < 0)
		watch->link_due_ms = now_ms + SEGMENT_NO_INTERFACE_MS;
	watch->link = link;
}

static void on_address(void *ctx, const struct address_found *found)
{
	struct segment_scan *scan = ctx;

	/* Linux answers ARP for the addresses of all interfaces, but not neighbour solicitations. */
	if (found->ip == scan->own_ip &&
		(found->is_here || (!ip_is6(found->ip) && !scan->is_additional)) &&
		!found->is_tentative) {
		scan->has_own_ip = true;
		scan->own_prefix_bits = found->prefix_bits;
	}
	if (!found->is_here || found->prefix_bits == 0 || found->prefix_bits >= ip_bits(found->ip))
		return;
	for (unsigned slot = 0; slot < MODEL_SERVICE_MAX; slot++) {
		ipaddr ip = scan->near_ip[slot];
		if (ip != 0 &&
			ip_in(ip, ip_network(found->ip, found->prefix_bits), found->prefix_bits))
			scan->evidence |= (uint32_t)SEGMENT_ON_LINK << slot * SEGMENT_EVIDENCE_BITS;
	}
}

static void scan_addresses(struct segment_watch *watch, const struct segment_round *round)
{
	struct segment_scan scan = {
		.own_ip = round->own_ip, .is_additional = round->additional[0] != '\0'};

	memcpy(scan.near_ip, round->near_ip, sizeof scan.near_ip);
	if (round->input.now_ms < watch->scan_due_ms && scan.own_ip == watch->scan.own_ip &&
		memcmp(scan.near_ip, watch->scan.near_ip, sizeof scan.near_ip) == 0)
		return;
	watch->scan_due_ms = round->input.now_ms + SEGMENT_SCAN_MS;
	if (address_netlink_each(watch->netlink, on_address, &scan) < 0)
		return;
	if (scan.has_own_ip || scan.own_ip == 0)
		watch->scans_lacking = 0;
	else if (watch->scans_lacking < SEGMENT_SCANS_LACKING)
		watch->scans_lacking++;
	watch->scan = scan;
}

/* ---- the cluster */

static void add_service(struct segment_round *round)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	size_t count = model_places(round->model, places);

	for (size_t i = 0; i < count; i++) {
		ipaddr ip = msg_ip_get(places[i]->ip);
		uint32_t slot = places[i]->slot;
		if (slot >= MODEL_SERVICE_MAX ||
			!model_ip_is_on(round->model, ip, round->additional))
			continue;
		struct segment_marks marks = segment_subnet_marks(round->model, ip);
		round->input.service_ip[slot] = ip;
		round->gateway_ip[slot] = marks.gateway_ip;
		round->near_ip[slot] = marks.near_ip;
		round->ip6_slots |= (uint32_t)ip_is6(ip) << slot;
	}
}

/* mac: NULL if it is not known. */
static void add_host(struct segment_round *round, ipaddr ip, const uint8_t *mac, bool sends_beacons)
{
	for (size_t i = 0; i < round->host_count; i++)
		if (round->host[i].ip == ip)
			return;
	struct segment_host *host = &round->host[round->host_count++];

	*host = (struct segment_host){
		.ip = ip, .has_mac = mac != NULL, .sends_beacons = sends_beacons};
	if (mac != NULL)
		memcpy(host->mac, mac, ARP_MAC_BYTES);
}

static bool can_answer(const Pxe__PeerStatus *status)
{
	return status->segment_weight != 0 && !status->lacks_address &&
	       status->link_mac.len == ARP_MAC_BYTES;
}

static void add_peer(struct segment_round *round, const Pxe__Member *member,
	const struct replica_member_view *seen, bool sends_beacons)
{
	size_t n = round->input.peer_count++;

	round->input.peer[n].id = member->id;
	if (seen == NULL || !seen->live)
		return;
	const Pxe__PeerStatus *status = replica_status_on(seen, round->additional);

	round->input.peer[n].report = (struct segment_report){.weight = status->segment_weight,
		.evidence = status->segment_evidence,
		.unheard = status->segment_unheard,
		.barred_slots = status->barred_slots,
		.lacks_address = status->lacks_address};
	if (!round->input.has_link || !can_answer(status))
		return;
	round->peer_ip[n] = model_main_ip_on(round->model, member, round->additional);
	if (round->peer_ip[n] != 0)
		add_host(round, round->peer_ip[n], status->link_mac.data, sends_beacons);
}

static void add_members(const struct segment_watch *watch, struct segment_round *round)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(round->model, members, MODEL_MEMBERS_MAX);
	struct replica_view view;

	replica_get_view(watch->config.replica, &view);
	round->input.self = view.self;
	/* The probes of a fenced copy would draw the node's traffic to it. */
	if (view.member[0].status.is_fenced_copy)
		return;
	for (size_t i = 0; i < count; i++) {
		const struct replica_member_view *seen = replica_view_member(&view, members[i]->id);
		if (members[i]->id == view.self) {
			round->own_ip =
				model_main_ip_on(round->model, members[i], round->additional);
			round->input.is_drained = members[i]->draining || members[i]->removing;
		} else if (members[i]->role == PXE__MEMBER_ROLE__MEMBER_FULL) {
			add_peer(round, members[i], seen,
				watch->config.hears_beacons(watch->config.ctx, members[i]->id));
		}
	}
}

static void remove_host(struct segment_round *round, ipaddr ip)
{
	size_t kept = 0;

	for (size_t i = 0; i < round->host_count; i++)
		if (round->host[i].ip != ip)
			round->host[kept++] = round->host[i];
	round->host_count = kept;
}

/* Within one IP network, --other-segment only says that the switch drops the probe of a join. */
static void set_remote_peers_apart(const struct segment_watch *watch, struct segment_round *round)
{
	const Pxe__Member *self = model_member(round->model, round->input.self);
	const unsigned bits = watch->scan.own_prefix_bits;

	if (self == NULL || round->additional[0] != '\0' || !watch->scan.has_own_ip)
		return;
	for (size_t i = 0; i < round->input.peer_count; i++) {
		const Pxe__Member *peer = model_member(round->model, round->input.peer[i].id);

		if ((!self->other_segment && !peer->other_segment) ||
			ip_in(msg_ip_get(peer->serve_ip), ip_network(round->own_ip, bits), bits))
			continue;
		round->input.peer[i].contact = SEGMENT_APART;
		remove_host(round, round->peer_ip[i]);
		if (!peer->other_segment && round->input.remote_from == 0)
			round->input.remote_from = peer->id;
	}
}

/* ---- probes */

/* Routers are probed only while their answer can decide something: which side is right or, while no
 * peer answers, whether the switch port forwards (node/failover/service_ip/hold.h). */
static void add_gateways(const struct segment_watch *watch, struct segment_round *round)
{
	bool is_wanted = watch->report.unheard != 0 ||
			 (round->input.peer_count > 0 && round->host_count == 0);

	for (size_t i = 0; i < round->input.peer_count; i++)
		is_wanted |= segment_probe_is_missing(&watch->probe, round->peer_ip[i]);
	for (unsigned slot = 0; slot < MODEL_SERVICE_MAX; slot++)
		if (is_wanted && round->input.has_link && round->gateway_ip[slot] != 0)
			add_host(round, round->gateway_ip[slot], NULL, false);
}

static void probe(struct segment_watch *watch, struct segment_round *round)
{
	struct segment_input *input = &round->input;
	const unsigned bits = watch->scan.own_prefix_bits;

	if (input->remote_from == 0)
		add_gateways(watch, round);
	for (size_t i = 0; watch->scan.has_own_ip && i < round->host_count; i++)
		round->host[i].is_in_own_subnet =
			ip_in(round->host[i].ip, ip_network(watch->scan.own_ip, bits), bits);
	segment_probe_set_hosts(&watch->probe, round->host, round->host_count);
	segment_probe_step(&watch->probe, &watch->link, watch->scan.has_own_ip ? round->own_ip : 0,
		round->input.now_ms);
	for (size_t i = 0; i < input->peer_count; i++)
		if (input->peer[i].contact != SEGMENT_APART)
			input->peer[i].contact =
				segment_probe_contact(&watch->probe, round->peer_ip[i]);
	for (unsigned slot = 0; slot < MODEL_SERVICE_MAX; slot++)
		if (segment_probe_contact(&watch->probe, round->gateway_ip[slot]) ==
			SEGMENT_ANSWERS)
			input->evidence |= (uint32_t)SEGMENT_GATEWAY
					   << slot * SEGMENT_EVIDENCE_BITS;
}

/* ---- the decision */

static void log_changes(const struct segment_watch *watch, const struct segment_round *round,
	const struct segment_report *next)
{
	const struct segment_report *last = &watch->report;
	const Pxe__Member *unheard = model_member(round->model, next->unheard);
	const char *interface = watch->config.interface;

	if (next->lacks_address && !last->lacks_address && round->own_ip != 0)
		log_warn("%s, the address of this node, is not configured on %s",
			TEXT_IP(round->own_ip), interface);
	if (next->is_remote && !last->is_remote)
		log_info(
			"this node is remote: it owns no service address outside the networks of %s",
			interface);
	if (next->is_remote)
		return;
	if (unheard != NULL && last->unheard == 0)
		log_info("%s does not answer %s on %s: it is on another segment", unheard->name,
			neighbour_protocol(
				model_main_ip_on(round->model, unheard, round->additional)),
			interface);
	if (next->barred_slots != 0 && last->barred_slots == 0)
		log_warn("this node leaves service addresses to other nodes, because machines "
			 "would not reach them on %s; see: pxectl status",
			interface);
	if (next->barred_slots == 0 && last->barred_slots != 0)
		log_info("this node can own service addresses on %s again", interface);
}

static bool is_same(const struct segment_report *a, const struct segment_report *b)
{
	return a->weight == b->weight && a->evidence == b->evidence && a->unheard == b->unheard &&
	       a->barred_slots == b->barred_slots && a->lacks_address == b->lacks_address &&
	       a->is_remote == b->is_remote;
}

static bool is_barred_from_all(const struct segment_input *input, uint32_t barred_slots)
{
	for (unsigned slot = 0; slot < MODEL_SERVICE_MAX; slot++)
		if (input->service_ip[slot] != 0 && (barred_slots & 1u << slot) == 0)
			return false;
	return barred_slots != 0;
}

static uint64_t conditions_of(const struct segment_watch *watch, const struct segment_round *round,
	const struct segment_report *report)
{
	const bool is_additional = round->additional[0] != '\0';
	uint64_t conditions = CONDITION_IF(
		!round->input.has_link && (is_additional || watch->link.has_mac), NO_LINK);

	/* Without its address on an additional interface, the node has no route to the clients. */
	if (report->lacks_address)
		conditions |=
			is_additional ? CONDITION_BIT(NO_INTERFACE) : CONDITION_BIT(NO_ADDRESS);
	if (!is_barred_from_all(&round->input, report->barred_slots))
		return conditions | CONDITION_IF(report->barred_slots != 0, SPLIT_SEGMENT);
	return conditions |
	       (report->is_remote ? CONDITION_BIT(REMOTE) : CONDITION_BIT(OFF_SEGMENT));
}

static bool are_same_losses(const struct segment_loss *a, const struct segment_loss *b)
{
	for (unsigned slot = 0; slot < MODEL_SERVICE_MAX; slot++)
		if (a[slot].winner != b[slot].winner || a[slot].ip != b[slot].ip ||
			a[slot].evidence != b[slot].evidence)
			return false;
	return true;
}

/* True: the result has changed. */
static bool decide(struct segment_watch *watch, const struct segment_round *round)
{
	struct segment_loss before[MODEL_SERVICE_MAX];

	memcpy(before, watch->memory.loss, sizeof before);
	struct segment_report report = segment_verdict(&round->input, &watch->memory);
	const uint64_t conditions = conditions_of(watch, round, &report);
	bool has_changed = !is_same(&report, &watch->report) || conditions != watch->conditions ||
			   (watch->ip6.is_disabled && round->ip6_slots != watch->ip6_slots);

	if (!are_same_losses(before, watch->memory.loss))
		segment_file_write_later(
			watch->config.data_dir, watch->config.interface, watch->memory.loss);
	log_changes(watch, round, &report);
	watch->report = report;
	watch->conditions = conditions;
	watch->ip6_slots = round->ip6_slots;
	return has_changed;
}

static bool run_round(struct segment_watch *watch)
{
	struct segment_round round = {.model = replica_model(watch->config.replica),
		.additional = watch->config.additional,
		.input.now_ms = uv_now(watch->config.loop)};

	read_link(watch, round.input.now_ms);
	round.input.has_link = watch->link.is_up;
	add_service(&round);
	add_members(watch, &round);
	scan_addresses(watch, &round);
	round.input.lacks_address = watch->scans_lacking == SEGMENT_SCANS_LACKING ||
				    (round.additional[0] != '\0' && !watch->scan.has_own_ip);
	round.input.evidence = watch->scan.evidence;
	set_remote_peers_apart(watch, &round);
	probe(watch, &round);
	return decide(watch, &round);
}

void segment_watch_refresh(struct segment_watch *watch)
{
	if (run_round(watch))
		watch->config.on_change(watch->config.ctx);
}

static void on_timer(uv_timer_t *timer)
{
	struct segment_watch *watch = timer->data;

	timer_grid_align(timer, on_timer);
	segment_watch_refresh(watch);
	if (watch->publish != NULL)
		segment_publish_step(watch->publish, uv_now(watch->config.loop));
	if (segment_ip6_step(&watch->ip6, &watch->link, uv_now(watch->config.loop)))
		watch->config.on_change(watch->config.ctx);
}

/* ---- for the daemon */

void segment_watch_fill_status(const struct segment_watch *watch, Pxe__PeerStatus *status)
{
	status->conditions |= watch->conditions;
	status->segment_weight = watch->report.weight;
	status->segment_evidence = watch->report.evidence;
	status->segment_unheard = watch->report.unheard;
	status->barred_slots = watch->report.barred_slots;
	status->lacks_address = watch->report.lacks_address;
	status->is_routed = watch->report.is_remote;
	status->ip6_disabled = watch->ip6.is_disabled;
	status->unrouted_subnet = watch->ip6.unrouted_subnet;
}

uint32_t segment_watch_barred_slots(const struct segment_watch *watch)
{
	return watch->report.barred_slots | (watch->ip6.is_disabled ? watch->ip6_slots : 0);
}

bool segment_watch_has_address(const struct segment_watch *watch, ipaddr ip)
{
	return watch->scan.own_ip == ip && watch->scan.has_own_ip;
}

int segment_watch_open(const struct segment_watch_config *config, struct segment_watch **ret_watch)
{
	assert(config->loop != NULL && config->replica != NULL && config->on_change != NULL);
	struct segment_watch *watch = mem_calloc(1, sizeof *watch);
	int result = address_netlink_open(config->interface, &watch->netlink);

	if (result < 0) {
		free(watch);
		return result;
	}
	watch->config = *config;
	segment_probe_init(&watch->probe);
	watch->ip6 = (struct segment_ip6){.replica = config->replica,
		.netlink = watch->netlink,
		.interface = config->interface,
		.additional = config->additional};
	if (config->additional[0] == '\0')
		watch->publish = segment_publish_new(config->replica, watch->netlink);
	segment_file_read(config->data_dir, config->interface, watch->memory.loss);
	(void)run_round(watch);
	uv_timer_init(config->loop, &watch->timer);
	watch->timer.data = watch;
	uv_timer_start(&watch->timer, on_timer, SEGMENT_TICK_MS, SEGMENT_TICK_MS);
	*ret_watch = watch;
	return 0;
}

void segment_watch_close(struct segment_watch *watch)
{
	if (watch == NULL)
		return;
	segment_probe_fini(&watch->probe);
	segment_publish_free(watch->publish);
	segment_ip6_fini(&watch->ip6);
	address_netlink_close(watch->netlink);
	handles_close(free, watch, &watch->timer, NULL);
}
