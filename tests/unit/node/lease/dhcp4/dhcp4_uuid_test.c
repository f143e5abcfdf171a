/* Several boards have one UUID, as vendors ship them: what is set for the host is theirs, its
 * address is one machine's at a time [P1]. */
#include "proto/base/text.h"
#include "tests/unit/node/lease/reserve/reserve_rig.h"

#define FIXED_IP IP(10, 0, 0, 150)

/* As on the wire; the first is what many boards say whose maker set none. */
static const uint8_t common[16] = {0, 2, 0, 3, 0, 4, 0, 5, 0, 6, 0, 7, 0, 8, 0, 9};
static const uint8_t cloned[16] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};

static struct ask ask_as(enum dhcp4_type type, unsigned client, const uint8_t uuid[16])
{
	struct ask ask = {.type = type, .client = client, .xid = client + 100};
	uint8_t option[17] = {0};
	memcpy(option + 1, uuid, 16);
	ask_option(&ask, DHCP4_CLIENT_UUID, option, sizeof option);
	ask_option(&ask, DHCP4_CLIENT_ID, option, sizeof option); /* as firmware does */
	return ask;
}

static void put_board(struct rig *rig, const uint8_t wire_uuid[16], bool by_client_id)
{
	uint8_t uuid[16], id[17] = {0}, ip[4];
	ProtobufCBinaryData ids[1] = {{sizeof id, id}};
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Host host = PXE__HOST__INIT;
	char name[] = "board";
	text_uuid_swap(wire_uuid, uuid);
	memcpy(id + 1, wire_uuid, 16);
	msg_ip4_put(FIXED_IP, ip);
	host.name = name;
	host.ip = (ProtobufCBinaryData){4, ip};
	if (by_client_id) {
		host.n_client_id = 1;
		host.client_id = ids;
	} else {
		host.uuid = (ProtobufCBinaryData){16, uuid};
	}
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	rig_put(rig, &put);
}

/* DISCOVER to ACK. */
static uint32_t lease_as(struct rig *rig, unsigned client, const uint8_t uuid[16])
{
	struct ask ask = ask_as(DHCP4_DISCOVER, client, uuid);
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_OFFER);
	ask = ask_as(DHCP4_REQUEST, client, uuid);
	ask.requested = rig->reply.header.yiaddr;
	ask.server = RIG_SERVER_IP;
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_ACK);
	rig_pass(rig, 1000);
	return rig->reply.header.yiaddr;
}

static void expect_renewal(struct rig *rig, unsigned client, const uint8_t uuid[16], uint32_t ip)
{
	struct ask ask = ask_as(DHCP4_REQUEST, client, uuid);
	ask.xid += 100;
	ask.ciaddr = ip;
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->reply.header.yiaddr, ip);
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_LEASE_S);
}

static void the_second_board_is_another_machine(void **state)
{
	struct rig *rig = &((struct node *)*state)->rig;
	put_board(rig, cloned, false);
	assert_int_equal(lease_as(rig, 1, cloned), FIXED_IP);
	uint32_t other = lease_as(rig, 2, cloned);
	assert_int_not_equal(other, FIXED_IP);
	rig_pass(rig, 1000u * RIG_LEASE_S / 2);
	expect_renewal(rig, 2, cloned, other);
	expect_renewal(rig, 1, cloned, FIXED_IP);
}

/* Not even by asking for what the first one has. */
static void no_board_is_given_what_another_one_was_offered(void **state)
{
	struct rig *rig = &((struct node *)*state)->rig;
	put_board(rig, cloned, false);
	struct ask ask = ask_as(DHCP4_DISCOVER, 1, cloned);
	assert_true(rig_ask(rig, &ask));
	assert_int_equal(rig->reply.header.yiaddr, FIXED_IP);
	ask = ask_as(DHCP4_REQUEST, 2, cloned);
	ask.requested = FIXED_IP;
	rig_ask(rig, &ask);
	rig_expect_reply(rig, DHCP4_NAK);
}

static void a_client_identifier_made_of_the_uuid_tells_no_more(void **state)
{
	struct rig *rig = &((struct node *)*state)->rig;
	put_board(rig, cloned, true);
	assert_int_equal(lease_as(rig, 1, cloned), FIXED_IP);
	assert_int_not_equal(lease_as(rig, 2, cloned), FIXED_IP);
}

static void a_uuid_that_many_boards_have_is_no_identity(void **state)
{
	struct rig *rig = &((struct node *)*state)->rig;
	for (unsigned by_client_id = 0; by_client_id < 2; by_client_id++) {
		put_board(rig, common, by_client_id != 0);
		assert_int_not_equal(lease_as(rig, 1 + 2 * by_client_id, common), FIXED_IP);
		assert_int_not_equal(lease_as(rig, 2 + 2 * by_client_id, common), FIXED_IP);
	}
}

/* Each side of a cut has one of them: neither can know of the other [R5]. */
static void a_node_that_is_alone_fixes_nothing_to_a_uuid(void **state)
{
	struct node *node = *state;
	struct reserve_view view = node_view(node);
	Pxe__ClientInfo who = who_is(node, 1);
	uint8_t uuid[16];
	put_board(&node->rig, cloned, false);
	node_give(node, 1, 20);
	text_uuid_swap(cloned, uuid);
	who.uuid = (ProtobufCBinaryData){16, uuid};
	assert_int_equal(
		model_reserved_ip(node->rig.model, node_subnet(node), node_client(node, &who)),
		FIXED_IP);
	assert_false(reserve_grant(node->reserve, &view, node_client(node, &who), FIXED_IP, 0,
		&node->grant, &node->write));
	assert_true(reserve_offer(
		node->reserve, &view, node_client(node, &who), 0, 0, &node->grant)); /* [P3] */
	assert_int_equal(node->grant.source, RESERVE_OWN);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, node_setup, node_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_second_board_is_another_machine),
		TEST(no_board_is_given_what_another_one_was_offered),
		TEST(a_client_identifier_made_of_the_uuid_tells_no_more),
		TEST(a_uuid_that_many_boards_have_is_no_identity),
		TEST(a_node_that_is_alone_fixes_nothing_to_a_uuid),
	};
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
