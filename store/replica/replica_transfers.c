/* store/replica/replica_transfers.c: what the members tell each other of TFTP transfers, of HTTP
 * connections from service addresses, of who reads from images, and of events that wait for
 * webhooks: checked, and passed on. */
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

static bool transfers_is_sound(const Pxe__Transfer *transfer)
{
	return (transfer->client_ip.len == 4 || transfer->client_ip.len == 16) &&
	       transfer->local_ip.len == transfer->client_ip.len && transfer->client_port != 0 &&
	       transfer->client_port <= UINT16_MAX && transfer->local_port != 0 &&
	       transfer->local_port <= UINT16_MAX &&
	       (transfer->sha256.len == 0 || transfer->sha256.len == 32) &&
	       transfer->text.len <= REPLICA_TRANSFER_TEXT_MAX && transfer->mac.len <= 16 &&
	       strlen(transfer->path) <= 256 && strlen(transfer->host) <= MODEL_NAME_MAX &&
	       strlen(transfer->profile) <= MODEL_NAME_MAX;
}

void replica_transfers_on_transfers(
	struct replica *r, uint64_t from, const Pxe__Transfers *transfers)
{
	bool is_sound = transfers->n_transfer <= REPLICA_TRANSFERS_MAX;
	for (size_t i = 0; is_sound && i < transfers->n_transfer; i++)
		is_sound = transfers_is_sound(transfers->transfer[i]);
	if (!is_sound)
		r->dropped++;
	else if (r->config.on_transfers != NULL)
		r->config.on_transfers(r->config.ctx, from, transfers);
}

static bool connections_are_sound(const Pxe__Connections *connections)
{
	size_t bytes4 = connections->ip4.len, bytes6 = connections->ip6.len;
	return bytes4 % REPLICA_CONNECTION_BYTES == 0 && bytes6 % REPLICA_CONNECTION6_BYTES == 0 &&
	       bytes4 / REPLICA_CONNECTION_BYTES + bytes6 / REPLICA_CONNECTION6_BYTES <=
		       REPLICA_CONNECTIONS_MAX;
}

void replica_transfers_on_connections(
	struct replica *r, uint64_t from, const Pxe__Connections *connections)
{
	if (!connections_are_sound(connections))
		r->dropped++;
	else if (r->config.on_connections != NULL)
		r->config.on_connections(r->config.ctx, from, connections);
}

static bool readers_are_sound(const Pxe__Readers *readers)
{
	size_t bytes4 = readers->ip4.len, bytes6 = readers->ip6.len;
	return bytes4 % REPLICA_READER_BYTES == 0 && bytes6 % REPLICA_READER6_BYTES == 0 &&
	       bytes4 / REPLICA_READER_BYTES + bytes6 / REPLICA_READER6_BYTES <=
		       REPLICA_READERS_MAX;
}

void replica_transfers_on_readers(struct replica *r, const Pxe__Readers *readers)
{
	if (!readers_are_sound(readers))
		r->dropped++;
	else if (r->config.on_readers != NULL)
		r->config.on_readers(r->config.ctx, readers);
}

void replica_transfers_on_hooks(struct replica *r, uint64_t from, const Pxe__Hooks *hooks)
{
	if (hooks->n_event > REPLICA_HOOKS_MAX)
		r->dropped++;
	else if (r->config.on_hooks != NULL)
		r->config.on_hooks(r->config.ctx, from, hooks);
}

/* Members that serve, and live. */
static void transfers_broadcast(struct replica *r, const ProtobufCMessage *body)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		const Pxe__Member *member = model_member(r->model, r->member[i].id);
		if (r->member[i].id != 0 && r->member[i].live && member != NULL &&
			member->role == PXE__MEMBER_ROLE__MEMBER_FULL)
			replica_send_body(r, r->member[i].id, body);
	}
}

void replica_broadcast_transfers(struct replica *r, const Pxe__Transfers *transfers)
{
	assert(r != NULL && transfers != NULL && transfers->n_transfer <= REPLICA_TRANSFERS_MAX);
	transfers_broadcast(r, &transfers->base);
}

void replica_broadcast_connections(struct replica *r, const Pxe__Connections *connections)
{
	assert(r != NULL && connections != NULL &&
		connections->ip4.len <= REPLICA_CONNECTIONS_MAX * REPLICA_CONNECTION_BYTES);
	transfers_broadcast(r, &connections->base);
}

void replica_broadcast_readers(struct replica *r, const Pxe__Readers *readers)
{
	assert(r != NULL && readers != NULL && readers_are_sound(readers));
	replica_broadcast(r, &readers->base);
}

void replica_send_transfers(struct replica *r, uint64_t to, const Pxe__Transfers *transfers)
{
	assert(r != NULL && transfers != NULL && transfers->n_transfer <= REPLICA_TRANSFERS_MAX);
	replica_send_body(r, to, &transfers->base);
}

void replica_send_continuations(struct replica *r, uint64_t to, const Pxe__Continuations *message)
{
	assert(r != NULL && message != NULL);
	replica_send_body(r, to, &message->base);
}

void replica_send_hooks(struct replica *r, uint64_t to, const Pxe__Hooks *hooks)
{
	assert(r != NULL && hooks != NULL && hooks->n_event <= REPLICA_HOOKS_MAX);
	if (to == 0)
		replica_broadcast(r, &hooks->base);
	else
		replica_send_body(r, to, &hooks->base);
}

bool replica_send_events(struct replica *r, uint64_t to, const Pxe__Events *events)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	assert(r != NULL && events != NULL);
	msg_oneof_set(&envelope.base, &events->base);
	return r->transport == NULL || replica_is_mute(r) ||
	       transport_send(r->transport, to, &envelope) != -EAGAIN;
}
