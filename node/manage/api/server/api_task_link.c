#include "node/manage/api/server/api_task_link.h"

#include "proto/base/mem.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <stdlib.h>

/* tasks_sync() runs on the event loop, often while a claim waits for its commit. */
#define WAITING_MS 10
#define IDLE_MS    500

struct api_task_link {
	struct api_task_link_config config;
	uv_async_t wake;
	uv_timer_t timer;
};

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
	link->config = *config;
	link->wake.data = link->timer.data = link;
	tasks_set_wake(config->tasks, wake_loop, link);
	uv_timer_start(&link->timer, on_timer, IDLE_MS, 0);
	return link;
}

void api_task_link_close(struct api_task_link *link)
{
	handles_close(free, link, &link->wake, &link->timer, NULL);
}
