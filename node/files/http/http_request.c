/* One request: what is asked for, what is answered. */
#include "node/files/http/http_impl.h"
#include "node/files/http/http_range.h"
#include "node/files/request/boot/content_queue.h"
#include "node/files/request/common/content_path.h"
#include "node/link/confine/confine.h"
#include "proto/base/clock.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/version.h"
#include "proto/download/download_queue.h"
#include "proto/rule/machine/hardware.h"
#include "proto/wire/service/fetch_probe.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#define ISO_DESCRIPTOR_AT                                                                          \
	32768u /* of the primary volume descriptor (ECMA-119), which iPXE reads first */

#define HTTP_ETAG_BYTES  67
#define HTTP_LINES_BYTES 800 /* of an answer's own headers */

/* ---- answers */

/* What the head of this answer says, but for the length of a body that is not sent. */
static struct http_reply_head head_of(
	const struct http_request *request, unsigned status, const char *lines, uint64_t length)
{
	return (struct http_reply_head){.status = status,
		.closes = request->is_shut || !request->head.stays,
		.keeps = request->head.is_1_0,
		.has_length = status != 304,
		.length = length,
		.lines = lines};
}

static void answer(
	struct http_conn *conn, unsigned status, const char *lines, const char *body, size_t bytes)
{
	const struct http_reply_head head = head_of(&conn->request, status, lines, bytes);

	http_reply_text(&conn->reply, &head, body, conn->request.is_head ? 0 : bytes);
}

/* `lines`: further headers. */
static void answer_text(
	struct http_conn *conn, unsigned status, const char *text, const char *lines)
{
	char all[HTTP_LINES_BYTES];

	snprintf(all, sizeof all, "Content-Type: text/plain\r\nCache-Control: no-store\r\n%s",
		lines);
	answer(conn, status, all, text, strlen(text));
}

void http_request_refuse(struct http_conn *conn, unsigned status, const char *text)
{
	atomic_fetch_add(&conn->server->counters.malformed, 1);
	conn->request.is_shut = true;
	answer_text(conn, status, text, "");
}

static void answer_error(struct http_conn *conn, int err)
{
	struct http_counters *counters = &conn->server->counters;

	switch (err) {
	case -ENOENT:
		atomic_fetch_add(&counters->not_found, 1);
		answer_text(conn, 404, "not found\n", "");
		break;
	case -EINVAL:
		atomic_fetch_add(&counters->malformed, 1);
		answer_text(conn, 400, "bad request\n", "");
		break;
	default:
		/* No Retry-After: iPXE obeys it for ever, and would never ask the next node. */
		atomic_fetch_add(&counters->failed, 1);
		answer_text(conn, 503, "this node cannot serve the file now\n", "");
	}
}

static const char *header_of(const struct http_conn *conn, const char *name)
{
	return http1_header(&conn->request.head, name);
}

static void etag_of(const struct content *content, char etag[HTTP_ETAG_BYTES])
{
	etag[0] = '"';
	text_hex_format(content->sha256, 32, etag + 1, HTTP_ETAG_BYTES - 1);
	strcpy(etag + 65, "\"");
}

static void answer_unsatisfiable(struct http_conn *conn, uint64_t bytes)
{
	char line[80];

	atomic_fetch_add(&conn->server->counters.unsatisfiable, 1);
	snprintf(line, sizeof line, "Content-Range: bytes */%llu\r\n", (unsigned long long)bytes);
	answer_text(conn, 416, "range not satisfiable\n", line);
}

/* A shared cache may keep only the files that a URL names by their version. Any other name may mean
 * another file after a push, or for another machine. The lifetime bounds how long a cache continues to
 * serve an image that was removed. */
static const char *cache_control_of(const struct http_conn *conn, const struct content *content)
{
	if (content->kind == CONTENT_TEXT)
		return content->has_sha256 && !content->is_secret ? "no-cache" : "no-store";
	return (content->is_versioned || content->file.blob) && conn->request.claim == NULL
		       ? "max-age=86400, immutable"
		       : "private, no-cache";
}

/* RFC 9110 §13.2.2. Firmware that resumes a download with If-Match must not get the rest of another
 * version. etag "": the content has none. true: the request has been answered. */
static bool answer_precondition(
	struct http_conn *conn, const struct content *content, const char *etag)
{
	char line[HTTP_LINES_BYTES];

