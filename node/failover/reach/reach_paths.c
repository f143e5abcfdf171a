#include "node/failover/reach/reach_paths.h"

/* A node that starts uses one path before the other. */
#define ROUNDS_CONFIRMED 5u
/* A peer that has died has no recent beacon by the time that it is silent. */
#define RECENT_MS (3 * REACH_ROUND_MS)
_Static_assert(RECENT_MS + REACH_ROUND_MS <= REPLICA_SILENCE_MS, "beacons are read once a round");

static void note_sign(struct reach_sign *sign, uint64_t peer)
{
	if (peer != sign->peer)
		*sign = (struct reach_sign){.peer = peer};
	sign->rounds += sign->rounds < ROUNDS_CONFIRMED;
}

static uint64_t confirmed_peer(const struct reach_sign *sign)
{
	return sign->rounds == ROUNDS_CONFIRMED ? sign->peer : 0;
}

/* A node that is not fit, such as a fenced one, may be silent on purpose. */
static bool has_only_beacons(
	const struct reach_peer *peer, const struct replica_member_view *member, uint64_t now_ms)
{
	return peer->heard_ms != 0 && now_ms - peer->heard_ms < RECENT_MS &&
	       peer->said.rank < FITNESS_IMPAIRED && member->heard_ms_ago >= REPLICA_SILENCE_MS;
}

/* A split segment has a finding of its own. */
static bool has_no_beacons(
	const struct reach_peer *peer, const struct replica_member_view *member, uint64_t now_ms)
{
	return !reach_peer_is_heard(peer, now_ms) && member->is_steady &&
	       member->status.segment_weight != 0 && member->status.segment_unheard == 0;
}

/* A beacon counts only if it is clearly newer than the status, because it is read up to a round late. */
static void note_rank(struct reach_paths *paths, const struct reach_peer *peer,
	const struct replica_member_view *member, uint64_t now_ms)
{
	const uint32_t rank = peer->said.rank < FITNESS_FENCED ? peer->said.rank : FITNESS_FENCED;

	if (reach_peer_is_heard(peer, now_ms) &&
		now_ms - peer->heard_ms + 3 * REACH_ROUND_MS / 2 < member->heard_ms_ago &&
		(paths->beacon_rank == 0 || 1 + rank < paths->beacon_rank))
		paths->beacon_rank = 1 + rank;
}

void reach_paths_step(struct reach_paths *paths, const struct reach_peers *peers,
	const struct replica_view *view, uint64_t now_ms)
{
	uint64_t only_beacons = 0, no_beacons = 0;

	paths->beacon_rank = 0;
	for (unsigned i = 0; i < view->member_count; i++) {
		const struct reach_peer *peer = reach_peers_find(peers, view->member[i].id);

		if (peer != NULL)
			note_rank(paths, peer, &view->member[i], now_ms);
		if (peer != NULL && has_only_beacons(peer, &view->member[i], now_ms)) {
			only_beacons = peer->id;
			paths->is_deaf = peer->said.sent_bytes[NODE_SIZE_STANDARD] == 0;
		}
		if (peer != NULL && has_no_beacons(peer, &view->member[i], now_ms))
			no_beacons = peer->id;
	}
	note_sign(&paths->only_beacons, only_beacons);
	note_sign(&paths->no_beacons, no_beacons);
}

void reach_paths_fill_status(const struct reach_paths *paths, Pxe__PeerStatus *status)
{
	status->unconnected_peer = confirmed_peer(&paths->only_beacons);
	status->unconnected_is_deaf = status->unconnected_peer != 0 && paths->is_deaf;
	status->beacon_rank = paths->beacon_rank;
	status->beacons_unheard = confirmed_peer(&paths->no_beacons);
}
