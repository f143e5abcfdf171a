/* A server that refuses queries is examined by updates with prerequisites. */
#include "plan_rig.h"

#include "node/outbound/dns/dns_memory.h"

static struct rig *new_refusing_rig(void)
{
	struct rig *rig = new_rig();

	rig->zone.refuses_queries = true;
	return rig;
}

/* The new plan has only what the file has. */
static void restart_with(struct rig *rig, char *text)
{
	dns_plan_fini(&rig->plan);
	dns_plan_init(&rig->plan);
	dns_memory_read(&rig->plan, text, rig->now_s);
}

/* With name marks, then with record marks. */
static void probes_never_delete_a_record_of_a_person(void **state)
{
	static const uint8_t added[] = {10, 20, 2, 9};
	const char *name = "git." ZONE;
	(void)state;

	for (int i = 0; i < 4; i++) {
		struct rig *rig = new_refusing_rig();
		set(rig, IP(1), name, DNS_DECLARED);
		run(rig);
		if (i < 2)
			use_name_marks(rig);
		fake_put(&rig->zone, name, DNS_TYPE_A, added, 4);
		dns_plan_check(&rig->plan, rig->now_s);
		run(rig);
		assert_int_equal(entry_of(rig, IP(1))->fault, DNS_FAULT_FOREIGN);
		assert_true(has_ip(rig, name, IP(1)) && has_ptr(rig, IP(1), name));
		dns_plan_drop(&rig->plan, IP(1), rig->now_s);
		if (i % 2 == 0) /* a move instead of a removal */
			set(rig, IP(2), name, DNS_DECLARED);
		run(rig);
		assert_true(rig->zone.count == 1 && has_ip(rig, name, IP(9)));
		assert_int_equal(rig->plan.faults, i % 2 == 0);
		free_rig(rig);
	}
}

static void probes_restore_records_and_replace_name_marks(void **state)
{
	const char *name = "n1." ZONE;
	struct rig *rig = new_refusing_rig();
	uint8_t name_mark[DNS_MARK_BYTES];
	(void)state;

	set(rig, IP(1), name, 1);
	set(rig, V6(1), name, 1);
	run(rig);
	use_name_marks(rig);
	memcpy(name_mark, dns_mark_of_name(cluster_id, name).data, sizeof name_mark);
	assert_true(fake_find(&rig->zone, 0, name, DNS_TYPE_DHCID, name_mark, sizeof name_mark) <
		    rig->zone.count);
	fake_remove(&rig->zone, name, DNS_TYPE_AAAA);
	dns_plan_drop(&rig->plan, IP(1), rig->now_s);
	dns_plan_set(&rig->plan, IP(2), name, 1, 2 * TTL_S, rig->now_s);
	dns_plan_check(&rig->plan, rig->now_s);
	run(rig);
	assert_true(has_ip(rig, name, IP(2)) && has_ip(rig, name, V6(1)) && rig->zone.count == 8);
	assert_int_equal(
		fake_find(&rig->zone, 0, name, DNS_TYPE_DHCID, name_mark, sizeof name_mark),
		rig->zone.count);
	assert_int_equal(rig->plan.probed, 4);
	set(rig, IP(2), name, 1);
	run(rig);
	assert_int_equal(
		rig->zone.record[fake_find(&rig->zone, 0, name, DNS_TYPE_A, NULL, 0)].ttl_s, TTL_S);
	rig->zone.refuses_queries = false;
	dns_plan_check(&rig->plan, rig->now_s);
	run(rig);
	assert_true(rig->plan.probed == 0 && rig->plan.list[DNS_RIGHT].count == 4);
	free_rig(rig);
}

static void a_pending_move_and_removal_outlast_a_restart(void **state)
{
	struct rig *rig = new_refusing_rig();
	(void)state;

	set(rig, IP(1), "moved." ZONE, 1);
	set(rig, V6(2), "gone." ZONE, 1);
	run(rig);
	set(rig, IP(1), "new." ZONE, 1);
	set(rig, IP(3), "moved." ZONE, 1);
	dns_plan_drop(&rig->plan, V6(2), rig->now_s);
	char *text = dns_memory_text(&rig->plan);

	restart_with(rig, text);
	free(text);
	set(rig, IP(1), "new." ZONE, 1);
	set(rig, IP(3), "moved." ZONE, 1);
	run(rig);
	assert_true(has_ip(rig, "moved." ZONE, IP(3)) && has_ptr(rig, IP(1), "new." ZONE));
	assert_true(rig->zone.count == 8 && rig->plan.faults == 0);
	free_rig(rig);
}

/* The file of an older release has no values. */
static void records_with_forgotten_values_stay_and_are_reported(void **state)
{
	(void)state;
	for (int i = 0; i < 2; i++) {
		struct rig *rig = new_refusing_rig();
		set(rig, IP(1), "n1." ZONE, 1);
		run(rig);
		if (i == 0)
			use_name_marks(rig);
		restart_with(rig, (char[]){"n1." ZONE "\n10.20.2.1\n"});
		run(rig);
		assert_true(rig->zone.count == 4 && rig->plan.faults == 2);
		rig->zone.refuses_queries = false;
		dns_plan_retry(&rig->plan, rig->now_s);
		run(rig);
		assert_true(rig->zone.count == 0 && rig->plan.faults == 0);
		free_rig(rig);
	}
}

static void a_missing_zone_is_not_probed_for_each_address(void **state)
{
	struct rig *rig = new_rig();
	unsigned first = 0;
	char name[40];
	(void)state;

	rig->zone.zones[3] = NULL;
	for (unsigned i = 1; i <= 100; i++) {
		snprintf(name, sizeof name, "n%u." ZONE, i);
		rig->zone.messages = 0;
		set(rig, V6(i), name, DNS_DECLARED);
		run(rig);
		if (i == 1)
			first = rig->zone.messages;
	}
	assert_int_equal(rig->plan.list[DNS_NO_ZONE].count, 100);
	assert_int_equal(first - rig->zone.messages, 17); /* the zones from the /64 to ip6.arpa */
	rig->zone.zones[3] = REVERSE6;
	rig->zone.refuses_queries = true;
	dns_plan_retry(&rig->plan, rig->now_s);
	run(rig);
	assert_int_equal(rig->plan.list[DNS_RIGHT].count, 200);
	free_rig(rig);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(probes_never_delete_a_record_of_a_person),
		cmocka_unit_test(probes_restore_records_and_replace_name_marks),
		cmocka_unit_test(a_pending_move_and_removal_outlast_a_restart),
		cmocka_unit_test(records_with_forgotten_values_stay_and_are_reported),
		cmocka_unit_test(a_missing_zone_is_not_probed_for_each_address),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
