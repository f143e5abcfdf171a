/* Responses that move between nodes with their service address (node/failover/takeover), and those that
 * cannot. */
#include "node/files/http/http_impl.h"

#include "node/failover/takeover/takeover_download.h"
#include "node/failover/takeover/takeover_socket.h"
#include "node/files/admission/admission.h"
#include "proto/base/text.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>

/* A smaller body has usually arrived before its record could reach another node. */
#define LARGE_BYTES (512u << 10)
#define WITHHELD_MS 1000  /* for the other nodes to confirm the end of a record */
#define LASTING_MS  1000  /* a drain waits for no younger download, or it might never end */
#define STALLED_MS  15000 /* nor for one that has not advanced for this long */

static void end_download(struct http_conn *conn)
{
	if (conn->download != NULL)
		takeover_download_end(conn->download);
	conn->download = NULL;
}

static void reset_on_close(const struct http_conn *conn)
{
	const struct linger reset = {.l_onoff = 1};

	(void)setsockopt(conn->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
}

void http_continue_open(struct http_conn *conn)
{
	takeover_socket_guard(conn->fd, false);
	if (!takeover_download_may_move(conn->server->takeover) ||
		!takeover_socket_first_numbers(conn->fd, &conn->first))
		return;
	if (conn->first.window == 0)
		conn->first.window = UINT16_MAX;
	tcp_list_set_numbers(&conn->server->connections.list, &conn->listed->entry, conn->first);
}

void http_continue_locate(struct http_conn *conn)
{
	struct takeover_progress progress;

	if (conn->first.window == 0 || !takeover_socket_progress(conn->fd, &progress))
		return;
	bool is_sending = conn->state == HTTP_CONN_ANSWER || conn->state == HTTP_CONN_SEND ||
			  http_connections_has_unsent(conn->fd);

	conn->first.window = MAX(conn->first.window, progress.window);
	const struct tcp_numbers numbers = {
		.sequence = conn->first.sequence + (uint32_t)progress.acked_bytes,
		.client_sequence = conn->first.client_sequence + (uint32_t)progress.received_bytes,
		.window = is_sending ? conn->first.window : 0};

	tcp_list_set_numbers(&conn->server->connections.list, &conn->listed->entry, numbers);
}

int http_continue_admit(struct http_conn *conn, uint64_t now_ms)
{
	if (!conn->reuses_port)
		return 0;
	end_download(conn);
	conn->is_withheld =
		!takeover_reuse_clear(conn->server->takeover, conn->fd, &conn->listed->entry.ends);
	if (!conn->is_withheld)
		return 0;
	conn->worker->has_downloads = true;
	if (now_ms < conn->request.started_ms + WITHHELD_MS)
		return -EAGAIN;
	reset_on_close(conn);
	return -ETIMEDOUT;
}

void http_continue_begin(struct http_conn *conn, const struct content *content)
{
	const struct http_request *request = &conn->request;
	const struct http_reply *reply = &conn->reply;
	bool is_pipelined = conn->in_bytes > conn->head_bytes;

	if (conn->listed->entry.ends.numbers.window == 0)
		http_continue_locate(conn);
	if (reply->end - reply->at < LARGE_BYTES || conn->server->takeover == NULL ||
		!content->service || conn->tls != NULL || is_pipelined)
		return;
	struct takeover_record body = {.ends = conn->listed->entry.ends,
		.file_bytes = content->bytes,
		.first = reply->at,
		.end = reply->end,
		.closes = request->is_shut || !request->head.stays};

	memcpy(body.sha256, content->sha256, sizeof body.sha256);
	end_download(conn);
	conn->download = takeover_download_begin(conn->server->takeover, conn->fd, &conn->origin,
		&body, reply->text_bytes, &request->event);
	conn->worker->has_downloads = true;
}

/* The file is opened by its hash, because its image may have been replaced. */
static bool open_rest(struct http_conn *conn, const struct takeover_record *record)
{
	char path[80] = "blob/";
	const struct content_request asked = {.path = path,
		.client_ip = record->ends.client_ip,
		.local_ip = record->ends.local_ip,
		.relay_bytes = record->file_bytes};
	struct content content;

	text_hex_format(record->sha256, 32, path + strlen(path), sizeof path - strlen(path));
	if (request_route(conn->server->requests, &asked, &content) != 0)
		return false;
	if (content.bytes == record->file_bytes && content.kind == CONTENT_FILE) {
		conn->reply = (struct http_reply){.body = HTTP_BODY_FILE,
			.fd = content.file.fd,
			.verifier = content_verifier_share(&content.file.verifier)};
		content.file.fd = -1;
	} else if (content.kind == CONTENT_RELAY) {
		conn->reply = (struct http_reply){.body = HTTP_BODY_RELAY,
			.fd = -1,
			.relay = relay_share(content.file.relay)};
	}
	content_fini(&content);
	conn->reply.at = takeover_download_queued(conn->download);
	conn->reply.end = record->end;
	return conn->reply.body != HTTP_BODY_NONE;
}

bool http_continue_adopt(struct http_conn *conn, uint64_t now_ms)
{
	const struct takeover_record *record = takeover_download_record(conn->download);
	struct http_counters *counters = &conn->server->counters;

	conn->state = HTTP_CONN_SEND;
	conn->worker->has_downloads = true;
	conn->request = (struct http_request){.head.stays = !record->closes,
		.is_get = true,
		.on_service = true,
		.started_ms = now_ms,
		.body_bytes = record->end - record->position};
	memcpy(conn->request.sha256, record->sha256, sizeof record->sha256);
	http_connections_enter(conn->listed, HTTP_SERVED, now_ms);
	atomic_fetch_add(&counters->active, 1);
	atomic_fetch_add(&counters->active_service, 1);
	atomic_fetch_add(&counters->adopted, 1);
	if (conn->request.body_bytes >= ADMISSION_FLOW_BYTES)
		admission_flow_begin(request_context_admission(conn->server->requests), &conn->flow,
			conn->fd, record->ends.client_ip, conn->request.body_bytes);
	http_watch_adopted(conn, takeover_download_event(conn->download), record->position);
	return open_rest(conn, record);
}

enum http_sent http_continue_send(struct http_conn *conn)
{
	struct takeover_download *download = conn->download;
	struct http_reply *reply = &conn->reply;
	enum http_sent sent = HTTP_SENT_ALL;
	const uint64_t end = reply->end;

	if (download != NULL &&
		takeover_download_queued(download) == takeover_download_record(download)->end)
		end_download(conn); /* this is a later response */
	if (conn->download == NULL)
		return http_reply_send(reply, conn->fd);
	while (sent == HTTP_SENT_ALL && reply->at < end) {
		reply->end = takeover_download_allowed(download);
		sent = reply->at < reply->end ? http_reply_send(reply, conn->fd) : HTTP_SENT_FULL;
		takeover_download_on_queued(download, reply->at);
	}
	reply->end = end;
	return sent;
}

void http_continue_poll(struct http_conn *conn)
{
	switch (takeover_download_poll(conn->download)) {
	case TAKEOVER_POLL_IDLE: return;
	case TAKEOVER_POLL_SEND: break;
	case TAKEOVER_POLL_END: end_download(conn); break;
	case TAKEOVER_POLL_CLOSE: conn->gone = true; break;
	}
	http_conn_call_again(conn);
}

void http_continue_close(struct http_conn *conn)
{
	/* A FIN would wait behind data that can no longer be delivered. */
	if (conn->state == HTTP_CONN_SEND && conn->request.on_service &&
		http_connections_is_leaving(conn->listed))
		reset_on_close(conn);
	if (conn->download != NULL && takeover_download_close(conn->download)) {
		/* It has not failed: the next owner reports its end. */
		conn->request.watch = HTTP_WATCH_NONE;
		conn->request.body_bytes = 0;
	}
	conn->download = NULL;
}

/* ---- downloads that a drain waits for */

static bool is_fragile(struct http_conn *conn, uint64_t now_ms)
{
	if (conn->request.body_bytes == 0 || now_ms < conn->request.started_ms + LASTING_MS ||
		(conn->download != NULL && takeover_download_is_covered(conn->download)) ||
		(conn->state != HTTP_CONN_SEND && !http_connections_has_unsent(conn->fd)))
		return false;
	uint64_t acked = http_connections_acked(conn->fd);

	if (acked != conn->acked)
		conn->acked_ms = now_ms;
	conn->acked = acked;
	return now_ms < conn->acked_ms + STALLED_MS;
}

void http_continue_count_fragile(struct http_worker *worker, uint64_t now_ms)
{
	uint32_t all = 0, on_service = 0;
	struct http_conn *conn;

	LIST_FOREACH(conn, &worker->all, all)
	{
		bool counts = is_fragile(conn, now_ms);
		all += counts;
		on_service += counts && conn->request.on_service;
	}
	worker->fragile = all;
	worker->fragile_service = on_service;
}
