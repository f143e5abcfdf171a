/* store/transport/transport.c: the mesh: what comes in at our ROUTER, what goes out to whom.
 *
 * Four things must agree before a message counts: the CURVE key of the connection (the ZAP handler
 * admits only keys of peers, and names the connection after the peer), the sender id inside, the
 * cluster id and the protocol version. Then the epoch: a member of an older one was left behind
 * when a survivor went on alone.
 */
#include "store/transport/transport.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "store/transport/transport_internal.h"
#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DOMAIN            "peer"
#define MESSAGE_MAX_BYTES (16 << 20)
#define RECEIVE_MESSAGES  64 /* waiting from one peer; of 512 KiB each they are 32 MiB */
#define KEEPALIVE_IDLE_S  5
#define KEEPALIVE_EVERY_S 2
#define KEEPALIVE_COUNT   3

static struct transport_peer **find_slot(struct transport *t, uint64_t id)
{
	for (unsigned i = 0; i < TRANSPORT_PEERS_MAX; i++)
		if (t->peer[i] && t->peer[i]->id == id)
			return &t->peer[i];
	return NULL;
}

static struct transport_peer **free_slot(struct transport *t)
{
	for (unsigned i = 0; i < TRANSPORT_PEERS_MAX; i++)
		if (!t->peer[i])
			return &t->peer[i];
	return NULL;
}

static bool allow(void *ctx, const uint8_t key[32], char ret_user_id[64])
{
	struct transport *t = ctx;

	for (unsigned i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		struct transport_peer *peer = t->peer[i];

		if (peer && sodium_memcmp(peer->public_key, key, 32) == 0) {
			memcpy(ret_user_id, peer->user_id, 64);
			return true;
		}
	}
	return transport_guest_allow(&t->guests, key, ret_user_id);
}

static bool is_valid(struct transport *t, const Pxe__Envelope *envelope, const char *user_id)
{
	struct transport_peer **slot;

	if (envelope->cluster_id.len != sizeof t->config.cluster_id ||
		memcmp(envelope->cluster_id.data, t->config.cluster_id,
			sizeof t->config.cluster_id) != 0 ||
		envelope->protocol != TRANSPORT_PROTOCOL ||
		envelope->body_case == PXE__ENVELOPE__BODY__NOT_SET)
		return false;
	if (transport_guest_id(user_id) != 0)
		return true;
	slot = find_slot(t, envelope->from);
	/* "" if no ZAP handler was asked: no peer is called that. */
	return slot && strcmp((*slot)->user_id, user_id) == 0;
}

/* Of another epoch: false, and told once. */
static bool is_of_our_epoch(struct transport *t, const Pxe__Envelope *envelope)
{
	struct transport_peer *peer = *find_slot(t, envelope->from);
	uint64_t epoch = envelope->epoch;

	if (epoch == t->config.epoch)
		return true;
	if (peer->is_other_epoch_told && peer->other_epoch == epoch)
		return false;
	peer->is_other_epoch_told = true;
	peer->other_epoch = epoch;
	if (t->config.on_other_epoch)
		t->config.on_other_epoch(t->config.ctx, envelope->from, epoch);
	return false;
}

static void on_frames(void *ctx, const zmq_msg_t *frame, size_t count, const char *user_id)
{
	struct transport *t = ctx;
	const uint64_t guest = transport_guest_id(user_id);
	Pxe__Envelope *envelope = NULL;

	/* The name of the dialer, then one envelope. */
	if (count == 2 && guest != 0)
		envelope = transport_guest_unpack(&t->guests, guest, uv_now(t->config.loop),
			zmq_uv_data(&frame[1]), zmq_msg_size(&frame[1]));
	else if (count == 2)
		envelope = pxe__envelope__unpack(
			NULL, zmq_msg_size(&frame[1]), zmq_uv_data(&frame[1]));
	if (!envelope || !is_valid(t, envelope, user_id) ||
		(guest == 0 && !is_of_our_epoch(t, envelope))) {
		t->stats.dropped_invalid++;
	} else {
		t->stats.received++;
		t->config.on_message(t->config.ctx, envelope->from, envelope);
	}
	if (envelope)
		pxe__envelope__free_unpacked(envelope, NULL);
}

