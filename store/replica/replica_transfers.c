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
static void transfers_broadcast(struct replica *r, Pxe__Envelope *envelope)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		const Pxe__Member *member = model_member(r->model, r->member[i].id);
		if (r->member[i].id != 0 && r->member[i].live && member != NULL &&
			member->role == PXE__MEMBER_ROLE__MEMBER_FULL)
			replica_send(r, r->member[i].id, envelope);
	}
}

void replica_broadcast_transfers(struct replica *r, const Pxe__Transfers *transfers)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	assert(r != NULL && transfers != NULL && transfers->n_transfer <= REPLICA_TRANSFERS_MAX);
	envelope.body_case = PXE__ENVELOPE__BODY_TRANSFERS;
	envelope.transfers = (Pxe__Transfers *)transfers;
	transfers_broadcast(r, &envelope);
}

void replica_broadcast_connections(struct replica *r, const Pxe__Connections *connections)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	assert(r != NULL && connections != NULL &&
		connections->ip4.len <= REPLICA_CONNECTIONS_MAX * REPLICA_CONNECTION_BYTES);
	envelope.body_case = PXE__ENVELOPE__BODY_CONNECTIONS;
	envelope.connections = (Pxe__Connections *)connections;
	transfers_broadcast(r, &envelope);
}

void replica_broadcast_readers(struct replica *r, const Pxe__Readers *readers)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	assert(r != NULL && readers != NULL && readers_are_sound(readers));
	envelope.body_case = PXE__ENVELOPE__BODY_READERS;
	envelope.readers = (Pxe__Readers *)readers;
	replica_broadcast(r, &envelope);
}

void replica_send_transfers(struct replica *r, uint64_t to, const Pxe__Transfers *transfers)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	assert(r != NULL && transfers != NULL && transfers->n_transfer <= REPLICA_TRANSFERS_MAX);
	envelope.body_case = PXE__ENVELOPE__BODY_TRANSFERS;
	envelope.transfers = (Pxe__Transfers *)transfers;
	replica_send(r, to, &envelope);
}

void replica_send_continuations(struct replica *r, uint64_t to, const Pxe__Continuations *message)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	assert(r != NULL && message != NULL);
	envelope.body_case = PXE__ENVELOPE__BODY_CONTINUATIONS;
	envelope.continuations = (Pxe__Continuations *)message;
	replica_send(r, to, &envelope);
}

void replica_send_hooks(struct replica *r, uint64_t to, const Pxe__Hooks *hooks)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	assert(r != NULL && hooks != NULL && hooks->n_event <= REPLICA_HOOKS_MAX);
	envelope.body_case = PXE__ENVELOPE__BODY_HOOKS;
	envelope.hooks = (Pxe__Hooks *)hooks;
	if (to == 0)
		replica_broadcast(r, &envelope);
	else
		replica_send(r, to, &envelope);
}

static bool try_send(struct replica *r, uint64_t to, Pxe__Envelope *envelope)
{
	return r->transport == NULL || replica_is_mute(r) ||
	       transport_send(r->transport, to, envelope) != -EAGAIN;
}

bool replica_send_events(struct replica *r, uint64_t to, const Pxe__Events *events)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	assert(r != NULL && events != NULL);
	envelope.body_case = PXE__ENVELOPE__BODY_EVENTS;
	envelope.events = (Pxe__Events *)events;
	return try_send(r, to, &envelope);
}
