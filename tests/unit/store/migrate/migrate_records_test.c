/* The old records that format 8 may hold: how they are read, and how raising the level converts them. */
#include "proto/base/file.h"
#include "proto/base/hash.h"
#include "store/migrate/old_key.h"
#include "store/migrate/old_once.h"
#include "store/migrate/old_profile.h"
#include "store/model/lookup/lookup_load.h"
#include "tests/unit/beside.h"
#include "tests/unit/store/migrate/migrate_kit.h"

static void raise_level(struct kit *kit)
{
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;

	raise.level = STATE_LEVEL_CURRENT_RECORDS;
	MUST(apply(kit, PXE__COMMAND__OP_LEVEL_RAISE, &raise));
}

static const Pxe__Once *n1(const struct kit *kit)
{
	return model_once(kit->model, "n1");
}

static void a_suspended_key_keeps_its_expiry_time(void **state)
{
	static const struct {
		uint64_t stored_ms, expires_ms;
		bool suspended;
	} cases[] = {{0, 0, false}, {1, 1, false}, {OLD_KEY_NEVER_S, 0, true},
		{KIT_START_MS / 1000, KIT_START_MS, true}, {KIT_START_MS, KIT_START_MS, false}};
	static const uint8_t public_key[32] = {7};
	struct kit *kit = *state;
	Pxe__Operator key = PXE__OPERATOR__INIT;

	key.name = text("alice");
	key.public_key = kit_bytes(public_key, sizeof public_key);
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		key.expires_ms = cases[i].stored_ms;
		set_format(kit, STATE_LEVEL_MIN);
		store(kit, RECORD_OPERATOR, &key.base);
		raise_level(kit);
		const Pxe__Operator *stored = model_operator_of_key(kit->model, public_key);

		assert_int_equal(stored->expires_ms, cases[i].expires_ms);
		assert_int_equal(stored->suspended, cases[i].suspended);
	}
}

/* ---- one-time boots */

static void every_ended_boot_keeps_its_meaning(void **state)
{
	static const struct {
		Pxe__OnceState state;
		const char *text;
		bool withdrawn, serial_only;
		Pxe__OncePhase phase;
		Pxe__OnceStop stop;
	} cases[] = {
		{ONCE(DONE), "phone home: ok", false, false, ONCE_PHASE(SUCCEEDED),
			ONCE_STOP(NONE)},
		{ONCE(FAILED), "no report", false, false, ONCE_PHASE(FAILED), ONCE_STOP(NONE)},
		{ONCE(DONE), "cancelled", false, false, ONCE_PHASE(CANCELLED), ONCE_STOP(CANCEL)},
		{ONCE(FAILED), "disarmed: x", true, false, ONCE_PHASE(CANCELLED),
			ONCE_STOP(CHANGE)},
		{ONCE(DONE), "phone home: ok", true, false, ONCE_PHASE(NOT_ARMED),
			ONCE_STOP(CHANGE)},
		{ONCE(FAILED), "not armed: x", true, true, ONCE_PHASE(NOT_ARMED),
			ONCE_STOP(RECOVERY)},
	};
	struct kit *kit = *state;

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		Pxe__Once once = old_boot(kit, "n1", cases[i].state);

		once.text = text(cases[i].text);
		once.withdrawn = cases[i].withdrawn;
		once.serial_only = cases[i].serial_only;
		once.may_run = true;
		once.serial = 4;
		set_format(kit, STATE_LEVEL_MIN);
		store(kit, RECORD_ONCE, &once.base);
		assert_int_equal(once_phase(n1(kit)), cases[i].phase);
		assert_int_equal(once_stop_cause(n1(kit)), cases[i].stop);
		raise_level(kit);
		assert_int_equal(n1(kit)->phase, cases[i].phase);
		assert_int_equal(n1(kit)->stop, cases[i].stop);
		assert_int_equal(n1(kit)->last_try->erases, PXE__ERASES__ERASES_YES);
		assert_int_equal(
			n1(kit)->state == ONCE(DONE), cases[i].phase == ONCE_PHASE(SUCCEEDED));
		MUST(arm(kit, "n1", "os", 0, 4));
		assert_int_equal(n1(kit)->phase, cases[i].phase);
		assert_int_not_equal(permit(kit, 1, "k1"), V(OK));
	}
}

static void only_a_detached_installer_that_may_still_run_is_remembered(void **state)
{
	struct kit *kit = *state;
	Pxe__Once once = old_boot(kit, "gone", ONCE(CLAIMED));
	Pxe__DetachedOnce detached = PXE__DETACHED_ONCE__INIT;

	detached.id = mac_of(7);
	detached.once = &once;
	once.serial = 4;
	for (int may_run = 0; may_run < 2; may_run++) {
		once.may_run = may_run;
		set_format(kit, STATE_LEVEL_MIN);
		store(kit, RECORD_DETACHED_ONCE, &detached.base);
		raise_level(kit);
		const Pxe__Once *stored = model_detached_once(kit->model, mac_of(7))->once;

		assert_false(old_once_is(stored));
		assert_int_equal(once_may_run_detached(stored), may_run);
		assert_int_equal(stored->serial, 4);
	}
}

/* ---- profiles and their tries */

