/* sim_check.c: what must never happen, told in true time.
 *
 * Two records for each address: who holds it, by the ACKs that clients received and counted from
 * their requests; and what was told about it last, by the ACKs that left a node.
 */
#include "tests/sim/cluster/check/sim_check.h"
#include "tests/sim/cluster/fault/sim_damage.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_setup.h"
#include "tests/sim/cluster/sim_trace.h"

#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/machine/derived_ip.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/state/agreement.h"
#include "store/model/state/levels.h"
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define CHECK_US   (500 * SIM_MS)
#define SLACK_MS   (MODEL_MAX_SKEW_MS + 1000) /* cluster time is not true time */
#define ROUNDED_MS 500                        /* leases are told in seconds */
#define REFUSED_MS 500
#define FRESH_US   (1200 * SIM_MS) /* fresh state may be older by a second [R9] */
/* On its way to a node, and to the log; then acknowledged from a state that has it not yet [R9]. */
#define DECLINE_US (FRESH_US + (MODEL_RELEASE_MS + 500) * SIM_MS)
#define ANSWER_US  (7 * (uint64_t)SIM_S)
#define LEFT_US    (3 * (uint64_t)SIM_S) /* of a lease that is offered once more */
#define OFFER_MS   4000                  /* firmware collects offers for so long */

void sim_check_reset(struct sim *sim)
{
	memset(sim->address, 0, SIM_ADDRESSES * sizeof *sim->address);
	memset(sim->derived_touched, 0, sizeof sim->derived_touched);
	sim->derived_count = 0;
}

__attribute__((format(printf, 5, 6))) _Noreturn static void fail(struct sim *sim,
	enum sim_failure failure, const struct sim_client *client, ipaddr ip, const char *format,
	...)
{
	char text[400];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	sim->failed_ip = ip;
	sim->failed_client = client == NULL ? -1 : (int)client->at;
	sim_fail(sim, failure, "%s: %s", TEXT_IP(ip), text);
}

/* ---- who holds it [P1] */

static bool same_machine(const struct sim *sim, const struct sim_client *client, unsigned other)
{
	return sim->client[other].machine == client->machine;
}

/* Who is off, asks anew or has another address by now does not answer for a lease that the cluster
 * lost; it asks before it uses the address again. */
static bool is_given_up(const struct sim *sim, const struct sim_holding *holding, ipaddr ip)
{
	const struct sim_client *client =
		holding->client == 0 ? NULL : &sim->client[holding->client - 1];

	return sim->forgets && client != NULL &&
	       (client->state < SIM_CLIENT_BOUND || client->ip != ip);
}

void sim_check_held(struct sim *sim, struct sim_client *client, ipaddr ip, uint64_t until_us)
{
	struct sim_address *address = sim_address(sim, ip);
	struct sim_holding *mine = NULL;

	sim_trace(sim, SIM_TRACE_BOUND, -1, (int)client->at, ip,
		until_us > sim->now_us ? (until_us - sim->now_us) / SIM_MS : 0, "ms");
	if (until_us <= sim->now_us)
		return;
	for (unsigned i = 0; i < SIM_HOLDERS; i++) {
		struct sim_holding *holding = &address->holding[i];

		if (holding->client == client->at + 1)
			mine = holding;
	}
	for (unsigned i = 0; i < SIM_HOLDERS; i++) {
		struct sim_holding *holding = &address->holding[i];

		if (is_given_up(sim, holding, ip))
			holding->client = 0;
		if (holding->client == 0 || holding->until_us <= sim->now_us) {
			if (mine == NULL)
				mine = holding;
		} else if (holding->client != client->at + 1 &&
			   !same_machine(sim, client, holding->client - 1u)) {
			fail(sim, SIM_DUPLICATE, client, ip,
				"client %u holds it for %" PRIu64 " ms, and client %u for %" PRIu64
				" ms more",
				client->at, (until_us - sim->now_us) / SIM_MS, holding->client - 1u,
				(holding->until_us - sim->now_us) / SIM_MS);
		}
	}
	/* What it was promised for good stands, whatever it leases besides. */
	if (mine != NULL && (mine->client != client->at + 1 || mine->until_us != UINT64_MAX))
		*mine = (struct sim_holding){
			.client = (uint16_t)(client->at + 1), .until_us = until_us};
}

