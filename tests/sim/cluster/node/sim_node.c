/* sim_node.c: one node: its process, its clocks, the turns of its loop.
 *
 * The process is what the daemon is, less its sockets: disk, transport, replica, DHCPv4 service.
 * Whatever reaches it begins a turn, which ends a little later with replica_turn_end(), so that
 * several things may happen in one turn.
 */
#include "tests/sim/cluster/check/sim_check.h"
#include "tests/sim/cluster/fault/sim_damage.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_http.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_setup.h"
#include "tests/sim/cluster/sim_trace.h"

#include "node/tracking/machines/machines.h"
#include "proto/msg/msg_ip.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TICK_US        (20 * SIM_MS)
#define TURN_US        200
#define ERROR_BYTES    200
#define STATUS_TICKS   5
#define PROGRESS_TICKS (REPLICA_CHECK_MS * SIM_MS / TICK_US)
#define STOP_MOVE_US   (12 * (uint64_t)SIM_S) /* STOP_MOVE_MS of node/daemon/daemon.c */

/* ---- clocks and chance */

static uint64_t now_boot_ms(void *ctx)
{
	const struct sim_node *node = ctx;
	bool is_frozen = node->sim->now_us < node->thaw_us;
	int64_t now_us = (int64_t)(is_frozen ? node->thaw_us : node->sim->now_us);
	int64_t passed_us = now_us - node->boot_zero_us;

	return (uint64_t)(passed_us + passed_us * node->drift_ppm / 1000000) / SIM_MS;
}

static uint64_t now_wall_ms(void *ctx)
{
	const struct sim_node *node = ctx;
	int64_t true_ms = (int64_t)(node->sim->epoch_ms + node->sim->now_us / SIM_MS);

	return (uint64_t)(true_ms + node->wall_offset_ms);
}

static uint64_t boot_id(void *ctx)
{
	const struct sim_node *node = ctx;

	return (uint64_t)node->reboots + 1;
}

static bool wall_synchronised(void *ctx)
{
	const struct sim_node *node = ctx;

	return node->wall_synchronised;
}

static uint64_t env_random(void *ctx)
{
	const struct sim_node *node = ctx;

	return sim_random64(node->sim);
}

void sim_node_set_wall(struct sim_node *node, int64_t offset_ms, bool synchronised)
{
	char text[80];

	snprintf(text, sizeof text, "off by %lld ms%s", (long long)offset_ms,
		synchronised ? "" : ", not synchronised");
	sim_trace(node->sim, SIM_TRACE_CLOCK, (int)node->at, -1, 0, 0, text);
	node->wall_offset_ms = offset_ms;
	node->wall_synchronised = synchronised;
}

/* ---- slots */

struct sim_node *sim_node_new(struct sim *sim, uint64_t id, bool witness)
{
	assert(sim->node_count < SIM_NODES_MAX);
	unsigned at = sim->node_count++;
	struct sim_node *node = &sim->node[at];

	*node = (struct sim_node){.sim = sim, .at = at, .id = id, .witness = witness};
	/* Who joins later is of the newest version: the level may have been raised by then. */
	bool is_old = sim->options.level != 0 && sim->calm_links &&
		      (id == 1 || sim->options.converts || sim_chance(sim, 600));
	node->level_max = is_old ? sim->options.level : state_level_max();
	if (sim->held_level != 0 && sim->options.level == 0)
		node->level_max = sim->held_level;
	snprintf(node->name, sizeof node->name, "n%u", at + 1);
	for (unsigned i = 0; i < sizeof node->key; i++)
		node->key[i] = (uint8_t)sim_random(sim, 256);
	ip_write(sim_ip(sim, 0, SIM_SUBNET_IPS - 100 + at), node->serve_ip);
	ip_write(sim_ip(sim, 1, SIM_SUBNET_IPS - 100 + at), node->serve_ip6);
	node->boot_zero_us = (int64_t)sim->now_us - (10 + (int64_t)sim_random(sim, 1000)) * SIM_S;
	if (sim->chaos.drift_ppm > 0)
		node->drift_ppm = (int64_t)sim_random(sim, 2 * sim->chaos.drift_ppm) -
				  (int64_t)sim->chaos.drift_ppm;
	node->wall_offset_ms = (int64_t)sim_random(sim, 1800) - 900;
	node->wall_synchronised = true;
	node->disk_us = 200 + sim_random(sim, sim_chance(sim, 800) ? 2000 : 20000);
	node->env = (struct replica_env){
		.ctx = node,
		.now_boot_ms = now_boot_ms,
		.now_wall_ms = now_wall_ms,
		.wall_synchronised = wall_synchronised,
		.random = env_random,
		.boot_id = boot_id,
	};
	return node;
}

