/* A request as libmicrohttpd brings it, piece by piece:
 *
 *   NEW --good token--> BODY --all of it--> [api_call.h: ASKED, again and again] --> answer
 *    `--no good token, or role too low--> WRONG, a second --> answer (401), or BODY
 *
 * The threads' copy of the keys may be a second old, so a key is looked up again before it is
 * refused. The body of a request that the role does not allow is discarded, and the answer is 403.
 *
 * While the node is asked the connection rests; whoever has the outcome lets it go on, and the
 * handler is called again. */
#include "node/manage/api/openapi/api_spec.h"
#include "node/manage/api/server/api_long.h"
#include "node/manage/api/server/api_server_impl.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/base/text.h"
#include "proto/diag/codes/general.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define URI_MAX 2048
#define BUSY_S  2 /* after that one may ask again */

static const char *header_of(struct MHD_Connection *connection, const char *name)
{
	return MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);
}

/* Its time in this state begins (http_connections.h). */
static void enter(const struct api_request *request, enum http_connection_state state)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(request->connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);

	if (info != NULL && info->socket_context != NULL) {
		struct api_connection *connection = info->socket_context;
		http_connections_enter(&connection->entry, state, clock_now_ms());
	}
}

/* ---- answers */

/* Text that a client takes in its own time. */
struct held_text {
	struct api_server *server;
	size_t bytes;
	char *text;
};

static void on_text_sent(void *cls)
{
	struct held_text *held = cls;

	atomic_fetch_sub(&held->server->answers_bytes, held->bytes);
	free(held->text);
	free(held);
}

static void add_header(struct MHD_Response *response, const char *name, const char *value)
{
	if (value[0] != '\0')
		(void)MHD_add_response_header(response, name, value);
}

static enum MHD_Result queue(
	struct api_request *request, unsigned status, struct MHD_Response *response)
{
	enum MHD_Result result;

	if (response == NULL)
		return MHD_NO;
	if (MHD_get_response_header(response, "Cache-Control") == NULL)
		add_header(response, "Cache-Control", "no-store");
	add_header(response, "X-Content-Type-Options", "nosniff");
	if (MHD_get_response_header(response, "Content-Security-Policy") == NULL) {
		add_header(response, "Content-Security-Policy",
			"default-src 'none'; frame-ancestors 'none'");
	}
	api_browser_allow(&request->server->browser, request->connection, response);
	result = MHD_queue_response(request->connection, status, response);
	MHD_destroy_response(response);
	return result;
}

/* text is taken over. */
static struct MHD_Response *response_of(struct api_server *server, char *text)
{
	struct held_text *held = mem_alloc(sizeof *held);
	struct MHD_Response *response;

	*held = (struct held_text){server, strlen(text), text};
	atomic_fetch_add(&server->answers_bytes, held->bytes);
	response = MHD_create_response_from_buffer_with_free_callback_cls(
		held->bytes, text, on_text_sent, held);
	if (response == NULL)
		on_text_sent(held);
	return response;
}

static enum MHD_Result send_answer(struct api_request *request, struct api_answer *answer)
{
	struct api_server *server = request->server;
	struct MHD_Response *response;
	char *text = answer->body, seconds[12] = "";

	if (text != NULL && strlen(text) > API_SMALL_BYTES &&
		atomic_load(&server->answers_bytes) + strlen(text) > API_ANSWERS_MAX) {
		api_answer_refuse_as(answer, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE_ONLY(busy),
			"this node has no memory for more responses now; retry in a moment");
		answer->status = MHD_HTTP_SERVICE_UNAVAILABLE;
		answer->retry_after_s = BUSY_S;
		text = answer->body;
	}
	answer->body = NULL;
	response = response_of(server, text != NULL ? text : mem_strdup(""));
	if (response == NULL)
		return MHD_NO;
	if (answer->status != MHD_HTTP_NOT_MODIFIED)
		add_header(response, "Content-Type", "application/json");
	add_header(response, "ETag", answer->etag);
	add_header(response, "Allow", answer->allow);
	if (answer->retry_after_s > 0)
		snprintf(seconds, sizeof seconds, "%u", answer->retry_after_s);
	add_header(response, "Retry-After", seconds);
	if (answer->status == MHD_HTTP_UNAUTHORIZED)
		add_header(response, "WWW-Authenticate", "Bearer");
	return queue(request, answer->status, response);
}