void sim_check_given_up(struct sim *sim, struct sim_client *client, ipaddr ip)
{
	struct sim_address *address = sim_address(sim, ip);

	if (address == NULL)
		return;
	for (unsigned i = 0; i < SIM_HOLDERS; i++)
		if (address->holding[i].client == client->at + 1)
			address->holding[i].client = 0;
	if (address->told.client != 0 && same_machine(sim, client, address->told.client - 1u))
		address->told.client = 0;
}

/* Who selects its new reservation gives its other leases back with that. */
void sim_check_moved(struct sim *sim, const struct sim_client *client, ipaddr ip)
{
	struct sim_address *own = sim_address(sim, ip);
	/* The reservation may be over when the client hears of it. */
	bool is_reserved = own != NULL && own->reserved_for == client->at + 1;

	for (unsigned i = 0; i < sim->node_count && !is_reserved; i++)
		is_reserved = sim->node[i].up &&
			      model_host_of_ip(replica_model(sim->node[i].replica), ip) != NULL;
	if (own != NULL)
		own->reserved_for = 0;
	for (unsigned i = 0; is_reserved && i < SIM_ADDRESSES; i++) {
		struct sim_address *address = &sim->address[i];

		for (unsigned k = 0; k < SIM_HOLDERS && address != own; k++)
			if (address->holding[k].client == client->at + 1 &&
				address->holding[k].until_us != UINT64_MAX)
				address->holding[k].client = 0;
	}
}

void sim_check_declined(struct sim *sim, ipaddr ip)
{
	sim_address(sim, ip)->declined_us = sim->now_us + DECLINE_US;
}

/* May its client be refused it, although it was told that it has it? */
static bool is_excused(const struct sim_address *address)
{
	return address->touched || address->told.at_us < address->declined_us;
}

bool sim_check_holds(const struct sim *sim, const struct sim_client *client, ipaddr ip)
{
	const struct sim_address *address = sim_address((struct sim *)(uintptr_t)sim, ip);

	for (unsigned i = 0; address != NULL && i < SIM_HOLDERS; i++)
		if (address->holding[i].client == client->at + 1 &&
			address->holding[i].until_us > sim->now_us)
			return true;
	return false;
}

/* ---- what was told */

static bool is_of_client(const struct lease *lease, const struct sim_client *client)
{
	return lease->client_len == SIM_CLIENT_IDENTITY_BYTES &&
	       memcmp(lease->client + 1, client->mac, sizeof client->mac) == 0;
}

/* Does the lease of this or another port of the client's machine hold the address? */
static bool is_of_machine(
	const struct sim *sim, const struct lease *lease, const struct sim_client *client)
{
	for (unsigned i = 0; i < sim->client_count; i++)
		if (sim->client[i].machine == client->machine &&
			is_of_client(lease, &sim->client[i]))
			return true;
	return false;
}

static bool is_isolated(const struct sim_node *node)
{
	struct replica_view view;

	replica_get_view(node->replica, &view);
	return !view.has_quorum;
}

/* Addresses pass on by the leader's stamps. A node that ran ahead of them, after a restart without
 * clocks that agree, waits for them; without a leader the newest one is all that is known. */
static uint64_t log_time_ms(const struct sim *sim, const struct sim_node *node)
{
	uint64_t now_ms = replica_now_ms(node->replica);
	struct replica_view view;

	replica_get_view(node->replica, &view);
	for (unsigned i = 0; i < sim->node_count; i++) {
		const struct sim_node *leader = &sim->node[i];

		if (leader->id != view.leader || !leader->up)
			continue;
		uint64_t leader_ms = replica_now_ms(leader->replica);
		return leader_ms < now_ms ? leader_ms : now_ms;
	}
	return model_stamp_ms(replica_model(node->replica));
}