static int set_router_options(const struct transport *t, void *socket)
{
	if (transport_set_options(t, socket) || transport_set_int(socket, ZMQ_CURVE_SERVER, 1) ||
		zmq_setsockopt(socket, ZMQ_ZAP_DOMAIN, DOMAIN, strlen(DOMAIN)) ||
		transport_set_int(socket, ZMQ_RCVHWM, RECEIVE_MESSAGES) ||
		transport_set_int(socket, ZMQ_TCP_KEEPALIVE, 1) ||
		transport_set_int(socket, ZMQ_TCP_KEEPALIVE_IDLE, KEEPALIVE_IDLE_S) ||
		transport_set_int(socket, ZMQ_TCP_KEEPALIVE_INTVL, KEEPALIVE_EVERY_S) ||
		transport_set_int(socket, ZMQ_TCP_KEEPALIVE_CNT, KEEPALIVE_COUNT) ||
		transport_set_int(socket, ZMQ_IPV6, t->config.bind_address[0] == '['))
		return -1;
	int64_t max = MESSAGE_MAX_BYTES;
	return zmq_setsockopt(socket, ZMQ_MAXMSGSIZE, &max, sizeof max);
}

static int open_router(struct transport *t, char *ret_error, size_t error_bytes)
{
	const char *address = t->config.bind_address;
	void *socket = zmq_socket(t->config.zmq_context, ZMQ_ROUTER);
	char endpoint[TRANSPORT_ADDRESS_BYTES + 8];
	int error;

	snprintf(endpoint, sizeof endpoint, "tcp://%s", address);
	if (socket && set_router_options(t, socket) == 0 && zmq_bind(socket, endpoint) == 0) {
		error = zmq_uv_open(t->config.loop, socket, on_frames, t, &t->router);
		if (!error)
			return 0;
		errno = -error;
	}
	error = errno;
	if (error == EADDRINUSE)
		snprintf(ret_error, error_bytes,
			"cannot listen for other nodes on %s: another program uses this port",
			address);
	else if (error == ENODEV || error == EADDRNOTAVAIL)
		snprintf(ret_error, error_bytes,
			"cannot listen for other nodes on %s: this host does not have this address",
			address);
	else if (error == EINVAL)
		snprintf(ret_error, error_bytes,
			"cannot listen for other nodes on '%s': this is not ADDRESS:PORT", address);
	else
		snprintf(ret_error, error_bytes, "cannot listen for other nodes on %s: %s", address,
			zmq_strerror(error));
	if (socket)
		zmq_close(socket);
	return -error;
}

int transport_open(const struct transport_config *config, struct transport **ret, char *ret_error,
	size_t error_bytes)
{
	struct transport *t;
	int error;

	assert(config->loop && config->zmq_context && config->zap && config->self &&
		config->on_message);
	if (strlen(config->bind_address) >= TRANSPORT_ADDRESS_BYTES)
		return error_set(-EINVAL, ret_error, error_bytes, "'%s' is not ADDRESS:PORT",
			config->bind_address);
	t = mem_calloc(1, sizeof *t);
	t->config = *config;
	t->guests.issuer = receipt_issuer_of(config->secret_key, config->self);
	error = zap_set_domain(config->zap, DOMAIN, allow, t);
	if (error)
		snprintf(ret_error, error_bytes, "cannot check keys: %s", strerror(-error));
	else
		error = open_router(t, ret_error, error_bytes);
	if (error) {
		(void)zap_set_domain(config->zap, DOMAIN, NULL, NULL);
		sodium_memzero(t, sizeof *t);
		free(t);
		return error;
	}
	t->config.bind_address = NULL; /* not ours to keep */
	uv_timer_init(config->loop, &t->redial);
	t->redial.data = t;
	*ret = t;
	return 0;
}

