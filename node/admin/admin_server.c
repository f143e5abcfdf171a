/* The doors: sockets, who may pass, parsing, dispatch, replies. What a request does is in the files
 * beside. */
#include "node/admin/admin_impl.h"

#include "node/log/log.h"
#include "node/vault/vault.h"
#include "proto/base/text.h"
#include "proto/cred/keyfile.h"
#include "proto/msg/budget.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ADMIN_TICK_MS   200
#define ADMIN_REPLY_HWM 2000 /* messages for one connection */
/* Answers on the way to one key's clients: above it requests are refused, and then not even that. */
#define ADMIN_UNREAD_MAX      (128u << 20)
#define ADMIN_UNREAD_REFUSALS (1u << 20)
#define ADMIN_PATTERN_MAX     255
#define ADMIN_PATTERN_STARS   8
#define ADMIN_REQUEST_HWM     8 /* requests of one connection that wait for us */
/* Of memory, for the largest sound request: an image's file list takes three blocks for a file, a
 * host of a set of changes up to thirty. */
#define ADMIN_REQUEST_BLOCKS   131072
#define ADMIN_REQUEST_HEAP     (16u << 20) /* bytes */
#define ADMIN_HANDSHAKE_MS     3000        /* a connection that does not say who it is ends */
#define ADMIN_JOIN_REQUEST_MAX 16384 /* bytes; anybody with a token's public part may send one */

/* ---- replies */

int admin_send(
	struct admin *admin, const struct admin_client *client, const void *data, size_t bytes)
{
	zmq_msg_t message;
	int result = -EHOSTUNREACH;

	if (client->door->kind == ADMIN_DOOR_WEB)
		return admin_send_web(admin, client, data, bytes);
	if (client->door->socket == NULL)
		return result;
	result = admin_unread_message(&admin->unread, client->key, data, bytes, &message);
	if (result == 0) {
		result = zmq_uv_send_message(
			client->door->socket, client->identity, client->identity_bytes, &message);
		if (result != 0)
			zmq_msg_close(&message);
	}
	if (result == -EAGAIN || result == -ENOMEM)
		admin->stats.replies_dropped++;
	return result;
}

const struct model *admin_model(const struct admin *admin)
{
	return replica_model(admin->config.replica);
}

void admin_members_of(const struct admin *admin, const Pxe__Member **ret_members, size_t *ret_count)
{
	*ret_count = model_members(admin_model(admin), ret_members, MODEL_MEMBERS_MAX);
}

int admin_reply(struct admin *admin, const struct admin_client *client, Pxe__AdminReply *reply)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	uint8_t *data;
	size_t bytes;
	int result;

	reply->sequence = client->sequence;
	if (!reply->more && reply->body_case != PXE__ADMIN_REPLY__BODY_PROGRESS) {
		admin_members_of(admin, members, &reply->n_members);
		reply->members = (Pxe__Member **)(uintptr_t)members; /* only read while packing */
		reply->members_revision = model_revision(admin_model(admin));
		reply->api_public_key = admin_keys_told(admin);
	}
	reply->level = model_state_level(admin_model(admin));
	bytes = pxe__admin_reply__get_packed_size(reply);
	data = malloc(bytes + 1);
	if (data == NULL) {
		admin->stats.replies_dropped++;
		return -ENOMEM;
	}
	pxe__admin_reply__pack(reply, data);
	result = admin_send(admin, client, data, bytes);
	free(data);
	reply->n_members = 0;
	reply->members = NULL;
	return result;
}

void admin_reply_text(struct admin *admin, const struct admin_client *client,
	Pxe__AdminStatus status, const char *format, ...)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	char text[ADMIN_TEXT_BYTES];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	reply.status = status;
	reply.message = text;
	admin_reply(admin, client, &reply);
}

void admin_reply_unsealed(
	struct admin *admin, const struct admin_client *client, Pxe__AdminStatus status, int error)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;

	reply.status = status;
	reply.message = (char *)(uintptr_t)vault_error(error); /* only read while packing */
	reply.again = error == -EAGAIN;
	admin_reply(admin, client, &reply);
}

/* ---- what waits */

struct admin_pending *admin_pending_new(
	struct admin *admin, const struct admin_client *client, enum admin_pending_kind kind)
{
	struct admin_pending *pending =
		admin->pending_count >= ADMIN_PENDING_MAX ? NULL : calloc(1, sizeof *pending);

