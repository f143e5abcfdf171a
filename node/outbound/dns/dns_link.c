#include "node/outbound/dns/dns_link.h"

#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/wire/service/dns.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define LENGTH_BYTES 2

struct dns_link {
	struct dns_link_config config;
	uv_tcp_t tcp;
	uv_connect_t connect;
	bool down, closed;
	size_t used; /* of the message that is being read, its length included */
	uint8_t data[LENGTH_BYTES + DNS_MESSAGE_MAX];
};

struct sending {
	uv_write_t request;
	uint8_t data[];
};

static void go_down(struct dns_link *link, const char *why)
{
	if (link->down || link->closed)
		return;
	link->down = true;
	link->config.on_down(link->config.ctx, why);
}

static size_t message_bytes(const struct dns_link *link)
{
	return (size_t)link->data[0] << 8 | link->data[1];
}

/* All whole messages that are there; false: it was closed by who got one. */
static void take_messages(struct dns_link *link)
{
	while (!link->closed && link->used >= LENGTH_BYTES &&
		link->used >= LENGTH_BYTES + message_bytes(link)) {
		size_t bytes = message_bytes(link);
		link->config.on_message(link->config.ctx, link->data + LENGTH_BYTES, bytes);
		link->used -= LENGTH_BYTES + bytes;
		memmove(link->data, link->data + LENGTH_BYTES + bytes, link->used);
	}
}

static void on_alloc(uv_handle_t *handle, size_t wanted, uv_buf_t *ret_buffer)
{
	struct dns_link *link = handle->data;
	(void)wanted;

	*ret_buffer = uv_buf_init(
		(char *)link->data + link->used, (unsigned)(sizeof link->data - link->used));
}

static void on_read(uv_stream_t *stream, ssize_t bytes, const uv_buf_t *buffer)
{
	struct dns_link *link = stream->data;
	(void)buffer;

	if (bytes < 0) {
		go_down(link, bytes == UV_EOF ? "the server closed the connection"
					      : uv_strerror((int)bytes));
		return;
	}
	link->used += (size_t)bytes;
	take_messages(link);
}

static void on_connected(uv_connect_t *request, int status)
{
	struct dns_link *link = request->data;

	if (status == 0)
		status = uv_read_start((uv_stream_t *)&link->tcp, on_alloc, on_read);
	if (status < 0)
		go_down(link, uv_strerror(status));
}

static void on_closed(uv_handle_t *handle)
{
	free(handle->data);
}

int dns_link_open(const struct dns_link_config *config, struct dns_link **ret_link)
{
	union net_address address = net_address(config->ip, config->port);
	struct dns_link *link = mem_calloc(1, sizeof *link);
	int rc;

	link->config = *config;
	link->tcp.data = link->connect.data = link;
	rc = uv_tcp_init(config->loop, &link->tcp);
	if (rc != 0) {
		free(link);
		return rc;
	}
	rc = uv_tcp_connect(&link->connect, &link->tcp, &address.any, on_connected);
	if (rc != 0) { /* no route, say */
		dns_link_close(link);
		return rc;
	}
	(void)uv_tcp_nodelay(&link->tcp, 1);
	*ret_link = link;
	return 0;
}

static void on_sent(uv_write_t *request, int status)
{
	struct dns_link *link = request->handle->data;

	free(request->data);
	if (status < 0)
		go_down(link, uv_strerror(status));
}

void dns_link_send(struct dns_link *link, const uint8_t *data, size_t size)
{
	struct sending *sending = malloc(sizeof *sending + LENGTH_BYTES + size);
	uv_buf_t buffer;

	assert(size <= DNS_MESSAGE_MAX && !link->closed);
	if (sending == NULL)
		return; /* as if it were lost */
	sending->data[0] = (uint8_t)(size >> 8);
	sending->data[1] = (uint8_t)size;
	memcpy(sending->data + LENGTH_BYTES, data, size);
	buffer = uv_buf_init((char *)sending->data, (unsigned)(LENGTH_BYTES + size));
	sending->request.data = sending;
	if (uv_write(&sending->request, (uv_stream_t *)&link->tcp, &buffer, 1, on_sent) != 0)
		free(sending);
}

void dns_link_close(struct dns_link *link)
{
	if (link->closed)
		return;
	link->closed = true;
	uv_close((uv_handle_t *)&link->tcp, on_closed);
}
