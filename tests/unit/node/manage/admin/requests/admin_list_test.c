/* Lists of hosts: a large one takes several turns and is of one moment, and one with a cursor has
 * only the changes. They are asked for as the HTTP API does, whose replies come in the same turn. */
#include "tests/unit/node/manage/admin/admin_rig.h"

#include "node/manage/admin/server/admin_impl.h"
#include "store/model/state/recent.h"
#include "store/model/update/mutate.h"

#include <sodium.h>

#define HOSTS (3 * ADMIN_PIECE_RECORDS)

static struct answer {
	bool has_ended, changes_only;
	Pxe__AdminStatus status;
	size_t hosts, removed;
	char last_host[64], last_removed[64], cursor[64];
} answer;

static bool on_reply(void *ctx, uint64_t number, const void *data, size_t bytes)
{
	Pxe__AdminReply *reply = pxe__admin_reply__unpack(NULL, bytes, data);
	const Pxe__ObjectList *list =
		reply->body_case == PXE__ADMIN_REPLY__BODY_OBJECTS ? reply->objects : NULL;

	(void)ctx;
	(void)number;
	for (size_t i = 0; list != NULL && i < list->n_hosts; i++, answer.hosts++) {
		assert_true(strcmp(answer.last_host, list->hosts[i]->name) < 0);
		snprintf(answer.last_host, sizeof answer.last_host, "%s", list->hosts[i]->name);
	}
	for (size_t i = 0; list != NULL && i < list->n_removed; i++, answer.removed++)
		snprintf(answer.last_removed, sizeof answer.last_removed, "%s", list->removed[i]);
	if (list != NULL) {
		answer.changes_only = list->changes_only;
		snprintf(answer.cursor, sizeof answer.cursor, "%s", list->cursor);
	}
	answer.status = reply->status;
	answer.has_ended = !reply->more;
	pxe__admin_reply__free_unpacked(reply, NULL);
	return true;
}

/* The hosts are written past the log, which would take too long. */
static struct apply writer(struct node *node)
{
	return (struct apply){.model = (struct model *)(uintptr_t)replica_model(node->replica)};
}

static void write_host(struct node *node, unsigned number)
{
	struct apply a = writer(node);
	Pxe__Host host = PXE__HOST__INIT;
	char name[16];

	snprintf(name, sizeof name, "n%05u", number);
	host.name = name;
	mutate_put(&a, RECORD_HOST, msg_copy(&host.base));
}

static void remove_host(struct node *node, unsigned number)
{
	struct apply a = writer(node);
	char name[16];

	mutate_remove(&a, RECORD_HOST, name, (size_t)snprintf(name, sizeof name, "n%05u", number));
}

static int setup_hosts(void **state)
{
	setup(state);
	for (unsigned i = 0; i < HOSTS; i++)
		write_host(*state, i);
	admin_set_web(((struct node *)*state)->admin, on_reply, NULL);
	return 0;
}

struct question {
	const char *name, *after, *cursor;
	uint32_t limit;
};

static char *or_empty(const char *text)
{
	return (char *)(uintptr_t)(text != NULL ? text : "");
}

static void begin(struct node *node, struct question question)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__ListQuery query = PXE__LIST_QUERY__INIT;
	uint8_t data[256];

	query.kind = PXE__OBJECT_KIND__OBJECT_HOST;
	query.name = or_empty(question.name);
	query.after = or_empty(question.after);
	query.cursor = or_empty(question.cursor);
	query.limit = question.limit;
	request.body_case = PXE__ADMIN_REQUEST__BODY_LIST;
	request.list = &query;
	request.level = state_level_max();
	const struct admin_web web = {.key = node->own.public_key,
		.address = "127.0.0.1",
		.data = data,
		.bytes = pxe__admin_request__pack(&request, data)};

	answer = (struct answer){0};
	admin_ask_web(node->admin, &web);
}

static void finish(struct node *node)
{
	for (unsigned i = 0; !answer.has_ended && i < 2 * WAIT_MS; i++)
		turn(node);
	assert_true(answer.has_ended);
}

static struct answer list_since(struct node *node, const char *cursor)
{
	begin(node, (struct question){.cursor = cursor});
	finish(node);
	assert_int_equal(answer.status, PXE__ADMIN_STATUS__ADMIN_OK);
	return answer;
}

static void a_large_list_takes_several_turns_and_is_of_its_beginning(void **state)
{
	struct node *node = *state;

	begin(node, (struct question){0});
	assert_false(answer.has_ended);
	for (unsigned i = 0; i < HOSTS; i += 2) {
		remove_host(node, i + 1);
		write_host(node, i);
	}
	write_host(node, HOSTS);
	finish(node);
	assert_int_equal(answer.hosts, HOSTS);
	assert_string_equal(answer.last_host, "n06143");
}

