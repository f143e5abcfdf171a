/* First OFFERs without the log, of addresses that were asked for before anybody came. */
#include "node/dhcp4/dhcp4_ahead.h"
#include "node/dhcp4/dhcp4_strip.h"
#include "tests/unit/node/dhcp4/dhcp4_rig.h"

#define NODES 3

struct cluster {
	struct rig node[NODES];
};

/* Little is kept for declared hosts: the pool has plenty. */
static void put_settings(struct rig *rig, uint32_t reserve_percent)
{
	Pxe__Settings settings;
	uint8_t server_ip[4];
	Pxe__Put put = PXE__PUT__INIT;
	rig_settings_fill(&settings, PXE__DHCP_MODE__DHCP_ON, server_ip);
	settings.known_percent = 1;
	settings.next_member_id = 4;
	settings.reserve_percent = reserve_percent;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	rig_put(rig, &put);
}

static int setup(void **state)
{
	struct cluster *cluster = calloc(1, sizeof *cluster);
	assert_non_null(cluster);
	rig_init(&cluster->node[0]);
	rig_join(&cluster->node[0], 2);
	rig_join(&cluster->node[0], 3);
	for (size_t i = 1; i < NODES; i++)
		rig_init_peer(&cluster->node[i], &cluster->node[0], i + 1);
	put_settings(&cluster->node[0], 1); /* none is to be given */
	*state = cluster;
	return 0;
}

static int teardown(void **state)
{
	struct cluster *cluster = *state;
	for (size_t i = NODES; i > 0; i--)
		rig_fini(&cluster->node[i - 1]);
	free(cluster);
	return 0;
}

static const Pxe__Subnet *put_large(struct rig *rig)
{
	Pxe__Subnet subnet = PXE__SUBNET__INIT;
	uint8_t network_ip[4];
	Pxe__Put put = PXE__PUT__INIT;
	msg_ip4_put(IP(10, 64, 0, 0), network_ip);
	subnet.name = (char *)(uintptr_t) "large";
	subnet.network_ip = (ProtobufCBinaryData){4, network_ip};
	subnet.prefix_len = 12;
	put.object_case = PXE__PUT__OBJECT_SUBNET;
	put.subnet = &subnet;
	rig_put(rig, &put);
	rig_pool(rig, "large", "large", IP(10, 64, 0, 1), IP(10, 79, 255, 254));
	return model_subnet(rig->model, "large");
}

static uint32_t offer(struct rig *rig, unsigned client)
{
	struct ask ask = {.type = DHCP4_DISCOVER, .client = client, .xid = client};
	rig_send(rig, &ask);
	assert_false(rig->effects.has_proposal);
	rig_expect_reply(rig, DHCP4_OFFER);
	return rig->reply.header.yiaddr;
}

static void any_node_leases_what_another_offered_without_the_log(void **state)
{
	struct cluster *cluster = *state;
	uint32_t ip = offer(&cluster->node[0], 1);
	struct ask ask = {.type = DHCP4_REQUEST,
		.client = 1,
		.xid = 1,
		.requested = ip,
		.server = RIG_SERVER_IP};
	assert_int_equal(model_lease_count(cluster->node[0].model), 0);
	assert_true(rig_ask(&cluster->node[1], &ask));
	rig_expect_reply(&cluster->node[1], DHCP4_ACK);
	assert_int_equal(cluster->node[1].reply.header.yiaddr, ip);
}

static void nodes_never_offer_the_same(void **state)
{
	struct cluster *cluster = *state;
	bool seen[256] = {false};
	for (unsigned client = 1; client <= 30; client++) {
		uint32_t ip = offer(&cluster->node[client % NODES], client);
		assert_false(seen[ip & 255]);
		seen[ip & 255] = true;
	}
}

