/* The clients, the log and the isolated nodes of isolated_test.c. */
#ifndef TESTS_UNIT_ISOLATED_WORLD_H
#define TESTS_UNIT_ISOLATED_WORLD_H

#include "tests/unit/store/model/model_kit.h"

#include "proto/rule/machine/derived_ip.h"
#include "store/model/lookup/lookup_ip6.h"

#define LISTED  32 /* addresses from the start of the subnet */
#define CLIENTS 10
#define IPS     (LISTED + 2 * CLIENTS) /* in IPv6 also the first two derived ones of each client */
#define NODES   3
#define STEPS   400
#define LOG_MAX (STEPS * 4)
#define PENDING 8

struct entry {
	bool used, merging, returned;
	unsigned client;
	uint64_t serial;
	uint64_t expires_ms; /* by the node's clock; 0: it has restarted since */
	uint64_t state_ms;
};

struct node {
	struct model *model;
	size_t applied;
	int64_t skew_ms;
	bool off;
	struct entry journal[IPS];
};

struct logged {
	uint64_t stamp_ms;
	Pxe__Command *command;
};

struct pending {
	unsigned node; /* 0: empty */
	Pxe__Command *command;
};

struct world {
	struct kit kit; /* the log's end */
	struct node node[NODES + 1];
	struct logged log[LOG_MAX];
	size_t log_count;
	struct pending pending[PENDING];
	uint64_t told_ms[IPS][CLIENTS + 1]; /* the client may use the address before */
	ipaddr ip[IPS];
	unsigned ips;
	size_t ip_bytes;
	uint64_t first_seed, seed, seq;
	unsigned isolated, merged, settled, given, returned, bound, offers, derived;
};

static inline uint64_t below(struct world *world, uint64_t bound)
{
	return kit_below(&world->seed, bound);
}

static inline bool is_ip6(const struct world *world)
{
	return ip_is6(world->ip[0]);
}

static inline ipaddr any_ip(struct world *world)
{
	return world->ip[below(world, world->ips)];
}

/* IPS: it is not one of ours. */
static inline unsigned index_of(const struct world *world, ipaddr ip)
{
	unsigned at = 0;
	while (at < IPS && world->ip[at] != ip)
		at++;
	return at;
}

/* ---- the clients */

static inline void tell(struct world *world, unsigned client, ipaddr ip, uint64_t until_ms)
{
	unsigned at = index_of(world, ip);
	struct kit_who who;
	if (at == IPS &&
		derived_ip_is_of(ip, kit_who(client, &who)->client.data, sizeof who.client))
		return; /* a third one */
	assert_true(at < IPS && client >= 1 && client <= CLIENTS);
	for (unsigned i = 1; i <= CLIENTS; i++) {
		if (i != client && world->told_ms[at][i] > world->kit.now_ms)
			fail_msg("seed %llu: %s is told to client %u, and is client %u's for "
				 "%llu ms",
				(unsigned long long)world->first_seed, TEXT_IP(ip), client, i,
				(unsigned long long)(world->told_ms[at][i] - world->kit.now_ms));
	}
	world->told_ms[at][client] = until_ms;
}

/* ---- the log */

static inline void append(struct world *world, Pxe__Command *command)
{
	assert_true(world->log_count < LOG_MAX);
	struct kit *kit = &world->kit;
	model_begin(kit->model, kit->now_ms, NULL);
	model_apply(kit->model, command, NULL, &kit->result);
	if (kit->result.conflicts != 0)
		fail_msg(
			"seed %llu: %s", (unsigned long long)world->first_seed, kit->result.detail);
	world->log[world->log_count++] =
		(struct logged){.stamp_ms = model_stamp_ms(kit->model), .command = command};
}

static inline Pxe__Command *copy_of(const Pxe__Command *command)
{
	uint8_t packed[4096];
	size_t bytes = pxe__command__get_packed_size(command);
	assert_true(bytes <= sizeof(packed));
	pxe__command__pack(command, packed);
	Pxe__Command *copy = pxe__command__unpack(NULL, bytes, packed);
	assert_non_null(copy);
	return copy;
}

/* A command of no node. */
static inline Pxe__Verdict command(struct world *world, const Pxe__Command *given)
{
	append(world, copy_of(given));
	return world->kit.result.verdict;
}

/* A node's proposal: now, or when the log gets it. */
static inline void propose(struct world *world, unsigned node, Pxe__Command *given)
{
	given->origin = node;
	given->incarnation = 1;
	given->seq = ++world->seq;
	for (unsigned i = 0; i < PENDING && below(world, 2) == 0; i++) {
		if (world->pending[i].node != 0)
			continue;
		world->pending[i] = (struct pending){.node = node, .command = copy_of(given)};
		return;
	}
	append(world, copy_of(given));
}

static inline void step_pending(struct world *world)
{
	struct pending *pending = &world->pending[below(world, PENDING)];
	if (pending->node == 0)
		return;
	append(world, pending->command);
	*pending = (struct pending){0};
}

