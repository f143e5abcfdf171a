#include "node/failover/reach/reach_peers.h"
#include "proto/base/array_value.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#define STANDARD_BYTES 1500u

/* In rounds. Fewer than MISSED_UNKNOWN prove a size. A link that loses a fifth of all frames reaches
 * MISSED_LOST about once a month. */
#define MISSED_UNKNOWN 4u
#define MISSED_LOST    11u

void reach_peers_set(struct reach_peers *peers, const uint64_t *ids, size_t count)
{
	struct reach_peers next = {.count = count};

	assert(count <= MODEL_MEMBERS_MAX);
	for (size_t i = 0; i < count; i++) {
		const struct reach_peer *known = reach_peers_find(peers, ids[i]);
		next.peer[i] = known != NULL ? *known : (struct reach_peer){.id = ids[i]};
	}
	*peers = next;
}

const struct reach_peer *reach_peers_find(const struct reach_peers *peers, uint64_t id)
{
	return ARRAY_FIND_BY(peers->peer, peers->count, id, id);
}

bool reach_peer_is_heard(const struct reach_peer *peer, uint64_t now_ms)
{
	return peer->heard_ms != 0 && now_ms - peer->heard_ms < REACH_SILENT_MS;
}

void reach_peers_on_beacon(struct reach_peers *peers, const struct node_beacon *beacon,
	const uint8_t mac[6], uint64_t now_ms)
{
	struct reach_peer *peer = ARRAY_FIND_BY(peers->peer, peers->count, id, beacon->from);

	if (peer == NULL)
		return;

	for (unsigned size = 0; size < NODE_SIZES; size++) {
		if (!reach_peer_is_heard(peer, now_ms) || beacon->sent_bytes[size] == 0)
			peer->missed[size] = MISSED_UNKNOWN;
		else if (beacon->size == NODE_SIZES && peer->missed[size] < MISSED_LOST)
			peer->missed[size]++;
		if (beacon->size == size)
			peer->missed[size] = 0;
	}
	peer->said = *beacon;
	peer->heard_ms = now_ms;
	memcpy(peer->mac, mac, sizeof peer->mac);
}

void reach_peers_excuse(struct reach_peers *peers, uint64_t id)
{
	struct reach_peer *peer = ARRAY_FIND_BY(peers->peer, peers->count, id, id);

	for (unsigned size = 0; peer != NULL && size < NODE_SIZES; size++) {
		uint8_t *missed = &peer->missed[size];

		if (*missed > MISSED_UNKNOWN && *missed < MISSED_LOST)
			*missed = MISSED_UNKNOWN;
	}
}

/* TCP never exceeds the smaller MTU of two hosts, so different MTUs alone are no fault. */
void reach_peer_address(const struct reach_peer *peer, uint64_t now_ms, struct node_beacon *beacon)
{
	bool is_heard = reach_peer_is_heard(peer, now_ms);
	uint16_t mtu = is_heard ? MIN(MIN(beacon->mtu, peer->said.mtu), REACH_BYTES_MAX) : 0;

	beacon->to = peer->id;
	beacon->sent_bytes[NODE_SIZE_STANDARD] =
		mtu > NODE_FRAME_BYTES ? MIN(mtu, STANDARD_BYTES) : 0;
	beacon->sent_bytes[NODE_SIZE_JUMBO] = mtu > STANDARD_BYTES ? mtu : 0;
	for (unsigned size = 0; size < NODE_SIZES; size++)
		beacon->missed[size] = is_heard ? peer->missed[size] : MISSED_UNKNOWN;
}

/* In the worse direction. */
static unsigned missed_of(const struct reach_peer *peer, unsigned size, uint64_t now_ms)
{
	if (!reach_peer_is_heard(peer, now_ms) || peer->said.sent_bytes[size] == 0)
		return MISSED_UNKNOWN;
	return peer->missed[size] > peer->said.missed[size] ? peer->missed[size]
							    : peer->said.missed[size];
}

/* The first loss is reported, unless a later one has a suspect, or points at this node. */
static void note_loss(
	const struct reach_peer *peer, uint16_t bytes, uint64_t self, struct reach_verdict *verdict)
{
	bool is_proven_here = verdict->proven_bytes >= bytes;
	bool is_proven_there = peer->said.proven_bytes >= bytes;
	uint64_t suspect = is_proven_here == is_proven_there ? 0 : is_proven_here ? peer->id : self;

	if (verdict->lost_bytes != 0 &&
		(suspect == 0 || suspect == verdict->suspect || verdict->suspect == self))
		return;
	verdict->lost_bytes = bytes;
	verdict->lost_peer = peer->id;
	verdict->suspect = suspect;
}

struct reach_verdict reach_peers_judge(
	const struct reach_peers *peers, uint64_t self, uint16_t gateway_bytes, uint64_t now_ms)
{
	struct reach_verdict verdict = {.proven_bytes = gateway_bytes};

	for (size_t i = 0; i < peers->count; i++) {
		const struct reach_peer *peer = &peers->peer[i];

		for (unsigned size = 0; size < NODE_SIZES; size++)
			if (missed_of(peer, size, now_ms) < MISSED_UNKNOWN &&
				peer->said.sent_bytes[size] > verdict.proven_bytes)
				verdict.proven_bytes = peer->said.sent_bytes[size];
	}
	for (unsigned size = 0; size < NODE_SIZES; size++) {
		for (size_t i = 0; i < peers->count; i++) {
			const struct reach_peer *peer = &peers->peer[i];
			unsigned missed = missed_of(peer, size, now_ms);

			if (missed > MISSED_UNKNOWN && verdict.doubted_bytes == 0)
				verdict.doubted_bytes = peer->said.sent_bytes[size];
			if (missed >= MISSED_LOST)
				note_loss(peer, peer->said.sent_bytes[size], self, &verdict);
		}
	}
	return verdict;
}
