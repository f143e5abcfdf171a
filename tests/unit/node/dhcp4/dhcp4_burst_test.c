/* When the addresses that a node offers without the log run out, the log gives away none of them. */
#include "node/dhcp4/dhcp4_ahead.h"
#include "node/dhcp4/dhcp4_strip.h"
#include "tests/unit/node/dhcp4/dhcp4_first_rig.h"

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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_burst_is_offered_no_address_twice, setup, teardown),
		cmocka_unit_test_setup_teardown(nobody_is_put_off_for_long, setup, teardown),
		cmocka_unit_test_setup_teardown(
			clients_are_put_off_for_as_long_as_those_before_them_took, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_needs_no_new_address_is_not_put_off, setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_declared_host_is_put_off_by_other_hosts_and_not_by_strangers, setup,
			teardown),
		cmocka_unit_test_setup_teardown(
			whose_pool_is_another_is_not_put_off, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_never_says_how_long_it_has_waited_is_put_off_once, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_meets_an_election_is_held_and_not_put_off, setup, teardown),
		cmocka_unit_test_setup_teardown(
			offers_that_were_not_taken_are_for_the_log_to_give, setup, teardown),
		cmocka_unit_test_setup_teardown(
			the_strips_of_a_node_that_died_are_the_others_when_its_offers_are_over,
			setup, teardown),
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
		cmocka_unit_test_setup_teardown(
			where_one_node_has_none_the_log_is_asked_for_one_that_is_ready, setup,
			teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
