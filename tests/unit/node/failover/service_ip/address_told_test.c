/* HTTP connections as the nodes tell each other of them. */
#include "node/failover/service_ip/address_told.h"
#include "proto/msg/msg_ip.h"
#include "store/model/state/record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void connections_come_back_from_their_message(void **state)
{
	(void)state;
	static const struct tcp_connection list[3] = {
		{IP6(0x20010db800200000, 5), IP6(0x20010db800200000, 0x100), 2049, 700, {1, 2, 3}},
		{0x0a000032, 0x0a000064, 80, 65535, {UINT32_MAX, 5, 6}},
		{0xc0a80001, 0x01020304, 8080, 1, {7, 8, 0}}};
	static const uint8_t expected[24] = {10, 0, 0, 50, 10, 0, 0, 100, 0, 80, 255, 255, 192, 168,
		0, 1, 1, 2, 3, 4, 0x1f, 0x90, 0, 1};
	static const uint8_t expected6[36] = {0x20, 1, 0xd, 0xb8, 0, 0x20, [15] = 5, 0x20, 1, 0xd,
		0xb8, 0, 0x20, [30] = 1, 0, 8, 1, 2, 0xbc};
	Pxe__Connections message = PXE__CONNECTIONS__INIT;
	struct tcp_connection again[3];
	uint8_t bytes[3 * ADDRESS_TOLD_STORAGE_BYTES];
	address_told_pack(list, 3, bytes, &message);
	assert_int_equal(message.ip4.len, sizeof expected);
	assert_memory_equal(message.ip4.data, expected, sizeof expected);
	assert_int_equal(message.ip6.len, sizeof expected6);
	assert_memory_equal(message.ip6.data, expected6, sizeof expected6);
	assert_int_equal(address_told_unpack(&message, again, 3), 3);
	for (unsigned i = 0; i < 3; i++) {
		const struct tcp_connection *sent = &list[(i + 1) % 3]; /* IPv4 comes first */
		assert_true(again[i].local_ip == sent->local_ip);
		assert_true(again[i].client_ip == sent->client_ip);
		assert_int_equal(again[i].local_port, sent->local_port);
		assert_int_equal(again[i].client_port, sent->client_port);
		assert_memory_equal(&again[i].numbers, &sent->numbers, sizeof sent->numbers);
	}
	message.numbers = (ProtobufCBinaryData){0, NULL};
	assert_int_equal(address_told_unpack(&message, again, 3), 3);
	assert_int_equal(again[0].numbers.sequence | again[2].numbers.window, 0);
}

static size_t unpacked(size_t bytes4, size_t bytes6)
{
	/* The second IPv6 connection has no client address. */
	static uint8_t bytes[2 * ADDRESS_TOLD6_BYTES] = {0x20, [16] = 0x20, [36] = 0x20};
	Pxe__Connections message = PXE__CONNECTIONS__INIT;
	struct tcp_connection list[2];
	message.ip4 = (ProtobufCBinaryData){bytes4, bytes};
	message.ip6 = (ProtobufCBinaryData){bytes6, bytes};
	return address_told_unpack(&message, list, 2);
}

static void what_is_cut_short_or_too_much_is_left_out(void **state)
{
	(void)state;
	assert_int_equal(unpacked(11, 35), 0);
	assert_int_equal(unpacked(23, 0), 1);
	assert_int_equal(unpacked(36, 36), 2);
	assert_int_equal(unpacked(12, 36), 2);
	assert_int_equal(unpacked(0, 72), 1);
}

/* ---- who told what */

static void join(struct model *model, uint64_t id)
{
	uint8_t key[32] = {(uint8_t)id};
	uint8_t value[256], record[16] = {'m'};
	char name[] = {'n', (char)('0' + id), '\0'};
	Pxe__Member member = PXE__MEMBER__INIT;
	member.id = id;
	member.name = name;
	member.public_key = (ProtobufCBinaryData){sizeof key, key};
	record[8] = (uint8_t)id;
	size_t bytes = pxe__member__pack(&member, value);
	assert_int_equal(model_load(model, record, 9, value, bytes), 0);
}

struct rig {
	struct model *model;
	struct address_told told;
};

static int setup(void **state)
{
	struct rig *rig = calloc(1, sizeof *rig);
	assert_non_null(rig);
	rig->model = model_new();
	assert_non_null(rig->model);
	for (uint64_t id = 1; id <= 3; id++)
		join(rig->model, id);
	*state = rig;
	return 0;
}

static int teardown(void **state)
{
	struct rig *rig = *state;
	address_told_fini(&rig->told);
	model_free(rig->model);
	free(rig);
	return 0;
}

/* One connection from this port of a client. */
static const Pxe__Connections *from_port(uint8_t port)
{
	static uint8_t packed[ADDRESS_TOLD_BYTES] = {10, 0, 0, 50, 10, 0, 0, 100, 0, 80, 0, 0};
	static Pxe__Connections message = PXE__CONNECTIONS__INIT;
	packed[11] = port;
	message.ip4 = (ProtobufCBinaryData){sizeof packed, packed};
	return &message;
}