	if (pending == NULL) {
		if (client->door->kind != ADMIN_DOOR_JOIN) {
			admin_reply_text(admin, client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
				"this node has %zu requests open already; run it again in a moment",
				admin->pending_count);
		}
		return NULL;
	}
	pending->admin = admin;
	pending->client = *client;
	pending->kind = kind;
	pending->next = admin->pending;
	pending->link = &admin->pending;
	if (pending->next != NULL)
		pending->next->link = &pending->next;
	admin->pending = pending;
	admin->pending_count++;
	return pending;
}

void admin_pending_free(struct admin_pending *pending)
{
	if (pending->admin != NULL) {
		*pending->link = pending->next;
		if (pending->next != NULL)
			pending->next->link = pending->link;
		pending->admin->pending_count--;
	}
	admin_values_free(pending->values);
	free(pending);
}

void admin_pending_keep_query(struct admin_pending *pending, const Pxe__ListQuery *query)
{
	snprintf(pending->text, sizeof pending->text, "%s", query->name);
	pending->list = *query;
	pending->list.name = pending->text;
	pending->list.base.n_unknown_fields = 0;
	pending->list.base.unknown_fields = NULL;
}

/* ---- requests */

/* Nodes that a recovery left behind may be a majority, among themselves: what they agree on is
 * lost.
 */
static bool needs_the_cluster(const Pxe__AdminRequest *request)
{
	return request->body_case == PXE__ADMIN_REQUEST__BODY_CHANGE ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_CHANGES ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_TOKEN_CREATE ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_ROTATE_KEY ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_DNS_KEY ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_POWER ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_POWER_LOGIN ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_WEBHOOK_ADD ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_WEBHOOK_REMOVE ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_PUSH_BEGIN ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_PUSH_COMMIT ||
	       (request->body_case == PXE__ADMIN_REQUEST__BODY_AUTHORITY &&
		       request->authority->renew) ||
	       request->body_case == PXE__ADMIN_REQUEST__BODY_BACKUP;
}

static void dispatch(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	if (needs_the_cluster(request) && admin_is_left_behind(admin)) {
		admin_reply_no_quorum(admin, client);
		return;
	}
	switch (request->body_case) {
	case PXE__ADMIN_REQUEST__BODY_STATUS: admin_on_status(admin, client); return;
	case PXE__ADMIN_REQUEST__BODY_LIST: admin_on_list(admin, client, request->list); return;
	case PXE__ADMIN_REQUEST__BODY_CHANGE: admin_on_change(admin, client, request); return;
	case PXE__ADMIN_REQUEST__BODY_TOKEN_CREATE:
		admin_on_token_create(admin, client, request);
		return;
	case PXE__ADMIN_REQUEST__BODY_WATCH: admin_on_watch(admin, client, request->watch); return;
	case PXE__ADMIN_REQUEST__BODY_BOOT_EXPLAIN:
		admin_on_boot_explain(admin, client, request->boot_explain);
		return;
	case PXE__ADMIN_REQUEST__BODY_PUSH_BEGIN:
		admin_on_push_begin(admin, client, request->push_begin);
		return;
	case PXE__ADMIN_REQUEST__BODY_PUSH_DATA:
		admin_on_push_data(admin, client, request->push_data);
		return;
	case PXE__ADMIN_REQUEST__BODY_PUSH_FILES:
		admin_on_push_files(admin, client, request->push_files);
		return;
	case PXE__ADMIN_REQUEST__BODY_IMAGE_VERIFY:
		admin_on_image_verify(admin, client, request->image_verify);
		return;
	case PXE__ADMIN_REQUEST__BODY_PUSH_COMMIT:
		admin_on_push_commit(admin, client, request);
		return;
	case PXE__ADMIN_REQUEST__BODY_INFO: admin_on_info(admin, client); return;
	case PXE__ADMIN_REQUEST__BODY_AUTHORITY: admin_on_authority(admin, client, request); return;
	case PXE__ADMIN_REQUEST__BODY_STEP_DOWN: admin_on_step_down(admin, client); return;
	case PXE__ADMIN_REQUEST__BODY_BACKUP: admin_on_backup(admin, client); return;
	case PXE__ADMIN_REQUEST__BODY_BOOT_HISTORY:
		admin_on_boot_history(admin, client, request);
		return;
	case PXE__ADMIN_REQUEST__BODY_BOOT_LOG:
		admin_on_boot_log(admin, client, request->boot_log);
		return;
	case PXE__ADMIN_REQUEST__BODY_CHANGES:
		admin_on_changes(admin, client, request->changes);
		return;
	case PXE__ADMIN_REQUEST__BODY_LEASE_JUDGE:
		admin_on_judge(admin, client, request->lease_judge);
		return;
	case PXE__ADMIN_REQUEST__BODY_AUDIT: admin_on_audit(admin, client, request->audit); return;
	case PXE__ADMIN_REQUEST__BODY_ROTATE_KEY:
		admin_on_rotate_key(admin, client, request);
		return;
	case PXE__ADMIN_REQUEST__BODY_DNS: admin_on_dns(admin, client, request->dns); return;
	case PXE__ADMIN_REQUEST__BODY_DNS_KEY: admin_on_dns_key(admin, client, request); return;
	case PXE__ADMIN_REQUEST__BODY_POWER: admin_on_power(admin, client, request); return;
	case PXE__ADMIN_REQUEST__BODY_POWER_LOGIN:
		admin_on_power_login(admin, client, request);
		return;
	case PXE__ADMIN_REQUEST__BODY_WEBHOOKS:
		admin_on_webhooks(admin, client, request->webhooks);
		return;
	case PXE__ADMIN_REQUEST__BODY_WEBHOOK_ADD:
		admin_on_webhook_add(admin, client, request);
		return;
	case PXE__ADMIN_REQUEST__BODY_WEBHOOK_REMOVE:
		admin_on_webhook_remove(admin, client, request);
		return;
	case PXE__ADMIN_REQUEST__BODY_WEBHOOK_TEST:
		admin_on_webhook_test(admin, client, request->webhook_test);
		return;
	case PXE__ADMIN_REQUEST__BODY__NOT_SET:
	case _PXE__ADMIN_REQUEST__BODY__CASE_IS_INT_SIZE: break;
	}
	admin_reply_text(admin, client, PXE__ADMIN_STATUS__ADMIN_INVALID,
		"this node (version %s) does not know that request; is pxectl newer than the node?",
		PXE_VERSION);
}