/* All nodes answer it then. */
static void who_asks_again_is_offered_the_same_by_all(void **state)
{
	struct cluster *cluster = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 1};
	uint32_t ip = offer(&cluster->node[0], 1);
	for (size_t i = 0; i < NODES; i++) {
		assert_true(rig_ask(&cluster->node[i], &ask) || rig_ask(&cluster->node[i], &ask));
		assert_int_equal(cluster->node[i].reply.header.yiaddr, ip);
	}
}

static void a_node_that_was_restarted_begins_elsewhere(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0], again;
	uint32_t ip = offer(rig, 1);
	rig_init_peer(&again, rig, 1);
	again.view.reserve_view.incarnation = 7;
	assert_int_not_equal(offer(&again, 2), ip);
	rig_fini(&again);
}

/* Some leave out whose OFFER they take, or which address (FIELD 13): only who made it knows. */
static void who_says_too_little_is_leased_it_by_who_offered(void **state)
{
	struct cluster *cluster = *state;
	for (unsigned client = 1; client <= 2; client++) {
		uint32_t ip = offer(&cluster->node[0], client);
		struct ask ask = {.type = DHCP4_REQUEST, .client = client, .xid = client};
		ask.requested = client == 1 ? ip : 0;
		ask.server = client == 1 ? 0 : RIG_SERVER_IP;
		rig_send(&cluster->node[1], &ask);
		rig_expect_silence(&cluster->node[1]);
		assert_true(rig_ask(&cluster->node[0], &ask));
		rig_expect_reply(&cluster->node[0], DHCP4_ACK);
		assert_int_equal(cluster->node[0].reply.header.yiaddr, ip);
	}
}

static void who_wants_what_another_was_offered_gets_another(void **state)
{
	struct cluster *cluster = *state;
	uint32_t ip = offer(&cluster->node[0], 1);
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 2, .requested = ip};
	assert_true(rig_ask(&cluster->node[0], &ask));
	assert_int_not_equal(cluster->node[0].reply.header.yiaddr, ip);
}

static void where_little_is_left_the_log_chooses(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	struct ask ask = {.type = DHCP4_DISCOVER};
	unsigned client = 1;
	while (client < 100 && !rig->effects.has_proposal) {
		ask.client = ask.xid = client++;
		rig_send(rig, &ask);
		if (!rig->effects.has_proposal)
			(void)rig_lease(rig, ask.client);
	}
	assert_in_range(client, 20, 60);
}

/* What is offered must be there when its client asks for it. */
static void while_nodes_are_given_reserves_of_a_small_pool_the_log_chooses(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	put_settings(rig, 50);
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	put_settings(rig, 1);
	rig->view.boot_ms += DHCP4_AHEAD_LOOK_MS;
	(void)offer(rig, 2);
}

static void where_the_log_takes_no_lease_none_is_offered(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	rig->view.refusing = true;
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	assert_false(rig->effects.has_reply);
}

static void a_reservation_and_a_wanted_address_are_for_the_log(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .requested = IP(10, 0, 0, 150)};
	rig_host(rig, "web", 2, IP(10, 0, 0, 20), false);
	assert_true(rig_ask(rig, &ask));
	assert_int_equal(rig->reply.header.yiaddr, IP(10, 0, 0, 150));
	ask = (struct ask){.type = DHCP4_DISCOVER, .client = 2};
	assert_true(rig_ask(rig, &ask));
	assert_int_equal(rig->reply.header.yiaddr, IP(10, 0, 0, 20));
}

/* ---- when a node's addresses run out */

/* The other nodes live, so their strips are theirs. As it is not among them itself, this one answers
 * whoever comes. */
static void hear_others(struct rig *rig)
{
	rig->view.live_count = 0;
	for (uint64_t member = 1; member <= NODES; member++)
		if (member != rig->view.self)
			rig->view.live[rig->view.live_count++] = member;
}