/* As far as the state of this node goes, is the lease still promised for so long? */
static bool state_promises(const struct sim *sim, const struct sim_node *node,
	const struct sim_client *client, ipaddr ip, uint64_t left_ms, struct lease *ret_lease)
{
	const struct model *model = replica_model(node->replica);

	if (!model_lease_of_ip(model, ip, ret_lease) || !is_of_machine(sim, ret_lease, client))
		return false;
	/* After a recovery cluster time may have jumped past what the process did not see; nobody
	 * else gets an address then before all that may be unknown is over. */
	uint64_t until_ms = ret_lease->promised_ms;
	if (until_ms < model_unknown_until_ms(model))
		until_ms = model_unknown_until_ms(model);
	return until_ms + SLACK_MS >= log_time_ms(sim, node) + left_ms;
}

/* Is what the node tells the lease that its state has, or one that goes into its journal? */
static bool state_holds(const struct sim *sim, const struct sim_node *node,
	const struct sim_client *client, ipaddr ip, uint64_t left_ms)
{
	bool alone = is_isolated(node);
	uint64_t slack_ms = alone ? ROUNDED_MS : SLACK_MS;
	uint64_t now_ms = alone ? replica_now_ms(node->replica) : log_time_ms(sim, node);
	struct replica_view view;
	struct lease lease;

	/* A node that does not know the time extends no binding. */
	replica_get_view(node->replica, &view);
	if ((alone && !view.time_known) ||
		!model_lease_of_ip(replica_model(node->replica), ip, &lease) ||
		lease.state != PXE__LEASE_STATE__LEASE_BOUND || !is_of_machine(sim, &lease, client))
		return false;
	return lease.expires_ms + slack_ms >= now_ms + left_ms;
}

void sim_check_told(struct sim *sim, struct sim_node *node, struct sim_client *client, ipaddr ip,
	uint32_t lease_s, bool awaited)
{
	struct sim_address *address = sim_address(sim, ip);
	struct replica_view view;

	replica_get_view(node->replica, &view);
	if (address == NULL)
		fail(sim, SIM_CONTRACT, client, ip, "no such address was configured");
	if (model_host_of_ip(replica_model(node->replica), ip) != NULL)
		address->reserved_for = (uint16_t)(client->at + 1);
	bool known = state_holds(sim, node, client, ip, lease_s * (uint64_t)1000);
	sim_trace(sim, SIM_TRACE_ACK, (int)node->at, (int)client->at, ip, lease_s,
		known ? (view.has_quorum ? "quorum" : "known, no quorum") : "isolated");
	sim->counts.acks++;
	client->promised_ip = 0;
	client->may_block_offer |= is_isolated(node);
	sim->counts.isolated_acks += !known;
	if (client->known_ip != ip || !sim_check_holds(sim, client, ip))
		client->known_by = 0;
	/* The client's RELEASE may take effect after this ACK. An isolated node cannot extend that lease. */
	client->known_ip =
		client->released_us != 0 && sim->now_us < client->released_us + DECLINE_US ? 0 : ip;
	if (!known && is_isolated(node))
		client->known_by |= UINT32_C(1) << node->at;
	if (!awaited)
		return;
	uint64_t until_us = client->asked_us + lease_s * (uint64_t)SIM_S;
	if (address->told.client == client->at + 1 && address->told.until_us >= until_us &&
		address->told.quorum)
		return;
	address->told = (struct sim_told){.client = (uint16_t)(client->at + 1),
		.node = (uint8_t)node->at,
		.quorum = known,
		.at_us = sim->now_us,
		.until_us = until_us};
}

void sim_check_forget_told(struct sim *sim)
{
	for (unsigned i = 0; i < SIM_ADDRESSES; i++)
		sim->address[i].told.client = 0;
}

static bool reserves_another(const Pxe__Host *host, ipaddr ip)
{
	if (host == NULL || (host->ip.len == 0 && host->n_more_ip == 0) ||
		msg_ip_get(host->ip) == ip)
		return false;
	for (size_t i = 0; i < host->n_more_ip; i++)
		if (msg_ip_get(host->more_ip[i]) == ip)
			return false;
	return true;
}

