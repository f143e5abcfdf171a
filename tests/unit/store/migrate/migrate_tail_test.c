/* Applying the log tail of an old program. tests/golden/cuts compares it with the old outcomes. */
#include "tests/unit/store/migrate/migrate_kit.h"

#define OP(name) PXE__COMMAND__OP_##name
#define DAY_MS   (UINT64_C(24) * 3600 * 1000)

static struct migrate_tail tail;
static const char *refused[MIGRATE_REFUSED_MAX + 1];

/* One entry with one command. A request has an id. */
static void append(struct kit *kit, Pxe__Command__OpCase op, void *message, uint8_t request)
{
	const uint8_t id[16] = {request};
	Pxe__Command command = PXE__COMMAND__INIT, *commands[] = {&command};
	Pxe__Batch batch = PXE__BATCH__INIT;

	command.op_case = op;
	command.offer = message;
	command.request_id = kit_bytes(id, request != 0 ? sizeof id : 0);
	batch.stamp_ms = ++kit->now_ms;
	batch.commands = commands;
	batch.n_commands = 1;
	migrate_batch(kit->model, &tail, &batch, &kit->sink);
}

static struct migrate_tail convert_for_tail(struct kit *kit, uint32_t format)
{
	set_format(kit, format);
	return migrate_state(kit->model, STATE_LEVEL_MIN, &kit->sink);
}

static size_t refused_count(const struct kit *kit)
{
	return migrate_refused(kit->model, kit->now_ms, refused);
}

static void append_success(struct kit *kit, const char *host, uint64_t arrived_ms)
{
	Pxe__BootEnd end = PXE__BOOT_END__INIT;

	end.host = text(host);
	end.kind = END(OK);
	end.arrived_ms = arrived_ms;
	append(kit, OP(BOOT_END), &end, 0);
}

static void append_host(
	struct kit *kit, const char *name, uint8_t request, uint64_t if_revision, bool has_mac)
{
	uint8_t bytes[6] = {0};
	ProtobufCBinaryData id = kit_bytes(bytes, sizeof bytes);
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	kit_mac(100u + request, bytes);
	host.name = text(name);
	host.mac = host.circuit_id = &id;
	host.n_mac = has_mac;
	host.n_circuit_id = !has_mac;
	put.precondition = PXE__PRECONDITION__PUT_CREATE;
	put.if_revision = if_revision;
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	append(kit, OP(PUT), &put, request);
}

static void append_raise(struct kit *kit, uint32_t level)
{
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;

	raise.level = level;
	append(kit, OP(LEVEL_RAISE), &raise, 0);
}

/* ---- translation */

static void a_report_gets_the_token_of_a_try_that_began_before_it(void **state)
{
	struct kit *kit = *state;
	const Pxe__Once once = old_boot(kit, "n1", ONCE(CLAIMED));

	store(kit, RECORD_ONCE, &once.base);
	tail = convert_for_tail(kit, 4);
	append_success(kit, "n1", once.claimed_ms - 1);
	PHASE("n1", LOADING);
	append_success(kit, "n1", once.claimed_ms);
	PHASE("n1", SUCCEEDED);
	append_success(kit, "n1", kit->now_ms);
	assert_int_equal(refused_count(kit), 0);
}

static void a_raise_changes_only_the_format_of_the_tail(void **state)
{
	struct kit *kit = *state;
	const Pxe__Once once = old_boot(kit, "n1", ONCE(CLAIMED));

	store(kit, RECORD_ONCE, &once.base);
	tail = convert_for_tail(kit, 4);
	append_raise(kit, 5);
	append_success(kit, "n1", kit->now_ms);
	PHASE("n1", LOADING);
	assert_int_equal(model_state_level(kit->model), STATE_LEVEL_MIN);
	assert_int_equal(refused_count(kit), 0);
}

static void a_conditional_change_names_a_revision_of_the_old_cluster(void **state)
{
	struct kit *kit = *state;
	const uint64_t revision = model_revision(kit->model);

	tail = convert_for_tail(kit, 4);
	append_host(kit, "port", 1, revision, false);
	assert_true(model_settings(kit->model)->hold_installers);
	append_raise(kit, 7);
	append_host(kit, "second", 2, revision + 2, true);
	append_host(kit, "late", 3, revision + 2, true);
	assert_non_null(model_host(kit->model, "port"));
	assert_non_null(model_host(kit->model, "second"));
	assert_null(model_host(kit->model, "late"));
}

static void append_agree(struct kit *kit, uint64_t agreed_ms, bool proposes)
{
	uint64_t pair[] = {1, 2};
	Pxe__Agree agree = PXE__AGREE__INIT;

	agree.pair = pair;
	agree.n_pair = 2;
	agree.agreed_ms = agreed_ms;
	agree.proposes = proposes;
	append(kit, OP(AGREE), &agree, 0);
}

/* Returns the address of a lease of 100 seconds. */
static ipaddr lease_one(struct kit *kit)
{
	MUST(kit_subnet(kit, "lab", "10.0.0.0", 24, "10.0.0.1"));
	MUST(kit_pool(kit, "lab-1", "lab", "10.0.0.10", "10.0.0.19"));
	MUST(kit_bind(kit, 9, kit_address("10.0.0.10"), 100, true));
	return kit->result.lease.ip;
}

