/* The entries of a reserve's journal: malformed ones, and the limits of size and number. */
#include "tests/unit/node/lease/reserve/reserve_rig.h"

static void hostile_journal_bytes_are_refused_or_read(void **state)
{
	struct node *node = *state;
	node_give(node, 1, 1);
	uint32_t ip = node_lease(node, 1);
	struct journal_line whole = node->line[0];
	unsigned refused = 0;
	(void)ip;
	for (size_t i = 0; i < whole.value_bytes; i++) {
		for (unsigned flip = 1; flip < 256; flip = flip * 2 + 1) {
			struct reserve *reserve = reserve_new(1);
			uint8_t *bytes = malloc(whole.value_bytes);
			assert_non_null(reserve);
			memcpy(bytes, whole.value, whole.value_bytes);
			bytes[i] ^= (uint8_t)flip;
			int result = reserve_load(reserve, bytes, whole.value_bytes);
			assert_true(result == 0 || result == -EBADMSG);
			refused += result != 0;
			result = reserve_load(reserve, bytes, i); /* cut short */
			assert_true(result == 0 || result == -EBADMSG);
			free(bytes);
			reserve_free(reserve);
		}
	}
	assert_true(refused > 0);
	/* Twice the same address. */
	struct reserve *reserve = reserve_new(1);
	assert_int_equal(reserve_load(reserve, whole.value, whole.value_bytes), 0);
	assert_int_equal(reserve_load(reserve, whole.value, whole.value_bytes), -EBADMSG);
	assert_int_equal(reserve_load(reserve, NULL, 0), -EBADMSG);
	reserve_free(reserve);
}

/* They are information only. */
static void identifiers_that_do_not_fit_are_left_out(void **state)
{
	struct node *node = *state;
	struct reserve_view view = node_view(node);
	Pxe__ClientInfo who = who_is(node, 1);
	uint8_t client_id[255], uuid[40];
	memset(client_id, 0xaa, sizeof client_id);
	memset(uuid, 0xbb, sizeof uuid);
	who.client_id = (ProtobufCBinaryData){sizeof client_id, client_id};
	who.uuid = (ProtobufCBinaryData){sizeof uuid, uuid};
	node_give(node, 1, 2);
	assert_true(node_offer(node, 1, 0));
	assert_true(reserve_grant(node->reserve, &view, node_client(node, &who), node->grant.ip, 0,
		&node->grant, &node->write));
	node_write(node, &node->write);
	Pxe__JournalEntry *entry =
		pxe__journal_entry__unpack(NULL, node->line[0].value_bytes, node->line[0].value);
	assert_non_null(entry);
	assert_int_equal(entry->who->uuid.len, 0);
	assert_int_equal(entry->who->client_id.len, sizeof client_id);
	assert_memory_equal(entry->who->client_id.data, client_id, sizeof client_id);
	pxe__journal_entry__free_unpacked(entry, NULL);
	/* But for the one by which a lease is found. */
	who.client.len = 0;
	assert_false(
		reserve_offer(node->reserve, &view, node_client(node, &who), 0, 0, &node->grant));
}

static void a_kind_of_entry_that_is_not_known_is_refused(void **state)
{
	struct node *node = *state;
	uint8_t ip[4] = {10, 0, 0, 1}, bytes[64];
	Pxe__JournalEntry entry = PXE__JOURNAL_ENTRY__INIT;
	Pxe__ClientInfo who = who_is(node, 1);
	entry.kind = (Pxe__JournalKind)7;
	entry.who = &who;
	entry.subnet = (char *)(uintptr_t) "lab";
	entry.serial = 1;
	entry.ip = (ProtobufCBinaryData){4, ip};
	size_t size = pxe__journal_entry__pack(&entry, bytes);
	assert_int_equal(reserve_load(node->reserve, bytes, size), -EBADMSG);
	entry.kind = PXE__JOURNAL_KIND__JOURNAL_RETURNED;
	entry.ip.len = 3;
	size = pxe__journal_entry__pack(&entry, bytes);
	assert_int_equal(reserve_load(node->reserve, bytes, size), -EBADMSG);
	entry.ip.len = 4;
	size = pxe__journal_entry__pack(&entry, bytes);
	assert_int_equal(reserve_load(node->reserve, bytes, size), 0);
}

static void a_full_journal_takes_no_more(void **state)
{
	struct node *node = *state;
	uint8_t ip[4], bytes[64];
	Pxe__JournalEntry entry = PXE__JOURNAL_ENTRY__INIT;
	entry.kind = PXE__JOURNAL_KIND__JOURNAL_RETURNED;
	entry.serial = 1;
	entry.ip = (ProtobufCBinaryData){4, ip};
	for (uint32_t i = 0; i < RESERVE_ENTRIES_MAX; i++) {
		msg_ip4_put(IP(10, 9, 0, 0) + i, ip);
		size_t size = pxe__journal_entry__pack(&entry, bytes);
		assert_int_equal(reserve_load(node->reserve, bytes, size), 0);
	}
	node_give(node, 1, 10);
	assert_true(node_offer(node, 1, 0));
	assert_false(node_grant(node, 1, ip_v4(node->grant.ip)));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, node_setup, node_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(hostile_journal_bytes_are_refused_or_read),
		TEST(identifiers_that_do_not_fit_are_left_out),
		TEST(a_kind_of_entry_that_is_not_known_is_refused),
		TEST(a_full_journal_takes_no_more),
	};
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
