#include "node/files/http/http_reply.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "store/blob/blob_watch.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define HEAD_BYTES       192         /* without the answer's own headers */
#define SMALL_BYTES      (96u << 10) /* below this one read and one send beat sendfile */
#define PIECE_BYTES      (2u << 20)  /* of one sendfile */
#define PAGE_BYTES       4096u
#define TURN_BYTES       (16u << 20) /* then it is somebody else's turn */
#define TLS_TURN_BATCHES 16          /* the same with encryption, which takes longer */

/* ---- making one */

static const char *reason_of(unsigned status)
{
	switch (status) {
	case 200: return "OK";
	case 206: return "Partial Content";
	case 302: return "Found";
	case 304: return "Not Modified";
	case 400: return "Bad Request";
	case 404: return "Not Found";
	case 405: return "Method Not Allowed";
	case 408: return "Request Timeout";
	case 409: return "Conflict";
	case 412: return "Precondition Failed";
	case 413: return "Content Too Large";
	case 416: return "Range Not Satisfiable";
	case 417: return "Expectation Failed";
	case 421: return "Misdirected Request";
	case 429: return "Too Many Requests";
	case 431: return "Request Header Fields Too Large";
	case 500: return "Internal Server Error";
	case 503: return "Service Unavailable";
	case 505: return "HTTP Version Not Supported";
	default: return "Unknown";
	}
}

/* The thread's own text, which changes once a second. */
static const char *date_now(void)
{
	static _Thread_local char text[40];
	static _Thread_local time_t written;
	time_t now = time(NULL);
	struct tm utc;

	if (now != written)
		strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S GMT", gmtime_r(&now, &utc));
	written = now;
	return text;
}

static void add_number(struct strbuf *text, uint64_t number)
{
	char digits[20];
	size_t first = sizeof digits;

	do
		digits[--first] = (char)('0' + number % 10);
	while ((number /= 10) > 0);
	strbuf_add_bytes(text, digits + first, sizeof digits - first);
}

/* The head, in a buffer with room for a body behind it. snprintf() would take a fifth of the
 * instructions of a small request. */
static void begin(
	struct http_reply *reply, const struct http_reply_head *head, size_t further_bytes)
{
	const char *lines = head->lines != NULL ? head->lines : "";
	const size_t room = HEAD_BYTES + strlen(lines);

	assert(reply->text == NULL && reply->body == HTTP_BODY_NONE);
	reply->text = mem_alloc(room + further_bytes);
	struct strbuf text = strbuf_over(reply->text, room);

	strbuf_add(&text, "HTTP/1.1 ");
	add_number(&text, head->status);
	strbuf_add_char(&text, ' ');
	strbuf_add(&text, reason_of(head->status));
	strbuf_add(&text, "\r\nDate: ");
	strbuf_add(&text, date_now());
	strbuf_add(&text, head->closes  ? "\r\nConnection: close\r\n"
			  : head->keeps ? "\r\nConnection: Keep-Alive\r\n"
					: "\r\n");
	if (head->has_length) {
		strbuf_add(&text, "Content-Length: ");
		add_number(&text, head->length);
		strbuf_add(&text, "\r\n");
	}
	strbuf_add(&text, lines);
	strbuf_add(&text, "\r\n");
	assert(!text.overflowed);
	reply->text_bytes = text.bytes;
}

void http_reply_text(struct http_reply *reply, const struct http_reply_head *head, const char *text,
	size_t bytes)
{
	begin(reply, head, bytes);
	memcpy(reply->text + reply->text_bytes, text, bytes);
	reply->text_bytes += bytes;
}

bool http_reply_file(struct http_reply *reply, const struct http_reply_head *head, int fd,
	const struct content_verifier *verifier, uint64_t offset, uint64_t length)
{
	ssize_t got;

	/* While an error status can still be sent. */
	if (!content_verify(verifier, fd, offset, length < SMALL_BYTES ? length : SMALL_BYTES)) {
		close(fd);
		return false;
	}
	if (length > SMALL_BYTES) {
		begin(reply, head, 0);
		reply->body = HTTP_BODY_FILE;
		reply->fd = fd;
		reply->verifier = content_verifier_share(verifier);
		reply->at = offset;
		reply->end = offset + length;
		return true;
	}
	begin(reply, head, length);
	got = blob_pread(fd, reply->text + reply->text_bytes, length, (off_t)offset);
	close(fd);
	if (got < 0 || (uint64_t)got != length) {
		http_reply_fini(reply);
		return false;
	}
	reply->text_bytes += length;
	return true;
}

