/* The rules by which leases end by agreement [R11], as a model for Spin.
 *
 * It has one address, one client at a time, the committed state, and SERVERS servers, each of which may act alone
 * at any moment on any earlier state. The majority may commit at any moment too, so the model covers
 * every set of voters. A witness only votes, and therefore needs no variables. The invariant is that the
 * address is not free for another client while a server's extension may run.
 *
 * The clock is not modelled: a lease may expire whenever the majority's own ACKs have run out. Several
 * commands may have the same stamp.
 *
 * With DISK, a server may restart from an older state, or lose its journal. With MEMBERS, servers join,
 * leave and are removed by force. With CLIENT, the address is also offered, released and declined. With
 * POOL, each client may be a visitor, whose lease no server shares until it becomes a resident, and a free
 * address may pass through the fallback pool of server 0. BUG selects a rule to omit: check.py expects a
 * violation for each of them.
 */
#define FREE_BY_THE_CLOCK         1
#define EXTEND_A_LATER_LEASE      2
#define CONFIRM_PAST_AN_ENTRY     3
#define EXTEND_AN_ENDING_LEASE    4
#define CONFIRM_FROM_MEMORY       5
#define FREE_WITHOUT_THE_ABSENT   6
#define RESTART_THE_TENURE        7
#define UNLIST_AT_ONCE            8
#define FORCE_WITHOUT_A_WAIT      9
#define FORGET_AN_EXPIRED_OFFER   10
#define FORGET_A_QUARANTINE       11
#define FORGET_A_LOST_JOURNAL     12
#define UNSHARE_A_SHARED_LEASE    13
#define EXTEND_A_VISITOR          14
#define MERGE_AS_A_VISITOR        15
#define RECALL_WITHOUT_THE_OWNER  16
#define RETURN_A_LEASED_ADDRESS   17

#define NEVER 255
#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))

mtype = {Free, Offered, Returning, Bound, Released, Declined, Retained, Ending, Fallback};

/* The committed state. */
mtype kind = Free;
byte now;
byte tenure;          /* when the client got the address, if a server was absent then; NEVER: a visitor */
byte ending = NEVER;  /* when the end was proposed */
bool is_listed[SERVERS] = true;
byte absent[SERVERS] = NEVER;
byte until[SERVERS] = NEVER; /* when the server ceased to extend leases */
bool is_off[SERVERS];
bool awaits_lost;            /* the extensions of a lost journal may still run */

/* What each server derives from the state in its memory, and from that on its disk. */
bool may[SERVERS];
byte stamp[SERVERS];
#if DISK
bool disk_may[SERVERS];
byte disk_stamp[SERVERS];
#else
#define disk_may   may
#define disk_stamp stamp
#endif
byte entry[SERVERS] = NEVER; /* the stamp on which its journal entry was decided */
byte confirmed[SERVERS];     /* the newest stamp that the leader has heard from it */
bool lost_runs;              /* an extension runs of which no journal has a record */

#define SHARES(i)   (is_listed[i] && tenure != NEVER && tenure <= absent[i])
#define CONFIRMS(i) (absent[i] == NEVER && confirmed[i] > ending)
#define LETS_GO(i)  (!SHARES(i) || CONFIRMS(i) || (BUG == FREE_WITHOUT_THE_ABSENT && absent[i] != NEVER))
#define IS_ABSENT(i) (is_listed[i] && absent[i] != NEVER)
#define IS_IDLE(i)  (entry[i] == NEVER)
#define IS_AWAY(i)  (!SHARES(i))
#if SERVERS == 1
#define ALL(f) (f(0))
#elif SERVERS == 2
#define ALL(f) (f(0) && f(1))
#else
#define ALL(f) (f(0) && f(1) && f(2))
#endif
#define IS_PRESENT(i) (!IS_ABSENT(i))
#define IS_LEASE    (kind != Free && kind != Offered && kind != Fallback)
#define IS_SHARED   (IS_LEASE && tenure != NEVER && (!ALL(IS_AWAY) || awaits_lost))
#define EXTENDABLE  (kind == Bound || kind == Returning || kind == Retained ||                     \
	(kind == Fallback && _pid == 0) || (kind == Ending && BUG == EXTEND_AN_ENDING_LEASE))

inline promise(next)
{
	tenure = ((IS_SHARED && BUG != RESTART_THE_TENURE) -> tenure : (ALL(IS_PRESENT) -> 0 : now));
	kind = next; ending = NEVER
}

inline promise_to_visitor(next)
{
	tenure = ((IS_SHARED && BUG != UNSHARE_A_SHARED_LEASE) -> tenure : NEVER);
	kind = next; ending = NEVER
}

inline free()
{
	kind = Free; tenure = 0; ending = NEVER
}

inline forget(i)
{
	may[i] = false; stamp[i] = 0; disk_may[i] = false; disk_stamp[i] = 0; confirmed[i] = 0
}