void sim_node_fill_member(
	const struct sim_node *node, Pxe__Member *ret_member, char ret_address[3][32])
{
	pxe__member__init(ret_member);
	for (unsigned i = 0; i < 3; i++)
		snprintf(ret_address[i], 32, "10.1.3.%u:744%u", 156 + node->at, i);
	ret_member->id = node->id;
	ret_member->name = (char *)(uintptr_t)node->name;
	ret_member->role =
		node->witness ? PXE__MEMBER_ROLE__MEMBER_WITNESS : PXE__MEMBER_ROLE__MEMBER_FULL;
	ret_member->peer_address = ret_address[0];
	ret_member->api_address = ret_address[1];
	ret_member->join_address = ret_address[2];
	if (!node->witness) {
		ret_member->serve_ip.data = (uint8_t *)(uintptr_t)node->serve_ip;
		ret_member->serve_ip.len = 4;
		ret_member->serve_ip6.data = (uint8_t *)(uintptr_t)node->serve_ip6;
		ret_member->serve_ip6.len = node->sim->options.ipv6 ? IP_BYTES_MAX : 0;
	}
	ret_member->http_port = 80;
	ret_member->public_key.data = (uint8_t *)(uintptr_t)node->key;
	ret_member->public_key.len = 32;
}

/* After a recovery ids are given once more: the newest one is in the cluster. */
struct sim_node *sim_node_of_id(struct sim *sim, uint64_t id)
{
	for (unsigned i = sim->node_count; i-- > 0;)
		if (sim->node[i].id == id && !sim->node[i].former)
			return &sim->node[i];
	return NULL;
}

bool sim_node_runs(const struct sim_node *node)
{
	return node->up && node->paused_until_us <= node->sim->now_us;
}

struct sim_node *sim_node_leader(struct sim *sim)
{
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct replica_view view;

		if (!sim_node_runs(&sim->node[i]) || sim->node[i].former)
			continue;
		replica_get_view(sim->node[i].replica, &view);
		if (view.is_leader && view.has_quorum && !FITNESS_HAS(view.fitness, CONVERTING))
			return &sim->node[i];
	}
	return NULL;
}

/* ---- the process */

static void on_durable(void *ctx, uint64_t ticket)
{
	struct sim_node *node = ctx;

	replica_on_durable(node->replica, ticket);
}

static void on_message(void *ctx, uint64_t from, const Pxe__Envelope *envelope)
{
	struct sim_node *node = ctx;

	replica_on_message(node->replica, from, envelope);
}

static void on_other_epoch(void *ctx, uint64_t from, uint64_t epoch)
{
	struct sim_node *node = ctx;

	sim_trace(node->sim, SIM_TRACE_ALARM, (int)node->at, (int)from, 0, epoch, "other epoch");
	replica_on_other_epoch(node->replica, from, epoch);
}

static void on_alarm(void *ctx, const char *code, const char *text)
{
	struct sim_node *node = ctx;

	(void)code;
	sim_convert_check_alarm(node);
	sim_check_alarm(node->sim, node, text);
}

