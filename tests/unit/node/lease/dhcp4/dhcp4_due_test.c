/* Requests that are held: for a confirmation of the state, for the quorum, or for another node. */
#include "tests/unit/node/lease/dhcp4/dhcp4_rig.h"

static int setup(void **state)
{
	struct rig *rig = malloc(sizeof *rig);
	assert_non_null(rig);
	rig_init(rig);
	*state = rig;
	return 0;
}

static int teardown(void **state)
{
	rig_fini(*state);
	free(*state);
	return 0;
}

static bool tick_after(struct rig *rig, uint64_t ms)
{
	rig_pass(rig, ms);
	bool worked = dhcp_engine_tick(rig->engine, &rig->view, &rig->effects);
	rig_note_effects(rig);
	return worked;
}

/* Client 1 repeats the REQUEST for its lease. The state was last confirmed in the same millisecond,
 * which may have been before the request. */
static void request_known_lease(struct rig *rig)
{
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .xid = 9};
	ask.requested = rig_lease(rig, 1);
	rig->view.word_ms = rig->view.boot_ms;
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	assert_true(rig->effects.wants_word);
}

static void lose_quorum(struct rig *rig)
{
	rig->view.has_quorum = rig->view.fresh = false;
	rig->view.waiting = true;
}

static void regain_quorum(struct rig *rig)
{
	rig->view.has_quorum = rig->view.fresh = true;
	rig->view.waiting = false;
}

static void discover(struct rig *rig, unsigned client)
{
	rig_send(rig, &(struct ask){.type = DHCP4_DISCOVER, .client = client, .xid = client});
}

static void fail_proposal(struct rig *rig)
{
	assert_true(rig->effects.has_proposal);
	dhcp_engine_on_outcome(
		rig->engine, &rig->view, rig->ticket, DHCP_OUTCOME_NO_QUORUM, NULL, &rig->effects);
	rig_note_effects(rig);
}

static void a_confirmation_from_after_the_request_releases_the_ack(void **state)
{
	struct rig *rig = *state;
	request_known_lease(rig);
	assert_false(tick_after(rig, 1));
	rig->view.word_ms++;
	assert_true(tick_after(rig, 1));
	rig_expect_reply(rig, DHCP4_ACK);
	assert_false(rig->effects.has_proposal);
	assert_false(tick_after(rig, DHCP_WORD_MS));
}

/* A machine that was paused resumes with the clock of its last confirmation [P1]. */
static void without_a_later_confirmation_the_log_decides(void **state)
{
	struct rig *rig = *state;
	request_known_lease(rig);
	assert_false(tick_after(rig, DHCP_WORD_MS - 1));
	assert_true(tick_after(rig, 1));
	assert_false(rig->effects.has_reply);
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_ACK);
}

static void a_leader_that_has_yet_to_apply_offers_a_running_lease_without_a_commit(void **state)
{
	struct rig *rig = *state;
	const uint32_t ip = rig_lease(rig, 1);
	rig->view.leader = rig->view.self;
	rig->view.fresh = false;
	rig->view.word_ms = 0;
	discover(rig, 1);
	rig_expect_silence(rig);
	assert_true(rig->effects.wants_word);
	rig->view.fresh = true;
	rig->view.word_ms = rig->view.boot_ms + 1;
	assert_true(tick_after(rig, 1));
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_equal(rig->reply.header.yiaddr, ip);
	assert_false(rig->effects.has_proposal);
}

static void a_leader_that_stays_behind_offers_nothing_from_its_state(void **state) /* [R9] */
{
	struct rig *rig = *state;
	(void)rig_lease(rig, 1);
	rig->view.leader = rig->view.self;
	rig->view.fresh = false;
	rig->view.word_ms = 0;
	discover(rig, 1);
	rig->view.word_ms = rig->view.boot_ms + 1;
	assert_true(tick_after(rig, 1));
	assert_false(rig->effects.has_reply);
	assert_true(rig->effects.has_proposal);
}

static void a_request_that_waited_for_the_quorum_still_needs_a_confirmation(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .xid = 9};
	ask.requested = rig_lease(rig, 1);
	rig->view.word_ms = rig->view.boot_ms - 1;
	lose_quorum(rig);
	rig_send(rig, &ask);
	assert_false(tick_after(rig, 10));
	regain_quorum(rig);
	assert_true(tick_after(rig, 10));
	rig_expect_silence(rig);
	assert_true(rig->effects.wants_word);
}

static void a_request_waits_for_the_quorum_for_a_limited_time(void **state)
{
	struct rig *rig = *state;
	lose_quorum(rig);
	discover(rig, 1);
	rig_pass(rig, 1);
	discover(rig, 2);
	assert_false(tick_after(rig, DHCP_WAIT_MS - 1));
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_NO_QUORUM), 1);
	regain_quorum(rig);
	assert_true(tick_after(rig, 0));
	rig_commit(rig);
	assert_int_equal(rig->reply.header.xid, 2);
	assert_false(tick_after(rig, 0));
}

static void a_proposal_that_fails_is_repeated_until_the_first_deadline(void **state)
{
	struct rig *rig = *state;
	discover(rig, 1);
	fail_proposal(rig);
	assert_false(tick_after(rig, DHCP_RETRY_MS - 1));
	assert_true(tick_after(rig, 1));
	rig_pass(rig, DHCP_WAIT_MS - DHCP_RETRY_MS);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_NO_QUORUM), 0);
	fail_proposal(rig);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_NO_QUORUM), 1);
	assert_false(tick_after(rig, DHCP_RETRY_MS));
}

