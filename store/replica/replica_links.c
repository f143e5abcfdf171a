/* store/replica/replica_links.c: which members this node does not hear, to which it loses packets,
 * and for how long each has lagged [P11].
 *
 * The first two lists are sent with its status, so that every node knows the state of every link.
 */
#include "store/replica/replica_impl.h"

#define LINKS_DECAY (31.0 / 32) /* at each check: a segment counts for about 8 s */
/* A link is lossy from so many retransmissions, if they are such a share of its segments. It is
 * sound again below half of either. */
#define LINKS_LOSSY_SEGMENTS 8.0
#define LINKS_LOSSY_SHARE    0.1
#define LINKS_BUSY_SCALE     3 /* a port that downloads have filled loses packets without a fault */

bool replica_links_hear(const struct replica *r, const struct replica_member *member)
{
	return member->id != 0 && member->heard &&
	       r->now_ms - member->heard_ms < REPLICA_SILENCE_MS;
}

/* Retransmissions to a member that is silent do not count: that link is broken, not lossy. */
static void links_measure_loss(struct replica *r, struct replica_member *member)
{
	struct replica_link *link = &member->link;
	struct transport_link now = transport_get_link(r->transport, member->id);
	bool is_live = member->heard && r->now_ms - member->heard_ms < REPLICA_DEAD_MS;
	bool is_busy =
		r->status.capacity_bytes_per_s != 0 || member->status.capacity_bytes_per_s != 0;
	double scale = (link->is_lossy ? 0.5 : 1) * (is_busy ? LINKS_BUSY_SCALE : 1);

	link->sent *= LINKS_DECAY;
	link->retransmitted *= LINKS_DECAY;
	/* The counters restart when a member's address changes. */
	if (is_live && link->was_live && now.sent >= link->seen.sent &&
		now.retransmitted >= link->seen.retransmitted) {
		link->sent += (double)(now.sent - link->seen.sent);
		link->retransmitted += (double)(now.retransmitted - link->seen.retransmitted);
	}
	link->seen = now;
	link->was_live = is_live;
	link->is_lossy = link->retransmitted >= scale * LINKS_LOSSY_SEGMENTS &&
			 link->retransmitted >= scale * LINKS_LOSSY_SHARE * link->sent;
}

static void links_note_lag(struct replica *r, struct replica_lag *lag, uint64_t applied)
{
	const struct replica_member *leader = replica_find_member(r, r->raft.leader);
	/* A follower's own commit index ends where its log does. */
	uint64_t commit = leader != NULL && leader->status.applied > r->raft.commit
				  ? leader->status.applied
				  : r->raft.commit;

	if (applied >= lag->index || commit < lag->index)
		*lag = (struct replica_lag){.index = commit, .since_ms = r->now_ms};
}

uint64_t replica_lag_ms(const struct replica *r, const struct replica_lag *lag, uint64_t applied)
{
	uint64_t since_ms =
		lag->since_ms > r->progress.awake_ms ? lag->since_ms : r->progress.awake_ms;

	return applied < lag->index ? r->now_ms - since_ms : 0;
}

void replica_links_check(struct replica *r)
{
	struct replica_progress *progress = &r->progress;
	bool has_listened = r->now_ms - progress->awake_ms >= REPLICA_SILENCE_MS;

	progress->unheard.count = progress->lossy.count = 0;
	links_note_lag(r, &progress->lag, r->applied.index);
	for (unsigned i = 0; i < REPLICA_MEMBERS && r->transport != NULL; i++) {
		struct replica_member *member = &r->member[i];
		bool is_heard = replica_links_hear(r, member);

		if (member->id == 0)
			continue;
		links_measure_loss(r, member);
		links_note_lag(r, &member->lag, member->status.applied);
		if (!is_heard)
			member->link.heard_since_ms = 0;
		else if (member->link.heard_since_ms == 0)
			member->link.heard_since_ms = r->now_ms;
		if (!is_heard && has_listened)
			progress->unheard.id[progress->unheard.count++] = member->id;
		if (member->link.is_lossy)
			progress->lossy.id[progress->lossy.count++] = member->id;
	}
}

bool replica_links_are_all_lossy(const struct replica *r)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		if (replica_links_hear(r, &r->member[i]) && !r->member[i].link.is_lossy)
			return false;
	return r->progress.lossy.count >= 2;
}