static void on_unfit(void *ctx, const char *text)
{
	struct sim_node *node = ctx;

	sim_trace(node->sim, SIM_TRACE_ALARM, (int)node->at, -1, 0, 0, text);
	sim_level_on_unfit(node);
}

static void on_word(void *ctx)
{
	struct sim_node *node = ctx;

	if (node->service != NULL)
		dhcp_service_on_word(node->service);
}

static void on_journal(void *ctx, uint64_t number)
{
	struct sim_node *node = ctx;

	if (node->up && node->service != NULL)
		dhcp_service_on_journal(node->service, number);
	if (node->up && node->machines != NULL)
		machines_on_journal(node->machines, number);
}

static void on_view(void *ctx)
{
	struct sim_node *node = ctx;
	struct replica_view view;

	if (!node->up)
		return;
	replica_get_view(node->replica, &view);
	node->sim->counts.elections += view.is_leader;
	char text[100];
	int64_t true_ms = (int64_t)(node->sim->epoch_ms + node->sim->now_us / SIM_MS);
	snprintf(text, sizeof text, "term %llu leader %llu%s%s, time off by %lld ms%s",
		(unsigned long long)view.term, (unsigned long long)view.leader,
		view.is_leader ? " itself" : "", view.has_quorum ? "" : ", no quorum",
		(long long)((int64_t)replica_now_ms(node->replica) - true_ms),
		view.time_known ? "" : ", not known");
	sim_trace(node->sim, SIM_TRACE_LEADER, (int)node->at, -1, 0, view.applied, text);
}

static void on_send(void *ctx, const struct dhcp_reply *reply)
{
	struct sim_node *node = ctx;

	if (!node->up)
		return;
	sim_convert_check_serves(node);
	sim_net_reply(node->sim, node, reply);
}

static void on_event(void *ctx, const struct event *event)
{
	const struct sim_node *node = ctx;

	if (node->machines != NULL)
		events_post(ctx, event);
}

static void post(struct sim_node *node, enum sim_event_kind kind, uint64_t after_us)
{
	sim_post(node->sim, after_us,
		&(struct sim_event){.kind = kind, .node = (uint16_t)node->at, .life = node->life});
}

static int try_replica(struct sim_node *node, const struct replica_bootstrap *bootstrap,
	bool rescues, char error[ERROR_BYTES])
{
	struct kv_config kv = {.ctx = node, .on_durable = on_durable, .rescues = rescues};
	struct replica_config config = {.env = &node->env,
		.self = node->id,
		.secret_key = node->key,
		.ctx = node,
		.on_view = on_view,
		.on_journal = on_journal,
		.on_word = on_word,
		.level_max = node->level_max,
		.load_records = 32, /* states are small here, and much is to happen meanwhile */
		.on_level = sim_convert_on_level,
		.on_unfit = on_unfit,
		.on_alarm = on_alarm};
	int status = kv_open(&kv, &node->kv, error, ERROR_BYTES);

	if (status != 0)
		return status;
	config.kv = node->kv;
	status = replica_open(&config, bootstrap, &node->replica, error, ERROR_BYTES);
	if (status == -EPROTONOSUPPORT && node->level_max < state_level_max()) {
		/* An old program was put back just after the level was raised: it says so, and the
		 * operator installs the newer one. */
		node->level_max = config.level_max = state_level_max();
		node->sim->counts.unfit++;
		status = replica_open(&config, bootstrap, &node->replica, error, ERROR_BYTES);
	}
	if (status != 0) {
		kv_close(node->kv);
		node->kv = NULL;
	}
	return status;
}

