/* store/replica/replica.h: one member of the replicated state machine: the host of the Raft core.
 *
 * It ties the pure core (store/raft) and the pure model (store/model) to disk (store/kv) and peers
 * (store/transport): commands are proposed here, batched into one log entry, made durable on a
 * majority, applied in log order, and their outcome is given to whoever proposed them. Loop thread
 * only.
 *
 *   replica_propose() -> leader's batch -> log entry -> durable on a majority -> model_apply()
 *                     -> done callback
 *
 * A proposal made on a follower is forwarded to the leader, repeated when the leader changes, and
 * de-duplicated by (origin, incarnation, seq) in the model. Its outcome is known when this node
 * itself applies it, so a done callback always sees the state that holds its command.
 */
#ifndef STORE_REPLICA_REPLICA_H
#define STORE_REPLICA_REPLICA_H

#include "proto/msg/msg_oneof.h"
#include "proto/msg/peer.pb-c.h"
#include "store/kv/kv.h"
#include "store/leader/duty_level.h"
#include "store/leader/duty_place.h"
#include "store/model/model.h"
#include "store/replica/replica_interfaces.h"
#include "store/transport/transport.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct replica;

/* What replica_open() needs if the data directory holds no state. */
struct replica_bootstrap {
	/* a new cluster: its settings and first member; NULL: join an existing one. */
	const Pxe__Settings *settings;
	const Pxe__Member *self;  /* id 1 for a new cluster */
	Pxe__Member *const *seed; /* join: the members as the join reply gave them */
	size_t seed_count;
	uint64_t epoch; /* join: of the settings in the join reply */
};

/* Clocks and chance, behind one table, so that a simulation can drive a whole node. */
struct replica_env {
	void *ctx;
	uint64_t (*now_boot_ms)(void *ctx); /* CLOCK_BOOTTIME: all intervals; never goes back */
	uint64_t (*now_wall_ms)(
		void *ctx); /* CLOCK_REALTIME: only ever a sample for the cluster's time */
	bool (*wall_synchronised)(void *ctx); /* the kernel says so (adjtimex) */
	uint64_t (*random)(void *ctx);
	uint64_t (*boot_id)(void *ctx); /* changes at each reboot; 0 or NULL: unknown */
};

/* The machine's own. */
const struct replica_env *replica_env_system(void);

/* Status of a proposal whose outcome is not the model's. */
enum replica_outcome {
	REPLICA_APPLIED = 0, /* result holds the verdict */
	REPLICA_NO_QUORUM,   /* refused at once: no leader is known; nothing was done */
	REPLICA_BUSY,        /* refused at once: too many outstanding */
	REPLICA_UNKNOWN,     /* gave up waiting: it may or may not be applied later */
	/* Refused at once: the disks of a majority are nearly full; what takes away, and renewals,
	 * are still taken; nothing was done. */
	REPLICA_NO_SPACE,
};

typedef void replica_done_cb(
	void *ctx, enum replica_outcome outcome, const struct model_result *result);