	if (!http_if_match(header_of(conn, "If-Match"), etag)) {
		answer_text(conn, 412, "the file has changed\n", "");
		return true;
	}
	if (etag[0] == '\0' || !http_etag_in(header_of(conn, "If-None-Match"), etag))
		return false;
	atomic_fetch_add(&conn->server->counters.not_modified, 1);
	snprintf(line, sizeof line, "ETag: %s\r\nCache-Control: %s\r\n", etag,
		cache_control_of(conn, content));
	answer(conn, 304, line, "", 0);
	return true;
}

/* ---- waiting for a turn to download */

static struct admission *admission_of(const struct http_conn *conn)
{
	return request_context_admission(conn->server->requests);
}

/* Returns true if the request sleeps instead of being told to wait. */
static bool hold(struct http_conn *conn, const struct content *content)
{
	if (content->hold_key == 0)
		return false;
	conn->request.hold_key = content->hold_key;
	conn->sleeps = true;
	admission_hold(admission_of(conn), content->hold_key, http_conn_wake, conn, clock_now_ms());
	return true;
}

/* Returns true if the request sleeps, or has been refused. */
static bool defer_file(struct http_conn *conn, struct content *content,
	const struct content_request *asked, uint64_t length)
{
	const struct admission_answer turn =
		content_queue_file(conn->server->requests, asked, length, content);
	char line[40];

	if (turn.verdict == ADMISSION_MOVE) {
		answer_text(conn, DOWNLOAD_QUEUE_ELSEWHERE, "another node has less to do\n", "");
	} else if (turn.verdict == ADMISSION_WAIT && !hold(conn, content)) {
		snprintf(line, sizeof line, "Retry-After: %u\r\n", turn.pause_s);
		answer_text(conn, DOWNLOAD_QUEUE_WAIT, "this node is busy\n", line);
	}
	return turn.verdict != ADMISSION_START;
}

/* ---- by kind of content */

/* The reply has the file from here on. */
static bool begin_file(struct http_conn *conn, const struct http_reply_head *head,
	struct content *content, uint64_t offset, uint64_t length)
{
	int fd = content->file.fd;

	if (conn->request.is_head) {
		http_reply_text(&conn->reply, head, "", 0);
		return true;
	}
	if (content->kind == CONTENT_RELAY) {
		http_reply_relay(&conn->reply, head, content->file.relay, offset, length);
		return true;
	}
	if (content->file.held != NULL) {
		http_reply_held(&conn->reply, head, content->file.held, offset, length);
		return true;
	}
	content->file.fd = -1;
	return http_reply_file(&conn->reply, head, fd, &content->file.verifier, offset, length);
}

static void add_header(struct strbuf *lines, const char *name, const char *value)
{
	strbuf_add(lines, name);
	strbuf_add(lines, value);
	strbuf_add(lines, "\r\n");
}

static void answer_file(
	struct http_conn *conn, struct content *content, const struct content_request *asked)
{
	struct http_server *server = conn->server;
	struct http_request *request = &conn->request;
	enum http_range range = HTTP_RANGE_WHOLE;
	uint64_t offset = 0, length = content->bytes;
	char etag[HTTP_ETAG_BYTES], text[HTTP_LINES_BYTES];
	struct strbuf lines = strbuf_over(text, sizeof text);
	struct http_reply_head head;

