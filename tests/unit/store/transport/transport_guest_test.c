/* Members that a node has forgotten reach it as guests, and nobody else does [P8]. */
#include "tests/unit/store/transport/mesh_fixture.h"

#include "store/transport/transport_guest.h"

#define GUEST 4

struct introduction {
	Pxe__Envelope envelope;
	Pxe__Roster roster;
	struct receipt receipt;
};

static void fill(struct introduction *message, const struct receipt_issuer *issuer)
{
	*message = (struct introduction){PXE__ENVELOPE__INIT, PXE__ROSTER__INIT,
		receipt_make(issuer, GUEST, &(struct receipt_facts){.applied = 9})};
	message->envelope.from = GUEST;
	message->envelope.body_case = PXE__ENVELOPE__BODY_INTRODUCTION;
	message->envelope.introduction = &message->roster;
	message->envelope.returned_receipt =
		(ProtobufCBinaryData){sizeof message->receipt, (uint8_t *)&message->receipt};
}

static void a_refused_member_of_a_later_epoch_is_heard_and_gets_no_reply(void **state)
{
	static struct mesh mesh;
	struct node *host = &mesh.node[1], *guest = &mesh.node[GUEST];
	struct introduction message;

	(void)state;
	mesh_open(&mesh, 1);
	mesh.epoch++;
	node_start(&mesh, GUEST, "127.0.0.1:*");
	node_knows(guest, host);
	transport_set_guests(host->transport, 2);
	const struct receipt_issuer issuer = receipt_issuer_of(host->secret_key, 1);

	fill(&message, &issuer);
	while (host->received[GUEST] == 0) {
		transport_introduce(guest->transport, 1, &message.envelope);
		mesh_rest(&mesh, 10);
	}
	assert_int_equal(host->other_epochs + node_stats(host).sent, 0);
	mesh_close(&mesh);
}

static bool admits(
	struct transport_guests *guests, const struct receipt_issuer *issuer, uint64_t id)
{
	uint8_t secret_key[32], public_key[32];
	char user_id[64] = "";

	receipt_guest_key(issuer, id, secret_key);
	crypto_scalarmult_base(public_key, secret_key);
	const bool is_admitted = transport_guest_allow(guests, public_key, user_id);

	assert_int_equal(transport_guest_id(user_id), is_admitted ? id : 0);
	return is_admitted;
}

static void only_the_keys_of_unassigned_ids_pass_the_handshake(void **state)
{
	struct transport_guests guests = {.issuer = {{1}}};
	const struct receipt_issuer other = {{2}};

	(void)state;
	assert_false(admits(&guests, &guests.issuer, GUEST));
	guests.first_id = GUEST;
	assert_true(admits(&guests, &guests.issuer, GUEST));
	assert_true(admits(&guests, &guests.issuer, GUEST + 331));
	assert_false(admits(&guests, &guests.issuer, GUEST + 332));
	assert_false(admits(&guests, &other, GUEST));
	guests.first_id++; /* it has joined, and may have been removed */
	assert_false(admits(&guests, &guests.issuer, GUEST));
}

static bool accepts(
	struct transport_guests *guests, const struct introduction *message, uint64_t now_ms)
{
	uint8_t bytes[2 * TRANSPORT_GUEST_BYTES];
	const size_t count = pxe__envelope__pack(&message->envelope, bytes);
	Pxe__Envelope *envelope = transport_guest_unpack(guests, GUEST, now_ms, bytes, count);
	const bool is_accepted = envelope != NULL;

	pxe__envelope__free_unpacked(envelope, NULL);
	return is_accepted;
}

static void a_guest_can_only_introduce_itself_within_the_limits(void **state)
{
	static uint8_t padding[TRANSPORT_GUEST_BYTES];
	struct transport_guests guests = {.issuer = {{1}}, .first_id = GUEST};
	struct introduction message;

	(void)state;
	fill(&message, &guests.issuer);
	assert_true(accepts(&guests, &message, 0));
	assert_false(accepts(&guests, &message, TRANSPORT_GUEST_GAP_MS - 1));
	assert_true(accepts(&guests, &message, TRANSPORT_GUEST_GAP_MS));
	message.envelope.from = 2;
	assert_false(accepts(&guests, &message, 1000));
	fill(&message, &guests.issuer);
	message.envelope.body_case = PXE__ENVELOPE__BODY_ROSTER;
	assert_false(accepts(&guests, &message, 2000));
	fill(&message, &guests.issuer);
	message.envelope.receipt = (ProtobufCBinaryData){sizeof padding, padding};
	assert_false(accepts(&guests, &message, 3000));
	for (size_t bit = 0; bit < 8 * sizeof message.receipt; bit++) {
		fill(&message, &guests.issuer);
		((uint8_t *)&message.receipt)[bit / 8] ^= (uint8_t)(1 << bit % 8);
		assert_false(accepts(&guests, &message, 4000 + 1000 * bit));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_refused_member_of_a_later_epoch_is_heard_and_gets_no_reply),
		cmocka_unit_test(only_the_keys_of_unassigned_ids_pass_the_handshake),
		cmocka_unit_test(a_guest_can_only_introduce_itself_within_the_limits),
	};

	return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
