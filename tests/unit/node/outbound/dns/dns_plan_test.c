/* Which address gets a name, and how much work that takes. */
#include "plan_rig.h"

static void a_name_comes_moves_and_goes(void **state)
{
	struct rig *rig = new_rig_for(state);

	set(rig, IP(1), "n1." ZONE, 5);
	run(rig);
	assert_true(has_ip(rig, "n1." ZONE, IP(1)) && has_ptr(rig, IP(1), "n1." ZONE));
	set(rig, IP(2), "n1." ZONE, 5);
	dns_plan_drop(&rig->plan, IP(1), rig->now_s);
	run(rig);
	assert_true(has_ip(rig, "n1." ZONE, IP(2)) && !has_ip(rig, "n1." ZONE, IP(1)));
	assert_true(has_ptr(rig, IP(2), "n1." ZONE) && has_ptr(rig, IP(1), NULL));
	set(rig, IP(2), "other." ZONE, 5);
	run(rig);
	assert_true(has_ip(rig, "other." ZONE, IP(2)) && has_ptr(rig, IP(2), "other." ZONE));
	assert_false(fake_has(&rig->zone, "n1." ZONE, DNS_TYPE_ANY));
	dns_plan_drop(&rig->plan, IP(2), rig->now_s);
	run(rig);
	assert_int_equal(rig->zone.count, 0);
	assert_int_equal(rig->plan.addresses.count + rig->plan.names.count, 0);
	free_rig(rig);
}

static void of_two_with_one_name_the_first_has_it(void **state)
{
	struct rig *rig = new_rig_for(state);

	set(rig, IP(1), "debian." ZONE, 20);
	set(rig, IP(2), "debian." ZONE, 10);
	run(rig);
	assert_true(has_ip(rig, "debian." ZONE, IP(2)) && !has_ip(rig, "debian." ZONE, IP(1)));
	assert_true(has_ptr(rig, IP(1), NULL));
	assert_false(dns_address_holds(dns_plan_address(&rig->plan, IP(1))));
	/* A declared host's name is its own, with all its addresses. */
	set(rig, IP(3), "debian." ZONE, DNS_DECLARED);
	set(rig, IP(4), "debian." ZONE, DNS_DECLARED);
	run(rig);
	assert_true(has_ip(rig, "debian." ZONE, IP(3)) && has_ip(rig, "debian." ZONE, IP(4)));
	assert_false(has_ip(rig, "debian." ZONE, IP(2)));
	assert_true(has_ptr(rig, IP(2), NULL) && has_ptr(rig, IP(4), "debian." ZONE));
	dns_plan_drop(&rig->plan, IP(3), rig->now_s);
	dns_plan_drop(&rig->plan, IP(4), rig->now_s);
	run(rig);
	assert_true(has_ip(rig, "debian." ZONE, IP(2)) && has_ptr(rig, IP(2), "debian." ZONE));
	free_rig(rig);
}

static void the_lowest_rank_takes_the_name(void **state)
{
	struct rig *rig = new_rig_for(state);

	set(rig, IP(1), "nas." ZONE, 20);
	set(rig, IP(2), "laptop." ZONE, 10);
	dns_plan_filled(&rig->plan);
	run(rig);
	set(rig, IP(2), "nas." ZONE, 10);
	run(rig);
	assert_true(has_ip(rig, "nas." ZONE, IP(2)) && !has_ip(rig, "nas." ZONE, IP(1)));
	assert_true(has_ptr(rig, IP(2), "nas." ZONE) && has_ptr(rig, IP(1), NULL));
	/* A renewal by the holder changes nothing, and one by its rival takes the name back. */
	set(rig, IP(2), "nas." ZONE, 9);
	assert_int_equal(rig->plan.list[DNS_CHANGED].count, 0);
	set(rig, IP(1), "nas." ZONE, 8);
	run(rig);
	assert_true(has_ip(rig, "nas." ZONE, IP(1)) && !has_ip(rig, "nas." ZONE, IP(2)));
	assert_true(has_ptr(rig, IP(1), "nas." ZONE) && has_ptr(rig, IP(2), NULL));
	dns_plan_drop(&rig->plan, IP(1), rig->now_s);
	run(rig);
	assert_true(has_ip(rig, "nas." ZONE, IP(2)) && has_ptr(rig, IP(2), "nas." ZONE));
	free_rig(rig);
}