struct replica_config {
	uv_loop_t *loop; /* NULL: the caller drives replica_tick() and replica_turn_end() itself */
	const struct replica_env *env; /* NULL: replica_env_system() */
	struct kv *kv;
	uint64_t self;       /* member id */
	const char *address; /* where it hears members, "IP:PORT"; copied. NULL: as they know it */
	/* The node's CURVE key, 32 bytes; borrowed. NULL: it neither issues nor awaits receipts. */
	const uint8_t *secret_key;
	unsigned election_ms;  /* 0: 700 */
	unsigned heartbeat_ms; /* 0: 60 */
	/* Highest level of the state that is applied; 0: state_level_max(). */
	uint32_t level_max;
	unsigned load_records; /* of another node's state in one turn; 0: 1024 */
	void *ctx;
	/* After each command that changed configuration or leases; key as in store/model/state/record.h.
	 * At the end of the turn, so the model already holds all of the batch. key_bytes 0:
	 * everything may have changed (a snapshot was installed). May be NULL. */
	void (*on_record)(void *ctx, const uint8_t *key, size_t key_bytes);
	/* Role, leader, quorum or members' liveness changed; see replica_get_view(). May be NULL.
	 */
	void (*on_view)(void *ctx);
	/* Events that another node sent. May be NULL. */
	void (*on_events)(void *ctx, uint64_t from, const Pxe__Events *events);
	/* Another member told of its TFTP transfers. May be NULL. */
	void (*on_transfers)(void *ctx, uint64_t from, const Pxe__Transfers *transfers);
	/* Another member told of its HTTP connections on service addresses. May be NULL. */
	void (*on_connections)(void *ctx, uint64_t from, const Pxe__Connections *connections);
	/* Another member sent records of HTTP downloads, which are not validated. May be NULL. */
	void (*on_continuations)(void *ctx, uint64_t from, const Pxe__Continuations *message);
	/* Another member told which machines read from images. May be NULL. */
	void (*on_readers)(void *ctx, const Pxe__Readers *readers);
	/* Another member told of events that wait for webhooks. May be NULL. */
	void (*on_hooks)(void *ctx, uint64_t from, const Pxe__Hooks *hooks);
	/* End of the turn in which everything up to this number of replica_journal_put() became
	 * durable; numbers grow. May be NULL. */
	void (*on_journal)(void *ctx, uint64_t number);
	/* End of a turn: replica_view.word_ms has passed what replica_ask_word() waits for. May be
	 * NULL. */
	void (*on_word)(void *ctx);
	/* The state is about to be raised to this level: it is still as it was. Nobody can go back
	 * to a version of before with what follows. May be NULL. */
	void (*on_level)(void *ctx, uint32_t level);
	/* This program cannot go on with the cluster's log: one line; nothing more is applied. To
	 * be called as a last thing: the process should end. May be NULL. */
	void (*on_unfit)(void *ctx, const char *text);
	/* Something that an operator must know (digest differs, clock alarm, peer with a foreign
	 * key...): one line. */
	void (*on_alarm)(void *ctx, const char *code, const char *text); /* `code` is a literal */
};

#define REPLICA_SILENCE_MS 2000 /* after which a member is in PeerStatus.unheard */

struct replica_member_view {
	uint64_t id;
	bool voter, learner;     /* in the Raft configuration */
	bool live;               /* we hear it (always true for ourselves) */
	uint64_t heard_ms_ago;   /* UINT64_MAX: never */
	int64_t clock_offset_ms; /* its wall clock minus real time; 0 if that is not known */
	/* Newest; link_mac, version, ended and the lists are borrowed until the next turn, other bytes
	 * are empty. */
	Pxe__PeerStatus status;
	struct fitness fitness;                      /* on its boot interface, as of that status */
	const struct replica_interfaces *interfaces; /* borrowed likewise; may be NULL */
	uint64_t match;                              /* leader only: replicated up to here */
	uint8_t digest[32];
	uint64_t digest_index;
	/* These three come from replica_check_progress(). */
	uint64_t lag_ms;   /* for how long it has not applied an entry that is committed */
	bool is_steady;    /* we have heard it for REPLICA_SILENCE_MS, without a silence as long */
	bool is_connected; /* its host has accepted our connection */
};

/* Is the member running, although it reports a fault? If it has withdrawn, it is not `live`. */
static inline bool replica_has_fault(const struct replica_member_view *member)
{
	return member->status.fault != PXE__NODE_FAULT__NODE_FAULT_NONE &&
	       member->heard_ms_ago < REPLICA_SILENCE_MS;
}

/* The member's report on an additional interface, or for "" on its boot interface. */
static inline const Pxe__PeerStatus *replica_status_on(
	const struct replica_member_view *member, const char *interface)
{
	return interface[0] == '\0' ? &member->status
				    : replica_interfaces_find(member->interfaces, interface);
}

static inline struct fitness replica_fitness_on(
	const struct replica_member_view *member, const char *interface)
{
	return replica_interfaces_fitness(member->interfaces, interface, member->fitness);
}

struct replica_view {
	uint64_t self, leader; /* leader 0: unknown */
	uint64_t term, commit, applied, last;
	uint64_t running_ms; /* since the replica was opened */
	bool is_leader;      /* and an entry of its own term is committed */
	/* Leader known and heard from (or we lead with fresh contact to a majority). */
	bool has_quorum;
	uint64_t no_quorum_ms; /* for how long it has been without; 0 with */
	/* [R8] cluster time is that of a leader heard by this process, or follows from a
	 * synchronised clock; else it is only some time that was. */
	bool time_known;
	/* Then: by how much it may be off by now, beyond MODEL_MAX_SKEW_MS. */
	uint64_t time_error_ms;
	bool fresh; /* [R9]: has applied all that the leader had committed less than 1 s ago */
	/* Host clock: the state was the newest then, no guess of ours; UINT64_MAX: it always is. */
	uint64_t word_ms;
	/* Has applied all that the leader had committed so long ago; UINT64_MAX: not known. */
	uint64_t fresh_age_ms;
	struct fitness fitness; /* of this node, on its boot interface */
	bool left_behind;       /* for a recovery went on without this node */
	bool starting;       /* for about a second, it waits to hear whether it was rolled back */
	bool cannot_commit;  /* no quorum: its disk, or its followers' disks, store nothing */
	bool writes_stall;   /* this node's own disk confirms writes late or never */
	bool refusing;       /* the leader refuses what adds to the state: disks are nearly full */
	bool healing;        /* it has replaced its damaged database, and is copying the state */
	uint32_t lost_level; /* while it heals: the feature level of that database */
	uint64_t dropped;    /* messages of members that made no sense, since start */
	unsigned member_count;
	struct replica_member_view member[MODEL_MEMBERS_MAX];
};