static enum MHD_Result send_error(struct api_request *request, unsigned status, unsigned again_s,
	Pxe__AdminStatus code, const char *text)
{
	struct api_answer answer = {0};

	api_answer_refuse(&answer, code, "%s", text);
	answer.status = status;
	answer.retry_after_s = again_s;
	return send_answer(request, &answer);
}

/* ---- who asks */

static enum MHD_Result refuse_token(struct api_request *request, const char *why)
{
	return send_error(
		request, MHD_HTTP_UNAUTHORIZED, 0, PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED, why);
}

static bool has_right(const struct api_request *request)
{
	return admin_right_has(request->owner.role, request->needed);
}

static enum MHD_Result refuse_role(struct api_request *request)
{
	char text[256];

	return send_error(request, MHD_HTTP_FORBIDDEN, 0, PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED,
		admin_right_refusal(request->owner.name, request->owner.role, request->needed, text,
			sizeof text));
}

/* *ret_in: it has a good token. Else it was answered, or rests. */
static enum MHD_Result let_in(struct api_request *request, bool *ret_in)
{
	const char *why = api_keys_read(
		header_of(request->connection, MHD_HTTP_HEADER_AUTHORIZATION), request->key);
	enum api_key_state state;

	*ret_in = false;
	if (why != NULL)
		return refuse_token(request, why);
	state = api_keys_find(request->server->config.keys, request->key, &request->owner);
	if ((state != API_KEY_GOOD || !has_right(request)) && request->state != API_REQUEST_WRONG) {
		request->state = API_REQUEST_WRONG;
		if (api_server_delay(request->server, request, 1000 * API_WRONG_TOKEN_S))
			return MHD_YES;
	}
	*ret_in = state == API_KEY_GOOD;
	if (*ret_in)
		return MHD_YES;
	return refuse_token(request,
		state == API_KEY_SUSPENDED ? ADMIN_KEY_SUSPENDED
		: state == API_KEY_EXPIRED
			? "this token has expired: an admin can create a new one"
			: "this cluster does not know the token; it may have been revoked");
}

static void read_address(struct api_request *request)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(request->connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);

	if (info != NULL)
		text_ip_format(net_address_ip(info->client_addr), request->address);
}

/* ---- events */

struct reader {
	struct api_watcher *watcher;
	struct MHD_Connection *connection;
	int fd; /* of the connection, for other threads */
};

static void on_ready(void *ctx)
{
	MHD_resume_connection(((struct reader *)ctx)->connection);
}

static bool has_left(void *ctx)
{
	return http_connections_has_hung_up(((struct reader *)ctx)->fd);
}

static ssize_t on_read(void *ctx, uint64_t position, char *buffer, size_t max)
{
	struct reader *reader = ctx;
	ssize_t got = api_watcher_read(reader->watcher, buffer, max);

	(void)position;
	if (got != 0)
		return got > 0 ? got : MHD_CONTENT_READER_END_OF_STREAM;
	/* Asleep first: whoever wakes us may be at it already. */
	MHD_suspend_connection(reader->connection);
	if (!api_watcher_wait(reader->watcher))
		MHD_resume_connection(reader->connection);
	return 0;
}

static void on_reader_free(void *ctx)
{
	struct reader *reader = ctx;

	api_watcher_free(reader->watcher);
	free(reader);
}

static enum MHD_Result send_events(struct api_request *request)
{
	const Pxe__AdminRequest *asked = api_call_request(request->call);
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(request->connection, MHD_CONNECTION_INFO_CONNECTION_FD);
	struct reader *reader = info != NULL ? calloc(1, sizeof *reader) : NULL;
	const struct api_watch watch = {.key = request->key,
		.filter = asked->watch->filter,
		.last_id = header_of(request->connection, "Last-Event-ID"),
		.on_ready = on_ready,
		.has_left = has_left,
		.ctx = reader};
	struct MHD_Response *response;

