/* Which machines read which versions: as noted here, as other nodes tell it, and who is told of. */
#include "node/files/nfs/nfs_readers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#define NOW_S 1700000000u
#define HERE  0x0a140005u

static const uint8_t old_version[NFS_ID_BYTES] = {1}, new_version[NFS_ID_BYTES] = {2};

struct site {
	struct nfs_readers *node[2];
	struct nfs_reader list[NFS_READERS_MAX];
};

static int setup(void **state)
{
	struct site *s = calloc(1, sizeof *s);
	for (unsigned i = 0; i < 2; i++) {
		s->node[i] = nfs_readers_new();
		nfs_readers_set_time(s->node[i], NOW_S);
	}
	*state = s;
	return 0;
}

static int teardown(void **state)
{
	struct site *s = *state;
	nfs_readers_free(s->node[0]);
	nfs_readers_free(s->node[1]);
	free(s);
	return 0;
}

/* All that one node knows, to the other. */
static void tell(struct site *s, unsigned from)
{
	size_t count = nfs_readers_get(s->node[from], s->list);
	Pxe__Readers *message = nfs_readers_pack(s->list, count);

	nfs_readers_on_told(s->node[1 - from], message);
	pxe__readers__free_unpacked(message, NULL);
}

static size_t now(struct site *s, unsigned node)
{
	return nfs_readers_now(s->list, nfs_readers_get(s->node[node], s->list));
}

static void a_machine_is_known_where_it_never_read(void **state)
{
	struct site *s = *state;
	nfs_readers_note(s->node[0], 7, HERE, old_version, true);
	nfs_readers_set_time(s->node[0], NOW_S + 5);
	nfs_readers_note(s->node[0], 7, HERE, old_version, false);
	nfs_readers_set_time(s->node[1], NOW_S + 5);
	tell(s, 0);
	assert_int_equal(now(s, 1), 1);
	assert_int_equal(s->list[0].ip, 7);
	assert_memory_equal(s->list[0].id, old_version, NFS_ID_BYTES);
	assert_int_equal(s->list[0].mounted_s, NOW_S);
	assert_int_equal(s->list[0].read_s, NOW_S + 5);
	assert_int_equal(s->list[0].here_s, 0);
	assert_int_equal(now(s, 0), 1);
	assert_int_equal(s->list[0].here_s, NOW_S + 5);
	assert_int_equal(s->list[0].here_ip, HERE);
}

static void the_newer_word_counts(void **state)
{
	struct site *s = *state;
	nfs_readers_note(s->node[0], 7, HERE, old_version, true);
	tell(s, 0);
	nfs_readers_set_time(s->node[1], NOW_S + 60);
	nfs_readers_note(s->node[1], 7, HERE, old_version, false);
	tell(s, 0); /* what is old by now changes nothing */
	nfs_readers_set_time(s->node[0], NOW_S + 60);
	tell(s, 1);
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(now(s, i), 1);
		assert_int_equal(s->list[0].mounted_s, NOW_S);
		assert_int_equal(s->list[0].read_s, NOW_S + 60);
	}
}

static void who_was_started_anew_reads_its_old_version_no_more(void **state)
{
	struct site *s = *state;
	nfs_readers_note(s->node[0], 6, HERE, old_version, true);
	nfs_readers_note(s->node[0], 7, HERE, old_version, true);
	nfs_readers_set_time(s->node[0], NOW_S + 60);
	nfs_readers_note(s->node[0], 7, HERE, new_version, true);
	assert_int_equal(now(s, 0), 2);
	assert_int_equal(s->list[0].ip, 6);
	assert_int_equal(s->list[1].ip, 7);
	assert_memory_equal(s->list[1].id, new_version, NFS_ID_BYTES);
}

static void who_goes_on_with_one_while_it_has_another_reads_both(void **state)
{
	struct site *s = *state;
	nfs_readers_note(s->node[0], 7, HERE, old_version, true);
	nfs_readers_set_time(s->node[0], NOW_S + 60);
	nfs_readers_note(s->node[0], 7, HERE, new_version, true);
	nfs_readers_set_time(s->node[0], NOW_S + 61);
	nfs_readers_note(s->node[0], 7, HERE, old_version, false);
	assert_int_equal(now(s, 0), 2);
}