	etag_of(content, etag);
	if (answer_precondition(conn, content, etag))
		return;
	/* A range is defined for GET alone (RFC 9110 §14.2). */
	if (!request->is_head && http_if_range(header_of(conn, "If-Range"), etag))
		range = http_range_parse(
			header_of(conn, "Range"), content->bytes, &offset, &length);
	if (range == HTTP_RANGE_UNSATISFIABLE) {
		answer_unsatisfiable(conn, content->bytes);
		return;
	}
	if (!request->is_head && defer_file(conn, content, asked, length))
		return;
	add_header(&lines, "Content-Type: ", content->media_type);
	add_header(&lines, "ETag: ", etag);
	strbuf_add(&lines, "Accept-Ranges: bytes\r\n");
	add_header(&lines, "Cache-Control: ", cache_control_of(conn, content));
	if (range == HTTP_RANGE_PART) {
		strbuf_printf(&lines, "Content-Range: bytes %llu-%llu/%llu\r\n",
			(unsigned long long)offset, (unsigned long long)(offset + length - 1),
			(unsigned long long)content->bytes);
	}
	head = head_of(request, range == HTTP_RANGE_PART ? 206 : 200, text, length);
	if (!begin_file(conn, &head, content, offset, length)) {
		content_suspect(request_context_content(server->requests), content->sha256);
		answer_error(conn, -EIO);
		return;
	}
	atomic_fetch_add(&server->counters.partial, range == HTTP_RANGE_PART);
	atomic_fetch_add(&server->counters.files, 1);
	atomic_fetch_add(&server->counters.relays, content->kind == CONTENT_RELAY);
	if (http_reply_is_long(&conn->reply))
		request->acked_before = http_connections_acked(conn->fd);
	if (!request->is_head) {
		request->body_bytes = length;
		if (length >= ADMISSION_FLOW_BYTES)
			admission_flow_begin(admission_of(conn), &conn->flow, conn->fd,
				asked->client_ip, length);
		memcpy(request->sha256, content->sha256, 32);
		/* Not an event for each block of a disc. A BIOS never reads the first block. */
		if (!content->is_disk || offset == 0 || offset == ISO_DESCRIPTOR_AT)
			http_watch_begin(conn, content, asked, length);
		request->event.is_part = offset + length < content->bytes;
		http_continue_begin(conn, content);
	}
}

/* Made for this request. Templates have a tag, as they come out the same when asked again. */
static void answer_made(
	struct http_conn *conn, struct content *content, const struct content_request *asked)
{
	struct http_server *server = conn->server;
	struct http_request *request = &conn->request;
	char etag[HTTP_ETAG_BYTES], lines[HTTP_LINES_BYTES];

	etag_of(content, etag);
	if (hold(conn, content) ||
		answer_precondition(conn, content, content->has_sha256 ? etag : ""))
		return;
	snprintf(lines, sizeof lines, "Content-Type: %s\r\nCache-Control: %s\r\n%s%s%s",
		content->media_type, cache_control_of(conn, content),
		content->has_sha256 ? "ETag: " : "", content->has_sha256 ? etag : "",
		content->has_sha256 ? "\r\n" : "");
	answer(conn, content->http_status != 0 ? content->http_status : 200, lines, content->text,
		content->bytes);
	conn->reply.is_secret = content->is_secret;
	atomic_fetch_add(&server->counters.texts, 1);
	if (request->is_head || content->is_unlogged)
		return;
	request->body_bytes = content->bytes;
	if (content->stage == PXE__BOOT_STAGE__STAGE_TEMPLATE ||
		content->stage == PXE__BOOT_STAGE__STAGE_INITRD ||
		content->stage == PXE__BOOT_STAGE__STAGE_FILE)
		http_watch_begin(conn, content, asked, content->bytes);
	else
		http_watch_text(server, content, asked);
}

static void answer_unsound(
	struct http_conn *conn, const struct content *content, const struct content_request *asked)
{
	atomic_fetch_add(&conn->server->counters.failed, 1);
	http_watch_text(conn->server, content, asked);
	answer_text(conn, 500, content->text, "");
}

static void answer_elsewhere(struct http_conn *conn, const struct content *content)
{
	char line[sizeof content->file.redirect_url + 20];

	atomic_fetch_add(&conn->server->counters.redirects, 1);
	snprintf(line, sizeof line, "Location: %s\r\n", content->file.redirect_url);
	answer_text(conn, 302, "the file is on another node\n", line);
}

static int open_content(
	struct http_conn *conn, struct content_request *asked, struct content *ret_content)
{
	struct http_server *server = conn->server;
	int err;

	asked->claim_tried = conn->request.claim != NULL;
	asked->outcome = http_claim_outcome(conn->request.claim);
	asked->list_awaited = conn->request.list != NULL;
	asked->was_held = conn->request.hold_key != 0;
	err = request_route(server->requests, asked, ret_content);
	if (err == 0 && ret_content->kind == CONTENT_CLAIM && server->claim == NULL) {
		content_fini(ret_content);
		asked->claim_tried = true;
		err = request_route(server->requests, asked, ret_content);
	}
	return err;
}

