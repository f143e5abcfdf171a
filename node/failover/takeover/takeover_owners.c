/* Follows the owners of the service addresses. A node that has had an address without a record may have
 * accepted a connection that repeats the record's port and sequence number [P7]. */
#include "node/failover/takeover/takeover_impl.h"

/* The lifetime of an address in the kernel. No node takes over from a silent one any sooner. */
#define UNOBSERVED_MS 1000

static void observe_peer(
	struct takeover_peer *peer, const struct replica_member_view *member, int64_t now_ms)
{
	uint32_t acquired = member->status.held_slots & ~peer->held_slots;

	for (unsigned slot = 0; slot < MODEL_SERVICE_MAX; slot++)
		if ((acquired >> slot & 1) != 0)
			peer->took_ms[slot] = now_ms;
	peer->held_slots = member->status.held_slots;
	if (member->heard_ms_ago >= UNOBSERVED_MS)
		peer->unobserved_ms = now_ms;
}

void takeover_owners_observe(
	struct takeover *takeover, const struct replica_view *view, int64_t now_ms)
{
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++) {
		struct takeover_peer *peer = &takeover->peer[i];
		if (now_ms - takeover->observed_ms >= UNOBSERVED_MS) /* this node was away */
			peer->unobserved_ms = now_ms;
		for (unsigned k = 0; k < view->member_count; k++)
			if (view->member[k].id == peer->id)
				observe_peer(peer, &view->member[k], now_ms);
	}
	takeover->observed_ms = now_ms;
}

bool takeover_owners_may_have_changed(
	const struct takeover *takeover, const struct takeover_record *record, int64_t since_ms)
{
	/* An echoed timestamp shows which host's clock the connection uses. */
	if (record->has_timestamps)
		return false;
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++) {
		const struct takeover_peer *peer = &takeover->peer[i];
		if (peer->id == 0 || peer->id == record->owner)
			continue;
		if (peer->unobserved_ms > since_ms)
			return true;
		for (unsigned slot = 0; slot < MODEL_SERVICE_MAX; slot++)
			if (takeover->slot_ip[slot] == record->ends.local_ip &&
				peer->took_ms[slot] > since_ms)
				return true;
	}
	return false;
}
