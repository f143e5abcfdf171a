/* Ended leases, as the leader's duty and the model handle them together [R11]. The pool has ten addresses. */
#include "store/model/lookup/lookup_ended.h"
#include "store/model/lookup/lookup_wait.h"
#include "store/model/update/mutate.h"
#include "tests/unit/store/leader/sight.h"

#define IP(n)    (0x0a000000u + (n))
#define NIGHT_MS 40000000

static void pass(struct sight *sight, uint64_t ms)
{
	sight_at(sight, sight->kit.now_ms - KIT_START_MS + ms);
}

/* Runs the duty until it proposes nothing. The members in `lagging` confirm no stamp. */
static void lead_with(struct sight *sight, uint64_t lagging)
{
	for (unsigned round = 0; round < 20; round++) {
		Pxe__Command command;
		pass(sight, 10);
		if (lagging != 0)
			sight->status[lagging - 1].settled_ms = 1;
		sight->commands.count = 0;
		duty_agree(&sight->view, 0, &sight->commands);
		if (sight->commands.count == 0)
			return;
		duty_pack(&sight->commands.command[0], &command);
		assert_int_equal(kit_apply(&sight->kit, &command), V(OK));
	}
	assert_int_not_equal(lagging, 0);
}

static void lead(struct sight *sight)
{
	lead_with(sight, 0);
}

static void set_retention(struct sight *sight, Pxe__Toggle toggle)
{
	Pxe__Settings settings = *model_settings(sight->kit.model);
	Pxe__Put put = PXE__PUT__INIT;
	settings.retain_leases = toggle;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	put.level = state_level_max();
	assert_int_equal(kit_put(&sight->kit, &put), V(OK));
	lead(sight);
}

static void begin(struct sight *sight, Pxe__Toggle toggle)
{
	sight_init(sight);
	set_retention(sight, toggle);
}

/* Returns 0 if the client gets no offer. */
static ipaddr lease(struct sight *sight, unsigned client)
{
	pass(sight, 1000);
	if (kit_offer(&sight->kit, client, 0) != V(OK))
		return 0;
	const ipaddr ip = sight->kit.result.lease.ip;
	assert_int_equal(kit_bind(&sight->kit, client, ip, 0, true), V(OK));
	return ip;
}

/* Client n gets the address 9 + n. */
static void fill(struct sight *sight, unsigned count)
{
	for (unsigned n = 1; n <= count; n++) {
		pass(sight, 1000);
		assert_int_equal(kit_bind(&sight->kit, n, IP(9 + n), 0, true), V(OK));
	}
}

static void expire_within(struct sight *sight, uint64_t ms)
{
	pass(sight, ms);
	assert_int_equal(kit_sweep(&sight->kit, 100), V(OK));
}

static void expire(struct sight *sight)
{
	expire_within(sight, NIGHT_MS);
}

static void spend_night(struct sight *sight)
{
	expire(sight);
	lead(sight);
}

static bool is_free(const struct sight *sight, unsigned n)
{
	return model_is_free(sight->kit.model, IP(n));
}

static void lose(struct sight *sight, uint64_t id)
{
	sight_peer(sight, id)->live = false;
	lead(sight);
}

static void machines_return_to_their_addresses(void **state)
{
	(void)state;
	for (Pxe__Toggle toggle = 0; toggle <= PXE__TOGGLE__TOGGLE_YES; toggle++) {
		struct sight sight;
		begin(&sight, toggle);
		fill(&sight, 10);
		spend_night(&sight);
		assert_int_equal(model_lease_count(sight.kit.model), 0);
		assert_int_equal(kit_pool_use(&sight.kit, "lab-1").used, 0);
		for (unsigned n = 10; n >= 1; n--)
			assert_int_equal(lease(&sight, n), IP(9 + n));
		sight_fini(&sight);
	}
}

static void new_machines_get_unused_addresses_and_then_the_oldest(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_NO);
	fill(&sight, 8);
	spend_night(&sight);
	assert_int_equal(kit_offer(&sight.kit, 20, IP(12)), V(OK));
	assert_true(sight.kit.result.lease.ip >= IP(18));
	assert_true(lease(&sight, 21) >= IP(18));
	assert_int_equal(lease(&sight, 22), IP(10));
	assert_int_equal(lease(&sight, 23), IP(11));
	assert_int_equal(lease(&sight, 1), IP(12));
	sight_fini(&sight);
}

static void an_offer_that_is_not_requested_keeps_the_memory(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 3);
	spend_night(&sight);
	assert_int_equal(kit_offer(&sight.kit, 2, 0), V(OK));
	spend_night(&sight);
	assert_false(is_free(&sight, 11));
	assert_int_equal(lease(&sight, 2), IP(11));
	sight_fini(&sight);
}

