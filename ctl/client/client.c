#include "ctl/client/client_impl.h"

#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/host/task_child.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_oneof.h"
#include "proto/rule/rule_level.h"

#include <assert.h>
#include <limits.h>
#include <pwd.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>
#include <zmq.h>

#define LEADER_TRIES  4
#define WATCH_IDLE_MS 7000 /* nodes send a keepalive every 2 s */

int client_open(struct ctl *ctl, struct client **ret_client)
{
	struct client *client;
	int result;

	if (sodium_init() < 0)
		return ctl_fail(ctl, CTL_REFUSED, CTL_NO_RANDOM);
	client = mem_calloc(1, sizeof *client);
	client->current = -1;
	result = endpoints_find(ctl, &client->endpoints);
	if (result != CTL_OK) {
		free(client);
		return result;
	}
	client->zmq = zmq_ctx_new();
	*ret_client = client;
	return CTL_OK;
}

void client_close(struct client *client)
{
	if (client == NULL)
		return;
	client_release(&(struct ctl){.client = client}, 0);
	free(client->kept);
	review_memory_fini(&client->review);
	pxe__refusal__free_unpacked(client->refusal, NULL);
	client_failover_close_links(client, false);
	zmq_ctx_term(client->zmq);
	sodium_memzero(&client->endpoints.keys, sizeof client->endpoints.keys);
	free(client);
}

void client_keep(struct ctl *ctl, ProtobufCMessage *message)
{
	ARRAY_PUSH(ctl->client->kept, ctl->client->kept_count, message);
}

size_t client_mark(const struct ctl *ctl)
{
	return ctl->client != NULL ? ctl->client->kept_count : 0;
}

void client_release(struct ctl *ctl, size_t mark)
{
	while (client_mark(ctl) > mark)
		protobuf_c_message_free_unpacked(
			ctl->client->kept[--ctl->client->kept_count], NULL);
}

const char *client_error(const struct ctl *ctl)
{
	return ctl->client != NULL ? ctl->client->text : "";
}

const Pxe__Refusal *client_refusal(const struct ctl *ctl)
{
	return ctl->client != NULL ? ctl->client->refusal : NULL;
}

static void forget_refusal(struct client *client)
{
	pxe__refusal__free_unpacked(client->refusal, NULL);
	client->refusal = NULL;
}

int client_set_error(const struct ctl *ctl, int result, const char *text)
{
	forget_refusal(ctl->client);
	return error_set(result, ctl->client->text, sizeof ctl->client->text, "%s", text);
}

int client_report(const struct ctl *ctl, int result)
{
	if (result != CTL_OK && ctl->client != NULL)
		return ctl_fail_refusal(
			ctl, (enum ctl_exit)result, ctl->client->refusal, "%s", ctl->client->text);
	return result;
}

int client_malformed(const struct ctl *ctl)
{
	return ctl_fail(ctl, CTL_REFUSED, CLIENT_MALFORMED);
}

/* ---- encoding */

static Pxe__AdminRequest wrap(const ProtobufCMessage *body)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;

	msg_oneof_set(&request.base, body);
	return request;
}

static bool is_query(const ProtobufCMessage *body)
{
	return strstr(body->descriptor->short_name, "Query") != NULL;
}

/* Without a reply, the outcome of a change is unknown. A body whose type is named ...Query changes
 * nothing; any other does, apart from the exceptions here. */
static bool is_change(const ProtobufCMessage *body)
{
	static const ProtobufCMessageDescriptor *const harmless[] = {&pxe__push_begin__descriptor,
		&pxe__push_data__descriptor, &pxe__push_files__descriptor,
		&pxe__step_down__descriptor, &pxe__lease_import__descriptor,
		&pxe__webhook_test__descriptor};

	if (body->descriptor == &pxe__authority_query__descriptor)
		return ((const Pxe__AuthorityQuery *)body)->renew;
	if (body->descriptor == &pxe__hosts_change__descriptor)
		return ((const Pxe__HostsChange *)body)->plan != NULL;
	if (body->descriptor == &pxe__rollout_start__descriptor)
		return !((const Pxe__RolloutStart *)body)->dry_run;
	for (size_t i = 0; i < ARRAY_COUNT(harmless); i++)
		if (body->descriptor == harmless[i])
			return false;
	return !is_query(body);
}

