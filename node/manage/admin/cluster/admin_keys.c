/* The doors for pxectl and for joiners answer to the API's key, and to those of before that are still
 * good: each has an address of its own on the loopback interface, the gate (node/manage/key_proxy/gate.h) knows
 * which. While there is one key, clients come straight to the doors.
 */
#include "node/manage/admin/server/admin_impl.h"

#include "node/log/log.h"
#include "proto/base/net.h"
#include "proto/base/text.h"
#include "proto/diag/codes/general.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define KEYS_REST_TICKS 10 /* until ZeroMQ has closed what it listened with */

static const enum admin_door_kind doors[GATE_DOORS_MAX] = {ADMIN_DOOR_API, ADMIN_DOOR_JOIN};

/* ---- doors */

/* The descriptor listens already: if ZeroMQ is to open one itself and there are too many, it ends the
 * process. It belongs to the socket from now on, or is closed. */
static int bind_listener(void *socket, const struct cluster_key *key, int fd)
{
	const int none = -1;
	int result = 0;

	/* What is set counts for the addresses that are bound from then on. */
	if (zmq_setsockopt(socket, ZMQ_USE_FD, &fd, sizeof fd) != 0 ||
		zmq_setsockopt(socket, ZMQ_CURVE_PUBLICKEY, key->public_key, 32) != 0 ||
		zmq_setsockopt(socket, ZMQ_CURVE_SECRETKEY, key->secret_key, 32) != 0 ||
		zmq_bind(socket, "tcp://127.0.0.1:*") != 0) /* where the descriptor listens */
		result = -errno;
	(void)zmq_setsockopt(socket, ZMQ_USE_FD, &none, sizeof none);
	if (result != 0)
		close(fd);
	return result;
}

static int bind_inner(void *door, const struct cluster_key *key, uint16_t *ret_port)
{
	uint16_t port = 0;
	int fd = net_listen_tcp(INADDR_LOOPBACK, &port, 0, SOMAXCONN);
	int result = fd < 0 ? fd : bind_listener(door, key, fd);

	if (result == 0)
		*ret_port = port;
	return result;
}

static void unbind_inner(void *socket, uint16_t port)
{
	char endpoint[64];

	snprintf(endpoint, sizeof endpoint, "tcp://127.0.0.1:%u", (unsigned)port);
	(void)zmq_unbind(socket, endpoint);
}

static int open_key(struct admin *admin, const struct cluster_key *key, struct gate_key *ret_key)
{
	int result = 0;

	*ret_key = (struct gate_key){.port = {0}};
	memcpy(ret_key->secret_key, key->secret_key, 32);
	for (unsigned i = 0; i < GATE_DOORS_MAX && result == 0; i++)
		if (admin->doors[doors[i]].socket != NULL)
			result = bind_inner(zmq_uv_socket(admin->doors[doors[i]].socket), key,
				&ret_key->port[i]);
	return result;
}

/* Their clients are sent away. */
static void close_key(struct admin *admin, const struct gate_key *key)
{
	for (unsigned i = 0; i < GATE_DOORS_MAX; i++)
		if (key->port[i] != 0 && admin->doors[doors[i]].socket != NULL)
			unbind_inner(zmq_uv_socket(admin->doors[doors[i]].socket), key->port[i]);
}

static const struct gate_key *find(
	const struct gate_key *keys, size_t count, const uint8_t secret_key[32])
{
	for (size_t i = 0; i < count; i++)
		if (sodium_memcmp(keys[i].secret_key, secret_key, 32) == 0)
			return &keys[i];
	return NULL;
}

/* ---- keys */

_Static_assert(GATE_KEYS_MAX >= MODEL_API_KEYS_MAX, "the gate knows all keys that are good");

/* Of these, what was opened since the sockets had the keys of before. */
static void close_new(struct admin *admin, const struct gate_key *keys, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (find(admin->gate_keys, admin->key_count, keys[i].secret_key) == NULL)
			close_key(admin, &keys[i]);
}

static int follow(struct admin *admin, const struct cluster_key *keys, size_t count)
{
	struct gate_key now[GATE_KEYS_MAX];
	size_t opened = 0;
	int result = 0;

	for (size_t i = 0; i < count && result == 0; i++, opened++) {
		const struct gate_key *old =
			find(admin->gate_keys, admin->key_count, keys[i].secret_key);
		if (old != NULL)
			now[i] = *old;
		else
			result = open_key(admin, &keys[i], &now[i]);
	}
	if (result != 0) {
		close_new(admin, now, opened);
		sodium_memzero(now, sizeof now);
		return result;
	}
	gate_set_keys(admin->gate, now, count);
	for (size_t i = 0; i < admin->key_count; i++)
		if (find(now, count, admin->gate_keys[i].secret_key) == NULL)
			close_key(admin, &admin->gate_keys[i]);
	memcpy(admin->gate_keys, now, sizeof now);
	memcpy(admin->keys, keys, count * sizeof *keys);
	admin->key_count = count;
	sodium_memzero(now, sizeof now);
	return 0;
}

