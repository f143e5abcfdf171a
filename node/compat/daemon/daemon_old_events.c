#include "node/compat/daemon/daemon_old_events.h"

#include "node/daemon/daemon_impl.h"
#include "node/events/event_bytes.h"

#define SINGLE_PER_S 200 /* more would displace Raft's messages from the queue */

static bool may_send_single(struct daemon *daemon, Pxe__EventKind kind)
{
	struct daemon_events *exchange = &daemon->exchange;
	uint64_t second = uv_now(&daemon->loop) / 1000;
	unsigned *sent = kind == PXE__EVENT_KIND__EVENT_SYSLOG ? &exchange->single_lines
							       : &exchange->single_others;

	if (exchange->single_second != second)
		exchange->single_lines = exchange->single_others = 0;
	exchange->single_second = second;
	if (kind == PXE__EVENT_KIND__EVENT_QUEUED || kind == PXE__EVENT_KIND__EVENT_PROGRESS ||
		kind == PXE__EVENT_KIND__EVENT_NFS_READ)
		return false;
	return kind >= PXE__EVENT_KIND__EVENT_NODE_LEADER || ++*sent <= SINGLE_PER_S;
}

static bool send_single(void *ctx, const Pxe__Event *event)
{
	const struct older_members *older = ctx;
	struct daemon *daemon = older->daemon;

	if (!may_send_single(daemon, event->kind)) {
		daemon->exchange.unsent += older->count;
		return true;
	}
	for (size_t i = 0; i < older->count; i++)
		(void)replica_send_event(daemon->replica, older->id[i], event);
	return true;
}

void daemon_old_events_send(struct older_members *older, const Pxe__Events *batch)
{
	if (older->count > 0)
		(void)event_bytes_each(batch->packed.data, batch->packed.len, send_single, older);
}
