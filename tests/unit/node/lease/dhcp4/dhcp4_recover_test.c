/* Since a backup was restored nobody gets what others have since [P1]: whose hardware address
 * answers decides. */
#include "tests/unit/node/lease/dhcp4/dhcp4_fresh_rig.h"

#define RESERVED_IP IP(10, 0, 0, 150)
#define NOBODY      0u

static void copy_record(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	assert_int_equal(model_load(ctx, key, key_bytes, value, value_bytes), 0);
}

static struct model *back_up(const struct rig *rig)
{
	struct model *backup = model_new();
	const struct model_sink visitor = {.ctx = backup, .put = copy_record};
	assert_non_null(backup);
	model_each_record(rig->model, &visitor);
	return backup;
}

static void recover(struct rig *rig, bool from_backup)
{
	struct model_result result;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Recover recover = PXE__RECOVER__INIT;
	recover.survivor = 1;
	recover.epoch = model_epoch(rig->model) + 1;
	recover.drop_blocks = from_backup;
	recover.unknown_s = 2 * RIG_LEASE_S;
	command.op_case = PXE__COMMAND__OP_RECOVER;
	command.recover = &recover;
	assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
	rig_pass(rig, 1000);
	rig->keeps_probes = true;
}

/* All nodes are lost; another one has the state of the backup, and an engine that knows nothing. */
static void restore(struct rig *rig, struct model *backup)
{
	dhcp_engine_free(rig->engine);
	model_free(rig->model);
	rig->engine = dhcp_engine_new();
	assert_non_null(rig->engine);
	rig->model = backup;
	rig->view.model = backup;
	recover(rig, true);
}

static void settle(struct rig *rig)
{
	struct model_result result;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Settle settle = PXE__SETTLE__INIT;
	rig_pass(rig, 5000);
	settle.settled_ms = rig->view.now_ms;
	command.op_case = PXE__COMMAND__OP_SETTLE;
	command.settle = &settle;
	assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
	rig_pass(rig, 5000);
}

/* What the link says to the address that is asked for: this client has it. */
static void answer_probe(struct rig *rig, unsigned client)
{
	struct dhcp_heard heard = {.asked = true, .in_use = client != NOBODY};
	assert_true(rig->effects.has_probe);
	rig_mac(client, heard.mac);
	dhcp_engine_on_probe(
		rig->engine, &rig->view, rig->effects.probe_ticket, &heard, &rig->effects);
	rig_note_effects(rig);
}

/* Send, and carry out what follows, until there is an answer or nothing more to do. `holder`
 * answers for `ip`. true: there is an answer. */
static bool ask_while(struct rig *rig, const struct ask *ask, uint32_t ip, unsigned holder)
{
	rig_send(rig, ask);
	for (unsigned i = 0; i < 40; i++)
		if (rig->effects.has_probe)
			answer_probe(rig, rig->effects.probe_ip == ip ? holder : NOBODY);
		else if (rig->command_bytes > 0)
			rig_commit(rig);
		else
			break;
	assert_false(rig->effects.has_probe);
	return rig->effects.has_reply;
}

static struct ask discover(unsigned client)
{
	return (struct ask){.type = DHCP4_DISCOVER, .client = client, .xid = client + 50};
}

static struct ask reboot(unsigned client, uint32_t ip)
{
	return (struct ask){
		.type = DHCP4_REQUEST, .client = client, .xid = client + 60, .requested = ip};
}

static struct ask renew(unsigned client, uint32_t ip)
{
	return (struct ask){.type = DHCP4_REQUEST,
		.client = client,
		.xid = client + 70,
		.ciaddr = ip,
		.from = ip,
		.to = RIG_SERVER_IP,
		.unicast = true};
}