/* As node/daemon/daemon_state.c. */
static void open_replica(struct sim_node *node, const struct replica_bootstrap *bootstrap)
{
	char error[ERROR_BYTES] = "";
	int status = try_replica(node, bootstrap, false, error);

	if (status == -EBADMSG && node->damage != NULL)
		status = try_replica(node, bootstrap, true, error);
	/* A node that cannot heal refuses to start, and its operator puts a sound copy back. */
	if (node->damage != NULL && status == -ENOENT) {
		sim_trace(node->sim, SIM_TRACE_ALARM, (int)node->at, -1, 0, 0, error);
		sim_damage_forget(node);
		status = try_replica(node, bootstrap, false, error);
	}
	if (status != 0)
		sim_fail(node->sim, SIM_CONTRACT, "node %u cannot start: %s", node->at + 1, error);
}

static void open_service(struct sim_node *node)
{
	struct dhcp_service_config config = {.replica = node->replica,
		.env = &node->env,
		.self = node->id,
		.serve_ip = sim_ip(node->sim, 0, SIM_SUBNET_IPS - 100 + node->at),
		.http_port = 80,
		.observed = node->observed,
		.ctx = node,
		.send = on_send,
		.event = on_event,
		.probe = sim_ask};
	char error[200] = "";

	if (node->witness)
		return;
	if (dhcp_service_open(&config, &node->service, error, sizeof error) != 0)
		sim_fail(node->sim, SIM_CONTRACT, "node %u's service cannot start: %s",
			node->at + 1, error);
}

void sim_node_start(struct sim_node *node, const struct replica_bootstrap *bootstrap)
{
	struct sim *sim = node->sim;
	struct transport_config transport = {.ctx = node,
		.self = node->id,
		.cluster_id = "simulated",
		.on_message = on_message,
		.on_other_epoch = on_other_epoch};
	char error[200] = "";

	assert(!node->up && !node->gone);
	node->up = true;
	node->life++;
	if (node->power_cycled)
		node->boot_zero_us =
			(int64_t)sim->now_us - (int64_t)sim_between(sim, 2, 30) * SIM_S;
	/* Without a right clock, the uptime tells how long the node was off at least. */
	if (node->power_cycled && sim->chaos.clocks_wrong > 0 &&
		node->boot_zero_us < (int64_t)node->down_us)
		node->boot_zero_us = (int64_t)node->down_us;
	node->reboots += node->power_cycled;
	node->power_cycled = false;
	node->turn_due = false;
	node->paused_until_us = 0;
	node->thaw_us = 0;
	node->up_since_us = node->look_us = sim->now_us;
	node->dials_refused = node->refused_before = 0;
	memset(node->dial, 0, sizeof node->dial);
	sim_takeover_unquiet(sim, sim->now_us);
	node->answerable_us = 0;
	sim_trace(sim, SIM_TRACE_START, (int)node->at, -1, 0, node->life, "");
	sim_convert_on_start(node);
	open_replica(node, bootstrap);
	transport.epoch = replica_epoch(node->replica);
	if (transport_open(&transport, &node->transport, error, sizeof error) != 0)
		abort();
	node->observed = (sim->options.has_fleet || sim->options.has_sightings) && !node->witness
				 ? observed_new()
				 : NULL;
	open_service(node);
	sim_http_start(node);
	sim_bmc_start(node);
	replica_connect(node->replica, node->transport);
	sim_address_start(node);
	post(node, SIM_EVENT_TICK, 1 + sim_random(sim, TICK_US));
	if (node->service != NULL)
		post(node, SIM_EVENT_SERVICE, 1 + sim_random(sim, DHCP_SERVICE_TICK_MS * SIM_MS));
	sim_node_turn(node);
}

static void close_all(struct sim_node *node)
{
	node->up = false;
	node->life++;
	node->paused_until_us = 0;
	node->answerable_us = 0;
	dhcp_service_close(node->service);
	node->service = NULL;
	sim_http_stop(node);
	sim_bmc_stop(node);
	observed_free(node->observed);
	node->observed = NULL;
	replica_close(node->replica);
	node->replica = NULL;
	transport_close(node->transport);
	node->transport = NULL;
}

