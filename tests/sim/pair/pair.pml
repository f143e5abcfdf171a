/* The rules by which a node of a pair extends leases without a quorum, as a model for Spin.
 *
 * It has one address, one client, the committed state, and one node that may act alone at any moment.
 * Links are not modelled: every step may happen at any time, or never. The invariant is that no other
 * client can get the address while this one holds it. Because that holds for each node by itself, two
 * isolated nodes cannot give the address to different clients.
 *
 * The node reads no clock for an extension by the pair's rule. The cluster's clock may stand still
 * while true time passes, as it does across a restart without a time server.
 *
 * With FALLBACK, the address may be in the node's fallback pool. Without it, the journal may have an
 * entry for another address. Without DISK, the node's memory is durable. Without MEMBERS, the node
 * remains one of the pair once it has joined. BUG selects a rule to omit: check.py expects a
 * violation for each of them.
 */
#define FREE_BY_THE_CLOCK      1
#define CONFIRM_FROM_MEMORY    2
#define CONFIRM_PAST_AN_ENTRY  3
#define REMOVE_A_RENEWED_ENTRY 4
#define MERGE_BY_THE_CLOCK     5
#define END_THE_PAIR_AT_ONCE   6
#define FORCE_WITHOUT_A_WAIT   7
#define EXTEND_A_RELEASE       8
#define REUSE_A_MERGED_ADDRESS 9
#define EXTEND_AN_ENDED_LEASE  10

#define END   3 /* of cluster time */
#define LEASE 1
#define MCLT  1
#define NEVER 255

#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))

mtype = {Free, Fallback, Offered, Bound, Idle, Proposed, Committed};

/* The state after one committed entry, as far as the node uses it. */
typedef Copy {
	mtype kind = Free;
	byte promised;         /* the first moment at which the lease has ended */
	byte released = NEVER; /* when it was released, or when its offer ends */
	byte stamp;
	byte proposed;
	byte since = NEVER     /* since when the node is one of the pair */
}

Copy head, memory, initial;
#if DISK
Copy disk;
#else
#define disk memory
#endif
byte now;
byte left;      /* for how much longer the client holds the address, in true time */
byte confirmed; /* the newest stamp that the leader has heard from the node */
byte agreed;
byte until = NEVER; /* when the node ceased to be one of the pair */
bool is_listed;     /* expiry waits for the node */
byte listed_at;
bool is_off;        /* it was removed by force */
byte off_at;

/* The node's durable journal entry, and its merge. */
bool has_entry, is_fallback, is_marked, is_renewed;
byte decided; /* the stamp that the node does not confirm beyond */
byte over;    /* for how much longer the entry's lease may run, by the node's uptime */
mtype merge = Idle;
bool told_fallback;
byte others = NEVER; /* `decided` of an entry for another address */

#define HORIZON     ((is_listed && BUG != FREE_BY_THE_CLOCK) -> agreed : now)
#define HAS_RECORD  (head.kind == Offered || head.kind == Bound)
#define IS_FREE     (head.kind == Free || (HAS_RECORD && head.promised <= HORIZON))
#define OLDEST      MIN(others, (has_entry -> decided : NEVER))
#define KNOWS       (memory.kind == Offered || memory.kind == Bound)
#define IS_STANDING (memory.released == NEVER || BUG == EXTEND_A_RELEASE ||                        \
	(memory.kind == Offered && memory.stamp <= memory.released))
#define IS_KEPT     ((HAS_RECORD && !IS_FREE) || (head.kind == Fallback && has_entry))

inline copy(to, from)
{
	to.kind = from.kind; to.promised = from.promised;
	to.released = from.released; to.stamp = from.stamp; to.since = from.since;
	to.proposed = from.proposed
}

inline forget()
{
	head.promised = 0; head.released = NEVER
}

inline drop_entry()
{
	has_entry = false; is_fallback = false; is_marked = false; decided = 0; over = 0
}

inline pass()
{
	left = MAX(left, 1) - 1; over = MAX(over, 1) - 1
}

inline commit_lease(state)
{
	if
	:: IS_FREE -> forget()
	:: else
	fi;
	head.kind = state; head.stamp = now;
	head.promised = MAX(head.promised, now + LEASE + MCLT);
	if
	:: state == Bound -> head.released = NEVER; left = LEASE
	:: else -> head.released = now
	fi
}

inline grant(from_fallback)
{
	decided = (has_entry -> MIN(decided, memory.stamp) : memory.stamp);
	has_entry = true; is_fallback = from_fallback; over = MCLT; left = MCLT;
	is_renewed = merge != Idle
}

inline commit_merge()
{
	if
	:: told_fallback && head.kind == Fallback -> head.kind = Bound;
		head.promised = now + MCLT
	:: !told_fallback && HAS_RECORD &&
		head.promised > (BUG == MERGE_BY_THE_CLOCK -> now : HORIZON) ->
		head.kind = Bound; head.released = NEVER;
		head.promised = MAX(head.promised, now + MCLT)
	:: else
	fi;
	head.stamp = now; merge = Committed
}