/* Clients from 1 on come, and none takes its OFFER yet. Returns the first one that gets none. */
static unsigned run_out(struct rig *rig)
{
	hear_others(rig);
	for (unsigned client = 1; client < 100; client++) {
		rig_send(rig,
			&(struct ask){.type = DHCP4_DISCOVER, .client = client, .xid = client});
		assert_false(rig->effects.has_proposal);
		if (!rig->effects.has_reply)
			return client;
	}
	fail_msg("one node has offered the whole pool");
	return 0;
}

static void a_burst_is_offered_no_address_twice(void **state)
{
	struct cluster *cluster = *state;
	bool seen[256] = {false};
	unsigned offered = 0;
	for (unsigned client = 1; client <= 200; client++) {
		struct rig *rig = &cluster->node[client % NODES];
		hear_others(rig);
		if (!rig_ask(rig, &(struct ask){.type = DHCP4_DISCOVER, .client = client}))
			continue;
		assert_false(seen[rig->reply.header.yiaddr & 255]);
		seen[rig->reply.header.yiaddr & 255] = true;
		offered++;
	}
	assert_in_range(offered, 50, 100);
}

static void nobody_is_put_off_for_long(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	struct ask ask = {
		.type = DHCP4_DISCOVER, .client = run_out(rig), .secs = DHCP4_LONG_WAIT_S};
	assert_true(rig_ask(rig, &ask));
	ask = (struct ask){.type = DHCP4_DISCOVER, .client = 200};
	rig_pass(rig, DHCP4_AHEAD_TAKE_MS - 1);
	assert_false(rig_ask(rig, &ask));
	rig_pass(rig, 1);
	assert_true(rig_ask(rig, &ask));
}

/* Ours have taken theirs after 1 s; those of the other nodes may have come until then. */
static void clients_are_put_off_for_as_long_as_those_before_them_took(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	unsigned end = run_out(rig);
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 200};
	rig_pass(rig, 1000);
	for (unsigned client = 1; client < end; client++)
		assert_true(rig_ask(rig,
			&(struct ask){
				.type = DHCP4_REQUEST, .client = client, .server = RIG_SERVER_IP}));
	rig_pass(rig, 999);
	assert_false(rig_ask(rig, &ask));
	rig_pass(rig, 1);
	assert_true(rig_ask(rig, &ask));
}

static void who_needs_no_new_address_is_not_put_off(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	rig_host(rig, "web", 200, IP(10, 0, 0, 20), false);
	(void)run_out(rig);
	assert_true(rig_ask(rig, &(struct ask){.type = DHCP4_DISCOVER, .client = 200}));
	assert_true(rig_ask(rig, &(struct ask){.type = DHCP4_DISCOVER, .client = 1, .xid = 1}));
}

static void a_declared_host_is_put_off_by_other_hosts_and_not_by_strangers(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0], *other = &cluster->node[1];
	rig_host(rig, "first", 1, 0, false);
	rig_host(rig, "web", 200, 0, false);
	(void)run_out(rig);
	assert_true(rig_ask(rig, &(struct ask){.type = DHCP4_DISCOVER, .client = 200}));
	assert_int_equal(dhcp4_strip_owner(&rig->view, rig->reply.header.yiaddr), 1);
	for (unsigned client = 2; client < 100; client++) {
		char name[16];
		snprintf(name, sizeof name, "h%u", client);
		rig_host(rig, name, client, 0, false);
	}
	(void)run_out(other);
	assert_int_equal(rig_count(other, DHCP4_COUNT_DROP_ALL_OFFERED), 1);
}

static void whose_pool_is_another_is_not_put_off(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	char name[] = "phones", *names[] = {name};
	Pxe__Match match = PXE__MATCH__INIT;
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 200};
	match.n_vendor_class = 1;
	match.vendor_class = names;
	group.name = name;
	group.match = &match;
	put.object_case = PXE__PUT__OBJECT_GROUP;
	put.group = &group;
	rig_put(rig, &put);
	Pxe__Pool pool = *model_pool(rig->model, "lab");
	pool.n_except = 1;
	pool.except = names;
	put.object_case = PXE__PUT__OBJECT_POOL;
	put.pool = &pool;
	rig_put(rig, &put);
	(void)run_out(rig);
	ask_text(&ask, DHCP4_VENDOR_CLASS, name);
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
}

