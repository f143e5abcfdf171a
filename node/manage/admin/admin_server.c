/* The listeners: their sockets and who may connect; opening and closing the admin server. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/boot/check/boot_survey.h"
#include "node/manage/admin/requests/admin_rollout.h"
#include "node/manage/admin/requests/admin_trial.h"
#include "node/manage/admin/review/admin_foreign.h"
#include "node/manage/admin/review/admin_probe.h"
#include "node/manage/admin/status/admin_limits.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/base/strbuf.h"
#include "proto/cred/keyfile.h"
#include "store/model/state/record.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ADMIN_TICK_MS          200
#define ADMIN_REPLY_HWM        4000  /* messages for one connection */
#define ADMIN_REQUEST_HWM      8     /* requests of one connection that wait for us */
#define ADMIN_HANDSHAKE_MS     3000  /* a connection that does not say who it is ends */
#define ADMIN_JOIN_REQUEST_MAX 16384 /* bytes; anybody with a token's public part may send one */

/* ZeroMQ frees room in a queue only after half of it was read, so only the other half is certain. */
static_assert(ADMIN_LOG_LINES_MAX < ADMIN_REPLY_HWM / 2, "a page of the boot log fits the queue");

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
	keyfile_z85_encode(key, ret_user_id);
	return admin_knows_key(ctx, key);
}

/* Any key: the token decides. The key is kept, so that nobody joins with the key of somebody else.
 */
static bool allow_join(void *ctx, const uint8_t key[32], char ret_user_id[64])
{
	(void)ctx;
	keyfile_z85_encode(key, ret_user_id);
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

	if (strlen(path) >= sizeof admin->socket_path)
		return error_set(-ENAMETOOLONG, ret_error, error_bytes,
			"%s: the socket path is longer than %zu bytes", path,
			sizeof admin->socket_path - 1);
	/* Otherwise, commands for the other node would reach this one, perhaps in another cluster. */
	if (net_unix_has_listener(path))
		return error_set(-EADDRINUSE, ret_error, error_bytes,
			"%s is in use by another pxed; stop that one, or change 'socket' in node.yaml",
			path);
	snprintf(admin->socket_path, sizeof admin->socket_path, "%s", path);
	unlink(path); /* left by a daemon that was killed */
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
	int result = kind == ADMIN_DOOR_API
			     ? zap_set_domain(admin->config.zap, "api", allow_api, admin)
			     : zap_set_domain(admin->config.zap, "join", allow_join, admin);
	char endpoint[96];

	snprintf(endpoint, sizeof endpoint, "tcp://%s", address);
	return result != 0 ? result : open_door(admin, kind, endpoint, ret_error, error_bytes);
}

static void on_tick(uv_timer_t *timer)
{
	struct admin *admin = timer->data;
	uint64_t now_ms = uv_now(admin->config.loop);

	timer_grid_align(timer, on_tick);
	if (admin->keys_waits == 0)
		admin_keys_tick(admin);
	admin_push_tick(admin, now_ms);
	admin_watch_tick(admin, now_ms);
	admin_import_tick(admin, now_ms);
	admin_on_word(admin);
	admin_status_tick(admin);
	admin_power_tick(admin);
	admin_rollout_tick(admin);
	admin_trial_tick(admin, now_ms);
	admin_probe_tick(admin, now_ms);
	admin_foreign_tick(admin);
	admin_unread_forget(&admin->unread, false);
	admin_limits_sample(admin->limits, &admin->config, admin_model(admin), now_ms);
	replica_set_overload(admin->config.replica, admin_limits_overload(admin->limits));
}

static void on_held_sent(void *ctx)
{
	struct admin_pending *pending = ctx;
	struct admin *admin = pending->admin;

	admin_pending_free(pending);
	if (admin != NULL && --admin->keys_waits == 0)
		uv_timer_start(&admin->timer, on_tick, 0, ADMIN_TICK_MS);
}

/* The end of an API key closes its connections. The reply to that change may be held for one of
 * them, so the listeners follow the keys only after the held replies. */
static void on_keys_changed(uv_timer_t *timer)
{
	struct admin *admin = timer->data;

	if (!TAILQ_EMPTY(&admin->held)) {
		admin->keys_waits++;
		replica_when_served(admin->config.replica, on_held_sent,
			admin_pending_own(admin, ADMIN_PENDING_KEYS));
	}
	uv_timer_start(timer, on_tick, ADMIN_TICK_MS, ADMIN_TICK_MS);
	on_tick(timer);
}

