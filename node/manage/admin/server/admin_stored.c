/* Delays the reply to a change until this node has written its state to disk. TFTP, HTTP and NFS read
 * that state, so a machine that boots after the reply gets the result of the change. */
#include "node/manage/admin/server/admin_impl.h"

#include "proto/msg/msg_copy.h"

#define POLL_MS 1
#define WAIT_MS                                                                                    \
	1000 /* The change is committed, so a slow disk must not make its outcome unknown. */

static void send_replies(struct admin *admin, uint64_t stored)
{
	struct admin_pending *pending, *next;
	bool any_waits = false;

	for (pending = LIST_FIRST(&admin->pending); pending != NULL; pending = next) {
		next = LIST_NEXT(pending, link);
		if (pending->kind != ADMIN_PENDING_STORED)
			continue;
		if (stored < pending->complete_index &&
			uv_now(admin->config.loop) < pending->since_ms + WAIT_MS) {
			any_waits = true;
			continue;
		}
		Pxe__AdminReply reply = *pending->reply; /* admin_reply() adds borrowed fields */

		admin_reply(admin, &pending->client, &reply);
		admin_pending_free(pending);
	}
	if (!any_waits)
		uv_timer_stop(&admin->stored);
}

static void on_poll(uv_timer_t *timer)
{
	struct admin *admin = timer->data;
	struct replica_view view;

	replica_get_view(admin->config.replica, &view);
	send_replies(admin, view.stored);
}

void admin_reply_when_stored(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminReply *reply)
{
	struct admin_pending *pending = admin_pending_own(admin, ADMIN_PENDING_STORED);

	pending->client = *client;
	pending->reply = msg_copy(&reply->base);
	pending->complete_index = replica_store_state(admin->config.replica);
	pending->since_ms = uv_now(admin->config.loop);
	uv_timer_start(&admin->stored, on_poll, POLL_MS, POLL_MS);
}

void admin_stored_flush(struct admin *admin)
{
	send_replies(admin, UINT64_MAX);
}