void http_reply_held(struct http_reply *reply, const struct http_reply_head *head,
	struct content_bytes *held, uint64_t offset, uint64_t length)
{
	assert(offset + length <= held->bytes);
	begin(reply, head, 0);
	reply->body = HTTP_BODY_HELD;
	reply->held = content_bytes_share(held);
	reply->at = offset;
	reply->end = offset + length;
}

void http_reply_relay(struct http_reply *reply, const struct http_reply_head *head,
	struct relay *relay, uint64_t offset, uint64_t length)
{
	begin(reply, head, 0);
	reply->body = HTTP_BODY_RELAY;
	reply->relay = relay_share(relay);
	reply->fd = -1;
	reply->at = offset;
	reply->end = offset + length;
}

void http_reply_fini(struct http_reply *reply)
{
	if (reply->body == HTTP_BODY_FILE)
		close(reply->fd);
	if (reply->body == HTTP_BODY_RELAY)
		relay_close(reply->relay);
	content_verifier_close(&reply->verifier);
	content_bytes_free(reply->held);
	if (reply->is_secret)
		explicit_bzero(reply->text, reply->text_bytes);
	free(reply->text);
	*reply = (struct http_reply){.text = NULL};
}

/* ---- sending it */

/* Of an error of the socket. */
static enum http_sent why(int err)
{
	return err == EAGAIN ? HTTP_SENT_FULL : HTTP_SENT_BROKEN;
}

/* The head and the bytes that are held, at once. */
static enum http_sent send_held(struct http_reply *reply, int socket)
{
	while (reply->text_sent < reply->text_bytes || reply->at < reply->end) {
		struct iovec parts[] = {
			{reply->text + reply->text_sent, reply->text_bytes - reply->text_sent},
			{reply->held->data + reply->at, reply->end - reply->at}};
		const struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
		ssize_t sent = sendmsg(socket, &message, MSG_NOSIGNAL);
		size_t of_text;
		if (sent < 0 && errno != EINTR)
			return why(errno);
		sent = sent > 0 ? sent : 0;
		of_text = (size_t)sent < parts[0].iov_len ? (size_t)sent : parts[0].iov_len;
		reply->text_sent += of_text;
		reply->at += (size_t)sent - of_text;
	}
	return HTTP_SENT_ALL;
}

static enum http_sent send_text(struct http_reply *reply, int socket)
{
	int more = reply->body != HTTP_BODY_NONE ? MSG_MORE : 0;

	while (reply->text_sent < reply->text_bytes) {
		ssize_t sent = send(socket, reply->text + reply->text_sent,
			reply->text_bytes - reply->text_sent, MSG_NOSIGNAL | more);
		if (sent < 0 && errno != EINTR)
			return why(errno);
		reply->text_sent += sent > 0 ? (size_t)sent : 0;
	}
	return HTTP_SENT_ALL;
}

/* Up to where the file may be sent now. */
static enum http_sent find_ready(struct http_reply *reply, uint64_t *ret_ready)
{
	*ret_ready = reply->end;
	if (reply->body == HTTP_BODY_FILE)
		return HTTP_SENT_ALL;
	if (relay_ready(reply->relay, ret_ready) < 0)
		return HTTP_SENT_BROKEN;
	if (*ret_ready > reply->end)
		*ret_ready = reply->end;
	reply->fd = relay_fd(reply->relay);
	return reply->fd < 0 || *ret_ready <= reply->at ? HTTP_SENT_WAITS : HTTP_SENT_ALL;
}

static enum http_sent send_file(struct http_reply *reply, int socket)
{
	uint64_t turn_end = reply->at + TURN_BYTES, ready = 0;

	while (reply->at < reply->end) {
		off_t at = (off_t)reply->at;
		/* Whole pages: halves of them fill packets with more parts. */
		size_t piece = PIECE_BYTES - reply->at % PAGE_BYTES;
		enum http_sent result = find_ready(reply, &ready);
		uint64_t bytes = ready - reply->at;
		ssize_t sent;
		if (result != HTTP_SENT_ALL)
			return result;
		if (reply->at >= turn_end)
			return HTTP_SENT_PART;
		bytes = content_verify_some(
			&reply->verifier, reply->fd, reply->at, bytes < piece ? bytes : piece);
		if (bytes == 0)
			return HTTP_SENT_UNREAD;
		sent = blob_sendfile(socket, reply->fd, &at, bytes);
		if (sent == 0 || (sent < 0 && (errno == EIO || errno == EINVAL)))
			return HTTP_SENT_UNREAD;
		if (sent < 0 && errno != EINTR)
			return why(errno);
		reply->at += sent > 0 ? (uint64_t)sent : 0;
	}
	return HTTP_SENT_ALL;
}

