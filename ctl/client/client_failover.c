/* One request in flight: which node to connect to and send it to next, and when to give up. */
#include "ctl/client/client_impl.h"

#include "proto/base/clock.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/rule_level.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CLIENT_STAGGER_MS 150u
#define CLIENT_IDLE_MS    2000u
#define CLIENT_TOTAL_MS   10000u
/* How long "no quorum" is asked again: a leader may just be chosen. */
#define CLIENT_ELECTION_MS 1500u
/* How long a node is asked again that says it is about to be ready. */
#define CLIENT_AGAIN_MS  5000u
#define CLIENT_REDIAL_MS 500u

/* Closed links are dialled again when they are needed. ZeroMQ does not recover from a failed
 * handshake, and does not notice that a peer lost its power. */
void client_failover_close_links(struct client *client, bool only_failed)
{
	for (size_t i = 0; i < ENDPOINTS_MAX; i++) {
		if (client->dialled[i] && (!only_failed || client->links[i].state == LINK_DEAD)) {
			link_close(&client->links[i]);
			client->dialled[i] = false;
		}
	}
}

struct request {
	struct ctl *ctl;
	struct client *client;
	const struct client_call *call;
	const uint8_t *data;
	size_t bytes;
	uint64_t sequence;
	uint64_t start_ms, heard_ms, dialled_ms, election_ms;
	bool sent[ENDPOINTS_MAX], no_quorum[ENDPOINTS_MAX];
	int asked;     /* the link asked last, -1 none */
	int bound;     /* the link whose parts are being taken, -1 none */
	int explainer; /* the first link in the list that has reported no quorum, -1 none */
	enum client_purpose purpose;
	bool any_sent, answered;
	bool was_streaming;  /* a stream that had begun: it outlasts its connection */
	unsigned unanswered; /* attempts without a final reply: their nodes may still act on them */
	int exit_code;
	char quorum_text[CLIENT_TEXT_BYTES];
};

/* --node pins; without keys only the unix socket can be dialled. */
static bool may_dial(const struct request *request, size_t i)
{
	const struct endpoint *endpoint = &request->client->endpoints.list[i];

	if (!endpoint->local && !request->client->endpoints.have_keys)
		return false;
	return request->ctl->node == NULL || strcmp(request->ctl->node, endpoint->name) == 0;
}

static void dial_one(struct request *request, size_t i)
{
	struct client *client = request->client;
	const struct endpoint *endpoint = &client->endpoints.list[i];

	client->dialled[i] = true;
	request->dialled_ms = clock_now_ms();
	link_open(&client->links[i], client->zmq, endpoint->url,
		endpoint->local ? NULL : &client->endpoints.keys);
}

/* Dial the next candidate that was not dialled yet. */
static bool dial_next(struct request *request)
{
	for (size_t i = 0; i < request->client->endpoints.count; i++) {
		if (!request->client->dialled[i] && may_dial(request, i)) {
			dial_one(request, i);
			return true;
		}
	}
	return false;
}

static bool is_usable(const struct request *request, size_t i)
{
	return request->client->dialled[i] && may_dial(request, i) &&
	       request->client->links[i].state == LINK_UP;
}

/* The link to ask: the one that answered last, else the first that is up and was not asked yet. -1:
 * none. */
static int choose(const struct request *request)
{
	int current = request->client->current;

	if (current >= 0 && is_usable(request, (size_t)current) && !request->sent[current])
		return current;
	for (size_t i = 0; i < request->client->endpoints.count; i++)
		if (is_usable(request, i) && !request->sent[i])
			return (int)i;
	return -1;
}

static bool is_trying(const struct request *request)
{
	for (size_t i = 0; i < request->client->endpoints.count; i++) {
		const struct link *link = &request->client->links[i];
		if (request->client->dialled[i] && may_dial(request, i) &&
			link->state == LINK_TRYING && link->cause == LINK_NO_CAUSE)
			return true;
	}
	return false;
}

static void ask(struct request *request, int i)
{
	if (link_send(&request->client->links[i], request->data, request->bytes) == 0) {
		request->sent[i] = true;
		request->any_sent = true;
		request->unanswered++;
		request->asked = i;
		request->heard_ms = clock_now_ms();
	} else {
		request->client->links[i].state = LINK_DEAD;
	}
}

