/* A zone that is missing, silent, or refuses an update does not block other names. */
#include "plan_rig.h"

static void without_a_reverse_zone_names_are_there(void **state)
{
	struct rig *rig = new_rig();
	const struct dns_address *address;
	(void)state;

	rig->zone.zones[1] = NULL;
	set(rig, IP(1), "n1." ZONE, 1);
	run(rig);
	assert_true(has_ip(rig, "n1." ZONE, IP(1)));
	address = dns_plan_address(&rig->plan, IP(1));
	assert_int_equal(address->entry.list, DNS_NO_ZONE);
	assert_int_equal(rig->plan.faults, 0);
	rig->zone.zones[1] = REVERSE;
	rig->now_s += DNS_CHECK_S;
	run(rig);
	assert_true(has_ptr(rig, IP(1), "n1." ZONE));
	free_rig(rig);
}

static void a_zone_that_refuses_is_asked_rarely(void **state)
{
	struct rig *rig = new_rig();
	char name[64];
	(void)state;

	rig->zone.denied = ZONE;
	for (uint32_t i = 0; i < 300; i++) {
		snprintf(name, sizeof name, "n%u." ZONE, i);
		set(rig, IP(0) + i, name, 1 + i);
	}
	run(rig);
	assert_int_equal(rig->plan.faults, 300);
	rig->zone.updates = 0;
	rig->now_s += DNS_AGAIN_S;
	run(rig);
	assert_in_range(rig->zone.updates, 1, DNS_RETRIES_MAX);
	rig->zone.denied = NULL;
	rig->now_s += DNS_AGAIN_S;
	run(rig);
	assert_int_equal(rig->plan.list[DNS_RIGHT].count, 600);
	assert_int_equal(rig->plan.faults, 0);
	free_rig(rig);
}

static void a_refused_name_blocks_no_other(void **state)
{
	static struct message message;
	struct rig *rig = new_rig_for(state);

	rig->zone.denied = "vpn." ZONE;
	set(rig, IP(1), "vpn." ZONE, 1);
	set(rig, IP(2), "n2." ZONE, 1);
	run(rig);
	rig->now_s += DNS_AGAIN_S;
	assert_true(take_message(rig, &message));
	assert_int_equal(rig->plan.faults, 1); /* also during its retry */
	respond(rig, &message);
	run(rig);
	set(rig, IP(3), "n3." ZONE, 1);
	run(rig);
	assert_true(has_ip(rig, "n2." ZONE, IP(2)) && has_ip(rig, "n3." ZONE, IP(3)));
	assert_int_equal(entry_of(rig, IP(1))->rcode, DNS_REFUSED);
	assert_true(has_ptr(rig, IP(1), NULL));
	dns_plan_drop(&rig->plan, IP(1), rig->now_s);
	run(rig);
	assert_int_equal(rig->plan.faults + rig->plan.gone, 0);
	free_rig(rig);
}

static void an_update_that_changed_nothing_is_a_fault(void **state)
{
	struct rig *rig = new_rig();
	(void)state;

	rig->zone.drops_updates = true;
	set(rig, IP(1), "n1." ZONE, 1);
	for (int i = 0; i < 10; i++, rig->now_s++)
		run(rig);
	assert_int_equal(entry_of(rig, IP(1))->fault, DNS_FAULT_NOT_SERVED);
	free_rig(rig);
}

static void a_refused_removal_holds_back_only_later_ones(void **state)
{
	struct rig *rig = new_rig_for(state);
	uint32_t removed_s;

	set(rig, IP(1), "n1." ZONE, 1);
	run(rig);
	assert_int_equal(dns_plan_done_s(&rig->plan, rig->now_s), rig->now_s);
	removed_s = rig->now_s += 100;
	dns_plan_drop(&rig->plan, IP(1), rig->now_s);
	rig->zone.zones[0] = NULL; /* not its primary for some hours */
	for (int i = 0; i < 10; i++, rig->now_s += 1000)
		run(rig);
	assert_int_equal(dns_plan_done_s(&rig->plan, rig->now_s), removed_s);
	rig->zone.zones[0] = ZONE;
	run(rig);
	assert_int_equal(rig->zone.count, 0);
	assert_int_equal(dns_plan_done_s(&rig->plan, rig->now_s), rig->now_s);
	/* In the end it is given up. */
	set(rig, IP(1), "n1." ZONE, 1);
	run(rig);
	dns_plan_drop(&rig->plan, IP(1), rig->now_s);
	rig->zone.zones[0] = NULL;
	run(rig);
	assert_true(rig->plan.gone > 0);
	rig->now_s += DNS_FORGET_S;
	run(rig);
	assert_int_equal(rig->plan.gone, 0);
	free_rig(rig);
}

static void a_silent_zone_does_not_hold_up_others(void **state)
{
	struct rig *rig = new_rig();
	(void)state;

	set(rig, IP(1), "n1.silent.example", 1);
	set(rig, IP(2), "n2." ZONE, 1);
	rig->silent = "\6silent\7example";
	rig->zone.zones[1] = NULL; /* its PTR record would have the same bytes */
	run(rig);
	assert_true(has_ip(rig, "n2." ZONE, IP(2)));
	assert_int_equal(rig->plan.list[DNS_WRONG].count, 1);
	rig->silent = NULL;
	rig->zone.zones[2] = "silent.example";
	rig->now_s += DNS_AGAIN_S;
	run(rig);
	assert_true(has_ip(rig, "n1.silent.example", IP(1)));
	free_rig(rig);
}

static void a_refusal_of_aaaa_costs_no_a_record(void **state)
{
	struct rig *rig = new_rig_for(state);
	char name[40];

	rig->zone.denied_type = DNS_TYPE_AAAA;
	for (unsigned i = 1; i <= 8; i++) {
		snprintf(name, sizeof name, "n%u." ZONE, i);
		set(rig, i % 2 == 0 ? IP(i) : V6(i), name, DNS_DECLARED);
		set(rig, i % 2 == 0 ? V6(i) : IP(i), name, DNS_DECLARED);
	}
	run(rig);
	for (unsigned i = 1; i <= 8; i++) {
		snprintf(name, sizeof name, "n%u." ZONE, i);
		assert_true(has_ip(rig, name, IP(i)) && has_ptr(rig, IP(i), name));
		assert_true(dns_entry_is_confirmed(&rig->plan, entry_of(rig, IP(i))));
		assert_int_equal(entry_of(rig, V6(i))->fault, DNS_FAULT_UPDATE);
	}
	assert_int_equal(rig->zone.count, 8 * 4); /* and no PTR record without its AAAA record */
	rig->zone.denied_type = 0;
	dns_plan_retry(&rig->plan, rig->now_s);
	run(rig);
	assert_int_equal(rig->zone.count, 8 * 8);
	free_rig(rig);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(without_a_reverse_zone_names_are_there),
		cmocka_unit_test(a_zone_that_refuses_is_asked_rarely),
		WITH_AND_WITHOUT_QUERIES(a_refused_name_blocks_no_other),
		cmocka_unit_test(an_update_that_changed_nothing_is_a_fault),
		WITH_AND_WITHOUT_QUERIES(a_refused_removal_holds_back_only_later_ones),
		cmocka_unit_test(a_silent_zone_does_not_hold_up_others),
		WITH_AND_WITHOUT_QUERIES(a_refusal_of_aaaa_costs_no_a_record),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