static void a_retry_does_not_extend_the_wait_for_the_quorum(void **state)
{
	struct rig *rig = *state;
	discover(rig, 1);
	rig_pass(rig, DHCP_WAIT_MS - 1);
	lose_quorum(rig);
	fail_proposal(rig);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_NO_QUORUM), 0);
	assert_false(tick_after(rig, 1));
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_NO_QUORUM), 1);
}

static void an_isolated_node_does_not_wait_for_its_proposals(void **state)
{
	struct rig *rig = *state;
	discover(rig, 1);
	assert_false(tick_after(rig, 10));
	lose_quorum(rig);
	rig->view.waiting = false;
	rig->view.isolated = true;
	assert_true(tick_after(rig, 10));
	assert_int_equal(dhcp_engine_pending(rig->engine), 0);
	assert_false(tick_after(rig, 10));
}

static void an_offer_of_a_known_lease_needs_a_confirmation_or_the_log(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	for (unsigned is_confirmed = 0; is_confirmed < 2; is_confirmed++) {
		rig->view.word_ms = rig->view.boot_ms;
		discover(rig, 1);
		rig_expect_silence(rig);
		rig->view.word_ms += is_confirmed;
		assert_true(tick_after(rig, DHCP_WORD_MS));
		assert_int_equal(rig->effects.has_proposal, !is_confirmed);
		if (!is_confirmed)
			rig_commit(rig);
		rig_expect_reply(rig, DHCP4_OFFER);
		assert_int_equal(rig->reply.header.yiaddr, ip);
	}
}

/* Sends DISCOVERs of new clients until one is left to node 2. */
static void defer_one(struct rig *rig, unsigned *client)
{
	uint64_t before = rig_count(rig, DHCP_COUNT_DEFERRED);
	rig->view.live[1] = 2;
	rig->view.live_count = 2;
	while (rig_count(rig, DHCP_COUNT_DEFERRED) == before)
		(void)rig_ask(rig, &(struct ask){.type = DHCP4_DISCOVER, .client = ++*client});
}

static void take_overs_go_on_after_a_deferred_request_was_dropped(void **state)
{
	struct rig *rig = *state;
	unsigned client = 0;
	defer_one(rig, &client);
	defer_one(rig, &client);
	rig->view.live_count = 1;
	assert_true(tick_after(rig, DHCP_TURN_MS));
	rig_commit(rig);
	rig->view.live_count = 2;
	assert_false(tick_after(rig, DHCP_WATCH_MS));
	defer_one(rig, &client);
	rig->view.live_count = 1;
	assert_true(tick_after(rig, DHCP_TURN_MS));
	rig_commit(rig);
	assert_int_equal(rig_count(rig, DHCP_COUNT_TAKEN_OVER), 2);
	/* An isolated node answers late as a rule, which is no take-over. */
	defer_one(rig, &client);
	rig->view.live_count = 1;
	rig->view.has_quorum = rig->view.fresh = false;
	rig->view.isolated = true;
	assert_true(tick_after(rig, DHCP_TURN_MS));
	assert_int_equal(rig_count(rig, DHCP_COUNT_TAKEN_OVER), 2);
}

static void a_delayed_offer_is_not_delayed_again_after_its_confirmation(void **state)
{
	struct rig *rig = *state;
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Subnet subnet = *model_subnet(rig->model, "lab");
	Pxe__Quirks quirks = PXE__QUIRKS__INIT;
	(void)rig_lease(rig, 1);
	quirks.reply_delay_ms = 500;
	subnet.quirks = &quirks;
	put.object_case = PXE__PUT__OBJECT_SUBNET;
	put.subnet = &subnet;
	rig_put(rig, &put);
	rig->view.word_ms = 0;
	discover(rig, 1);
	assert_true(tick_after(rig, 500));
	rig->view.word_ms = rig->view.boot_ms + 1;
	assert_true(tick_after(rig, 2));
	rig_expect_reply(rig, DHCP4_OFFER);
}

static void a_failed_proposal_is_not_repeated_once_dhcp_is_off(void **state)
{
	struct rig *rig = *state;
	discover(rig, 1);
	rig_mode(rig, PXE__DHCP_MODE__DHCP_OFF);
	fail_proposal(rig);
	assert_false(tick_after(rig, DHCP_RETRY_MS));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_confirmation_from_after_the_request_releases_the_ack),
		TEST(without_a_later_confirmation_the_log_decides),
		TEST(a_leader_that_has_yet_to_apply_offers_a_running_lease_without_a_commit),
		TEST(a_leader_that_stays_behind_offers_nothing_from_its_state),
		TEST(a_request_that_waited_for_the_quorum_still_needs_a_confirmation),
		TEST(a_request_waits_for_the_quorum_for_a_limited_time),
		TEST(a_proposal_that_fails_is_repeated_until_the_first_deadline),
		TEST(a_retry_does_not_extend_the_wait_for_the_quorum),
		TEST(an_isolated_node_does_not_wait_for_its_proposals),
		TEST(an_offer_of_a_known_lease_needs_a_confirmation_or_the_log),
		TEST(take_overs_go_on_after_a_deferred_request_was_dropped),
		TEST(a_delayed_offer_is_not_delayed_again_after_its_confirmation),
		TEST(a_failed_proposal_is_not_repeated_once_dhcp_is_off),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