	if (reader == NULL)
		return MHD_NO;
	reader->connection = request->connection;
	reader->fd = info->connect_fd;
	reader->watcher = api_watcher_new(request->server->config.feed, &watch);
	if (reader->watcher == NULL) {
		free(reader);
		return send_error(request, MHD_HTTP_SERVICE_UNAVAILABLE, 10,
			PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"this node has too many watchers; close one, or use another node");
	}
	response = MHD_create_response_from_callback(
		MHD_SIZE_UNKNOWN, API_FEED_READ_MIN, on_read, reader, on_reader_free);
	if (response == NULL) {
		on_reader_free(reader);
		return MHD_NO;
	}
	add_header(response, "Content-Type", "text/event-stream");
	return queue(request, MHD_HTTP_OK, response);
}

/* ---- what this door knows by itself */

static enum MHD_Result send_self(struct api_request *request)
{
	Pxe__Operator self = PXE__OPERATOR__INIT;
	struct api_answer answer = {.status = MHD_HTTP_OK};

	self.name = request->owner.name;
	self.public_key = (ProtobufCBinaryData){sizeof request->key, request->key};
	self.role = request->owner.role;
	self.expires_ms = request->owner.expires_ms;
	api_answer_object(&answer, &self.base);
	return send_answer(request, &answer);
}

static enum MHD_Result send_local(struct api_request *request)
{
	if (api_local_answer(request->server->config.local, request->call,
		    header_of(request->connection, MHD_HTTP_HEADER_AUTHORIZATION), &request->owner,
		    request->address))
		return send_answer(request, api_call_answer(request->call));
	request->state = API_REQUEST_CLAIM;
	if (api_server_delay(request->server, request, 0))
		return MHD_YES;
	return send_error(request, MHD_HTTP_SERVICE_UNAVAILABLE, BUSY_S,
		PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME,
		"this node is stopping; retry later or use another node, with the same Idempotency-Key");
}

/* ---- the node is asked */

/* On the loop. */
static void on_done(struct api_ask *ask)
{
	struct api_request *request = ask->ctx;

	api_server_resume(request->server, request);
}

static void ask_node(struct api_request *request)
{
	const Pxe__AdminRequest *asked = api_call_request(request->call);
	const uint8_t *known_id = api_call_known_id(request->call);
	struct api_ask *ask = &request->ask;

	api_ask_fini(ask);
	*ask = (struct api_ask){.on_done = on_done, .ctx = request, .end = API_END_NOT_ASKED};
	memcpy(ask->key, request->key, sizeof ask->key);
	memcpy(ask->address, request->address, sizeof ask->address);
	ask->may_pause = api_call_list(request->call) != NULL && !request->needs_length;
	if (known_id != NULL) {
		ask->has_known_id = true;
		memcpy(ask->known_id, known_id, sizeof ask->known_id);
	}
	/* Checking the hosts of a large rollout may take as long as a slow BMC. */
	ask->time_ms = asked->body_case == PXE__ADMIN_REQUEST__BODY_POWER ||
				       asked->body_case == PXE__ADMIN_REQUEST__BODY_ROLLOUT_START
			       ? API_POWER_MS
			       : 0;
	ask->request_bytes = pxe__admin_request__get_packed_size(asked);
	ask->request = malloc(ask->request_bytes + 1);
	request->state = API_REQUEST_ASKED;
	/* Before the answer can let it go on. */
	MHD_suspend_connection(request->connection);
	if (ask->request != NULL && ask->request_bytes <= ADMIN_REQUEST_MAX) {
		pxe__admin_request__pack(asked, ask->request);
		if (api_desk_ask(request->server->config.desk, ask))
			return;
	}
	MHD_resume_connection(request->connection);
}

static enum MHD_Result go_on(struct api_request *request, enum api_next next)
{
	switch (next) {
	case API_NEXT_ASK: ask_node(request); return MHD_YES;
	case API_NEXT_ANSWER: return send_answer(request, api_call_answer(request->call));
	case API_NEXT_EVENTS: return send_events(request);
	case API_NEXT_SPEC:
		return send_answer(
			request, &(struct api_answer){.status = MHD_HTTP_OK, .body = api_spec()});
	case API_NEXT_SELF: return send_self(request);
	case API_NEXT_LOCAL: return send_local(request);
	}
	abort();
}