active [SERVERS] proctype server()
{
end:	do
	/* It applies the log, syncs, restarts and reports. */
	:: d_step { !is_off[_pid] -> stamp[_pid] = now;
		may[_pid] = EXTENDABLE && until[_pid] == NEVER && is_listed[_pid] &&
			(SHARES(_pid) || BUG == (tenure == NEVER -> EXTEND_A_VISITOR : EXTEND_A_LATER_LEASE)) }
	:: d_step { DISK && !is_off[_pid] -> disk_may[_pid] = may[_pid]; disk_stamp[_pid] = stamp[_pid] }
	:: d_step { DISK && !is_off[_pid] -> may[_pid] = disk_may[_pid]; stamp[_pid] = disk_stamp[_pid] }
	:: d_step { !is_off[_pid] -> confirmed[_pid] = MAX(confirmed[_pid],
		MIN((BUG == CONFIRM_FROM_MEMORY -> stamp[_pid] : disk_stamp[_pid]),
			(BUG == CONFIRM_PAST_AN_ENTRY -> NEVER : entry[_pid]))) }

	/* It extends the lease alone, after it has written its journal. */
	:: d_step { !is_off[_pid] && may[_pid] -> entry[_pid] = MIN(entry[_pid], stamp[_pid]) }
	/* The merge promises the address for as long as any extension runs. The server may not learn of the
	 * merge, so it shares the lease. */
	:: d_step { !is_off[_pid] && !IS_IDLE(_pid) ->
		if
		:: BUG == MERGE_AS_A_VISITOR -> promise_to_visitor(Bound)
		:: else -> promise(Bound); tenure = MIN(tenure, absent[_pid])
		fi;
		entry[_pid] = NEVER }
	/* It returns its fallback address, for example because the previous client has come back. Its journal
	 * records that first. */
	:: d_step { kind == Fallback && _pid == 0 && !is_off[0] && !awaits_lost &&
		(IS_IDLE(0) || BUG == RETURN_A_LEASED_ADDRESS) -> may[0] = false; disk_may[0] = false; free() }
	:: d_step { DISK && !is_off[_pid] && !IS_IDLE(_pid) -> entry[_pid] = NEVER; lost_runs = true;
		awaits_lost = BUG != FORGET_A_LOST_JOURNAL }

	/* The majority commits that it is absent, or back. */
	:: d_step { is_listed[_pid] && absent[_pid] == NEVER -> absent[_pid] = now }
	:: d_step { is_listed[_pid] && !is_off[_pid] -> absent[_pid] = NEVER }

	/* It begins or ceases to extend leases, or is removed by force. */
	:: d_step { MEMBERS && !is_off[_pid] -> is_listed[_pid] = true; until[_pid] = NEVER; absent[_pid] = NEVER }
	:: d_step { MEMBERS && is_listed[_pid] && until[_pid] == NEVER -> until[_pid] = now }
	:: d_step { is_listed[_pid] && until[_pid] != NEVER && !is_off[_pid] &&
		(confirmed[_pid] > until[_pid] || BUG == UNLIST_AT_ONCE) ->
		is_listed[_pid] = false; until[_pid] = NEVER; absent[_pid] = NEVER }
	:: d_step { MEMBERS && !is_off[_pid] -> is_off[_pid] = true; forget(_pid) }
	:: d_step { is_off[_pid] && is_listed[_pid] ->
		entry[_pid] = (BUG == FORCE_WITHOUT_A_WAIT -> entry[_pid] : NEVER);
		is_listed[_pid] = false; until[_pid] = NEVER; absent[_pid] = NEVER }
	od
}

active proctype majority()
{
end:	do
	:: d_step { now < END -> now++ }
	:: d_step { kind != Declined && kind != Fallback -> promise(Bound) }
	:: d_step { POOL && kind != Declined && kind != Fallback -> promise_to_visitor(Bound) }
	:: d_step { POOL && kind == Free -> kind = Fallback }
	:: d_step { kind == Fallback && BUG == RECALL_WITHOUT_THE_OWNER -> free() }
	:: d_step { CLIENT && kind == Free -> kind = Offered }
	:: d_step { CLIENT && (kind == Retained || kind == Ending) -> promise(Returning) }
	:: d_step { CLIENT && kind == Bound -> kind = Released }
	:: d_step { CLIENT && IS_LEASE -> promise(Declined) }

	/* The sweep, by the clock. */
	:: d_step { kind != Free && kind != Retained && kind != Ending && kind != Fallback ->
		if
		:: IS_SHARED && BUG != FREE_BY_THE_CLOCK &&
			!(kind == Returning && BUG == FORGET_AN_EXPIRED_OFFER) &&
			!(kind == Declined && BUG == FORGET_A_QUARANTINE) -> kind = Retained
		:: else -> free()
		fi }

	/* The end is proposed, and then agreed or cancelled. */
	:: d_step { kind == Retained -> kind = Ending; ending = now }
	:: d_step { kind == Ending && ALL(LETS_GO) && !awaits_lost -> free() }
	:: d_step { kind == Ending -> kind = Retained; ending = NEVER }
	:: d_step { lost_runs -> lost_runs = false; awaits_lost = false }

	:: assert(kind != Free && kind != Offered || (ALL(IS_IDLE) && !lost_runs))
	od
}