/* A reservation moves its machine: it is refused what it had before. */
static bool has_another_fixed(
	const struct sim_node *node, const struct sim_client *client, ipaddr ip)
{
	const struct model *model = replica_model(node->replica);
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;
	uint8_t mac[sizeof client->mac], id[SIM_CLIENT_IDENTITY_BYTES], uuid[16];

	memcpy(mac, client->mac, sizeof mac);
	memcpy(id + 1, client->mac, sizeof client->mac);
	id[0] = (uint8_t)client->boots;
	who.mac = (ProtobufCBinaryData){.data = mac, .len = sizeof mac};
	who.client_id = (ProtobufCBinaryData){.data = id, .len = sizeof id};
	sim_client_uuid(client->at, uuid);
	who.uuid = (ProtobufCBinaryData){.data = uuid, .len = sizeof uuid};
	/* A request without these identifiers belongs to the host that its MAC address is bound to. */
	return reserves_another(model_client_of(model, NULL, &who).host, ip) ||
	       reserves_another(model_bound_host_of_mac(model, mac, sizeof mac), ip);
}

/* Does this node know best which address the client has: from its own journal, or as it was taken
 * over from there? What it extends alone of the cluster's bindings ends with their promise [R3];
 * and a client that has two addresses, of the cluster or of this node alone, may be offered either.
 */
static bool knows_best(const struct sim_node *node, const struct sim_client *client, ipaddr other)
{
	const struct model *model = replica_model(node->replica);
	struct lease lease;

	if (model_lease_of_ip(model, other, &lease) && is_of_client(&lease, client) &&
		lease.state == PXE__LEASE_STATE__LEASE_BOUND)
		return false;
	const struct sim_address *second = sim_address(node->sim, other);
	if (second != NULL && second->told.client == client->at + 1 &&
		second->told.node == node->at && second->told.until_us > node->sim->now_us)
		return false;
	/* What an earlier process may have told the cluster of is the cluster's to extend; it may
	 * take that over at the very moment of the offer. */
	const struct sim_told *told = &sim_address(node->sim, client->ip)->told;
	bool is_settled = told->at_us >= node->up_since_us ||
			  node->sim->now_us - node->up_since_us > (uint64_t)SIM_S;
	if (model_lease_of_ip(model, client->ip, &lease))
		return lease.state == PXE__LEASE_STATE__LEASE_BOUND && !is_isolated(node) &&
		       is_settled;
	return model_block_of(model, client->ip) != NULL && told->at_us >= node->up_since_us;
}

/* An OFFER that is made with the quorum is a promise [P4], unless it repeats one that is about to
 * end. What comes from a node's reserve is in that node's memory only. */
static void note_promise(
	struct sim *sim, const struct sim_node *node, struct sim_client *client, ipaddr ip)
{
	const struct model *model = replica_model(node->replica);
	struct lease lease;
	bool is_ending = model_lease_of_ip(model, ip, &lease) &&
			 lease.expires_ms < log_time_ms(sim, node) + OFFER_MS + SLACK_MS;

	client->promised_ip =
		is_isolated(node) || is_ending || model_block_of(model, ip) != NULL ? 0 : ip;
	client->promised_us = sim->now_us;
}

static bool is_promised(const struct sim *sim, const struct sim_client *client, ipaddr ip)
{
	const struct sim_address *address = sim_address((struct sim *)(uintptr_t)sim, ip);

	return address != NULL && client->promised_ip == ip && !sim->forgets && !address->touched &&
	       client->promised_us >= address->declined_us &&
	       sim->now_us < client->promised_us + OFFER_MS * (uint64_t)SIM_MS;
}

/* A machine keeps its address from one stage of its boot to the next [P6], as far as this node
 * knows of it: what it leased alone stands until the cluster has taken it over, and then too. */
void sim_check_offered(struct sim *sim, struct sim_node *node, struct sim_client *client, ipaddr ip)
{
	const struct sim_address *address = sim_address(sim, client->ip);
	const ipaddr chosen_ip =
		client->state == SIM_CLIENT_REQUEST ? client->offered_ip : client->ip;

	note_promise(sim, node, client, ip);
	client->may_block_offer |=
		(is_isolated(node) && sim->node_count == 2) || (chosen_ip != 0 && ip != chosen_ip);
	/* The client may have selected that offer already, so the node repeats it with the quorum. */
	if (ip == client->alone_ip && sim->now_us < client->alone_us + SIM_S)
		return;
	if (is_isolated(node)) {
		client->alone_ip = ip;
		client->alone_us = sim->now_us;
	}
	if (address == NULL || client->ip == ip || address->told.client != client->at + 1 ||
		address->told.node != node->at || address->told.quorum ||
		address->told.until_us < sim->now_us + LEFT_US || is_excused(address) ||
		has_another_fixed(node, client, client->ip) || !knows_best(node, client, ip))
		return;
	fail(sim, SIM_OTHER_ADDRESS, client, client->ip,
		"node %u leased it to client %u, and offers it %s", node->at + 1, client->at,
		TEXT_IP(ip));
}