/* Names are compared with it one after the other, on the loop. */
static bool is_pattern_too_long(const Pxe__AdminRequest *request)
{
	const char *pattern = "";
	size_t stars = 0;

	if (request->body_case == PXE__ADMIN_REQUEST__BODY_LIST)
		pattern = request->list->name;
	else if (request->body_case == PXE__ADMIN_REQUEST__BODY_AUDIT)
		pattern = request->audit->who;
	else if (request->body_case == PXE__ADMIN_REQUEST__BODY_BOOT_HISTORY)
		pattern = request->boot_history->filter;
	for (const char *at = pattern; *at != '\0' && stars <= ADMIN_PATTERN_STARS; at++)
		stars += *at == '*';
	return stars > ADMIN_PATTERN_STARS || strlen(pattern) > ADMIN_PATTERN_MAX;
}

/* Who asks on and on and reads nothing gets no more. */
bool admin_is_reading(struct admin *admin, const struct admin_client *client)
{
	size_t unread = admin_unread_bytes(admin->unread, client->key);
	size_t most = admin->config.unread_max != 0 ? admin->config.unread_max : ADMIN_UNREAD_MAX;
	char size[TEXT_SIZE_BYTES];

	if (unread <= most)
		return true;
	if (unread > most + ADMIN_UNREAD_REFUSALS) {
		admin->stats.replies_dropped++;
		return false;
	}
	admin_reply_text(admin, client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
		"%s of this node's answers to you are still on the way: run it again when your "
		"other commands are done",
		text_size_format(unread, size));
	return false;
}

void admin_on_request(
	struct admin *admin, struct admin_client *client, const uint8_t *data, size_t bytes)
{
	struct msg_budget budget;
	Pxe__AdminRequest *request;
	const char *refusal;
	char text[ADMIN_TEXT_BYTES];

