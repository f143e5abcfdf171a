/* First OFFERs without the log, of addresses that were asked for before anybody came. */
#include "node/dhcp4/dhcp4_ahead.h"
#include "tests/unit/node/dhcp4/dhcp4_first_rig.h"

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

/* ---- the link is asked before anybody comes */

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
			while_nodes_are_given_reserves_of_a_small_pool_the_log_chooses, setup,
			teardown),
		cmocka_unit_test_setup_teardown(
			where_the_log_takes_no_lease_none_is_offered, setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_reservation_and_a_wanted_address_are_for_the_log, setup, teardown),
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
			busy_subnets_do_not_forget_each_other, setup, teardown),
		cmocka_unit_test_setup_teardown(
			an_address_in_use_is_offered_to_nobody, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_comes_while_the_link_is_asked_waits_for_that_only, setup, teardown),
		cmocka_unit_test_setup_teardown(
			where_nobody_can_be_asked_it_is_not_tried_again_and_again, setup, teardown),
		cmocka_unit_test_setup_teardown(silence_does_not_count_for_ever, setup, teardown),
		cmocka_unit_test_setup_teardown(
			in_a_crowd_each_client_keeps_its_offer, setup, teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
