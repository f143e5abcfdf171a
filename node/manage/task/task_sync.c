#include "node/manage/task/task_sync.h"

#include "proto/base/mem.h"
#include "store/transport/timer_grid.h"

#include <stdlib.h>

#define WAITING_MS 10
#define IDLE_MS    500

struct task_sync {
	struct task_sync_config config;
	uv_async_t wake;
	uv_timer_t timer;
	unsigned handles; /* that are open */
};

static void on_timer(uv_timer_t *timer)
{
	struct task_sync *sync = timer->data;
	const struct task_sync_config *config = &sync->config;
	bool has_changed = false;
	bool is_waiting = tasks_sync(config->tasks, config->replica, config->self, &has_changed);

	if (has_changed)
		config->on_change(config->ctx);
	timer_grid_start(timer, on_timer, is_waiting ? WAITING_MS : IDLE_MS);
}

static void on_wake(uv_async_t *wake)
{
	struct task_sync *sync = wake->data;

	on_timer(&sync->timer);
}

static void wake_loop(void *ctx)
{
	struct task_sync *sync = ctx;

	uv_async_send(&sync->wake);
}

struct task_sync *task_sync_open(const struct task_sync_config *config)
{
	struct task_sync *sync = mem_calloc(1, sizeof *sync);

	if (uv_async_init(config->loop, &sync->wake, on_wake) != 0)
		abort();
	uv_timer_init(config->loop, &sync->timer);
	sync->config = *config;
	sync->handles = 2;
	sync->wake.data = sync->timer.data = sync;
	tasks_set_wake(config->tasks, wake_loop, sync);
	uv_timer_start(&sync->timer, on_timer, IDLE_MS, 0);
	return sync;
}

static void on_closed(uv_handle_t *handle)
{
	struct task_sync *sync = handle->data;

	if (--sync->handles == 0)
		free(sync);
}

void task_sync_close(struct task_sync *sync)
{
	uv_close((uv_handle_t *)&sync->wake, on_closed);
	uv_close((uv_handle_t *)&sync->timer, on_closed);
}