void sim_node_crash(struct sim_node *node, bool power, uint64_t restart_us, const char *why)
{
	struct sim *sim = node->sim;

	if (!node->up)
		return;
	power = power || node->thaw_us > sim->now_us; /* else its clock would run backwards */
	sim->counts.crashes++;
	sim_takeover_on_blow(sim, UINT32_C(1) << node->at);
	sim_trace(sim, SIM_TRACE_CRASH, (int)node->at, -1, 0, restart_us / SIM_MS, why);
	sim_kv_crash(node->kv);
	close_all(node);
	sim_kv_free(node->kv);
	node->kv = NULL;
	node->power_cycled = node->power_cycled || power;
	node->down_us = sim->now_us;
	if (power)
		sim_address_power_off(node);
	if (restart_us > 0)
		post(node, SIM_EVENT_START, restart_us);
}

static void stop_now(struct sim_node *node)
{
	uint64_t restart_us = node->stop_restart_us;

	sim_takeover_on_blow(node->sim, UINT32_C(1) << node->at);
	sim_trace(node->sim, SIM_TRACE_CRASH, (int)node->at, -1, 0, restart_us / SIM_MS, "stop");
	sim_address_stop(node);
	replica_step_down(node->replica);
	replica_turn_end(node->replica);
	close_all(node);
	kv_close(node->kv);
	node->kv = NULL;
	if (restart_us > 0)
		post(node, SIM_EVENT_START, restart_us);
}

bool sim_node_stop_on(struct sim_node *node)
{
	struct replica_view view;

	replica_get_view(node->replica, &view);
	bool waits = sim_address_told(node) != 0 && replica_has_heir(&view) &&
		     node->sim->now_us - node->stop_since_us < STOP_MOVE_US;

	if (!waits)
		stop_now(node);
	return !waits;
}

/* As node/daemon/daemon.c: what has no service address is gone at once. */
void sim_node_stop(struct sim_node *node, uint64_t restart_us)
{
	if (!sim_node_runs(node) || node->stopping)
		return;
	node->stop_restart_us = restart_us;
	if (!sim_address_any(node)) {
		stop_now(node);
		return;
	}
	sim_takeover_on_blow(node->sim, 0);
	sim_trace(node->sim, SIM_TRACE_CRASH, (int)node->at, -1, 0, restart_us / SIM_MS,
		"begins to stop");
	node->stopping = true;
	node->stop_since_us = node->sim->now_us;
	sim_node_tell_status(node);
	replica_step_down(node->replica);
	sim_node_turn(node);
}

/* Its whole machine does: nothing else stops it, or wakes it earlier. */
static bool stands_still(const struct sim_node *node)
{
	return node->thaw_us > node->sim->now_us;
}

void sim_node_freeze(struct sim_node *node, uint64_t for_us)
{
	if (!node->up || stands_still(node))
		return;
	sim_node_pause(node, for_us);
	node->boot_zero_us += (int64_t)for_us;
	node->thaw_us = node->sim->now_us + for_us;
	for (unsigned i = 0; i < SIM_SERVICES_MAX; i++)
		if (node->interface[i].until_us > node->sim->now_us)
			node->interface[i].until_us += for_us;
}

void sim_node_pause(struct sim_node *node, uint64_t for_us)
{
	if (!node->up || stands_still(node))
		return;
	sim_takeover_on_blow(node->sim, UINT32_C(1) << node->at);
	sim_takeover_unquiet(node->sim, node->sim->now_us + for_us);
	sim_trace(node->sim, SIM_TRACE_PAUSE, (int)node->at, -1, 0, for_us / SIM_MS, "");
	uint64_t until_us = node->sim->now_us + for_us;
	if (until_us < node->paused_until_us)
		sim_hasten(node->sim, node->at, node->paused_until_us, until_us);
	node->paused_until_us = until_us;
	node->answerable_us = 0;
}

void sim_node_destroy(struct sim_node *node)
{
	sim_node_crash(node, true, 0, "destroyed");
	sim_address_power_off(node); /* also if only its process had died */
	node->gone = true;
	sim_disk_clear(&node->disk);
}