active proctype world()
{
end:	do
	/* Time. */
	:: d_step { now < END -> now++; pass() }
	:: d_step { left + over > 0 -> pass() }

	/* The cluster, with a quorum. */
	:: d_step { IS_FREE || HAS_RECORD -> commit_lease(Bound) }
	:: d_step { IS_FREE -> commit_lease(Offered) }
	:: d_step { HAS_RECORD && IS_FREE -> head.kind = Free; forget(); head.stamp = now }
	:: d_step { FALLBACK && head.kind == Free && !is_off && !has_entry -> head.kind = Fallback; head.stamp = now }
	:: d_step { head.kind == Bound && head.released == NEVER ->
		left = 0; head.released = now; head.stamp = now }
	:: d_step { HAS_RECORD && head.released < (is_off -> (now >= off_at -> now : 0) : confirmed) ->
		head.promised = MIN(head.promised, head.released + 1); head.released = NEVER;
		head.stamp = now }
	:: d_step { is_listed -> head.proposed = now; head.stamp = now }
	:: d_step { is_listed &&
		(is_off -> now >= off_at || BUG == FORCE_WITHOUT_A_WAIT : confirmed > head.proposed) ->
		agreed = head.proposed; head.stamp = now;
		if
		:: until < agreed -> is_listed = false; listed_at = 0; until = NEVER; agreed = 0
		:: else
		fi }

	/* Changes of membership, which need not involve the node. */
	:: d_step { head.since == NEVER && !is_off ->
		agreed = (is_listed -> agreed : now); head.proposed = MAX(head.proposed, agreed);
		listed_at = (is_listed -> listed_at : now);
		is_listed = true; until = NEVER; head.since = listed_at; head.stamp = now }
	:: d_step { MEMBERS && head.since != NEVER ->
		head.since = NEVER; head.stamp = now;
		if
		:: BUG == END_THE_PAIR_AT_ONCE -> is_listed = false; agreed = 0
		:: else -> until = now
		fi }
	:: d_step { MEMBERS && !is_off -> is_off = true; off_at = now + MCLT; head.since = NEVER;
		until = (is_listed -> off_at : NEVER);
		/* What only the node reads no longer matters. */
		copy(memory, initial); copy(disk, initial); confirmed = 0; others = NEVER; decided = 0 }
	:: d_step { is_off && head.kind == Fallback && now >= off_at -> head.kind = Free }

	/* The node's copies of the state. */
	:: d_step { !is_off -> copy(memory, head) }
	:: d_step { !is_off -> copy(disk, memory) }
	:: d_step { !is_off -> copy(memory, disk); over = (has_entry -> MCLT : 0);
		merge = Idle; is_renewed = false; told_fallback = false }
	:: d_step { !is_off ->
		confirmed = MAX(confirmed, MIN((BUG == CONFIRM_FROM_MEMORY -> memory.stamp : disk.stamp),
			(BUG == CONFIRM_PAST_AN_ENTRY -> NEVER : OLDEST))) }

	/* The node alone: by the committed promise, by the pair's rule, and from its fallback pool. */
	:: d_step { !is_off && KNOWS && IS_STANDING &&
		now + MCLT <= memory.promised -> grant(false) }
	:: d_step { !is_off && KNOWS && memory.since != NEVER &&
		(IS_STANDING || (has_entry && decided <= memory.released)) &&
		(memory.promised > MAX(MIN(OLDEST, memory.proposed), memory.since) || BUG == EXTEND_AN_ENDED_LEASE) ->
		grant(false); decided = MIN(decided, memory.promised - 1) }
	:: d_step { !is_off && memory.kind == Fallback && (!is_marked || memory.since != NEVER) ->
		grant(true) }
	/* It reuses the address for another client. */
	:: d_step { !is_off && memory.kind == Fallback && has_entry && over == 0 &&
		(!is_marked || BUG == REUSE_A_MERGED_ADDRESS) ->
		assert(head.kind == Fallback && left == 0) }
	:: d_step { !FALLBACK && !is_off -> others = (others == NEVER -> memory.stamp : NEVER) }

	/* Its merge, on a current state. The removal of an entry follows the merged state to the disk. */
	:: d_step { !is_off && has_entry && merge == Idle ->
		copy(memory, head); told_fallback = is_fallback && !KNOWS;
		is_marked = is_marked || is_fallback; merge = Proposed }
	:: d_step { merge == Proposed -> commit_merge() }
	:: d_step { !is_off && merge == Committed ->
		copy(memory, head);
		if
		:: !is_renewed || BUG == REMOVE_A_RENEWED_ENTRY -> copy(disk, memory); drop_entry()
		:: else
		fi;
		merge = Idle; is_renewed = false; told_fallback = false }

	:: assert(left == 0 || IS_KEPT)
	od
}
