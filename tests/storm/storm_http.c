#include "tests/storm/storm_http.h"

#include "proto/base/text.h"

#include <arpa/inet.h>
#include <assert.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define HTTP_HEAD_BYTES 4096
#define HTTP_READ_BYTES (64u << 10)
#define HTTP_CONNECT_MS 20000
#define HTTP_SILENCE_MS 60000
#define HTTP_CHECK_MS   100

struct storm_http;

/* A try to connect; outlives its fetch until the loop has closed it. */
struct http_connection {
	uv_tcp_t tcp;
	uv_connect_t connect;
	uv_write_t write;
	struct storm_http *http; /* NULL: given up */
};

struct storm_http {
	struct storm_fetch fetch;
	uv_timer_t timer;
	struct http_connection *connection; /* NULL: to be opened at the next tick */
	bool is_connected, is_over;
	char request[STORM_PATH_MAX + 256];
	char head[HTTP_HEAD_BYTES];
	size_t head_bytes;
	bool in_body;
	uint64_t length, received; /* of the body, bytes */
	char *body;                /* what is collected; NULL if it is compared */
	char *buffer;
	struct storm_meter meter;
	struct storm_result result;
};

static void on_connection_closed(uv_handle_t *handle)
{
	free(handle->data);
}

static void drop_connection(struct storm_http *http)
{
	if (http->connection != NULL) {
		http->connection->http = NULL;
		uv_close((uv_handle_t *)&http->connection->tcp, on_connection_closed);
		http->connection = NULL;
	}
}

static void on_timer_closed(uv_handle_t *handle)
{
	struct storm_http *http = handle->data;

	free(http->body);
	free(http->buffer);
	free(http);
}

/* `why` NULL: all of it came. */
static void finish(struct storm_http *http, const char *why)
{
	uint64_t now_ms = uv_now(http->fetch.loop);

	assert(!http->is_over);
	http->is_over = true;
	storm_meter_progress(&http->meter, now_ms, http->received);
	http->result.ok = why == NULL;
	http->result.bytes = http->received;
	http->result.pause_ms = http->meter.longest_ms;
	http->result.pause_bytes = http->meter.longest_bytes;
	http->result.spent_ms = now_ms - http->meter.began_ms;
	http->result.body = http->body;
	if (why != NULL)
		snprintf(http->result.why, sizeof http->result.why, "HTTP: %s", why);
	drop_connection(http);
	http->fetch.on_done(http->fetch.ctx, &http->result);
	uv_close((uv_handle_t *)&http->timer, on_timer_closed);
}

/* Status, length; false: finished with what is wrong. */
static bool read_head(struct storm_http *http)
{
	char why[64];
	unsigned status = 0;
	const char *line = http->head;

	if (sscanf(http->head, "HTTP/1.1 %u", &status) != 1 || status != 200) {
		snprintf(why, sizeof why, "status %u", status);
		finish(http, why);
		return false;
	}
	http->length = UINT64_MAX;
	while ((line = strstr(line, "\r\n")) != NULL) {
		line += 2;
		if (strncasecmp(line, "Content-Length:", 15) == 0)
			http->length = strtoull(line + 15, NULL, 10);
	}
	if (http->length == UINT64_MAX ||
		(http->fetch.expect != NULL && http->length != http->fetch.expect->size) ||
		(http->fetch.expect == NULL && http->length >= STORM_BODY_BYTES)) {
		http->result.is_wrong = true;
		finish(http, "no Content-Length, or a wrong one");
		return false;
	}
	http->in_body = true;
	return true;
}

static void take_body(struct storm_http *http, const char *bytes, size_t size)
{
	const struct storm_file *file = http->fetch.expect;

	if (size > http->length - http->received ||
		(file != NULL && memcmp(file->bytes + http->received, bytes, size) != 0)) {
		http->result.is_wrong = true;
		finish(http, "wrong bytes");
		return;
	}
	if (file == NULL)
		memcpy(http->body + http->received, bytes, size);
	http->received += size;
	if (http->received == http->length)
		finish(http, NULL);
}

static void take(struct storm_http *http, const char *bytes, size_t size)
{
	size_t room = sizeof http->head - 1 - http->head_bytes, head_end;
	size_t part = size < room ? size : room;
	const char *end;

	storm_meter_progress(&http->meter, uv_now(http->fetch.loop), http->received);
	if (http->in_body) {
		take_body(http, bytes, size);
		return;
	}
	memcpy(http->head + http->head_bytes, bytes, part);
	http->head[http->head_bytes + part] = '\0';
	end = strstr(http->head, "\r\n\r\n");
	if (end == NULL) {
		http->head_bytes += part;
		if (part < size)
			finish(http, "a head that is too long");
		return;
	}
	head_end = (size_t)(end - http->head) + 4 - http->head_bytes;
	if (read_head(http) && (size > head_end || http->length == 0))
		take_body(http, bytes + head_end, size - head_end);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *ret_buffer)
{
	struct http_connection *connection = handle->data;

	(void)suggested;
	*ret_buffer = connection->http != NULL
			      ? uv_buf_init(connection->http->buffer, HTTP_READ_BYTES)
			      : uv_buf_init(NULL, 0);
}

