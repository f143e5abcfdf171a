/* Leases are given to a node that is played by a thread: one that is busy, one that refuses some,
 * and one that somebody does not wait for. */
#include "ctl/lease/lease_send.h"

#include "ctl/client/client.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/rule_level.h"

#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <zmq.h>

#include <cmocka.h>

#define NOW_S 1000000000u

struct node {
	void *zmq, *door;
	char directory[64], path[96];
	pthread_t thread;
	volatile bool stop;
	unsigned busy;               /* changes that it refuses for the moment */
	unsigned break_off;          /* somebody presses Ctrl-C at this change; 0: never */
	unsigned changes;            /* so many came */
	unsigned judged;             /* leases */
	Pxe__LeaseRefused **refused; /* what it answers to lease_judge */
	size_t n_refused;
};

static void fill_list(Pxe__ObjectList *list)
{
	static uint8_t network[4] = {10, 0, 0, 0};
	static char name[] = "lab";
	static Pxe__Subnet subnet;
	static Pxe__Subnet *subnets[] = {&subnet};

	pxe__subnet__init(&subnet);
	subnet.name = name;
	subnet.network_ip = (ProtobufCBinaryData){sizeof network, network};
	subnet.prefix_len = 24;
	list->subnets = subnets;
	list->n_subnets = 1;
}

static void answer(struct node *node, zmq_msg_t *identity, const Pxe__AdminRequest *request)
{
	static char busy[] = "this node is busy with other changes";
	Pxe__Refusal refusal = PXE__REFUSAL__INIT;
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	Pxe__ChangeDone done = PXE__CHANGE_DONE__INIT;
	Pxe__ObjectList list = PXE__OBJECT_LIST__INIT;
	uint8_t data[2048];

	reply.sequence = request->sequence;
	reply.level = STATE_LEVEL_MIN;
	reply.body_case = PXE__ADMIN_REPLY__BODY_DONE;
	reply.done = &done;
	if (request->body_case == PXE__ADMIN_REQUEST__BODY_LIST) {
		fill_list(&list);
		reply.body_case = PXE__ADMIN_REPLY__BODY_OBJECTS;
		reply.objects = &list;
	} else if (request->body_case == PXE__ADMIN_REQUEST__BODY_LEASE_JUDGE) {
		node->judged += (unsigned)request->lease_judge->n_leases;
		done.refused = node->refused;
		done.n_refused = node->n_refused;
		done.known = 1;
	} else if (++node->changes <= node->busy) {
		reply.body_case = PXE__ADMIN_REPLY__BODY__NOT_SET;
		reply.status = PXE__ADMIN_STATUS__ADMIN_REFUSED;
		reply.message = busy;
		refusal.cause = PXE__REFUSAL_CAUSE__REFUSAL_BUSY;
		reply.refusal = &refusal;
	} else if (node->changes == node->break_off) {
		kill(getpid(), SIGINT);
		return;
	}
	assert_true(pxe__admin_reply__get_packed_size(&reply) <= sizeof data);
	zmq_msg_send(identity, node->door, ZMQ_SNDMORE);
	zmq_send(node->door, data, pxe__admin_reply__pack(&reply, data), 0);
}

static void *play(void *ctx)
{
	struct node *node = ctx;

	while (!node->stop) {
		zmq_pollitem_t item = {.socket = node->door, .events = ZMQ_POLLIN};
		zmq_msg_t identity, body;

		zmq_poll(&item, 1, 20);
		zmq_msg_init(&identity);
		zmq_msg_init(&body);
		if (zmq_msg_recv(&identity, node->door, ZMQ_DONTWAIT) >= 0 &&
			zmq_msg_recv(&body, node->door, ZMQ_DONTWAIT) >= 0) {
			Pxe__AdminRequest *request = pxe__admin_request__unpack(
				NULL, zmq_msg_size(&body), zmq_msg_data(&body));
			assert_non_null(request);
			answer(node, &identity, request);
			pxe__admin_request__free_unpacked(request, NULL);
		}
		zmq_msg_close(&identity);
		zmq_msg_close(&body);
	}
	return NULL;
}

static void open_node(struct node *node)
{
	char endpoint[128];
	int zero = 0;

	strcpy(node->directory, "/tmp/lease-send-test-XXXXXX");
	assert_non_null(mkdtemp(node->directory));
	snprintf(node->path, sizeof node->path, "%s/api.sock", node->directory);
	snprintf(endpoint, sizeof endpoint, "ipc://%s", node->path);
	node->zmq = zmq_ctx_new();
	node->door = zmq_socket(node->zmq, ZMQ_ROUTER);
	zmq_setsockopt(node->door, ZMQ_LINGER, &zero, sizeof zero);
	assert_int_equal(zmq_bind(node->door, endpoint), 0);
	assert_int_equal(pthread_create(&node->thread, NULL, play, node), 0);
}