/* Outside of pools and reservations, an address is derived from the machine's MAC address, whatever
 * its DUID and IAID [P6]. A node that knows of a quarantine respects it. */
void sim_check_assigned(
	struct sim *sim, struct sim_node *node, struct sim_client *client, ipaddr ip)
{
	uint8_t identity[SIM_CLIENT_IDENTITY_BYTES] = {1};
	struct lease lease;

	memcpy(identity + 1, client->mac, sizeof client->mac);
	if ((uint64_t)ip >= SIM_SUBNET_IPS && !derived_ip_is_of(ip, identity, sizeof identity))
		fail(sim, SIM_OTHER_ADDRESS, client, ip,
			"it is not derived from the MAC address of client %u", client->at);
	if (model_lease_of_ip(replica_model(node->replica), ip, &lease) && lease.client_len > 0 &&
		lease.client[0] != identity[0])
		fail(sim, SIM_OTHER_ADDRESS, client, ip,
			"node %u gives client %u a second lease, under its DUID", node->at + 1,
			client->at);
	if (!is_isolated(node) && model_lease_of_ip(replica_model(node->replica), ip, &lease) &&
		lease.state == PXE__LEASE_STATE__LEASE_DECLINED &&
		client->state == SIM_CLIENT_DISCOVER &&
		sim->now_us > sim_address(sim, ip)->declined_us &&
		lease.expires_ms > replica_now_ms(node->replica) + SLACK_MS)
		fail(sim, SIM_CONTRACT, client, ip,
			"node %u assigns it although it is in quarantine", node->at + 1);
}

void sim_check_moved_away(struct sim *sim, struct sim_node *node, struct sim_client *client)
{
	const struct sim_address *address = sim_address(sim, client->ip);
	struct lease lease;

	/* In a pair, the client's own DECLINE may be committed long after the other node renewed the lease. */
	if (model_agreement(replica_model(node->replica))->count > 0 &&
		model_lease_of_ip(replica_model(node->replica), client->ip, &lease) &&
		lease.state == PXE__LEASE_STATE__LEASE_DECLINED)
		return;
	/* A survivor may know only another lease of the client, which it granted in isolation. */
	if (!sim->recovered && !is_excused(address) && sim_check_holds(sim, client, client->ip) &&
		!has_another_fixed(node, client, client->ip))
		fail(sim, SIM_OTHER_ADDRESS, client, client->ip,
			"node %u moves client %u away from it", node->at + 1, client->at);
}

void sim_check_nak(struct sim *sim, struct sim_node *node, struct sim_client *client, ipaddr ip)
{
	const struct sim_address *address = sim_address(sim, ip);
	struct replica_view view;

	sim_trace(sim, SIM_TRACE_NAK, (int)node->at, (int)client->at, ip, 0, "");
	sim->counts.naks++;
	replica_get_view(node->replica, &view);
	/* What the log refused is told when it is applied, though the quorum may be gone by then; a
	 * process that stood still applies late what came meanwhile. */
	bool awoke = sim->now_us - node->paused_until_us < REFUSED_MS * (uint64_t)1000;
	if (!view.has_quorum && view.no_quorum_ms > REFUSED_MS && !awoke)
		fail(sim, SIM_BAD_NAK, client, ip, "node %u refuses client %u without the quorum",
			node->at + 1, client->at);
	if (address != NULL && !is_excused(address) && sim_check_holds(sim, client, ip) &&
		!has_another_fixed(node, client, ip))
		fail(sim, SIM_BAD_NAK, client, ip, "node %u refuses client %u what it holds",
			node->at + 1, client->at);
	if (is_promised(sim, client, ip) && !has_another_fixed(node, client, ip))
		fail(sim, SIM_BAD_NAK, client, ip, "node %u refuses client %u what it was offered",
			node->at + 1, client->at);
}