/* The profile "os" as `profile add-os` of 0.4.0 has made it for ESXi. */
static void store_released_profile(struct kit *kit, const char *more_args)
{
	char *path = beside("unit/store/migrate/esxi-0.4.0-ks.cfg"), args[256];
	size_t bytes;
	Pxe__Template boot = PXE__TEMPLATE__INIT, ks = PXE__TEMPLATE__INIT;
	Pxe__Template *templates[] = {&boot, &ks};
	Pxe__Profile profile = PXE__PROFILE__INIT;

	assert_int_equal(file_read(path, 4096, &ks.text, &bytes), 0);
	snprintf(args, sizeof args,
		"-c {{base_url}}/t/{{mac_dash}}/boot.cfg BOOTIF=01-{{mac_dash}} "
		"ks={{base_url}}/t/{{mac_dash}}/ks.cfg %s",
		more_args);
	boot.name = text("boot.cfg");
	boot.text =
		text("bootstate=0\ntitle=Loading ESXi installer\ntimeout=5\nprefix={{image_url}}\n"
		     "kernel=b.b00\nkernelopt=runweasel\nnobootif=1\nmodules=k.b00\nupdated=0\n");
	ks.name = text("ks.cfg");
	profile.name = profile.image = text("os");
	profile.kernel = text("efi/boot/bootx64.efi");
	profile.args = args;
	profile.ends = PXE__ENDS__ENDS_REPORT;
	profile.templates = templates;
	profile.n_templates = 2;
	store(kit, RECORD_PROFILE, &profile.base);
	free(ks.text);
	free(path);
}

static bool is_certain_to_ask(const struct kit *kit)
{
	const Pxe__OnceTry any_card = PXE__ONCE_TRY__INIT;

	return model_once_load(kit->model, model_host(kit->model, "n1"), "os",
		       model_profile(kit->model, "os"), &any_card)
		       .asks_permit == PXE__TOGGLE__TOGGLE_YES;
}

static void only_an_unchanged_recipe_gets_its_checksum(void **state)
{
	struct kit *kit = *state;

	for (int is_changed = 0; is_changed < 2; is_changed++) {
		set_format(kit, STATE_LEVEL_MIN);
		store_released_profile(kit, is_changed ? "ks=other" : "console=ttyS0");
		assert_int_equal(is_certain_to_ask(kit), !is_changed);
		raise_level(kit);
		assert_int_equal(is_certain_to_ask(kit), !is_changed);
		assert_int_equal(model_profile(kit->model, "os")->permit[0] == '\0', is_changed);
	}
	store_released_profile(kit, "");
	assert_false(is_certain_to_ask(kit));
}

static void a_rollout_does_not_take_the_checksum_for_a_change(void **state)
{
	struct kit *kit = *state;

	set_format(kit, STATE_LEVEL_MIN);
	store_released_profile(kit, "");
	start(kit, options_of(0, 2, 0));
	raise_level(kit);
	assert_true(erasing_permit_is_promised(model_rollout_profile(kit->model, 1)));
	assert_false(model_rollout_is_outdated(kit->model, model_rollout(kit->model, 1)));
	EXPECT(RUNNING, "aa....");
}

/* Repeats the arming of an installer that has its permit. Its success must still end the boot. */
static void expect_one_erasure(struct kit *kit)
{
	pass(kit, 1000);
	MUST(arm(kit, "n1", "os", 0, 0));
	MUST(report(kit, 1, END(OK)));
	PHASE("n1", SUCCEEDED);
}

static void a_running_try_survives_the_checksum(void **state)
{
	struct kit *kit = *state;

	set_format(kit, STATE_LEVEL_MIN);
	store_released_profile(kit, "");
	MUST(arm(kit, "n1", "os", 0, 0));
	load(kit, 1);
	MUST(permit(kit, 1, "k1"));
	raise_level(kit);
	expect_one_erasure(kit);
}

static void a_try_of_format_5_gets_the_current_hash_and_loses_its_guess(void **state)
{
	struct kit *kit = *state;

	set_format(kit, STATE_LEVEL_MIN);
	store_released_profile(kit, "ks=other");
	MUST(arm(kit, "n1", "os", 0, 0));
	load(kit, 1);
	MUST(permit(kit, 1, "k1"));
	const ProtobufCBinaryData profile = msg_pack(&model_profile(kit->model, "os")->base);
	Pxe__Once once = *n1(kit);
	Pxe__OnceTry last = *once.last_try;

	last.mac.len = 0;
	last.asks_permit = PXE__TOGGLE__TOGGLE_YES;
	last.expects_permit = false;
	last.profile_hash = hash_fnv64(
		old_profile_hash_start(model_host(kit->model, "n1")), profile.data, profile.len);
	free(profile.data);
	once.last_try = &last;
	store(kit, RECORD_ONCE, &once.base);
	raise_level(kit);
	assert_int_equal(n1(kit)->last_try->asks_permit, PXE__TOGGLE__TOGGLE_UNSET);
	assert_true(n1(kit)->last_try->expects_permit);
	expect_one_erasure(kit);
}

static void an_outdated_try_stays_outdated(void **state)
{
	struct kit *kit = *state;

	set_format(kit, STATE_LEVEL_MIN);
	MUST(arm(kit, "n1", "os", 0, 0));
	load(kit, 1);
	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, "wget {{permit_url}}");
	raise_level(kit);
	assert_int_equal(n1(kit)->last_try->profile_hash, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_suspended_key_keeps_its_expiry_time),
		TEST(every_ended_boot_keeps_its_meaning),
		TEST(only_a_detached_installer_that_may_still_run_is_remembered),
		TEST(only_an_unchanged_recipe_gets_its_checksum),
		TEST(a_rollout_does_not_take_the_checksum_for_a_change),
		TEST(a_running_try_survives_the_checksum),
		TEST(a_try_of_format_5_gets_the_current_hash_and_loses_its_guess),
		TEST(an_outdated_try_stays_outdated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