/* Whoever looks further than at those that have the name walks into a trap. */
static void a_hosts_own_name_costs_no_look_at_those_who_want_it(void **state)
{
	struct rig *rig = new_rig();
	struct dns_address trap = {.ip = IP(99), .rank = DNS_DECLARED};
	ipaddr ips[DNS_SET_MAX];
	uint32_t ttl_s;
	struct dns_name *name;

	(void)state;
	for (uint32_t i = 0; i < 60; i++)
		set(rig, IP(i), "same." ZONE, i % 30 == 7 ? DNS_DECLARED : i + 1);
	name = dns_plan_address(&rig->plan, IP(0))->name;
	assert_int_equal(name->last_declared->rank, DNS_DECLARED);
	struct dns_address *beyond = name->last_declared->next;
	trap.name = name;
	name->last_declared->next = &trap;
	assert_int_equal(dns_entry_ips(&name->entry, ips, &ttl_s), 2);
	assert_true(ips[0] + ips[1] == IP(7) + IP(37));
	name->last_declared->next = beyond;
	free_rig(rig);
}

static void many_names_take_few_updates(void **state)
{
	struct rig *rig = new_rig();
	char name[64];
	(void)state;

	for (uint32_t i = 0; i < 1000; i++) {
		snprintf(name, sizeof name, "n%u." ZONE, i);
		set(rig, IP(i), name, 1 + i);
	}
	run(rig);
	assert_int_equal(rig->zone.count, 4000);
	assert_in_range(rig->zone.updates, 1, 250);
	/* The next leader trusts nothing that it has not seen, and only reads. */
	rig->zone.updates = 0;
	dns_plan_lead(&rig->plan, rig->now_s);
	assert_false(dns_entry_is_confirmed(&rig->plan, entry_of(rig, IP(0))));
	run(rig);
	assert_true(dns_entry_is_confirmed(&rig->plan, entry_of(rig, IP(0))));
	assert_int_equal(rig->zone.updates, 0);
	free_rig(rig);
}

static void a_name_has_both_families_and_each_goes_alone(void **state)
{
	const char *name = "n1." ZONE, *owner = "b.a.1.0.0.0.0.0.0.0.0.0.0.0.0.0." REVERSE6;
	struct rig *rig = new_rig();
	(void)state;

	set(rig, IP(1), name, 5);
	dns_plan_set(&rig->plan, V6(0x1ab), name, 6, 2 * TTL_S, rig->now_s);
	run(rig);
	assert_true(has_ip(rig, name, IP(1)) && has_ip(rig, name, V6(0x1ab)));
	assert_true(fake_has(&rig->zone, owner, DNS_TYPE_PTR) && has_ptr(rig, IP(1), name));
	assert_int_equal(rig->plan.list[DNS_RIGHT].count, 4);
	/* The marks have one TTL, which is no reason to write them again. */
	unsigned updates = rig->zone.updates;
	dns_plan_check(&rig->plan, rig->now_s);
	run(rig);
	assert_int_equal(rig->zone.updates, updates);
	dns_plan_drop(&rig->plan, IP(1), rig->now_s);
	run(rig);
	assert_true(!has_ip(rig, name, IP(1)) && has_ip(rig, name, V6(0x1ab)));
	assert_int_equal(fake_count(&rig->zone, name, DNS_TYPE_DHCID), 1);
	set(rig, IP(2), name, 7);
	dns_plan_drop(&rig->plan, V6(0x1ab), rig->now_s);
	run(rig);
	assert_true(has_ip(rig, name, IP(2)) && !has_ip(rig, name, V6(0x1ab)));
	dns_plan_drop(&rig->plan, IP(2), rig->now_s);
	run(rig);
	assert_int_equal(rig->zone.count, 0);
	assert_int_equal(rig->plan.addresses.count + rig->plan.names.count, 0);
	free_rig(rig);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		WITH_AND_WITHOUT_QUERIES(a_name_comes_moves_and_goes),
		WITH_AND_WITHOUT_QUERIES(of_two_with_one_name_the_first_has_it),
		WITH_AND_WITHOUT_QUERIES(the_lowest_rank_takes_the_name),
		cmocka_unit_test(a_hosts_own_name_costs_no_look_at_those_who_want_it),
		cmocka_unit_test(many_names_take_few_updates),
		cmocka_unit_test(a_name_has_both_families_and_each_goes_alone),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
