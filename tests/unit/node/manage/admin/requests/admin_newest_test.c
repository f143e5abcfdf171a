/* A node that lags behind, and who asks it for what another one has just confirmed. */
#include "tests/unit/store/replica/support/cluster.h"

#include "node/manage/admin/server/admin_impl.h"
#include "proto/msg/admin.pb-c.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>

#include <cmocka.h>

#define NOTHING_COMES_MS 700 /* more than three ticks of the server */

/* ---- a node's clock that can stand still: it does not notice how long it hears nobody */

static struct {
	uint64_t stands_at_ms, lost_ms; /* stands_at_ms 0: it runs */
} slow;

static uint64_t system_ms(void)
{
	const struct replica_env *env = replica_env_system();

	return env->now_boot_ms(env->ctx);
}

static uint64_t slow_boot_ms(void *ctx)
{
	(void)ctx;
	return slow.stands_at_ms != 0 ? slow.stands_at_ms : system_ms() - slow.lost_ms;
}

static void stop_clock(void)
{
	slow.stands_at_ms = slow_boot_ms(NULL);
}

static void go_on(void)
{
	slow.lost_ms = system_ms() - slow.stands_at_ms;
	slow.stands_at_ms = 0;
}

/* ---- its admin server, and a client */

struct rig {
	struct cluster cluster;
	struct cluster_node *slow;
	struct replica_env env;
	struct events *events;
	struct admin *admin;
	char socket_path[108];
	void *zmq, *client;
	uint64_t sequence;
};

static uint64_t now_ms(void *ctx)
{
	return replica_now_ms(((struct rig *)ctx)->slow->replica);
}

static void open_admin(struct rig *rig)
{
	struct events_config events = {
		.loop = &rig->cluster.loop, .node = rig->slow->name, .ctx = rig, .now_ms = now_ms};
	struct admin_config config = {.loop = &rig->cluster.loop,
		.zmq_context = rig->slow->zmq_context,
		.replica = rig->slow->replica,
		.self = rig->slow->id,
		.socket_path = rig->socket_path};
	char error[256], endpoint[128];
	int linger = 0;

	rig->events = events_open(&events);
	config.events = rig->events;
	snprintf(rig->socket_path, sizeof rig->socket_path, "%.80s/api.sock", rig->cluster.root);
	assert_int_equal(admin_open(&config, &rig->admin, error, sizeof error), 0);
	snprintf(endpoint, sizeof endpoint, "ipc://%s", rig->socket_path);
	rig->zmq = zmq_ctx_new();
	rig->client = zmq_socket(rig->zmq, ZMQ_DEALER);
	zmq_setsockopt(rig->client, ZMQ_LINGER, &linger, sizeof linger);
	assert_int_equal(zmq_connect(rig->client, endpoint), 0);
}

static void ask_for(struct rig *rig, char *host, bool newest)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__ListQuery query = PXE__LIST_QUERY__INIT;
	uint8_t data[256];

	query.kind = PXE__OBJECT_KIND__OBJECT_HOST;
	query.name = host;
	query.consistent = newest;
	request.sequence = ++rig->sequence;
	request.level = state_level_max();
	request.body_case = PXE__ADMIN_REQUEST__BODY_LIST;
	request.list = &query;
	assert_true(pxe__admin_request__get_packed_size(&request) <= sizeof data);
	assert_true(zmq_send(rig->client, data, pxe__admin_request__pack(&request, data), 0) > 0);
}

/* NULL: none came in time. */
static Pxe__AdminReply *next_reply(struct rig *rig, unsigned limit_ms)
{
	uint64_t end = cluster_now_ms() + limit_ms;
	Pxe__AdminReply *reply = NULL;
	zmq_msg_t message;

	zmq_msg_init(&message);
	while (reply == NULL && cluster_now_ms() < end) {
		cluster_turn_for(&rig->cluster, 5);
		if (zmq_msg_recv(&message, rig->client, ZMQ_DONTWAIT) >= 0)
			reply = pxe__admin_reply__unpack(
				NULL, zmq_msg_size(&message), zmq_msg_data(&message));
	}
	zmq_msg_close(&message);
	return reply;
}

/* By a node that is not cut off; it knows who leads, also when that changes. */
static void add_host(struct rig *rig, char *name)
{
	struct cluster_node *node = &rig->cluster.node[rig->slow == &rig->cluster.node[0] ? 1 : 0];
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Host host = PXE__HOST__INIT;
	uint8_t mac[6] = {0x52, 0x54, 0, 0, 0, 7};
	ProtobufCBinaryData macs[1] = {{6, mac}};

	host.name = name;
	host.mac = macs;
	host.n_mac = 1;
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &put;
	cluster_must(&rig->cluster, node, &command);
}

