/* The node processes of replica_soak_test.c, and the messages that control them. */
#ifndef TESTS_UNIT_SOAK_WORKER_H
#define TESTS_UNIT_SOAK_WORKER_H

#include "tests/unit/store/replica/support/cluster.h"
#include "tests/unit/store/replica/support/holdings.h"

#include <errno.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define CLIENTS     150
#define FIRST_IP    0xac100001u /* 172.16.0.1 */
#define ADDRESSES   110         /* fewer than clients: they fight for them */
#define LEASE_S     4
#define PATIENCE_MS 2500  /* after which a client gives up on an answer */
#define MARGIN_MS   300   /* a renewal that is sent later than this before the end may be refused */
#define CALM_MS     8000  /* at the end, without faults */
#define USER_ID     64000 /* of node 0; node i has USER_ID + i */

enum order_kind { ORDER_OFFER = 1, ORDER_BIND, ORDER_RELEASE, ORDER_STATE, ORDER_DUMP, ORDER_EXIT };

struct order {
	enum order_kind kind;
	uint32_t client, serial, ip;
};

struct answer {
	enum order_kind kind; /* of the order */
	uint32_t client, serial, ip;
	/* OFFER, BIND: granted; refused with an outcome of the model; DUMP: no more follow. */
	bool ok, last;
	bool refused;
	int32_t left_ms; /* of the lease */
	/* STATE */
	bool settled;
	uint64_t applied;
	uint8_t digest[32];
	unsigned alarms;
};

/* ---- a node's process */

struct worker {
	struct cluster_node node;
	uv_loop_t loop;
	uv_poll_t control;
	int fd;
};

struct task {
	struct worker *worker;
	struct order order;
};

static inline void client_identity(uint32_t number, uint8_t ret_client[7])
{
	const uint8_t client[7] = {1, 6, 0, 0, 0, (uint8_t)(number >> 8), (uint8_t)number};

	memcpy(ret_client, client, sizeof client);
}

static inline void worker_tell(struct worker *w, const struct answer *answer)
{
	struct pollfd room = {.fd = w->fd, .events = POLLOUT};

	while (send(w->fd, answer, sizeof *answer, MSG_NOSIGNAL) < 0) {
		if (errno != EAGAIN && errno != EINTR)
			_exit(0); /* the parent is gone */
		(void)poll(&room, 1, -1);
	}
}

static inline void worker_on_done(
	void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct task *task = ctx;
	struct worker *w = task->worker;
	struct answer answer = {.kind = task->order.kind,
		.client = task->order.client,
		.serial = task->order.serial};

	if (outcome == REPLICA_APPLIED) { /* else nobody knows, and nobody is told */
		answer.ok = result->verdict == PXE__VERDICT__VERDICT_OK;
		answer.refused = !answer.ok;
		answer.ip = ip_v4(result->lease.ip);
		answer.left_ms = (int32_t)((int64_t)result->lease.expires_ms -
					   (int64_t)replica_now_ms(w->node.replica));
		worker_tell(w, &answer);
	}
	free(task);
}