/* Returns NULL if the view has no such member. */
static inline const struct replica_member_view *replica_view_member(
	const struct replica_view *view, uint64_t id)
{
	for (unsigned i = 0; i < view->member_count; i++)
		if (view->member[i].id == id)
			return &view->member[i];
	return NULL;
}

/* Must this node do no work for the cluster, because its state is wrong or it has withdrawn? */
static inline bool replica_is_suspended(const struct replica_view *view)
{
	return fitness_is(view->fitness, FITNESS_SUSPENDED);
}

/* Could another node take this one's service addresses if it stopped? A drained node could. */
static inline bool replica_has_heir(const struct replica_view *view)
{
	for (unsigned i = 0; i < view->member_count; i++) {
		const struct replica_member_view *other = &view->member[i];

		if (other->id != view->self && other->live &&
			duty_place_can_inherit(&other->status, other->fitness))
			return true;
	}
	return false;
}

/* Can the other voters form a quorum without this node? */
static inline bool replica_others_suffice(const struct replica_view *view)
{
	unsigned voters = 0, others = 0;
	for (unsigned i = 0; i < view->member_count; i++) {
		voters += view->member[i].voter;
		others += view->member[i].voter && view->member[i].id != view->self;
	}
	return others > voters / 2;
}

/* Has this node applied what is committed, as far as the others can commit without it? */
static inline bool replica_is_current(const struct replica_view *view)
{
	return view->fresh || (view->is_leader && view->has_quorum) ||
	       !replica_others_suffice(view);
}

/* Read the state, restore the core. 0, or negative errno and a line in ret_error. bootstrap may be
 * NULL when state is there: -ENOENT without both. After it the model may be read; replica_connect()
 * then joins the traffic. */
int replica_open(const struct replica_config *config, const struct replica_bootstrap *bootstrap,
	struct replica **ret_replica, char *ret_error, size_t error_bytes);
/* The transport must deliver to replica_on_message() and is borrowed until replica_close(). Starts
 * the timers. */
void replica_connect(struct replica *replica, struct transport *transport);
void replica_on_message(void *replica, uint64_t from, const Pxe__Envelope *envelope);
void replica_on_durable(struct replica *replica, uint64_t ticket); /* from kv_config.on_durable */

/* From transport_config.on_other_epoch. */
void replica_on_other_epoch(void *replica, uint64_t from, uint64_t epoch);
/* For transport_config.epoch: of the state, or what the join reply said while there is none. */
uint64_t replica_epoch(const struct replica *replica);

/* Propose command->op (origin, incarnation and seq are filled in; request_id kept). The command is
 * packed at once, the caller keeps it. done is called exactly once, never from inside this call
 * unless it returns an outcome other than REPLICA_APPLIED, in which case done is not called at all.
 * timeout_ms 0: 5 s. REPLICA_FOREVER: as long as this process lives, also through the installation
 * of a snapshot (the verdict may then be VERDICT_DUPLICATE: it was applied before): so that there
 * is never a second copy of it under way; at most REPLICA_FOREVER_MAX at a time. */
#define REPLICA_FOREVER     UINT32_MAX
#define REPLICA_FOREVER_MAX 4
enum replica_outcome replica_propose(struct replica *replica, Pxe__Command *command,
	unsigned timeout_ms, replica_done_cb *done, void *ctx);

/* Proposes a command that has only this operation, with the usual timeout. Returns false if it was
 * refused at once. `done` may be NULL. */
static inline bool replica_propose_op(
	struct replica *replica, const ProtobufCMessage *op, replica_done_cb *done, void *ctx)
{
	Pxe__Command command = msg_command(op);