/* Nodes keep what an older pxectl does not know of an object that it writes. */
static void set_level(Pxe__AdminRequest *message)
{
	const Pxe__Changes *changes = NULL;
	Pxe__Command **commands = NULL;
	size_t count = 0;

	if (message->body_case == PXE__ADMIN_REQUEST__BODY_CHANGE) {
		commands = &message->change->command;
		count = 1;
	} else if (message->body_case == PXE__ADMIN_REQUEST__BODY_CHANGES) {
		changes = message->changes;
	} else if (message->body_case == PXE__ADMIN_REQUEST__BODY_TRIAL) {
		changes = message->trial->changes;
	}
	if (changes != NULL) {
		commands = changes->commands;
		count = changes->n_commands;
	}
	for (size_t i = 0; i < count; i++)
		if (commands[i]->op_case == PXE__COMMAND__OP_PUT)
			commands[i]->put->level = rule_level_max();
}

/* For the audit log: the user who runs pxectl, or who ran sudo. */
static const char *login_name(void)
{
	static const char *const names[] = {"SUDO_USER", "LOGNAME", "USER"};
	const struct passwd *user;

	for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
		const char *name = getenv(names[i]);
		if (name != NULL && name[0] != '\0')
			return name;
	}
	user = getpwuid(getuid());
	return user != NULL ? user->pw_name : "";
}

/* Give the request its user, id and the next sequence number. The caller frees the result. */
static uint8_t *pack(struct client *client, Pxe__AdminRequest request, size_t *ret_bytes)
{
	uint8_t request_id[16], *data;

	randombytes_buf(request_id, sizeof request_id);
	request.request_id = (ProtobufCBinaryData){sizeof request_id, request_id};
	request.user = (char *)(uintptr_t)login_name(); /* only read */
	if (getenv(TASK_CHILD_ORIGIN) != NULL)
		request.origin = getenv(TASK_CHILD_ORIGIN);
	request.level = rule_level_max();
	request.sequence = ++client->sequence;
	data = mem_alloc(pxe__admin_request__get_packed_size(&request));
	*ret_bytes = pxe__admin_request__pack(&request, data);
	return data;
}

/* ---- one request at a time */

static int exchange(struct ctl *ctl, Pxe__AdminRequest request, const struct client_call *call,
	enum client_purpose purpose)
{
	size_t bytes;
	uint8_t *data;
	int result;

	set_level(&request);
	data = pack(ctl->client, request, &bytes);
	Pxe__Refusal *earlier = ctl->client->refusal;

	ctl->client->refusal = NULL;
	result = client_failover_run(ctl, call, data, bytes, purpose);
	free(data);
	if (result == CTL_OK) {
		ctl->client->text[0] = '\0';
		ctl->client->refusal = earlier;
	} else {
		pxe__refusal__free_unpacked(earlier, NULL);
	}
	return result;
}

/* Keep a copy of the last reply. */
static bool copy_reply(void *ctx, const Pxe__AdminReply *reply)
{
	Pxe__AdminReply **copy = ctx;

	pxe__admin_reply__free_unpacked(*copy, NULL);
	*copy = msg_copy(&reply->base);
	return true;
}

static bool knows_node(const struct client *client, const char *name)
{
	return ARRAY_FIND(client->endpoints.list, client->endpoints.count, name, name) != NULL;
}

/* Every reply has the members and the feature level. */
static int greet(struct ctl *ctl)
{
	Pxe__InfoQuery query = PXE__INFO_QUERY__INIT;
	Pxe__AdminReply *reply = NULL;
	const int result = exchange(ctl, wrap(&query.base),
		&(struct client_call){.on_reply = copy_reply, .ctx = &reply}, CLIENT_READS);

	pxe__admin_reply__free_unpacked(reply, NULL);
	return result;
}

/* Call it before anything but a query is sent. If a node refuses the greeting, the request gets its own refusal. */
static int check_level(struct ctl *ctl)
{
	const int result = ctl->client->is_level_checked ? CTL_OK : greet(ctl);

	return ctl->client->is_level_checked ? CTL_OK : result;
}

/* Find the address of the node that --node names. */
static int find_pinned(struct ctl *ctl)
{
	const char *wanted = ctl->node;

	if (knows_node(ctl->client, wanted))
		return CTL_OK;
	ctl->node = NULL;
	(void)greet(ctl);
	ctl->node = wanted;
	if (knows_node(ctl->client, wanted))
		return CTL_OK;
	forget_refusal(ctl->client);
	return error_set(CTL_NOT_FOUND, ctl->client->text, sizeof ctl->client->text,
		"there is no node '%s', or no reachable node knows its address; see: pxectl node "
		"list",
		wanted);
}

