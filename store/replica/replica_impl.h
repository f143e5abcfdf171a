/* store/replica/replica_impl.h: the parts of a replica, and how they share it. Only for the files
 * of this folder.
 *
 * One turn of the loop: messages, durable tickets, ticks and proposals come in at replica_turn.c;
 * each goes through the pure core, whose effects are carried out at once, in order
 * (replica_raft.c). What can wait until the turn ends does: batching, forwarding, the disk's
 * ticket, applying, loading another node's state, and all callbacks to our user (replica_turn_end).
 *
 * Each file calls only those that stand above it:
 *
 *   replica_bytes.c        memory, copies, what more than one part packs
 *   replica_log.c          recent entries in memory
 *   replica_disk.c         tickets, what they made durable, compaction, the "applied" fact
 *   replica_loop.c         the only use of libuv
 *   replica_base.c         what all parts use: time, alarms, the others, sending
 *
 *   replica_tell.c         changed records and outcomes, for our user
 *   replica_write_behind.c what was applied, to the disk behind the log
 *   replica_journal.c      this node's own journal
 *   replica_roster.c       members, told to one that cannot know them yet
 *   replica_move.c         members that have moved while there is no quorum to record it
 *   replica_former.c       members that a recovery took for lost
 *   replica_transfers.c    word of TFTP transfers and HTTP connections, from member to member
 *   replica_scan.c         the whole database, read and checked on a worker
 *   replica_snapshot.c     leader: the state, read for a node that the log no longer reaches
 *   replica_fresh.c        how new our state is, who follows whom
 *   replica_clock.c        cluster time without a leader: how far it may be trusted
 *   replica_time.c         leader: cluster time by the members' clocks
 *   replica_pending.c      own proposals until their outcome is known
 *   replica_repair.c       a state that differs from the others'
 *   replica_sight.c        the cluster as the leader's duties (store/leader) look at it
 *   replica_level.c        a level of the state that this program does not know
 *
 *   replica_raft.c         core's effects -> disk and peers
 *   replica_rollback.c     disks that go back in time, and clones
 *   replica_receipt.c      the proof that a disk went back in time
 *   replica_room.c         disks that are nearly full: refusing, handing over
 *   replica_apply.c        committed entries -> model -> records, outcomes, digests
 *   replica_propose.c      commands -> batches, or the leader
 *   replica_heal.c         a node that has replaced its damaged database
 *   replica_reverted.c     an election among nodes that were rolled back
 *   replica_stream.c       leader: a state, in chunks, to another node
 *   replica_install.c      follower: such a state
 *   replica_convert.c      a state that is older than the previous release
 *   replica_duty.c         leader: carries out its duties
 *   replica_links.c        members that are not heard, lose packets or lag
 *   replica_fitness.c      the conditions of all nodes, and whether this one yields
 *   replica_member.c       members known, peers connected, liveness, statuses
 *   replica_read_index.c   was our state the newest after a request came?
 *   replica_served.c       waiting until all nodes serve a change
 *   replica_progress.c     detects that this node is stalled
 *   replica_pair.c         the survivor of a pair takes over
 *   replica_view.c         what the user may see
 *
 *   replica_boot.c         first start, restart: durable state -> core and model
 *   replica_turn.c         messages, durable tickets, ticks, end of turn
 *   replica.c              open, close
 *   replica_offline.c      on the disk of a stopped node: recover, restore
 */
#ifndef STORE_REPLICA_REPLICA_IMPL_H
#define STORE_REPLICA_REPLICA_IMPL_H

#include "proto/base/array.h"
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "store/leader/duty_conf.h"
#include "store/leader/duty_place.h"
#include "store/migrate/migrate.h"
#include "store/model/state/digest.h"
#include "store/model/state/real_time.h"
#include "store/raft/raft.h"
#include "store/replica/cluster_time.h"
#include "store/replica/replica.h"
#include "store/replica/replica_log.h"
#include "store/transport/receipt.h"

/* A gap of 300 ms must not depose a leader. TCP retransmits after 200 and 600 ms, and an idle leader
 * sends every 100 ms. */
#define REPLICA_ELECTION_MS  700
#define REPLICA_ROUND_MS     300 /* raft_config.round_ms; it bounds the delay of a failover */
#define REPLICA_HEARTBEAT_MS 60
#define REPLICA_TICK_MS      10
/* Entries of one APPEND: times the batch's limit it stays under 16 MiB. */
#define REPLICA_ENTRIES_MAX        16
#define REPLICA_WINDOW             4 /* APPENDs in flight to a peer */
#define REPLICA_BATCH_BYTES        (512u << 10)
#define REPLICA_BATCH_COMMANDS     1024
#define REPLICA_COMMAND_BYTES      (960u << 10) /* larger commands are refused */
#define REPLICA_PENDING_MAX        (MODEL_WINDOW / 2)
#define REPLICA_WAITING_MAX        8192 /* commands of others that wait for a batch here */
#define REPLICA_WAITING_BYTES      (16u << 20)
#define REPLICA_RESEND_MS          300 /* a forwarded proposal without outcome is repeated */
#define REPLICA_RETRY_MS           20  /* after a refusal */
#define REPLICA_TIMEOUT_MS         5000
#define REPLICA_BACKLOG_BYTES      (32u << 20) /* the disk lags by this much: no new batches */
#define REPLICA_APPLY_MAX          64          /* entries applied in one turn */
#define REPLICA_APPLY_COMMANDS     1024        /* and commands: 3 ms, in which nobody is answered */
#define REPLICA_LOAD_RECORDS       1024        /* of another node's state in one turn: as long */
#define REPLICA_FREE_LEASES        8192        /* of the state that it replaced */
#define REPLICA_CONVERT_LEVEL      (STATE_LEVEL_MIN + 1) /* at which a converted state begins */
#define REPLICA_HELD_MAX           4096
#define REPLICA_COMPACT_EVERY      8192
#define REPLICA_COMPACT_TRAILING   4096
#define REPLICA_COMPACT_RUNS       512
#define REPLICA_CONFS_MAX          64
#define REPLICA_BEHIND_MS          20 /* so long may the state on disk be behind what is applied */
#define REPLICA_BEHIND_BYTES       (1u << 20)
#define REPLICA_SERVED_MS          1000 /* a node that takes longer to serve a change is lagging */
#define REPLICA_DIGEST_EVERY       256
#define REPLICA_DIGESTS            64
#define REPLICA_DIGEST_MS          200 /* and so often, of the entries' own time */
#define REPLICA_TOLD               8   /* digests remembered of each member */
#define REPLICA_REPAIR_MS          300 /* leader: a member is sent the state so often at most */
#define REPLICA_STATUS_MS          100
#define REPLICA_DEAD_MS            750  /* silence after which a member is not live */
#define REPLICA_SAMPLE_MS          2000 /* a clock's sample is good for so long */
#define REPLICA_TRANSFER_MS        1000 /* between two attempts to hand the lead over */
#define REPLICA_TIDY_MS            1000 /* between two looks at what can go */
#define REPLICA_LEVEL_MS           5000 /* and at whether the level can be raised */
#define REPLICA_GONE_MS            2000 /* a removed member stays connected, to learn of it */
#define REPLICA_FRESH_MS           1000 /* [R9] */
#define REPLICA_DRIFT_MS           10   /* clock rate allowance in a lease of E */
#define REPLICA_PROMISES           32
#define REPLICA_MEMBERS            16
#define REPLICA_CHUNK_BYTES        (256u << 10)
#define REPLICA_CHUNK_WINDOW       4
#define REPLICA_CHUNK_RESEND_MS    200
#define REPLICA_STREAM_DEAD_MS     5000
#define REPLICA_SNAPSHOT_BYTES_MAX (1024u << 20)
#define REPLICA_ALARMS_MAX         8
#define REPLICA_APPLIED_BYTES_MAX  1024 /* packed "applied" fact */
#define REPLICA_DIGEST_FACT_BYTES  (8 + DIGEST_BYTES)
#define REPLICA_CLOCK_MS           10000 /* the "clock" fact is written so often */
#define REPLICA_CLOCK_FACT_BYTES   17
#define REPLICA_LATE_WRITE_MS                                                                      \
	1500 /* no disk that is fit for service takes so long again and again */