static enum MHD_Result on_asked(struct api_request *request)
{
	if (request->ask.end != API_END_ANSWERED && api_call_has_answer(request->call))
		return go_on(request, API_NEXT_ANSWER);
	switch (request->ask.end) {
	case API_END_PAUSED:
	case API_END_ANSWERED:
		if (api_long_is_needed(request))
			return queue(request, MHD_HTTP_OK, api_long_response(request));
		return go_on(request, api_call_go_on(request->call, &request->ask.replies));
	case API_END_LATE:
		return send_error(request, MHD_HTTP_GATEWAY_TIMEOUT, BUSY_S,
			PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME,
			"the node did not respond in time. A change may or may not have been applied: resend it with the same Idempotency-Key, and it is not applied twice");
	case API_END_NO_ROOM:
		return send_error(request, MHD_HTTP_SERVICE_UNAVAILABLE, BUSY_S,
			PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME,
			"this node has no memory for the response now. A change may or may not have been applied: resend it with the same Idempotency-Key, and it is not applied twice");
	case API_END_NOT_ASKED:
		return send_error(request, MHD_HTTP_SERVICE_UNAVAILABLE, BUSY_S,
			PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"this node has too many pending requests, so nothing was done; retry in a moment");
	case API_END_CLOSED:
		return send_error(request, MHD_HTTP_SERVICE_UNAVAILABLE, BUSY_S,
			PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME,
			"this node is stopping; retry later or use another node, with the same Idempotency-Key if it is a "
			"change");
	}
	abort();
}

static enum api_next begin(struct api_request *request, const char *method)
{
	struct api_http http = {.method = method,
		.uri = request->uri,
		.if_match = header_of(request->connection, "If-Match"),
		.if_none_match = header_of(request->connection, "If-None-Match"),
		.once = header_of(request->connection, "Idempotency-Key"),
		.body = request->body.data,
		.body_bytes = request->body.bytes,
		.key = request->key,
		.now_ms = clock_wall_ms() / 1000 * 1000};

	return api_call_begin(&http, &request->call);
}

/* ---- piece by piece */

static bool is_announced_too_long(const struct api_request *request)
{
	const char *length = header_of(request->connection, MHD_HTTP_HEADER_CONTENT_LENGTH);
	uint64_t bytes;

	return length != NULL &&
	       (text_u64_parse(length, UINT64_MAX, &bytes) != 0 || bytes > API_BODY_MAX);
}

static enum MHD_Result refuse_length(struct api_request *request)
{
	return send_error(request, MHD_HTTP_CONTENT_TOO_LARGE, 0, PXE__ADMIN_STATUS__ADMIN_INVALID,
		"the request body is larger than 1 MiB; send files to " API_ROOT "/uploads");
}

/* NULL: there is none, and api_call_begin() will say why. */
static const struct api_route *route_of(const char *method, const char *uri)
{
	const struct api_route *route;
	char name[API_NAME_BYTES];

	return uri != NULL && api_route_find(method, uri, &route, name) == API_MATCH_OK ? route
											: NULL;
}

/* The body of a refused upload is discarded, so that the client receives the refusal. */
static enum MHD_Result begin_upload(struct api_request *request, const char *method)
{
	if (begin(request, method) != API_NEXT_LOCAL)
		return MHD_YES;
	if (header_of(request->connection, MHD_HTTP_HEADER_CONTENT_RANGE) !=
		NULL) /* RFC 9110 §14.5 */
		api_answer_refuse(api_call_answer(request->call), PXE__ADMIN_STATUS__ADMIN_INVALID,
			"Content-Range is not supported: give the position as ?offset=N");
	else
		request->upload = api_local_upload_begin(
			request->server->config.local, request->call, request->key);
	return MHD_YES;
}

static enum MHD_Result end_upload(struct api_request *request)
{
	if (request->upload != NULL)
		api_local_upload_end(request->upload, api_call_answer(request->call));
	return send_answer(request, api_call_answer(request->call));
}

static enum MHD_Result on_head(struct api_request *request, const char *method)
{
	unsigned status;
	struct MHD_Response *open =
		api_browser_answer(&request->server->browser, method, request->uri, &status);
	const struct api_route *route = route_of(method, request->uri);
	enum MHD_Result result;
	bool is_in;