static void a_swept_lease_leaves_no_record(void **state)
{
	struct kit *kit = *state;
	const ipaddr ip = lease_one(kit);
	Pxe__Sweep sweep = PXE__SWEEP__INIT;

	tail = convert_for_tail(kit, 6);
	append(kit, OP(SWEEP), &sweep, 0);
	assert_non_null(internal_lease_at(kit->model, ip));
	kit->now_ms += DAY_MS;
	append(kit, OP(SWEEP), &sweep, 0);
	assert_null(internal_lease_at(kit->model, ip));
}

static void the_lease_of_a_pair_ends_only_by_agreement(void **state)
{
	struct kit *kit = *state;
	const ipaddr ip = lease_one(kit);
	Pxe__Sweep sweep = PXE__SWEEP__INIT;

	assert_int_equal(kit_join(kit, 2, PXE__MEMBER_ROLE__MEMBER_FULL), 2);
	tail = convert_for_tail(kit, 7);
	append_agree(kit, 0, false);
	kit->now_ms += DAY_MS;
	append_agree(kit, 0, true);
	const uint64_t proposed_ms = kit->now_ms;

	append_agree(kit, proposed_ms - 1, false);
	append(kit, OP(SWEEP), &sweep, 0);
	assert_false(model_is_free(kit->model, ip));
	append_agree(kit, proposed_ms, false);
	append(kit, OP(SWEEP), &sweep, 0);
	assert_true(model_is_free(kit->model, ip));
}

/* ---- refusals */

static void append_claim(struct kit *kit, unsigned machine, bool by_installer)
{
	Pxe__BootClaim message = PXE__BOOT_CLAIM__INIT;

	message.host = names[machine - 1];
	message.mac = mac_of(machine);
	message.boot = text("b");
	message.for_answers = message.by_installer = by_installer;
	append(kit, OP(BOOT_CLAIM), &message, 0);
}

static void a_refused_permit_stops_its_host_and_pauses_the_rollout(void **state)
{
	struct kit *kit = *state;
	Pxe__BootPermit request = request_of(1, "k1", "sda");

	start(kit, options_of(0, 2, 0));
	load(kit, 1);
	load(kit, 2);
	tail = convert_for_tail(kit, 6);
	request.once_ms = 1;
	append(kit, OP(BOOT_PERMIT), &request, 0);
	EXPECT(PAUSED, "Fr....");
	assert_int_equal(refused_count(kit), 1);
	assert_non_null(strstr(refused[0], "refused 'boot_permit' and stopped host n1: "));
	change(kit, PXE__ROLLOUT_ACTION__ROLLOUT_ACTION_RESUME, true);
	EXPECT(RUNNING, "Fr....");
}

static void a_refused_claim_takes_a_waiting_host_out(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutChange resume = PXE__ROLLOUT_CHANGE__INIT;

	start(kit, options_of(0, 1, 0));
	tail = convert_for_tail(kit, 5);
	append_claim(kit, 3, false);
	EXPECT(PAUSED, "a.W...");
	resume.number = 1;
	resume.action = PXE__ROLLOUT_ACTION__ROLLOUT_ACTION_RESUME;
	append(kit, OP(ROLLOUT_CHANGE), &resume, 1);
	EXPECT(PAUSED, "a.W...");
	assert_int_equal(refused_count(kit), 2);
}

static void answers_that_began_a_try_in_format_7_stop_the_boot(void **state)
{
	struct kit *kit = *state;

	MUST(arm(kit, "n1", "bold", 0, 0));
	MUST(arm(kit, "n2", "bold", 0, 0));
	tail = convert_for_tail(kit, 7);
	append_claim(kit, 1, true);
	PHASE("n1", FAILED);
	append_raise(kit, 8);
	append_claim(kit, 2, true);
	PHASE("n2", ARMED);
	assert_int_equal(refused_count(kit), 1);
}

static void ordinary_refusals_are_not_named(void **state)
{
	struct kit *kit = *state;

	MUST(arm(kit, "n1", "os", 1, 0));
	load(kit, 1);
	tail = convert_for_tail(kit, 6);
	append_claim(kit, 1, false);
	PHASE("n1", FAILED);
	append_claim(kit, 2, false);
	append_host(kit, "n1", 1, 0, true);
	assert_int_equal(refused_count(kit), 0);
}

static void refused_changes_are_named_for_a_week(void **state)
{
	struct kit *kit = *state;

	tail = convert_for_tail(kit, 2);
	append_host(kit, "N1", 1, 0, true);
	append_host(kit, "N1", 1, 0, true);
	assert_int_equal(refused_count(kit), 1);
	assert_non_null(strstr(refused[0], "N1"));
	for (uint8_t request = 2; request < 2 * MIGRATE_REFUSED_MAX; request++)
		append_host(kit, "N1", request, 0, true);
	kit->now_ms += 6 * DAY_MS;
	assert_int_equal(refused_count(kit), MIGRATE_REFUSED_MAX + 1);
	assert_string_equal(refused[0], "refused further commands");
	kit->now_ms += DAY_MS;
	assert_int_equal(refused_count(kit), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_report_gets_the_token_of_a_try_that_began_before_it),
		TEST(a_raise_changes_only_the_format_of_the_tail),
		TEST(a_conditional_change_names_a_revision_of_the_old_cluster),
		TEST(a_swept_lease_leaves_no_record),
		TEST(the_lease_of_a_pair_ends_only_by_agreement),
		TEST(a_refused_permit_stops_its_host_and_pauses_the_rollout),
		TEST(a_refused_claim_takes_a_waiting_host_out),
		TEST(answers_that_began_a_try_in_format_7_stop_the_boot),
		TEST(ordinary_refusals_are_not_named),
		TEST(refused_changes_are_named_for_a_week),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
