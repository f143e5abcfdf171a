/* Answers that go over a large table: lists, backups and the status of DNS. Nobody else is answered during a
 * turn of the loop, so each turn makes only a piece of one.
 *
 * They wait in two lanes, that of the HTTP API and that of pxectl. A lane makes one after the
 * other, in the order in which they were asked for, each from the state in which it begins. One whose
 * HTTP client is still reading lets the others pass. */
#include "node/manage/admin/server/admin_impl.h"

#include <assert.h>
#include <string.h>

#define LONG_WAITING_MAX 64 /* in a lane: half of ADMIN_PENDING_MAX stays for changes */
#define LONG_PAUSE_MS    2
#define LONG_BUSY        "this node is busy with other long lists or backups"

static uv_timer_t *lane_of(struct admin *admin, const struct admin_client *client)
{
	return client->door->kind == ADMIN_DOOR_WEB ? &admin->web_lane : &admin->lane;
}

static bool should_pause(const struct admin *admin, const struct admin_client *client)
{
	uint64_t number;

	memcpy(&number, client->identity, sizeof number);
	return client->door->kind == ADMIN_DOOR_WEB && admin->should_pause != NULL &&
	       admin->should_pause(admin->web_ctx, number);
}

/* How many are in the lane; *ret_oldest is NULL if none can continue. The newest of all comes first. */
static size_t look_at(const uv_timer_t *lane, struct admin_pending **ret_oldest)
{
	struct admin *admin = lane->data;
	size_t count = 0;

	*ret_oldest = NULL;
	for (struct admin_pending *one = LIST_FIRST(&admin->pending); one != NULL;
		one = LIST_NEXT(one, link)) {
		if (one->kind == ADMIN_PENDING_LONG && lane_of(admin, &one->client) == lane) {
			if (!should_pause(admin, &one->client))
				*ret_oldest = one;
			count++;
		}
	}
	return count;
}

/* While it waited its client may have given up, or left much unread. False: it was refused. */
static bool begin(struct admin_pending *pending)
{
	struct admin *admin = pending->admin;

	if (uv_now(admin->config.loop) > pending->since_ms + ADMIN_PROPOSE_MS)
		admin_reply_busy(&pending->client, LONG_BUSY);
	else if (admin_is_reading(&pending->client))
		pending->work = pending->maker->begin(pending);
	return pending->work != NULL;
}

void admin_long_drop(struct admin_pending *pending)
{
	assert(pending->kind == ADMIN_PENDING_LONG);
	if (pending->work != NULL)
		pending->maker->free(pending->work);
	admin_pending_free(pending);
}

static void on_turn(uv_timer_t *lane)
{
	struct admin *admin = lane->data;
	uint64_t begun_ns = uv_hrtime(), next_ms = 0;
	struct admin_pending *pending;
	size_t count = look_at(lane, &pending);

	assert(count > 0);
	if (pending == NULL) {
		uv_timer_start(lane, on_turn, LONG_PAUSE_MS, 0);
		return;
	}
	/* Only lists of leases rest. The clients of other work would time out, or be refused. */
	const bool rests = lane == &admin->web_lane && pending->maker->begin != NULL &&
			   pending->list != NULL &&
			   pending->list->kind == PXE__OBJECT_KIND__OBJECT_LEASE;
	if ((pending->work == NULL && !begin(pending)) || !pending->maker->next(pending->work)) {
		admin_long_drop(pending);
		if (count == 1)
			return;
	}
	if (rests)
		next_ms = (1 + ADMIN_WEB_REST) * (uv_hrtime() - begun_ns) / 1000000;
	/* From the turn's beginning. With 0, libuv would call again before it looks at a socket. */
	uv_timer_start(lane, on_turn, next_ms + 1, 0);
}

static void enqueue(const struct admin_client *client, const struct admin_maker *maker,
	const Pxe__ListQuery *query, void *work)
{
	struct admin *admin = client->door->admin;
	uv_timer_t *lane = lane_of(admin, client);
	struct admin_pending *oldest, *pending = NULL;
	size_t before = look_at(lane, &oldest);

	if (before >= LONG_WAITING_MAX)
		admin_reply_busy(client, LONG_BUSY);
	else
		pending = admin_pending_new(client, ADMIN_PENDING_LONG);
	if (pending == NULL) {
		if (work != NULL)
			maker->free(work);
		return;
	}
	pending->maker = maker;
	pending->work = work;
	pending->since_ms = uv_now(admin->config.loop);
	if (query != NULL)
		admin_pending_keep_query(pending, query);
	if (before == 0)
		on_turn(lane);
}

void admin_long_ask(const struct admin_client *client, const struct admin_maker *maker,
	const Pxe__ListQuery *query)
{
	enqueue(client, maker, query, NULL);
}

void admin_long_continue(
	const struct admin_client *client, const struct admin_maker *maker, void *work)
{
	enqueue(client, maker, NULL, work);
}