static inline void worker_propose(struct worker *w, const struct order *order)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;
	Pxe__Offer offer = PXE__OFFER__INIT;
	Pxe__Bind bind = PXE__BIND__INIT;
	Pxe__Release release = PXE__RELEASE__INIT;
	struct answer no = {.kind = order->kind, .client = order->client, .serial = order->serial};
	struct task *task = malloc(sizeof *task);
	uint8_t client[7], ip[4];

	for (unsigned i = 0; i < 4; i++)
		ip[i] = (uint8_t)(order->ip >> (24 - 8 * i));
	client_identity(order->client, client);
	who.client = (ProtobufCBinaryData){.data = client, .len = sizeof client};
	who.mac = (ProtobufCBinaryData){.data = client + 1, .len = 6};
	offer.who = bind.who = &who;
	offer.subnet = bind.subnet = (char *)(uintptr_t) "soak";
	bind.ip = release.ip = (ProtobufCBinaryData){.data = ip, .len = 4};
	release.client = who.client;
	release.as_of_ms = model_stamp_ms(replica_model(w->node.replica));
	command.op_case = order->kind == ORDER_OFFER  ? PXE__COMMAND__OP_OFFER
			  : order->kind == ORDER_BIND ? PXE__COMMAND__OP_BIND
						      : PXE__COMMAND__OP_RELEASE;
	if (order->kind == ORDER_OFFER)
		command.offer = &offer;
	else if (order->kind == ORDER_BIND)
		command.bind = &bind;
	else
		command.release = &release;
	if (!task)
		_exit(4);
	*task = (struct task){.worker = w, .order = *order};
	if (replica_propose(w->node.replica, &command, PATIENCE_MS, worker_on_done, task) !=
		REPLICA_APPLIED) { /* at once: no quorum, or too busy */
		worker_tell(w, &no);
		free(task);
	}
}

static inline bool worker_on_lease(void *ctx, const void *object)
{
	struct worker *w = ctx;
	const Pxe__Lease *lease = object;
	struct answer answer = {.kind = ORDER_DUMP};

	if (lease->ip.len != 4 || lease->client.len != 7 ||
		lease->state != PXE__LEASE_STATE__LEASE_BOUND)
		return true;
	for (unsigned i = 0; i < 4; i++)
		answer.ip = answer.ip << 8 | lease->ip.data[i];
	answer.client = (uint32_t)lease->client.data[5] << 8 | lease->client.data[6];
	answer.left_ms =
		(int32_t)((int64_t)lease->expires_ms - (int64_t)replica_now_ms(w->node.replica));
	worker_tell(w, &answer);
	return true;
}

static inline void worker_tell_state(struct worker *w)
{
	struct answer answer = {.kind = ORDER_STATE};
	struct replica_view view;

	replica_get_view(w->node.replica, &view);
	answer.settled = view.has_quorum && view.applied == view.last && view.commit == view.last;
	answer.applied = view.applied;
	answer.alarms = w->node.alarms;
	model_digest(replica_model(w->node.replica), answer.digest);
	worker_tell(w, &answer);
}

static inline void worker_on_order(uv_poll_t *poll, int status, int events)
{
	struct worker *w = poll->data;
	struct answer end = {.kind = ORDER_DUMP, .last = true};
	struct order order;

	(void)events;
	ssize_t got = recv(w->fd, &order, sizeof order, 0);
	if (got < 0 && errno == EAGAIN)
		return;
	if (status != 0 || got != sizeof order)
		_exit(0); /* the parent is gone */
	switch (order.kind) {
	case ORDER_OFFER:
	case ORDER_BIND:
	case ORDER_RELEASE: worker_propose(w, &order); break;
	case ORDER_STATE: worker_tell_state(w); break;
	case ORDER_DUMP:
		model_each(replica_model(w->node.replica), PXE__OBJECT_KIND__OBJECT_LEASE,
			worker_on_lease, w);
		worker_tell(w, &end);
		break;
	case ORDER_EXIT: node_stop(&w->node); _exit(0);
	}
}

static inline void worker_run(const struct cluster_node *self, int fd, bool own_user)
{
	static struct worker worker;

	if (own_user && setuid(USER_ID + (uid_t)self->id))
		_exit(7);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	worker.node = *self;
	worker.fd = fd;
	if (uv_loop_init(&worker.loop))
		_exit(8);
	node_start(&worker.node, &worker.loop, NULL);
	uv_poll_init(&worker.loop, &worker.control, fd);
	worker.control.data = &worker;
	uv_poll_start(&worker.control, UV_READABLE, worker_on_order);
	uv_run(&worker.loop, UV_RUN_DEFAULT);
	_exit(6);
}

#endif