/* An isolated node renews only the port that the lease names. */
static bool has_other_port(const struct sim *sim, const struct sim_client *client)
{
	for (unsigned i = 0; i < sim->client_count; i++)
		if (i != client->at && sim->client[i].machine == client->machine)
			return true;
	return false;
}

/* A server need not renew the leases that began while it was absent, or those that end by the clock. The mode
 * `outage` checks that residents have neither. */
static bool is_unshared(const struct sim_node *node, ipaddr ip)
{
	const struct model *model = replica_model(node->replica);
	const struct agreement_member *listed = agreement_find(model_agreement(model), node->id);
	struct lease lease;

	return model_lease_of_ip(model, ip, &lease) &&
	       (lease.tenure_ms == AGREEMENT_BY_CLOCK ||
		       (listed->absent_ms != 0 && lease.tenure_ms > listed->absent_ms));
}

/* A listed server renews every lease that it has granted, or that the cluster had granted a second
 * before the node was last up to date. That holds however long ago this was [P3]. */
void sim_check_renewal(
	struct sim *sim, struct sim_node *node, struct sim_client *client, bool is_refused)
{
	const struct sim_address *address = sim_address(sim, client->ip);

	if ((client->state != SIM_CLIENT_RENEW && client->state != SIM_CLIENT_REBIND) ||
		client->known_ip != client->ip || (client->known_by >> node->at & 1) == 0 ||
		!sim_check_holds(sim, client, client->ip) || !is_isolated(node) || node->leaving ||
		agreement_paired_ms(model_agreement(replica_model(node->replica)), node->id) == 0 ||
		is_unshared(node, client->ip))
		return;
	sim->counts.pair_renewals += !is_refused;
	if (is_refused && !address->touched && address->declined_us == 0 && !sim->forgets &&
		sim->counts.reverts == 0 && !node->former && !has_other_port(sim, client))
		fail(sim, SIM_LOST_LEASE, client, client->ip,
			"isolated node %u does not renew the lease of client %u", node->at + 1,
			client->at);
}

/* ---- alarms */

void sim_check_alarm(struct sim *sim, struct sim_node *node, const char *text)
{
	static const char *const bad[] = {"state differs", "conflict"};

	sim_trace(sim, SIM_TRACE_ALARM, (int)node->at, -1, 0, 0, text);
	if (sim->counts.differences > 0 && strstr(text, "conflict") == NULL)
		return; /* it was made to */
	for (unsigned i = 0; i < sizeof bad / sizeof bad[0]; i++)
		if (strstr(text, bad[i]) != NULL)
			sim_fail(sim, SIM_ALARM, "node %u: %s", node->at + 1, text);
}

/* ---- now and then */

/* What a node promised alone dies with it when it is given up, also if it comes back: the cluster
 * goes on without. And it does not hear of what that one promises then, before it falls silent. */
static bool is_untold(const struct sim *sim, const struct sim_told *told)
{
	const struct sim_node *node = &sim->node[told->node];

	if (!told->quorum)
		return node->gone || node->former || told->at_us < node->emptied_us;
	return node->former && told->at_us >= node->returned_us;
}

/* The cluster has acknowledged a reserved address to that client since. The ACK may be lost, and the
 * reservation gone again. */
static bool was_moved(const struct sim *sim, const struct sim_told *told)
{
	for (size_t i = 0; i < SIM_ADDRESSES; i++) {
		const struct sim_address *other = &sim->address[i];
		if (other->touched && other->told.quorum && other->told.client == told->client &&
			other->told.at_us > told->at_us)
			return true;
	}
	return false;
}

/* A survivor cannot know that the end of its log was committed, so a recovery turns the leases there
 * into offers (apply_doubt.c). */
static bool is_in_doubt(const struct sim *sim, const struct sim_node *node, ipaddr ip)
{
	const struct model *model = replica_model(node->replica);
	struct lease lease;

	return sim->recovered && model_lease_of_ip(model, ip, &lease) &&
	       lease.state == PXE__LEASE_STATE__LEASE_OFFERED && lease.since_ms == 0 &&
	       lease.expires_ms >= model_unknown_until_ms(model);
}