static void on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer)
{
	struct http_connection *connection = stream->data;
	struct storm_http *http = connection->http;
	char why[STORM_WHY_BYTES - 8];

	if (http == NULL || size == 0)
		return;
	if (size < 0) {
		snprintf(why, sizeof why, "%s after %llu bytes", uv_strerror((int)size),
			(unsigned long long)http->received);
		finish(http, why);
		return;
	}
	take(http, buffer->base, (size_t)size);
}

static void on_written(uv_write_t *write, int status)
{
	struct http_connection *connection = write->data;

	if (status != 0 && connection->http != NULL)
		finish(connection->http, uv_strerror(status));
}

static void on_connected(uv_connect_t *connect, int status)
{
	struct http_connection *connection = connect->data;
	struct storm_http *http = connection->http;
	uv_buf_t request;

	if (http == NULL)
		return;
	if (status == UV_EHOSTUNREACH || status == UV_ETIMEDOUT) {
		http->result.retries++;
		drop_connection(http);
		return;
	}
	if (status == 0) {
		http->is_connected = true;
		request = uv_buf_init(http->request, (unsigned)strlen(http->request));
		status = uv_write(&connection->write, (uv_stream_t *)&connection->tcp, &request, 1,
			on_written);
	}
	if (status == 0)
		status = uv_read_start((uv_stream_t *)&connection->tcp, on_alloc, on_read);
	if (status != 0)
		finish(http, uv_strerror(status));
}

static void open_connection(struct storm_http *http)
{
	struct sockaddr_in own = {.sin_family = AF_INET,
				   .sin_addr.s_addr = htonl(http->fetch.source_ip)},
			   server = {.sin_family = AF_INET,
				   .sin_port = htons(http->fetch.port),
				   .sin_addr.s_addr = htonl(http->fetch.server_ip)};
	struct http_connection *connection = calloc(1, sizeof *connection);
	int err;

	if (connection == NULL)
		abort();
	err = uv_tcp_init(http->fetch.loop, &connection->tcp);
	assert(err == 0);
	connection->http = http;
	connection->tcp.data = connection->connect.data = connection->write.data = connection;
	http->connection = connection;
	err = uv_tcp_bind(&connection->tcp, (const struct sockaddr *)&own, 0);
	err = err != 0 ? err
		       : uv_tcp_connect(&connection->connect, &connection->tcp,
				 (const struct sockaddr *)&server, on_connected);
	if (err != 0)
		drop_connection(http); /* tried again at the next tick */
}

static void on_tick(uv_timer_t *timer)
{
	struct storm_http *http = timer->data;
	uint64_t silent_ms = uv_now(http->fetch.loop) - http->meter.last_ms;
	uint64_t limit_ms = http->is_connected ? HTTP_SILENCE_MS : HTTP_CONNECT_MS;
	char why[64];

	if (http->is_over)
		return;
	if (http->fetch.timeout_ms != 0 && http->fetch.timeout_ms < limit_ms)
		limit_ms = http->fetch.timeout_ms;
	if (silent_ms >= limit_ms) {
		snprintf(why, sizeof why, "%s for %llu ms",
			http->is_connected ? "nothing came" : "no connection",
			(unsigned long long)silent_ms);
		finish(http, why);
	} else if (http->connection == NULL) {
		open_connection(http);
	}
}

void storm_http_start(const struct storm_fetch *fetch)
{
	struct storm_http *http = calloc(1, sizeof *http);
	char host[TEXT_IP4_BYTES];
	int err;

	assert(fetch != NULL && fetch->on_done != NULL && fetch->path[0] == '/');
	if (http == NULL)
		abort();
	http->fetch = *fetch;
	http->buffer = malloc(HTTP_READ_BYTES);
	http->body = fetch->expect == NULL ? calloc(1, STORM_BODY_BYTES) : NULL;
	if (http->buffer == NULL || (fetch->expect == NULL && http->body == NULL))
		abort();
	snprintf(http->request, sizeof http->request,
		"GET %s HTTP/1.1\r\n"
		"Connection: keep-alive\r\n"
		"User-Agent: storm\r\n"
		"Host: %s:%u\r\n"
		"\r\n",
		fetch->path, text_ip4_format(fetch->server_ip, host), fetch->port);
	storm_meter_start(&http->meter, uv_now(fetch->loop));
	err = uv_timer_init(fetch->loop, &http->timer);
	assert(err == 0);
	http->timer.data = http;
	(void)uv_timer_start(&http->timer, on_tick, HTTP_CHECK_MS, HTTP_CHECK_MS);
	open_connection(http);
}