/* ---- a node learns */

static inline void forget(const struct world *world, struct node *node, const Pxe__Command *known)
{
	if (known->op_case == PXE__COMMAND__OP_MERGE) {
		for (size_t i = 0; i < known->merge->n_lease; i++)
			node->journal[index_of(world, msg_ip_get(known->merge->lease[i]->ip))]
				.used = false;
	} else if (known->op_case == PXE__COMMAND__OP_RESERVE_RETURN) {
		for (unsigned i = 0; i < IPS; i++) {
			struct entry *entry = &node->journal[i];
			const Pxe__BlockPart *part = known->reserve_return->part[0];
			if (entry->used && entry->returned && entry->serial == part->serial &&
				(part->mask >> i & 1) != 0)
				entry->used = false;
		}
	}
}

static inline void learn(struct world *world, unsigned id, size_t upto)
{
	struct node *node = &world->node[id];
	for (; node->applied < upto; node->applied++) {
		const struct logged *next = &world->log[node->applied];
		struct model_result result;
		model_begin(node->model, next->stamp_ms, NULL);
		model_apply(node->model, next->command, NULL, &result);
		if (next->command->origin == id)
			forget(world, node, next->command);
	}
	if (node->applied == world->log_count)
		kit_assert_same_digest(node->model, world->kit.model);
}

/* ---- a node acts alone */

static inline uint64_t node_now_ms(const struct world *world, const struct node *node)
{
	return (uint64_t)((int64_t)world->kit.now_ms + node->skew_ms);
}

/* The client has it from us, nobody else does, and nothing of it is under way. */
static inline bool may_touch(const struct world *world, const struct node *node, ipaddr ip,
	unsigned client, uint64_t serial)
{
	const struct entry *entry = &node->journal[index_of(world, ip)];
	if (!entry->used)
		return true;
	if (entry->merging || entry->returned)
		return false;
	if (entry->client == client && entry->serial == serial)
		return true;
	return entry->expires_ms != 0 &&
	       node_now_ms(world, node) >= entry->expires_ms + MODEL_REST_MS;
}

static inline void lease_alone(struct world *world, struct node *node, ipaddr ip, unsigned client,
	uint64_t serial, uint64_t lease_ms)
{
	struct entry *entry = &node->journal[index_of(world, ip)];
	uint64_t state_ms = model_stamp_ms(node->model);
	if (entry->used && entry->state_ms < state_ms)
		state_ms = entry->state_ms; /* what it told before is not merged yet */
	*entry = (struct entry){.used = true,
		.client = client,
		.serial = serial,
		.expires_ms = node_now_ms(world, node) + lease_ms,
		.state_ms = state_ms};
	tell(world, client, ip, world->kit.now_ms + lease_ms);
	world->isolated++;
}

/* [R3] [R10] */
static inline void extend_alone(struct world *world, struct node *node, ipaddr ip)
{
	struct lease lease;
	if (!model_lease_of_ip(node->model, ip, &lease) ||
		!model_lease_is_extendable(node->model, &lease))
		return;
	uint64_t now_ms = node_now_ms(world, node);
	unsigned client = lease.client[6];
	if (now_ms >= lease.promised_ms || !may_touch(world, node, ip, client, 0))
		return;
	uint64_t left_ms = lease.promised_ms - now_ms;
	if (lease.state == S(OFFERED) && left_ms > model_mclt_ms(node->model))
		left_ms = model_mclt_ms(node->model);
	lease_alone(world, node, ip, client, 0, 1 + below(world, left_ms));
	world->offers += lease.state == S(OFFERED);
}

/* [R5] */
static inline void fixed_alone(struct world *world, struct node *node, ipaddr ip, unsigned client)
{
	struct kit_who who;
	const Pxe__Subnet *subnet = model_subnet(node->model, "lab");
	if (!model_is_fixed_to(node->model, subnet,
		    model_client_of(node->model, subnet, kit_who(client, &who)), ip) ||
		!may_touch(world, node, ip, client, 0))
		return;
	lease_alone(world, node, ip, client, 0, 1 + below(world, model_mclt_ms(node->model)));
}

static inline void derived_alone(struct world *world, struct node *node, ipaddr ip)
{
	struct kit_who who;
	struct lease lease;
	unsigned client = (uint8_t)ip;
	if (!model_is_derived_for(
		    node->model, model_subnet(node->model, "lab"), kit_who(client, &who), ip) ||
		model_is_on_hold(node->model, ip) || !may_touch(world, node, ip, client, 0) ||
		(model_lease_of_ip(node->model, ip, &lease) && lease.state == S(DECLINED)))
		return;
	lease_alone(world, node, ip, client, 0, 1 + below(world, model_mclt_ms(node->model)));
	world->derived++;
}

/* [R1] */
static inline void own_alone(
	struct world *world, unsigned id, struct node *node, ipaddr ip, unsigned client)
{
	const Pxe__Block *block = model_block_of(node->model, ip);
	if (block == NULL || block->owner != id ||
		!may_touch(world, node, ip, client, block->serial))
		return;
	lease_alone(world, node, ip, client, block->serial,
		1 + below(world, model_mclt_ms(node->model)));
}

