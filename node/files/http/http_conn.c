/* One connection, on its worker's thread:
 *
 *   [HANDSHAKE -->] HEAD --> BODY --> ANSWER --> SEND --> HEAD ...
 *                     |                            `----> closed, or DRAIN
 *                     `--> closed
 *
 * Whatever can be done is done at once; where something is missing, it goes on with the next event.
 */
#include "node/files/http/http_impl.h"

#include "node/files/admission/admission.h"
#include "node/log/log.h"
#include "proto/base/text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define IN_BYTES  (HTTP_HEAD_MAX + 4096)
#define BODY_MS   10000  /* for one to arrive, and for a client to end what is over */
#define SEND_MS   120000 /* without a byte that the client takes */
#define STEPS_MAX 100    /* in one turn; a small request takes five */

enum step { STEP_ON, STEP_WAITS, STEP_OVER };

/* ---- the TLS handshake
 * The connection sleeps while a handshake thread computes each step. */

#define LOG_EVERY_MS 10000

static void on_drop(void *ctx)
{
	struct http_conn *conn = ctx;

	atomic_fetch_add(&conn->server->counters.handshakes_dropped, 1);
	http_tls_abandon(conn->tls);
	http_conn_wake(conn);
}

static void on_run(void *ctx)
{
	struct http_conn *conn = ctx;

	/* Later in the handshake, a client may have sent its request and shut its side down. */
	if (http_connections_is_leaving(conn->listed) ||
		(!conn->handshake.is_begun && http_connections_has_hung_up(conn->fd)))
		http_tls_abandon(conn->tls);
	else
		http_tls_handshake(conn->tls);
	http_conn_wake(conn);
}

static void report_failure(struct http_conn *conn, uint64_t now_ms)
{
	struct http_server *server = conn->server;
	const char *why = http_tls_failure(conn->tls);
	uint64_t next_ms = atomic_load(&server->tls_log_ms);

	if (why == NULL)
		return;
	atomic_fetch_add(&server->counters.handshakes_failed, 1);
	if (now_ms >= next_ms && atomic_compare_exchange_strong(
					 &server->tls_log_ms, &next_ms, now_ms + LOG_EVERY_MS))
		log_warn("HTTPS: the handshake with %s failed: %s",
			TEXT_IP(conn->listed->entry.ends.client_ip), why);
}

/* False: the client has gone. */
static bool continue_if_readable(struct http_conn *conn)
{
	char byte;
	ssize_t got = recv(conn->fd, &byte, 1, MSG_PEEK);

	if (got <= 0)
		return got < 0 && errno == EAGAIN;
	conn->handshake = (struct http_handshake){.client_ip = conn->listed->entry.ends.client_ip,
		.is_begun = http_tls_state(conn->tls) == HTTP_TLS_BEGUN,
		.ctx = conn,
		.run = on_run,
		.drop = on_drop};
	conn->sleeps = true;
	http_handshakes_add(conn->server->handshakes, &conn->handshake);
	return true;
}

static enum step shake_hands(struct http_conn *conn, uint64_t now_ms)
{
	enum http_tls_state state = http_tls_state(conn->tls);
	int err = http_tls_flush(conn->tls);

	if (state == HTTP_TLS_FAILED) {
		report_failure(conn, now_ms);
		return STEP_OVER;
	}
	if (err != 0)
		return err == -EAGAIN ? STEP_WAITS : STEP_OVER;
	if (state != HTTP_TLS_READY)
		return continue_if_readable(conn) ? STEP_WAITS : STEP_OVER;
	atomic_fetch_add(&conn->server->counters.handshakes, 1);
	/* The wait in the queue does not count against the request. */
	http_connections_enter(conn->listed, HTTP_NEW, now_ms);
	conn->state = HTTP_CONN_HEAD;
	return STEP_ON;
}

/* ---- what comes in */

/* For the next event. */
static enum step wait_for_more(struct http_conn *conn)
{
	if (conn->in_bytes == 0 && conn->in != NULL) {
		free(conn->worker->spare_in);
		conn->worker->spare_in = conn->in;
		conn->in = NULL;
	}
	return STEP_WAITS;
}

/* Its client says no more. The last bytes of its answer may be on their way, and the connection counts
 * until they are there: a service address that it came by is not given up before. */
static enum step hear_end(struct http_conn *conn)
{
	bool is_answered = conn->state == HTTP_CONN_HEAD || conn->state == HTTP_CONN_DRAIN;

	if (!is_answered || http_connections_is_leaving(conn->listed) ||
		!http_connections_has_unsent(conn->fd))
		return STEP_OVER;
	if (conn->state == HTTP_CONN_HEAD)
		(void)shutdown(conn->fd, SHUT_WR);
	conn->state = HTTP_CONN_DRAIN;
	conn->in_bytes = 0;
	return wait_for_more(conn);
}

static enum step receive_tls(struct http_conn *conn, uint64_t now_ms)
{
	ssize_t got =
		http_tls_recv(conn->tls, conn->in + conn->in_bytes, IN_BYTES - conn->in_bytes);