int transport_get_address(const struct transport *t, char *ret_address, size_t address_bytes)
{
	char endpoint[TRANSPORT_ADDRESS_BYTES + 8];
	size_t bytes = sizeof endpoint;

	if (zmq_getsockopt(zmq_uv_socket(t->router), ZMQ_LAST_ENDPOINT, endpoint, &bytes))
		return -errno;
	if ((size_t)snprintf(ret_address, address_bytes, "%s", endpoint + strlen("tcp://")) >=
		address_bytes)
		return -EMSGSIZE;
	return 0;
}

int transport_set_peer(
	struct transport *t, uint64_t id, const char *address, const uint8_t public_key[32])
{
	struct transport_peer **slot = find_slot(t, id), *peer;

	if (!id || id == t->config.self || !*address ||
		strlen(address) >= TRANSPORT_ADDRESS_BYTES || sodium_is_zero(public_key, 32))
		return -EINVAL;
	if (slot && strcmp((*slot)->address, address) == 0 &&
		memcmp((*slot)->public_key, public_key, 32) == 0)
		return 0;
	if (!slot)
		slot = free_slot(t);
	if (!slot)
		return -ENOSPC;
	peer = transport_peer_new(t, id, address, public_key);
	if (!peer)
		return -errno;
	if (*slot)
		transport_peer_free(*slot);
	*slot = peer;
	return 0;
}

void transport_remove_peer(struct transport *t, uint64_t id)
{
	struct transport_peer **slot = find_slot(t, id);

	if (!slot)
		return;
	transport_peer_free(*slot);
	*slot = NULL;
}

/* Also makes the socket look at its mailbox, which a send does only now and then. */
static bool has_room(void *socket)
{
	int events = 0;
	size_t bytes = sizeof events;

	return zmq_getsockopt(socket, ZMQ_EVENTS, &events, &bytes) == 0 && (events & ZMQ_POLLOUT);
}

static int pack_and_send(void *socket, const Pxe__Envelope *envelope, size_t bytes)
{
	zmq_msg_t message;
	int error;

	if (zmq_msg_init_size(&message, bytes))
		return -EAGAIN; /* no memory for it: dropped */
	pxe__envelope__pack(envelope, zmq_msg_data(&message));
	if (zmq_msg_send(&message, socket, ZMQ_DONTWAIT) >= 0)
		return 0;
	error = -errno;
	zmq_msg_close(&message);
	return error;
}

/* A peer that took the last message is not asked first whether it takes this one: that would cost
 * two system calls each time. */
static int send_to(struct transport_peer *peer, const Pxe__Envelope *envelope, size_t bytes)
{
	int error = peer->is_full ? -EAGAIN : pack_and_send(peer->dealer, envelope, bytes);

	if (error == -EAGAIN && has_room(peer->dealer))
		error = pack_and_send(peer->dealer, envelope, bytes);
	peer->is_full = error != 0;
	return error;
}

static void fill_header(struct transport *t, Pxe__Envelope *envelope)
{
	envelope->cluster_id.data = t->config.cluster_id;
	envelope->cluster_id.len = sizeof t->config.cluster_id;
	envelope->protocol = TRANSPORT_PROTOCOL;
	envelope->from = t->config.self;
	envelope->epoch = t->config.epoch;
}

void transport_set_guests(struct transport *t, uint64_t first_id)
{
	t->guests.first_id = first_id;
}

void transport_introduce(struct transport *t, uint64_t to, Pxe__Envelope *envelope)
{
	struct transport_peer **slot = find_slot(t, to);
	const struct receipt *receipt =
		receipt_from_bytes(envelope->returned_receipt.data, envelope->returned_receipt.len);

	assert(receipt != NULL);
	void *socket = slot ? transport_peer_dial_as_guest(*slot, receipt->guest_key) : NULL;

	if (socket == NULL)
		return;
	fill_header(t, envelope);
	(void)pack_and_send(socket, envelope, pxe__envelope__get_packed_size(envelope));
}