static void who_never_says_how_long_it_has_waited_is_put_off_once(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	unsigned client = run_out(rig);
	assert_int_equal(rig_count(rig, DHCP4_COUNT_DROP_ALL_OFFERED), 1);
	assert_true(rig_ask(
		rig, &(struct ask){.type = DHCP4_DISCOVER, .client = client, .xid = client}));
}

static void who_meets_an_election_is_held_and_not_put_off(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	(void)run_out(rig);
	rig->view.has_quorum = false;
	rig->view.waiting = true;
	rig_send(rig, &(struct ask){.type = DHCP4_DISCOVER, .client = 200});
	assert_int_equal(dhcp4_engine_waiting(rig->engine), 1);
}

/* The other nodes see that these are free, and go on offering theirs. */
static void offers_that_were_not_taken_are_for_the_log_to_give(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	unsigned end = run_out(rig);
	rig_pass(rig, DHCP4_AHEAD_TAKE_MS);
	for (unsigned client = 101; client < 100 + end; client++) {
		assert_true(rig_ask(rig, &(struct ask){.type = DHCP4_DISCOVER, .client = client}));
		assert_int_equal(dhcp4_strip_owner(&rig->view, rig->reply.header.yiaddr), 1);
	}
}

/* Else a third of the pool would be out of reach for a burst. */
static void the_strips_of_a_node_that_died_are_the_others_when_its_offers_are_over(void **state)
{
	struct cluster *cluster = *state;
	struct dhcp4_view view = cluster->node[0].view;
	const Pxe__Subnet *lab = model_subnet(view.model, "lab");
	static struct dhcp4_ahead ahead;
	uint32_t ip;
	unsigned of_dead = 0;
	view.live[1] = 2;
	view.live[2] = 3;
	view.live_count = 3;
	while ((ip = dhcp4_ahead_choose(&ahead, &view, lab)) != 0) {
		dhcp4_ahead_offer(&ahead, &view, ip, ip, false);
		dhcp4_ahead_note_offer(&ahead, &view, lab, ip);
	}
	view.live_count = 1;
	view.boot_ms += DHCP4_AHEAD_TAKE_MS - DHCP4_AHEAD_SHARE_MS;
	assert_int_equal(dhcp4_ahead_choose_for_log(&ahead, &view, lab, false), 0);
	view.boot_ms += DHCP4_AHEAD_SHARE_MS;
	while ((ip = dhcp4_ahead_choose_for_log(&ahead, &view, lab, false)) != 0) {
		dhcp4_ahead_name(&ahead, &view, ip, ip);
		of_dead += dhcp4_strip_owner(&view, ip) != 1;
	}
	assert_true(of_dead > 0);
}

/* It takes all places at which offers are remembered, and few of the addresses. */
static void a_flood_puts_nobody_off_in_a_large_pool(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	static struct dhcp4_ahead ahead;
	const Pxe__Subnet *large = put_large(rig);
	unsigned lacking = 0;
	for (uint64_t client = 1; client < 2 * DHCP4_AHEAD_OFFERS; client++) {
		uint32_t ip = dhcp4_ahead_choose(&ahead, &rig->view, large);
		if (ip != 0) {
			dhcp4_ahead_offer(&ahead, &rig->view, ip, client << 1, false);
			dhcp4_ahead_note_offer(&ahead, &rig->view, large, ip);
		}
		lacking += ip == 0;
		assert_int_equal(dhcp4_ahead_find_end(&ahead, &rig->view, large, false), 0);
	}
	assert_true(lacking > 0);
}

