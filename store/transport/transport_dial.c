/* store/transport/transport_dial.c: the dialing half of the transport: one DEALER per peer.
 *
 * A DEALER repeats a connection that failed or was lost by itself, with one exception: when the
 * peer refuses our key, libzmq gives up for ever. That happens in ordinary life: a node that has
 * just joined dials before its key has reached the peer. The monitor tells, we take the connection
 * down and dial again after a rest.
 */
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "store/transport/transport_internal.h"
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RECONNECT_MIN_MS   20
#define RECONNECT_MAX_MS   200
#define CONNECT_TIMEOUT_MS 400
#define HANDSHAKE_MS       3000
#define UNACKNOWLEDGED_MS  1000 /* a host that died leaves no RST: TCP would go on for minutes */
#define REST_MIN_MS        100
#define REST_DOUBLINGS_MAX 4
#define GUEST_MS           500 /* the lifetime of a connection as a guest */
#define TICK_MS            50
#define OPTION_RTO_MIN_US  45    /* TCP_RTO_MIN_US, which older headers lack */
#define RTO_MIN_US         60000 /* more than the 40 ms by which TCP delays an acknowledgement */
#define MONITORED                                                                                  \
	(ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH |                         \
		ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL | ZMQ_EVENT_CONNECTED |                        \
		ZMQ_EVENT_DISCONNECTED)

int transport_set_int(void *socket, int option, int value)
{
	return zmq_setsockopt(socket, option, &value, sizeof value);
}

int transport_set_options(const struct transport *t, void *socket)
{
	const struct transport_config *c = &t->config;
	const uint64_t first_thread = 1; /* others of the context may be busy with strangers */

	/* ZMQ_HEARTBEAT_* stays off: with a receive limit and a slow reader it aborts the process
	 * (libzmq 3937). */
	if (transport_set_int(socket, ZMQ_LINGER, 0) ||
		/* Ahead of the files that fill our link when a rack boots: a heartbeat that waits
		 * behind these costs the quorum. */
		transport_set_int(socket, ZMQ_TOS, IPTOS_LOWDELAY) ||
		transport_set_int(socket, ZMQ_HANDSHAKE_IVL, HANDSHAKE_MS) ||
		zmq_setsockopt(socket, ZMQ_AFFINITY, &first_thread, sizeof first_thread) ||
		zmq_setsockopt(socket, ZMQ_CURVE_PUBLICKEY, c->public_key, 32) ||
		zmq_setsockopt(socket, ZMQ_CURVE_SECRETKEY, c->secret_key, 32))
		return -1;
	return 0;
}

static int set_dealer_options(const struct transport_peer *peer, void *socket)
{
	/* No ZMQ_ROUTING_ID: of two connections under one name a ROUTER hears the one that it met
	 * last, for ever, and that may be the one that is about to be closed. */
	if (transport_set_options(peer->transport, socket) ||
		zmq_setsockopt(socket, ZMQ_CURVE_SERVERKEY, peer->public_key, 32) ||
		transport_set_int(socket, ZMQ_SNDHWM, TRANSPORT_SEND_MESSAGES) ||
		transport_set_int(socket, ZMQ_RCVHWM, 1) || /* nobody answers here */
		transport_set_int(socket, ZMQ_IMMEDIATE, 0) ||
		transport_set_int(socket, ZMQ_RECONNECT_IVL, RECONNECT_MIN_MS) ||
		transport_set_int(socket, ZMQ_RECONNECT_IVL_MAX, RECONNECT_MAX_MS) ||
		transport_set_int(socket, ZMQ_CONNECT_TIMEOUT, CONNECT_TIMEOUT_MS) ||
		transport_set_int(socket, ZMQ_TCP_MAXRT, UNACKNOWLEDGED_MS) ||
		transport_set_int(socket, ZMQ_IPV6, peer->address[0] == '['))
		return -1;
	return 0;
}

static int dial(struct transport_peer *peer)
{
	peer->redial_at_ms = peer->transport->is_silent ? UINT64_MAX : 0;
	if (peer->transport->is_silent)
		return 0;
	return zmq_connect(peer->dealer, peer->endpoint);
}

/* Fails if libzmq has taken it down itself. */
static void hang_up(struct transport_peer *peer)
{
	(void)zmq_disconnect(peer->dealer, peer->endpoint);
	transport_peer_drop_spare(peer);
	peer->fd = -1;
}

static void rest(struct transport_peer *peer)
{
	struct transport *t = peer->transport;
	unsigned doublings =
		peer->refusals < REST_DOUBLINGS_MAX ? peer->refusals : REST_DOUBLINGS_MAX;

	hang_up(peer);
	peer->redial_at_ms = uv_now(t->config.loop) + ((uint64_t)REST_MIN_MS << doublings);
	peer->refusals++;
	t->stats.dials_refused++;
	if (!uv_is_active((uv_handle_t *)&t->redial))
		uv_timer_start(&t->redial, transport_on_redial, TICK_MS, TICK_MS);
}

static void drop_guest(struct transport_peer *peer)
{
	if (peer->guest_dealer != NULL)
		zmq_close(peer->guest_dealer);
	peer->guest_dealer = NULL;
}

void *transport_peer_dial_as_guest(struct transport_peer *peer, const uint8_t secret_key[32])
{
	const struct transport_config *config = &peer->transport->config;
	uint8_t public_key[32];

	if (peer->refusals == 0 || uv_now(config->loop) < peer->guest_due_ms)
		return NULL;
	peer->guest_due_ms = uv_now(config->loop) + GUEST_MS;
	drop_guest(peer);
	void *socket = peer->guest_dealer = zmq_socket(config->zmq_context, ZMQ_DEALER);

	if (socket == NULL || set_dealer_options(peer, socket) ||
		crypto_scalarmult_base(public_key, secret_key) ||
		zmq_setsockopt(socket, ZMQ_CURVE_PUBLICKEY, public_key, 32) ||
		zmq_setsockopt(socket, ZMQ_CURVE_SECRETKEY, secret_key, 32) ||
		zmq_connect(socket, peer->endpoint))
		drop_guest(peer);
	return peer->guest_dealer;
}