static void another_machines_unused_offer_keeps_the_memory(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 10);
	spend_night(&sight);
	for (unsigned n = 20; n < 26; n++) {
		assert_int_equal(kit_offer(&sight.kit, n, 0), V(OK));
		pass(&sight, n % 2 * 120000);
	}
	spend_night(&sight);
	for (unsigned n = 10; n >= 1; n--)
		assert_int_equal(lease(&sight, n), IP(9 + n));
	sight_fini(&sight);
}

static void fallback_pools_leave_half_of_the_unused_addresses(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_NO);
	fill(&sight, 8);
	spend_night(&sight);
	assert_int_equal(kit_give(&sight.kit, 1, 3), V(OK));
	assert_true(!is_free(&sight, 19) && !is_free(&sight, 10) && !is_free(&sight, 11) &&
		    is_free(&sight, 12));
	assert_false(model_withholds_unused(sight.kit.model, model_subnet(sight.kit.model, "lab")));
	assert_int_equal(lease(&sight, 20), IP(18));
	assert_true(model_withholds_unused(sight.kit.model, model_subnet(sight.kit.model, "lab")));
	assert_int_equal(
		model_block_unused(sight.kit.model, model_block_of(sight.kit.model, IP(19))),
		1 << 19);
	assert_int_equal(kit_pool(&sight.kit, "lab-0", "lab", "10.0.0.6", "10.0.0.9"), V(OK));
	assert_false(model_withholds_unused(sight.kit.model, model_subnet(sight.kit.model, "lab")));
	sight_fini(&sight);
}

static void a_last_unused_address_does_not_keep_fallback_pools_small(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_NO);
	assert_int_equal(kit_mode(&sight.kit, "pxe3", PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE), V(OK));
	assert_int_equal(kit_pool(&sight.kit, "lab-1", "lab", "10.0.0.10", "10.0.0.109"), V(OK));
	fill(&sight, 99);
	spend_night(&sight);
	const Pxe__Subnet *subnet = model_subnet(sight.kit.model, "lab");
	assert_in_range(model_reserve_target(sight.kit.model, subnet, 1), 10, 50);
	assert_int_equal(model_reserve_lack(sight.kit.model, subnet, 1),
		model_reserve_target(sight.kit.model, subnet, 1));
	sight_fini(&sight);
}

static void only_a_short_pool_ends_the_leases_of_visitors(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 6);
	spend_night(&sight);
	assert_false(is_free(&sight, 10));
	assert_true(lease(&sight, 20) >= IP(16));
	lead(&sight);
	assert_true(is_free(&sight, 10) && is_free(&sight, 15));
	sight_fini(&sight);
}

static bool is_retained(const struct sight *sight, unsigned n)
{
	return model_retained_lease_of_ip(sight->kit.model, IP(n), &(struct lease){0});
}

static void a_short_pool_retains_the_leases_of_residents(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_UNSET);
	assert_int_equal(kit_host(&sight.kit, "early", 1, 0, NULL), V(OK));
	fill(&sight, 9);
	assert_int_equal(kit_host(&sight.kit, "late", 2, 0, NULL), V(OK));
	/* Client 3 renews for a day, and 4 returns after that. Client 5 only restarts. */
	assert_int_equal(kit_release(&sight.kit, 5, IP(14), false), V(OK));
	assert_int_equal(lease(&sight, 5), IP(14));
	for (unsigned i = 0; i < 50; i++) {
		pass(&sight, 1800000);
		assert_int_equal(kit_bind(&sight.kit, 3, IP(12), 0, true), V(OK));
	}
	assert_int_equal(lease(&sight, 4), IP(13));
	spend_night(&sight);
	for (unsigned n = 10; n < 19; n++)
		assert_int_equal(is_retained(&sight, n), n < 14);
	sight_fini(&sight);
}

static void fill_with_residents(struct sight *sight, unsigned count)
{
	for (unsigned night = 0; night < 2; night++) {
		fill(sight, count);
		spend_night(sight);
	}
}

static void a_residents_lease_ends_only_for_a_machine_or_after_a_week(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill_with_residents(&sight, 9);
	assert_true(is_retained(&sight, 10));
	assert_int_equal(lease(&sight, 20), IP(19));
	lead(&sight);
	assert_true(is_free(&sight, 10) && is_retained(&sight, 11));
	for (unsigned night = 0; night < 13; night++)
		spend_night(&sight);
	assert_true(is_retained(&sight, 11));
	for (unsigned night = 0; night < 3; night++) {
		spend_night(&sight);
		assert_int_equal(kit_bind(&sight.kit, 9, IP(18), 0, true), V(OK));
	}
	lead(&sight);
	assert_true(is_free(&sight, 12) && is_retained(&sight, 13));
	sight_fini(&sight);
}

