#include "node/manage/api/server/api_desk.h"

#include "proto/base/mem.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <assert.h>
#include <sodium.h>
#include <stdatomic.h>
#include <stdlib.h>

#define DESK_TICK_MS 250

struct api_desk {
	uv_loop_t *loop;
	struct admin *admin;
	uv_async_t wake;
	uv_timer_t timer, again;
	uint64_t rest_until_ms; /* of the loop's time */
	uint64_t number;
	struct api_ask *open; /* asked, not answered yet; of the loop, as all above */
	atomic_size_t bytes;  /* of all replies that are held */
	/* The numbers of paused lists, or 0. Only the loop sets one; the owner of the question clears it. */
	_Atomic uint64_t paused[API_PAUSED_MAX];

	uv_mutex_t lock; /* of the next ones */
	struct api_ask *first, **last;
	bool closed;
	atomic_size_t count; /* with those that are open; of any thread */
};

/* Out of the list of open ones, and back to who asked. */
static void finish(struct api_desk *desk, struct api_ask **at, enum api_end end)
{
	struct api_ask *ask = *at;

	*at = ask->next;
	atomic_fetch_sub(&desk->count, 1);
	ask->end = end;
	ask->on_done(ask);
}

static struct api_ask **find(struct api_desk *desk, uint64_t number)
{
	struct api_ask **at = &desk->open;

	while (*at != NULL && (*at)->number != number)
		at = &(*at)->next;
	return at;
}

/* A small answer always has room: it may tell of a change that was made. */
static bool has_room(struct api_desk *desk, size_t held, size_t bytes)
{
	return held + bytes <= API_SMALL_BYTES ||
	       atomic_load(&desk->bytes) + bytes <= API_REPLIES_MAX;
}

/* A leader election takes less than a second, and must not fail a request. */
static bool should_await_quorum(
	const struct api_desk *desk, const struct api_ask *ask, const void *data, size_t bytes)
{
	struct api_part part;

	return ask->replies.bytes == 0 && uv_now(desk->loop) < ask->since_ms + API_ELECTION_MS &&
	       api_part_read(data, bytes, &part) &&
	       part.status == PXE__ADMIN_STATUS__ADMIN_NO_QUORUM;
}

static bool on_reply(void *ctx, uint64_t number, const void *data, size_t bytes)
{
	struct api_desk *desk = ctx;
	struct api_ask **at = find(desk, number), *ask = *at;
	struct api_part part;
	size_t held;

	if (ask == NULL)
		return false;
	ask->awaits_quorum = should_await_quorum(desk, ask, data, bytes);
	if (ask->awaits_quorum)
		return true;
	held = ask->replies.bytes;
	if (!has_room(desk, held, bytes) || !api_part_read(data, bytes, &part) ||
		!api_replies_add(&ask->replies, data, bytes)) {
		finish(desk, at, API_END_NO_ROOM);
		return false;
	}
	atomic_fetch_add(&desk->bytes, ask->replies.bytes - held);
	if (!part.more)
		finish(desk, at, API_END_ANSWERED);
	return true;
}

static _Atomic uint64_t *find_paused(struct api_desk *desk, uint64_t number)
{
	for (size_t i = 0; i < API_PAUSED_MAX; i++)
		if (atomic_load(&desk->paused[i]) == number)
			return &desk->paused[i];
	return NULL;
}

static void end_pause(struct api_ask *ask)
{
	if (ask->paused != NULL)
		atomic_store(ask->paused, 0);
	ask->paused = NULL;
}

/* A list that finds no free place continues, within API_REPLIES_MAX. */
static bool should_pause(void *ctx, uint64_t number)
{
	struct api_desk *desk = ctx;
	struct api_ask **at = find(desk, number), *ask = *at;

	if (ask == NULL)
		return find_paused(desk, number) != NULL;
	if (ask->may_pause && ask->replies.bytes >= API_WINDOW_BYTES)
		ask->paused = find_paused(desk, 0);
	if (ask->paused == NULL)
		return false;
	atomic_store(ask->paused, number);
	finish(desk, at, API_END_PAUSED);
	return true;
}

/* Under the lock. NULL: there is none. */
static struct api_ask *take(struct api_desk *desk)
{
	struct api_ask *ask = desk->first;

	if (ask != NULL)
		desk->first = ask->next;
	if (desk->first == NULL)
		desk->last = &desk->first;
	return ask;
}

/* The request may be answered, and freed, when this returns. */
static void submit(struct api_desk *desk, struct api_ask *ask)
{
	const struct admin_web request = {.number = ++desk->number,
		.key = ask->key,
		.address = ask->address,
		.data = ask->request,
		.bytes = ask->request_bytes,
		.known_id = ask->has_known_id ? ask->known_id : NULL};

	ask->number = request.number;
	ask->awaits_quorum = false;
	admin_ask_web(desk->admin, &request);
}

/* The client of an old request may have left, or sent it again. */
static void put_to_node(struct api_desk *desk, struct api_ask *ask)
{
	uint64_t now_ms = uv_now(desk->loop);

	ask->next = desk->open;
	desk->open = ask;
	if (now_ms > ask->since_ms + API_QUEUE_MS) {
		finish(desk, &desk->open, API_END_NOT_ASKED);
		return;
	}
	ask->since_ms = now_ms;
	if (ask->paused != NULL)
		end_pause(ask);
	else
		submit(desk, ask);
}

