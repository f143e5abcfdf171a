/* node/manage/admin/server/admin_impl.h: what the files of the admin server share.
 *
 * A request is answered to its *client*: door, ZeroMQ identity, and the sequence number that the
 * client gave it. What waits (a proposal, a push, a watcher) keeps a copy of it in a *pending*
 * record; records outlive admin_close() until their callback has come, then with admin == NULL.
 */
#ifndef NODE_MANAGE_ADMIN_SERVER_ADMIN_IMPL_H
#define NODE_MANAGE_ADMIN_SERVER_ADMIN_IMPL_H

#include "node/boot/check/boot_check.h"
#include "node/manage/admin/server/admin.h"
#include "node/manage/admin/server/admin_requests.h"
#include "node/manage/admin/server/admin_values.h"
#include "node/manage/admin/server/admin_wait.h"
#include "node/manage/admin/server/admin_warn.h"
#include "node/manage/key_proxy/gate.h"
#include "node/outbound/power/power_goal.h"
#include "node/tracking/timeline/timeline_filter.h"
#include "proto/base/ip.h"
#include "proto/base/strbuf.h"
#include "proto/diag/diag.h"
#include "proto/finding/finding.h"
#include "proto/msg/admin.pb-c.h"
#include "store/model/lookup/lookup_wait.h"
#include "store/model/update/state_level_fields.h"
#include "store/transport/zmq_uv.h"
#include <stdbool.h>
#include <sys/queue.h>

#define ADMIN_IDENTITY_MAX  255 /* ZeroMQ's limit */
#define ADMIN_DOORS         4
#define ADMIN_CHANGES_MAX   512  /* in one request */
#define ADMIN_PROPOSE_MS    8000 /* how long a change waits for its outcome */
#define ADMIN_PIECE_RECORDS 2048 /* of a long answer in one turn of the loop */
#define ADMIN_TEXT_BYTES    640
#define ADMIN_REMOVED       "this node " FINDING_REMOVED FINDING_REMOVED_REMEDY
#define ADMIN_LEFT_BEHIND   "this node " FINDING_FENCED FINDING_FENCED_REMEDY
#define ADMIN_NO_MEMORY     "this node is out of memory"
#define ADMIN_USER_BYTES    80
#define ADMIN_KEY_UNKNOWN                                                                          \
	"this cluster does not know the key: the node or the operator's key may have been removed"

enum admin_door_kind { ADMIN_DOOR_IPC, ADMIN_DOOR_API, ADMIN_DOOR_JOIN, ADMIN_DOOR_WEB };

struct admin_door {
	struct admin *admin;
	enum admin_door_kind kind;
	struct zmq_uv *socket; /* NULL: shut, or none (WEB) */
};

/* Whom to answer. */
struct admin_client {
	struct admin_door *door;
	uint8_t identity[ADMIN_IDENTITY_MAX];
	size_t identity_bytes;
	uint64_t sequence;
	bool is_change;              /* its request is one: see `reply` in admin_requests.h */
	char key[64];                /* of the connection, in Z85; "" on the unix socket */
	char user[ADMIN_USER_BYTES]; /* "local", "operator:alice", "node:pxe2" */
	Pxe__KeyRole role;
	char address[MODEL_ASKER_MAX + 1]; /* that it comes from; "" on the unix socket */
	char login[MODEL_ASKER_MAX + 1];   /* as its pxectl says, "" it does not */
	bool is_confirmed;                 /* as in AdminRequest */
	bool has_searched_dhcp;            /* its request has waited for admin_foreign.h */
	unsigned probe_rounds;             /* for which its request has waited: see admin_probe.h */
	uint64_t probe_since_ms;           /* when the first one began */
	uint8_t backup_key[32];            /* BackupQuery.public_key of an admin; else all zero */
};

typedef void admin_handler(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request);

/* What a command says of who asks for it. */
struct admin_asked {
	Pxe__Asker asker;
	char who[MODEL_ASKER_MAX + 1], from[MODEL_ASKER_MAX + 1], what[MODEL_ASKED_MAX + 1];
	uint8_t request_id[16]; /* of a request that has none */
};