static void residents_that_are_off_count_towards_the_share_of_declared_hosts(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill_with_residents(&sight, 9);
	assert_int_equal(kit_host(&sight.kit, "waiting", 99, 0, NULL), V(OK));
	for (unsigned n = 20; n < 29; n++) {
		assert_int_not_equal(lease(&sight, n), 0);
		lead(&sight);
	}
	assert_int_equal(lease(&sight, 29), 0);
	assert_int_not_equal(lease(&sight, 99), 0);
	sight_fini(&sight);
}

static void a_machine_that_returns_to_an_isolated_server_is_a_resident(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill_with_residents(&sight, 9);
	assert_int_equal(
		kit_merge(&sight.kit, 2, 1, IP(10), 0, sight.kit.now_ms + 10000, false), V(OK));
	spend_night(&sight);
	assert_true(is_retained(&sight, 10));
	sight_fini(&sight);
}

static void an_absent_server_blocks_no_visitor_of_a_reused_pool(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 10);
	spend_night(&sight);
	for (unsigned n = 20; n < 30; n++)
		assert_int_not_equal(lease(&sight, n), 0);
	/* This one becomes a resident at its renewal. */
	assert_int_equal(kit_host(&sight.kit, "late", 20, 0, NULL), V(OK));
	assert_int_equal(lease(&sight, 20), IP(10));
	lose(&sight, 3);
	spend_night(&sight);
	for (unsigned n = 10; n < 20; n++)
		assert_int_equal(is_free(&sight, n), n != 10);
	sight_fini(&sight);
}

static void a_visitors_renewal_keeps_the_share_of_a_server(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 10);
	lose(&sight, 3);
	for (unsigned i = 0; i < 4; i++) {
		expire_within(&sight, 40000);
		assert_int_equal(kit_bind(&sight.kit, 1, IP(10), 0, true), V(OK));
	}
	spend_night(&sight);
	assert_true(is_retained(&sight, 10));
	sight_fini(&sight);
}

static bool would_run_out(const struct sight *sight)
{
	const struct model_outage outage =
		model_outage_of(sight->kit.model, model_pool_of(sight->kit.model, IP(10)));
	return outage.room < outage.need;
}

static void the_forecast_counts_shared_leases_of_changing_machines(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 8);
	assert_false(would_run_out(&sight));
	for (unsigned i = 0; i < 4; i++) {
		expire_within(&sight, 40000);
		for (unsigned n = 2; n <= 8; n++)
			assert_int_equal(kit_bind(&sight.kit, n, IP(9 + n), 0, true), V(OK));
	}
	assert_true(would_run_out(&sight));
	spend_night(&sight);
	for (unsigned n = 20; n < 28; n++)
		assert_int_not_equal(lease(&sight, n), 0);
	assert_false(would_run_out(&sight));
	sight_fini(&sight);
}

static void the_forecast_counts_residents_only_if_they_fill_the_pool(void **state)
{
	(void)state;
	for (unsigned count = 8; count <= 9; count++) {
		struct sight sight;
		begin(&sight, PXE__TOGGLE__TOGGLE_YES);
		fill_with_residents(&sight, count);
		assert_int_equal(would_run_out(&sight), count == 9);
		Pxe__Subnet subnet = *model_subnet(sight.kit.model, "lab");
		subnet.dhcp = PXE__SUBNET_DHCP__SUBNET_DHCP_OFF;
		assert_int_equal(kit_put_subnet(&sight.kit, &subnet), V(OK));
		assert_false(would_run_out(&sight));
		sight_fini(&sight);
	}
}

static void an_end_waits_for_every_present_server(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 10);
	expire(&sight);
	lead_with(&sight, 3);
	assert_int_equal(lease(&sight, 20), 0);
	assert_int_equal(kit_bind(&sight.kit, 20, IP(10), 0, true), V(IN_USE));
	lead(&sight);
	assert_int_equal(lease(&sight, 20), IP(10));
	sight_fini(&sight);
}

static void the_end_of_a_server_that_never_confirms_is_cancelled(void **state)
{
	struct sight sight;
	struct lease ended;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 10);
	expire(&sight);
	lead_with(&sight, 3);
	pass(&sight, 6000);
	lead_with(&sight, 3);
	assert_true(model_retained_lease_of_ip(sight.kit.model, IP(10), &ended));
	assert_int_equal(ended.released_ms, 0);
	assert_int_equal(kit_pool_use(&sight.kit, "lab-1").retained, 10);
	sight_fini(&sight);
}

