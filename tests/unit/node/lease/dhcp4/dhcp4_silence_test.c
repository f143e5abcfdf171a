/* When a node says nothing: no subnet, no free address, no quorum, switched off, or the outcome
 * came too late. */
#include "tests/unit/node/lease/dhcp4/dhcp4_fresh_rig.h"

static void link_without_subnet_is_told_once_with_what_to_do(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .giaddr = IP(10, 9, 0, 5)};
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	const char *text = "";
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_REFUSED, &text));
	assert_non_null(strstr(text, "10.9.0.5"));
	assert_non_null(strstr(text, "pxectl subnet add"));
	rig_send(rig, &ask);
	assert_false(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_REFUSED, NULL));
	rig_pass(rig, DHCP_REFUSED_MS);
	rig_send(rig, &ask);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_REFUSED, NULL));
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_NO_SUBNET), 3);
}

static void full_pool_is_silence_and_an_event(void **state)
{
	struct rig *rig = *state;
	rig_pool(rig, "lab", "lab", IP(10, 0, 0, 100), IP(10, 0, 0, 101));
	rig_lease(rig, 1);
	rig_lease(rig, 2);
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 3};
	assert_false(rig_ask(rig, &ask));
	const char *text = "";
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_REFUSED, &text));
	assert_non_null(strstr(text, "lab"));
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_REFUSED), 1);

	/* The next machine is refused without a proposal, and is reported too. */
	rig_send(rig, &(struct ask){.type = DHCP4_DISCOVER, .client = 4});
	assert_false(rig->effects.has_proposal);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_REFUSED, &text));
	assert_non_null(strstr(text, "none of the 2 pool addresses of subnet lab is free"));
}

static void ignored_host_gets_nothing(void **state)
{
	struct rig *rig = *state;
	rig_host(rig, "n09", 9, 0, true);
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 9};
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_IGNORED), 1);
}

static void without_quorum_nothing_that_needs_the_log_is_answered(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	rig_pass(rig, 1000 * RIG_LEASE_S / 2);
	rig->view.has_quorum = false;
	rig->view.fresh = false;
	struct ask discover = {.type = DHCP4_DISCOVER, .client = 2};
	struct ask renew = {
		.type = DHCP4_REQUEST, .client = 1, .ciaddr = ip, .unicast = true, .from = ip};
	struct ask reboot = {.type = DHCP4_REQUEST, .client = 2, .requested = ip};
	struct ask release = {.type = DHCP4_RELEASE, .client = 1, .ciaddr = ip, .unicast = true};
	const struct ask *all[] = {&discover, &renew, &reboot, &release};
	for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
		rig_send(rig, all[i]);
		rig_expect_silence(rig);
		assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_NO_QUORUM), i + 1);
	}
	assert_int_equal(dhcp_engine_pending(rig->engine), 0);
}

static void diverged_node_is_silent(void **state)
{
	struct rig *rig = *state;
	rig_lease(rig, 1);
	rig->view.silence = DHCP_COUNT_DROP_DIVERGED;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 6};
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_DIVERGED), 1);
}

static void diverged_while_a_proposal_was_under_way_is_silent(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	rig_send(rig, &ask);
	rig->view.silence = DHCP_COUNT_DROP_DIVERGED;
	rig_commit(rig);
	rig_expect_silence(rig);
	assert_int_equal(dhcp_engine_pending(rig->engine), 0);
}

static void switched_off_is_silent(void **state)
{
	struct rig *rig = *state;
	rig_mode(rig, PXE__DHCP_MODE__DHCP_OFF);
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_OFF), 1);
}

static void outcomes_other_than_applied_are_silence_and_free_the_place(void **state)
{
	struct rig *rig = *state;
	const enum dhcp_outcome outcomes[] = {
		DHCP_OUTCOME_NO_QUORUM, DHCP_OUTCOME_BUSY, DHCP_OUTCOME_UNKNOWN};
	const enum dhcp_count counts[] = {
		DHCP_COUNT_DROP_NO_QUORUM, DHCP_COUNT_DROP_BUSY, DHCP_COUNT_DROP_OUTCOME};
	for (size_t i = 0; i < 3; i++) {
		struct ask ask = {.type = DHCP4_DISCOVER, .client = (unsigned)(i + 1)};
		rig_send(rig, &ask);
		assert_true(rig->effects.has_proposal);
		dhcp_engine_on_outcome(
			rig->engine, NULL, rig->ticket, outcomes[i], NULL, &rig->effects);
		rig_expect_silence(rig);
		assert_int_equal(rig_count(rig, counts[i]), 1);
		assert_int_equal(dhcp_engine_pending(rig->engine), 0);
	}
}

static void outcome_of_a_place_that_was_given_up_meets_nobody_else(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	struct model_result result = {.verdict = PXE__VERDICT__VERDICT_OK};
	rig_send(rig, &ask);
	uint64_t lost = rig->ticket;
	rig_pass(rig, DHCP_GIVE_UP_MS);
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	assert_int_not_equal(rig->ticket, lost);
	dhcp_engine_on_outcome(
		rig->engine, &rig->view, lost, DHCP_OUTCOME_APPLIED, &result, &rig->effects);
	rig_expect_silence(rig);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_LATE), 1);
	assert_int_equal(dhcp_engine_pending(rig->engine), 1);
}

static void a_lease_that_ran_out_before_the_outcome_is_not_acked(void **state) /* [P1] */
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_REQUEST,
		.client = 1,
		.requested = IP(10, 0, 0, 120),
		.server = RIG_SERVER_IP};
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	Pxe__Command *command = pxe__command__unpack(NULL, rig->command_bytes, rig->command);
	struct model_result result;
	assert_int_equal(rig_apply(rig, command, &result), PXE__VERDICT__VERDICT_OK);
	pxe__command__free_unpacked(command, NULL);
	rig_pass(rig, RIG_LEASE_S * 1000);
	dhcp_engine_on_outcome(
		rig->engine, &rig->view, rig->ticket, DHCP_OUTCOME_APPLIED, &result, &rig->effects);
	rig_expect_silence(rig);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(link_without_subnet_is_told_once_with_what_to_do),
		TEST(full_pool_is_silence_and_an_event),
		TEST(ignored_host_gets_nothing),
		TEST(without_quorum_nothing_that_needs_the_log_is_answered),
		TEST(diverged_node_is_silent),
		TEST(diverged_while_a_proposal_was_under_way_is_silent),
		TEST(switched_off_is_silent),
		TEST(outcomes_other_than_applied_are_silence_and_free_the_place),
		TEST(outcome_of_a_place_that_was_given_up_meets_nobody_else),
		TEST(a_lease_that_ran_out_before_the_outcome_is_not_acked),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