int transport_send(struct transport *t, uint64_t to, Pxe__Envelope *envelope)
{
	struct transport_peer **slot = find_slot(t, to);
	struct transport_copy copy;
	size_t bytes;

	assert(envelope->body_case != PXE__ENVELOPE__BODY__NOT_SET);
	if (!slot)
		return -ENOENT;
	fill_header(t, envelope);
	bytes = pxe__envelope__get_packed_size(envelope);
	assert(bytes <= MESSAGE_MAX_BYTES); /* the receiver would hang up */
	if (transport_spare_copy(*slot, envelope, &copy))
		(void)send_to((*slot)->spare, &copy.envelope,
			pxe__envelope__get_packed_size(&copy.envelope));
	if (send_to(*slot, envelope, bytes) != 0) {
		t->stats.dropped_full++;
		return -EAGAIN;
	}
	t->stats.sent++;
	return 0;
}

void transport_get_stats(const struct transport *t, struct transport_stats *ret_stats)
{
	*ret_stats = t->stats;
}

static void on_closed(uv_handle_t *handle)
{
	struct transport *t = handle->data;

	sodium_memzero(t, sizeof *t);
	free(t);
}

void transport_close(struct transport *t)
{
	assert(!t->closing);
	t->closing = true;
	(void)zap_set_domain(t->config.zap, DOMAIN, NULL, NULL);
	for (unsigned i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		if (t->peer[i])
			transport_peer_free(t->peer[i]);
		t->peer[i] = NULL;
	}
	zmq_uv_close(t->router);
	uv_close((uv_handle_t *)&t->redial, on_closed);
}

void transport_set_epoch(struct transport *t, uint64_t epoch)
{
	t->config.epoch = epoch;
}

/* ---- The last messages of a process */

#define POLL_MS 5

static bool is_connected(const struct transport_peer *peer)
{
	struct tcp_counts counts;

	return peer != NULL && peer->fd >= 0 && tcp_counts_get(peer->fd, &counts);
}

/* libzmq has no flush, but it closes the connection of a lingering socket only after it has written the
 * socket's queue. */
void transport_flush(struct transport *t, unsigned limit_ms)
{
	unsigned waited_ms = 0;

	for (unsigned i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		if (!is_connected(t->peer[i]))
			continue;
		(void)transport_set_int(t->peer[i]->dealer, ZMQ_LINGER, (int)limit_ms);
		zmq_close(t->peer[i]->dealer);
	}
	for (unsigned i = 0; i < TRANSPORT_PEERS_MAX; i++)
		for (; waited_ms < limit_ms && is_connected(t->peer[i]); waited_ms += POLL_MS)
			uv_sleep(POLL_MS);
}

/* ---- What the kernel knows about the connection to a peer.
 *
 * TCP hides lost packets from the messages that it carries, and a late message may as well come from
 * a busy host. Retransmissions are the network's fault alone.
 */

static void sample(struct transport_peer *peer)
{
	struct tcp_counts now;

	peer->link.is_connected = peer->fd >= 0 && tcp_counts_get(peer->fd, &now);
	/* libzmq may have closed the descriptor a moment ago. Another connection that has got its
	 * number since then has smaller counters. */
	if (!peer->link.is_connected || now.sent < peer->seen.sent ||
		now.retransmitted < peer->seen.retransmitted)
		return;
	peer->link.sent += now.sent - peer->seen.sent;
	peer->link.retransmitted += now.retransmitted - peer->seen.retransmitted;
	peer->seen = now;
}

struct transport_link transport_get_link(struct transport *t, uint64_t id)
{
	struct transport_peer **slot = find_slot(t, id);

	if (slot == NULL)
		return (struct transport_link){.is_connected = false};
	sample(*slot);
	return (*slot)->link;
}