/* Client 1 has an address when the backup is made, and releases it; then client 2 is given it. */
static uint32_t pass_on_and_restore(struct rig *rig)
{
	uint32_t ip = rig_lease(rig, 1);
	rig_pass(rig, 5000);
	struct model *backup = back_up(rig);
	struct ask release = {
		.type = DHCP4_RELEASE, .client = 1, .ciaddr = ip, .server = RIG_SERVER_IP};
	rig_send(rig, &release);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_OK);
	settle(rig);
	struct ask next = {.type = DHCP4_DISCOVER, .client = 2, .requested = ip};
	assert_true(rig_ask(rig, &next));
	assert_int_equal(rig->reply.header.yiaddr, ip);
	next.type = DHCP4_REQUEST;
	next.server = RIG_SERVER_IP;
	assert_true(rig_ask(rig, &next));
	rig_expect_reply(rig, DHCP4_ACK);
	rig_pass(rig, 60000);
	restore(rig, backup);
	return ip;
}

static void a_restored_backup_gives_nobody_what_was_passed_on(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = pass_on_and_restore(rig);
	struct ask ask = discover(1);
	assert_false(ask_while(rig, &ask, ip, 2));
	assert_true(rig_count(rig, DHCP_COUNT_PROBE_TAKEN) > 0);
	/* Nor when the address has rested. */
	rig_pass(rig, 700000);
	assert_false(ask_while(rig, &ask, ip, 2));
}

static void who_starts_anew_lets_go_of_what_another_has(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = pass_on_and_restore(rig);
	struct ask ask = reboot(1, ip);
	assert_true(ask_while(rig, &ask, ip, 2));
	rig_expect_reply(rig, DHCP4_NAK);
}

static void who_has_it_is_never_told_to_let_go(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = pass_on_and_restore(rig);
	struct ask ask = renew(2, ip);
	assert_false(ask_while(rig, &ask, ip, 2));
	ask = renew(1, ip); /* it slept, and takes its lease for running */
	assert_false(ask_while(rig, &ask, ip, 2));
}

static void what_nobody_else_has_is_its_clients_as_before(void **state)
{
	struct rig *rig = *state;
	const unsigned holders[] = {NOBODY, 1}; /* it may answer for itself */
	uint32_t ip = rig_lease(rig, 1);
	restore(rig, back_up(rig));
	for (size_t i = 0; i < 2; i++) {
		struct ask ask = discover(1);
		uint64_t probed = rig_count(rig, DHCP_COUNT_PROBED);
		assert_true(ask_while(rig, &ask, ip, holders[i]));
		rig_expect_reply(rig, DHCP4_OFFER);
		assert_int_equal(rig->reply.header.yiaddr, ip);
		assert_int_equal(rig_count(rig, DHCP_COUNT_PROBED), probed + 1);
		ask = reboot(1, ip);
		assert_true(ask_while(rig, &ask, ip, holders[i]));
		rig_expect_reply(rig, DHCP4_ACK);
		ask = renew(1, ip);
		assert_true(ask_while(rig, &ask, ip, 1));
		rig_expect_reply(rig, DHCP4_ACK);
		rig_pass(rig, DHCP_PROBED_MS);
	}
}

static void the_log_is_no_way_around_the_question(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = pass_on_and_restore(rig);
	struct ask ask = discover(1);
	rig->view.fresh = false;
	assert_false(ask_while(rig, &ask, ip, 2));
}

static void a_reservation_that_moved_is_asked_for(void **state)
{
	struct rig *rig = *state;
	struct ask ask = discover(7), bootp = {.type = DHCP4_BOOTP, .client = 7, .xid = 9};
	rig_host(rig, "n07", 7, RESERVED_IP, false);
	restore(rig, back_up(rig));
	assert_false(ask_while(rig, &bootp, RESERVED_IP, 8));
	assert_false(ask_while(rig, &ask, RESERVED_IP, 8));
	rig_pass(rig, 700000);
	assert_true(ask_while(rig, &ask, RESERVED_IP, NOBODY));
	assert_int_equal(rig->reply.header.yiaddr, RESERVED_IP);
	assert_true(ask_while(rig, &bootp, RESERVED_IP, 7));
	rig_expect_reply(rig, DHCP4_BOOTP);
}

static void it_is_asked_whatever_the_settings_say(void **state)
{
	struct rig *rig = *state;
	Pxe__Settings settings = *model_settings(rig->model);
	Pxe__Put put = PXE__PUT__INIT;
	settings.probe = PXE__TOGGLE__TOGGLE_NO;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	rig_put(rig, &put);
	uint32_t ip = pass_on_and_restore(rig);
	struct ask ask = discover(1);
	assert_false(ask_while(rig, &ask, ip, 2));
}

