/* Converting a state of formats 1 to 7. tests/golden/cuts converts the states that the releases made. */
#include "store/model/lookup/lookup_serial.h"
#include "store/model/state/host_of.h"
#include "tests/unit/store/migrate/migrate_kit.h"

static bool holds_installers(const struct kit *kit)
{
	return model_settings(kit->model)->hold_installers;
}

static void only_an_old_state_needs_it(void **state)
{
	struct kit *kit = *state;
	struct model *empty = model_new();

	assert_false(migrate_is_needed(empty));
	model_free(empty);
	for (uint32_t format = 1; format < STATE_LEVEL_MIN; format++) {
		const uint64_t revision = model_revision(kit->model);

		set_format(kit, format);
		assert_true(migrate_is_needed(kit->model));
		(void)convert(kit, format);
		assert_false(migrate_is_needed(kit->model));
		assert_int_equal(model_state_level(kit->model), state_level_max());
		assert_true(model_revision(kit->model) > revision);
		assert_false(holds_installers(kit));
	}
	set_format(kit, STATE_LEVEL_MIN);
	assert_false(migrate_is_needed(kit->model));
}

/* ---- withheld installers */

static void put_port_host(struct kit *kit, bool has_mac)
{
	ProtobufCBinaryData circuit = kit_bytes("port7", 5), mac = mac_of(7);
	Pxe__Host host = PXE__HOST__INIT;

	host.name = text("port");
	host.circuit_id = &circuit;
	host.n_circuit_id = 1;
	host.mac = &mac;
	host.n_mac = has_mac;
	MUST(kit_put_host(kit, &host));
}

static void a_host_with_only_a_circuit_withholds_installers_up_to_format_4(void **state)
{
	struct kit *kit = *state;

	put_port_host(kit, true);
	(void)convert(kit, 4);
	assert_false(holds_installers(kit));
	put_port_host(kit, false);
	(void)convert(kit, 5);
	assert_false(holds_installers(kit));
	(void)convert(kit, 4);
	assert_true(holds_installers(kit));
}

static void a_placeholder_uuid_withholds_installers_in_format_1(void **state)
{
	static const uint8_t zeros[16];
	struct kit *kit = *state;
	Pxe__Host host = PXE__HOST__INIT;

	host.name = text("board");
	host.uuid = kit_bytes(zeros, sizeof zeros);
	store(kit, RECORD_HOST, &host.base);
	(void)convert(kit, 2);
	assert_false(holds_installers(kit));
	(void)convert(kit, 1);
	assert_true(holds_installers(kit));
}

static void the_profile_of_a_port_group_withholds_installers_up_to_format_5(void **state)
{
	struct kit *kit = *state;
	char *patterns[] = {text("port*")};
	Pxe__Match match = PXE__MATCH__INIT;
	Pxe__Group group = PXE__GROUP__INIT;

	match.circuit_id = patterns;
	match.n_circuit_id = 1;
	group.name = text("rack");
	group.match = &match;
	store(kit, RECORD_GROUP, &group.base);
	(void)convert(kit, 5);
	assert_false(holds_installers(kit));
	group.profile = text("os");
	store(kit, RECORD_GROUP, &group.base);
	(void)convert(kit, 6);
	assert_false(holds_installers(kit));
	(void)convert(kit, 5);
	assert_true(holds_installers(kit));
}

static void a_cluster_without_installers_withholds_nothing(void **state)
{
	static const char *const profiles[] = {"os", "bold", "live"};
	struct kit *kit = *state;

	put_port_host(kit, false);
	for (size_t i = 0; i < 3; i++)
		MUST(kit_delete(kit, PXE__OBJECT_KIND__OBJECT_PROFILE, profiles[i], false));
	(void)convert(kit, 4);
	assert_false(holds_installers(kit));
}

/* ---- the formats */