static void free_seeds(struct sim_node *node)
{
	for (unsigned i = 0; i < node->seed_count; i++)
		pxe__member__free_unpacked(node->seed[i], NULL);
	node->seed_count = 0;
}

void sim_node_forget(struct sim_node *node)
{
	if (node->up) {
		close_all(node);
		sim_kv_crash(node->kv);
		sim_kv_free(node->kv);
		node->kv = NULL;
	}
	sim_disk_clear(&node->disk);
	sim_disk_clear(&node->saved);
	sim_disk_clear(&node->older);
	sim_damage_forget(node);
	free_seeds(node);
}

void sim_node_abandon(struct sim *sim)
{
	for (unsigned i = 0; i < sim->node_count; i++) {
		sim->node[i].up = false;
		sim->node[i].life++;
		sim->node[i].service = NULL;
	}
}

/* ---- turns */

void sim_node_turn(struct sim_node *node)
{
	if (node->turn_due)
		return;
	node->turn_due = true;
	post(node, SIM_EVENT_TURN, sim_random(node->sim, TURN_US));
}

void sim_node_tell_status(struct sim_node *node)
{
	Pxe__PeerStatus status = PXE__PEER_STATUS__INIT;
	struct dhcp_isolation isolation = {.isolated = false};

	if (node->service != NULL) {
		dhcp_service_get_isolation(node->service, &isolation);
		status.isolated = isolation.isolated;
		status.reserve_free = isolation.reserve_free;
	}
	uint8_t mac[6] = {2, 0, 0, 0, 0, (uint8_t)node->at};
	status.held_slots = sim_address_told(node);
	status.can_hold = node->can_hold;
	status.behind = hold_is_behind(&node->hold, node->env.now_boot_ms(node));
	status.busy = status.held_slots != 0 && node->sim->now_us < node->busy_until_us;
	status.stopping = node->stopping;
	status.conditions = daemon_removal_conditions(node->removal);
	status.link_mac = (ProtobufCBinaryData){.len = sizeof mac, .data = mac};
	status.free_bytes = kv_room_bytes(node->kv);
	replica_set_status(node->replica, &status);
}

static void on_tick(struct sim_node *node)
{
	if (node->ticks++ % STATUS_TICKS == 0) {
		sim_node_tell_status(node);
		sim_dial_tick(node);
	}
	if (node->sim->now_us >= node->look_us) {
		node->look_us += SIM_S; /* DAEMON_TICK_MS */
		sim_dial_look(node);
		sim_http_on_look(node);
	}
	if (node->sim->options.checks_progress && node->ticks % PROGRESS_TICKS == 0)
		sim_progress_check(node);
	if (!node->sim->options.checks_progress || !replica_is_idle(node->replica))
		replica_tick(node->replica);
	else if (node->ticks % (REPLICA_IDLE_TICK_MS * SIM_MS / TICK_US) == 0)
		replica_idle_tick(node->replica);
	post(node, SIM_EVENT_TICK, TICK_US);
}

static void on_turn(struct sim_node *node)
{
	node->turn_due = false;
	node->sim->counts.turns++;
	replica_turn_end(node->replica);
	sim_log_turn(node);
	sim_convert_on_turn(node);
	if (node->service != NULL)
		dhcp_service_turn_end(node->service);
	if (node->sim->service_count > 0)
		sim_address_turn_end(node);
	sim_level_turn_end(node);
}