int client_try_stream(struct ctl *ctl, const ProtobufCMessage *body, const struct client_call *call)
{
	int result = ctl->client != NULL ? CTL_OK : client_open(ctl, &ctl->client);

	if (result == CTL_OK && ctl->node != NULL)
		result = find_pinned(ctl);
	if (result == CTL_OK && (is_change(body) || !is_query(body)))
		result = check_level(ctl);
	if (result != CTL_OK)
		return result;
	if (!is_change(body) && ctl->reads_old_state)
		return exchange(ctl, wrap(body), call, CLIENT_READS_OLD_STATE);
	Pxe__AdminRequest request = wrap(body);

	request.is_confirmed = ctl->yes || call->is_confirmed;
	result = exchange(ctl, request, call, is_change(body) ? CLIENT_CHANGES : CLIENT_READS);
	const Pxe__Refusal *refusal = client_refusal(ctl);

	if (result == CTL_OK || refusal == NULL || refusal->n_harms == 0)
		return result;
	result = review_confirm_reply(ctl, refusal->harms, refusal->n_harms);
	if (result != CTL_OK)
		return client_set_error(ctl, result, "");
	request.is_confirmed = true;
	return exchange(ctl, request, call, CLIENT_CHANGES);
}

int client_stream(struct ctl *ctl, const ProtobufCMessage *body, const struct client_call *call)
{
	return client_report(ctl, client_try_stream(ctl, body, call));
}

int client_watch(struct ctl *ctl, const ProtobufCMessage *body, struct client_call call)
{
	call.idle_ms = WATCH_IDLE_MS;
	call.total_ms = ctl->timeout_ms != 0 ? ctl->timeout_ms : UINT_MAX;
	call.ends_in_time = true;
	return client_stream(ctl, body, &call);
}

int client_try_slow_request(struct ctl *ctl, const ProtobufCMessage *body, unsigned wait_ms,
	Pxe__AdminReply__BodyCase expected, const Pxe__AdminReply **ret_reply)
{
	Pxe__AdminReply *reply = NULL;
	struct client_call call = {.idle_ms = wait_ms,
		.total_ms = ctl->timeout_ms != 0 ? ctl->timeout_ms : wait_ms,
		.on_reply = copy_reply,
		.ctx = &reply};
	int result = client_try_stream(ctl, body, &call);

	if (result == CTL_OK && expected != CLIENT_ANY_REPLY && reply->body_case != expected)
		result = client_set_error(ctl, CTL_REFUSED, CLIENT_MALFORMED);
	if (result == CTL_OK && ret_reply != NULL)
		client_keep(ctl, &reply->base);
	else
		pxe__admin_reply__free_unpacked(reply, NULL);
	if (ret_reply != NULL)
		*ret_reply = result == CTL_OK ? reply : NULL;
	return result;
}

int client_try_request(struct ctl *ctl, const ProtobufCMessage *body,
	Pxe__AdminReply__BodyCase expected, const Pxe__AdminReply **ret_reply)
{
	return client_try_slow_request(ctl, body, 0, expected, ret_reply);
}

int client_request(struct ctl *ctl, const ProtobufCMessage *body,
	Pxe__AdminReply__BodyCase expected, const Pxe__AdminReply **ret_reply)
{
	return client_report(ctl, client_try_request(ctl, body, expected, ret_reply));
}

/* The leader that a follower refers to; "" if this is the leader's own reply. */
static const char *redirection(const Pxe__AdminReply *reply)
{
	if (reply->body_case == PXE__ADMIN_REPLY__BODY_DNS_STATUS)
		return reply->dns_status->leader;
	return reply->body_case == PXE__ADMIN_REPLY__BODY_WEBHOOK_LIST ? reply->webhook_list->leader
								       : "";
}

int client_leader_request(struct ctl *ctl, const ProtobufCMessage *body, unsigned wait_ms,
	Pxe__AdminReply__BodyCase expected, const Pxe__AdminReply **ret_reply)
{
	const char *pinned = ctl->node;

	for (unsigned tries = 0; tries < LEADER_TRIES; tries++) {
		int result = client_try_slow_request(ctl, body, wait_ms, expected, ret_reply);

		ctl->node = pinned;
		if (result != CTL_OK || redirection(*ret_reply)[0] == '\0')
			return client_report(ctl, result);
		if (tries + 1 < LEADER_TRIES)
			ctl->node = redirection(*ret_reply);
	}
	return ctl_fail(ctl, CTL_NO_QUORUM, "the leader is changing; run it again in a moment");
}

