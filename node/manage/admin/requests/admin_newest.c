/* Lists that hold all that was changed before they were asked for. A node that lags behind does not know
 * what another one has just confirmed: the answer waits until the leader says that this node's copy
 * is the newest, which takes one way there and back. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/manage/admin/requests/admin_rollout.h"
#include "proto/diag/codes/cluster.h"
#include "proto/msg/msg_copy.h"

static bool has_quorum(const struct replica_view *view)
{
	return view->has_quorum && !view->left_behind;
}

/* Returns true if this node is the only voter, and so need not wait. Otherwise *ret_pending waits for
 * the confirmation, or is NULL after a refusal. */
static bool is_newest(
	struct admin *admin, const struct admin_client *client, struct admin_pending **ret_pending)
{
	*ret_pending = NULL;
	const struct replica_view view = admin_view(admin);
	if (!has_quorum(&view)) {
		admin_reply_no_quorum(client);
		return false;
	}
	if (view.word_ms == UINT64_MAX)
		return true;
	*ret_pending = admin_pending_new(client, ADMIN_PENDING_LIST);
	if (*ret_pending != NULL) {
		(*ret_pending)->since_ms = uv_now(admin->config.loop);
		(*ret_pending)->number = replica_ask_word(admin->config.replica);
	}
	return false;
}

void admin_when_newest(struct admin *admin, const struct admin_client *client,
	const Pxe__AdminRequest *request, admin_handler *handler)
{
	struct admin_pending *pending;

	if (is_newest(admin, client, &pending)) {
		handler(admin, client, request);
	} else if (pending != NULL) {
		pending->request = msg_copy(&request->base);
		pending->handler = handler;
	}
}

static bool is_late(const struct admin_pending *pending)
{
	return uv_now(pending->admin->config.loop) > pending->since_ms + ADMIN_PROPOSE_MS;
}

/* The list that waits longest of those that wait for nothing any more; NULL: there is none. */
static struct admin_pending *find_due(struct admin *admin, const struct replica_view *view)
{
	struct admin_pending *due = NULL;

	for (struct admin_pending *one = LIST_FIRST(&admin->pending); one != NULL;
		one = LIST_NEXT(one, link))
		if (one->kind == ADMIN_PENDING_LIST &&
			(!has_quorum(view) || view->word_ms > one->number || is_late(one)) &&
			(due == NULL || one->since_ms <= due->since_ms))
			due = one;
	return due;
}

static void answer(struct admin_pending *pending, const struct replica_view *view)
{
	struct admin *admin = pending->admin;

	if (!has_quorum(view)) {
		admin_reply_no_quorum(&pending->client);
	} else if (view->word_ms > pending->number && pending->request != NULL) {
		pending->handler(admin, &pending->client, pending->request);
	} else if (view->word_ms > pending->number) {
		admin_give_list(admin, &pending->client, pending->list);
	} else {
		admin_reply_as(&pending->client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			CODE(node_behind),
			"this node lags behind the others; use another node: pxectl --node NAME");
	}
	admin_pending_free(pending);
}

static bool has_waiting(const struct admin *admin)
{
	const struct admin_pending *one = LIST_FIRST(&admin->pending);

	while (one != NULL && one->kind != ADMIN_PENDING_LIST)
		one = LIST_NEXT(one, link);
	return one != NULL;
}

static void on_next(uv_timer_t *timer);

/* One in a turn of the loop, which then has as much time for others as the answer took. */
static void answer_next(struct admin *admin)
{
	uint64_t begun_ns = uv_hrtime();
	struct admin_pending *due;

	if (!has_waiting(admin))
		return;
	const struct replica_view view = admin_view(admin);
	due = find_due(admin, &view);
	if (due == NULL)
		return;
	answer(due, &view);
	/* The loop's time is that of the turn's beginning. */
	uv_timer_start(&admin->newest, on_next, 1 + 2 * (uv_hrtime() - begun_ns) / 1000000, 0);
}

static void on_next(uv_timer_t *timer)
{
	answer_next(timer->data);
}

void admin_on_word(struct admin *admin)
{
	if (!uv_is_active((const uv_handle_t *)&admin->newest))
		answer_next(admin);
}

/* An empty list would be a false success. With this status, the client tries another node. */
static bool refuse_while_healing(struct admin *admin, const struct admin_client *client)
{
	if (model_settings(admin_model(admin)) != NULL || !admin_view(admin).healing)
		return false;
	admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NO_QUORUM, CODE(node_healing),
		"this node's database was damaged, and it has not received the cluster state yet; "
		"use another node");
	return true;
}

void admin_on_list(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	struct admin_pending *pending;

	if (refuse_while_healing(admin, client))
		return;
	if (!request->list->consistent || is_newest(admin, client, &pending))
		admin_give_list(admin, client, request->list);
	else if (pending != NULL)
		admin_pending_keep_query(pending, request->list);
}

void admin_on_rollouts(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	if (refuse_while_healing(admin, client))
		return;
	if (request->rollouts->consistent)
		admin_when_newest(admin, client, request, admin_rollout_give);
	else
		admin_rollout_give(admin, client, request);
}
