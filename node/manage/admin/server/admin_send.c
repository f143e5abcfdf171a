/* Sends packed replies: at once, or, if they confirm a change, when the nodes serve that change. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/manage/admin/server/admin_time.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* It belongs to its callback, which may come after admin_close(). */
struct admin_held {
	struct admin *admin; /* NULL: the reply has been sent */
	TAILQ_ENTRY(admin_held) link;
	struct admin_client client;
	size_t bytes;
	uint8_t data[];
};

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

int admin_send(
	struct admin *admin, const struct admin_client *client, const void *data, size_t bytes)
{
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
	(void)admin_send(admin, &held->client, held->data, held->bytes);
}

static void on_served(void *ctx)
{
	struct admin_held *held = ctx;

	if (held->admin != NULL)
		release(held);
	free(held);
}

void admin_send_when_served(
	struct admin *admin, const struct admin_client *client, const void *data, size_t bytes)
{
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
