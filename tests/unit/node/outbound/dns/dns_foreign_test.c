/* Records that others wrote stay, and those that the cluster marked as its own are recognised. */
#include "plan_rig.h"

static void what_others_wrote_stays(void **state)
{
	struct rig *rig = new_rig_for(state);
	const struct dns_address *address;

	fake_put(&rig->zone, "www." ZONE, DNS_TYPE_A, human_ip, 4);
	set(rig, IP(1), "www." ZONE, DNS_DECLARED);
	set(rig, IP(2), "n2." ZONE, DNS_DECLARED);
	run(rig);
	assert_false(has_ip(rig, "www." ZONE, IP(1)));
	assert_true(has_ip(rig, "n2." ZONE, IP(2)));
	address = dns_plan_address(&rig->plan, IP(1));
	assert_int_equal(address->name->entry.list, DNS_FOREIGN);
	dns_plan_drop(&rig->plan, IP(1), rig->now_s);
	run(rig);
	assert_true(fake_has(&rig->zone, "www." ZONE, DNS_TYPE_A));
	/* Once it is free, it is taken. */
	set(rig, IP(1), "www." ZONE, DNS_DECLARED);
	run(rig);
	fake_remove(&rig->zone, "www." ZONE, DNS_TYPE_A);
	rig->now_s += DNS_FOREIGN_S;
	run(rig);
	assert_true(has_ip(rig, "www." ZONE, IP(1)));
	free_rig(rig);
}

/* The person's address is in the cluster's subnet, and the node that removes never saw the name. */
static void a_record_that_a_person_added_survives(void **state)
{
	static const uint8_t added[] = {10, 20, 2, 9};
	struct rig *rig = new_rig();
	(void)state;

	set(rig, IP(1), "git." ZONE, DNS_DECLARED);
	set(rig, IP(2), "git." ZONE, DNS_DECLARED);
	run(rig);
	fake_put(&rig->zone, "git." ZONE, DNS_TYPE_A, added, 4);
	dns_plan_drop(&rig->plan, IP(1), rig->now_s);
	run(rig);
	assert_int_equal(fake_count(&rig->zone, "git." ZONE, DNS_TYPE_A), 2);
	assert_true(has_ip(rig, "git." ZONE, IP(2)) && has_ip(rig, "git." ZONE, IP(9)));
	dns_plan_fini(&rig->plan);
	dns_plan_init(&rig->plan);
	dns_plan_recall(&rig->plan, "git." ZONE, 0, rig->now_s);
	run(rig);
	assert_int_equal(fake_count(&rig->zone, "git." ZONE, DNS_TYPE_ANY), 1);
	assert_true(has_ip(rig, "git." ZONE, IP(9)));
	free_rig(rig);
}

static void name_marks_are_recognised_and_replaced(void **state)
{
	struct dns_mark mark = dns_mark_of_name(cluster_id, "n1." ZONE);
	struct rig *rig = new_rig();
	(void)state;

	set(rig, IP(2), "n1." ZONE, 1);
	run(rig);
	use_name_marks(rig);
	assert_true(fake_find(&rig->zone, 0, "n1." ZONE, DNS_TYPE_DHCID, mark.data,
			    sizeof mark.data) < rig->zone.count);
	fake_put(&rig->zone, "n1." ZONE, DNS_TYPE_A, human_ip, 4);
	dns_plan_check(&rig->plan, rig->now_s);
	run(rig);
	assert_int_equal(
		fake_find(&rig->zone, 0, "n1." ZONE, DNS_TYPE_DHCID, mark.data, sizeof mark.data),
		rig->zone.count);
	dns_plan_drop(&rig->plan, IP(2), rig->now_s);
	run(rig);
	assert_int_equal(rig->zone.count, 1);
	assert_memory_equal(rig->zone.record[0].data, human_ip, 4);
	free_rig(rig);
}

/* The leader came after the removal, and cannot know of it. */
static void a_follower_removes_what_the_leader_never_knew(void **state)
{
	struct rig *rig = new_rig();
	(void)state;

	set(rig, IP(1), "old." ZONE, 1);
	run(rig);
	dns_plan_follow(&rig->plan, rig->now_s);
	set(rig, IP(2), "new." ZONE, 1);
	dns_plan_drop(&rig->plan, IP(1), rig->now_s);
	assert_false(round_trip(rig));
	dns_plan_settle(&rig->plan, rig->now_s + 10, rig->now_s + 20, rig->now_s);
	assert_int_equal(rig->plan.list[DNS_CHANGED].count, 0); /* nothing to walk again */
	run(rig);
	assert_int_equal(rig->zone.count, 0);
	assert_int_equal(rig->plan.gone, 0);
	free_rig(rig);
}

static void an_aaaa_record_of_a_person_stays_even_if_it_is_right(void **state)
{
	struct rig *rig = new_rig_for(state);
	uint8_t data[IP_BYTES_MAX];

	set(rig, IP(1), "n1." ZONE, DNS_DECLARED);
	run(rig);
	fake_put(&rig->zone, "n1." ZONE, DNS_TYPE_AAAA, data, ip_write(V6(1), data));
	set(rig, V6(1), "n1." ZONE, DNS_DECLARED);
	run(rig);
	assert_int_equal(entry_of(rig, V6(1))->fault, DNS_FAULT_FOREIGN);
	assert_true(dns_entry_is_confirmed(&rig->plan, entry_of(rig, IP(1))));
	dns_plan_drop(&rig->plan, V6(1), rig->now_s);
	dns_plan_drop(&rig->plan, IP(1), rig->now_s);
	run(rig);
	assert_true(rig->zone.count == 1 && has_ip(rig, "n1." ZONE, V6(1)));
	free_rig(rig);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		WITH_AND_WITHOUT_QUERIES(what_others_wrote_stays),
		cmocka_unit_test(a_record_that_a_person_added_survives),
		cmocka_unit_test(name_marks_are_recognised_and_replaced),
		cmocka_unit_test(a_follower_removes_what_the_leader_never_knew),
		WITH_AND_WITHOUT_QUERIES(an_aaaa_record_of_a_person_stays_even_if_it_is_right),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
