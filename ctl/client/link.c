#include "ctl/client/link.h"

#include "proto/base/clock.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <zmq.h>

#define LINK_EVENTS                                                                                \
	(ZMQ_EVENT_CONNECTED | ZMQ_EVENT_CLOSED | ZMQ_EVENT_CONNECT_RETRIED |                      \
		ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED |                           \
		ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL |       \
		ZMQ_EVENT_HANDSHAKE_FAILED_AUTH)
#define LINK_LINKS_MAX   64
#define LINK_REFUSAL_MS  2500 /* a node ends an unfinished handshake after 3 s */
#define LINK_GREETING_MS 1000
#define ZMTP_SIGNATURE   0xff /* the first byte of a ZeroMQ server */

static void set_int(void *socket, int option, int value)
{
	int result = zmq_setsockopt(socket, option, &value, sizeof value);

	assert(result == 0);
	(void)result;
}

static bool open_monitor(struct link *link)
{
	char endpoint[64];

	/* The name of a link that was just closed may still be bound. */
	snprintf(endpoint, sizeof endpoint, "inproc://monitor-%p-%08x", link->socket,
		(unsigned)randombytes_random());
	if (zmq_socket_monitor(link->socket, endpoint, LINK_EVENTS) != 0)
		return false;
	link->monitor = zmq_socket(link->zmq_context, ZMQ_PAIR);
	return link->monitor != NULL && zmq_connect(link->monitor, endpoint) == 0;
}

static bool set_options(void *socket, const char *endpoint, const struct link_keys *keys)
{
	set_int(socket, ZMQ_LINGER, 0);
	set_int(socket, ZMQ_RCVHWM, 10000);
	set_int(socket, ZMQ_RECONNECT_IVL, 200);
	set_int(socket, ZMQ_IPV6, strncmp(endpoint, "tcp://[", 7) == 0);
	return keys == NULL ||
	       (zmq_setsockopt(socket, ZMQ_CURVE_SERVERKEY, keys->server_key, 32) == 0 &&
		       zmq_setsockopt(socket, ZMQ_CURVE_PUBLICKEY, keys->public_key, 32) == 0 &&
		       zmq_setsockopt(socket, ZMQ_CURVE_SECRETKEY, keys->secret_key, 32) == 0);
}

void link_open(
	struct link *link, void *zmq_context, const char *endpoint, const struct link_keys *keys)
{
	*link = (struct link){.zmq_context = zmq_context,
		.socket = zmq_socket(zmq_context, ZMQ_DEALER),
		.attempt_ms = clock_now_ms(),
		.has_keys = keys != NULL};
	snprintf(link->endpoint, sizeof link->endpoint, "%s", endpoint);
	if (link->socket == NULL || !set_options(link->socket, endpoint, keys) ||
		!open_monitor(link) || zmq_connect(link->socket, endpoint) != 0) {
		link_close(link);
		link->cause = LINK_NOBODY;
	}
}

void link_close(struct link *link)
{
	if (link->socket != NULL) {
		zmq_socket_monitor(link->socket, NULL, 0);
		zmq_close(link->socket);
	}
	if (link->monitor != NULL)
		zmq_close(link->monitor);
	link->socket = link->monitor = NULL;
	link->state = LINK_DEAD;
}

int link_send(struct link *link, const void *data, size_t bytes)
{
	return zmq_send(link->socket, data, bytes, ZMQ_DONTWAIT) < 0 ? -errno : 0;
}

/* Does a ZeroMQ server speak on a new connection? Blocks for a round trip or two. */
static bool is_greeted(const struct link *link)
{
	void *socket = zmq_socket(link->zmq_context, ZMQ_STREAM);
	uint8_t first = 0;
	int bytes = -1;

	if (socket == NULL)
		return false;
	set_int(socket, ZMQ_LINGER, 0);
	set_int(socket, ZMQ_RCVTIMEO, LINK_GREETING_MS);
	set_int(socket, ZMQ_STREAM_NOTIFY, 0);
	set_int(socket, ZMQ_RECONNECT_IVL, -1);
	set_int(socket, ZMQ_IPV6, strncmp(link->endpoint, "tcp://[", 7) == 0);
	/* The connection's identity precedes its data. */
	if (zmq_connect(socket, link->endpoint) == 0 && zmq_recv(socket, &first, 1, 0) >= 0)
		bytes = zmq_recv(socket, &first, 1, 0);
	zmq_close(socket);
	return bytes > 0 && first == ZMTP_SIGNATURE;
}