static bool all_refuse_key(const struct request *request)
{
	const struct client *client = request->client;
	unsigned refuse = 0;

	for (size_t i = 0; i < client->endpoints.count; i++) {
		if (!client->dialled[i] || !may_dial(request, i))
			continue;
		if (client->links[i].cause != LINK_KEY_REFUSED)
			return false;
		refuse++;
	}
	return refuse > 0;
}

/* Nobody could be asked: one line for each that was tried. */
static int fail_unreachable(struct request *request)
{
	struct client *client = request->client;
	unsigned tried = 0, other_key = 0;
	bool key_refused = all_refuse_key(request);
	struct strbuf text = strbuf_over(client->text, sizeof client->text);

	if (key_refused)
		strbuf_printf(&text,
			"no node accepts this key; an admin can create a new one with pxectl key "
			"add");
	else if (request->ctl->node != NULL)
		strbuf_printf(&text, "node %s does not answer", request->ctl->node);
	else
		strbuf_printf(&text, "no node answers");
	for (size_t i = 0; i < client->endpoints.count; i++) {
		const struct endpoint *endpoint = &client->endpoints.list[i];
		const char *address = strstr(endpoint->url, "://") + 3;
		if (!client->dialled[i] || !may_dial(request, i))
			continue;
		tried++;
		other_key += client->links[i].cause == LINK_OTHER_KEY;
		strbuf_printf(&text, "\n  %s%s%s: %s", endpoint->name,
			endpoint->name[0] != '\0' ? " at " : "", address,
			endpoint->local && access(address, F_OK) != 0
				? "no such socket: pxed is not running"
			: endpoint->local && access(address, W_OK) != 0
				? "permission denied: use sudo"
			: client->links[i].state == LINK_UP ? "connected, but does not answer"
							    : link_cause_text(&client->links[i]));
	}
	if (tried > 0 && other_key == tried) {
		strbuf_printf(&text,
			"\n"
			"  If the cluster's API key was changed since this host last connected, "
			"ask an admin for it (pxectl cluster info),\n"
			"  then run once: pxectl --server-key 'KEY' status");
	}
	if (tried == 0 && request->ctl->node != NULL && client->endpoints.have_keys)
		strbuf_printf(&text, ": there is no node of that name");
	else if (!client->endpoints.have_keys && client->endpoints.no_keys_why[0] != '\0')
		strbuf_printf(
			&text, "\n  other nodes were not tried: %s", client->endpoints.no_keys_why);
	return key_refused ? CTL_NOT_ALLOWED : CTL_UNREACHABLE;
}

static bool may_be_applied(const struct request *request)
{
	return request->purpose == CLIENT_CHANGES && request->unanswered > 0;
}

static int fail_unknown(struct request *request, const char *cause)
{
	snprintf(request->client->text, sizeof request->client->text,
		"%s: it is unknown whether the change was applied.\n"
		"  Run it again, it is safe: a change is never applied twice",
		cause);
	return CTL_UNKNOWN;
}

static int fail_unanswered(struct request *request)
{
	uint64_t waited_s = (clock_now_ms() - request->start_ms) / 1000;
	char cause[64] = "the connection was lost before the node answered";

	if (may_be_applied(request)) {
		if (waited_s > 0)
			snprintf(cause, sizeof cause, "no answer in %llu s",
				(unsigned long long)waited_s);
		return fail_unknown(request, cause);
	}
	if (request->election_ms == 0)
		return fail_unreachable(request);
	snprintf(request->client->text, sizeof request->client->text, "%s", request->quorum_text);
	return CTL_NO_QUORUM;
}

/* ---- replies */

static void learn(struct request *request, const Pxe__AdminReply *reply)
{
	struct client *client = request->client;

	if (reply->n_members == 0 ||
		(client->members_known && client->members_revision == reply->members_revision))
		return;
	client->members_known = true;
	client->members_revision = reply->members_revision;
	endpoints_learn(&client->endpoints, reply->members, reply->n_members);
	endpoints_keep(&client->endpoints, reply->members, reply->n_members);
}