static void close_node(struct node *node)
{
	node->stop = true;
	pthread_join(node->thread, NULL);
	zmq_close(node->door);
	zmq_ctx_term(node->zmq);
	unlink(node->path);
	assert_int_equal(rmdir(node->directory), 0);
}

/* Leases of 10.0.0.1 and so on, but for the last one: 10.9.9.9. What is told is in *ret_told. */
static int send_leases(struct node *node, unsigned count, bool is_trial,
	struct lease_sent *ret_sent, char **ret_told)
{
	struct ctl ctl = {.directory = "/nonexistent", .socket = node->path};
	struct import *im = import_new();
	struct lease_list list;
	char *text = NULL;
	size_t bytes, told_bytes;
	FILE *file = open_memstream(&text, &bytes);

	for (unsigned i = 1; i < count; i++)
		fprintf(file, "%u 52:54:00:00:%02x:%02x 10.0.%u.%u * *\n", NOW_S + 3600, i / 256,
			i % 256, i / 256, i % 256);
	fprintf(file, "%u 52:54:00:01:00:00 10.9.9.9 * *\n", NOW_S + 3600);
	fclose(file);
	lease_import_dnsmasq(im, "leases", text, &list);
	assert_int_equal(list.count, count);
	ctl.out = ctl.err = open_memstream(ret_told, &told_bytes);
	int result = lease_send(&ctl, im, &list, NOW_S, is_trial, ret_sent);
	client_close(ctl.client);
	fclose(ctl.err);
	free(list.entry);
	import_free(im);
	free(text);
	return result;
}

static void test_a_busy_node_is_asked_again(void **state)
{
	(void)state;
	struct node node = {.busy = 5};
	struct lease_sent sent;
	char *told;
	open_node(&node);
	assert_int_equal(send_leases(&node, 20, false, &sent, &told), CTL_OK);
	assert_int_equal(sent.taken, 20);
	assert_int_equal(sent.refused, 0);
	assert_int_equal(sent.left, 0);
	assert_null(strstr(told, "busy"));
	free(told);
	close_node(&node);
}

static void test_a_trial_changes_nothing_and_says_what_would_be_refused(void **state)
{
	(void)state;
	char no_subnet[] = "the address is in no subnet", in_use[] = "another client's here";
	Pxe__LeaseRefused last = PXE__LEASE_REFUSED__INIT, first = PXE__LEASE_REFUSED__INIT;
	Pxe__LeaseRefused *refused[] = {&first, &last};
	struct node node = {.refused = refused, .n_refused = 2};
	struct lease_sent sent;
	char *told;
	first.why = in_use;
	first.verdict = PXE__VERDICT__VERDICT_IN_USE;
	last.index = 4;
	last.why = no_subnet;
	last.verdict = PXE__VERDICT__VERDICT_NO_SUBNET;
	open_node(&node);
	assert_int_equal(send_leases(&node, 5, true, &sent, &told), CTL_OK);
	assert_int_equal(node.changes, 0);
	assert_int_equal(node.judged, 5);
	assert_int_equal(sent.taken, 2);
	assert_int_equal(sent.known, 1);
	assert_int_equal(sent.refused, 2);
	assert_int_equal(sent.no_subnet, 1);
	assert_int_equal(sent.in_use, 1);
	assert_non_null(strstr(told, "leases:1: 10.0.0.1: another client's here"));
	assert_non_null(strstr(told, "leases:5: 10.9.9.9: the address is in no subnet"));
	free(told);
	close_node(&node);
}

static void test_who_breaks_it_off_is_told_what_is_left(void **state)
{
	(void)state;
	struct node node = {.break_off = 2};
	struct timespec at_once = {0, 0};
	struct lease_sent sent;
	sigset_t before, interrupt;
	char *told;
	ctl_hold_signals(&before); /* the thread inherits it */
	open_node(&node);
	assert_int_equal(send_leases(&node, 3 * RULE_IMPORT_MAX, false, &sent, &told), CTL_OK);
	assert_true(sent.left > 0);
	assert_int_equal(sent.taken + sent.left, 3 * RULE_IMPORT_MAX);
	sigemptyset(&interrupt);
	sigaddset(&interrupt, SIGINT);
	assert_int_equal(sigtimedwait(&interrupt, NULL, &at_once), SIGINT);
	sigprocmask(SIG_SETMASK, &before, NULL);
	free(told);
	close_node(&node);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_busy_node_is_asked_again),
		cmocka_unit_test(test_a_trial_changes_nothing_and_says_what_would_be_refused),
		cmocka_unit_test(test_who_breaks_it_off_is_told_what_is_left),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