enum admin_pending_kind {
	ADMIN_PENDING_CHANGE,
	ADMIN_PENDING_TOKEN,
	ADMIN_PENDING_JOIN,
	ADMIN_PENDING_PUSH,    /* waits for the intake */
	ADMIN_PENDING_LOG,     /* waits for the worker that reads the history */
	ADMIN_PENDING_VERIFY,  /* waits for the puller's reading */
	ADMIN_PENDING_COMMIT,  /* the timer reports the progress of a pushed image */
	ADMIN_PENDING_HOOK,    /* waits for who receives a webhook's test */
	ADMIN_PENDING_LIST,    /* waits until this node's state is the newest */
	ADMIN_PENDING_STATUS,  /* waits until the profiles of revision `number` are checked */
	ADMIN_PENDING_PROBE,   /* its `request` waits until `number` probes have ended */
	ADMIN_PENDING_FOREIGN, /* its `request` waits for the offers of other DHCP servers */
	ADMIN_PENDING_KEYS,    /* new API keys wait for the replies that are held */
	ADMIN_PENDING_LONG,    /* waits for its turn, or is made piece by piece */
	ADMIN_PENDING_POWER, /* waits for the log, then for a management controller; or the other way */
	ADMIN_PENDING_POWER_RETRY, /* waits for the result of the first request, by the timer */
	ADMIN_PENDING_POWER_STORE, /* its result is to be proposed again, by the timer */
};

/* The reply to a power request. */
struct admin_power_result {
	Pxe__AdminStatus status;
	Pxe__PowerState state;
	bool changed;
	uint64_t at_ms;
	char text[ADMIN_TEXT_BYTES], note[POWER_NOTE_BYTES];
	char fact[ADMIN_TEXT_BYTES]; /* as in PowerResult */
	const char *code, *field;    /* literals, or NULL; the field is not stored */
};

struct admin_pending;
struct power_login;
struct rollout_power;

/* How a long answer is made (admin_long.c). */
struct admin_maker {
	/* The work, which may borrow from `pending`; NULL: the client was told why there is none. */
	void *(*begin)(struct admin_pending *pending);
	/* The next ADMIN_PIECE_RECORDS. False: the client has its last reply. */
	bool (*next)(void *work);
	void (*free)(void *work);
};

struct admin_pending {
	struct admin *admin; /* NULL: the server is closed, only free this */
	LIST_ENTRY(admin_pending) link;
	struct admin_client client;
	enum admin_pending_kind kind;
	uint8_t request_id[16];
	bool has_request_id;
	char boot_of[64]; /* CHANGE: it arms or cancels the next boot of this host; "": no */
	bool cancels;     /* CHANGE: ... it cancels */
	uint64_t cancels_rollout; /* CHANGE: the number of the rollout that it cancels; 0: none */
	uint64_t left_rollout;    /* CHANGE: ... a host of this rollout; 0: of none */
	char profile[64];         /* CHANGE: it writes this profile; "": no */
	bool may_disarm;          /* CHANGE: it writes or removes an object */
	bool member_removed;      /* CHANGE: it takes a node out */
	bool imported;            /* CHANGE: a lease of another server */
	char *warnings; /* CHANGE, PUSH: lines for the message of a success; freed with this */
	struct admin_asked asked;    /* JOIN, PUSH */
	struct admin_values *values; /* PUSH: what `asked` borrows; freed with this */
	char text[256];              /* CHANGE: what is done; TOKEN: the token; COMMIT: the image */
	uint8_t key[32];             /* JOIN: the joiner's public key; PUSH, COMMIT: SHA-256 */
	uint64_t number; /* TOKEN: expiry in ms; COMMIT: revision; VERIFY: lost replies */
	size_t holders;  /* COMMIT: as last told */
	bool published;
	uint64_t told_ms;
	size_t without_room;             /* COMMIT: nodes, when it began at since_ms */
	uint64_t since_ms;               /* LIST and LONG, too */
	Pxe__ListQuery *list;            /* LIST, LONG: freed with this */
	Pxe__AdminRequest *request;      /* LIST, instead of that: freed with this */
	admin_handler *handler;          /* ... for that request */
	struct timeline_filter *filter;  /* LOG: freed with this */
	const struct admin_maker *maker; /* LONG */
	void *work;                      /* LONG: the maker's; NULL: it has not begun */
	/* POWER: `text` is the host; of a login, `number` is the state found. */
	struct power_goal power;
	struct admin_power_result power_result;
	/* POWER: gets the result instead of a client, unless it is NULL. */
	void (*on_switched)(struct admin_pending *pending, const Pxe__PowerResult *result);
	/* POWER: with on_switched, called before the reset. admin_power_proceed() must follow. */
	void (*on_ready)(void *pending);
	bool awaits_wake;  /* ... and the reset is a Wake-on-LAN packet */
	char pin[56];      /* POWER: of a login, the controller's key */
	bool is_other_key; /* ... not the one that it had before */
};