	if (got > 0) {
		conn->in_bytes += (size_t)got;
		conn->moved_ms = now_ms;
	}
	if (got == 0)
		return hear_end(conn);
	if (got > 0 || errno == EINTR)
		return STEP_ON;
	return errno != EAGAIN ? STEP_OVER : wait_for_more(conn);
}

static enum step receive(struct http_conn *conn, uint64_t now_ms)
{
	size_t room = IN_BYTES - conn->in_bytes;
	ssize_t got;

	if (conn->is_dry)
		return wait_for_more(conn);
	if (conn->in == NULL) {
		conn->in =
			conn->worker->spare_in != NULL ? conn->worker->spare_in : malloc(IN_BYTES);
		conn->worker->spare_in = NULL;
	}
	if (conn->in == NULL)
		return STEP_OVER;
	if (conn->tls != NULL && conn->state != HTTP_CONN_DRAIN) /* which discards all */
		return receive_tls(conn, now_ms);
	do
		got = recv(conn->fd, conn->in + conn->in_bytes, room, 0);
	while (got < 0 && errno == EINTR);
	if (got > 0) {
		conn->in_bytes += (size_t)got;
		conn->moved_ms = now_ms;
		conn->is_dry = (size_t)got < room && !conn->reads_on;
		return STEP_ON;
	}
	if (got == 0)
		return hear_end(conn);
	return errno != EAGAIN ? STEP_OVER : wait_for_more(conn);
}

/* The first bytes behind the head are done with. */
static void consume(struct http_conn *conn, size_t bytes)
{
	size_t from = conn->head_bytes;

	conn->in_bytes -= bytes;
	memmove(conn->in + from, conn->in + from + bytes, conn->in_bytes - from);
}

/* ---- one request */

static void refuse_head(struct http_conn *conn, enum http1_result result)
{
	if (result == HTTP1_BAD)
		http_request_refuse(conn, 400, "bad request\n");
	else if (result == HTTP1_VERSION)
		http_request_refuse(conn, 505, "HTTP/1.1 only\n");
	else
		http_request_refuse(conn, 431, "too many headers\n");
}

static enum step take_head(struct http_conn *conn, uint64_t now_ms)
{
	size_t bytes = conn->in_bytes > conn->seen
			       ? http1_head_bytes(conn->in, conn->in_bytes, conn->seen)
			       : 0;
	enum http1_result result = HTTP1_MANY;

	if (bytes == 0 && conn->in_bytes < HTTP_HEAD_MAX) {
		if (conn->seen == 0 && conn->in_bytes > 0)
			http_connections_enter(conn->listed, HTTP_ASKING, now_ms);
		conn->seen = conn->in_bytes;
		return receive(conn, now_ms);
	}
	http_connections_enter(conn->listed, HTTP_SERVED, now_ms);
	conn->seen = 0;
	conn->request = (struct http_request){.started_ms = now_ms};
	atomic_fetch_add(&conn->server->counters.active, 1);
	if (bytes > 0 && bytes <= HTTP_HEAD_MAX)
		result = http1_head_parse(conn->in, bytes, &conn->request.head);
	conn->head_bytes = bytes;
	conn->state = HTTP_CONN_SEND;
	if (result != HTTP1_OK)
		refuse_head(conn, result);
	else
		conn->state = http_request_begin(conn) ? HTTP_CONN_BODY : HTTP_CONN_ANSWER;
	return STEP_ON;
}

/* True: all of it is there. */
static bool take_part(struct http_conn *conn, enum http1_result *ret_result)
{
	struct http_request *request = &conn->request;
	const char *data = conn->in + conn->head_bytes, *part = data;
	size_t bytes = conn->in_bytes - conn->head_bytes, used, part_bytes;

	if (request->head.is_chunked) {
		*ret_result =
			http1_chunks_next(&request->chunks, data, bytes, &used, &part, &part_bytes);
	} else {
		used = part_bytes = request->body_left < bytes ? (size_t)request->body_left : bytes;
		request->body_left -= used;
		*ret_result = request->body_left > 0 ? HTTP1_MORE : HTTP1_OK;
	}
	http_request_take_body(request, part, part_bytes);
	consume(conn, used);
	return *ret_result != HTTP1_MORE;
}

/* All of it must be there soon, however its bytes drip: who takes longer is told so, and let go. */
static enum step take_body(struct http_conn *conn, uint64_t now_ms)
{
	enum http1_result result;

	if (take_part(conn, &result)) {
		conn->state = HTTP_CONN_ANSWER;
		if (result != HTTP1_OK) {
			conn->state = HTTP_CONN_SEND;
			http_request_refuse(conn, 400, "bad request\n");
		}
		return STEP_ON;
	}
	if (now_ms - conn->request.started_ms > BODY_MS) {
		conn->request.too_slow = conn->request.is_shut = true;
		conn->state = HTTP_CONN_ANSWER;
		return STEP_ON;
	}
	return conn->in_bytes > conn->head_bytes ? STEP_ON : receive(conn, now_ms);
}

static enum step answer(struct http_conn *conn, uint64_t now_ms)
{
	int error = http_continue_admit(conn, now_ms);