/* Between the pieces of a large body no packet leaves that is not full. */
static void cork(int socket, int on)
{
	(void)setsockopt(socket, IPPROTO_TCP, TCP_CORK, &on, sizeof on);
}

bool http_reply_is_long(const struct http_reply *reply)
{
	return reply->body == HTTP_BODY_FILE || reply->body == HTTP_BODY_RELAY;
}

enum http_sent http_reply_send(struct http_reply *reply, int socket)
{
	enum http_sent result;

	if (reply->body == HTTP_BODY_HELD)
		return send_held(reply, socket);
	if (reply->text_sent == 0 && reply->body != HTTP_BODY_NONE)
		cork(socket, 1);
	result = send_text(reply, socket);
	if (result != HTTP_SENT_ALL || reply->body == HTTP_BODY_NONE)
		return result;
	result = send_file(reply, socket);
	if (result == HTTP_SENT_ALL || result == HTTP_SENT_WAITS)
		cork(socket, 0);
	return result;
}

/* ---- sending it by TLS */

/* Here and below, HTTP_SENT_PART means that the session has one more batch to send. */
static enum http_sent encrypt_memory(
	struct http_tls *tls, const void *data, uint64_t *at, uint64_t end)
{
	size_t bytes = end - *at < HTTP_TLS_BATCH_BYTES ? end - *at : HTTP_TLS_BATCH_BYTES;

	if (!http_tls_write(tls, (const uint8_t *)data + *at, bytes))
		return HTTP_SENT_BROKEN;
	*at += bytes;
	return HTTP_SENT_PART;
}

static enum http_sent encrypt_file(struct http_reply *reply, struct http_tls *tls)
{
	uint8_t batch[HTTP_TLS_BATCH_BYTES];
	uint64_t ready = 0, at = 0;
	enum http_sent result = find_ready(reply, &ready);
	uint64_t bytes = ready - reply->at;
	ssize_t got;

	if (result != HTTP_SENT_ALL)
		return result;
	bytes = content_verify_some(&reply->verifier, reply->fd, reply->at,
		bytes < sizeof batch ? bytes : sizeof batch);
	got = bytes > 0 ? blob_pread(reply->fd, batch, bytes, (off_t)reply->at) : 0;
	if (got <= 0)
		return HTTP_SENT_UNREAD;
	reply->at += (uint64_t)got;
	return encrypt_memory(tls, batch, &at, (uint64_t)got);
}

/* The head shares a batch with the beginning of the body. */
static enum http_sent encrypt_next(struct http_reply *reply, struct http_tls *tls)
{
	enum http_sent result = HTTP_SENT_ALL;
	uint64_t text_sent = reply->text_sent;

	if (text_sent < reply->text_bytes) {
		result = encrypt_memory(tls, reply->text, &text_sent, reply->text_bytes);
		reply->text_sent = text_sent;
	}
	if (text_sent < reply->text_bytes || reply->at == reply->end)
		return result;
	if (reply->body == HTTP_BODY_HELD)
		return encrypt_memory(tls, reply->held->data, &reply->at, reply->end);
	return encrypt_file(reply, tls);
}

enum http_sent http_reply_send_tls(struct http_reply *reply, struct http_tls *tls, bool is_last)
{
	enum http_sent result = HTTP_SENT_PART;
	int err = http_tls_flush(tls);

	for (unsigned i = 0; i < TLS_TURN_BATCHES && err == 0 && result == HTTP_SENT_PART; i++) {
		result = encrypt_next(reply, tls);
		if (result == HTTP_SENT_BROKEN || result == HTTP_SENT_UNREAD)
			return result;
		if (result == HTTP_SENT_ALL && is_last)
			http_tls_write_end(tls);
		err = http_tls_flush(tls);
	}
	if (err != 0)
		return why(-err);
	if (result == HTTP_SENT_ALL)
		http_tls_trim(tls);
	return result;
}