struct admin_watcher {
	bool used;
	struct admin_client client;
	struct timeline_filter *filter; /* freed when the slot is used again */
	uint64_t dropped, told_ms;
};

/* Leases of another server that the events have not heard of yet. */
struct admin_imported {
	size_t taken;
	uint64_t newest_ms; /* of the loop's time */
	char who[ADMIN_USER_BYTES + 8];
};

/* The last result of boot_check(), which is too costly to repeat for every status. */
struct admin_boot_cache {
	struct boot_report report;
	uint64_t revision, expires_ms;
	struct boot_report next;
	uint64_t next_revision;
	bool is_checking; /* `next` is in progress */
	bool is_large;    /* `report` took several pieces, so only ticks work on the next */
};

/* The last survey of all machines. All zero is an empty cache. */
struct admin_survey_cache {
	struct boot_survey *survey;
	uint64_t epoch, revision, made_ms;
};

/* The last search for other DHCP servers. */
struct admin_foreign {
	char interface[MODEL_NAME_MAX + 1]; /* "": there is no result */
	uint32_t server_ip;                 /* 0: none has answered */
	int error;
	uint64_t at_ms;
	bool is_searching;
};

struct admin {
	struct admin_config config;
	struct admin_door doors[ADMIN_DOORS];
	struct gate *gate; /* of the doors by TCP; NULL: there are none */
	/* The API's keys that are good: the newest first; and where the sockets have them. */
	struct cluster_key keys[MODEL_API_KEYS_MAX];
	struct gate_key gate_keys[GATE_KEYS_MAX];
	size_t key_count;
	int keys_told_error;
	/* Addresses that clients come to straight, with the only key that there is. */
	struct {
		bool open;
		uint8_t secret_key[32];
		char endpoint[GATE_DOORS_MAX][80];
		unsigned rest; /* ticks before they are opened again */
	} direct;
	char socket_path[108];
	uv_timer_t timer;  /* 200 ms: progress of pushes; keep-alive of watchers */
	uv_timer_t newest; /* runs while more LIST wait for their answer than one turn gives */
	uv_timer_t pushes; /* runs once after an image version has changed */
	uv_timer_t lane, web_lane;          /* each runs while a LONG is in it */
	LIST_HEAD(, admin_pending) pending; /* newest first */
	TAILQ_HEAD(, admin_held) held;      /* replies that wait until their change is served */
	size_t pending_count;               /* of both */
	unsigned keys_waits;                /* ADMIN_PENDING_KEYS */
	struct admin_unread *unread;        /* a list; NULL at first */
	struct admin_limits *limits;
	struct admin_watcher watchers[ADMIN_WATCHERS_MAX];
	size_t watchers_end; /* no slot from this index on has ever been used */
	uint64_t watch_handle;
	admin_web_cb *on_web;         /* NULL: nobody asks by HTTP */
	admin_pause_cb *should_pause; /* may be NULL */
	void *web_ctx;
	struct admin_stats stats;
	struct admin_imported imported;
	struct admin_boot_cache boot_cache;
	struct admin_survey_cache survey_cache;
	struct model_promises promises; /* of the state at the log index promises_index */
	uint64_t promises_index;
	struct admin_trial *trial;   /* the list of those that have a copy of the state */
	struct admin_probes *probes; /* NULL until the first one */
	struct admin_foreign foreign;
	struct rollout_power *rollout_power;
	uint64_t
		rollouts_posted_ms; /* changes of rollouts up to this stamp have had their events */
	uint64_t join_told_ms, joins_untold; /* refused joins in the log */
	uint64_t join_second; /* of the loop's time; joins with unknown tokens in it */
	unsigned joins_in_second;
};

