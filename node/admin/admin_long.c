/* Answers that go over all leases: lists of them, and backups. Nobody else is answered during a turn
 * of the loop, so each turn makes only a piece of one. They are made one after the other, in the
 * order in which they were asked for; each is of the moment at which it begins. */
#include "node/admin/admin_impl.h"

/* Not 0: libuv would run the timer again before it looks at any socket. */
#define LONG_PAUSE_MS 1

/* NULL: none waits. The newest of all that are pending is the first. */
static struct admin_pending *find_oldest(const struct admin *admin)
{
	struct admin_pending *oldest = NULL;

	for (struct admin_pending *one = admin->pending; one != NULL; one = one->next)
		if (one->kind == ADMIN_PENDING_LONG)
			oldest = one;
	return oldest;
}

/* False: that was the last piece, or the answer was a refusal. */
static bool make_piece(struct admin_pending *pending)
{
	/* What its client leaves unread may have grown while it waited. */
	if (pending->work == NULL && admin_is_reading(pending->admin, &pending->client))
		pending->work = pending->maker->begin(pending);
	return pending->work != NULL && pending->maker->next(pending->work);
}

void admin_long_drop(struct admin_pending *pending)
{
	if (pending->work != NULL)
		pending->maker->free(pending->work);
	admin_pending_free(pending);
}

static void on_turn(uv_timer_t *timer)
{
	struct admin *admin = timer->data;
	struct admin_pending *pending = find_oldest(admin);

	if (!make_piece(pending))
		admin_long_drop(pending);
	if (find_oldest(admin) == NULL)
		return;
	uv_update_time(admin->config.loop); /* the piece may have taken as long as the pause */
	uv_timer_start(timer, on_turn, LONG_PAUSE_MS, 0);
}

void admin_long_ask(struct admin *admin, const struct admin_client *client,
	const struct admin_maker *maker, const Pxe__ListQuery *query)
{
	struct admin_pending *pending = admin_pending_new(admin, client, ADMIN_PENDING_LONG);

	if (pending == NULL)
		return;
	pending->maker = maker;
	if (query != NULL)
		admin_pending_keep_query(pending, query);
	if (!uv_is_active((const uv_handle_t *)&admin->pieces))
		on_turn(&admin->pieces);
}