/* Each submission may change the list, and gives its request a higher number. */
static void resubmit(struct api_desk *desk)
{
	uint64_t newest = desk->number;

	for (struct api_ask *ask = desk->open; ask != NULL;) {
		if (ask->awaits_quorum && ask->number <= newest) {
			submit(desk, ask);
			ask = desk->open;
		} else {
			ask = ask->next;
		}
	}
}

static void on_again(uv_timer_t *timer);

static void go_on(struct api_desk *desk)
{
	uint64_t now_ms = uv_now(desk->loop), begun_ns = uv_hrtime(), took_ms;
	struct api_ask *asks[API_ASKS_A_TURN];
	bool more;

	if (now_ms < desk->rest_until_ms) {
		uv_timer_start(&desk->again, on_again, desk->rest_until_ms - now_ms, 0);
		return;
	}
	/* Whoever has it may be kept from going on: the loop waits for nobody. */
	if (uv_mutex_trylock(&desk->lock) != 0) {
		uv_timer_start(&desk->again, on_again, 1, 0);
		return;
	}
	for (unsigned i = 0; i < API_ASKS_A_TURN; i++)
		asks[i] = take(desk);
	more = desk->first != NULL;
	uv_mutex_unlock(&desk->lock);
	for (unsigned i = 0; i < API_ASKS_A_TURN; i++)
		if (asks[i] != NULL)
			put_to_node(desk, asks[i]);
	took_ms = (uv_hrtime() - begun_ns) / 1000000;
	/* The loop's time is that of the turn's beginning. */
	desk->rest_until_ms = now_ms + (1 + ADMIN_WEB_REST) * took_ms;
	if (more)
		uv_async_send(&desk->wake);
}

static void on_again(uv_timer_t *timer)
{
	go_on(timer->data);
}

static void on_wake(uv_async_t *wake)
{
	go_on(wake->data);
}

static void on_tick(uv_timer_t *timer)
{
	struct api_desk *desk = timer->data;
	uint64_t now_ms = uv_now(desk->loop);
	struct api_ask **at = &desk->open;

	timer_grid_align(timer, on_tick);
	while (*at != NULL)
		if (now_ms - (*at)->since_ms >= ((*at)->time_ms != 0 ? (*at)->time_ms : API_ASK_MS))
			finish(desk, at, API_END_LATE);
		else
			at = &(*at)->next;
	resubmit(desk);
}

struct api_desk *api_desk_open(uv_loop_t *loop, struct admin *admin)
{
	struct api_desk *desk = mem_calloc(1, sizeof *desk);

	if (uv_mutex_init(&desk->lock) != 0 || uv_async_init(loop, &desk->wake, on_wake) != 0)
		abort();
	desk->loop = loop;
	desk->admin = admin;
	desk->number =
		uv_hrtime(); /* replies to the requests of an earlier desk may still arrive */
	desk->last = &desk->first;
	uv_timer_init(loop, &desk->timer);
	uv_timer_init(loop, &desk->again);
	desk->wake.data = desk->timer.data = desk->again.data = desk;
	uv_timer_start(&desk->timer, on_tick, DESK_TICK_MS, DESK_TICK_MS);
	admin_set_web(admin, on_reply, desk);
	admin_set_web_pause(admin, should_pause);
	return desk;
}

bool api_desk_ask(struct api_desk *desk, struct api_ask *ask)
{
	bool taken;

	assert(ask->on_done != NULL && ask->request_bytes <= ADMIN_REQUEST_MAX);
	ask->next = NULL;
	ask->desk = desk;
	ask->since_ms = uv_hrtime() / 1000000; /* the loop's clock, which only the loop may read */
	uv_mutex_lock(&desk->lock);
	taken = !desk->closed && (ask->paused != NULL || atomic_load(&desk->count) < API_ASKS_MAX);
	if (taken) {
		*desk->last = ask;
		desk->last = &ask->next;
		atomic_fetch_add(&desk->count, 1);
		/* Not once the handle is closed, which the lock tells. */
		uv_async_send(&desk->wake);
	}
	uv_mutex_unlock(&desk->lock);
	return taken;
}

bool api_desk_continue(struct api_ask *ask)
{
	assert(ask->end == API_END_PAUSED);
	atomic_fetch_sub(&ask->desk->bytes, ask->replies.bytes);
	api_replies_fini(&ask->replies);
	ask->end = API_END_CLOSED;
	return api_desk_ask(ask->desk, ask);
}

void api_desk_close(struct api_desk *desk)
{
	struct api_ask *ask;

	admin_set_web(desk->admin, NULL, NULL);
	uv_mutex_lock(&desk->lock);
	desk->closed = true;
	while ((ask = take(desk)) != NULL) {
		ask->next = desk->open;
		desk->open = ask;
	}
	uv_mutex_unlock(&desk->lock);
	while (desk->open != NULL)
		finish(desk, &desk->open, API_END_CLOSED);
}

void api_ask_fini(struct api_ask *ask)
{
	end_pause(ask);
	if (ask->desk != NULL)
		atomic_fetch_sub(&ask->desk->bytes, ask->replies.bytes);
	api_replies_fini(&ask->replies);
	if (ask->request != NULL)
		sodium_memzero(ask->request, ask->request_bytes); /* it may contain a secret */
	free(ask->request);
	ask->request = NULL;
}

static void free_desk(void *ctx)
{
	struct api_desk *desk = ctx;

	uv_mutex_destroy(&desk->lock);
	free(desk);
}

void api_desk_free(struct api_desk *desk)
{
	assert(desk->closed && desk->open == NULL);
	handles_close(free_desk, desk, &desk->wake, &desk->timer, &desk->again, NULL);
}