void transport_set_silent(struct transport *t, bool off)
{
	if (off == t->is_silent)
		return;
	t->is_silent = off;
	for (unsigned i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		struct transport_peer *peer = t->peer[i];

		if (!peer)
			continue;
		if (off && !peer->redial_at_ms)
			hang_up(peer);
		(void)dial(peer); /* fails for an address that set_peer() has refused */
	}
}

void transport_dial_anew(struct transport *t, uint64_t id)
{
	for (unsigned i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		struct transport_peer *peer = t->peer[i];

		if (!peer || peer->id != id || peer->redial_at_ms)
			continue;
		hang_up(peer);
		(void)dial(peer);
	}
}

void transport_on_redial(uv_timer_t *timer)
{
	struct transport *t = timer->data;
	uint64_t now_ms = uv_now(t->config.loop);
	unsigned resting = 0;

	for (unsigned i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		struct transport_peer *peer = t->peer[i];

		if (!peer || !peer->redial_at_ms)
			continue;
		if (now_ms < peer->redial_at_ms || dial(peer))
			resting++;
	}
	if (!resting)
		uv_timer_stop(timer);
}

/* The timeout does not double while few packets are in flight. From Linux 6.15 on, it also begins lower. */
static void hasten_retransmissions(int fd)
{
	(void)setsockopt(fd, IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, &(int){1}, sizeof(int));
	(void)setsockopt(fd, IPPROTO_TCP, OPTION_RTO_MIN_US, &(int){RTO_MIN_US}, sizeof(int));
}

static void on_monitor(void *ctx, const zmq_msg_t *frame, size_t count, const char *user_id)
{
	struct transport_peer *peer = ctx;
	uint16_t event;

	(void)user_id;
	if (count != 2 || zmq_msg_size(&frame[0]) != 6)
		return;
	memcpy(&event, zmq_uv_data(&frame[0]), sizeof event);
	if (event == ZMQ_EVENT_CONNECTED) {
		memcpy(&peer->fd, (const uint8_t *)zmq_uv_data(&frame[0]) + sizeof event,
			sizeof peer->fd);
		peer->seen = (struct tcp_counts){0};
		hasten_retransmissions(peer->fd);
	} else if (event == ZMQ_EVENT_DISCONNECTED) {
		peer->fd = -1;
	} else if (event == ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
		peer->refusals = 0;
		drop_guest(peer);
	} else if (!peer->redial_at_ms) {
		rest(peer);
	}
}

static int open_monitor(struct transport_peer *peer)
{
	struct transport *t = peer->transport;
	char name[64];
	void *socket;
	int error;

	snprintf(name, sizeof name, "inproc://transport-%p-%" PRIu64, (void *)t, ++t->dials);
	if (zmq_socket_monitor(peer->dealer, name, MONITORED))
		return -1;
	socket = zmq_socket(t->config.zmq_context, ZMQ_PAIR);
	if (!socket)
		return -1;
	error = transport_set_int(socket, ZMQ_LINGER, 0) || zmq_connect(socket, name) ? -errno : 0;
	if (!error)
		error = zmq_uv_open(t->config.loop, socket, on_monitor, peer, &peer->monitor);
	if (error) {
		zmq_close(socket);
		errno = -error;
		return -1;
	}
	return 0;
}

static void name_user(struct transport_peer *peer)
{
	int at = snprintf(peer->user_id, sizeof peer->user_id, "node:%" PRIu64 "/", peer->id);

	/* A part of the key is in it, so that a connection made with an earlier key of the same
	 * node does not pass. */
	text_hex_format(
		peer->public_key, 16, peer->user_id + at, sizeof peer->user_id - (size_t)at);
}

struct transport_peer *transport_peer_new(
	struct transport *t, uint64_t id, const char *address, const uint8_t public_key[32])
{
	struct transport_peer *peer = mem_calloc(1, sizeof *peer);
	int error;

	assert(strlen(address) < TRANSPORT_ADDRESS_BYTES);
	peer->transport = t;
	peer->id = id;
	peer->fd = -1;
	strcpy(peer->address, address);
	snprintf(peer->endpoint, sizeof peer->endpoint, "tcp://%s", address);
	memcpy(peer->public_key, public_key, 32);
	name_user(peer);
	peer->dealer = zmq_socket(t->config.zmq_context, ZMQ_DEALER);
	if (peer->dealer && set_dealer_options(peer, peer->dealer) == 0 &&
		open_monitor(peer) == 0 && dial(peer) == 0)
		return peer;
	error = errno;
	transport_peer_free(peer);
	errno = error;
	return NULL;
}

static void free_connection(struct transport_peer *peer)
{
	if (peer->dealer)
		(void)zmq_socket_monitor(peer->dealer, NULL, 0);
	if (peer->monitor)
		zmq_uv_close(peer->monitor);
	if (peer->dealer)
		zmq_close(peer->dealer);
	drop_guest(peer);
	free(peer);
}

void transport_peer_drop_spare(struct transport_peer *peer)
{
	if (peer->spare != NULL)
		free_connection(peer->spare);
	peer->spare = NULL;
}

void transport_peer_free(struct transport_peer *peer)
{
	transport_peer_drop_spare(peer);
	free_connection(peer);
}