/* The pool has plenty, but nothing in the strips of node 2. */
static void lease_all_of_second(struct rig *rig)
{
	rig_pool(rig, "more", "lab", IP(10, 0, 0, 200), IP(10, 0, 0, 250));
	for (uint32_t ip = IP(10, 0, 0, 100); ip <= IP(10, 0, 0, 250); ip++) {
		const struct ask take = {.type = DHCP4_REQUEST,
			.client = ip & 255,
			.requested = ip,
			.server = RIG_SERVER_IP};
		if (dhcp4_strip_owner(&rig->view, ip) == 2)
			assert_true(rig_ask(rig, &take));
	}
}

/* Node 2 lives, too; a client whose turn is ours must be for the log. */
static void discover_beside_second(struct rig *rig)
{
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1000};
	rig->view.live[rig->view.live_count++] = 2;
	rig_pass(rig, DHCP4_AHEAD_SHARE_MS);
	do {
		ask.client++;
		rig_send(rig, &ask);
		assert_false(rig->effects.has_reply);
	} while (!rig->effects.has_proposal && ask.client < 1100);
	assert_true(rig->effects.has_proposal);
}

/* Its clients are left to the log, whose choice must not meet what the others offer. */
static void where_one_node_has_none_all_ask_the_log(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	lease_all_of_second(rig);
	(void)offer(rig, 1); /* while that one is dead */
	discover_beside_second(rig);
}

static void what_the_log_is_asked_for_is_offered_to_no_other(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0], other;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 200, .secs = DHCP4_LONG_WAIT_S};
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	rig_init_peer(&other, rig, 1);
	assert_int_equal(run_out(rig), run_out(&other) - 1);
	rig_fini(&other);
}

/* A machine would like what it had in another network, or what is another's by now. */
static void for_an_address_that_is_not_to_be_had_one_of_ours_is_named(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	const uint32_t wanted_ip[] = {IP(192, 168, 0, 7), rig_lease(&cluster->node[1], 9)};
	for (unsigned i = 0; i < 2; i++) {
		rig_send(rig, &(struct ask){.type = DHCP4_DISCOVER,
				      .client = 1 + i,
				      .secs = DHCP4_LONG_WAIT_S,
				      .requested = wanted_ip[i]});
		assert_true(rig->effects.has_proposal);
		uint32_t ip = msg_ip4_get(rig->effects.proposal.offer.wanted_ip);
		assert_true(
			model_is_free(rig->model, ip) && dhcp4_strip_owner(&rig->view, ip) == 1);
	}
}

/* All nodes ask the log for a client that asks again, each for another address. */
static void what_the_log_did_not_give_is_chosen_again(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0], other;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 200, .secs = DHCP4_LONG_WAIT_S};
	rig_send(rig, &ask);
	assert_true(rig_ask(&cluster->node[1], &ask));
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_OK);
	rig_init_peer(&other, rig, 1);
	assert_int_equal(run_out(rig), run_out(&other));
	rig_fini(&other);
}

/* ---- the link is asked before anybody comes */

/* How many addresses are asked for; `ticket` gets their questions. */
static size_t ask_ahead(struct rig *rig, uint64_t *ticket)
{
	size_t count = 0;
	rig->keeps_probes = true;
	while (dhcp4_engine_ask_ahead(rig->engine, &rig->view, &rig->effects)) {
		assert_true(rig->effects.has_probe && count < DHCP4_AHEAD_READY_MAX);
		ticket[count++] = rig->effects.probe_ticket;
	}
	return count;
}

static void tell(struct rig *rig, uint64_t ticket, bool in_use)
{
	const struct dhcp4_heard heard = {.asked = true, .in_use = in_use, .mac = {2}};
	dhcp4_engine_on_probe(rig->engine, &rig->view, ticket, &heard, &rig->effects);
	rig_note_effects(rig);
}