static void who_has_not_read_for_a_day_is_forgotten(void **state)
{
	struct site *s = *state;
	nfs_readers_note(s->node[0], 7, HERE, old_version, true);
	nfs_readers_set_time(s->node[0], NOW_S + NFS_READERS_KEPT_S);
	assert_int_equal(now(s, 0), 1);
	tell(s, 0);
	nfs_readers_set_time(s->node[0], NOW_S + NFS_READERS_KEPT_S + 1);
	assert_int_equal(now(s, 0), 0);
	tell(s, 1); /* which does not know yet how late it is */
	assert_int_equal(now(s, 0), 0);
}

static void a_time_to_come_is_now(void **state)
{
	struct site *s = *state;
	nfs_readers_set_time(s->node[0], UINT32_MAX);
	nfs_readers_note(s->node[0], 7, HERE, old_version, true);
	tell(s, 0);
	assert_int_equal(now(s, 1), 1);
	assert_int_equal(s->list[0].mounted_s, NOW_S);
	assert_int_equal(s->list[0].read_s, NOW_S);
}

static void nothing_is_noted_while_the_time_is_not_known(void **state)
{
	struct site *s = *state;
	nfs_readers_note(s->node[0], 7, HERE, old_version, true);
	nfs_readers_set_time(s->node[1], 0);
	nfs_readers_note(s->node[1], 7, HERE, old_version, true);
	tell(s, 0);
	assert_int_equal(now(s, 1), 0);
}

static void where_there_is_no_room_the_oldest_goes(void **state)
{
	struct site *s = *state;
	nfs_readers_note(s->node[0], 1000, HERE, old_version, false);
	nfs_readers_set_time(s->node[0], NOW_S + 1);
	for (uint32_t ip = 1; ip < NFS_READERS_MAX; ip++)
		nfs_readers_note(s->node[0], ip < 1000 ? ip : ip + 1, HERE, old_version, false);
	nfs_readers_note(s->node[0], UINT32_MAX, HERE, old_version, false);
	assert_int_equal(now(s, 0), NFS_READERS_MAX);
	assert_int_equal(s->list[999].ip, 1001);
	assert_int_equal(s->list[NFS_READERS_MAX - 1].ip, UINT32_MAX);
}

static void readers_of_both_families_reach_the_other_node(void **state)
{
	struct site *s = *state;
	const ipaddr ip6 = IP6(0x20010db800000000, 7);
	nfs_readers_note(s->node[0], ip6, ip6 + 1, new_version, true);
	nfs_readers_note(s->node[0], 7, HERE, old_version, true);
	tell(s, 0);
	assert_int_equal(now(s, 1), 2);
	assert_true(s->list[0].ip == 7 && s->list[1].ip == ip6);
	assert_memory_equal(s->list[1].id, new_version, NFS_ID_BYTES);
	assert_int_equal(s->list[1].mounted_s, NOW_S);
}

static void every_node_knows_the_address_that_a_machine_reads_from(void **state)
{
	struct site *s = *state;
	nfs_readers_note(s->node[0], 6, HERE, old_version, true);
	nfs_readers_note(s->node[0], 7, HERE, old_version, true);
	tell(s, 0);
	nfs_readers_set_time(s->node[1], NOW_S + 60);
	nfs_readers_note(s->node[1], 7, HERE + 1, old_version, true);
	tell(s, 0);
	assert_int_equal(now(s, 1), 2);
	assert_int_equal(s->list[0].server, HERE);
	assert_int_equal(s->list[1].server, HERE + 1);
}

static void a_message_without_addresses_leaves_them_unknown(void **state)
{
	struct site *s = *state;
	nfs_readers_note(s->node[0], 7, HERE, old_version, true);
	Pxe__Readers *message = nfs_readers_pack(s->list, now(s, 0)), older = *message;

	older.servers = (ProtobufCBinaryData){0, NULL};
	nfs_readers_on_told(s->node[1], &older);
	pxe__readers__free_unpacked(message, NULL);
	assert_int_equal(now(s, 1), 1);
	assert_int_equal(s->list[0].server, 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(a_machine_is_known_where_it_never_read),
		TEST(the_newer_word_counts),
		TEST(who_was_started_anew_reads_its_old_version_no_more),
		TEST(who_goes_on_with_one_while_it_has_another_reads_both),
		TEST(who_has_not_read_for_a_day_is_forgotten),
		TEST(a_time_to_come_is_now),
		TEST(nothing_is_noted_while_the_time_is_not_known),
		TEST(where_there_is_no_room_the_oldest_goes),
		TEST(readers_of_both_families_reach_the_other_node),
		TEST(every_node_knows_the_address_that_a_machine_reads_from),
		TEST(a_message_without_addresses_leaves_them_unknown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