static void answer_content(struct http_conn *conn, struct content_request *asked)
{
	struct http_request *request = &conn->request;
	struct content content;
	int err = open_content(conn, asked, &content);

	if (err == -ENOENT)
		http_watch_missing(conn->server, asked);
	if (err != 0) {
		answer_error(conn, err);
		return;
	}
	if (content.service && !request->on_service) {
		request->on_service = true;
		atomic_fetch_add(&conn->server->counters.active_service, 1);
	}
	switch (content.kind) {
	case CONTENT_FILE:
	case CONTENT_RELAY: answer_file(conn, &content, asked); break;
	case CONTENT_TEXT: answer_made(conn, &content, asked); break;
	case CONTENT_UNSOUND: answer_unsound(conn, &content, asked); break;
	case CONTENT_REFUSED: answer_text(conn, 403, content.text, ""); break;
	case CONTENT_ELSEWHERE: answer_elsewhere(conn, &content); break;
	case CONTENT_CLAIM:
		/* Comes back here when the outcome is known. */
		request->claim = http_claim_begin(conn, &content.claim);
		break;
	case CONTENT_AWAITED:
		request->list = http_relay_await(
			conn, content.file.relay, relay_bytes(content.file.relay) - 1);
		break;
	}
	content_fini(&content);
}

/* ---- who asks, for what */

static void answer_metrics(struct http_conn *conn)
{
	char *text = http_metrics_copy(conn->server);

	if (text == NULL) {
		answer_text(conn, 503, "no metrics yet; retry in a moment\n", "");
		return;
	}
	answer(conn, 200,
		"Content-Type: text/plain; version=0.0.4; charset=utf-8\r\n"
		"Cache-Control: no-store\r\n",
		text, strlen(text));
	free(text);
	atomic_fetch_add(&conn->server->counters.texts, 1);
}

/* "GET http://host/path" is a proxy's form; servers must take it too (RFC 9112 §3.2.2). */
static const char *uri_of(const struct http_request *request)
{
	const char *uri = request->head.target;

	if (strncmp(uri, "http://", 7) != 0 && strncmp(uri, "https://", 8) != 0)
		return uri;
	uri = strchr(uri, '/') + 2;
	return uri + strcspn(uri, "/?");
}

/* The settings may change during a connection, but its interface does not. A rebuilt socket does not
 * know its interface, but the first owner has checked that. */
static bool is_on_served_interface(struct http_conn *conn)
{
	const struct tcp_connection *ends = &conn->listed->entry.ends;

	if (conn->listed->is_adopted)
		return true;
	if (conn->interface_index == 0)
		conn->interface_index =
			confine_interface_of_connection(conn->fd, ip_is6(ends->local_ip));
	return confine_admits(conn->server->confine, CONFINE_HTTP, conn->interface_index,
		ends->client_ip, ends->local_ip);
}

static void answer_path(struct http_conn *conn, const char *uri)
{
	const struct http_request *request = &conn->request;
	const struct tcp_connection *ends = &conn->listed->entry.ends;
	struct content_request asked = {.client_ip = ends->client_ip,
		.client_port = ends->client_port,
		.local_ip = ends->local_ip,
		.local_port = conn->tls == NULL ? ends->local_port : 0,
		.by_https = conn->tls != NULL,
		.tcp_fd = conn->fd,
		.takes_bytes = true};
	char path[HTTP_URI_MAX];
	size_t path_bytes = strcspn(uri, "?#");

	if (strlen(uri) >= HTTP_URI_MAX ||
		content_decode(uri, path_bytes, path, sizeof path) != 0) {
		answer_error(conn, -EINVAL);
		return;
	}
	if (path[strspn(path, "/")] == '\0') {
		atomic_fetch_add(&conn->server->counters.texts, 1);
		answer_text(conn, 200, "pxecluster " PXE_VERSION " boot server\n", "");
		return;
	}
	if (strcmp(path, "/metrics") == 0) {
		answer_metrics(conn);
		return;
	}
	if (!is_on_served_interface(conn)) {
		answer_text(conn, 403, CONFINE_REFUSAL "\n", "");
		return;
	}
	asked.path = path;
	asked.query = uri[path_bytes] == '?' ? uri + path_bytes + 1 : NULL;
	if (request->is_post) {
		const char *type = header_of(conn, "Content-Type");
		asked.body = request->posted != NULL ? request->posted : "";
		asked.body_is_form =
			type != NULL &&
			strncasecmp(type, "application/x-www-form-urlencoded", 33) == 0;
	}
	answer_content(conn, &asked);
}