static void later_leases_end_without_an_absent_server(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 6);
	lose(&sight, 3);
	for (unsigned n = 20; n < 60; n++) {
		assert_true(lease(&sight, n) >= IP(16));
		if (n % 2 == 0)
			spend_night(&sight);
	}
	assert_int_equal(kit_pool_use(&sight.kit, "lab-1").retained, 6);
	sight_fini(&sight);
}

static void a_machine_that_returns_meanwhile_is_still_shared(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 10);
	lose(&sight, 3);
	spend_night(&sight);
	assert_int_equal(lease(&sight, 1), IP(10));
	assert_int_equal(kit_bind(&sight.kit, 2, IP(11), 0, true), V(OK));
	assert_int_equal(kit_decline(&sight.kit, 2, IP(11), false), V(OK));
	assert_int_equal(kit_decline(&sight.kit, 0, IP(12), true), V(OK));
	spend_night(&sight);
	assert_int_equal(lease(&sight, 20), 0);
	sight_peer(&sight, 3)->live = true;
	lead(&sight);
	assert_int_not_equal(lease(&sight, 20), 0);
	sight_fini(&sight);
}

static void a_forced_removal_frees_the_addresses_after_the_mclt(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 10);
	lose(&sight, 3);
	spend_night(&sight);
	assert_int_equal(kit_leave(&sight.kit, "pxe3", true), V(OK));
	pass(&sight, model_mclt_ms(sight.kit.model));
	lead(&sight);
	assert_false(is_free(&sight, 10));
	pass(&sight, MODEL_REST_MS);
	lead(&sight);
	assert_true(is_free(&sight, 10));
	sight_fini(&sight);
}

static void the_setting_is_off_when_every_server_knows(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 10);
	lose(&sight, 3);
	set_retention(&sight, PXE__TOGGLE__TOGGLE_NO);
	spend_night(&sight);
	assert_false(is_free(&sight, 10));
	sight_peer(&sight, 3)->live = true;
	lead(&sight);
	assert_int_equal(model_agreement(sight.kit.model)->count, 0);
	assert_true(is_free(&sight, 10));
	sight_fini(&sight);
}

static void a_reservation_ends_the_lease_unless_a_server_is_absent(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 2);
	spend_night(&sight);
	assert_int_equal(kit_host(&sight.kit, "a", 20, 0, "10.0.0.10"), V(OK));
	lead(&sight);
	assert_int_equal(lease(&sight, 20), IP(10));
	lose(&sight, 3);
	assert_int_equal(kit_host(&sight.kit, "b", 21, 0, "10.0.0.11"), V(OK));
	lead(&sight);
	assert_int_not_equal(lease(&sight, 21), IP(11));
	assert_int_equal(
		model_wait_of(sight.kit.model, model_host(sight.kit.model, "b"), IP(11)).absent, 3);
	sight_fini(&sight);
}

static void an_import_does_not_replace_a_lease_of_an_absent_server(void **state)
{
	struct sight sight;
	struct kit_who who;
	uint8_t ip[4] = {10, 0, 0, 10};
	Pxe__Lease imported = PXE__LEASE__INIT;
	Pxe__LeaseImport import = PXE__LEASE_IMPORT__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 2);
	spend_night(&sight);
	lose(&sight, 3);
	imported.ip = kit_bytes(ip, sizeof ip);
	imported.mac = kit_who(20, &who)->mac;
	imported.expires_ms = sight.kit.now_ms + 60000;
	import.lease = &imported;
	command.op_case = PXE__COMMAND__OP_LEASE_IMPORT;
	command.lease_import = &import;
	assert_int_equal(kit_apply(&sight.kit, &command), V(IN_USE));
	sight_peer(&sight, 3)->live = true;
	lead(&sight);
	assert_int_equal(kit_apply(&sight.kit, &command), V(OK));
	sight_fini(&sight);
}

static void ended_leases_do_not_keep_a_subnet(void **state)
{
	struct sight sight;
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 5);
	spend_night(&sight);
	assert_int_equal(
		kit_delete(&sight.kit, PXE__OBJECT_KIND__OBJECT_POOL, "lab-1", false), V(OK));
	assert_int_equal(
		kit_delete(&sight.kit, PXE__OBJECT_KIND__OBJECT_SUBNET, "lab", false), V(OK));
	lead(&sight);
	assert_int_equal(sight.kit.model->ended.table.count, 0);
	sight_fini(&sight);
}