int admin_keys_look(struct admin *admin)
{
	struct cluster_key keys[MODEL_API_KEYS_MAX];
	size_t count = cluster_key_live(admin->config.vault, admin_model(admin),
		replica_now_ms(admin->config.replica), &admin->config.api_key, keys);
	int result = 0;

	/* None: the state names one that has not reached this node yet. */
	if (count == 0 && admin->key_count == 0) {
		keys[0] = admin->config.api_key;
		count = 1;
	}
	bool is_same = count == admin->key_count &&
		       sodium_memcmp(keys, admin->keys, count * sizeof keys[0]) == 0;
	if (count > 0 && !is_same)
		result = follow(admin, keys, count);
	sodium_memzero(keys, sizeof keys);
	return result;
}

/* ---- straight, while there is one key */

static bool bind_direct(struct admin *admin, unsigned i, const struct cluster_key *key)
{
	void *socket = zmq_uv_socket(admin->doors[doors[i]].socket);
	int fd = gate_direct(admin->gate, i);
	char *endpoint = admin->direct.endpoint[i];
	size_t bytes = sizeof admin->direct.endpoint[i];

	return fd >= 0 && bind_listener(socket, key, fd) == 0 &&
	       zmq_getsockopt(socket, ZMQ_LAST_ENDPOINT, endpoint, &bytes) == 0;
}

static void open_direct(struct admin *admin)
{
	memcpy(admin->direct.secret_key, admin->keys[0].secret_key, 32);
	admin->direct.open = true;
	for (unsigned i = 0; i < GATE_DOORS_MAX; i++)
		if (admin->doors[doors[i]].socket != NULL && bind_direct(admin, i, &admin->keys[0]))
			(void)gate_steer(admin->gate, i, true);
}

/* Its clients are sent away: the key has ended. */
static void close_direct(struct admin *admin)
{
	for (unsigned i = 0; i < GATE_DOORS_MAX; i++) {
		if (admin->direct.endpoint[i][0] != '\0')
			(void)zmq_unbind(zmq_uv_socket(admin->doors[doors[i]].socket),
				admin->direct.endpoint[i]);
		admin->direct.endpoint[i][0] = '\0';
	}
	admin->direct.open = false;
	admin->direct.rest = KEYS_REST_TICKS;
}

void admin_keys_steer(struct admin *admin)
{
	bool is_good = find(admin->gate_keys, admin->key_count, admin->direct.secret_key) != NULL;

	if (admin->direct.rest > 0)
		admin->direct.rest--;
	/* Who has come stays; who comes now may know another key. */
	for (unsigned i = 0; i < GATE_DOORS_MAX && admin->key_count > 1; i++)
		if (admin->direct.endpoint[i][0] != '\0')
			(void)gate_steer(admin->gate, i, false);
	if (admin->direct.open && !is_good)
		close_direct(admin);
	else if (!admin->direct.open && admin->key_count == 1 && admin->direct.rest == 0)
		open_direct(admin);
}

void admin_keys_tick(struct admin *admin)
{
	if (admin->gate == NULL)
		return;
	int result = admin_keys_look(admin);
	admin_keys_steer(admin);
	if (result == 0 || admin->keys_told_error == result)
		return;
	admin->keys_told_error = result;
	log_error("cannot accept connections with the new API key: %s", strerror(-result));
}

/* ---- a new one */

void admin_on_rotate_key(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__RotateKey *rotate = request->rotate_key;
	uint64_t keep_ms = rotate->keep_ms;
	Pxe__ApiKeyEnd all = PXE__API_KEY_END__INIT;
	Pxe__Command end = msg_command(&all.base), *command = NULL;
	char text[ADMIN_TEXT_BYTES];
	int result;

	all.all = true;
	if (admin_refuse_level(client, &end))
		return;
	if (rotate->end_old) {
		admin_propose(admin, client, &end, &request->request_id, "older API keys revoked");
		return;
	}
	if (keep_ms > CLUSTER_KEY_KEEP_MAX_MS) {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"the old key can be kept for 90 days at most");
		return;
	}
	result =
		admin->config.vault == NULL || admin->key_count == 0
			? -EAGAIN
			: cluster_key_change(admin->config.vault, &admin->keys[0],
				  replica_now_ms(admin->config.replica) + keep_ms, false, &command);
	if (result != 0) {
		admin_reply_unsealed(client,
			result == -EAGAIN ? PXE__ADMIN_STATUS__ADMIN_CONFLICT
					  : PXE__ADMIN_STATUS__ADMIN_REFUSED,
			result);
		return;
	}
	snprintf(text, sizeof text, "API key changed, the old key is valid for %s more",
		TEXT_DURATION_SHORT(keep_ms));
	admin_propose(admin, client, command, &request->request_id, text);
	pxe__command__free_unpacked(command, NULL);
}
