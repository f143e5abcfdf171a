/* store/replica/replica_loop.c: a replica on a libuv loop: the only file that uses it. Edge file.
 *
 * A timer gives the ticks; a prepare handle ends the turn, after all callbacks and before the loop
 * sleeps. What is queued after that (by a later prepare handle, say) starts an idle handle, so that
 * the loop does not sleep on it.
 */
#include "store/replica/replica_impl.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <stdlib.h>

struct replica_loop {
	const struct replica_turn *turn;
	void *ctx;
	uv_loop_t *loop;
	uv_timer_t timer, soon;
	uv_prepare_t prepare;
	uv_idle_t idle;
};

struct loop_work {
	uv_work_t request;
	void (*work)(void *ctx);
	void (*after)(void *ctx);
	void *ctx;
};

static void loop_on_timer(uv_timer_t *timer)
{
	struct replica_loop *loop = timer->data;
	timer_grid_align(timer, loop_on_timer);
	loop->turn->tick(loop->ctx);
}

static void loop_on_prepare(uv_prepare_t *prepare)
{
	struct replica_loop *loop = prepare->data;
	uv_idle_stop(&loop->idle);
	loop->turn->end(loop->ctx);
}

static void loop_on_idle(uv_idle_t *idle)
{
	(void)idle;
}

struct replica_loop *replica_loop_open(uv_loop_t *uv, const struct replica_turn *turn, void *ctx)
{
	struct replica_loop *loop = mem_calloc(1, sizeof *loop);
	loop->turn = turn;
	loop->ctx = ctx;
	loop->loop = uv;
	/* None of these can fail (libuv 1.44: they only fill in the structure). */
	uv_timer_init(uv, &loop->timer);
	uv_timer_init(uv, &loop->soon);
	uv_prepare_init(uv, &loop->prepare);
	uv_idle_init(uv, &loop->idle);
	loop->timer.data = loop->soon.data = loop->prepare.data = loop->idle.data = loop;
	return loop;
}

void replica_loop_start(struct replica_loop *loop)
{
	if (loop == NULL)
		return;
	uv_timer_start(&loop->timer, loop_on_timer, REPLICA_TICK_MS, REPLICA_TICK_MS);
	uv_prepare_start(&loop->prepare, loop_on_prepare);
	replica_loop_wake(loop);
}

void replica_loop_pace(struct replica_loop *loop, unsigned tick_ms)
{
	if (tick_ms < uv_timer_get_repeat(&loop->timer))
		timer_grid_start(&loop->timer, loop_on_timer, tick_ms);
	else /* the next tick is never postponed */
		uv_timer_set_repeat(&loop->timer, tick_ms);
}

void replica_loop_wake(struct replica_loop *loop)
{
	if (loop != NULL && uv_is_active((uv_handle_t *)&loop->prepare) &&
		!uv_is_active((uv_handle_t *)&loop->idle))
		uv_idle_start(&loop->idle, loop_on_idle);
}

static void loop_on_soon(uv_timer_t *timer)
{
	(void)timer; /* the turn's end does the rest */
}

void replica_loop_soon(struct replica_loop *loop)
{
	if (loop != NULL && !uv_is_active((uv_handle_t *)&loop->soon))
		uv_timer_start(&loop->soon, loop_on_soon, 1, 0);
}

void replica_loop_close(struct replica_loop *loop)
{
	if (loop == NULL)
		return;
	handles_close(free, loop, &loop->timer, &loop->soon, &loop->prepare, &loop->idle, NULL);
}

static void loop_on_work(uv_work_t *request)
{
	struct loop_work *work = (struct loop_work *)request->data;
	work->work(work->ctx);
}

static void loop_on_worked(uv_work_t *request, int status)
{
	struct loop_work *work = (struct loop_work *)request->data;
	(void)status;
	work->after(work->ctx);
	free(work);
}

void replica_loop_work(
	struct replica_loop *loop, void (*work)(void *ctx), void (*after)(void *ctx), void *ctx)
{
	if (loop == NULL) {
		work(ctx);
		after(ctx);
		return;
	}
	struct loop_work *item = mem_calloc(1, sizeof *item);
	*item = (struct loop_work){.work = work, .after = after, .ctx = ctx};
	item->request.data = item;
	(void)uv_queue_work(loop->loop, &item->request, loop_on_work, loop_on_worked);
}