/* CurveZMQ has no message for a wrong server key: the server just closes the connection. So does a
 * node that is stalled, but later. A node that has ended, or a proxy without one, sends no greeting. */
static void on_handshake_closed(struct link *link)
{
	if (!link->has_keys) {
		link->state = LINK_TRYING;
		link->cause = LINK_NOBODY;
	} else if (clock_now_ms() - link->attempt_ms < LINK_REFUSAL_MS && is_greeted(link)) {
		link->state = LINK_DEAD;
		link->cause = LINK_OTHER_KEY;
	} else {
		link->state = LINK_DEAD;
		link->cause = LINK_SILENT;
	}
}

/* Causes that ZeroMQ does not recover from by itself end the link. */
static void on_event(struct link *link, uint16_t event)
{
	switch (event) {
	case ZMQ_EVENT_HANDSHAKE_SUCCEEDED:
		link->state = LINK_UP;
		link->cause = LINK_NO_CAUSE;
		break;
	case ZMQ_EVENT_HANDSHAKE_FAILED_AUTH:
		link->state = LINK_DEAD;
		link->cause = LINK_KEY_REFUSED;
		break;
	case ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL:
		link->state = LINK_DEAD;
		link->cause = LINK_PROTOCOL;
		break;
	case ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL: on_handshake_closed(link); break;
	case ZMQ_EVENT_DISCONNECTED:
		if (link->state == LINK_UP) {
			link->state = LINK_TRYING;
			link->cause = LINK_NOBODY;
		}
		break;
	case ZMQ_EVENT_CLOSED:
	case ZMQ_EVENT_CONNECT_RETRIED:
		link->attempt_ms = clock_now_ms();
		if (link->state == LINK_TRYING && link->cause == LINK_NO_CAUSE)
			link->cause = LINK_NOBODY;
		break;
	default: break;
	}
}

/* An event is two frames: number (16 bits) and value (32 bits), then the endpoint. */
static bool read_event(struct link *link)
{
	uint8_t frame[256];
	uint16_t event;
	int size = zmq_recv(link->monitor, frame, sizeof frame, ZMQ_DONTWAIT);

	if (size < 6)
		return false;
	memcpy(&event, frame, sizeof event);
	if (zmq_recv(link->monitor, frame, sizeof frame, ZMQ_DONTWAIT) < 0)
		return false;
	if (link->state != LINK_DEAD)
		on_event(link, event);
	return true;
}

void link_wait(struct link *links, size_t count, int timeout_ms)
{
	zmq_pollitem_t items[2 * LINK_LINKS_MAX];
	int used = 0;

	assert(count <= LINK_LINKS_MAX);
	for (size_t i = 0; i < count; i++) {
		if (links[i].socket != NULL) {
			items[used++] =
				(zmq_pollitem_t){.socket = links[i].socket, .events = ZMQ_POLLIN};
			items[used++] =
				(zmq_pollitem_t){.socket = links[i].monitor, .events = ZMQ_POLLIN};
		}
	}
	zmq_poll(items, used, timeout_ms);
	for (size_t i = 0; i < count; i++) {
		while (links[i].socket != NULL && read_event(&links[i])) {
		}
	}
}

uint8_t *link_receive(struct link *link, size_t *ret_bytes)
{
	zmq_msg_t message;
	uint8_t *data = NULL;

	if (link->socket == NULL)
		return NULL;
	zmq_msg_init(&message);
	if (zmq_msg_recv(&message, link->socket, ZMQ_DONTWAIT) >= 0) {
		*ret_bytes = zmq_msg_size(&message);
		data = mem_dup(zmq_msg_data(&message), *ret_bytes);
	}
	zmq_msg_close(&message);
	return data;
}

const char *link_cause_text(const struct link *link)
{
	switch (link->cause) {
	case LINK_NO_CAUSE: return "does not answer";
	case LINK_NOBODY:
		return link->has_keys
			       ? "connection refused, or no route: pxed may be stopped, or a firewall may reject that port"
			       : "connection refused: pxed is not running there";
	case LINK_SILENT:
		return "accepts connections, but does not answer: pxed may be stalled or restarting";
	case LINK_KEY_REFUSED: return "refuses this key";
	case LINK_OTHER_KEY: return "is not a node of this cluster: it has a different API key";
	case LINK_PROTOCOL:
		return "does not speak this protocol: it is a different version or service";
	}
	return "does not answer";
}