/* [P2] what was acknowledged with the quorum is known wherever the state is as new as the leader's.
 * So is what the nodes of the bits in merged_nodes acknowledged without it. */
static void check_told_at(struct sim *sim, const struct sim_node *node, uint32_t merged_nodes)
{
	for (unsigned i = 0; i < sim->client_count; i++) {
		struct sim_client *client = &sim->client[i];
		const struct sim_address *address = sim_address(sim, client->ip);
		const bool isolated_too =
			address != NULL && (merged_nodes >> address->told.node & 1) != 0;
		struct lease lease = {.ip = 0};

		if (address == NULL || address->told.client != i + 1 || is_excused(address) ||
			address->told.until_us <= sim->now_us ||
			has_another_fixed(node, client, client->ip) ||
			sim->now_us - address->told.at_us < FRESH_US ||
			(!address->told.quorum && !isolated_too) || is_untold(sim, &address->told))
			continue;
		uint64_t left_ms = (address->told.until_us - sim->now_us) / SIM_MS;
		if (address->told.quorum && client->known_ip == client->ip &&
			node->disk_us < 20000 && !is_in_doubt(sim, node, client->ip))
			client->known_by |= UINT32_C(1) << node->at;
		if (state_promises(sim, node, client, client->ip, left_ms, &lease) ||
			was_moved(sim, &address->told))
			continue;
		/* It declined the address, or gave it back, before it was told so by a node that
		 * was alone, or did not know yet: kept for it until that is merged, or over. */
		if ((!isolated_too || address->told.quorum) &&
			lease.state == PXE__LEASE_STATE__LEASE_DECLINED &&
			(lease.released_ms != 0 ||
				lease.promised_ms >= log_time_ms(sim, node) + left_ms))
			continue;
		if (lease.ip == 0 || !is_of_machine(sim, &lease, client))
			fail(sim, SIM_LOST_LEASE, client, client->ip,
				"node %u does not know the lease of client %u (%s), "
				"which has %" PRIu64
				" ms left; its state: %d, of ..%02x%02x, promised for %" PRId64
				" ms",
				node->at + 1, i, address->told.quorum ? "quorum" : "isolated",
				left_ms, lease.ip == 0 ? 0 : (int)lease.state, lease.client[5],
				lease.client[6],
				(int64_t)(lease.promised_ms - log_time_ms(sim, node)));
		fail(sim, SIM_SHORTENED, client, client->ip,
			"at node %u the promise to client %u ends %" PRId64
			" ms from now, and it was told %" PRIu64 " ms",
			node->at + 1, i, (int64_t)(lease.promised_ms - log_time_ms(sim, node)),
			left_ms);
	}
}

static bool is_fresh(const struct sim_node *node)
{
	struct replica_view view;

	if (!sim_node_runs(node) || node->former)
		return false;
	/* After its clocks stood still a node looks fresh to itself, and answers only when confirmed. */
	if (node->thaw_us != 0 && node->sim->now_us < node->thaw_us + SIM_S)
		return false;
	replica_get_view(node->replica, &view);
	return view.has_quorum && view.fresh && !view.left_behind;
}

/* A disk that was rolled back has lost its journal. */
static bool has_merged(const struct sim_node *node)
{
	struct dhcp_isolation isolation;

	if (node->service == NULL || node->sim->counts.reverts + node->sim->counts.clones > 0)
		return false;
	dhcp_service_get_isolation_briefly(node->service, &isolation);
	return isolation.journal == 0;
}

/* [P3] could this node answer a new client of the subnet by itself, or with the quorum? */
static bool can_answer(const struct sim_node *node)
{
	struct dhcp_isolation isolation;
	struct replica_view view;

	if (!sim_node_runs(node) || node->service == NULL || node->leaving || node->disk_short)
		return false;
	replica_get_view(node->replica, &view);
	if (view.has_quorum)
		return true;
	dhcp_service_get_isolation(node->service, &isolation);
	return isolation.isolated && isolation.reserve_free > node->sim->options.clients;
}