/* admin_requests.h */
#define ADMIN_DECLARE(body, handler, role, quorum, reply) admin_handler handler;
ADMIN_REQUESTS(ADMIN_DECLARE)

/* admin_lookup.c; functions that find nothing return NULL. */
const struct model *admin_model(const struct admin *admin);
struct replica_view admin_view(const struct admin *admin);
const Pxe__Member *admin_self(const struct admin *admin);
size_t admin_members(const struct admin *admin, const Pxe__Member *ret_members[MODEL_MEMBERS_MAX]);
/* Is `id` one of `ids`? */
bool admin_is_listed(const uint64_t *ids, size_t count, uint64_t id);
/* with_leaving: also a member that is being removed. */
const Pxe__Member *admin_member_of_key(
	const struct admin *admin, const uint8_t key[32], bool with_leaving);
/* `id` has TOKEN_ID_BYTES. */
const Pxe__Token *admin_token_of(const struct admin *admin, const uint8_t *id);
/* Of this node; all 0 if it serves no DHCP. */
void admin_isolation(const struct admin *admin, struct dhcp_isolation *ret_isolation);
struct admin_waits admin_waits(const struct admin *admin);
/* Makes the event one of this host's machine. */
void admin_name_machine(const struct admin *admin, const char *name, struct event *event);

/* admin_send.c */
/* Send to a client. -EHOSTUNREACH: it is gone; -EAGAIN: its queue is full, the reply was dropped
 * and counted. */
int admin_send(const struct admin_client *client, const void *data, size_t bytes);
/* Holds a copy until the nodes serve the state that this node has applied (replica_when_served()). */
void admin_send_when_served(const struct admin_client *client, const void *data, size_t bytes);
/* Sends all held replies now. Call it before their connections are closed. */
void admin_send_held(struct admin *admin);
/* Bytes that this key's clients have not been sent yet. */
size_t admin_unread_bytes(const struct admin_unread *all, const char *key);
/* Forgets the keys that have no unread replies. With `is_end` it forgets all, although messages may remain. */
void admin_unread_forget(struct admin_unread **all, bool is_end);

/* admin_reply.c */
/* Set sequence (and, on the last reply, the members) and send; the confirmation of a change is held
 * until that change is served. The reply's own fields are borrowed. */
int admin_reply(const struct admin_client *client, Pxe__AdminReply *reply);
/* A reply with this body, whose type selects the member of AdminReply.body. */
int admin_reply_part(const struct admin_client *client, const ProtobufCMessage *body, bool more);
/* The same as the final reply. */
void admin_reply_body(const struct admin_client *client, const ProtobufCMessage *body);
/* Sends `refusal` as the final reply and returns true, unless it is NULL. */
bool admin_refuse(const struct admin_client *client, Pxe__AdminStatus status, const char *refusal);
bool admin_refuse_as(const struct admin_client *client, Pxe__AdminStatus status,
	struct diag_advice advice, const char *refusal);
/* A last reply that is only a status and a line. */
#define admin_reply_text(client, status, ...)                                                      \
	admin_reply_as((client), (status), NO_CODE, __VA_ARGS__)