struct replica_loop;
struct replica_scan_job;

/* What one ticket of the disk covers. */
struct replica_ticket {
	uint64_t ticket;
	/* Last log index that it made durable and that is still in the log; 0: none. */
	uint64_t log_last;
	uint64_t applied, stamp_ms; /* of the state */
	uint64_t journal;           /* newest write of the journal */
};

struct replica_tickets {
	struct replica_ticket *slot; /* oldest first */
	size_t count;
	uint64_t durable;  /* newest durable ticket */
	uint64_t applied;  /* applied index of the durable state */
	uint64_t stamp_ms; /* and its stamp: this node never acts on an older state again */
	uint64_t state_index, state_stamp_ms; /* of the state that was queued last */
	uint64_t log_queued;   /* last log index queued since the last ticket; 0: none */
	bool queued;           /* anything queued since the last ticket */
	bool urgent;           /* and somebody waits for it */
	uint64_t submitted_ms; /* host clock: of the newest ticket */
	uint64_t writing_ms;   /* since when the disk has worked on the oldest one */
	uint64_t prompt_ms;    /* when a write ended last that was not late */
	uint64_t took_ms[2];   /* of the last two writes */
};

/* Records of the state that are not queued for the disk yet. */
struct replica_write_behind {
	uint8_t *records; /* head, key, value */
	size_t used;
	size_t newest
		[1024]; /* by the hash of a key: 1 + the offset of the last such record; 0: none */
	bool waits;     /* something was applied, since then: */
	uint64_t since_ms;
};

/* The node's own journal [R2]. */
struct replica_journal {
	uint64_t number, durable, told; /* of writes: queued, on disk, told to on_journal */
	bool known;                     /* replica_journal_state() was called */
	bool is_lost; /* entries are missing, and the cluster has not committed that yet */
	unsigned count;
	uint64_t oldest_ms;
};

/* Cluster time, and what a wall clock showed at that moment. */
struct replica_clock_fact {
	uint64_t cluster_ms, wall_ms; /* 0: there is none */
	bool synchronised;            /* the wall clock was */
};

/* Cluster time as this node counted it. Its error is that of an estimate of this age. */
struct replica_count {
	uint64_t cluster_ms, age_ms;
};

/* Cluster time without a leader [R8]. */
struct replica_clock {
	/* Host clock: the newest time before which a leader's time did not come; 0: never. */
	uint64_t heard_ms;
	uint64_t due_ms; /* when the fact is written again, unless the wall clock steps */
	uint64_t written_wall_ms, written_boot_ms; /* both clocks, when it was written */
	struct replica_clock_fact fact;            /* as on disk: of our own clock, */
	struct replica_clock_fact right;           /* and of one that was synchronised */
	/* Cluster time that followed from it, at this host clock; 0: none. */
	uint64_t estimate_ms, estimate_at_ms;
	uint64_t estimate_age_ms;            /* how old the fact was then */
	uint64_t tick_wall_ms, tick_boot_ms; /* both clocks, at the last tick */
	uint64_t woke_ms; /* the machine slept until then, host clock, which may show the same as
			   * before; 0: it did not */
	bool counted;     /* cluster time was known before that */
	struct replica_count jumped; /* at woke_ms; all zero: there is none */
	uint64_t fact_boot_ms; /* host clock of `fact`, perhaps before a reboot; 0: not known */
	uint64_t term;         /* PeerStatus.time_term */
	uint64_t
		differs_ms; /* leader: since when most clocks differ from real time; 0: they do not */
	bool is_unstamped; /* leader: it has stamped nothing since it took up the time */
};

/* A message of the core that waits for the vote before it to be durable. */
struct replica_held {
	uint64_t ticket;
	struct raft_message message;
};

enum replica_pending_state {
	REPLICA_PENDING_FREE = 0,
	REPLICA_PENDING_UNSENT,    /* to be forwarded or put into a batch */
	REPLICA_PENDING_FORWARDED, /* the leader has it */
	REPLICA_PENDING_LOGGED,    /* in our own log, as leader */
};

struct replica_pending {
	enum replica_pending_state state;
	bool forever; /* until it is applied or we end */
	uint64_t seq;
	uint8_t *bytes; /* the packed command */
	size_t byte_count;
	replica_done_cb *done;
	void *ctx;
	uint64_t deadline_ms, again_ms; /* give up at; not to be sent (again) before */
};

struct replica_waiting {
	uint8_t *bytes;
	size_t byte_count;
};