	msg_budget_init(&budget, ADMIN_REQUEST_BLOCKS, ADMIN_REQUEST_HEAP);
	request = pxe__admin_request__unpack(&budget.allocator, bytes, data);
	if (request == NULL) {
		admin->stats.malformed++;
		return;
	}
	client->sequence = request->sequence;
	client->level = request->level;
	snprintf(client->login, sizeof client->login, "%s", request->user);
	if (request->request_id.len != 0 && request->request_id.len != 16) {
		admin->stats.malformed++;
		admin_reply_text(admin, client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"malformed request: its id has %zu bytes, not 16", request->request_id.len);
	} else if ((refusal = admin_refuse_client(admin, client)) != NULL ||
		   (refusal = admin_refuse_right(client, request, text, sizeof text)) != NULL) {
		admin_reply_text(
			admin, client, PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED, "%s", refusal);
	} else if (is_pattern_too_long(request)) {
		admin_reply_text(admin, client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"a pattern of names has at most %d characters, and %d of them are *",
			ADMIN_PATTERN_MAX, ADMIN_PATTERN_STARS);
	} else if (admin_is_reading(admin, client)) {
		dispatch(admin, client, request);
	}
	pxe__admin_request__free_unpacked(request, NULL);
}

/* Frames: identity, body. */
static void on_message(void *ctx, const zmq_msg_t *frames, size_t frame_count, const char *user_id)
{
	struct admin_door *door = ctx;
	struct admin *admin = door->admin;
	struct admin_client client = {.door = door};
	zmq_msg_t *frame = (zmq_msg_t *)(uintptr_t)frames; /* libzmq's accessors are not const */
	const char *address;
	const uint8_t *data;
	size_t bytes;

	if (frame_count != 2 || zmq_msg_size(&frame[0]) > sizeof client.identity ||
		zmq_msg_size(&frame[1]) > ADMIN_REQUEST_MAX) {
		admin->stats.malformed++;
		return;
	}
	admin->stats.requests++;
	client.identity_bytes = zmq_msg_size(&frame[0]);
	memcpy(client.identity, zmq_msg_data(&frame[0]), client.identity_bytes);
	snprintf(client.key, sizeof client.key, "%s", user_id);
	address = door->kind == ADMIN_DOOR_IPC ? NULL : zmq_msg_gets(&frame[1], "Peer-Address");
	if (address == NULL ||
		!gate_client(admin->gate, address, client.address, sizeof client.address))
		snprintf(client.address, sizeof client.address, "%s",
			address != NULL ? address : "");
	data = zmq_msg_data(&frame[1]);
	bytes = zmq_msg_size(&frame[1]);
	if (door->kind == ADMIN_DOOR_JOIN)
		admin_on_join(admin, &client, data, bytes);
	else
		admin_on_request(admin, &client, data, bytes);
}

/* ---- who may connect */

/* The User-Id is the key: names change hands when a node is removed and another joins under its
 * name. A key that has expired comes in as well, to be told so. */
static bool allow_api(void *ctx, const uint8_t key[32], char ret_user_id[64])
{
	char text[KEYFILE_Z85_BYTES];

	snprintf(ret_user_id, 64, "%s", keyfile_z85_encode(key, text));
	return admin_knows_key(ctx, key);
}

/* Any key: the token decides. The key is kept, so that nobody joins with the key of somebody else.
 */
static bool allow_join(void *ctx, const uint8_t key[32], char ret_user_id[64])
{
	char text[KEYFILE_Z85_BYTES];

	(void)ctx;
	snprintf(ret_user_id, 64, "%s", keyfile_z85_encode(key, text));
	return true;
}

/* ---- open and close */

static void set_int(void *socket, int option, int value)
{
	int result = zmq_setsockopt(socket, option, &value, sizeof value);

	assert(result == 0);
	(void)result;
}

/* The keys come with the addresses: admin_keys.c. */
static int set_curve(void *socket, const char *domain)
{
	set_int(socket, ZMQ_CURVE_SERVER, 1);
	return zmq_setsockopt(socket, ZMQ_ZAP_DOMAIN, domain, strlen(domain)) == 0 ? 0 : -errno;
}

/* Not on the thread of the other nodes' traffic, if the context has another. */
static void set_thread(void *socket, void *zmq_context)
{
	const uint64_t second_thread = 2;

	if (zmq_ctx_get(zmq_context, ZMQ_IO_THREADS) > 1)
		(void)zmq_setsockopt(socket, ZMQ_AFFINITY, &second_thread, sizeof second_thread);
}