static void note_answerable(struct sim *sim)
{
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *node = &sim->node[i];

		if (!can_answer(node))
			node->answerable_us = 0;
		else if (node->answerable_us == 0)
			node->answerable_us = sim->now_us;
	}
}

/* An isolated node renews only the port that the lease names: the other one has to ask anew. */
static bool may_be_silence(const struct sim *sim, const struct sim_client *client)
{
	if (client->state != SIM_CLIENT_RENEW && client->state != SIM_CLIENT_REBIND &&
		client->state != SIM_CLIENT_REBOOT)
		return false;
	return has_other_port(sim, client);
}

/* A lease that a cut-off node never learned of is nothing that it could renew, and no reason for a
 * NAK [P4]: the client asks anew when it has run out. So with an address that the cluster offered:
 * an OFFER is no binding unless it is firm [R10], and the client asks anew soon [R3]. */
static bool can_serve(
	const struct sim *sim, const struct sim_node *node, const struct sim_client *client)
{
	const struct model *model = replica_model(node->replica);
	bool selects = client->state == SIM_CLIENT_REQUEST;
	ipaddr ip = selects ? client->offered_ip : client->ip;
	struct replica_view view;
	struct lease lease;

	if (!selects && client->state != SIM_CLIENT_RENEW && client->state != SIM_CLIENT_REBIND &&
		client->state != SIM_CLIENT_REBOOT)
		return true;
	replica_get_view(node->replica, &view);
	if (view.has_quorum)
		return true;
	if (!model_lease_of_ip(model, ip, &lease))
		return selects && model_block_of(model, ip) != NULL;
	if (selects && lease.state == PXE__LEASE_STATE__LEASE_OFFERED)
		return model_offers_are_firm(model) && is_of_client(&lease, client) &&
		       model_stamp_ms(model) < lease.expires_ms;
	return lease.state == PXE__LEASE_STATE__LEASE_BOUND && is_of_machine(sim, &lease, client);
}

/* A client that asks is answered, if the same nodes could have answered it all the time. */
static void check_answers(struct sim *sim)
{
	for (unsigned c = 0; c < sim->client_count; c++) {
		struct sim_client *client = &sim->client[c];
		uint32_t heard = 0;

		for (unsigned i = 0; i < sim->node_count; i++)
			if (sim->node[i].answerable_us != 0 &&
				sim_net_hears(sim, client, &sim->node[i]) &&
				can_serve(sim, &sim->node[i], client))
				heard |= UINT32_C(1) << i;
		client->heard_by &= heard;
		if (client->began_us == 0 || heard == 0 || may_be_silence(sim, client)) {
			client->heard_us = 0;
		} else if (client->heard_us == 0 || client->heard_by == 0) {
			client->heard_us = sim->now_us;
			client->heard_by = heard;
		} else if (sim->now_us - client->heard_us > ANSWER_US) {
			fail(sim, SIM_NO_ANSWER, client, client->ip,
				"client %u has asked for %" PRIu64 " ms", c,
				(sim->now_us - client->began_us) / SIM_MS);
		}
	}
}

void sim_check_now(struct sim *sim)
{
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *node = &sim->node[i];

		if (!node->up)
			continue;
		if (model_merge_conflicts(replica_model(node->replica)) > 0)
			sim_fail(sim, SIM_CONFLICT, "node %u counts %" PRIu64 " merge conflicts",
				i + 1, model_merge_conflicts(replica_model(node->replica)));
		if (is_fresh(node) && !sim_differ_is_odd(node))
			check_told_at(sim, node, has_merged(node) ? UINT32_C(1) << i : 0);
	}
	sim_takeover_check(sim);
	sim_damage_check(sim);
	if (sim->options.check_answers) {
		note_answerable(sim);
		check_answers(sim);
	}
	sim_post(sim, CHECK_US, &(struct sim_event){.kind = SIM_EVENT_CHECK});
}

/* What the leader knows all members know: their digests are equal. */
void sim_check_leader(struct sim *sim)
{
	struct sim_node *leader = sim_node_leader(sim);
	if (leader != NULL && is_fresh(leader))
		check_told_at(sim, leader, UINT32_MAX);
}