struct replica_proposals {
	uint64_t incarnation, incarnation_ticket;
	uint64_t next_seq, oldest_seq; /* seqs in [oldest, next) may be outstanding */
	unsigned outstanding, forever_count;
	struct replica_pending slot[REPLICA_PENDING_MAX];    /* of seq: seq % REPLICA_PENDING_MAX */
	bool unsent;                                         /* some slot may be UNSENT */
	struct replica_waiting waiting[REPLICA_WAITING_MAX]; /* others' commands, a ring */
	size_t waiting_first, waiting_count, waiting_bytes;
	uint64_t open_index; /* our last data entry: the next one takes all that comes before this
			      * one is committed */
	uint8_t *scratch;    /* a batch being packed */
};

/* An outcome to be told at the end of the turn. */
struct replica_done {
	replica_done_cb *done;
	void *ctx;
	enum replica_outcome outcome;
	struct model_result result;
};

struct replica_digest {
	uint64_t index;
	uint8_t digest[32];
};

struct replica_conf_at {
	uint64_t index;
	struct raft_conf conf;
};

struct replica_applied {
	uint64_t index, term, stamp_ms;
	/* The configurations since the log's base, the newest last. */
	struct replica_conf_at conf[REPLICA_CONFS_MAX];
	unsigned conf_count;
	struct replica_digest digest[REPLICA_DIGESTS]; /* a ring */
	uint64_t digest_count;
	uint64_t status_index; /* applied when the last status left */
	struct model_sink sink;
	uint8_t *records; /* changed keys of this turn: length byte, key */
	size_t record_bytes;
	bool everything; /* a snapshot was installed in this turn */
	bool members_changed;
	size_t turn_commands; /* applied in this turn */
	struct replica_done *done;
	size_t done_count;
};

/* What the leader had committed when it sent a message, and a time on our clock before which it did
 * not: fresh once applied. */
struct replica_promise {
	uint64_t commit, term, since_ms; /* term: of that leader */
};

/* A peer address that is not in the member's record yet. */
struct replica_move {
	char old_address[64], new_address[64];
	bool is_stated;    /* at this node, or about it: this node repeats it to the others */
	uint64_t heard_ms; /* when another member repeated it last; 0: never */
};

struct replica_ids {
	uint64_t id[REPLICA_MEMBERS];
	size_t count;
};

/* An index that was committed at `since_ms`. A node lags for as long as it has not applied it. */
struct replica_lag {
	uint64_t index, since_ms;
};

/* Our link to a member. */
struct replica_link {
	struct transport_link seen; /* at the last check */
	double sent, retransmitted; /* segments; older ones count less */
	bool was_live, is_lossy;
	uint64_t heard_since_ms; /* the end of its last long silence; 0: it is silent */
};

/* A sign of a fault, by the host clock. */
struct replica_symptom {
	uint64_t since_ms, seen_ms; /* its beginning (0: there is none), and its last occurrence */
	bool is_fault;
};

struct replica_progress {
	uint64_t checked_ms;
	uint64_t awake_ms; /* the process has run without a pause since then */
	struct replica_symptom writes, reads, read_errors, descriptors;
	Pxe__NodeFault fault;
	uint64_t conditions;
	uint32_t write_ms; /* PeerStatus.write_ms */
	uint64_t commit,
		commit_ms; /* leader: its commit index, and since when entries wait there */
	bool is_blocked;   /* for too long */
	bool write_hangs;  /* a single write of this node has taken as long */
	struct replica_lag lag;
	struct replica_ids unheard, lossy;
};

struct replica_held_receipt {
	struct receipt newest;
	bool exists, is_unsaved;
	uint64_t save_due_ms;
};

struct replica_receipts {
	struct receipt_issuer issuer;
	uint64_t sole_incarnation; /* as in struct receipt_facts */
	uint64_t epoch;            /* of the last introduction; the state may not be there yet */
	bool is_awaited;           /* replica_view.starting */
	uint64_t await_until_ms, due_ms;
};

struct replica_member {
	uint64_t id; /* 0: free */
	bool heard, live, has_status;
	uint64_t heard_ms, status_ms; /* host clock */
	uint64_t stamp_ms;            /* its own clock in its newest status; only echoed */
	uint64_t gone_ms;             /* since when it is in no configuration; 0: it is */
	Pxe__PeerStatus status;       /* without pointers */
	char version[32];
	char ended[REPLICA_ENDED_BYTES];
	uint8_t link_mac[16];
	struct replica_interfaces interfaces;
	uint8_t digest[32];
	bool differs, unreachable;                /* alarm raised */
	struct replica_digest told[REPLICA_TOLD]; /* a ring */
	unsigned told_count;
	uint64_t repair_ms; /* leader: when it began to send it the state, or was done */
	uint64_t give_ms;   /* leader: when it looked at its reserve last */
	uint64_t empty_nonce,
		empty_since_ms; /* its last such number, and when that first arrived */
	uint64_t had;           /* committed entries up to this one were on its disk */
	uint64_t had_due_ms;
	bool had_is_new;                   /* and our disk does not know it yet */
	uint64_t incarnation;              /* of its newest process... */
	uint64_t newest_ms;                /* ...and when that was heard last */
	uint64_t other_ms, other_since_ms; /* an earlier process was heard last, and since */
	uint64_t twin_ms;                  /* when both of them lived; 0: never */
	struct replica_move move;
	uint64_t registered_ms; /* when it was last heard from its registered address; 0: never */
	bool is_redirected;     /* it is dialled at the address of `move` */
	uint64_t served_sent;   /* PeerStatus.served in our last reply to its `awaited` */
	struct replica_ids unheard, lossy;   /* of its status */
	struct replica_held_receipt receipt; /* made by this member */
	struct receipt issued;               /* the last one that we made for it */
	struct replica_link link;
	struct replica_lag lag;
};

/* Members that another one told us of, and that our state does not have yet. */
struct replica_roster {
	uint64_t changed_index; /* when our own members changed last, or this life began */
	uint64_t told_index;    /* the teller had applied so much */
	uint64_t due_ms;
	Pxe__Member *member[MODEL_MEMBERS_MAX];
	unsigned count;
};

enum replica_stream_state {
	REPLICA_STREAM_FREE = 0,
	REPLICA_STREAM_READING,
	REPLICA_STREAM_SENDING,
	REPLICA_STREAM_FAILED
};

struct replica_stream {
	enum replica_stream_state state;
	uint64_t to, id;
	uint8_t digest[DIGEST_BYTES];
	Pxe__SnapshotChunk *head; /* index, term, configuration: the "applied" fact */
	struct kv_records records;
	uint32_t chunk_count, next, acked; /* acked: chunks the peer has */
	bool repair;                       /* the core knows nothing of it */
	uint64_t progress_ms, sent_ms;
};

