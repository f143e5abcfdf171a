/* What the holders of keys get at the door, by their roles and until when. */
#include "tests/unit/node/manage/admin/admin_rig.h"

/* A new key with this role, known as `name`. */
static struct keyfile add_key(struct node *node, char *name, Pxe__KeyRole role, uint64_t expires_ms)
{
	struct keyfile key;
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Operator record = PXE__OPERATOR__INIT;
	void *socket = dial_ipc(node);

	assert_int_equal(keyfile_generate(name, &key), 0);
	record.name = name;
	record.public_key = (ProtobufCBinaryData){32, key.public_key};
	record.role = role;
	record.expires_ms = expires_ms;
	put.precondition = PXE__PRECONDITION__PUT_CREATE;
	put.object_case = PXE__PUT__OBJECT_OPERATOR_KEY;
	put.operator_key = &record;
	put_object(node, socket, &put);
	zmq_close(socket);
	return key;
}

/* The reply's status; `say` must be in its text. */
static void expect(Pxe__AdminReply *reply, Pxe__AdminStatus status, const char *say)
{
	assert_int_equal(reply->status, status);
	if (strstr(reply->message, say) == NULL)
		fail_msg("'%s' is not in '%s'", say, reply->message);
	pxe__admin_reply__free_unpacked(reply, NULL);
}

static void test_a_viewer_looks_and_changes_nothing(void **state)
{
	struct node *node = *state;
	char name[] = "vera", all[] = "";
	struct keyfile key = add_key(node, name, PXE__KEY_ROLE__KEY_VIEWER, 0);
	void *socket = dial_tcp(node, node->api_address, &key);
	uint8_t id[16] = {1, 1};

	expect(get_status(node, socket), PXE__ADMIN_STATUS__ADMIN_OK, "");
	expect(list_hosts(node, socket, all), PXE__ADMIN_STATUS__ADMIN_OK, "");
	expect(put_host(node, socket, "n01", 1, id), PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED,
		"vera is a viewer, but this request requires an operator");
	expect(make_token(node, socket, id, all), PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED,
		"requires an admin");
	zmq_close(socket);
}

static void test_an_operator_changes_hosts_but_neither_keys_nor_nodes(void **state)
{
	struct node *node = *state;
	char name[] = "otto", own[] = "otto", all[] = "";
	struct keyfile key = add_key(node, name, PXE__KEY_ROLE__KEY_OPERATOR, 0);
	void *socket = dial_tcp(node, node->api_address, &key);
	uint8_t id[16] = {2, 1};
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Operator more = PXE__OPERATOR__INIT;

	expect(put_host(node, socket, "n02", 2, id), PXE__ADMIN_STATUS__ADMIN_OK, "");
	expect(make_token(node, socket, id, all), PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED,
		"otto is an operator, but this request requires an admin");
	more.name = own; /* itself, as an admin */
	more.public_key = (ProtobufCBinaryData){32, key.public_key};
	put.object_case = PXE__PUT__OBJECT_OPERATOR_KEY;
	put.operator_key = &more;
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &put;
	expect(ask_change(node, socket, &command), PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED,
		"requires an admin");
	zmq_close(socket);
}

/* Over a connection that stands, and over a new one. */
static void test_a_key_that_expired_opens_nothing_and_is_told_why(void **state)
{
	struct node *node = *state;
	char name[] = "eve";
	uint64_t end_ms = replica_now_ms(node->replica) + 500;
	struct keyfile key = add_key(node, name, PXE__KEY_ROLE__KEY_ADMIN, end_ms);
	void *socket = dial_tcp(node, node->api_address, &key), *later;

	while (replica_now_ms(node->replica) < end_ms)
		turn(node);
	expect(get_status(node, socket), PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED, "has expired");
	later = dial_tcp(node, node->api_address, &key);
	expect(get_status(node, later), PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED, "has expired");
	zmq_close(later);
	zmq_close(socket);
}

static Pxe__AdminReply *ask_audit(struct node *node, void *socket, char *who)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__AuditQuery query = PXE__AUDIT_QUERY__INIT;

	query.who = who;
	query.limit = 2;
	request.body_case = PXE__ADMIN_REQUEST__BODY_AUDIT;
	request.audit = &query;
	return ask(node, socket, &request);
}

static void test_changes_are_remembered_with_who_asked_for_them(void **state)
{
	struct node *node = *state;
	char name[] = "anna", login[] = "root", pattern[] = "an*", all[] = "";
	struct keyfile key = add_key(node, name, PXE__KEY_ROLE__KEY_OPERATOR, 0);
	void *afar = dial_tcp(node, node->api_address, &key), *local = dial_ipc(node);
	uint8_t first[16] = {3, 1}, second[16] = {3, 2}, refused[16] = {3, 3};

	expect(put_host(node, afar, "n31", 31, first), PXE__ADMIN_STATUS__ADMIN_OK, "");
	expect(put_host(node, afar, "n32", 32, second), PXE__ADMIN_STATUS__ADMIN_OK, "");
	expect(put_host(node, afar, "n32", 32, refused), PXE__ADMIN_STATUS__ADMIN_CONFLICT, "");
	Pxe__AdminReply *reply = ask_audit(node, local, pattern);
	assert_int_equal(reply->body_case, PXE__ADMIN_REPLY__BODY_AUDIT_LIST);
	assert_int_equal(reply->audit_list->n_entries, 2);
	const Pxe__AuditEntry *entry = reply->audit_list->entries[1];
	assert_string_equal(entry->who, "anna");
	assert_string_equal(entry->from, "127.0.0.1");
	assert_string_equal(entry->what, "host n32 added");
	assert_true(entry->revision > reply->audit_list->entries[0]->revision);
	pxe__admin_reply__free_unpacked(reply, NULL);
	/* On the node itself its pxectl says who runs it. */
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__Change change = PXE__CHANGE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Delete removal = PXE__DELETE__INIT;
	char host[] = "n31";
	removal.kind = PXE__OBJECT_KIND__OBJECT_HOST;
	removal.name = host;
	command.op_case = PXE__COMMAND__OP_REMOVE;
	command.remove = &removal;
	change.command = &command;
	request.request_id = (ProtobufCBinaryData){16, refused};
	refused[2] = 1;
	request.user = login;
	request.body_case = PXE__ADMIN_REQUEST__BODY_CHANGE;
	request.change = &change;
	expect(ask(node, local, &request), PXE__ADMIN_STATUS__ADMIN_OK, "");
	reply = ask_audit(node, local, all);
	entry = reply->audit_list->entries[1];
	assert_string_equal(entry->who, "root");
	assert_string_equal(entry->from, "pxe1");
	assert_string_equal(entry->what, "host n31 removed");
	pxe__admin_reply__free_unpacked(reply, NULL);
	zmq_close(afar);
	zmq_close(local);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_viewer_looks_and_changes_nothing),
		cmocka_unit_test(test_an_operator_changes_hosts_but_neither_keys_nor_nodes),
		cmocka_unit_test(test_a_key_that_expired_opens_nothing_and_is_told_why),
		cmocka_unit_test(test_changes_are_remembered_with_who_asked_for_them),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