	if (open != NULL)
		return queue(request, status, open);
	request->needed = route != NULL ? api_route_right(route) : ADMIN_RIGHT_VIEWER;
	result = let_in(request, &is_in);
	if (!is_in)
		return result;
	request->state = API_REQUEST_BODY;
	if (request->uri == NULL)
		return send_error(request, MHD_HTTP_URI_TOO_LONG, 0,
			PXE__ADMIN_STATUS__ADMIN_INVALID, "the path is longer than 2047 bytes");
	if (route != NULL && route->local == API_UPLOAD_WRITE)
		return has_right(request) ? begin_upload(request, method) : MHD_YES;
	if (route != NULL && api_route_is_change(route) && has_right(request))
		api_body_init(&request->body, &request->server->bodies_bytes);
	return is_announced_too_long(request) ? refuse_length(request) : MHD_YES;
}

/* A client decides how long its body takes, so the key is checked again. Updates its role. */
static bool has_valid_key(struct api_request *request)
{
	return api_keys_find(request->server->config.keys, request->key, &request->owner) ==
	       API_KEY_GOOD;
}

static enum MHD_Result on_complete(struct api_request *request, const char *method)
{
	enter(request, HTTP_SERVED);
	if (!has_valid_key(request))
		return refuse_token(
			request, "the token was revoked or has expired during this request");
	if (!has_right(request))
		return refuse_role(request);
	if (request->call != NULL)
		return end_upload(request);
	api_body_end(&request->body);
	if (request->body.state == API_BODY_TOO_LONG)
		return refuse_length(request);
	if (request->body.state == API_BODY_NO_ROOM)
		return send_error(request, MHD_HTTP_SERVICE_UNAVAILABLE, BUSY_S,
			PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"this node has no memory for more request bodies now, so nothing was done; "
			"retry in a moment");
	return go_on(request, begin(request, method));
}

enum MHD_Result api_request_on_access(void *cls, struct MHD_Connection *connection, const char *url,
	const char *method, const char *version, const char *upload_data, size_t *upload_data_size,
	void **request_cls)
{
	struct api_request *request = *request_cls;

	(void)cls;
	(void)connection;
	(void)url;
	if (request == NULL)
		return MHD_NO; /* it has not begun */
	request->needs_length = strcmp(version, MHD_HTTP_VERSION_1_0) == 0 ||
				strcmp(method, MHD_HTTP_METHOD_HEAD) == 0;
	/* An earlier response would close the connection, and cost a TLS handshake for each script. */
	if (request->state == API_REQUEST_NEW && api_browser_is_script(method, request->uri)) {
		request->state = API_REQUEST_SCRIPT;
		return MHD_YES;
	}
	if (request->state == API_REQUEST_SCRIPT)
		return *upload_data_size == 0 ? on_head(request, method) : MHD_NO;
	if (request->state == API_REQUEST_NEW || request->state == API_REQUEST_WRONG)
		return on_head(request, method);
	if (request->state == API_REQUEST_ASKED)
		return on_asked(request);
	if (request->state == API_REQUEST_CLAIM)
		return send_local(request);
	/* No response can be sent before the body has ended, and it may never end. */
	if (request->upload != NULL && *upload_data_size > 0 &&
		upload_writer_is_cancelled(request->upload))
		return MHD_NO;
	if (*upload_data_size == 0)
		return on_complete(request, method);
	if (request->call != NULL)
		enter(request, HTTP_ASKING); /* an upload may last as long as it makes progress */
	if (request->upload != NULL)
		upload_writer_add(request->upload, upload_data, *upload_data_size);
	api_body_append(&request->body, upload_data, *upload_data_size);
	*upload_data_size = 0;
	return MHD_YES;
}

void *api_request_on_uri(void *cls, const char *uri, struct MHD_Connection *connection)
{
	struct api_request *request = mem_calloc(1, sizeof *request);

	request->server = cls;
	request->connection = connection;
	if (strnlen(uri, URI_MAX) < URI_MAX)
		request->uri = mem_strdup(uri);
	read_address(request);
	enter(request, HTTP_ASKING);
	return request;
}

void api_request_on_completed(void *cls, struct MHD_Connection *connection, void **request_cls,
	enum MHD_RequestTerminationCode code)
{
	struct api_request *request = *request_cls;

	(void)cls;
	(void)connection;
	(void)code;
	if (request == NULL)
		return;
	enter(request, HTTP_RESTING);
	api_ask_fini(&request->ask);
	api_call_free(request->call);
	upload_writer_close(request->upload);
	api_body_fini(&request->body);
	free(request->uri);
	free(request);
	*request_cls = NULL;
}