/* ---- common requests */

int client_try_status(
	struct ctl *ctl, const char *node, unsigned timeout_ms, const Pxe__Status **ret_status)
{
	Pxe__StatusQuery query = PXE__STATUS_QUERY__INIT;
	const char *saved_node = ctl->node;
	unsigned saved_ms = ctl->timeout_ms;
	const Pxe__AdminReply *reply;
	int result;

	ctl->node = node != NULL ? node : saved_node;
	ctl->timeout_ms = timeout_ms;
	result = client_try_request(ctl, &query.base, PXE__ADMIN_REPLY__BODY_STATE, &reply);
	ctl->node = saved_node;
	ctl->timeout_ms = saved_ms;
	*ret_status = result == CTL_OK ? reply->state : NULL;
	return result;
}

int client_status(struct ctl *ctl, const Pxe__Status **ret_status)
{
	return client_report(ctl, client_try_status(ctl, NULL, ctl->timeout_ms, ret_status));
}

const Pxe__NodeStatus *client_status_node(const Pxe__Status *status, const char *name)
{
	return ARRAY_FIND_POINTER(status->nodes, status->n_nodes, name, name);
}

int client_try_change(struct ctl *ctl, Pxe__Command *command, struct client_done *ret_done,
	char *ret_text, size_t text_bytes)
{
	Pxe__Change change = PXE__CHANGE__INIT;
	size_t mark = client_mark(ctl);
	const Pxe__AdminReply *reply;
	int result;

	change.command = command;
	memset(ret_done, 0, sizeof *ret_done);
	result = client_try_request(ctl, &change.base, CLIENT_ANY_REPLY, &reply);
	if (result == CTL_OK && reply->body_case == PXE__ADMIN_REPLY__BODY_DONE) {
		ret_done->revision = reply->done->revision;
		ret_done->id = reply->done->id;
		snprintf(ret_done->detail, sizeof ret_done->detail, "%s", reply->done->detail);
		ret_done->cancelled = reply->done->cancelled;
	}
	client_release(ctl, mark);
	return error_set(result, ret_text, text_bytes, "%s", client_error(ctl));
}

int client_change(struct ctl *ctl, Pxe__Command *command, struct client_done *ret_done)
{
	return client_report(ctl, client_try_change(ctl, command, ret_done, NULL, 0));
}

/* ---- many requests at a time */

static struct link *current_link(const struct ctl *ctl)
{
	struct client *client = ctl->client;

	return client == NULL || client->current < 0 ||
			       client->links[client->current].state != LINK_UP
		       ? NULL
		       : &client->links[client->current];
}

static int fail_gone(const struct ctl *ctl)
{
	return ctl_fail(
		ctl, CTL_UNREACHABLE, "the connection to %s was lost", client_answered(ctl));
}

int client_send(struct ctl *ctl, const ProtobufCMessage *body, uint64_t *ret_sequence)
{
	struct link *link = current_link(ctl);
	size_t bytes;
	uint8_t *data;
	int sent;

	if (link == NULL)
		return fail_gone(ctl);
	assert(ctl->client->is_level_checked); /* by the request that has found the node */
	data = pack(ctl->client, wrap(body), &bytes);
	*ret_sequence = ctl->client->sequence;
	sent = link_send(link, data, bytes);
	free(data);
	return sent == 0 ? CTL_OK : fail_gone(ctl);
}

int client_take(struct ctl *ctl, unsigned timeout_ms, Pxe__AdminReply **ret_reply)
{
	uint64_t end_ms = clock_now_ms() + timeout_ms;
	struct link *link;

	*ret_reply = NULL;
	while ((link = current_link(ctl)) != NULL) {
		uint64_t now_ms = clock_now_ms();
		size_t bytes;
		uint8_t *data = link_receive(link, &bytes);
		if (data != NULL) {
			*ret_reply = pxe__admin_reply__unpack(NULL, bytes, data);
			free(data);
		}
		if (*ret_reply != NULL || now_ms >= end_ms)
			return CTL_OK;
		if (data == NULL)
			link_wait(link, 1, (int)(end_ms - now_ms));
	}
	return fail_gone(ctl);
}