/* The same with a specific diagnostic code. */
void admin_reply_as(const struct admin_client *client, Pxe__AdminStatus status,
	struct diag_advice advice, const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Sends the reply. If it is a refusal, it also gets its message as data. */
void admin_reply_refusal(const struct admin_client *client, Pxe__AdminReply reply,
	const struct model_refusal *known);
/* Refuses a request that may succeed in a moment. */
void admin_reply_busy(const struct admin_client *client, const char *fact);
/* The reply to a command that the model has refused. */
void admin_reply_verdict(const struct admin_client *client, const struct model_result *result);
/* The same of an error of vault_seal(). In a cluster's first second it has no key for secrets: then
 * pxectl is told to ask again. */
void admin_reply_unsealed(const struct admin_client *client, Pxe__AdminStatus status, int error);
/* NULL and an answer to the client when too many wait. */
struct admin_pending *admin_pending_new(
	const struct admin_client *client, enum admin_pending_kind kind);
/* For work that the node does by itself, whose amount the caller limits. It has no client. */
struct admin_pending *admin_pending_own(struct admin *admin, enum admin_pending_kind kind);
void admin_pending_free(struct admin_pending *pending);
/* A copy, in its `list`. */
void admin_pending_keep_query(struct admin_pending *pending, const Pxe__ListQuery *query);
/* False: too much of earlier answers is on the way to it, and it gets a refusal or nothing. */
bool admin_is_reading(const struct admin_client *client);

/* admin_request.c: decodes a request, checks it and calls its handler. */
void admin_on_request(
	struct admin *admin, struct admin_client *client, const uint8_t *data, size_t bytes);

/* admin_who.c */
/* Is it a member's or an operator's? */
bool admin_knows_key(const struct admin *admin, const uint8_t key[32]);
/* Keys are taken away while connections stand: asked for each request, and of who watches. Gives
 * the client its name and role. NULL, or why it may not ask. */
const char *admin_refuse_client(const struct admin *admin, struct admin_client *client);
/* What the client's role does not let it ask: NULL, or why, in ret_text. */
const char *admin_refuse_right(const struct admin_client *client, const Pxe__AdminRequest *request,
	char *ret_text, size_t text_bytes);

/* admin_keys.c */
/* The doors follow the API's keys; 0 or negative errno. */
int admin_keys_look(struct admin *admin);
void admin_keys_tick(struct admin *admin);
/* Clients come straight to the doors, or through the gate: whichever the keys need. */
void admin_keys_steer(struct admin *admin);

/* admin_describe.c */
/* "lease, dns": what differs between two records of one kind; "" if nothing does.
 * ", ..." at its end: there is more than fits. */
void admin_differ(const ProtobufCMessage *before, const ProtobufCMessage *after, char *ret_text,
	size_t text_bytes);
/* An object as it is now. NULL: there is none, or its kind has no rows in the field table. */
const ProtobufCMessage *admin_object_named(
	const struct model *model, Pxe__ObjectKind kind, const char *name);
const ProtobufCMessage *admin_object_before(const struct model *model, const Pxe__Put *put);
/* "host n01 added", before it is. */
void admin_describe(
	const struct model *model, const Pxe__Command *command, char *ret_text, size_t text_bytes);
/* "3 changes: host n01 added, host n02 added, ..." */
void admin_describe_all(const struct model *model, Pxe__Command *const *commands, size_t count,
	char *ret_text, size_t text_bytes);

/* admin_audit.c */
/* The command says who asks for it, and `what` it does; it borrows from ret_asked. */
void admin_audit(const struct admin *admin, const struct admin_client *client, const char *what,
	Pxe__Command *command, struct admin_asked *ret_asked);

/* admin_rename.c: a change that is a HostRename, and that the cluster's level admits. */
void admin_on_rename(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request);

/* admin_propose.c */
/* Propose what a node makes for an operator; the answer is a ChangeDone. `what` is done by it. */
void admin_propose(struct admin *admin, const struct admin_client *client,
	const Pxe__Command *command, const ProtobufCBinaryData *request_id, const char *what);
/* The same for a pending request, which it takes over. The command is not modified. */
void admin_propose_pending(struct admin *admin, struct admin_pending *pending,
	const Pxe__Command *command, const ProtobufCBinaryData *request_id);
/* The same for the removal of a secret from the vault. */
void admin_remove_secret(struct admin *admin, const struct admin_client *client, const char *name,
	const ProtobufCBinaryData *request_id, const char *what);
/* Was it decided before? Then the client gets its outcome. */
bool admin_answer_known(const struct admin_client *client, const uint8_t request_id[16]);

/* admin_disarm.c */
/* For each boot that the revisions from `first` to `last` disarmed: posts an event, and adds a line. */
void admin_report_disarmed(const struct admin_pending *pending, uint64_t first, uint64_t last,
	struct admin_warnings *warnings);
static inline struct admin_warnings admin_warnings_for(const struct admin_client *client)
{
	return (struct admin_warnings){.is_for_web = client->door->kind == ADMIN_DOOR_WEB};
}

/* admin_outcome.c */
Pxe__AdminStatus admin_status_of_verdict(Pxe__Verdict verdict);
/* Returns true if on_done(ctx, ...) will follow. Otherwise the client has the reason. */
bool admin_try_propose(const struct admin_client *client, Pxe__Command *command,
	replica_done_cb *on_done, void *ctx);
/* Proposes a command that the audit describes as `what`; on_done(pending, ...) follows. If it cannot
 * be proposed, replies with the reason and frees `pending`. */
void admin_submit(struct admin_pending *pending, Pxe__Command command, const char *what,
	replica_done_cb *on_done);
/* For on_done: was the command applied? If not, the client gets the reason; `unknown` is the text
 * for an unknown outcome, or NULL for the usual one. */
bool admin_is_applied(const struct admin_pending *pending, enum replica_outcome outcome,
	const struct model_result *result, const char *unknown);
/* To who asked for a change that could not be proposed, or whose outcome is not known. */
void admin_reply_unproposed(const struct admin_client *client, enum replica_outcome outcome);
/* `detail`, or the name of the verdict if that is empty. */
const char *admin_verdict_text(Pxe__Verdict verdict, const char *detail);
/* "from pxe1" (the unix socket), "from pxe2" (its pxectl came here), "by alice". */
const char *admin_asker(const struct admin *admin, const struct admin_client *client,
	char *ret_text, size_t text_bytes);

/* admin_change.c */
/* What an operator may not do: NULL, or why. command may be NULL. if_revision guards the
 * set that it belongs to; 0: none. */
const char *admin_refuse_change(
	const struct admin *admin, const Pxe__Command *command, uint64_t if_revision);
/* admin_import.c: several leases of another server in a request. */
void admin_on_import(
	struct admin *admin, const struct admin_client *client, const Pxe__LeaseImport *request);
/* A single one that is here as it is: then it is answered. */
bool admin_import_is_known(
	struct admin *admin, const struct admin_client *client, const Pxe__LeaseImport *request);
/* So many were taken over: told to the events, all together, by the tick. */
void admin_import_count(struct admin *admin, const struct admin_client *client, size_t taken);
void admin_import_tick(struct admin *admin, uint64_t now_ms);
/* No tick comes any more: those that it has not told yet. */
void admin_import_close(struct admin *admin);
/* admin_quorum.c: "no quorum: 1 of 3 voters answers (pxe3); pxe1 unreachable for 4m 12s ..." */
char *admin_quorum_line(const struct replica_view *view, const struct model *model, char *ret_text,
	size_t text_bytes);
/* "bring back 1 of pxe1, pxe2; ..." */
char *admin_quorum_advice(const struct replica_view *view, const struct model *model,
	char *ret_text, size_t text_bytes);
/* Both, for who asked for a change. */
char *admin_quorum_text(const struct admin *admin, char ret_text[ADMIN_TEXT_BYTES]);
bool admin_is_removed(const struct admin *admin);
/* The other voter, if `self` is a server of a pair [R11]; otherwise NULL. */
const Pxe__Member *admin_partner(const struct model *model, uint64_t self);
bool admin_is_left_behind(const struct admin *admin);
/* Does this node have a quorum, in a cluster that has not continued without it? */
bool admin_is_current(const struct admin *admin);
void admin_reply_no_quorum(const struct admin_client *client);

static inline bool admin_is_rolled_back(const struct replica_member_view *member)
{
	return member->live && member->status.owed != 0 && member->status.owed != UINT64_MAX;
}

/* Is a voter rolled back, and are the other running voters no majority? */
bool admin_rollback_blocks(const struct replica_view *view);

/* admin_newest.c: calls the handler once this node has applied all earlier changes, or sends a refusal.
 * The request's body must have no unknown fields. */
void admin_when_newest(struct admin *admin, const struct admin_client *client,
	const Pxe__AdminRequest *request, admin_handler *handler);

/* admin_list.c */
/* What admin_on_list() answers where the node's copy will do. */
void admin_give_list(
	struct admin *admin, const struct admin_client *client, const Pxe__ListQuery *query);
/* admin_long.c: answered by `maker` when it is its turn. query may be NULL. */
void admin_long_ask(const struct admin_client *client, const struct admin_maker *maker,
	const Pxe__ListQuery *query);
/* The same for work that has begun; maker->begin is not used. Takes `work` over. */
void admin_long_continue(
	const struct admin_client *client, const struct admin_maker *maker, void *work);
/* Frees it, however far it is. */
void admin_long_drop(struct admin_pending *pending);
/* admin_alone.c: the journal's entries, or only that of `only_ip`, for a list of leases. NULL: none. */
struct admin_alone *admin_alone_new(const struct admin *admin, ipaddr only_ip, uint64_t now_ms);
void admin_alone_free(struct admin_alone *alone);
size_t admin_alone_count(const struct admin_alone *alone);
/* The entries are in the order of their addresses. */
ipaddr admin_alone_ip(const struct admin_alone *alone, size_t i);
/* Returns true if the journal has a newer lease of the address. Call it for each lease of the state. */
bool admin_alone_replaces(struct admin_alone *alone, const Pxe__Lease *stored);
/* Afterwards, this visits entry i if it is a running lease that the state does not have. */
void admin_alone_visit(const struct admin_alone *alone, size_t i,
	void (*visit)(void *ctx, Pxe__Lease *lease), void *ctx);
/* admin_boot_cache.c: the check of the profiles in use, which takes several ticks if they are many. */
/* The last complete report. If that is outdated, this begins the next one. */
const struct boot_report *admin_boot_cache_report(struct admin *admin);
/* Does the report cover this revision, or the present one? */
bool admin_boot_cache_covers(const struct admin *admin, uint64_t revision);
/* Continues the next report. False: none is in progress. */
bool admin_boot_cache_continue(struct admin *admin);
/* admin_status.c */
void admin_status_tick(struct admin *admin);
/* What admin_on_status() answers. */
Pxe__Status *admin_status_new(struct admin *admin);
void admin_status_free(Pxe__Status *status);
/* admin_service.c: service addresses, for the status. */
struct admin_service {
	size_t count;
	Pxe__ServiceAddress address[MODEL_SERVICE_MAX], *list[MODEL_SERVICE_MAX];
	char *held_by[MODEL_SERVICE_MAX][MODEL_MEMBERS_MAX];
	char *from[MODEL_SERVICE_MAX][MODEL_MEMBERS_MAX];
	char problem[MODEL_SERVICE_MAX][300];
};
/* Pure. now_ms: cluster time. Borrows from model and view. */
void admin_service_fill(const struct model *model, const struct replica_view *view, uint64_t now_ms,
	struct admin_service *ret_service);
/* Addresses of the bits in held_slots: their number, at most MODEL_SERVICE_MAX. */
size_t admin_service_held(const struct model *model, uint32_t held_slots,
	ProtobufCBinaryData ret_ips[MODEL_SERVICE_MAX]);
/* admin_readers.c: machines that read from images by NFS, and so have their root there or install
 * themselves. */
void admin_readers_fill(const struct admin *admin, Pxe__Status *status);
/* The same of a list by address. Pure; adds to what is there. */
void admin_readers_count(const struct model *model, const struct nfs_reader *list, size_t count,
	Pxe__Status *ret_status);
struct admin_readers {
	size_t count;
	Pxe__ImageReader **list; /* who read last comes first */
};
/* To be freed. Borrows from the model. */
struct admin_readers *admin_readers_new(const struct admin *admin);
void admin_readers_free(struct admin_readers *readers);
/* admin_power.c: the login for a host's BMC, from the vault; 0 or negative errno. Wipe it after use. */
int admin_power_read_login(
	const struct admin *admin, const char *host, struct power_login *ret_login);
/* Returns true if the host cannot be switched. */
bool admin_power_refuse(const struct admin *admin, const Pxe__Host *host, Pxe__PowerAction action,
	struct diag *ret_refusal);
/* False if another node is better placed to switch the host. */
bool admin_power_is_ready(const struct admin *admin, const char *host);
/* Sends a command that the log has already assigned to this node. Takes the record over. */
void admin_power_switch(struct admin_pending *pending, const Pxe__PowerQuery *query);
void admin_power_proceed(struct admin_pending *pending, bool is_allowed);
/* admin_power_result.c */
/* Sends pending->power_result, and stores it for retries if the request has an id. Takes the record
 * over. */
void admin_power_conclude(struct admin_pending *pending);
/* Was a power request with this id accepted before, by any node? */
bool admin_power_is_retry(const struct admin *admin, const uint8_t request_id[16]);
/* Replies with the result of the first request, now or when there is one. Takes the record over. */
void admin_power_replay(struct admin_pending *pending);
void admin_power_tick(struct admin *admin);
/* admin_level.c: the level of the state, and who holds it back. */
struct admin_level {
	struct duty_level state;
	size_t held_count, members_held; /* members come first; then "hold-upgrade=yes" */
	char held_by[MODEL_MEMBERS_MAX + 1][112], *list[MODEL_MEMBERS_MAX + 1];
	Pxe__LevelHold holds[MODEL_MEMBERS_MAX + 1];
};
void admin_level_get(const struct admin *admin, struct admin_level *ret_level);
/* A member's version; "": not known. Borrowed from the view. */
const char *admin_version_of(const struct replica_member_view *view);
/* What the level, or the members' versions, do not let be done yet: NULL, or what is missing where
 * and what to do, in ret_text. */
const char *admin_level_refuse(
	const struct admin *admin, const Pxe__Command *command, char *ret_text, size_t text_bytes);
/* Sends that as a refusal, and returns true, if there is one. */
bool admin_refuse_level(const struct admin_client *client, const Pxe__Command *command);
/* "--label needs 0.9.0 or newer on all nodes (pxe2 has 0.8.0)". Pure; now_ms: cluster time. */
char *admin_level_flaw_text(const struct state_level_flaw *flaw, const struct admin_level *level,
	uint64_t now_ms, char *ret_text, size_t text_bytes);
/* admin_watch.c */
/* Takes the filter over. */
void admin_watch_start(
	struct admin *admin, const struct admin_client *client, struct timeline_filter *filter);
void admin_watch_event(void *admin, const Pxe__Event *event);
void admin_watch_tick(struct admin *admin, uint64_t now_ms);
/* admin_boot.c */
#define ADMIN_LOG_LINES_MAX 1900 /* fewer than replies that may wait for a client */
/* admin_push.c */
void admin_push_tick(struct admin *admin, uint64_t now_ms);
/* admin_join.c */
void admin_on_join(
	struct admin *admin, const struct admin_client *client, const uint8_t *data, size_t bytes);

/* "963ms" tells nobody more than "1s". */
static inline uint64_t admin_whole_seconds(uint64_t ms)
{
	return ms < 1000 ? 1000 : ms;
}

/* ---- admin_dns.c */
/* Describes the first running node that cannot write its hosts file. Returns false if there is none. */
bool admin_stale_hosts_file(const struct admin *admin, char *ret_text, size_t text_bytes);

/* admin_node.c: `node remove --force` on the survivor of a pair, which has no quorum to commit the removal.
 * Returns false, and does nothing, unless the request is such a removal. Otherwise it probes the partner,
 * and refuses if that answers. If it does not, this node takes over, and `resume` gets the request again. */
bool admin_take_over(struct admin *admin, const struct admin_client *client,
	const Pxe__AdminRequest *request, admin_handler *resume);

#endif