/* Returns true if the request is to be retried. The node may be isolated, or a leader is being elected,
 * so go_on() tries the other nodes and then all of them again, for a while. Each node explains the lack
 * of a quorum in its own way, so the request ends with the reply of the first one in the list, which
 * is the local node if there is one. */
static bool note_no_quorum(struct request *request, int i, const char *text)
{
	uint64_t now = clock_now_ms();

	if (request->explainer < 0 || i < request->explainer ||
		request->client->links[request->explainer].state != LINK_UP)
		request->explainer = i;
	if (i == request->explainer)
		snprintf(request->quorum_text, sizeof request->quorum_text, "%s", text);
	request->no_quorum[i] = true;
	if (request->election_ms == 0)
		request->election_ms = now;
	return (!request->call->sticky || request->call->awaits_election) &&
	       (now - request->election_ms < CLIENT_ELECTION_MS || i != request->explainer);
}

static unsigned total_ms(const struct request *request)
{
	if (request->call->total_ms != 0)
		return request->call->total_ms;
	return request->ctl->timeout_ms != 0 ? request->ctl->timeout_ms : CLIENT_TOTAL_MS;
}

/* Time is left to hear the refusal, if it stays one. */
static bool is_worth_asking_again(const struct request *request, const Pxe__AdminReply *reply)
{
	uint64_t spent_ms = clock_now_ms() - request->start_ms;

	return reply->again && spent_ms < CLIENT_AGAIN_MS && spent_ms < total_ms(request) / 2;
}

/* All that could be asked said "no quorum", or one "not yet": ask them once more. */
static void ask_again(struct request *request)
{
	clock_sleep_ms(100);
	memset(request->sent, 0, sizeof request->sent);
	memset(request->no_quorum, 0, sizeof request->no_quorum);
	request->asked = -1;
}

/* These statuses judge the change itself, so they hold for every attempt. The others describe one
 * node at one moment. */
static bool is_verdict(Pxe__AdminStatus status)
{
	return status == PXE__ADMIN_STATUS__ADMIN_INVALID ||
	       status == PXE__ADMIN_STATUS__ADMIN_NOT_FOUND ||
	       status == PXE__ADMIN_STATUS__ADMIN_CONFLICT;
}

/* Returns the exit code. */
static int fail_refused(struct request *request, const Pxe__AdminReply *reply)
{
	if (may_be_applied(request) && !is_verdict(reply->status))
		return fail_unknown(
			request, reply->status == PXE__ADMIN_STATUS__ADMIN_NO_QUORUM
					 ? "an attempt is unanswered, and a retry found no quorum"
					 : "an attempt is unanswered, and a retry did not succeed");
	const char *text = request->ctl->omits_remedies && reply->refusal != NULL
				   ? reply->refusal->fact
				   : reply->message;

	snprintf(request->client->text, sizeof request->client->text, "%s",
		text[0] != '\0' ? text : "the node refused the request without a reason");
	if (reply->refusal != NULL)
		request->client->refusal = msg_copy(&reply->refusal->base);
	if (request->call->on_refused != NULL)
		request->call->on_refused(request->call->ctx, reply);
	return (int)ctl_exit_of(reply->status);
}

const char *client_answered(const struct ctl *ctl)
{
	const struct client *client = ctl->client;
	const char *name = client == NULL || client->current < 0
				   ? ""
				   : client->endpoints.list[client->current].name;

	return name[0] != '\0' ? name : "the node";
}

/* A list has the level in its body. */
static uint32_t level_of(const Pxe__AdminReply *reply)
{
	return reply->level == 0 && reply->body_case == PXE__ADMIN_REPLY__BODY_OBJECTS
		       ? reply->objects->level
		       : reply->level;
}

/* A node that has no state yet reports a low level too, but lists no members. Only the last part of a
 * reply shows the difference. */
static bool has_old_state(const Pxe__AdminReply *reply)
{
	return level_of(reply) < STATE_LEVEL_MIN && reply->n_members > 0;
}

