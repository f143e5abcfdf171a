/* Lists and backups of many leases: others are answered meanwhile, and each is whole. They are
 * asked for by the door of the HTTP API, whose replies come in the turn that makes them. */
#include "tests/unit/node/manage/admin/admin_rig.h"

#include "node/daemon/daemon_backup.h"
#include "node/manage/admin/server/admin_impl.h"
#include "proto/codec/backup.h"
#include "proto/msg/msg_ip.h"

#define LEASES   (3 * ADMIN_PIECE_RECORDS)
#define FIRST_IP 0x0a090001u
#define ASKERS   100
#define AT_ONCE  128 /* leases in one request */

struct asker {
	unsigned ended; /* 1: it was the first that had its last reply; 0: not yet */
	Pxe__AdminStatus status;
	size_t leases;
	uint32_t last_ip;
	bool is_gone;
	struct backup_reader backup;
};

static struct asker askers[ASKERS];
static unsigned ended;

static bool on_reply(void *ctx, uint64_t number, const void *data, size_t bytes)
{
	Pxe__AdminReply *reply = pxe__admin_reply__unpack(NULL, bytes, data);
	struct asker *asker = &askers[number];

	(void)ctx;
	assert_int_equal(asker->ended, 0);
	if (reply->body_case == PXE__ADMIN_REPLY__BODY_BACKUP_PART) {
		ProtobufCBinaryData part = reply->backup_part->data;
		assert_int_equal(backup_read(&asker->backup, part.data, part.len), 0);
	}
	for (size_t i = 0;
		reply->body_case == PXE__ADMIN_REPLY__BODY_OBJECTS && i < reply->objects->n_leases;
		i++) {
		uint32_t ip = msg_ip4_get(reply->objects->leases[i]->ip);
		assert_true(ip > asker->last_ip);
		asker->last_ip = ip;
		asker->leases++;
	}
	asker->status = reply->status;
	asker->ended = reply->more ? 0 : ++ended;
	pxe__admin_reply__free_unpacked(reply, NULL);
	return !asker->is_gone;
}

static bool on_record(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	(void)key_bytes;
	(void)value;
	(void)value_bytes;
	((struct asker *)ctx)->leases += key[0] == 'L';
	return true;
}

static void ask_as(struct node *node, uint64_t number, Pxe__AdminRequest *request)
{
	uint8_t data[256];

	request->level = state_level_max();
	struct admin_web web = {.number = number,
		.key = node->own.public_key,
		.address = "127.0.0.1",
		.data = data,
		.bytes = pxe__admin_request__pack(request, data)};

	admin_ask_web(node->admin, &web);
}

static void ask_for_leases(struct node *node, uint64_t number, const char *pattern)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__ListQuery query = PXE__LIST_QUERY__INIT;

	query.kind = PXE__OBJECT_KIND__OBJECT_LEASE;
	query.name = (char *)(uintptr_t)pattern;
	request.body_case = PXE__ADMIN_REQUEST__BODY_LIST;
	request.list = &query;
	ask_as(node, number, &request);
}

static void ask_for_backup(struct node *node, uint64_t number)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__BackupQuery query = PXE__BACKUP_QUERY__INIT;
	struct asker *asker = &askers[number];

	asker->backup = (struct backup_reader){.ctx = asker, .on_record = on_record};
	backup_read_begin(&asker->backup);
	request.body_case = PXE__ADMIN_REQUEST__BODY_BACKUP;
	request.backup = &query;
	ask_as(node, number, &request);
}

/* The wait does not count against the requests' time limit, which a slow host would reach. */
static void wait_for_all(struct node *node)
{
	struct admin_pending *pending;

	LIST_FOREACH(pending, &node->admin->pending, link)
	if (uv_now(&node->loop) <= pending->since_ms + ADMIN_PROPOSE_MS)
		pending->since_ms += 3600000;
	for (unsigned i = 0; node->admin->pending_count > 0 && i < 2 * WAIT_MS; i++)
		turn(node);
	assert_int_equal(node->admin->pending_count, 0);
}

/* No further piece is made for the HTTP API until what this returns is called. */
static uv_timer_cb hold_lane(struct node *node)
{
	uv_timer_stop(&node->admin->web_lane);
	return node->admin->web_lane.timer_cb;
}