	return replica_propose(replica, &command, 0, done, ctx) == REPLICA_APPLIED;
}

const struct model *replica_model(const struct replica *replica);
void replica_get_view(const struct replica *replica, struct replica_view *ret_view);
/* Calls `done` once every reachable node that keeps up, this one included, serves the state that is
 * applied here now. It is called exactly once, at the end of a turn and in the order of the calls:
 * after a second at the latest, or by replica_close(). */
void replica_when_served(struct replica *replica, void (*done)(void *ctx), void *ctx);
/* Somebody wants to know whether the state is still the newest, now or later: on_word. Returns now: it
 * is, once replica_view.word_ms is above that. */
uint64_t replica_ask_word(struct replica *replica);
bool replica_is_live(const struct replica *replica, uint64_t member);
/* Cluster time now, as near as this node knows it; never below the newest applied stamp. It never
 * goes back, but once, when what followed from this machine's own clock [R8] turns out to have been
 * ahead of what a leader says. */
uint64_t replica_now_ms(const struct replica *replica);
/* The same moment in real time (store/model/state/real_time.h), which may be set forward and back. */
uint64_t replica_real_ms(const struct replica *replica);

/* An operator states a member's new peer address while there is no quorum (replica_move.c). The
 * member may be this node. Its registered address withdraws an earlier statement. Returns false if
 * the member is known to run at another address. */
bool replica_move(struct replica *replica, const Pxe__Member *member, const char *address);
/* This node may register the addresses at which it runs: it cannot be a second copy of a member. */
bool replica_move_is_accepted(const struct replica *replica);

/* The other node, if this one is a server of a pair and is sure to have every committed entry; otherwise
 * NULL. It is borrowed from the model. */
const Pxe__Member *replica_partner(struct replica *replica);
/* Removes that node by force, although there is no quorum, and continues alone. Later proposals follow
 * the removal in the log. Returns false, and changes nothing, if there is no such node, if it is heard,
 * or if this node's disk has yet to finish a write. */
bool replica_take_over(struct replica *replica);
/* Has the host rebooted since the node with this disk was last up to date? */
bool replica_has_rebooted(struct kv *kv, const struct replica_env *env);

/* How often this process has checked its whole database in the background. */
uint64_t replica_scan_count(const struct replica *replica);

/* The level of the state, and what it waits for. */
void replica_get_level(const struct replica *replica, struct duty_level *ret_level);

/* This node's reports on its additional interfaces; they are copied, and sent with its status. */
void replica_set_interfaces(struct replica *replica, Pxe__PeerStatus *const *reports, size_t count);

/* Sets this node's status, which is copied. The replica adds the fields that it knows itself, and its own
 * conditions to those of the host's detectors. place_serial is sent as it is applied at this moment, so
 * held_slots must follow no older placement. A change that others wait for is sent at once. */
void replica_set_status(struct replica *replica, const Pxe__PeerStatus *status);

/* ---- nodes that are half alive [P11] */
#define REPLICA_CHECK_MS 250
#define REPLICA_STALL_MS 4000 /* without progress: a fault */
/* What only the host can measure. */
struct replica_signs {
	uint64_t read_wait_ms; /* the age of the oldest read of a file that has not returned */
	bool lacks_descriptors;
	bool has_read_errors;
};
/* To be called every REPLICA_CHECK_MS. Writes to an idle disk, measures the progress of disk, links
 * and members, and sets the conditions of a stalled node: see replica_progress.c. */
void replica_check_progress(struct replica *replica, const struct replica_signs *signs);

/* ---- the node's own journal: durable, not replicated [R2] */
/* A key of this length holds the result of a boot (BootEnd). The others are addresses. */
#define REPLICA_RESULT_KEY_BYTES 17u
/* Write the entry of a key; value_bytes 0: remove it. Returns a number that grows by one; it leads
 * to on_journal(). */
uint64_t replica_journal_put(struct replica *replica, const uint8_t *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes);
/* Visits the durable entries. */
void replica_journal_each(struct replica *replica,
	bool (*visit)(void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value,
		size_t value_bytes),
	void *ctx);
/* What is in the journal, or on its way into or out of it: how many entries the cluster does not
 * know, and the stamp of the oldest state on which one was decided (UINT64_MAX: none). Told to the
 * others: PeerStatus.settled_ms is never above it. To be called at once when it changes; until the
 * first call this node says that nothing is settled here. */
