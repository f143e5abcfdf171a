/* Three nodes that act on old prefixes of one log, as nodes without the quorum do, and clients that
 * remember what they were told: no address is two clients' at any moment [P1], and no merge finds a
 * conflict [R6].
 *
 * The nodes are reduced to the rules of what they may do: [R1] to [R5], the journal, and reports of
 * what is settled. Their clocks are off by a second either way; their proposals may be applied long
 * after they were made; they lose their memory but for the journal.
 *
 * PXE_MODEL_SEEDS: how many seeds it runs (default 1500); PXE_MODEL_SEED: the first. */
#include "tests/unit/store/model/lease/isolated_world.h"

/* ---- the quorum */

static uint64_t node_settled_ms(const struct node *node)
{
	uint64_t settled_ms = model_stamp_ms(node->model);
	for (unsigned i = 0; i < IPS; i++) {
		const struct entry *entry = &node->journal[i];
		if (entry->used && entry->state_ms < settled_ms)
			settled_ms = entry->state_ms;
	}
	return settled_ms;
}

static void step_settle(struct world *world)
{
	Pxe__Settle settle = PXE__SETTLE__INIT;
	Pxe__Command given = PXE__COMMAND__INIT;
	settle.settled_ms = UINT64_MAX;
	for (unsigned id = 1; id <= NODES; id++) {
		const struct node *node = &world->node[id];
		uint64_t known_ms = node->off ? UINT64_MAX : node_settled_ms(node);
		if (known_ms < settle.settled_ms)
			settle.settled_ms = known_ms;
	}
	given.op_case = PXE__COMMAND__OP_SETTLE;
	given.settle = &settle;
	Pxe__Verdict verdict = command(world, &given);
	assert_true(verdict == V(OK) || verdict == V(STALE) || verdict == V(CONFLICT));
	if (verdict == V(OK))
		world->settled++;
}

static void step_give(struct world *world)
{
	Pxe__ReserveGive give = PXE__RESERVE_GIVE__INIT;
	Pxe__Command given = PXE__COMMAND__INIT;
	give.owner = 1 + below(world, NODES);
	give.subnet = (char *)(uintptr_t) "lab";
	give.count = 1 + (uint32_t)below(world, 4);
	given.op_case = PXE__COMMAND__OP_RESERVE_GIVE;
	given.reserve_give = &give;
	if (command(world, &given) == V(OK))
		world->given++;
}

/* Who takes what is reserved for it uses no longer what it had: the log has ended that. */
static void let_go(struct world *world, unsigned client, ipaddr but_ip)
{
	for (unsigned at = 0; at < world->ips; at++) {
		struct lease lease;
		if (world->ip[at] != but_ip &&
			model_lease_of_ip(world->kit.model, world->ip[at], &lease) &&
			lease.client[6] == client && lease.released_ms == world->kit.now_ms)
			world->told_ms[at][client] = 0;
	}
}

/* The node that hears the REQUEST has lost the quorum. */
static void request_alone(struct world *world, ipaddr ip)
{
	unsigned id = 1 + (unsigned)below(world, NODES);
	if (world->node[id].off || index_of(world, ip) == IPS)
		return;
	learn(world, id, world->log_count);
	extend_alone(world, &world->node[id], ip);
}

static void step_lease(struct world *world)
{
	struct kit_who who;
	uint8_t bytes[IP_BYTES_MAX];
	unsigned client = 1 + (unsigned)below(world, CLIENTS);
	ipaddr ip = any_ip(world);
	const struct lease *lease = &world->kit.result.lease;
	Pxe__Offer offer = PXE__OFFER__INIT;
	Pxe__Bind bind = PXE__BIND__INIT;
	Pxe__Command given = PXE__COMMAND__INIT;
	ip_write(ip, bytes);
	offer.who = bind.who = kit_who(client, &who);
	offer.subnet = bind.subnet = (char *)(uintptr_t) "lab";
	if (below(world, 2) == 0) {
		offer.wanted_ip = kit_bytes(bytes, world->ip_bytes);
		given.op_case = PXE__COMMAND__OP_OFFER;
		given.offer = &offer;
		if (command(world, &given) != V(OK))
			return;
		if (below(world, 3) == 0) {
			if (below(world, 2) == 0)
				request_alone(world, lease->ip);
			return;
		}
		ip_write(lease->ip, bytes);
	}
	bind.ip = kit_bytes(bytes, world->ip_bytes);
	bind.create = below(world, 2) == 0;
	bind.lease_s = (uint32_t)below(world, 40);
	bind.choose = is_ip6(world) && below(world, 4) != 0;
	given.op_case = PXE__COMMAND__OP_BIND;
	given.bind = &bind;
	if (command(world, &given) != V(OK))
		return;
	world->bound++;
	if (bind.create && !is_ip6(world))
		let_go(world, client, lease->ip);
	tell(world, client, lease->ip, lease->expires_ms);
}