static inline void decline_alone(struct world *world, struct node *node, ipaddr ip)
{
	struct entry *entry = &node->journal[index_of(world, ip)];
	if (entry->used && !entry->returned)
		world->told_ms[index_of(world, ip)][entry->client] = 0;
}

static inline void act_alone(struct world *world, unsigned id, ipaddr ip, unsigned client)
{
	struct node *node = &world->node[id];
	switch (below(world, 8)) {
	case 0:
	case 1: extend_alone(world, node, ip); break;
	case 2: {
		const Pxe__Host *host = model_host_of_ip(node->model, ip);
		if (host != NULL)
			fixed_alone(
				world, node, ip, host->mac[world->isolated % host->n_mac].data[5]);
		else
			derived_alone(world, node, ip);
		break;
	}
	case 3: decline_alone(world, node, ip); break;
	default: own_alone(world, id, node, ip, client); break;
	}
}

/* Some address that it may do something with. */
static inline void step_alone(struct world *world, unsigned id)
{
	unsigned before = world->isolated;
	for (unsigned i = 0; i < 12 && world->isolated == before; i++)
		act_alone(world, id, any_ip(world), 1 + (unsigned)below(world, CLIENTS));
}

/* ---- a node tells the cluster */

static inline void step_merge(struct world *world, unsigned id)
{
	struct node *node = &world->node[id];
	Pxe__IsolatedLease leases[IPS], *pointers[IPS];
	struct kit_who who[IPS];
	uint8_t bytes[IPS][IP_BYTES_MAX];
	Pxe__Merge merge = PXE__MERGE__INIT;
	Pxe__Command given = PXE__COMMAND__INIT;
	for (unsigned i = 0; i < IPS; i++) {
		struct entry *entry = &node->journal[i];
		if (!entry->used || entry->merging || entry->returned || below(world, 3) == 0)
			continue;
		Pxe__IsolatedLease *lease = &leases[merge.n_lease];
		pxe__isolated_lease__init(lease);
		ip_write(world->ip[i], bytes[i]);
		lease->ip = kit_bytes(bytes[i], world->ip_bytes);
		lease->who = kit_who(entry->client, &who[i]);
		lease->subnet = (char *)(uintptr_t) "lab";
		lease->serial = entry->serial;
		lease->expires_ms = entry->expires_ms;
		entry->merging = true;
		pointers[merge.n_lease++] = lease;
	}
	merge.lease = pointers;
	given.op_case = PXE__COMMAND__OP_MERGE;
	given.merge = &merge;
	if (merge.n_lease == 0)
		return;
	world->merged += (unsigned)merge.n_lease;
	propose(world, id, &given);
}

static inline bool first_block(void *ctx, const Pxe__Block *block)
{
	*(const Pxe__Block **)ctx = block;
	return false;
}

static inline void step_return(struct world *world, unsigned id)
{
	struct node *node = &world->node[id];
	const Pxe__Block *block = NULL;
	model_each_block(node->model, id, first_block, &block);
	if (block == NULL)
		return;
	Pxe__BlockPart part = PXE__BLOCK_PART__INIT, *parts[1] = {&part};
	Pxe__ReserveReturn given = PXE__RESERVE_RETURN__INIT;
	Pxe__Command to_log = PXE__COMMAND__INIT;
	part.serial = block->serial;
	for (unsigned i = 0; i < IPS; i++) {
		struct entry *entry = &node->journal[i];
		if ((block->mask >> i & 1) == 0 || entry->used || below(world, 2) == 0)
			continue;
		*entry = (struct entry){.used = true,
			.returned = true,
			.serial = block->serial,
			.state_ms = model_stamp_ms(node->model)};
		part.mask |= UINT64_C(1) << i;
	}
	given.part = parts;
	given.n_part = 1;
	to_log.op_case = PXE__COMMAND__OP_RESERVE_RETURN;
	to_log.reserve_return = &given;
	if (part.mask == 0)
		return;
	world->returned++;
	propose(world, id, &to_log);
}

static inline void step_restart(struct node *node)
{
	for (unsigned i = 0; i < IPS; i++)
		node->journal[i].expires_ms = 0;
}

static inline void step_node(struct world *world)
{
	unsigned id = 1 + (unsigned)below(world, NODES);
	struct node *node = &world->node[id];
	if (node->off)
		return;
	switch (below(world, 12)) {
	case 0:
	case 1: learn(world, id, world->log_count); break;
	case 2:
		learn(world, id,
			node->applied + below(world, world->log_count - node->applied + 1));
		break;
	case 3:
		learn(world, id, world->log_count);
		step_merge(world, id);
		break;
	case 4: step_return(world, id); break;
	case 5:
		if (below(world, 4) == 0)
			step_restart(node);
		break;
	default: step_alone(world, id); break;
	}
}

#endif