/* Machine N has the Nth address that does not end in 0 or 255. */
static void import_leases(struct node *node, void *socket, uint32_t from)
{
	Pxe__Lease leases[AT_ONCE], *list[AT_ONCE];
	uint8_t ips[AT_ONCE][4], macs[AT_ONCE][6] = {{0}};
	Pxe__LeaseImport import = PXE__LEASE_IMPORT__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;

	for (uint32_t i = 0, n = from; i < AT_ONCE; i++, n++) {
		msg_ip4_put(FIRST_IP + n / 254 * 256 + n % 254, ips[i]);
		macs[i][0] = 2;
		msg_ip4_put(n, &macs[i][2]);
		pxe__lease__init(list[i] = &leases[i]);
		leases[i].ip = (ProtobufCBinaryData){4, ips[i]};
		leases[i].mac = (ProtobufCBinaryData){6, macs[i]};
		leases[i].expires_ms = now_ms(node) + 3600000;
	}
	import.leases = list;
	import.n_leases = AT_ONCE;
	command.op_case = PXE__COMMAND__OP_LEASE_IMPORT;
	command.lease_import = &import;
	pxe__admin_reply__free_unpacked(ask_change(node, socket, &command), NULL);
}

static int setup_many(void **state)
{
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Subnet subnet = PXE__SUBNET__INIT;
	uint8_t network[4] = {10, 9, 0, 0};
	char name[] = "big";

	setup(state);
	struct node *node = *state;
	void *socket = dial_ipc(node);
	subnet.name = name;
	subnet.network_ip = (ProtobufCBinaryData){sizeof network, network};
	subnet.prefix_len = 16;
	put.object_case = PXE__PUT__OBJECT_SUBNET;
	put.subnet = &subnet;
	put_object(node, socket, &put);
	for (uint32_t from = 0; from < LEASES; from += AT_ONCE)
		import_leases(node, socket, from);
	assert_int_equal(model_lease_count(replica_model(node->replica)), LEASES);
	zmq_close(socket);
	memset(askers, 0, sizeof askers);
	ended = 0;
	admin_set_web(node->admin, on_reply, NULL);
	return 0;
}

static void test_others_are_answered_while_a_list_is_made(void **state)
{
	struct node *node = *state;

	ask_for_leases(node, 0, "");
	ask_for_leases(node, 1, "10.9.3.7");
	assert_int_equal(askers[1].ended, 1);
	assert_int_equal(askers[1].leases, 1);
	wait_for_all(node);
	assert_int_equal(askers[0].status, PXE__ADMIN_STATUS__ADMIN_OK);
	assert_int_equal(askers[0].leases, LEASES);
}

static void test_a_few_selected_hosts_do_not_wait_for_a_backup(void **state)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__ListQuery query = PXE__LIST_QUERY__INIT;
	char filter[] = "n[01-40]";

	query.kind = PXE__OBJECT_KIND__OBJECT_HOST;
	query.filter = filter;
	request.body_case = PXE__ADMIN_REQUEST__BODY_LIST;
	request.list = &query;
	ask_for_backup(*state, 0);
	ask_as(*state, 1, &request);
	assert_int_equal(askers[1].ended, 1);
	assert_int_equal(askers[1].status, PXE__ADMIN_STATUS__ADMIN_OK);
	wait_for_all(*state);
	assert_int_equal(backup_read_end(&askers[0].backup), 0);
}

static void test_long_answers_come_whole_in_the_order_of_asking(void **state)
{
	struct node *node = *state;

	ask_for_backup(node, 0);
	ask_for_leases(node, 1, "02:00:00:00:17:ff"); /* the last machine */
	ask_for_leases(node, 2, "nobody");
	assert_int_equal(ended, 0);
	wait_for_all(node);
	for (unsigned i = 0; i < 3; i++)
		assert_int_equal(askers[i].ended, i + 1);
	assert_int_equal(backup_read_end(&askers[0].backup), 0);
	assert_int_equal(askers[0].leases, LEASES);
	assert_int_equal(askers[1].leases, 1);
	assert_int_equal(askers[2].status, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND);
}

static void test_who_is_gone_holds_up_nobody(void **state)
{
	struct node *node = *state;

	askers[0].is_gone = true;
	ask_for_leases(node, 0, "");
	ask_for_leases(node, 1, "10.9.2.*");
	wait_for_all(node);
	assert_int_equal(askers[0].status, PXE__ADMIN_STATUS__ADMIN_REFUSED);
	assert_true(askers[0].leases < LEASES);
	assert_int_equal(askers[1].leases, 254);
}

