/* Sends packed replies: at once, or, if they confirm a change, when the nodes serve that change. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/manage/admin/server/admin_time.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>

/* It belongs to its callback, which may come after admin_close(). */
struct admin_held {
	struct admin *admin; /* NULL: the reply has been sent */
	TAILQ_ENTRY(admin_held) link;
	struct admin_client client;
	size_t bytes;
	uint8_t data[];
};

/* ---- unread replies */

/* How many bytes of answers are on the way to the clients of each key.
 *
 * ZeroMQ keeps what a client does not read, and counts messages, not bytes: who asks for lists and
 * reads none would have the node's memory. All connections with one key count together, so that
 * several of them bring no more; so do all on the unix socket, which have none.
 *
 * Loop thread, but for the end of a message, which ZeroMQ's thread tells.
 */

struct admin_unread {
	struct admin_unread *next;
	char key[64];
	atomic_size_t bytes;
	atomic_size_t users; /* the list, and each message; who leaves last frees it */
};

struct message {
	struct admin_unread *of;
	size_t bytes;
	char data[];
};

static void leave(struct admin_unread *unread)
{
	if (atomic_fetch_sub(&unread->users, 1) == 1)
		free(unread);
}

/* On ZeroMQ's thread. */
static void on_sent(void *data, void *hint)
{
	struct message *message = hint;

	(void)data;
	atomic_fetch_sub(&message->of->bytes, message->bytes);
	leave(message->of);
	free(message);
}

static struct admin_unread *find_unread(const struct admin_unread *all, const char *key)
{
	while (all != NULL && strcmp(all->key, key) != 0)
		all = all->next;
	return (struct admin_unread *)(uintptr_t)all;
}

static struct admin_unread *find_or_add(struct admin_unread **all, const char *key)
{
	struct admin_unread *unread = find_unread(*all, key);

	if (unread != NULL)
		return unread;
	unread = mem_calloc(1, sizeof *unread);
	snprintf(unread->key, sizeof unread->key, "%s", key);
	atomic_init(&unread->bytes, 0);
	atomic_init(&unread->users, 1);
	unread->next = *all;
	*all = unread;
	return unread;
}

size_t admin_unread_bytes(const struct admin_unread *all, const char *key)
{
	struct admin_unread *unread = find_unread(all, key);

	return unread == NULL ? 0 : atomic_load(&unread->bytes);
}

/* A message with a copy of `data`, which counts until it is sent or closed. 0 or -ENOMEM. */
static int admin_unread_message(struct admin_unread **all, const char *key, const void *data,
	size_t bytes, zmq_msg_t *ret_message)
{
	struct admin_unread *unread = find_or_add(all, key);
	struct message *message = malloc(offsetof(struct message, data) + bytes + 1);

	if (message == NULL)
		return -ENOMEM;
	message->of = unread;
	message->bytes = bytes;
	memcpy(message->data, data, bytes);
	if (zmq_msg_init_data(ret_message, message->data, bytes, on_sent, message) != 0) {
		free(message);
		return -ENOMEM;
	}
	atomic_fetch_add(&unread->bytes, bytes);
	atomic_fetch_add(&unread->users, 1);
	return 0;
}

void admin_unread_forget(struct admin_unread **all, bool is_end)
{
	while (*all != NULL) {
		struct admin_unread *unread = *all;
		if (!is_end && atomic_load(&unread->users) > 1) {
			all = &unread->next;
			continue;
		}
		*all = unread->next;
		leave(unread);
	}
}

/* ---- sending */

static int send_web(const struct admin *admin, const struct admin_client *client, const void *data,
	size_t bytes)
{
	uint64_t number;

	assert(client->identity_bytes == sizeof number);
	memcpy(&number, client->identity, sizeof number);
	return admin->on_web != NULL && admin->on_web(admin->web_ctx, number, data, bytes)
		       ? 0
		       : -EHOSTUNREACH;
}

static int send_packed(
	struct admin *admin, const struct admin_client *client, const void *data, size_t bytes)
{
	zmq_msg_t message;
	int result = -EHOSTUNREACH;

	if (client->door->kind == ADMIN_DOOR_WEB)
		return send_web(admin, client, data, bytes);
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

int admin_send(const struct admin_client *client, const void *data, size_t bytes)
{
	struct admin *admin = client->door->admin;
	const struct real_time *time = model_real_time(admin_model(admin));

	if (time->count == 0 || client->door->kind == ADMIN_DOOR_JOIN)
		return send_packed(admin, client, data, bytes);
	ProtobufCBinaryData converted = admin_time_convert_reply(time, data, bytes);
	int result = send_packed(admin, client, converted.data, converted.len);

	free(converted.data);
	return result;
}

static void release(struct admin_held *held)
{
	struct admin *admin = held->admin;

	held->admin = NULL;
	TAILQ_REMOVE(&admin->held, held, link);
	admin->pending_count--;
	(void)admin_send(&held->client, held->data, held->bytes);
}

static void on_served(void *ctx)
{
	struct admin_held *held = ctx;

	if (held->admin != NULL)
		release(held);
	free(held);
}

void admin_send_when_served(const struct admin_client *client, const void *data, size_t bytes)
{
	struct admin *admin = client->door->admin;
	struct admin_held *held = mem_calloc(1, sizeof *held + bytes);

	held->admin = admin;
	held->client = *client;
	held->bytes = bytes;
	memcpy(held->data, data, bytes);
	TAILQ_INSERT_TAIL(&admin->held, held, link);
	admin->pending_count++;
	replica_when_served(admin->config.replica, on_served, held);
}

void admin_send_held(struct admin *admin)
{
	while (!TAILQ_EMPTY(&admin->held))
		release(TAILQ_FIRST(&admin->held));
}