struct replica_install {
	bool active, complete, repair;
	uint64_t from, stream, term;
	uint64_t index, index_term;
	struct replica_conf_at conf;
	uint8_t digest[DIGEST_BYTES];
	uint32_t next;
	struct kv_records records; /* until the disk takes them */
	struct model *model;       /* NULL until the last chunk is here */
	size_t loaded_bytes;       /* of the records are in that model; complete: all */
	uint64_t heard_ms;
	uint64_t ticket; /* being made durable; 0: not yet */
};

enum replica_repair_state {
	REPLICA_REPAIR_SOUND = 0,
	REPLICA_REPAIR_SUSPECT, /* some member's digest is another one */
	REPLICA_REPAIR_ODD,     /* ours is wrong: the leader's is to come */
	REPLICA_REPAIR_OFF      /* and that soon after the last time */
};

struct replica_repair {
	enum replica_repair_state state;
	uint64_t since_ms, trust_until_ms; /* host clock */
	uint64_t index;                    /* where it was seen */
	uint64_t last_ms;                  /* cluster time of the last repair; 0: never */
	uint64_t lead_ms; /* leads since then, while nobody's state is right; 0: no */
};

struct replica_convert {
	uint64_t
		index; /* the log is searched up to here; with `converter`, the entry that names it */
	uint64_t converter; /* 0: none is committed */
	char cause[REPLICA_CONVERT_TEXT_BYTES];
	uint64_t log_ms; /* when that cause is logged */
};

/* The numbers are stored. */
enum replica_heal_stage { REPLICA_HEAL_SOUND = 0, REPLICA_HEAL_EMPTY, REPLICA_HEAL_OWING };

/* The rescue file is written whenever one of these changes. */
struct replica_rescue_version {
	uint64_t conf_index, members_index, incarnation, repair_ms, left_epoch, stage, level;
};

struct replica_heal {
	enum replica_heal_stage stage;
	bool is_reporting; /* JournalLost is proposed */
	struct replica_rescue_version rescue;
};

struct replica_scan {
	struct replica_scan_job *jobs; /* a list of those that have not ended */
	uint64_t due_ms;               /* of the next regular one */
	uint64_t count;                /* of the regular ones that have ended */
};

struct replica_former {
	Pxe__Member *member[MODEL_MEMBERS_MAX];
	unsigned count;
	uint64_t due_ms;
	uint64_t left_epoch; /* the highest that was heard; above ours: we were left behind */
	bool has_met_rival;  /* a former member has also continued alone, and that was reported */
};

struct replica_read_index {
	bool is_awaited;
	uint64_t awaited_ms, wanted_ms; /* host clock: the first and the last that asked */
	uint64_t sent_ms;               /* when we asked last */
};

/* A call of replica_when_served(). */
struct replica_served_wait {
	uint64_t index, since_ms;
	void (*done)(void *ctx);
	void *ctx;
};

struct replica_served {
	struct replica_served_wait *wait; /* those of the last REPLICA_SERVED_MS, oldest first */
	size_t count, finished;           /* the first `finished` have had their callback */
	uint64_t overdue;                 /* the highest index of all earlier ones */
	uint64_t announced;               /* the highest that was sent as PeerStatus.awaited */
};

struct replica_reverted {
	uint64_t led_term;  /* the newest term that this process has led */
	bool is_unreported; /* the cluster has yet to commit that its state may be an old copy */
	bool is_reporting;
};

struct replica_rollback {
	bool is_owing;            /* was, at the last tick */
	uint64_t told_ms;         /* of more than before */
	bool torn;                /* the others have lost what is committed here */
	bool is_replaced;         /* another machine runs as this node */
	bool is_heard;            /* a member has found us */
	bool is_astray;           /* none could: they know another address */
	char address[64];         /* ours */
	struct replica_move move; /* to that address; once it is stated, statuses are sent */
};

struct replica {
	struct replica_config config;
	struct kv *kv;
	struct transport *transport;
	struct model *model;
	struct raft raft;
	struct cluster_time time;
	struct replica_loop *loop;
	uint64_t now_ms; /* host clock of this turn */

	struct replica_log log;
	struct replica_tickets tickets;
	struct replica_write_behind behind;
	struct replica_held *held;
	size_t held_count;
	uint64_t hold_ticket;              /* messages of the core wait for it */
	const Pxe__RaftMessage *receiving; /* the message that the core works on */

	struct replica_proposals proposals;
	struct replica_applied applied;
	struct replica_stream stream[REPLICA_MEMBERS];
	uint64_t stream_next;
	struct replica_install install;
	/* Replaced by an installed one, or given up: it is freed by and by. NULL: none. */
	struct model *spent;
	struct replica_heal heal;
	struct replica_convert convert;
	struct replica_scan scan;
	struct replica_repair repair;
	struct replica_former former;
	struct replica_rollback sunk;
	struct replica_reverted reverted;
	struct replica_receipts receipts;
	struct replica_read_index word;
	struct replica_served served;
	struct replica_journal journal;
	struct replica_clock clock;
	struct replica_progress progress;

	struct replica_member member[REPLICA_MEMBERS]; /* the others */
	Pxe__Member *seed[MODEL_MEMBERS_MAX];          /* until the model has members */
	unsigned seed_count;
	uint64_t seed_epoch;
	struct replica_roster roster;
	struct duty_place place;
	Pxe__PeerStatus status; /* set by the user; without pointers */
	bool has_status;
	bool had_quorum;         /* in this process */
	bool is_suspended;       /* FITNESS_SUSPENDED, at the last step */
	uint64_t decided;        /* by fitness_decide(), on the boot interface */
	uint64_t fitness_digest; /* of this node's conditions on all interfaces */
	char version[32];
	uint8_t link_mac[16];
	struct replica_interfaces interfaces;
	uint64_t dropped;

	uint64_t opened_ms,
		stamp_base; /* our stamps: stamp_base, random, plus what has passed since opening */
	uint64_t contact_ms; /* follower: the leader spoke after this, host clock; 0: not yet */
	uint64_t fresh_ms;   /* all that was committed then is applied */
	struct replica_promise promise[REPLICA_PROMISES];
	unsigned promise_count;
	uint64_t no_quorum_since_ms; /* host clock; 0: has it */
	uint64_t announced_commit;
	bool time_ready; /* leader: may stamp */