static bool another_leads(struct cluster *cluster, void *ctx)
{
	const struct rig *rig = ctx;
	struct cluster_node *leader = cluster_leader(cluster);

	if (leader == rig->slow)
		replica_step_down(leader->replica);
	return leader != NULL && leader != rig->slow;
}

static void open_rig(struct rig *rig)
{
	unsigned index = 0;

	cluster_open(&rig->cluster);
	cluster_grow(&rig->cluster, 3);
	cluster_wait_leader(&rig->cluster);
	while (&rig->cluster.node[index] == cluster_leader(&rig->cluster))
		index++;
	rig->slow = &rig->cluster.node[index];
	node_stop(rig->slow);
	rig->env = *replica_env_system();
	rig->env.now_boot_ms = slow_boot_ms;
	rig->slow->env = &rig->env;
	cluster_restart(&rig->cluster, index);
	cluster_wait_leader(&rig->cluster);
	cluster_wait_equal(&rig->cluster);
	open_admin(rig);
	/* On a busy machine it may have been elected by now; the loop turns no more before it is cut
	 * off. */
	cluster_wait(&rig->cluster, another_leads, rig, "another leader");
}

static void close_rig(struct rig *rig)
{
	zmq_close(rig->client);
	zmq_ctx_term(rig->zmq);
	admin_close(rig->admin);
	events_close(rig->events);
	cluster_close(&rig->cluster);
}

static void test_who_asks_for_the_newest_waits_for_a_node_that_lags_behind(void **state)
{
	static struct rig rig;
	char host[] = "n07";
	Pxe__AdminReply *reply;

	(void)state;
	open_rig(&rig);
	stop_clock();
	cluster_isolate(&rig.cluster, rig.slow, true);
	add_host(&rig, host);

	ask_for(&rig, host, false); /* its copy does not have it yet */
	reply = next_reply(&rig, CLUSTER_WAIT_MS);
	assert_non_null(reply);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND);
	pxe__admin_reply__free_unpacked(reply, NULL);
	ask_for(&rig, host, true);
	assert_null(next_reply(&rig, NOTHING_COMES_MS));

	cluster_isolate(&rig.cluster, rig.slow, false);
	go_on();
	reply = next_reply(&rig, CLUSTER_WAIT_MS);
	assert_non_null(reply);
	assert_int_equal(reply->sequence, rig.sequence);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_OK);
	assert_int_equal(reply->objects->n_hosts, 1);
	assert_string_equal(reply->objects->hosts[0]->name, host);
	pxe__admin_reply__free_unpacked(reply, NULL);
	close_rig(&rig);
}

/* A list may be long, and the loop serves machines, too. */
static void test_one_turn_of_the_loop_answers_one_of_those_that_wait(void **state)
{
	static struct rig rig;
	char host[] = "n07";
	const size_t count = 4;
	uint64_t end;

	(void)state;
	open_rig(&rig);
	stop_clock();
	cluster_isolate(&rig.cluster, rig.slow, true);
	add_host(&rig, host);
	for (size_t i = 0; i < count; i++)
		ask_for(&rig, host, true);
	end = cluster_now_ms() + CLUSTER_WAIT_MS;
	while (rig.admin->pending_count < count && cluster_now_ms() < end)
		cluster_turn_for(&rig.cluster, 5);
	assert_int_equal(rig.admin->pending_count, count);

	cluster_isolate(&rig.cluster, rig.slow, false);
	go_on();
	end = cluster_now_ms() + CLUSTER_WAIT_MS;
	while (rig.admin->pending_count > 0 && cluster_now_ms() < end) {
		size_t before = rig.admin->pending_count;
		uv_run(&rig.cluster.loop, UV_RUN_NOWAIT);
		assert_true(before - rig.admin->pending_count <= 1);
	}
	for (size_t i = 1; i <= count; i++) {
		Pxe__AdminReply *reply = next_reply(&rig, CLUSTER_WAIT_MS);
		assert_non_null(reply);
		assert_int_equal(reply->sequence, rig.sequence - count + i);
		assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_OK);
		pxe__admin_reply__free_unpacked(reply, NULL);
	}
	close_rig(&rig);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_who_asks_for_the_newest_waits_for_a_node_that_lags_behind),
		cmocka_unit_test(test_one_turn_of_the_loop_answers_one_of_those_that_wait),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
