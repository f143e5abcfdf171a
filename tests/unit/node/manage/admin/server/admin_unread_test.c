/* Clients that ask and do not read: what that may cost the node, and that nobody else pays for it. */
#include "node/manage/admin/server/admin_impl.h"
#include "tests/unit/node/manage/admin/admin_rig.h"

#define UNREAD_MAX   (1u << 20)
#define PROFILES     24
#define SCRIPT_BYTES 7000
#define REQUESTS     100

static int setup_small(void **state)
{
	struct node *node;
	char error[256];
	struct admin_config config = {.self = 1, .unread_max = UNREAD_MAX};

	if (setup(state) != 0)
		return -1;
	node = *state;
	admin_close(node->admin);
	turn(node);
	/* ZeroMQ gives back what it listened on when it comes to it. */
	snprintf(node->socket_path, sizeof node->socket_path, "%s/small.sock", node->directory);
	snprintf(node->api_address, sizeof node->api_address, "127.0.0.1:%d", free_port());
	config.loop = &node->loop;
	config.zmq_context = node->zmq;
	config.zap = node->zap;
	config.replica = node->replica;
	config.events = node->events;
	config.socket_path = node->socket_path;
	config.api_address = node->api_address;
	memcpy(config.api_key.public_key, node->api.public_key, 32);
	memcpy(config.api_key.secret_key, node->api.secret_key, 32);
	return admin_open(&config, &node->admin, error, sizeof error);
}

/* So that a list of profiles is large. */
static void add_profiles(struct node *node)
{
	void *socket = dial_ipc(node);
	char script[SCRIPT_BYTES + 1], name[16];

	memset(script, '#', SCRIPT_BYTES);
	memcpy(script, "#!ipxe\n", 7);
	script[SCRIPT_BYTES] = '\0';
	for (unsigned i = 0; i < PROFILES; i++) {
		Pxe__Put put = PXE__PUT__INIT;
		Pxe__Profile profile = PXE__PROFILE__INIT;
		snprintf(name, sizeof name, "p%u", i);
		profile.name = name;
		profile.script = script;
		put.object_case = PXE__PUT__OBJECT_PROFILE;
		put.profile = &profile;
		put_object(node, socket, &put);
	}
	zmq_close(socket);
}

static void ask_for_profiles(struct node *node, void *socket)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__ListQuery query = PXE__LIST_QUERY__INIT;

	query.kind = PXE__OBJECT_KIND__OBJECT_PROFILE;
	request.body_case = PXE__ADMIN_REQUEST__BODY_LIST;
	request.list = &query;
	send_request(node, socket, &request);
}

/* A client that takes next to nothing off the wire by itself. */
static void *dial_idle(struct node *node)
{
	void *socket = zmq_socket(node->zmq, ZMQ_DEALER);
	char endpoint[128];
	int one = 1, linger = 0;

	zmq_setsockopt(socket, ZMQ_RCVHWM, &one, sizeof one);
	zmq_setsockopt(socket, ZMQ_LINGER, &linger, sizeof linger);
	snprintf(endpoint, sizeof endpoint, "ipc://%s", node->socket_path);
	assert_int_equal(zmq_connect(socket, endpoint), 0);
	return socket;
}

static uint64_t requests_seen(const struct node *node)
{
	struct admin_stats stats;

	stats = node->admin->stats;
	return stats.requests;
}

static void test_who_reads_nothing_gets_no_more(void **state)
{
	struct node *node = *state;
	void *idle[2], *other = dial_tcp(node, node->api_address, &node->own);
	unsigned whole = 0, refused = 0;
	uint64_t before;
	Pxe__AdminReply *reply;
	uint8_t *data;
	size_t bytes;

	add_profiles(node);
	before = requests_seen(node);
	/* two connections have no more than one */
	for (unsigned i = 0; i < 2; i++)
		idle[i] = dial_idle(node);
	for (unsigned i = 0; i < REQUESTS; i++)
		ask_for_profiles(node, idle[i % 2]);
	for (unsigned i = 0; requests_seen(node) < before + REQUESTS && i < WAIT_MS; i++)
		turn(node);
	assert_int_equal(requests_seen(node), before + REQUESTS);

	ask_for_profiles(node, other);
	reply = read_reply(node, other);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_OK);
	assert_int_equal(reply->objects->n_profiles, PROFILES);
	pxe__admin_reply__free_unpacked(reply, NULL);

	for (unsigned i = 0; i < 2; i++) {
		while ((data = receive(node, idle[i], 500, &bytes)) != NULL) {
			reply = pxe__admin_reply__unpack(NULL, bytes, data);
			assert_non_null(reply);
			whole += reply->status == PXE__ADMIN_STATUS__ADMIN_OK;
			refused += reply->status == PXE__ADMIN_STATUS__ADMIN_REFUSED;
			assert_true(reply->status == PXE__ADMIN_STATUS__ADMIN_OK ||
				    strstr(reply->message, "still unread") != NULL);
			pxe__admin_reply__free_unpacked(reply, NULL);
			free(data);
		}
	}
	/* all was read: it is served again */
	ask_for_profiles(node, idle[0]);
	reply = read_reply(node, idle[0]);
	zmq_close(idle[0]);
	zmq_close(idle[1]);
	zmq_close(other);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_OK);
	pxe__admin_reply__free_unpacked(reply, NULL);
	assert_int_equal(whole + refused, REQUESTS);
	assert_true(refused > REQUESTS / 2);
	assert_true(whole >= UNREAD_MAX / (PROFILES * (SCRIPT_BYTES + 100)));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_who_reads_nothing_gets_no_more, setup_small, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
