/* Connects events_peers.h to the replica, and counts the events that a
 * reachable member did not get. Loop thread.
 */
#include "node/daemon/daemon_impl.h"

#include <string.h>

/* A member that is silent for less than this is still sent events: it may only be slow. */
#define SILENT_MS 5000
/* A member that has lost its quorum gets few new boots after this. If it is still silent, the
 * majority goes back to reporting stalled boots. */
#define ABANDONED_MS 10000

static bool was_reached(const struct daemon_events *exchange, uint64_t id)
{
	for (size_t i = 0; i < MODEL_MEMBERS_MAX; i++)
		if (exchange->reached[i] == id)
			return true;
	return false;
}

/* The queue to a member that has just returned is still full from its absence. That is no overload,
 * so refusals count only after the first accepted batch. */
static void send_batch(void *ctx, const Pxe__Events *batch, size_t count)
{
	struct daemon *daemon = ctx;
	struct daemon_events *exchange = &daemon->exchange;
	uint64_t reached[MODEL_MEMBERS_MAX] = {0};
	struct replica_view view;

	replica_get_view(daemon->replica, &view);
	for (unsigned i = 0; i < view.member_count && i < MODEL_MEMBERS_MAX; i++) {
		const struct replica_member_view *member = &view.member[i];
		if (member->id == view.self || (!member->live && member->heard_ms_ago >= SILENT_MS))
			continue;
		if (replica_send_events(daemon->replica, member->id, batch)) {
			reached[i] = member->id;
		} else if (member->live && was_reached(exchange, member->id)) {
			reached[i] = member->id;
			exchange->unsent += count;
		}
	}
	memcpy(exchange->reached, reached, sizeof reached);
}

static void on_foreign(void *ctx, const Pxe__Event *event)
{
	struct daemon *daemon = ctx;

	if (daemon->observed != NULL)
		observed_on_event(daemon->observed, replica_model(daemon->replica), event);
	events_deliver_foreign(daemon->events, event);
}

void daemon_events_broadcast(void *ctx, const Pxe__Event *event)
{
	const struct daemon *daemon = ctx;

	if (daemon->exchange.peers != NULL)
		events_peers_add(daemon->exchange.peers, event);
}

void daemon_events_on_batch(void *ctx, uint64_t from, const Pxe__Events *batch)
{
	const struct daemon *daemon = ctx;

	if (daemon->exchange.peers != NULL)
		events_peers_on_batch(daemon->exchange.peers, from, batch);
}

void daemon_events_tick(struct daemon *daemon, const struct replica_view *view)
{
	for (unsigned i = 0; i < view->member_count; i++) {
		const struct replica_member_view *member = &view->member[i];
		if (!member->live && member->heard_ms_ago >= SILENT_MS &&
			(member->heard_ms_ago < ABANDONED_MS || !view->has_quorum))
			events_note_gap(daemon->events);
	}
}

void daemon_events_open(struct daemon *daemon)
{
	const struct events_peers_config config = {.loop = &daemon->loop,
		.events = daemon->events,
		.ctx = daemon,
		.send = send_batch,
		.on_event = on_foreign};

	daemon->exchange.peers = events_peers_open(&config);
}

void daemon_events_close(struct daemon *daemon)
{
	if (daemon->exchange.peers != NULL)
		events_peers_close(daemon->exchange.peers);
	daemon->exchange.peers = NULL;
}