void http_request_answer(struct http_conn *conn)
{
	struct http_request *request = &conn->request;
	struct http_counters *counters = &conn->server->counters;

	if (request->is_get && strcmp(uri_of(request), FETCH_PROBE_PATH) == 0) {
		static const char filler[FETCH_PROBE_HTTP_BYTES];

		answer(conn, 200, "", filler, sizeof filler);
		return;
	}
	/* Not when it comes back from its claim, a list, or the queue. */
	if (request->claim == NULL && request->list == NULL && request->hold_key == 0)
		atomic_fetch_add(&counters->requests, 1);
	if (!request->is_get && !request->is_head && !request->is_post) {
		atomic_fetch_add(&counters->refused_method, 1);
		answer_text(conn, 405, "GET and HEAD only\n", "Allow: GET, HEAD\r\n");
	} else if (request->too_slow) {
		atomic_fetch_add(&counters->malformed, 1);
		answer_text(conn, 408, "the request was not received completely within 10 s\n", "");
	} else {
		answer_path(conn, uri_of(request));
	}
}

/* ---- from the first to the last byte */

/* How much of a POST's body is read; 0: the path takes none. Some installers fetch their answer file
 * by POST. */
static size_t post_limit(const struct http_request *request)
{
	const char *path = uri_of(request);

	path += strspn(path, "/");
	if (strncasecmp(path, "phone-home/", 11) == 0 || strncasecmp(path, "t/", 2) == 0)
		return CONTENT_BODY_MAX;
	return strncmp(path, "@hardware/", 10) == 0 ? HARDWARE_JSON_MAX : 0;
}

static bool send_continue(struct http_conn *conn)
{
	static const char line[] = "HTTP/1.1 100 Continue\r\n\r\n";

	if (conn->tls != NULL)
		return http_tls_write(conn->tls, line, sizeof line - 1) &&
		       http_tls_flush(conn->tls) == 0;
	return send(conn->fd, line, sizeof line - 1, MSG_NOSIGNAL) == sizeof line - 1;
}

bool http_request_begin(struct http_conn *conn)
{
	struct http_request *request = &conn->request;
	const struct http1_head *head = &request->head;
	bool has_body = head->is_chunked || head->body_bytes > 0;

	request->is_get = strcmp(head->method, "GET") == 0;
	request->is_head = strcmp(head->method, "HEAD") == 0;
	request->is_post = strcmp(head->method, "POST") == 0 && post_limit(request) > 0;
	request->body_left = head->body_bytes;
	if (!has_body || !head->expects_continue || head->is_1_0)
		return true;
	/* A body that nobody wants need not come. */
	if (request->is_post && send_continue(conn))
		return true;
	request->is_shut = true;
	return false;
}

/* Keeps the beginning of a POST; other bodies have no meaning (RFC 9110 §9.3.1). */
void http_request_take_body(struct http_request *request, const char *data, size_t bytes)
{
	size_t room;

	if (!request->is_post || bytes == 0)
		return;
	if (request->posted == NULL)
		request->posted = calloc(1, post_limit(request) + 1);
	room = request->posted != NULL ? post_limit(request) - request->posted_bytes : 0;
	bytes = bytes < room ? bytes : room;
	if (bytes > 0)
		memcpy(request->posted + request->posted_bytes, data, bytes);
	request->posted_bytes += bytes;
}

void http_request_end(struct http_conn *conn, enum http_sent how)
{
	struct http_server *server = conn->server;
	struct http_request *request = &conn->request;

	atomic_fetch_sub(&server->counters.active, 1);
	if (request->on_service)
		atomic_fetch_sub(&server->counters.active_service, 1);
	if (how == HTTP_SENT_ALL)
		atomic_fetch_add(&server->counters.body_bytes, request->body_bytes);
	else if (request->body_bytes > 0)
		atomic_fetch_add(&server->counters.failed, 1);
	if (how == HTTP_SENT_UNREAD && conn->reply.body == HTTP_BODY_FILE)
		content_suspect(request_context_content(server->requests), request->sha256);
	http_watch_end(conn, how);
	if (how == HTTP_SENT_ALL && request->body_bytes >= ADMISSION_FLOW_BYTES)
		admission_flow_sent(admission_of(conn), conn->flow, clock_now_ms());
	if (request->hold_key != 0)
		admission_release(admission_of(conn), request->hold_key, conn);
	if (request->claim != NULL)
		http_claim_end(server, request->claim);
	if (request->list != NULL)
		http_relay_end(request->list);
	free(request->posted);
	http_reply_fini(&conn->reply);
}
