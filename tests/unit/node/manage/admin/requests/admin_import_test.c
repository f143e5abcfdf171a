/* Leases of another server: what a node says would become of them, and the one event that tells of
 * those that it took over. */
#include "tests/unit/node/manage/admin/admin_rig.h"

#define LEASES 3

struct leases {
	Pxe__LeaseImport import;
	Pxe__Lease lease[LEASES], *list[LEASES];
	uint8_t ip[LEASES][4], mac[LEASES][6];
};

/* Of machines 1 to 3, each at the address of its number in 10.9.0.0/24,
 * but that of the last one is in 10.9.LAST_NET.0/24. */
static void fill(struct node *node, struct leases *leases, uint8_t last_net)
{
	pxe__lease_import__init(&leases->import);
	for (uint8_t i = 0; i < LEASES; i++) {
		Pxe__Lease *lease = leases->list[i] = &leases->lease[i];
		const uint8_t ip[] = {10, 9, i + 1 == LEASES ? last_net : 0, (uint8_t)(i + 1)},
			      mac[] = {0x52, 0x54, 0, 0, 9, (uint8_t)(i + 1)};
		memcpy(leases->ip[i], ip, sizeof ip);
		memcpy(leases->mac[i], mac, sizeof mac);
		pxe__lease__init(lease);
		lease->ip = (ProtobufCBinaryData){sizeof ip, leases->ip[i]};
		lease->mac = (ProtobufCBinaryData){sizeof mac, leases->mac[i]};
		lease->expires_ms = now_ms(node) + 3600000;
	}
	leases->import.leases = leases->list;
	leases->import.n_leases = LEASES;
}

static void put_subnet(struct node *node, void *socket)
{
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Subnet subnet = PXE__SUBNET__INIT;
	uint8_t network[4] = {10, 9, 0, 0};
	char name[] = "old";
	subnet.name = name;
	subnet.network_ip = (ProtobufCBinaryData){sizeof network, network};
	subnet.prefix_len = 24;
	put.object_case = PXE__PUT__OBJECT_SUBNET;
	put.subnet = &subnet;
	put_object(node, socket, &put);
}

static Pxe__AdminReply *send_leases(
	struct node *node, void *socket, struct leases *leases, bool is_trial)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	command.op_case = PXE__COMMAND__OP_LEASE_IMPORT;
	command.lease_import = &leases->import;
	request.body_case = PXE__ADMIN_REQUEST__BODY_LEASE_JUDGE;
	request.lease_judge = &leases->import;
	Pxe__AdminReply *reply =
		is_trial ? ask(node, socket, &request) : ask_change(node, socket, &command);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_OK);
	assert_int_equal(reply->body_case, PXE__ADMIN_REPLY__BODY_DONE);
	return reply;
}

static void test_a_trial_says_what_an_import_would_and_takes_nothing(void **state)
{
	struct node *node = *state;
	void *socket = dial_ipc(node);
	struct leases leases;
	put_subnet(node, socket);
	fill(node, &leases, 1); /* the last one is in no subnet */
	for (unsigned i = 0; i < 2; i++) {
		Pxe__AdminReply *reply = send_leases(node, socket, &leases, true);
		assert_int_equal(reply->done->known, 0); /* the second time, too */
		assert_int_equal(reply->done->n_refused, 1);
		assert_int_equal(reply->done->refused[0]->index, 2);
		assert_int_equal(reply->done->refused[0]->verdict, PXE__VERDICT__VERDICT_NO_SUBNET);
		pxe__admin_reply__free_unpacked(reply, NULL);
	}
	pxe__admin_reply__free_unpacked(send_leases(node, socket, &leases, false), NULL);
	leases.mac[0][5] = 99; /* its address is another machine's */
	Pxe__AdminReply *reply = send_leases(node, socket, &leases, true);
	assert_int_equal(reply->done->known, 1);
	assert_int_equal(reply->done->n_refused, 2);
	assert_int_equal(reply->done->refused[0]->index, 0);
	assert_int_equal(reply->done->refused[0]->verdict, PXE__VERDICT__VERDICT_IN_USE);
	pxe__admin_reply__free_unpacked(reply, NULL);
	zmq_close(socket);
}

static void test_a_lease_is_found_by_its_address(void **state)
{
	struct node *node = *state;
	void *socket = dial_ipc(node);
	struct leases leases;
	char there[] = "10.9.0.2", free_one[] = "10.9.0.77";
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__ListQuery query = PXE__LIST_QUERY__INIT;
	Pxe__AdminReply *reply;
	put_subnet(node, socket);
	fill(node, &leases, 0);
	pxe__admin_reply__free_unpacked(send_leases(node, socket, &leases, false), NULL);
	query.kind = PXE__OBJECT_KIND__OBJECT_LEASE;
	query.name = there;
	request.body_case = PXE__ADMIN_REQUEST__BODY_LIST;
	request.list = &query;
	reply = ask(node, socket, &request);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_OK);
	assert_int_equal(reply->objects->n_leases, 1);
	assert_memory_equal(reply->objects->leases[0]->mac.data, leases.mac[1], 6);
	pxe__admin_reply__free_unpacked(reply, NULL);
	query.name = free_one;
	reply = ask(node, socket, &request);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND);
	pxe__admin_reply__free_unpacked(reply, NULL);
	zmq_close(socket);
}

static void on_event(void *ctx, const Pxe__Event *event)
{
	if (strstr(event->text, "leases imported from another server") != NULL)
		snprintf(ctx, 256, "%s", event->text);
}

static void test_what_was_taken_over_is_told_though_the_node_is_stopped(void **state)
{
	struct node *node = *state;
	void *socket = dial_ipc(node);
	struct leases leases;
	char told[256] = "";
	put_subnet(node, socket);
	fill(node, &leases, 0);
	assert_int_not_equal(events_watch(node->events, on_event, told), 0);
	pxe__admin_reply__free_unpacked(send_leases(node, socket, &leases, false), NULL);
	zmq_close(socket);
	admin_close(node->admin); /* before it would have been told */
	node->admin = NULL;
	turn(node);
	assert_memory_equal(told, "3 leases imported from another server, from pxe1", 48);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_a_trial_says_what_an_import_would_and_takes_nothing, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_lease_is_found_by_its_address, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_what_was_taken_over_is_told_though_the_node_is_stopped, setup,
			teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