static void who_comes_later_waits_for_nobody(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	uint64_t ticket[DHCP4_AHEAD_READY_MAX];
	size_t count = ask_ahead(rig, ticket);
	assert_in_range(count, 10, DHCP4_AHEAD_READY_MIN);
	for (size_t i = 0; i < count; i++)
		tell(rig, ticket[i], false);
	assert_int_equal(offer(rig, 1), (uint32_t)ticket[0]);
	assert_false(rig->effects.has_probe);
	assert_int_equal(offer(rig, 2), (uint32_t)ticket[1]);
}

/* The pool has fewer than are wanted, so the choice comes round to those that are listed. */
static void each_address_is_asked_for_once_and_verdicts_come_in_any_order(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	uint64_t ticket[DHCP4_AHEAD_READY_MAX], more[DHCP4_AHEAD_READY_MAX];
	size_t count = ask_ahead(rig, ticket);
	assert_in_range(count, 10, DHCP4_AHEAD_READY_MIN - 1);
	for (size_t i = 0; i < 2 * count; i++)
		assert_int_equal(ask_ahead(rig, more), 0);
	for (size_t i = count; i > 0; i--)
		tell(rig, ticket[i - 1], i == 2);
	assert_int_equal(offer(rig, 1), (uint32_t)ticket[0]);
	assert_int_equal(offer(rig, 2), (uint32_t)ticket[2]);
}

/* As a leader under load is, each time that it has yet to apply what was committed. */
static void a_node_that_is_behind_asks_the_log_for_one_that_is_ready(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	uint64_t ticket[DHCP4_AHEAD_READY_MAX];
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	size_t count = ask_ahead(rig, ticket);
	for (size_t i = 0; i < count; i++)
		tell(rig, ticket[i], false);
	rig->view.fresh = false;
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	rig->view.fresh = true;
	assert_int_equal(offer(&cluster->node[0], 2), (uint32_t)ticket[1]);
	rig->view.fresh = false;
	ask.client = 3;
	assert_true(rig_ask(rig, &ask));
	assert_false(rig->effects.has_probe);
	assert_int_equal(rig->reply.header.yiaddr, (uint32_t)ticket[2]);
}

static void where_one_node_has_none_the_log_is_asked_for_one_that_is_ready(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	uint64_t ticket[DHCP4_AHEAD_READY_MAX];
	lease_all_of_second(rig);
	size_t count = ask_ahead(rig, ticket);
	for (size_t i = 0; i < count; i++)
		tell(rig, ticket[i], false);
	discover_beside_second(rig);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_OK);
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_equal(rig->reply.header.yiaddr, (uint32_t)ticket[0]);
}

/* Those that are ready were chosen before. */
static void what_is_ready_is_not_offered_when_it_is_to_be_a_reserve(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	uint64_t ticket[DHCP4_AHEAD_READY_MAX];
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	size_t count = ask_ahead(rig, ticket);
	for (size_t i = 0; i < count; i++)
		tell(rig, ticket[i], false);
	put_settings(rig, 50);
	rig->view.boot_ms += DHCP4_AHEAD_LOOK_MS;
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
}

/* Half of it is to be the reserves': that half is not searched. */
static void in_a_large_pool_an_address_is_found_at_once(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	static struct dhcp4_ahead ahead;
	const Pxe__Subnet *large = put_large(rig);
	assert_int_not_equal(dhcp4_ahead_choose(&ahead, &rig->view, large), 0);
	for (size_t i = 0; i < DHCP4_AHEAD_SUBNETS; i++) {
		ahead.next[i].given.any_ip = IP(10, 72, 0, 0);
		ahead.next[i].ip = IP(10, 72, 0, 0);
	}
	assert_in_range(dhcp4_ahead_choose(&ahead, &rig->view, large), IP(10, 64, 0, 1),
		IP(10, 71, 255, 255));
}