	if (error != 0)
		return error == -EAGAIN ? STEP_WAITS : STEP_OVER;
	http_request_answer(conn);
	if (conn->sleeps)
		return STEP_WAITS;
	conn->state = HTTP_CONN_SEND;
	return conn->reply.text != NULL ? STEP_ON : STEP_OVER;
}

static bool is_last(const struct http_request *request)
{
	return request->is_shut || !request->head.stays;
}

/* The request is over; there may be another one behind it. */
static enum step rest(struct http_conn *conn, uint64_t now_ms)
{
	bool is_shut = is_last(&conn->request);
	size_t head_bytes = conn->head_bytes;

	http_request_end(conn, HTTP_SENT_ALL);
	http_connections_enter(conn->listed, HTTP_RESTING, now_ms);
	conn->head_bytes = 0;
	if (head_bytes > 0) /* a download of another node has none */
		consume(conn, head_bytes);
	conn->state = HTTP_CONN_HEAD;
	if (!is_shut)
		return STEP_ON;
	/* Closed at once, what it still sends would take the answer away from it (RFC 9112 §9.6). */
	conn->in_bytes = 0;
	conn->state = HTTP_CONN_DRAIN;
	conn->request.started_ms = now_ms;
	return shutdown(conn->fd, SHUT_WR) == 0 ? STEP_ON : STEP_OVER;
}

static enum step send_on(struct http_conn *conn, uint64_t now_ms)
{
	uint64_t at = conn->reply.at + conn->reply.text_sent;
	enum http_sent sent = conn->tls == NULL ? http_continue_send(conn)
						: http_reply_send_tls(&conn->reply, conn->tls,
							  is_last(&conn->request));

	if (conn->reply.at + conn->reply.text_sent != at)
		conn->moved_ms = now_ms;
	if (sent != HTTP_SENT_ALL)
		http_watch_lasts(conn);
	switch (sent) {
	case HTTP_SENT_ALL: return rest(conn, now_ms);
	case HTTP_SENT_PART: http_conn_call_again(conn); return STEP_WAITS;
	case HTTP_SENT_FULL: return STEP_WAITS;
	case HTTP_SENT_WAITS:
		conn->waiting = http_relay_await(conn, conn->reply.relay, conn->reply.at);
		return STEP_WAITS;
	case HTTP_SENT_BROKEN:
	case HTTP_SENT_UNREAD:
		http_continue_close(conn);
		http_request_end(conn, sent);
		conn->state = HTTP_CONN_DRAIN;
		return STEP_OVER;
	}
	return STEP_OVER;
}

/* Until the client has all of the answer, and ends the connection; who talks on is let go. */
static enum step drain(struct http_conn *conn, uint64_t now_ms)
{
	enum step step = receive(conn, now_ms);
	bool talks = step == STEP_ON;

	conn->in_bytes = 0;
	return talks && now_ms - conn->request.started_ms > BODY_MS ? STEP_OVER : step;
}

/* ---- for the worker */

bool http_conn_go_on(struct http_conn *conn, uint64_t now_ms)
{
	enum step step = STEP_ON;
	unsigned steps = 0;

	if (conn->waiting != NULL) {
		http_relay_end(conn->waiting);
		conn->waiting = NULL;
	}
	if (conn->gone)
		return false;
	while (step == STEP_ON) {
		if (steps++ == STEPS_MAX) {
			http_conn_call_again(conn);
			return true;
		}
		switch (conn->state) {
		case HTTP_CONN_HANDSHAKE: step = shake_hands(conn, now_ms); break;
		case HTTP_CONN_HEAD: step = take_head(conn, now_ms); break;
		case HTTP_CONN_BODY: step = take_body(conn, now_ms); break;
		case HTTP_CONN_ANSWER: step = answer(conn, now_ms); break;
		case HTTP_CONN_SEND: step = send_on(conn, now_ms); break;
		case HTTP_CONN_DRAIN: step = drain(conn, now_ms); break;
		}
	}
	return step == STEP_WAITS;
}

bool http_conn_is_overdue(const struct http_conn *conn, uint64_t now_ms)
{
	bool sends = conn->state == HTTP_CONN_SEND ||
		     (conn->state == HTTP_CONN_DRAIN && http_connections_has_unsent(conn->fd));

	return conn->state != HTTP_CONN_HEAD && conn->state != HTTP_CONN_BODY &&
	       conn->state != HTTP_CONN_HANDSHAKE && !conn->sleeps &&
	       now_ms > conn->moved_ms + (sends ? SEND_MS : BODY_MS);
}

void http_conn_fini(struct http_conn *conn)
{
	http_continue_close(conn);
	if (conn->waiting != NULL)
		http_relay_end(conn->waiting);
	if (conn->state != HTTP_CONN_HEAD && conn->state != HTTP_CONN_DRAIN &&
		conn->state != HTTP_CONN_HANDSHAKE)
		http_request_end(conn, HTTP_SENT_BROKEN);
	admission_flow_close(request_context_admission(conn->server->requests), conn->flow);
	free(conn->in);
}