/* By TCP clients come through the gate, to addresses that admin_keys.c binds. */
static int open_door(struct admin *admin, enum admin_door_kind kind, const char *endpoint,
	char *ret_error, size_t error_bytes)
{
	struct admin_door *door = &admin->doors[kind];
	void *socket = zmq_socket(admin->config.zmq_context, ZMQ_ROUTER);
	int result = socket == NULL ? -errno : 0;

	door->admin = admin;
	door->kind = kind;
	if (result == 0) {
		set_int(socket, ZMQ_LINGER, 200);
		set_thread(socket, admin->config.zmq_context);
		set_int(socket, ZMQ_ROUTER_MANDATORY, 1);
		set_int(socket, ZMQ_ROUTER_HANDOVER, 1);
		set_int(socket, ZMQ_SNDHWM, ADMIN_REPLY_HWM);
		set_int(socket, ZMQ_RCVHWM, ADMIN_REQUEST_HWM);
		set_int(socket, ZMQ_HANDSHAKE_IVL, ADMIN_HANDSHAKE_MS);
		int64_t largest =
			kind == ADMIN_DOOR_JOIN ? ADMIN_JOIN_REQUEST_MAX : ADMIN_REQUEST_MAX;
		zmq_setsockopt(socket, ZMQ_MAXMSGSIZE, &largest, sizeof largest);
		if (kind != ADMIN_DOOR_IPC)
			result = set_curve(socket, kind == ADMIN_DOOR_API ? "api" : "join");
	}
	if (result == 0 && kind == ADMIN_DOOR_IPC && zmq_bind(socket, endpoint) != 0)
		result = -errno;
	if (result == 0 && kind != ADMIN_DOOR_IPC)
		result = gate_listen(
			admin->gate, kind == ADMIN_DOOR_API ? 0 : 1, endpoint + strlen("tcp://"));
	if (result == 0)
		result = zmq_uv_open(admin->config.loop, socket, on_message, door, &door->socket);
	if (result != 0) {
		if (socket != NULL)
			zmq_close(socket);
		snprintf(ret_error, error_bytes, "cannot listen on %s: %s%s", endpoint,
			zmq_strerror(-result),
			result == -EADDRINUSE ? " (is another pxed running?)" : "");
	}
	return result;
}

static int open_ipc(struct admin *admin, const char *path, char *ret_error, size_t error_bytes)
{
	char endpoint[128];
	int result;

	if (strlen(path) >= sizeof admin->socket_path) {
		snprintf(ret_error, error_bytes, "%s: a socket's path has at most %zu bytes", path,
			sizeof admin->socket_path - 1);
		return -ENAMETOOLONG;
	}
	snprintf(admin->socket_path, sizeof admin->socket_path, "%s", path);
	/* Left by a daemon that was killed; a running one holds the data directory's lock. */
	unlink(path);
	snprintf(endpoint, sizeof endpoint, "ipc://%s", path);
	result = open_door(admin, ADMIN_DOOR_IPC, endpoint, ret_error, error_bytes);
	if (result == 0 && chmod(path, 0660) != 0) {
		result = -errno;
		snprintf(ret_error, error_bytes, "cannot set the mode of %s: %s", path,
			strerror(errno));
	}
	return result;
}

static int open_tcp(struct admin *admin, enum admin_door_kind kind, const char *address,
	char *ret_error, size_t error_bytes)
{
	char endpoint[96];

	snprintf(endpoint, sizeof endpoint, "tcp://%s", address);
	return open_door(admin, kind, endpoint, ret_error, error_bytes);
}

static void on_tick(uv_timer_t *timer)
{
	struct admin *admin = timer->data;
	uint64_t now_ms = uv_now(admin->config.loop);

	admin_keys_tick(admin);
	admin_push_tick(admin, now_ms);
	admin_watch_tick(admin, now_ms);
	admin_import_tick(admin, now_ms);
	admin_newest_tick(admin);
	admin_power_tick(admin);
	admin_unread_sweep(&admin->unread);
}

static bool given(const char *text)
{
	return text != NULL && text[0] != '\0';
}

static int open_doors(
	struct admin *admin, const struct admin_config *config, char *ret_error, size_t error_bytes)
{
	int result = 0;