/* Each goes on where it stopped, however many are busy at once. */
static void busy_subnets_do_not_forget_each_other(void **state)
{
	enum { SUBNETS = 1000 };
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	static struct dhcp4_ahead ahead;
	static uint32_t first[SUBNETS];
	char name[16];
	unsigned found = 0;
	for (uint32_t i = 0; i < SUBNETS; i++) {
		uint32_t network = IP(10, 64, 0, 0) + (i << 8);
		snprintf(name, sizeof name, "s%u", i);
		rig_subnet(rig, name, network, "");
		rig_pool(rig, name, name, network + 1, network + 254);
		first[i] = dhcp4_ahead_choose(&ahead, &rig->view, model_subnet(rig->model, name));
	}
	for (uint32_t i = 0; i < SUBNETS; i++) {
		if (first[i] == 0) /* here all are the other nodes' */
			continue;
		found++;
		snprintf(name, sizeof name, "s%u", i);
		assert_int_not_equal(first[i],
			dhcp4_ahead_choose(&ahead, &rig->view, model_subnet(rig->model, name)));
	}
	assert_true(found > SUBNETS * 9 / 10);
}

static void an_address_in_use_is_offered_to_nobody(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	uint64_t ticket[DHCP4_AHEAD_READY_MAX];
	size_t count = ask_ahead(rig, ticket);
	tell(rig, ticket[0], true);
	/* It may be a machine that never renews, and comes back for it. */
	assert_false(rig->effects.has_proposal);
	assert_int_equal(rig->effects.event_count, 0);
	for (size_t i = 1; i < count; i++)
		tell(rig, ticket[i], false);
	assert_int_equal(offer(rig, 1), (uint32_t)ticket[1]);
}

static void who_comes_while_the_link_is_asked_waits_for_that_only(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	uint64_t ticket[DHCP4_AHEAD_READY_MAX];
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 1};
	assert_true(ask_ahead(rig, ticket) > 1);
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	assert_false(rig->effects.has_probe);
	tell(rig, ticket[1], false);
	rig_expect_silence(rig);
	tell(rig, ticket[0], false);
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_equal(rig->reply.header.yiaddr, (uint32_t)ticket[0]);
}

static void where_nobody_can_be_asked_it_is_not_tried_again_and_again(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	const struct dhcp4_heard nothing = {.asked = false};
	assert_true(dhcp4_engine_ask_ahead(rig->engine, &rig->view, &rig->effects));
	dhcp4_engine_on_probe(
		rig->engine, &rig->view, rig->effects.probe_ticket, &nothing, &rig->effects);
	assert_false(dhcp4_engine_ask_ahead(rig->engine, &rig->view, &rig->effects));
	rig_pass(rig, DHCP4_AHEAD_BLIND_MS);
	assert_true(dhcp4_engine_ask_ahead(rig->engine, &rig->view, &rig->effects));
}

/* What was asked for too long ago is asked for anew. */
static void silence_does_not_count_for_ever(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	uint64_t ticket[DHCP4_AHEAD_READY_MAX];
	size_t count = ask_ahead(rig, ticket);
	for (size_t i = 0; i < count; i++)
		tell(rig, ticket[i], false);
	assert_int_equal(ask_ahead(rig, ticket), 0);
	rig_pass(rig, DHCP4_AHEAD_READY_MS);
	assert_int_equal(ask_ahead(rig, ticket), count);
}