/* Returns the exit code. */
static int fail_old_state(struct request *request, uint32_t level)
{
	struct client *client = request->client;
	Pxe__Refusal refusal = PXE__REFUSAL__INIT;
	char fact[256], remedy[256];

	snprintf(fact, sizeof fact,
		"%.63s is at feature level %u, and this pxectl requires at least level %d, that of %s. Nothing was changed",
		client_answered(request->ctl), level != 0 ? level : 1, STATE_LEVEL_MIN,
		rule_level_release(STATE_LEVEL_MIN));
	snprintf(remedy, sizeof remedy,
		"Install %s on all nodes, and wait until pxectl status shows that the state is converted. Or use the pxectl of the nodes' release",
		rule_level_needs(rule_level_max()));
	snprintf(client->text, sizeof client->text, "%s.\n  %s", fact, remedy);
	refusal.code = (char *)(uintptr_t)CODE_NAME(level_too_low); /* only read */
	refusal.fact = fact;
	refusal.remedy = remedy;
	client->refusal = msg_copy(&refusal.base);
	return CTL_REFUSED;
}

/* True: the request is finished. */
static bool on_reply(struct request *request, int i, const Pxe__AdminReply *reply)
{
	struct client *client = request->client;

	if (!reply->more && request->unanswered > 0)
		request->unanswered--;
	if (request->bound >= 0 && request->bound != i)
		return false; /* parts of another node's answer do not fit */
	client->current = i;
	request->heard_ms = clock_now_ms();
	request->answered = true;
	request->was_streaming = request->call->ends_in_time;
	learn(request, reply);
	endpoints_trust(&client->endpoints, reply->api_public_key.data, reply->api_public_key.len);
	if (level_of(reply) >= STATE_LEVEL_MIN || (!reply->more && !has_old_state(reply)))
		client->is_level_checked = true;
	if (request->purpose == CLIENT_READS && has_old_state(reply)) {
		request->exit_code = fail_old_state(request, level_of(reply));
		return true;
	}
	if (is_worth_asking_again(request, reply)) {
		ask_again(request);
		return false;
	}
	if (reply->status == PXE__ADMIN_STATUS__ADMIN_NO_QUORUM &&
		note_no_quorum(request, i, reply->message))
		return false;
	request->election_ms = 0; /* a stream that has begun has no deadline of an election */
	request->bound = reply->more ? i : -1;
	if (reply->body_case == PXE__ADMIN_REPLY__BODY_CHANGES_DONE)
		review_print_committed(request->ctl, reply, reply->changes_done->warnings);
	if (reply->body_case == PXE__ADMIN_REPLY__BODY_DONE ||
		reply->body_case == PXE__ADMIN_REPLY__BODY_PUSH)
		review_print_committed(request->ctl, reply, reply->message);
	if (reply->status != PXE__ADMIN_STATUS__ADMIN_OK) {
		request->exit_code = fail_refused(request, reply);
		return true;
	}
	if (!request->call->on_reply(request->call->ctx, reply) || !reply->more) {
		request->exit_code = CTL_OK;
		return true;
	}
	/* The time that on_reply took, for example to write to a slow pipe, is not the node's silence. */
	request->heard_ms = clock_now_ms();
	/* The default time limit does not end an answer that advances. */
	if (request->call->total_ms == 0 && request->ctl->timeout_ms == 0)
		request->start_ms = request->heard_ms;
	return false;
}

static bool read_replies(struct request *request)
{
	struct client *client = request->client;

	for (size_t i = 0; i < client->endpoints.count; i++) {
		size_t bytes;
		uint8_t *data;
		while (client->dialled[i] &&
			(data = link_receive(&client->links[i], &bytes)) != NULL) {
			Pxe__AdminReply *reply = pxe__admin_reply__unpack(NULL, bytes, data);
			bool done = reply != NULL && reply->sequence == request->sequence &&
				    on_reply(request, (int)i, reply);
			free(data);
			pxe__admin_reply__free_unpacked(reply, NULL);
			if (done)
				return true;
		}
	}
	return false;
}

static bool lost_connection(const struct request *request)
{
	return request->asked >= 0 && request->client->links[request->asked].state != LINK_UP;
}

/* Returns false if no further node can be asked or dialled now. */
static bool try_next_node(struct request *request, uint64_t now)
{
	const int next = choose(request);

	if (next < 0)
		return (!is_trying(request) || now - request->dialled_ms >= CLIENT_STAGGER_MS) &&
		       dial_next(request);
	ask(request, next);
	return true;
}