void replica_journal_state(struct replica *replica, unsigned count, uint64_t oldest_state_ms);
/* PeerStatus.holds_results; a change is sent at once. */
void replica_set_holds_results(struct replica *replica, bool holds_results);
/* PeerStatus.overload. */
void replica_set_overload(struct replica *replica, uint32_t overload);
/* Of the process: JournalEntry.incarnation. */
uint64_t replica_incarnation(const struct replica *replica);

/* Best effort, to one member. False: the queue to that member is full. */
bool replica_send_events(struct replica *replica, uint64_t to, const Pxe__Events *events);
#define REPLICA_TRANSFERS_MAX     256
#define REPLICA_TRANSFER_TEXT_MAX 65536
/* Best effort, to all live members that serve; at most REPLICA_TRANSFERS_MAX. */
void replica_broadcast_transfers(struct replica *replica, const Pxe__Transfers *transfers);
#define REPLICA_CONNECTION_BYTES  12u
#define REPLICA_CONNECTION6_BYTES 36u
#define REPLICA_CONNECTIONS_MAX   4096u
/* The same for HTTP connections; at most REPLICA_CONNECTIONS_MAX, of REPLICA_CONNECTION_BYTES each.
 */
void replica_broadcast_connections(struct replica *replica, const Pxe__Connections *connections);
/* Best effort, to one member. */
void replica_send_continuations(
	struct replica *replica, uint64_t to, const Pxe__Continuations *message);
#define REPLICA_READER_BYTES  28u
#define REPLICA_READER6_BYTES 40u
#define REPLICA_READERS_MAX   8192u
/* Best effort, to all live members; at most REPLICA_READERS_MAX, of REPLICA_READER_BYTES each,
 * or REPLICA_READER6_BYTES for IPv6. */
void replica_broadcast_readers(struct replica *replica, const Pxe__Readers *readers);
#define REPLICA_HOOKS_MAX 64u
/* Best effort, to one member, or to all live ones (0); at most REPLICA_HOOKS_MAX events. */
void replica_send_hooks(struct replica *replica, uint64_t to, const Pxe__Hooks *hooks);
/* As replica_broadcast_transfers(), to one member. */
void replica_send_transfers(struct replica *replica, uint64_t to, const Pxe__Transfers *transfers);
#define REPLICA_ENDED_BYTES 400u
/* The last word of a process that cannot go on: all members hear why, cut to REPLICA_ENDED_BYTES, and
 * take over at once. Reads nothing from the disk. */
void replica_tell_end(struct replica *replica, const char *why);

/* For a host that has proof that a second server runs as this node, with the same address. The
 * arguments are the three fields of PeerStatus about copies, and all zero if there is no copy. A
 * fenced copy sends nothing to its peers, proposes nothing and answers no client. */
void replica_set_copies(
	struct replica *replica, uint64_t serving_mac, uint64_t fenced_mac, bool is_fenced);

/* The best date that this node knows, for what it sends to other systems: the cluster's real time,
 * which follows most clocks. This node's own clock if the node has not learned the time since it started. */
uint64_t replica_date_ms(const struct replica *replica);

/* Returns this node's member record, or NULL. Until a damaged node has a state again, the record comes
 * from its rescue file, and has only the id, name, role, peer address and key. */
const Pxe__Member *replica_self(const struct replica *replica);

/* Leader: hand over before an orderly stop. Returns false if no other voter can lead. */
bool replica_step_down(struct replica *replica);
/* Proposals that still wait are told REPLICA_UNKNOWN. The uv handles are closed when the loop has
 * run once more. */
void replica_close(struct replica *replica);

/* ---- the two entries of the loop; only for who set no loop */
void replica_tick(struct replica *replica); /* every 10 ms */
void replica_turn_end(
	struct replica *replica); /* after each turn in which anything above was called */

/* ---- replica_idle.c */
#define REPLICA_IDLE_TICK_MS 100

/* Any iteration of the event loop can change the result. */
bool replica_is_idle(const struct replica *replica);
/* While the replica is idle, one call every REPLICA_IDLE_TICK_MS replaces those of replica_tick(). */
void replica_idle_tick(struct replica *replica);

/* ---- replica_convert.c */

#define REPLICA_CONVERT_TEXT_BYTES 384

/* Returns true if this node has an unconverted state, or waits for a majority to have the converted one.
 * ret_text then says what it waits for, and what the operator has to do. */
bool replica_convert_describe(
	const struct replica *replica, char ret_text[REPLICA_CONVERT_TEXT_BYTES]);

#endif
