/* ctl/client/client.h: requests to the cluster, through whichever node responds.
 *
 * The client connects to the endpoints in order, 150 ms apart, and uses the first that is up: the
 * unix socket of the local node, then the members' TCP ports. A request without a reply after idle_ms
 * is also sent to the next node, with the same request id; the first reply wins. The state machine
 * applies a change once, however many nodes received it.
 *
 * Replies carry the list of members. A node saves it in DIRECTORY/endpoints, so that pxectl can reach
 * the other nodes while the local daemon is down.
 *
 * A node whose state is below STATE_LEVEL_MIN may ignore parts of a request, or answer in another form.
 * The client sends it no change, and rejects its replies unless ctl->reads_old_state is set.
 *
 * If a node refuses a change for its harms, the client prints them, asks as ctl_confirm() does, and sends
 * the change again as confirmed.
 *
 * Functions return an exit code and print the error. Those named client_try_* do not print it: see
 * client_error(). A `body` is a member of AdminRequest's oneof, such as &status_query.base. The
 * client owns the replies and lists that it returns (NULL on failure); they are valid until
 * client_release() or client_close().
 */
#ifndef CTL_CLIENT_CLIENT_H
#define CTL_CLIENT_CLIENT_H

#include "ctl/cli/ctl.h"
#include "ctl/client/link.h"

#define CLIENT_ANY_REPLY PXE__ADMIN_REPLY__BODY__NOT_SET
#define CLIENT_MALFORMED "the node's reply is malformed"

/* Reads the configuration and keys that the options select, without connecting. The first request
 * calls it for ctl->client. */
int client_open(struct ctl *ctl, struct client **ret_client);
void client_close(struct client *client);

/* Send a request and wait for its reply. A reply with a body other than `expected` is an error.
 * `ret_reply` may be NULL. */
int client_request(struct ctl *ctl, const ProtobufCMessage *body,
	Pxe__AdminReply__BodyCase expected, const Pxe__AdminReply **ret_reply);
int client_try_request(struct ctl *ctl, const ProtobufCMessage *body,
	Pxe__AdminReply__BodyCase expected, const Pxe__AdminReply **ret_reply);
/* For a request that takes a node up to wait_ms: no other node is tried during that time. */
int client_try_slow_request(struct ctl *ctl, const ProtobufCMessage *body, unsigned wait_ms,
	Pxe__AdminReply__BodyCase expected, const Pxe__AdminReply **ret_reply);

/* For a request that only the leader can answer: follows the reference in a follower's reply.
 * wait_ms as above, or 0. */
int client_leader_request(struct ctl *ctl, const ProtobufCMessage *body, unsigned wait_ms,
	Pxe__AdminReply__BodyCase expected, const Pxe__AdminReply **ret_reply);

/* client_release() frees the replies and lists received since client_mark(). A loop calls it in each
 * iteration, so that its memory does not grow. */
size_t client_mark(const struct ctl *ctl);
void client_release(struct ctl *ctl, size_t mark);

/* Why the last request failed; "" if it succeeded, or if the reason was printed already: client_open() has
 * failed, or a harm was not accepted. */
const char *client_error(const struct ctl *ctl);
/* The same as data, if a node has refused the request; or NULL. It lasts until another request fails. */
const Pxe__Refusal *client_refusal(const struct ctl *ctl);
/* Sets client_error(), for a reply that the caller cannot use. Returns `result`. */
int client_set_error(const struct ctl *ctl, int result, const char *text);
/* Prints client_error() unless `result` is CTL_OK, and returns `result`. */
int client_report(const struct ctl *ctl, int result);
/* Prints CLIENT_MALFORMED, for a reply with unusable content. Returns CTL_REFUSED. */
int client_malformed(const struct ctl *ctl);
/* The name of the node that replied last, or "the node". */
const char *client_answered(const struct ctl *ctl);

/* ---- common requests */

int client_status(struct ctl *ctl, const Pxe__Status **ret_status);
/* `node` NULL: as --node says. */
int client_try_status(
	struct ctl *ctl, const char *node, unsigned timeout_ms, const Pxe__Status **ret_status);
/* NULL if the cluster has no such node. */
const Pxe__NodeStatus *client_status_node(const Pxe__Status *status, const char *name);

enum client_detail {
	CLIENT_FULL,
	CLIENT_BRIEF,   /* profiles may lack the texts of their scripts and templates */
	CLIENT_READERS, /* image versions include the machines that read them */
	CLIENT_SERIALS, /* see ListQuery.serials */
	CLIENT_LOCKS,   /* see ListQuery.locks */
	CLIENT_STATUS,  /* as CLIENT_LOCKS, and see ListQuery.next_boots */
	CLIENT_EFFECTS, /* as CLIENT_BRIEF, and see ListQuery.effects */
};