static void a_restore_of_format_1_is_recorded(void **state)
{
	struct kit *kit = *state;

	MUST(kit_recover(kit, 1, model_epoch(kit->model) + 2, true, 600));
	kit->model->restored_ms = 0;
	(void)convert(kit, 2);
	assert_int_equal(model_restored_ms(kit->model), 0);
	(void)convert(kit, 1);
	assert_int_equal(model_restored_ms(kit->model), kit->now_ms);
}

static void a_recent_recovery_of_format_3_puts_the_serials_in_doubt(void **state)
{
	struct kit *kit = *state;

	MUST(kit_recover(kit, 1, model_epoch(kit->model) + 2, true, 600));
	kit->model->serials_lost_ms = 0;
	(void)convert(kit, 4);
	assert_int_equal(model_serials_lost_ms(kit->model), 0);
	(void)convert(kit, 3);
	assert_int_not_equal(model_serials_lost_ms(kit->model), 0);
	kit->model->serials_lost_ms = 0;
	pass(kit, UINT64_C(8) * 24 * 3600 * 1000);
	(void)convert(kit, 3);
	assert_int_equal(model_serials_lost_ms(kit->model), 0);
}

static void a_circuit_of_format_4_is_indexed_again(void **state)
{
	struct kit *kit = *state;
	struct apply a = {.model = kit->model, .sink = &kit->sink};

	put_port_host(kit, false);
	const struct shelf_record *index = kit->model->shelf[RECORD_HOST_CIRCUIT].records[0];

	mutate_remove(&a, RECORD_HOST_CIRCUIT, index->key + 1, index->key_bytes - 1u);
	mutate_put_text(&a, RECORD_HOST_CIRCUIT, kit_bytes("an old key", 10), "port");
	(void)convert(kit, 4);
	assert_int_equal(kit->model->shelf[RECORD_HOST_CIRCUIT].count, 1);
	assert_null(internal_host_by(kit->model, RECORD_HOST_CIRCUIT, kit_bytes("an old key", 10)));
}

static void an_installation_of_format_4_is_protected(void **state)
{
	struct kit *kit = *state;
	const Pxe__Once loading = old_boot(kit, "n1", ONCE(CLAIMED));
	const Pxe__Once locked = old_boot(kit, "n2", ONCE(CLAIMED));

	lock_host(kit, "n2");
	store(kit, RECORD_ONCE, &loading.base);
	store(kit, RECORD_ONCE, &locked.base);
	(void)convert(kit, 4);
	PHASE("n1", LOADING);
	PHASE("n2", CANCELLED);
	assert_int_equal(model_once(kit->model, "n1")->erases, PXE__ERASES__ERASES_YES);
	cancel(kit, "n1");
	kit_expect(kit, permit(kit, 1, "k1"), V(DENIED), "was cancelled");
}

static void hosts_that_format_5_has_armed_together_lose_their_pin(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, HOSTS, 0);
	Pxe__RolloutProfile pin = PXE__ROLLOUT_PROFILE__INIT;

	options.together = true;
	start(kit, options);
	pin.number = 1;
	pin.profile = (Pxe__Profile *)(uintptr_t)model_profile(kit->model, "os");
	store(kit, RECORD_ROLLOUT_PROFILE, &pin.base);
	(void)convert(kit, 6);
	assert_non_null(model_rollout_profile(kit->model, 1));
	(void)convert(kit, 5);
	assert_null(model_rollout_profile(kit->model, 1));
	EXPECT(RUNNING, "aaaaaa");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_an_old_state_needs_it),
		TEST(a_host_with_only_a_circuit_withholds_installers_up_to_format_4),
		TEST(a_placeholder_uuid_withholds_installers_in_format_1),
		TEST(the_profile_of_a_port_group_withholds_installers_up_to_format_5),
		TEST(a_cluster_without_installers_withholds_nothing),
		TEST(a_restore_of_format_1_is_recorded),
		TEST(a_recent_recovery_of_format_3_puts_the_serials_in_doubt),
		TEST(a_circuit_of_format_4_is_indexed_again),
		TEST(an_installation_of_format_4_is_protected),
		TEST(hosts_that_format_5_has_armed_together_lose_their_pin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