/* RELEASE and DECLINE by a client that has been told so; by whichever node. */
static void step_give_up(struct world *world)
{
	struct kit_who who;
	uint8_t bytes[IP_BYTES_MAX];
	unsigned at = (unsigned)below(world, world->ips),
		 client = 1 + (unsigned)below(world, CLIENTS);
	Pxe__Release release = PXE__RELEASE__INIT;
	Pxe__Decline decline = PXE__DECLINE__INIT;
	Pxe__Command given = PXE__COMMAND__INIT;
	if (world->told_ms[at][client] <= world->kit.now_ms)
		return;
	ip_write(world->ip[at], bytes);
	release.client = decline.client = kit_who(client, &who)->client;
	release.ip = decline.ip = kit_bytes(bytes, world->ip_bytes);
	given.op_case = PXE__COMMAND__OP_RELEASE;
	given.release = &release;
	if (below(world, 3) == 0) {
		given.op_case = PXE__COMMAND__OP_DECLINE;
		given.decline = &decline;
	}
	command(world, &given);
	world->told_ms[at][client] = 0;
}

static void step_probe_or_sweep(struct world *world)
{
	uint8_t bytes[IP_BYTES_MAX];
	Pxe__Decline decline = PXE__DECLINE__INIT;
	Pxe__Sweep sweep = PXE__SWEEP__INIT;
	Pxe__Command given = PXE__COMMAND__INIT;
	ip_write(any_ip(world), bytes);
	decline.ip = kit_bytes(bytes, world->ip_bytes);
	decline.by_probe = true;
	given.op_case = PXE__COMMAND__OP_SWEEP;
	given.sweep = &sweep;
	if (below(world, 6) == 0) {
		given.op_case = PXE__COMMAND__OP_DECLINE;
		given.decline = &decline;
	}
	command(world, &given);
}

static void put(struct world *world, Pxe__Put *put_)
{
	Pxe__Command given = PXE__COMMAND__INIT;
	given.op_case = PXE__COMMAND__OP_PUT;
	given.put = put_;
	command(world, &given);
}

static void step_host(struct world *world)
{
	char name[16];
	uint8_t bytes[IP_BYTES_MAX], mac[6], second_mac[6];
	unsigned client = 1 + (unsigned)below(world, CLIENTS);
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__Put put_ = PXE__PUT__INIT;
	ProtobufCBinaryData macs[2];
	snprintf(name, sizeof(name), "host%u", (unsigned)below(world, 4));
	kit_mac(client, mac);
	macs[0] = kit_bytes(mac, 6);
	ip_write(world->ip[4] + (uint32_t)below(world, 10), bytes);
	host.name = name;
	host.mac = macs;
	/* Two ports of a host are two clients in IPv6. */
	kit_mac(client % CLIENTS + 1, second_mac);
	macs[1] = kit_bytes(second_mac, 6);
	host.n_mac = is_ip6(world) ? 1 + below(world, 2) : 1;
	host.ip = kit_bytes(bytes, below(world, 4) == 0 ? 0 : world->ip_bytes);
	put_.object_case = PXE__PUT__OBJECT_HOST;
	put_.host = &host;
	put(world, &put_);
}

static void step_pool(struct world *world)
{
	uint8_t first[IP_BYTES_MAX], last[IP_BYTES_MAX];
	ipaddr ip = world->ip[4] + (uint32_t)below(world, 12);
	Pxe__Pool pool = PXE__POOL__INIT;
	Pxe__Put put_ = PXE__PUT__INIT;
	ip_write(ip, first);
	ip_write(ip + (uint32_t)below(world, (uint64_t)(world->ip[0] + LISTED - ip)), last);
	pool.name = (char *)(uintptr_t) "lab-1";
	pool.subnet = (char *)(uintptr_t) "lab";
	pool.first_ip = kit_bytes(first, world->ip_bytes);
	pool.last_ip = kit_bytes(last, world->ip_bytes);
	put_.object_case = PXE__PUT__OBJECT_POOL;
	put_.pool = &pool;
	put(world, &put_);
}