	uint64_t slow_due_ms, duty_due_ms;
	uint64_t transfer_ms, sweep_ms, publish_ms, gone_ms, give_ms, settle_ms,
		agree_ms;                           /* when the leader last did it */
	unsigned gives, settles, agreements, moves; /* proposals of these that wait */
	unsigned rollout_steps;                     /* that wait for their outcome */
	uint64_t rollout_turn;                      /* see duty_rollout_step() */
	size_t rollout_cursor;                      /* likewise */
	bool status_due, members_due;
	bool is_short; /* our disk is nearly full, as we told last */
	bool refusing; /* leader: the disks of a majority are */
	/* The log raises the state to this one, unknown here: it goes no further; 0: no */
	uint32_t unfit_level;
	bool unfit_told;
	uint64_t level_ms; /* leader: when it last looked whether the level can be raised */
	struct {
		uint64_t leader, term, fitness_digest;
		uint32_t live;
		bool is_leader, quorum, starting;
	} seen; /* what on_view was last told of */
	char alarm[REPLICA_ALARMS_MAX][REPLICA_CONVERT_TEXT_BYTES];
	const char *alarm_code[REPLICA_ALARMS_MAX];
	unsigned alarm_count;
	bool closing;
};

/* ---- the bottom: what all parts use */

static inline bool replica_is_withdrawn(const struct replica *r)
{
	return (r->decided & CONDITION_BIT(WITHDRAWN)) != 0;
}

/* replica_bytes.c */
struct replica_conf_view {
	Pxe__Configuration message;
	Pxe__Configuration__Entry entry[RAFT_MEMBERS_MAX], *pointer[RAFT_MEMBERS_MAX];
};
uint8_t *replica_copy(const uint8_t *bytes, size_t count);
struct model *replica_model_copy(const struct model *model); /* the caller frees it */
bool replica_conf_unpack(const Pxe__Configuration *message, struct raft_conf *ret_conf);
bool replica_conf_read(const uint8_t *bytes, size_t count, struct raft_conf *ret_conf);
/* The configuration as a message, which lives in *ret_view. */
Pxe__Configuration *replica_conf_view(
	const struct raft_conf *conf, struct replica_conf_view *ret_view);
ProtobufCBinaryData replica_conf_pack(const struct raft_conf *conf); /* the caller frees `data` */
/* A Batch of one command without an origin. The caller frees `data`. */
ProtobufCBinaryData replica_batch_pack(const ProtobufCMessage *op, uint64_t stamp_ms);
/* The stamp of a packed Batch, 0 without. */
uint64_t replica_batch_stamp_ms(const uint8_t *bytes, size_t count);

/* replica_loop.c */
struct replica_turn {
	void (*tick)(void *ctx); /* every REPLICA_TICK_MS */
	void (*end)(void *ctx);  /* of each turn, before the loop sleeps */
};
struct replica_loop *replica_loop_open(uv_loop_t *uv, const struct replica_turn *turn, void *ctx);
void replica_loop_start(struct replica_loop *loop);
void replica_loop_pace(struct replica_loop *loop, unsigned tick_ms);
void replica_loop_wake(struct replica_loop *loop);
void replica_loop_soon(struct replica_loop *loop); /* one more turn in a millisecond */
void replica_loop_close(struct replica_loop *loop);
/* work() on a worker, then after() on the loop, also when the replica is closed meanwhile. loop
 * NULL: both at once. */
void replica_loop_work(
	struct replica_loop *loop, void (*work)(void *ctx), void (*after)(void *ctx), void *ctx);