/* Decide whom to ask or dial next. False: nobody is left. */
static bool go_on(struct request *request)
{
	uint64_t now = clock_now_ms();
	unsigned idle_ms = request->call->idle_ms != 0 ? request->call->idle_ms : CLIENT_IDLE_MS;
	const bool lacks_quorum = request->asked >= 0 && request->no_quorum[request->asked];
	const bool may_switch = !request->call->sticky || request->asked < 0;

	if (request->asked >= 0 && !lost_connection(request) && !lacks_quorum &&
		now - request->heard_ms < idle_ms)
		return true;
	if (request->bound >= 0 && request->bound == request->asked) {
		request->bound = -1;
		if (request->call->on_restart != NULL)
			request->call->on_restart(request->call->ctx);
	}
	if (may_switch && try_next_node(request, now))
		return true;
	if (lacks_quorum) {
		ask_again(request);
		return true;
	}
	/* All were dialled. Those that were asked may still answer; those that try may still come
	 * up. */
	return may_switch &&
	       (is_trying(request) || (request->any_sent && !lost_connection(request)));
}

/* A stream continues when a node is back, unless the key was revoked. */
static bool redial_stream(struct request *request, bool is_stuck)
{
	bool is_silent = clock_now_ms() - request->heard_ms >= UINT64_C(2) * request->call->idle_ms;

	if (!request->was_streaming || !(is_stuck || is_silent) || all_refuse_key(request))
		return false;
	clock_sleep_ms(CLIENT_REDIAL_MS);
	client_failover_close_links(request->client, false);
	memset(request->sent, 0, sizeof request->sent);
	request->asked = request->bound = -1;
	request->any_sent = request->answered = false;
	request->heard_ms = clock_now_ms();
	dial_next(request);
	return true;
}

/* False: no node is left that could answer. */
static bool keep_trying(struct request *request)
{
	bool is_stuck = !go_on(request);

	if (redial_stream(request, is_stuck) || !is_stuck)
		return true;
	/* A daemon that is being restarted is back in a moment. */
	if (!request->any_sent || request->call->sticky ||
		clock_now_ms() - request->heard_ms >= CLIENT_IDLE_MS)
		return false;
	memset(request->sent, 0, sizeof request->sent);
	return true;
}

static void run(struct request *request)
{
	request->exit_code = -1;
	/* A node may have come back since the last request. */
	link_wait(request->client->links, request->client->endpoints.count, 0);
	client_failover_close_links(request->client, true);
	while (request->exit_code < 0) {
		uint64_t now = clock_now_ms();
		if (total_ms(request) != UINT_MAX && now - request->start_ms >= total_ms(request)) {
			request->exit_code = request->call->ends_in_time && request->answered
						     ? CTL_OK
						     : fail_unanswered(request);
			return;
		}
		/* A sticky request has one node, whose silence idle_ms limits. */
		if ((request->election_ms != 0 && !request->call->sticky &&
			    now - request->election_ms >= 2 * CLIENT_ELECTION_MS) ||
			!keep_trying(request)) {
			request->exit_code = fail_unanswered(request);
			return;
		}
		link_wait(request->client->links, request->client->endpoints.count, 50);
		if (request->ctl->on_wait != NULL &&
			!request->ctl->on_wait(request->ctl->wait_ctx)) {
			snprintf(request->client->text, sizeof request->client->text,
				"cancelled before the node answered");
			request->exit_code = CTL_NO;
			return;
		}
		read_replies(request);
	}
}

int client_failover_run(struct ctl *ctl, const struct client_call *call, const uint8_t *data,
	size_t bytes, enum client_purpose purpose)
{
	uint64_t now_ms = clock_now_ms();
	struct request request = {.ctl = ctl,
		.client = ctl->client,
		.call = call,
		.data = data,
		.bytes = bytes,
		.sequence = ctl->client->sequence,
		.start_ms = now_ms,
		.heard_ms = now_ms,
		.asked = -1,
		.bound = -1,
		.explainer = -1,
		.purpose = purpose};

	run(&request);
	if (request.exit_code == CTL_UNREACHABLE)
		client_failover_close_links(ctl->client, false);
	return request.exit_code;
}