static void step_mclt(struct world *world)
{
	const Pxe__Settings *old = model_settings(world->kit.model);
	Pxe__Settings settings = *old;
	Pxe__Put put_ = PXE__PUT__INIT;
	settings.mclt_s = 5 + (uint32_t)below(world, 60);
	put_.object_case = PXE__PUT__OBJECT_SETTINGS;
	put_.settings = &settings;
	put(world, &put_);
}

static void step_delete(struct world *world)
{
	char name[16];
	Pxe__Delete remove = PXE__DELETE__INIT;
	Pxe__Command given = PXE__COMMAND__INIT;
	bool is_pool = below(world, 4) == 0;
	snprintf(name, sizeof(name), "host%u", (unsigned)below(world, 4));
	remove.kind = is_pool ? PXE__OBJECT_KIND__OBJECT_POOL : PXE__OBJECT_KIND__OBJECT_HOST;
	remove.name = is_pool ? (char *)(uintptr_t) "lab-1" : name;
	given.op_case = PXE__COMMAND__OP_REMOVE;
	given.remove = &remove;
	command(world, &given);
}

/* A node is switched off for good; an operator says so at some later time. */
static void step_force(struct world *world)
{
	Pxe__MemberRemove leave = PXE__MEMBER_REMOVE__INIT;
	Pxe__MemberGone gone = PXE__MEMBER_GONE__INIT;
	Pxe__Command given = PXE__COMMAND__INIT;
	if (world->node[NODES].off || below(world, 10) != 0)
		return;
	world->node[NODES].off = true;
	leave.name = (char *)(uintptr_t) "pxe3";
	leave.force = true;
	given.op_case = PXE__COMMAND__OP_MEMBER_REMOVE;
	given.member_remove = &leave;
	assert_int_equal(command(world, &given), V(OK));
	gone.id = NODES;
	given.op_case = PXE__COMMAND__OP_MEMBER_GONE;
	given.member_gone = &gone;
	assert_int_equal(command(world, &given), V(OK));
}

/* Offers are firm while two of the three nodes vote. */
static void step_vote(struct world *world)
{
	Pxe__MemberSet set = PXE__MEMBER_SET__INIT;
	Pxe__Command given = PXE__COMMAND__INIT;
	set.name = (char *)(uintptr_t) "pxe3";
	set.mode = below(world, 3) == 0 ? PXE__MEMBER_MODE__MEMBER_MODE_PROMOTE
					: PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE;
	given.op_case = PXE__COMMAND__OP_MEMBER_SET;
	given.member_set = &set;
	command(world, &given);
}

static void step_quorum(struct world *world)
{
	switch (below(world, 17)) {
	case 0:
	case 1: step_give(world); break;
	case 2:
	case 3: step_settle(world); break;
	case 4: step_host(world); break;
	case 5: below(world, 2) == 0 ? step_delete(world) : step_pool(world); break;
	case 6: below(world, 4) == 0 ? step_mclt(world) : step_force(world); break;
	case 7:
	case 8: step_give_up(world); break;
	case 9:
	case 10: step_probe_or_sweep(world); break;
	case 11: step_vote(world); break;
	default: step_lease(world); break;
	}
}

/* Often to the edge of what somebody was told, and a little beyond: that is where it breaks. */
static void step_time(struct world *world)
{
	static const uint64_t after[] = {0, 1000, 1999, 2999, 3000, 3001};
	uint64_t now_ms = world->kit.now_ms, at_ms = now_ms + 1 + below(world, 3000);
	unsigned at = (unsigned)below(world, world->ips);
	struct lease lease;
	if (below(world, 3) == 0 && model_lease_of_ip(world->kit.model, world->ip[at], &lease)) {
		uint64_t edge_ms = lease.promised_ms + after[below(world, 6)];
		if (edge_ms > now_ms)
			at_ms = edge_ms;
	}
	world->kit.now_ms = at_ms;
}

/* ---- the run */