	if (given(config->socket_path))
		result = open_ipc(admin, config->socket_path, ret_error, error_bytes);
	if (result == 0 && (given(config->api_address) || given(config->join_address))) {
		admin->gate = gate_new();
		result = admin->gate == NULL ? -ENOMEM : 0;
	}
	if (result == 0 && given(config->api_address))
		result = zap_set_domain(config->zap, "api", allow_api, admin);
	if (result == 0 && given(config->api_address)) {
		result = open_tcp(
			admin, ADMIN_DOOR_API, config->api_address, ret_error, error_bytes);
	}
	if (result == 0 && given(config->join_address))
		result = zap_set_domain(config->zap, "join", allow_join, admin);
	if (result == 0 && given(config->join_address)) {
		result = open_tcp(
			admin, ADMIN_DOOR_JOIN, config->join_address, ret_error, error_bytes);
	}
	if (result == 0 && admin->gate != NULL)
		result = admin_keys_look(admin);
	if (result == 0 && admin->gate != NULL) {
		admin_keys_steer(admin);
		result = gate_start(admin->gate);
	}
	return result;
}

int admin_open(const struct admin_config *config, struct admin **ret_admin, char *ret_error,
	size_t error_bytes)
{
	struct admin *admin;
	int result;

	assert(config != NULL && config->loop != NULL && config->replica != NULL &&
		config->events != NULL);
	assert(ret_admin != NULL && ret_error != NULL && error_bytes > 0);
	ret_error[0] = '\0';
	admin = calloc(1, sizeof *admin);
	if (admin == NULL)
		return -ENOMEM;
	admin->config = *config;
	admin->doors[ADMIN_DOOR_WEB] = (struct admin_door){.admin = admin, .kind = ADMIN_DOOR_WEB};
	uv_timer_init(config->loop, &admin->timer);
	uv_timer_init(config->loop, &admin->newest);
	uv_timer_init(config->loop, &admin->lane);
	uv_timer_init(config->loop, &admin->web_lane);
	admin->timer.data = admin->newest.data = admin->lane.data = admin->web_lane.data = admin;
	admin->handles = 4;
	result = open_doors(admin, config, ret_error, error_bytes);
	if (result == 0) {
		admin->watch_handle = events_watch(config->events, admin_watch_event, admin);
		uv_timer_start(&admin->timer, on_tick, ADMIN_TICK_MS, ADMIN_TICK_MS);
		*ret_admin = admin;
		return 0;
	}
	if (ret_error[0] == '\0') {
		snprintf(ret_error, error_bytes, "cannot open the admin sockets: %s",
			strerror(-result));
	}
	admin_close(admin);
	return result;
}

void admin_get_stats(const struct admin *admin, struct admin_stats *ret_stats)
{
	assert(admin != NULL && ret_stats != NULL);
	*ret_stats = admin->stats;
}

static void on_timer_closed(uv_handle_t *handle)
{
	struct admin *admin = handle->data;

	if (--admin->handles > 0)
		return;
	gate_close(admin->gate); /* by now it has the last replies */
	sodium_memzero(admin, sizeof *admin);
	free(admin);
}

void admin_close(struct admin *admin)
{
	struct admin_pending *pending, *next;

	if (admin == NULL)
		return;
	admin_import_close(admin);
	events_unwatch(admin->config.events, admin->watch_handle);
	for (size_t i = 0; i < ADMIN_DOORS; i++) {
		if (admin->doors[i].socket != NULL) {
			zmq_uv_close(admin->doors[i].socket);
			admin->doors[i].socket = NULL;
		}
	}
	admin_unread_close(&admin->unread);
	if (admin->config.zap != NULL) {
		zap_set_domain(admin->config.zap, "api", NULL, NULL);
		zap_set_domain(admin->config.zap, "join", NULL, NULL);
	}
	if (admin->socket_path[0] != '\0')
		unlink(admin->socket_path);
	for (pending = admin->pending; pending != NULL; pending = next) {
		next = pending->next;
		if (pending->kind == ADMIN_PENDING_LONG)
			admin_long_drop(pending);
		else if (pending->kind == ADMIN_PENDING_COMMIT ||
			 pending->kind == ADMIN_PENDING_LIST ||
			 pending->kind == ADMIN_PENDING_HOOK ||
			 pending->kind == ADMIN_PENDING_POWER_RETRY ||
			 pending->kind == ADMIN_PENDING_POWER_STORE)
			admin_pending_free(pending); /* nobody calls it back */
		else
			pending->admin = NULL;
	}
	uv_close((uv_handle_t *)&admin->timer, on_timer_closed);
	uv_close((uv_handle_t *)&admin->newest, on_timer_closed);
	uv_close((uv_handle_t *)&admin->lane, on_timer_closed);
	uv_close((uv_handle_t *)&admin->web_lane, on_timer_closed);
}