static struct ask relayed(struct ask ask)
{
	ask.giaddr = IP(10, 0, 0, 1);
	ask.unicast = false;
	return ask;
}

static void behind_a_relay_who_has_an_address_keeps_it_and_others_wait(void **state)
{
	struct rig *rig = *state;
	const char *why = "";
	uint32_t ip = rig_lease(rig, 1);
	restore(rig, back_up(rig));
	struct ask ask = relayed(discover(1));
	assert_false(ask_while(rig, &ask, ip, NOBODY));
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_REFUSED, &why));
	assert_non_null(strstr(why, "it cannot be probed behind a relay"));
	ask = relayed(reboot(1, ip));
	assert_false(ask_while(rig, &ask, ip, NOBODY));
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_UNASKED), 2);
	ask = relayed(renew(1, ip));
	assert_true(ask_while(rig, &ask, ip, NOBODY));
	rig_expect_reply(rig, DHCP4_ACK);
	/* It is known now whose that is. */
	rig_pass(rig, RIG_LEASE_S * 500);
	ask = relayed(renew(1, ip));
	assert_true(ask_while(rig, &ask, ip, NOBODY));
	ask = relayed(discover(1));
	assert_true(ask_while(rig, &ask, ip, NOBODY));
	assert_int_equal(rig->reply.header.yiaddr, ip);
	assert_int_equal(rig_count(rig, DHCP_COUNT_PROBED), 0);
}

static void a_survivor_knows_who_has_what_behind_a_relay(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	recover(rig, false);
	struct ask ask = relayed(discover(1));
	assert_true(ask_while(rig, &ask, ip, NOBODY));
	assert_int_equal(rig->reply.header.yiaddr, ip);
}

static void what_cannot_be_asked_is_not_given(void **state)
{
	struct rig *rig = *state;
	const struct dhcp_heard nothing = {.asked = false};
	rig_lease(rig, 1);
	restore(rig, back_up(rig));
	struct ask ask = discover(1);
	rig_send(rig, &ask);
	assert_true(rig->effects.has_probe);
	dhcp_engine_on_probe(
		rig->engine, &rig->view, rig->effects.probe_ticket, &nothing, &rig->effects);
	rig_expect_silence(rig);
	rig_send(rig, &ask);
	assert_true(rig->effects.has_probe);
	rig_pass(rig, DHCP_PROBE_MS);
	assert_true(dhcp_engine_tick(rig->engine, &rig->view, &rig->effects));
	rig_expect_silence(rig);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_UNASKED), 2);
}

static void when_nothing_is_unknown_any_more_nobody_is_asked(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	restore(rig, back_up(rig));
	struct ask ask = renew(1, ip);
	assert_true(ask_while(rig, &ask, ip, 1));
	rig_pass(rig, RIG_LEASE_S * 900);
	assert_true(ask_while(rig, &ask, ip, 1));
	rig_pass(rig, RIG_LEASE_S * 900);
	assert_true(ask_while(rig, &ask, ip, 1));
	rig_pass(rig, RIG_LEASE_S * 900);
	uint64_t probed = rig_count(rig, DHCP_COUNT_PROBED);
	ask = discover(1);
	assert_true(rig_ask(rig, &ask));
	assert_int_equal(rig->reply.header.yiaddr, ip);
	assert_int_equal(rig_count(rig, DHCP_COUNT_PROBED), probed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_restored_backup_gives_nobody_what_was_passed_on),
		TEST(who_starts_anew_lets_go_of_what_another_has),
		TEST(who_has_it_is_never_told_to_let_go),
		TEST(what_nobody_else_has_is_its_clients_as_before),
		TEST(the_log_is_no_way_around_the_question),
		TEST(a_reservation_that_moved_is_asked_for),
		TEST(it_is_asked_whatever_the_settings_say),
		TEST(behind_a_relay_who_has_an_address_keeps_it_and_others_wait),
		TEST(a_survivor_knows_who_has_what_behind_a_relay),
		TEST(what_cannot_be_asked_is_not_given),
		TEST(when_nothing_is_unknown_any_more_nobody_is_asked),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