static void world_set_addresses(struct world *world, ipaddr network)
{
	world->ip_bytes = ip_bits(network) / 8;
	world->ips = ip_is6(network) ? IPS : LISTED;
	for (unsigned at = 0; at < LISTED; at++)
		world->ip[at] = network + at;
	for (unsigned i = 0; LISTED + i < world->ips; i++) {
		struct kit_who who;
		kit_who(1 + i / 2, &who);
		world->ip[LISTED + i] = derived_ip(network, who.client, sizeof who.client, i % 2);
	}
}

static struct world *world_new(uint64_t seed, const char *network)
{
	struct world *world = calloc(1, sizeof(*world));
	assert_non_null(world);
	world->first_seed = world->seed = seed;
	kit_init_bare(&world->kit);
	world_set_addresses(world, kit_address(network));
	assert_int_equal(
		kit_subnet(&world->kit, "lab", network, is_ip6(world) ? 64 : 24, NULL), V(OK));
	if (!is_ip6(world) || seed % 2 == 0)
		assert_int_equal(kit_pool(&world->kit, "lab-1", "lab", TEXT_IP(world->ip[8]),
					 TEXT_IP(world->ip[20])),
			V(OK));
	kit_join(&world->kit, 2, PXE__MEMBER_ROLE__MEMBER_FULL);
	assert_int_equal(kit_join(&world->kit, 3, PXE__MEMBER_ROLE__MEMBER_FULL), NODES);
	for (unsigned id = 1; id <= NODES; id++) {
		world->node[id].model = kit_load(&world->kit.disk);
		world->node[id].skew_ms = (int64_t)below(world, 2001) - 1000;
	}
	return world;
}

static void world_free(struct world *world)
{
	for (size_t i = 0; i < world->log_count; i++)
		pxe__command__free_unpacked(world->log[i].command, NULL);
	for (unsigned i = 0; i < PENDING; i++)
		if (world->pending[i].node != 0)
			pxe__command__free_unpacked(world->pending[i].command, NULL);
	for (unsigned id = 1; id <= NODES; id++)
		model_free(world->node[id].model);
	model_free(world->kit.model);
	kit_disk_fini(&world->kit.disk);
	free(world);
}

static void run(uint64_t seed, const char *network, unsigned *sums)
{
	struct world *world = world_new(seed, network);
	for (unsigned i = 0; i < STEPS; i++) {
		uint64_t what = below(world, 10);
		if (what < 1)
			step_time(world);
		else if (what < 2)
			step_pending(world);
		else if (what < 6)
			step_node(world);
		else
			step_quorum(world);
		model_each_block(world->kit.model, 0, kit_check_block, world->kit.model);
	}
	sums[0] += world->isolated;
	sums[1] += world->merged;
	sums[2] += world->settled;
	sums[3] += world->given;
	sums[4] += world->returned;
	sums[5] += world->bound;
	sums[6] += world->offers;
	sums[7] += world->derived;
	world_free(world);
}

static void run_seeds(const char *network, unsigned sum_count)
{
	static const char *const what[] = {"leases without the quorum", "merged leases",
		"settlements", "gifts", "returns", "leases with the quorum",
		"offers granted without the quorum", "derived leases without the quorum"};
	unsigned sums[8] = {0};
	const char *setting = getenv("PXE_MODEL_SEEDS"), *first = getenv("PXE_MODEL_SEED");
	uint64_t seeds = setting != NULL ? strtoull(setting, NULL, 10) : 1500;
	uint64_t seed = first != NULL ? strtoull(first, NULL, 10) : 1;
	for (uint64_t end = seed + seeds; seed < end; seed++)
		run(seed, network, sums);
	for (unsigned i = 0; i < sum_count; i++) {
		print_message("%u %s\n", sums[i], what[i]);
		assert_true(sums[i] > seeds);
	}
}

static void test_p1_no_address_has_two_clients_whatever_prefix_a_node_acts_on(void **state)
{
	(void)state;
	run_seeds("10.0.0.0", 7);
}

static void test_p1_holds_for_ipv6_pools_reservations_and_derived_addresses(void **state)
{
	(void)state;
	run_seeds("2001:db8:20::", 8);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_p1_no_address_has_two_clients_whatever_prefix_a_node_acts_on),
		cmocka_unit_test(test_p1_holds_for_ipv6_pools_reservations_and_derived_addresses),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