/* Who does not would get another one each time, and the pool would run out of them. */
static void in_a_crowd_each_client_keeps_its_offer(void **state)
{
	enum { CROWD = 2000 };
	static struct dhcp4_ahead ahead;
	static uint64_t client[CROWD];
	struct cluster *cluster = *state;
	const struct dhcp4_view *view = &cluster->node[0].view;
	uint64_t random = 1;
	for (unsigned i = 0; i < CROWD; i++) {
		random = random * 6364136223846793005u + 1442695040888963407u;
		client[i] = random >> 16 | 1;
		dhcp4_ahead_offer(&ahead, view, IP(10, 64, 0, 0) + i, client[i], false);
	}
	for (unsigned i = 0; i < CROWD; i++)
		assert_int_equal(
			dhcp4_ahead_offered(&ahead, view, client[i]), IP(10, 64, 0, 0) + i);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			any_node_leases_what_another_offered_without_the_log, setup, teardown),
		cmocka_unit_test_setup_teardown(nodes_never_offer_the_same, setup, teardown),
		cmocka_unit_test_setup_teardown(
			in_a_crowd_each_client_keeps_its_offer, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_asks_again_is_offered_the_same_by_all, setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_node_that_was_restarted_begins_elsewhere, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_says_too_little_is_leased_it_by_who_offered, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_wants_what_another_was_offered_gets_another, setup, teardown),
		cmocka_unit_test_setup_teardown(
			where_little_is_left_the_log_chooses, setup, teardown),
		cmocka_unit_test_setup_teardown(
			where_the_log_takes_no_lease_none_is_offered, setup, teardown),
		cmocka_unit_test_setup_teardown(
			while_nodes_are_given_reserves_of_a_small_pool_the_log_chooses, setup,
			teardown),
		cmocka_unit_test_setup_teardown(
			a_reservation_and_a_wanted_address_are_for_the_log, setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_burst_is_offered_no_address_twice, setup, teardown),
		cmocka_unit_test_setup_teardown(
			clients_are_put_off_for_as_long_as_those_before_them_took, setup, teardown),
		cmocka_unit_test_setup_teardown(nobody_is_put_off_for_long, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_needs_no_new_address_is_not_put_off, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_never_says_how_long_it_has_waited_is_put_off_once, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_meets_an_election_is_held_and_not_put_off, setup, teardown),
		cmocka_unit_test_setup_teardown(
			offers_that_were_not_taken_are_for_the_log_to_give, setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_flood_puts_nobody_off_in_a_large_pool, setup, teardown),
		cmocka_unit_test_setup_teardown(
			where_one_node_has_none_all_ask_the_log, setup, teardown),
		cmocka_unit_test_setup_teardown(
			what_the_log_is_asked_for_is_offered_to_no_other, setup, teardown),
		cmocka_unit_test_setup_teardown(
			for_an_address_that_is_not_to_be_had_one_of_ours_is_named, setup, teardown),
		cmocka_unit_test_setup_teardown(
			what_the_log_did_not_give_is_chosen_again, setup, teardown),
		cmocka_unit_test_setup_teardown(who_comes_later_waits_for_nobody, setup, teardown),
		cmocka_unit_test_setup_teardown(
			each_address_is_asked_for_once_and_verdicts_come_in_any_order, setup,
			teardown),
		cmocka_unit_test_setup_teardown(
			a_node_that_is_behind_asks_the_log_for_one_that_is_ready, setup, teardown),
		cmocka_unit_test_setup_teardown(
			what_is_ready_is_not_offered_when_it_is_to_be_a_reserve, setup, teardown),
		cmocka_unit_test_setup_teardown(
			in_a_large_pool_an_address_is_found_at_once, setup, teardown),
		cmocka_unit_test_setup_teardown(
			an_address_in_use_is_offered_to_nobody, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_comes_while_the_link_is_asked_waits_for_that_only, setup, teardown),
		cmocka_unit_test_setup_teardown(
			where_nobody_can_be_asked_it_is_not_tried_again_and_again, setup, teardown),
		cmocka_unit_test_setup_teardown(
			busy_subnets_do_not_forget_each_other, setup, teardown),
		cmocka_unit_test_setup_teardown(
			where_one_node_has_none_the_log_is_asked_for_one_that_is_ready, setup,
			teardown),
		cmocka_unit_test_setup_teardown(
			the_strips_of_a_node_that_died_are_the_others_when_its_offers_are_over,
			setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_declared_host_is_put_off_by_other_hosts_and_not_by_strangers, setup,
			teardown),
		cmocka_unit_test_setup_teardown(
			whose_pool_is_another_is_not_put_off, setup, teardown),
		cmocka_unit_test_setup_teardown(silence_does_not_count_for_ever, setup, teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