static const struct address_told_member *member(struct rig *rig, uint64_t id)
{
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++)
		if (rig->told.member[i].id == id)
			return &rig->told.member[i];
	return NULL;
}

static void what_a_node_says_replaces_what_it_said_before(void **state)
{
	struct rig *rig = *state;
	address_told_put(&rig->told, rig->model, 2, from_port(1));
	address_told_put(&rig->told, rig->model, 2, from_port(2));
	assert_int_equal(member(rig, 2)->own.count, 1);
	assert_int_equal(member(rig, 2)->own.list[0].client_port, 2);
	address_told_put(&rig->told, rig->model, 2, &(Pxe__Connections)PXE__CONNECTIONS__INIT);
	assert_int_equal(member(rig, 2)->own.count, 0);
}

static void what_others_were_told_counts_beside_it(void **state)
{
	struct rig *rig = *state;
	address_told_put(&rig->told, rig->model, 2, from_port(1));
	address_told_relay(&rig->told, rig->model, 2, from_port(2));
	assert_int_equal(member(rig, 2)->own.count, 1);
	assert_int_equal(member(rig, 2)->own.list[0].client_port, 1);
	assert_int_equal(member(rig, 2)->relayed.count, 1);
	assert_int_equal(member(rig, 2)->relayed.list[0].client_port, 2);
}

static void who_never_spoke_to_us_is_known_by_others(void **state)
{
	struct rig *rig = *state;
	address_told_relay(&rig->told, rig->model, 3, from_port(7));
	assert_int_equal(member(rig, 3)->relayed.list[0].client_port, 7);
}

static void who_speaks_itself_needs_no_others(void **state)
{
	struct rig *rig = *state;
	address_told_relay(&rig->told, rig->model, 2, from_port(2));
	address_told_put(&rig->told, rig->model, 2, from_port(3));
	assert_int_equal(member(rig, 2)->relayed.count, 0);
	assert_int_equal(member(rig, 2)->own.list[0].client_port, 3);
}

static void members_that_are_gone_make_room_and_members_do_not(void **state)
{
	struct rig *rig = *state;
	address_told_put(&rig->told, rig->model, 2, from_port(1));
	for (uint64_t stranger = 100; stranger < 100 + 2 * MODEL_MEMBERS_MAX; stranger++)
		address_told_put(&rig->told, rig->model, stranger, from_port(9));
	assert_non_null(member(rig, 2));
	address_told_put(&rig->told, rig->model, 3, from_port(4));
	assert_int_equal(member(rig, 3)->own.list[0].client_port, 4);
}

/* ---- what is told */

static void serve_at(struct model *model, uint32_t ip)
{
	uint8_t key[RECORD_KEY_MAX], value[64], bytes[4];
	Pxe__Place place = PXE__PLACE__INIT;
	msg_ip4_put(ip, bytes);
	place.ip = (ProtobufCBinaryData){sizeof bytes, bytes};
	size_t key_bytes = record_key(RECORD_PLACE, bytes, sizeof bytes, key);
	assert_int_equal(
		model_load(model, key, key_bytes, value, pxe__place__pack(&place, value)), 0);
}

static void connections_on_other_addresses_push_none_off(void **state)
{
	enum { OTHERS = ADDRESS_TOLD_MAX + 5, ALL = OTHERS + ADDRESS_TOLD_MAX + 1 };
	const struct rig *rig = *state;
	struct tcp_connection *list = calloc(ALL, sizeof *list);
	serve_at(rig->model, 0x0a000032);
	for (uint32_t i = 0; i < ALL; i++) {
		list[i].local_ip = i < OTHERS ? 0x0a000001 : 0x0a000032;
		list[i].client_ip = i;
	}
	assert_int_equal(address_told_choose(rig->model, list, OTHERS + 3), 3);
	for (uint32_t i = 0; i < 3; i++)
		assert_int_equal(ip_v4(list[i].client_ip), OTHERS + i);
	for (uint32_t i = 0; i < ALL; i++)
		list[i] = (struct tcp_connection){.local_ip = 0x0a000032, .client_ip = i};
	assert_int_equal(address_told_choose(rig->model, list, ALL), ADDRESS_TOLD_MAX);
	assert_int_equal(ip_v4(list[ADDRESS_TOLD_MAX - 1].client_ip), ADDRESS_TOLD_MAX - 1);
	free(list);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(connections_come_back_from_their_message),
		cmocka_unit_test(what_is_cut_short_or_too_much_is_left_out),
		cmocka_unit_test_setup_teardown(
			what_a_node_says_replaces_what_it_said_before, setup, teardown),
		cmocka_unit_test_setup_teardown(
			what_others_were_told_counts_beside_it, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_never_spoke_to_us_is_known_by_others, setup, teardown),
		cmocka_unit_test_setup_teardown(who_speaks_itself_needs_no_others, setup, teardown),
		cmocka_unit_test_setup_teardown(
			members_that_are_gone_make_room_and_members_do_not, setup, teardown),
		cmocka_unit_test_setup_teardown(
			connections_on_other_addresses_push_none_off, setup, teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
