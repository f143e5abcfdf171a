/* store/transport/transport_spare.c: signs of life on a second connection, while the first one stalls.
 *
 * On a port that is full of downloads, a few percent of the packets are lost. TCP then waits 200 ms or
 * more for a retransmission, and two such waits outlast an election timeout. Two connections rarely wait
 * at the same time. After a retransmission, or when machines queue for downloads, we therefore dial the
 * peer once more. Whenever the first connection stalls, the second one carries copies of the node's
 * status, and of Raft's messages without their entries. The replica accepts both twice and in any order.
 */
#include "store/transport/transport_internal.h"

#define KIND_APPEND   3 /* RaftMessage.kind */
#define CALM_CHECK_MS 100
#define CHECK_MS      10
#define KEEP_MS       60000 /* after the last retransmission */
#define STALL_MS      60    /* without an acknowledgement; TCP delays one by 40 ms */
#define GAP_MS        30 /* between two copies of a kind, so that the second connection stays light */
/* A connection that stalls for most of the time is broken, and the peer must notice that, unless this
 * node's downloads are the cause. */
#define COVER_MS    1500
#define DEBT_MAX_MS (2 * COVER_MS)

static void check(struct transport_peer *peer, uint64_t now_ms)
{
	struct transport_cover *cover = &peer->cover;
	const uint64_t elapsed_ms = now_ms - cover->checked_ms;
	struct tcp_counts counts;
	const bool is_connected = peer->fd >= 0 && tcp_counts_get(peer->fd, &counts);

	cover->checked_ms = now_ms;
	if (is_connected && (cover->is_loaded || counts.retransmitted > cover->retransmitted))
		cover->keep_until_ms = now_ms + KEEP_MS;
	cover->retransmitted = is_connected ? counts.retransmitted : 0;
	cover->is_stalled = !is_connected || counts.is_held_up || counts.unanswered_ms >= STALL_MS;
	if (!is_connected || (cover->is_stalled && !cover->is_loaded &&
				     counts.acked_bytes == cover->acked_bytes))
		cover->debt_ms += elapsed_ms;
	else
		cover->debt_ms -= elapsed_ms < cover->debt_ms ? elapsed_ms : cover->debt_ms;
	cover->debt_ms = cover->debt_ms < DEBT_MAX_MS ? cover->debt_ms : DEBT_MAX_MS;
	cover->acked_bytes = is_connected ? counts.acked_bytes : 0;
	if (now_ms >= cover->keep_until_ms || cover->debt_ms >= COVER_MS || peer->redial_at_ms != 0)
		transport_peer_drop_spare(peer);
	else if (peer->spare == NULL && is_connected && cover->debt_ms < COVER_MS / 2)
		peer->spare = transport_peer_new(
			peer->transport, peer->id, peer->address, peer->public_key);
}

/* The empty prefix matches every log. At its own position, the copy would overtake earlier entries and be
 * rejected, and the leader would send them again. */
static void make_heartbeat(Pxe__RaftMessage *append)
{
	append->n_entries = 0;
	append->index = append->log_term = 0;
}

bool transport_spare_copy(
	struct transport_peer *peer, const Pxe__Envelope *envelope, struct transport_copy *ret_copy)
{
	struct transport_cover *cover = &peer->cover;
	const uint64_t now_ms = uv_now(peer->transport->config.loop);
	const bool is_status = envelope->body_case == PXE__ENVELOPE__BODY_STATUS;

	if (!is_status && envelope->body_case != PXE__ENVELOPE__BODY_RAFT)
		return false;
	if (is_status)
		cover->is_loaded = envelope->status->waiting > 0 || envelope->status->saturated;
	if (now_ms - cover->checked_ms >= (peer->spare != NULL ? CHECK_MS : CALM_CHECK_MS))
		check(peer, now_ms);
	if (peer->spare == NULL || peer->spare->fd < 0 || !cover->is_stalled ||
		now_ms - cover->copied_ms[is_status] < GAP_MS)
		return false;
	cover->copied_ms[is_status] = now_ms;
	ret_copy->envelope = *envelope;
	if (!is_status) {
		ret_copy->raft = *envelope->raft;
		if (ret_copy->raft.kind == KIND_APPEND)
			make_heartbeat(&ret_copy->raft);
		ret_copy->envelope.raft = &ret_copy->raft;
	}
	return true;
}