static void on_image_changed(uv_timer_t *timer)
{
	admin_push_tick(timer->data, uv_now(timer->loop));
}

/* The tick ends what a revoked key has open. A push ends as soon as its last copy is recorded. */
void admin_on_record(struct admin *admin, const uint8_t *key, size_t key_bytes)
{
	if (key_bytes == 0 || key[0] == RECORD_API_KEYS || key[0] == RECORD_OPERATOR)
		uv_timer_start(&admin->timer, on_keys_changed, 0, 0);
	else if (key[0] == RECORD_IMAGE_VERSION)
		uv_timer_start(&admin->pushes, on_image_changed, 0, 0);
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
		result = open_tcp(
			admin, ADMIN_DOOR_API, config->api_address, ret_error, error_bytes);
	if (result == 0 && given(config->join_address))
		result = open_tcp(
			admin, ADMIN_DOOR_JOIN, config->join_address, ret_error, error_bytes);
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
	admin = mem_calloc(1, sizeof *admin);
	admin->config = *config;
	TAILQ_INIT(&admin->held);
	admin->limits = admin_limits_new();
	admin->doors[ADMIN_DOOR_WEB] = (struct admin_door){.admin = admin, .kind = ADMIN_DOOR_WEB};
	uv_timer_init(config->loop, &admin->timer);
	uv_timer_init(config->loop, &admin->newest);
	uv_timer_init(config->loop, &admin->pushes);
	uv_timer_init(config->loop, &admin->lane);
	uv_timer_init(config->loop, &admin->web_lane);
	admin->timer.data = admin->newest.data = admin->lane.data = admin->web_lane.data = admin;
	admin->pushes.data = admin;
	admin_rollout_open(admin);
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

static void free_admin(void *ctx)
{
	struct admin *admin = ctx;

	gate_close(admin->gate); /* by now it has the last replies */
	admin_limits_free(admin->limits);
	sodium_memzero(admin, sizeof *admin);
	free(admin);
}

void admin_set_paused(struct admin *admin, bool is_paused)
{
	for (size_t i = 0; i < ADMIN_DOORS; i++)
		if (admin->doors[i].socket != NULL)
			zmq_uv_set_paused(admin->doors[i].socket, is_paused);
}

void admin_close(struct admin *admin)
{
	struct admin_pending *pending, *next;

	if (admin == NULL)
		return;
	admin_send_held(admin);
	admin_import_close(admin);
	admin_rollout_close(admin);
	events_unwatch(admin->config.events, admin->watch_handle);
	for (size_t i = 0; i < ADMIN_DOORS; i++) {
		if (admin->doors[i].socket != NULL) {
			zmq_uv_close(admin->doors[i].socket);
			admin->doors[i].socket = NULL;
		}
	}
	for (size_t i = 0; i < admin->watchers_end; i++)
		timeline_filter_free(admin->watchers[i].filter);
	admin_unread_forget(&admin->unread, true);
	if (admin->config.zap != NULL) {
		zap_set_domain(admin->config.zap, "api", NULL, NULL);
		zap_set_domain(admin->config.zap, "join", NULL, NULL);
	}
	if (admin->socket_path[0] != '\0')
		unlink(admin->socket_path);
	for (pending = LIST_FIRST(&admin->pending); pending != NULL; pending = next) {
		next = LIST_NEXT(pending, link);
		if (pending->kind == ADMIN_PENDING_LONG)
			admin_long_drop(pending);
		else if (pending->kind == ADMIN_PENDING_COMMIT ||
			 pending->kind == ADMIN_PENDING_LIST ||
			 pending->kind == ADMIN_PENDING_PROBE ||
			 pending->kind == ADMIN_PENDING_STATUS ||
			 pending->kind == ADMIN_PENDING_HOOK ||
			 pending->kind == ADMIN_PENDING_POWER_RETRY ||
			 pending->kind == ADMIN_PENDING_POWER_STORE)
			admin_pending_free(pending); /* nobody calls it back */
		else
			pending->admin = NULL;
	}
	admin_trial_close(admin);
	admin_probe_close(admin);
	boot_survey_free(admin->survey_cache.survey);
	handles_close(free_admin, admin, &admin->timer, &admin->newest, &admin->pushes,
		&admin->lane, &admin->web_lane, NULL);
}