/* replica_base.c */
uint64_t replica_see_time(struct replica *r);
void replica_wake(struct replica *r); /* there is something to do at the end of the turn */
void replica_alarm(struct replica *r, const char *code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
bool replica_leads(const struct replica *r); /* with an entry of its own term committed */
const struct replica_digest *replica_newest_digest(const struct replica *r); /* or NULL */
const struct replica_digest *replica_digest_at(const struct replica *r, uint64_t index);
struct replica_member *replica_find_member(const struct replica *r, uint64_t id);
/* For Envelope.returned_receipt; it borrows from the member, which may be NULL. */
ProtobufCBinaryData replica_held_receipt(const struct replica_member *member);
/* Is this message kept from or for the Raft core, because this node has left the quorum, or shares none
 * with that peer? */
bool replica_is_withheld(const struct replica *r, uint64_t peer, const Pxe__Envelope *envelope);
/* Are this node and that member the only voters, and does this node have every committed entry? */
bool replica_is_sole_partner(const struct replica *r, const struct replica_member *member);
/* Does this member's program convert old states? That is not known before its first status. */
bool replica_can_convert(const struct replica_member *member);
bool replica_has_new_state(const struct replica_member *member); /* NULL has none */
/* Has any member reported a new state? Then the previous release may have raised the level, and may lead. */
bool replica_knows_new_state(const struct replica *r);
/* Is this node's state old, or does it know of old states and of no majority with new ones? */
bool replica_is_converting(const struct replica *r);
bool replica_is_mute(const struct replica *r); /* no member hears anything of us */
/* Send to one member; what cannot be sent is lost, as on any network. */
void replica_send(struct replica *r, uint64_t to, Pxe__Envelope *envelope);
void replica_send_body(struct replica *r, uint64_t to, const ProtobufCMessage *body);
void replica_broadcast(struct replica *r, const ProtobufCMessage *body); /* to all live members */

/* replica_tell.c */
void replica_tell_record(struct replica *r, const uint8_t *key, size_t key_bytes);
void replica_tell_outcome(struct replica *r, replica_done_cb *done, void *ctx,
	enum replica_outcome outcome, const struct model_result *result);
void replica_tell(struct replica *r); /* callbacks: records, then outcomes */

/* ---- the parts */

/* replica.c */
struct replica *replica_make(const struct replica_config *config); /* nothing read yet */
void replica_unmake(struct replica *r);

/* replica_boot.c */
/* The durable state of a node that was started before; writes nothing. */
int replica_boot_load(struct replica *r, char *ret_error, size_t error_bytes);
int replica_boot(struct replica *r, const struct replica_bootstrap *bootstrap, char *ret_error,
	size_t error_bytes);

/* replica_raft.c */
void replica_raft_drain(struct replica *r);
void replica_raft_release(struct replica *r); /* held messages whose ticket is durable */
/* As leader, append one entry; payload (malloc'ed) is taken over in any case. */
enum raft_status replica_raft_append(struct replica *r, const struct raft_conf *conf,
	uint8_t *payload, size_t payload_bytes, uint64_t *ret_index);
/* As leader, at most once a second; 0: nobody can. */
void replica_raft_hand_over(struct replica *r, uint64_t to);

/* replica_disk.c */
void replica_disk_log(struct replica *r, uint64_t index, uint64_t term, uint32_t type,
	uint8_t *payload, size_t payload_bytes);
void replica_disk_truncate(struct replica *r, uint64_t from);
void replica_disk_vote(struct replica *r, uint64_t term, uint64_t vote);
/* digest, level: of the state at the applied index, which is not yet r->model's while it is
 * installed. */
void replica_disk_applied(struct replica *r, uint32_t level, const uint8_t digest[DIGEST_BYTES]);
/* The same, without a replica: nothing is submitted. */
void replica_disk_put_facts(struct kv *kv, uint64_t index, uint64_t term,
	const struct replica_conf_at *conf, uint32_t level, const uint8_t digest[DIGEST_BYTES]);
void replica_disk_put_base(
	struct kv *kv, uint64_t index, uint64_t term, const struct replica_conf_at *conf);
void replica_disk_put_u64(struct kv *kv, const char *name, uint64_t value);
uint64_t replica_disk_get_u64(struct kv *kv, const char *name); /* 0 when there is none */
void replica_disk_put_vote(struct kv *kv, uint64_t term, uint64_t vote);
void replica_disk_base(
	struct replica *r, uint64_t index, uint64_t term, const struct replica_conf_at *conf);
uint64_t replica_disk_submit(struct replica *r, bool urgent); /* the ticket */
void replica_disk_flush(struct replica *r);                   /* end of turn */
/* Returns the last log index that became durable; 0: none. */
uint64_t replica_disk_see_durable(struct replica *r, uint64_t ticket);
/* The index of the state that both the model and the disk have. */
uint64_t replica_disk_served(const struct replica *r);
void replica_disk_compact(struct replica *r);
/* One entry, from memory or disk: false if neither has it. Free with kv_entry_fini() if
 * *ret_copied. */
bool replica_disk_entry(
	struct replica *r, uint64_t index, struct kv_entry *ret_entry, bool *ret_copied);

/* replica_write_behind.c */
void replica_write_behind_put(struct replica *r, const uint8_t *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes);
void replica_write_behind_remove(struct replica *r, const uint8_t *key, size_t key_bytes);
void replica_write_behind_applied(struct replica *r); /* all entries up to r->applied.index */
void replica_write_behind_flush(struct replica *r);   /* queue it now: the next ticket covers it */
void replica_write_behind_drop(struct replica *r);    /* the state on disk is to be replaced */
void replica_write_behind_turn_end(struct replica *r);
void replica_write_behind_fini(struct replica *r);

/* replica_pending.c */
void replica_pending_init(struct replica *r);
void replica_pending_fini(struct replica *r);
struct replica_pending *replica_pending_slot(struct replica *r, uint64_t seq);
/* The only one that changes the state: along the edges that replica_pending.c draws. */
void replica_pending_move(struct replica_pending *pending, enum replica_pending_state state);
void replica_pending_on_leader(struct replica *r); /* leader or term changed */
void replica_pending_tick(struct replica *r);
void replica_pending_applied(
	struct replica *r, const Pxe__Command *command, const struct model_result *result);
/* A snapshot replaced the state: outcomes are unknown, and what is to last for ever is proposed
 * again. closing: that too is told. */
void replica_pending_abandon(struct replica *r, bool closing);
/* The same, and all further proposals bear this incarnation. */
void replica_pending_renew(struct replica *r, uint64_t incarnation);

/* replica_propose.c */
void replica_propose_on_forwarded(struct replica *r, uint64_t from, const Pxe__Propose *propose);
void replica_propose_on_refused(
	struct replica *r, uint64_t from, const Pxe__ProposeRefused *refused);
void replica_propose_flush(struct replica *r);

/* replica_apply.c */
void replica_apply_init(struct replica *r);
void replica_apply_fini(struct replica *r);
bool replica_apply(struct replica *r);      /* true: more waits */
bool replica_apply_next(struct replica *r); /* one entry; false: it is not there */
void replica_apply_conf(struct replica *r, uint64_t index, const struct raft_conf *conf);
/* The state as of `to` is about to replace ours: take the configurations up to there. */
void replica_apply_skip(struct replica *r, uint64_t to);
void replica_apply_rest(struct replica *r);

/* replica_scan.c */
struct replica_scan_result {
	uint64_t stream;           /* as given to replica_scan_start() */
	int status;                /* 0, or -ENOMEM if the copy is incomplete */
	struct kv_records records; /* of the state; the callback may take them */
	uint8_t digest[DIGEST_BYTES], fact[REPLICA_APPLIED_BYTES_MAX]; /* the "applied" fact */
	size_t fact_bytes;
	uint64_t read_bytes;
};
typedef void replica_scan_cb(struct replica *r, struct replica_scan_result *result);
/* Copies the state unless `stream` is 0. Without an event loop, `done` is called at once. */
void replica_scan_start(struct replica *r, uint64_t stream, replica_scan_cb *done);
void replica_scan_tick(struct replica *r);
void replica_scan_fini(struct replica *r); /* waits for the workers that are reading */

/* replica_heal.c */
void replica_heal_boot(struct replica *r);
void replica_heal_on_status(struct replica *r, struct replica_member *member);
/* Fills in the fields that are only for this member. */
void replica_heal_fill(
	const struct replica *r, const struct replica_member *member, Pxe__PeerStatus *status);
void replica_heal_tick(struct replica *r);

/* replica_snapshot.c */
void replica_snapshot_start(struct replica *r, uint64_t to);
/* Leader: the state to one whose own differs, unless it gets one already. */
void replica_snapshot_repair(struct replica *r, uint64_t to);
void replica_snapshot_abort(struct replica *r);                               /* all */
struct replica_stream *replica_snapshot_find(struct replica *r, uint64_t to); /* or NULL */
void replica_snapshot_fail(struct replica *r, struct replica_stream *stream);
void replica_snapshot_free(struct replica_stream *stream);

/* replica_stream.c */
void replica_stream_on_ack(struct replica *r, uint64_t from, const Pxe__SnapshotAck *ack);
void replica_stream_tick(struct replica *r);

/* replica_install.c */
void replica_install_on_chunk(struct replica *r, uint64_t from, const Pxe__SnapshotChunk *chunk);
/* Replaces the state like a repair, with a model of this node's own making, which it takes over. */
void replica_install_own(struct replica *r, struct model *model, uint64_t index);
void replica_install_tick(struct replica *r);
bool replica_install_turn_end(struct replica *r); /* true: more waits */
void replica_install_on_durable(struct replica *r);
void replica_install_fini(struct replica *r);

/* replica_convert.c */
/* Returns a converted copy of the old state. It has the log applied up to r->convert.index, which is `last`
 * unless an earlier entry names the converter or is missing. */
struct model *replica_convert_model(struct replica *r, uint64_t last);
void replica_convert_tick(struct replica *r);

/* replica_member.c */
struct fitness replica_member_own_status(
	const struct replica *r, bool has_quorum, Pxe__PeerStatus *status); /* no clocks */
void replica_member_connect(struct replica *r); /* peers follow the model's members */
/* False: it does not count. */
bool replica_member_on_status(
	struct replica *r, struct replica_member *member, const Pxe__PeerStatus *status);
void replica_member_tick(struct replica *r);                 /* liveness, statuses */
void replica_member_ask(struct replica *r, uint64_t leader); /* its word, by a status */
void replica_member_send_status(struct replica *r, const struct replica_member *member);
void replica_member_fini(struct replica *r);

/* replica_journal.c */
void replica_journal_tell(struct replica *r); /* callback: what became durable */
/* PeerStatus.settled_ms: all batches stamped before are durable here, and nothing in the journal
 * was decided on less; 0: not known yet. */
uint64_t replica_journal_settled_ms(const struct replica *r);

/* replica_clock.c */
void replica_clock_boot(struct replica *r);
/* The leader said cluster_ms; since_ms: the message left it after this (host clock), 0: unknown. */
void replica_clock_heard(struct replica *r, uint64_t cluster_ms, uint64_t since_ms);
void replica_clock_tick(struct replica *r);
bool replica_clock_known(const struct replica *r, uint64_t *ret_error_ms);
/* Our wall clock; status.wall_synchronised says whether it was. */
uint64_t replica_clock_own_ms(struct replica *r);
uint64_t replica_clock_life_ms(const struct replica *r); /* PeerStatus.life_ms */
/* Has this member told what its clocks show, not long ago, and since we last slept? */
bool replica_clock_is_told(
	const struct replica *r, const struct replica_member *member, uint64_t *ret_age_ms);
uint64_t replica_clock_resume_ms(const struct replica *r); /* PeerStatus.resume_ms */
/* The cluster time that a wall clock's reading stands for, by the newest offset; at least 1. */
uint64_t replica_clock_of_wall_ms(const struct replica *r, uint64_t wall_ms);
/* Where a recovery is to go on by a wall clock that somebody has looked at: there, or where the
 * facts say that cluster time is if that is earlier. */
uint64_t replica_clock_recover_ms(const struct replica *r, uint64_t wall_ms);
/* The only fact from now on: cluster time and what our wall clock shows at that moment. */
void replica_clock_begin(struct kv *kv, uint64_t cluster_ms, uint64_t wall_ms);

/* replica_level.c */
/* Why this program cannot have a state of the level. */
void replica_level_refusal(
	const struct replica *r, uint32_t level, char *ret_text, size_t text_bytes);
/* May the batch be applied here, as far as levels go? If not, nothing is any more. */
bool replica_level_admits(struct replica *r, const Pxe__Batch *batch);
void replica_level_tell_unfit(struct replica *r); /* callback, once */

/* replica_former.c */
/* Offline, before the state is replaced: its other members. */
void replica_former_put(struct kv *kv, uint64_t self);
/* The same on a running node, whose only other member this is. */
void replica_former_add(struct replica *r, const Pxe__Member *member);
void replica_former_boot(struct replica *r);
void replica_former_connect(struct replica *r);
void replica_former_tick(struct replica *r);
void replica_former_fini(struct replica *r);
/* A member may have been left behind, and we with it. */
void replica_former_on_status(
	struct replica *r, const struct replica_member *member, const Pxe__PeerStatus *status);
/* Returns true if it has consumed the message, which is of this epoch. */
bool replica_former_on_message(struct replica *r, uint64_t from, const Pxe__Envelope *envelope);
bool replica_former_is_left(const struct replica *r); /* the cluster goes on without us */

/* replica_repair.c */
void replica_repair_boot(struct replica *r);
void replica_repair_told(struct replica_member *member, uint64_t index, const uint8_t *digest);
/* The member's newest digest with ours at that index, if we have it. */
void replica_repair_compare(struct replica *r, struct replica_member *member);
void replica_repair_tick(struct replica *r);
bool replica_repair_is_odd(const struct replica *r);    /* ours is not the right state */
bool replica_repair_is_silent(const struct replica *r); /* and so nobody is answered */
bool replica_repair_waits(const struct replica *r);     /* for the leader's: nothing is applied */
/* In the unit that writes another state in place of ours. */
void replica_repair_note(struct replica *r, bool is_repair);
void replica_repair_done(struct replica *r); /* and when it has replaced ours */
/* A replaced database counts as a repair, so the second one within an hour fences the node. */
void replica_repair_on_healed(struct replica *r);

/* replica_read_index.c */
uint64_t replica_read_index_ms(const struct replica *r);
void replica_read_index_turn_end(struct replica *r);
void replica_read_index_on_status(struct replica *r, const struct replica_member *member);

/* replica_served.c */
void replica_served_store(struct replica *r); /* queues the state for the disk if a node waits */
void replica_served_turn_end(struct replica *r);
void replica_served_close(struct replica *r);

/* replica_rollback.c */
void replica_rollback_boot(struct replica *r);
void replica_rollback_connect(struct replica *r); /* before any peer is known to the transport */
void replica_rollback_forget(
	struct kv *kv); /* offline: a recovery makes this state the right one */
void replica_rollback_recall(struct replica *r, struct replica_member *member);
void replica_rollback_on_had(struct replica *r, uint64_t index); /* it is proven that we had it */
/* A member whose log ends at `last` says so without a receipt. */
void replica_rollback_on_claim(struct replica *r, uint64_t from, uint64_t index, uint64_t last);
void replica_rollback_on_fork(struct replica *r); /* we have continued alone from an old state */
/* Is this the word of a machine whose disk was copied to a newer one? Then it does not count. */
bool replica_rollback_is_twin(
	struct replica *r, struct replica_member *member, uint64_t incarnation);
void replica_rollback_on_status(struct replica *r, struct replica_member *member);
/* What only this member is told. */
void replica_rollback_fill(
	const struct replica *r, const struct replica_member *member, Pxe__PeerStatus *status);
/* Entries that were here once, and are not applied (again) yet; 0: none; UINT64_MAX: they will
 * never be. */
uint64_t replica_rollback_owed(const struct replica *r);
bool replica_rollback_is_silent(const struct replica *r); /* no client is answered */
void replica_rollback_tick(struct replica *r);

/* replica_reverted.c */
void replica_reverted_boot(struct replica *r);
void replica_reverted_turn_end(struct replica *r); /* before the first batch of a term is made */

/* replica_receipt.c */
void replica_receipt_boot(struct replica *r, bool is_restart);
uint64_t replica_receipt_first_guest(const struct replica *r); /* the next member's id */
void replica_receipt_recall(struct replica *r, struct replica_member *member);
/* For Envelope.receipt; it may be empty, and borrows from the replica. */
ProtobufCBinaryData replica_receipt_issue(struct replica *r, uint64_t holder);
void replica_receipt_hold(struct replica_member *member, const Pxe__Envelope *envelope);
/* For every message, before anything else looks at it. `from` need not be a known member. */
void replica_receipt_on_returned(struct replica *r, uint64_t from, const Pxe__Envelope *envelope);
/* At the start of each tick. Returns true while a sole voter must not lead yet. */
bool replica_receipt_delays_election(struct replica *r);
void replica_receipt_tick(struct replica *r);

/* replica_transfers.c: what makes no sense is counted and dropped */
void replica_transfers_on_transfers(
	struct replica *r, uint64_t from, const Pxe__Transfers *transfers);
void replica_transfers_on_connections(
	struct replica *r, uint64_t from, const Pxe__Connections *connections);
void replica_transfers_on_readers(struct replica *r, const Pxe__Readers *readers);
void replica_transfers_on_hooks(struct replica *r, uint64_t from, const Pxe__Hooks *hooks);

/* replica_move.c */
struct replica_move_list {
	Pxe__Move entry[REPLICA_MEMBERS + 1], *pointer[REPLICA_MEMBERS + 1];
	size_t count;
};
/* Where the member is dialled: record->peer_address itself, unless it has moved. */
const char *replica_move_address(const struct replica *r, const Pxe__Member *record);
void replica_move_on_status(
	struct replica *r, struct replica_member *member, const Pxe__Envelope *envelope);
/* Have the members given up any other address of this node? */
bool replica_move_is_reached(const struct replica *r);
/* For Envelope.moves; it borrows from the replica. */
void replica_move_list(struct replica *r, struct replica_move_list *ret_list);

/* replica_roster.c */
void replica_roster_changed(struct replica *r); /* our members did */
void replica_roster_on_message(struct replica *r, const Pxe__Roster *roster);
/* Connects to these members, at least until `index` is applied. */
void replica_roster_adopt(struct replica *r, const Pxe__Roster *roster, uint64_t index);
void replica_roster_tick(struct replica *r);
void replica_roster_fini(struct replica *r);

/* replica_room.c */
bool replica_room_refuses(const struct replica *r, const Pxe__Command *command);
bool replica_room_is_refused(const struct replica *r); /* as far as we know: by us, or the leader */
void replica_room_tick(struct replica *r);

/* replica_time.c */
void replica_time_lead(struct replica *r); /* leader: may it stamp? */
/* Leader, once it may stamp: returns true if this offset of real time is to be proposed. */
bool replica_time_correction(struct replica *r, int64_t *ret_offset_ms);
/* The same before each batch. If the clocks show a new leader that cluster time has missed an outage, the
 * correction must precede all other commands, or an arming that has lapsed meanwhile could be claimed [P10]. */
bool replica_time_first_correction(struct replica *r, int64_t *ret_offset_ms);

/* replica_sight.c */
/* *ret_own: what we tell of ourselves, as far as duties look at it; the view points to it. */
void replica_sight(const struct replica *r, struct duty_view *ret_view, Pxe__PeerStatus *ret_own);

/* replica_duty.c */
void replica_duty_tick(struct replica *r);
/* To the best of the voters that are alive, at most once a second; must: also to one that is
 * draining or whose disk is nearly full. Returns false if there is no such voter. */
bool replica_duty_hand_over(struct replica *r, enum duty_heir worst);

/* replica_fresh.c */
/* The wall clock has run ahead of ours since the last tick: the machine slept, and our clock with
 * it. What was fresh by that is not. */
bool replica_fresh_slept(const struct replica *r);
uint64_t replica_fresh_stamp_ms(const struct replica *r); /* for our status */
/* Returns the time on our clock after which the leader sent it; 0: not known. */
uint64_t replica_fresh_heard_leader(struct replica *r, uint64_t commit, uint64_t echo_ms);
void replica_fresh_applied(struct replica *r);
bool replica_fresh_hears_majority(const struct replica *r); /* as leader */
bool replica_fresh_cannot_commit(const struct replica *r);
bool replica_fresh_has_quorum(const struct replica *r);
uint64_t replica_fresh_age_ms(const struct replica *r);
bool replica_is_fresh(const struct replica *r);

/* replica_links.c */
void replica_links_check(struct replica *r);
/* Heard within REPLICA_SILENCE_MS, whether or not it is in service. */
bool replica_links_hear(const struct replica *r, const struct replica_member *member);
bool replica_links_are_all_lossy(const struct replica *r); /* and there are at least two */
uint64_t replica_lag_ms(const struct replica *r, const struct replica_lag *lag, uint64_t applied);

/* replica_fitness.c */
/* For how long this node has had no quorum, which must be the case. */
uint64_t replica_no_quorum_ms(const struct replica *r);
/* Returns this node's fitness on its boot interface, and writes it into the status. */
struct fitness replica_fitness_fill_status(
	const struct replica *r, bool has_quorum, Pxe__PeerStatus *status);
struct fitness replica_fitness_of_member(
	const struct replica *r, const struct replica_member *member);
/* Call it whenever a condition of any node may have changed. */
void replica_fitness_step(struct replica *r);

/* replica_view.c */
void replica_view_tick(struct replica *r);
bool replica_view_changed(struct replica *r); /* since the last call */

#endif