static void test_a_list_has_the_leases_of_its_beginning(void **state)
{
	struct node *node = *state;
	void *socket = dial_ipc(node);

	ask_for_leases(node, 0, "");
	uv_timer_cb go_on = hold_lane(node);
	import_leases(node, socket, LEASES);
	assert_int_equal(model_lease_count(replica_model(node->replica)), LEASES + AT_ONCE);
	go_on(&node->admin->web_lane);
	wait_for_all(node);
	assert_int_equal(askers[0].leases, LEASES);
	zmq_close(socket);
}

/* Neither changes nor the lists of pxectl wait for them. */
static void test_a_flood_of_lists_leaves_room_for_others(void **state)
{
	struct node *node = *state;
	void *socket = dial_ipc(node);
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__ListQuery query = PXE__LIST_QUERY__INIT;
	char mac[] = "02:00:00:00:00:07";

	for (unsigned i = 0; i < ASKERS; i++)
		ask_for_leases(node, i, "");
	assert_int_equal(askers[ASKERS - 1].status, PXE__ADMIN_STATUS__ADMIN_REFUSED);
	assert_true(node->admin->pending_count <= ADMIN_PENDING_MAX / 4);
	hold_lane(node);
	query.kind = PXE__OBJECT_KIND__OBJECT_LEASE;
	query.name = mac;
	query.consistent = true;
	request.body_case = PXE__ADMIN_REQUEST__BODY_LIST;
	request.list = &query;
	Pxe__AdminReply *reply = ask(node, socket, &request);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_OK);
	assert_int_equal(reply->objects->n_leases, 1);
	pxe__admin_reply__free_unpacked(reply, NULL);
	zmq_close(socket);
}

static void test_nothing_is_made_for_who_has_waited_too_long(void **state)
{
	struct node *node = *state;

	ask_for_leases(node, 0, "");
	ask_for_leases(node, 1, "");
	LIST_FIRST(&node->admin->pending)->since_ms -= ADMIN_PROPOSE_MS + 1;
	wait_for_all(node);
	assert_int_equal(askers[0].leases, LEASES);
	assert_int_equal(askers[1].status, PXE__ADMIN_STATUS__ADMIN_REFUSED);
	assert_int_equal(askers[1].leases, 0);
}

/* What would be left behind, the sanitizer finds. */
static void test_the_node_stops_in_the_middle_of_one(void **state)
{
	struct node *node = *state;

	ask_for_backup(node, 0);
	ask_for_leases(node, 1, "");
	assert_int_equal(node->admin->pending_count, 2);
	assert_int_not_equal(backup_read_end(&askers[0].backup), 0);
}

/* It takes several turns. */
static void test_the_backup_before_a_level_is_whole_though_the_node_stops(void **state)
{
	struct node *node = *state;
	struct backup_reader reader = {.ctx = &askers[0], .on_record = on_record};
	char directory[] = "/tmp/admin-test-XXXXXX", path[128];
	uint8_t data[4096];
	size_t bytes;

	assert_non_null(mkdtemp(directory));
	snprintf(path, sizeof path, "%s/before-level-9.pxb", directory);
	daemon_backup_before_level(&node->loop, node->replica, directory, 9);
	teardown(state);
	FILE *file = fopen(path, "r");
	assert_non_null(file);
	backup_read_begin(&reader);
	while ((bytes = fread(data, 1, sizeof data, file)) > 0)
		assert_int_equal(backup_read(&reader, data, bytes), 0);
	fclose(file);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(rmdir(directory), 0);
	assert_int_equal(backup_read_end(&reader), 0);
	assert_int_equal(askers[0].leases, LEASES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_others_are_answered_while_a_list_is_made, setup_many, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_few_selected_hosts_do_not_wait_for_a_backup, setup_many, teardown),
		cmocka_unit_test_setup_teardown(
			test_long_answers_come_whole_in_the_order_of_asking, setup_many, teardown),
		cmocka_unit_test_setup_teardown(
			test_who_is_gone_holds_up_nobody, setup_many, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_list_has_the_leases_of_its_beginning, setup_many, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_flood_of_lists_leaves_room_for_others, setup_many, teardown),
		cmocka_unit_test_setup_teardown(
			test_nothing_is_made_for_who_has_waited_too_long, setup_many, teardown),
		cmocka_unit_test_setup_teardown(
			test_the_node_stops_in_the_middle_of_one, setup_many, teardown),
		cmocka_unit_test_setup(
			test_the_backup_before_a_level_is_whole_though_the_node_stops, setup_many),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
