#include "node/manage/api/server/api_task_link.h"

#include "node/manage/task/task_link.h"
#include "node/manage/task/tasks.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "proto/value/edit_message.h"
#include "store/transport/timer_grid.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#define CALL_MS 90000 /* a plan for thousands of hosts may wait behind long lists */

struct api_task_link {
	struct task_link base;
	struct api_task_link_config config;
	uv_async_t wake;
	uv_timer_t timer;
	unsigned handles; /* that are open */
};

struct task_call {
	const struct api_task_link *link;
	struct api_ask ask;
	atomic_bool is_done;
};

static void on_done(struct api_ask *ask)
{
	struct task_call *call = ask->ctx;
	const struct api_task_link *link = call->link;

	atomic_store(&call->is_done, true); /* another thread may now free the call */
	link->config.on_change(link->config.ctx);
}

static struct task_call *send_request(const struct task_link *link, const uint8_t key[32],
	const char *address, const Pxe__AdminRequest *request)
{
	const ProtobufCBinaryData packed = msg_pack(&request->base);
	struct task_call *call = mem_calloc(1, sizeof *call);

	call->link = (const struct api_task_link *)link;
	call->ask = (struct api_ask){.request = packed.data,
		.request_bytes = packed.len,
		.is_task = true,
		.time_ms = CALL_MS,
		.on_done = on_done,
		.ctx = call,
		.end = API_END_NOT_ASKED};
	memcpy(call->ask.key, key, sizeof call->ask.key);
	snprintf(call->ask.address, sizeof call->ask.address, "%s", address);
	if (packed.len > ADMIN_REQUEST_MAX || !api_desk_ask(call->link->config.desk, &call->ask))
		atomic_store(&call->is_done, true);
	return call;
}

static Pxe__AdminReply *failure_new(Pxe__AdminStatus status, const char *text)
{
	Pxe__AdminReply *reply = edit_new(&pxe__admin_reply__descriptor);

	reply->status = status;
	reply->again = status == PXE__ADMIN_STATUS__ADMIN_REFUSED;
	edit_set_text(&reply->message, text);
	return reply;
}

static Pxe__AdminReply *reply_new(const struct api_ask *ask)
{
	if (ask->request_bytes > ADMIN_REQUEST_MAX)
		return failure_new(PXE__ADMIN_STATUS__ADMIN_INVALID, "the request is too large");
	if (ask->end == API_END_NOT_ASKED)
		return failure_new(PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"this node is busy with other requests; run it again in a moment");
	Pxe__AdminReply *reply =
		ask->end == API_END_ANSWERED ? api_replies_unpack_last(&ask->replies) : NULL;

	return reply != NULL
		       ? reply
		       : failure_new(PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME,
				 "the node has not answered, so it is unknown whether the change was applied");
}

static Pxe__AdminReply *receive_reply(struct task_call *call)
{
	if (!atomic_load(&call->is_done))
		return NULL;
	Pxe__AdminReply *reply = reply_new(&call->ask);

	api_ask_fini(&call->ask);
	free(call);
	return reply;
}

/* ---- claims */

/* tasks_sync() runs on the event loop, often while a claim waits for its commit. */

#define WAITING_MS 10
#define IDLE_MS    500

static void on_timer(uv_timer_t *timer)
{
	struct api_task_link *link = timer->data;
	const struct api_task_link_config *config = &link->config;
	bool has_changed = false;
	bool is_waiting = tasks_sync(config->tasks, config->replica, config->self, &has_changed);

	if (has_changed)
		config->on_change(config->ctx);
	timer_grid_start(timer, on_timer, is_waiting ? WAITING_MS : IDLE_MS);
}

static void on_wake(uv_async_t *wake)
{
	struct api_task_link *link = wake->data;

	on_timer(&link->timer);
}

static void wake_loop(void *ctx)
{
	struct api_task_link *link = ctx;

	uv_async_send(&link->wake);
}

struct api_task_link *api_task_link_open(const struct api_task_link_config *config)
{
	struct api_task_link *link = mem_calloc(1, sizeof *link);

	if (uv_async_init(config->loop, &link->wake, on_wake) != 0)
		abort();
	uv_timer_init(config->loop, &link->timer);
	link->base = (struct task_link){send_request, receive_reply};
	link->config = *config;
	link->handles = 2;
	link->wake.data = link->timer.data = link;
	tasks_set_link(config->tasks, &link->base, wake_loop, link);
	uv_timer_start(&link->timer, on_timer, IDLE_MS, 0);
	return link;
}

static void on_closed(uv_handle_t *handle)
{
	struct api_task_link *link = handle->data;

	if (--link->handles == 0)
		free(link);
}

void api_task_link_close(struct api_task_link *link)
{
	uv_close((uv_handle_t *)&link->wake, on_closed);
	uv_close((uv_handle_t *)&link->timer, on_closed);
}