static void a_loaded_state_ends_the_same_leases(void **state)
{
	struct sight sight;
	ipaddr due[2][10];
	(void)state;
	begin(&sight, PXE__TOGGLE__TOGGLE_YES);
	fill(&sight, 9);
	expire(&sight);
	struct model *loaded = kit_load(&sight.kit.disk);
	assert_int_equal(model_due_ends(sight.kit.model, due[0], 10), 9);
	assert_int_equal(model_due_ends(loaded, due[1], 10), 9);
	assert_memory_equal(due[0], due[1], 9 * sizeof(ipaddr));
	model_free(loaded);
	sight_fini(&sight);
}

/* The records are put directly, because the kit would take minutes to lease that many addresses. */
static void the_oldest_ended_leases_are_forgotten_first(void **state)
{
	(void)state;
	for (uint64_t promised_ms = 0; promised_ms <= 1; promised_ms++) {
		struct sight sight;
		struct lease ended;
		begin(&sight, PXE__TOGGLE__TOGGLE_YES);
		assert_int_equal(
			kit_subnet(&sight.kit, "big", "10.16.0.0", 12, "10.16.0.1"), V(OK));
		assert_int_equal(
			kit_pool(&sight.kit, "big", "big", "10.16.1.1", "10.31.0.0"), V(OK));
		sight.kit.sink = (struct model_sink){0};
		sight.kit.model->skips_digest = true;
		for (uint32_t i = 0; i < MODEL_LEASES_MAX + 2; i++) {
			uint8_t ip[4];
			Pxe__Lease lease = PXE__LEASE__INIT;
			msg_ip4_put(0x0a100101u + 2 * i - (i % 128 == 127), ip);
			lease.ip = lease.client = kit_bytes(ip, sizeof ip);
			lease.subnet = (char *)(uintptr_t) "big";
			lease.expires_ms = 1 + i;
			lease.promised_ms = promised_ms;
			mutate_put_lease(&(struct apply){.model = sight.kit.model}, &lease);
		}
		lead(&sight);
		expire(&sight);
		assert_int_equal(sight.kit.model->ended.table.count, MODEL_LEASES_MAX);
		assert_false(model_ended_lease_of_ip(sight.kit.model, 0x0a100103u, &ended));
		assert_true(model_ended_lease_of_ip(sight.kit.model, 0x0a100105u, &ended));
		model_free(sight.kit.model);
		kit_disk_fini(&sight.kit.disk);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(machines_return_to_their_addresses),
		cmocka_unit_test(new_machines_get_unused_addresses_and_then_the_oldest),
		cmocka_unit_test(an_offer_that_is_not_requested_keeps_the_memory),
		cmocka_unit_test(another_machines_unused_offer_keeps_the_memory),
		cmocka_unit_test(fallback_pools_leave_half_of_the_unused_addresses),
		cmocka_unit_test(a_last_unused_address_does_not_keep_fallback_pools_small),
		cmocka_unit_test(an_import_does_not_replace_a_lease_of_an_absent_server),
		cmocka_unit_test(only_a_short_pool_ends_the_leases_of_visitors),
		cmocka_unit_test(a_short_pool_retains_the_leases_of_residents),
		cmocka_unit_test(a_residents_lease_ends_only_for_a_machine_or_after_a_week),
		cmocka_unit_test(an_absent_server_blocks_no_visitor_of_a_reused_pool),
		cmocka_unit_test(a_visitors_renewal_keeps_the_share_of_a_server),
		cmocka_unit_test(the_forecast_counts_shared_leases_of_changing_machines),
		cmocka_unit_test(an_end_waits_for_every_present_server),
		cmocka_unit_test(the_end_of_a_server_that_never_confirms_is_cancelled),
		cmocka_unit_test(later_leases_end_without_an_absent_server),
		cmocka_unit_test(a_machine_that_returns_meanwhile_is_still_shared),
		cmocka_unit_test(a_forced_removal_frees_the_addresses_after_the_mclt),
		cmocka_unit_test(the_setting_is_off_when_every_server_knows),
		cmocka_unit_test(a_reservation_ends_the_lease_unless_a_server_is_absent),
		cmocka_unit_test(ended_leases_do_not_keep_a_subnet),
		cmocka_unit_test(a_loaded_state_ends_the_same_leases),
		cmocka_unit_test(the_oldest_ended_leases_are_forgotten_first),
		cmocka_unit_test(residents_that_are_off_count_towards_the_share_of_declared_hosts),
		cmocka_unit_test(a_machine_that_returns_to_an_isolated_server_is_a_resident),
		cmocka_unit_test(the_forecast_counts_residents_only_if_they_fill_the_pool),
	};
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