/* List objects; `name` may be NULL. Prints a warning if the node has no quorum. */
int client_objects(
	struct ctl *ctl, Pxe__ObjectKind kind, const char *name, const Pxe__ObjectList **ret_list);
int client_try_objects(
	struct ctl *ctl, Pxe__ObjectKind kind, const char *name, const Pxe__ObjectList **ret_list);
int client_objects_with(struct ctl *ctl, Pxe__ObjectKind kind, const char *name,
	enum client_detail detail, const Pxe__ObjectList **ret_list);
int client_try_objects_with(struct ctl *ctl, Pxe__ObjectKind kind, const char *name,
	enum client_detail detail, const Pxe__ObjectList **ret_list);
/* The hosts that `name` matches (NULL: all), with their locks and what `profile` would do on each.
 * Like client_try_objects(), it does not print its error. */
int client_locks_for(
	struct ctl *ctl, const char *name, const char *profile, const Pxe__ObjectList **ret_hosts);
/* From a list of hosts with their locks; NULL: it is not locked. */
const Pxe__HostLock *client_list_find_lock(const Pxe__ObjectList *hosts, const char *host);
/* "host NAME" or "group NAME", from a list of hosts with CLIENT_LOCKS; NULL: it is not locked. */
const char *client_list_lock(const Pxe__ObjectList *hosts, const char *host);
/* From a list of hosts with their next boots; NULL: the host has none. */
const Pxe__NextBoot *client_list_next_boot(const Pxe__ObjectList *hosts, const char *host);
/* The cluster time at which a list was sent, even if its content is older. */
uint64_t client_list_now_ms(const Pxe__ObjectList *list);

struct client_done {
	uint64_t revision, id;
	char detail[512]; /* truncated to fit */
	Pxe__Cancelled cancelled;
};

/* Propose one change. */
int client_change(struct ctl *ctl, Pxe__Command *command, struct client_done *ret_done);
/* Also copies client_error() to `ret_text`, which may be NULL. */
int client_try_change(struct ctl *ctl, Pxe__Command *command, struct client_done *ret_done,
	char *ret_text, size_t text_bytes);

/* ---- requests with several replies */

struct client_call {
	unsigned idle_ms;  /* 0: 2 s. Silence after which the next node is asked */
	unsigned total_ms; /* 0: --timeout, or 10 s since a reply's last part. UINT_MAX: no limit */
	/* Only the node that is asked first: the request belongs to what it holds (image push). */
	bool sticky;
	bool awaits_election; /* with `sticky`: the request is repeated there while a leader is elected */
	/* A stream such as watch; needs idle_ms. After the first reply it reconnects for as long as
	 * it takes, and it is a success if the time ends while a node answers. */
	bool ends_in_time;
	bool is_confirmed; /* a node has reviewed the change, and the operator has accepted its harms */
	/* Each reply; the last has more == false. False: that is enough. */
	bool (*on_reply)(void *ctx, const Pxe__AdminReply *reply);
	/* The answer is a refusal, which says more than its text. May be NULL. */
	void (*on_refused)(void *ctx, const Pxe__AdminReply *reply);
	/* The node whose parts came is gone, all begins anew elsewhere. May be NULL. */
	void (*on_restart)(void *ctx);
	void *ctx;
};

/* Pass each reply to call->on_reply. Returns the exit code for the last reply's status, or
 * CTL_UNREACHABLE or CTL_UNKNOWN. */
int client_stream(struct ctl *ctl, const ProtobufCMessage *body, const struct client_call *call);
int client_try_stream(
	struct ctl *ctl, const ProtobufCMessage *body, const struct client_call *call);

/* A stream of events that outlasts node failures. It ends when call.on_reply says so, or successfully
 * after --timeout. Only the callbacks and ctx of `call` count. */
int client_watch(struct ctl *ctl, const ProtobufCMessage *body, struct client_call call);

/* ---- many requests in flight, without fail-over, to the node that replied last */

/* Replies arrive in any order and carry their request's sequence number. Both functions fail with
 * CTL_UNREACHABLE when the connection is lost. */
int client_send(struct ctl *ctl, const ProtobufCMessage *body, uint64_t *ret_sequence);
/* The next reply, which the caller frees; NULL after the timeout. */
int client_take(struct ctl *ctl, unsigned timeout_ms, Pxe__AdminReply **ret_reply);

#endif