static void one_host_and_a_page_need_no_search(void **state)
{
	struct node *node = *state;

	begin(node, (struct question){.name = "n06000"});
	assert_true(answer.has_ended);
	assert_int_equal(answer.hosts, 1);
	begin(node, (struct question){.name = "nobody"});
	assert_int_equal(answer.status, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND);
	begin(node, (struct question){.after = "n05000", .limit = 100});
	assert_true(answer.has_ended);
	assert_int_equal(answer.hosts, 100);
	assert_string_equal(answer.last_host, "n05100");
	begin(node, (struct question){.name = "n0*7", .after = "n05", .limit = 3});
	finish(node);
	assert_string_equal(answer.last_host, "n05027");
}

static void a_cursor_gives_only_the_changes(void **state)
{
	struct node *node = *state;
	const struct answer first = list_since(node, "0");

	assert_false(first.changes_only);
	assert_int_equal(first.hosts, HOSTS);
	write_host(node, 7);
	remove_host(node, 8);
	remove_host(node, 9);
	write_host(node, 9);
	const struct answer second = list_since(node, first.cursor);

	assert_true(second.changes_only);
	assert_int_equal(second.hosts, 2);
	assert_int_equal(second.removed, 1);
	assert_string_equal(second.last_removed, "n00008");
	begin(node, (struct question){.cursor = second.cursor});
	assert_true(answer.has_ended && answer.changes_only);
	assert_int_equal(answer.hosts + answer.removed, 0);
	begin(node, (struct question){.cursor = second.cursor, .name = "n*"});
	assert_int_equal(answer.status, PXE__ADMIN_STATUS__ADMIN_INVALID);
}

static void a_cursor_that_is_not_known_gives_the_whole_list(void **state)
{
	struct node *node = *state;
	struct answer before = list_since(node, "0");
	struct model *other = model_new();

	strcat(before.cursor, "0"); /* of another process */
	assert_false(list_since(node, before.cursor).changes_only);
	assert_int_equal(answer.hosts, HOSTS);

	before = answer;
	for (unsigned i = 0; i <= RECENT_REMOVALS_MAX; i++) {
		write_host(node, HOSTS);
		remove_host(node, HOSTS);
	}
	assert_false(list_since(node, before.cursor).changes_only);

	before = answer;
	model_swap(writer(node).model, other); /* as when another node's state is installed */
	model_swap(writer(node).model, other);
	assert_false(list_since(node, before.cursor).changes_only);
	assert_int_equal(answer.hosts, HOSTS);
	model_free(other);
}

/* More profiles are in use than one piece of the check covers, and the last one does not exist. */
static void a_status_waits_for_the_check_of_all_profiles(void **state)
{
	struct node *node = *state;
	struct apply a = writer(node);
	void *socket = dial_ipc(node);
	const unsigned last = 2 * BOOT_CHECK_PIECE_USES;
	bool is_reported = false;

	pxe__admin_reply__free_unpacked(get_status(node, socket), NULL);
	for (unsigned i = 0; i <= last; i++) {
		Pxe__Host host = PXE__HOST__INIT;
		Pxe__Profile profile = PXE__PROFILE__INIT;
		Pxe__Loader loader = PXE__LOADER__INIT, *loaders[] = {&loader};
		char name[16];

		snprintf(name, sizeof name, "p%05u", i);
		host.name = host.profile = profile.name = name;
		loader.arch = or_empty("bios");
		loader.path = or_empty("pxelinux.0");
		profile.next_server_ip = (ProtobufCBinaryData){4, (uint8_t[]){192, 0, 2, 1}};
		profile.loaders = loaders;
		profile.n_loaders = 1;
		mutate_put(&a, RECORD_HOST, msg_copy(&host.base));
		if (i < last)
			mutate_put(&a, RECORD_PROFILE, msg_copy(&profile.base));
	}
	mutate_next_revision(&a);
	Pxe__AdminReply *reply = get_status(node, socket);

	for (size_t i = 0; i < reply->state->n_problems; i++)
		is_reported = is_reported || strstr(reply->state->problems[i]->text,
						     "profile p02048, used by host p02048") != NULL;
	assert_true(is_reported);
	pxe__admin_reply__free_unpacked(reply, NULL);
	zmq_close(socket);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_large_list_takes_several_turns_and_is_of_its_beginning, setup_hosts,
			teardown),
		cmocka_unit_test_setup_teardown(
			one_host_and_a_page_need_no_search, setup_hosts, teardown),
		cmocka_unit_test_setup_teardown(
			a_cursor_gives_only_the_changes, setup_hosts, teardown),
		cmocka_unit_test_setup_teardown(
			a_cursor_that_is_not_known_gives_the_whole_list, setup_hosts, teardown),
		cmocka_unit_test_setup_teardown(
			a_status_waits_for_the_check_of_all_profiles, setup, teardown),
	};
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