static void on_packet(struct sim_node *node, const struct sim_event *event)
{
	const struct sim_bytes *bytes = event->data;
	struct sim_client *client = &node->sim->client[event->client];
	uint64_t boot_ms = now_boot_ms(node),
		 age_ms = (node->sim->now_us - bytes->arrives_us) / SIM_MS;
	struct dhcp_input input = {.protocol = &dhcp4_protocol,
		.packet = bytes->byte,
		.packet_bytes = bytes->count,
		.link_ip = sim_ip(node->sim, 0, SIM_SUBNET_IPS - 100 + node->at),
		.source_ip = bytes->source_ip,
		.destination_ip = bytes->unicast ? sim_ip(node->sim, 0, 1) : UINT32_MAX,
		.unicast = bytes->unicast,
		.received_ms = age_ms < boot_ms ? boot_ms - age_ms : boot_ms};

	if (client->relayed)
		input.unicast = true;
	/* What a socket holds goes with its process. */
	if (bytes->queued && event->life != node->life)
		return;
	node->sim->counts.packets++;
	const bool is6 = sim_is_ipv6(node->sim, client->subnet);
	const uint64_t refused = dhcp_service_counter(node->service, is6, DHCP_COUNT_DROP_ISOLATED);
	if (node->sim->options.has_fleet && ip_is6(input.source_ip))
		sim_fleet_deliver6(node, &input);
	else if (is6)
		sim_dhcp6_deliver(node, client, &input);
	else
		dhcp_service_on_packets(node->service, &input, 1);
	/* A packet that is older than the client's present request may be about another address. */
	if (!node->sim->options.has_fleet && bytes->arrives_us > client->asked_us + SIM_S / 100)
		sim_check_renewal(node->sim, node, client,
			dhcp_service_counter(node->service, is6, DHCP_COUNT_DROP_ISOLATED) >
				refused);
}

static void start_again(struct sim_node *node)
{
	struct replica_bootstrap bootstrap = {
		.seed = node->seed, .seed_count = node->seed_count, .epoch = node->seed_epoch};
	Pxe__Member self;
	char address[3][32];

	if (node->up || node->gone || node->stays_off)
		return;
	node->sim->counts.restarts++;
	sim_node_fill_member(node, &self, address);
	bootstrap.self = &self;
	/* The first start is repeated until it has left something on the disk. */
	sim_node_start(node, node->seed_count > 0 ? &bootstrap : NULL);
}

void sim_node_on_event(struct sim_node *node, const struct sim_event *event)
{
	bool for_anyone = event->kind == SIM_EVENT_MESSAGE || event->kind == SIM_EVENT_PACKET;

	if (event->kind == SIM_EVENT_START) {
		if (event->life == node->life)
			start_again(node);
		return;
	}
	if (!node->up || (!for_anyone && event->life != node->life))
		return;
	if (node->has_found_damage) {
		sim_node_crash(node, false, 500 * SIM_MS, "it has found damage");
		return;
	}
	if (event->kind == SIM_EVENT_TURN) {
		on_turn(node);
		return;
	}
	uint32_t life = node->life;
	if (event->kind == SIM_EVENT_TICK)
		on_tick(node);
	else if (event->kind == SIM_EVENT_SERVICE) {
		dhcp_service_tick(node->service);
		post(node, SIM_EVENT_SERVICE, DHCP_SERVICE_TICK_MS * SIM_MS);
	} else if (event->kind == SIM_EVENT_DISK)
		sim_kv_on_sync(node->kv);
	else if (event->kind == SIM_EVENT_LINGER)
		sim_kv_on_linger(node->kv);
	else if (event->kind == SIM_EVENT_ADDRESS)
		sim_address_tick(node);
	else if (event->kind == SIM_EVENT_ADDRESS_GO)
		sim_address_on_go(node);
	else if (event->kind == SIM_EVENT_ARP)
		sim_address_on_arp(node, event);
	else if (event->kind == SIM_EVENT_ASK)
		sim_ask_on_event(node, event);
	else if (event->kind == SIM_EVENT_CALL)
		sim_loop_on_event(node, event);
	else if (event->kind == SIM_EVENT_MESSAGE)
		sim_net_on_message(node->sim, node, event->data);
	else if (node->service != NULL)
		on_packet(node, event);
	if (node->up && node->life == life)
		sim_node_turn(node);
}
