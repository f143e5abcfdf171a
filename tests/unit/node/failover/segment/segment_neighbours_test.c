/* A test cannot make the real table overflow: it belongs to the whole host.
 * tests/lab/load/test_storm_reports.py compares the sizes with those of the real kernel. */
#include "node/failover/segment/segment_neighbours.h"

#include <libmnl/libmnl.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct nlmsghdr *begin(void *buffer, uint8_t family)
{
	struct nlmsghdr *message = mnl_nlmsg_put_header(buffer);
	struct ndtmsg *head = mnl_nlmsg_put_extra_header(message, sizeof *head);

	message->nlmsg_type = RTM_NEWNEIGHTBL;
	head->ndtm_family = family;
	mnl_attr_put_strz(message, NDTA_NAME, "ndisc_cache");
	return message;
}

static void a_full_table_is_read_for_its_family(void **state)
{
	_Alignas(struct nlmsghdr) uint8_t buffer[512];
	struct segment_neighbour_table tables[2] = {{0}, {0}};
	const struct ndt_config config = {.ndtc_entries = 1020};
	const struct ndt_stats stats = {.ndts_forced_gc_runs = 5, .ndts_table_fulls = 77};
	struct nlmsghdr *message = begin(buffer, AF_INET6);
	(void)state;

	mnl_attr_put_u32(message, NDTA_THRESH2, 512);
	mnl_attr_put_u32(message, NDTA_THRESH3, 1024);
	mnl_attr_put(message, NDTA_CONFIG, sizeof config, &config);
	mnl_attr_put(message, NDTA_STATS, sizeof stats, &stats);
	segment_neighbours_parse(message, tables);
	/* The messages about each interface's parameters follow, without these attributes. */
	segment_neighbours_parse(begin(buffer, AF_INET6), tables);
	assert_int_equal(tables[true].max, 1024);
	assert_int_equal(tables[true].entries, 1020);
	assert_int_equal(tables[true].overflows, 77);
	assert_int_equal(tables[false].max, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_full_table_is_read_for_its_family)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
