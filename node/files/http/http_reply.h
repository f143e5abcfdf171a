/* node/files/http/http_reply.h: one answer on its way: its head, and a body from memory, a file, or a file
 * that still arrives from another node (a relay).
 *
 * Small bodies leave with their head in one write. Large ones leave by sendfile, as much at a time
 * as the socket takes. With TLS, each batch is read, encrypted, and written in one system call.
 */
#ifndef NODE_FILES_HTTP_HTTP_REPLY_H
#define NODE_FILES_HTTP_HTTP_REPLY_H

#include "node/files/content/cache/content_hot.h"
#include "node/files/content/content_verify.h"
#include "node/files/http/http_tls.h"
#include "node/files/images/relay/relay.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Beginning with HTTP_REPLY_NONE: all zero. */
struct http_reply {
	bool is_secret; /* `text` is wiped at the end */
	char *text;     /* the head, and a small body; heap */
	size_t text_bytes, text_sent;
	enum { HTTP_BODY_NONE, HTTP_BODY_HELD, HTTP_BODY_FILE, HTTP_BODY_RELAY } body;
	int fd;                           /* FILE: its own; RELAY: the relay's */
	struct content_verifier verifier; /* FILE: its share */
	struct relay *relay;              /* its share */
	struct content_bytes *held;       /* its share */
	uint64_t at, end;                 /* in the file */
};

/* What the head says. */
struct http_reply_head {
	unsigned status;
	bool closes, keeps; /* "Connection" is told */
	bool has_length;
	uint64_t length;
	const char *lines; /* further headers, each ending in CR LF */
};

/* A body of `text`, which is copied. */
void http_reply_text(struct http_reply *reply, const struct http_reply_head *head, const char *text,
	size_t bytes);
/* A part of a file, whose descriptor is the reply's from here on. False: it cannot be read, and
 * there is no reply. */
bool http_reply_file(struct http_reply *reply, const struct http_reply_head *head, int fd,
	const struct content_verifier *verifier, uint64_t offset, uint64_t length);
/* The same of a small file in memory, of which it takes a share. */
void http_reply_held(struct http_reply *reply, const struct http_reply_head *head,
	struct content_bytes *held, uint64_t offset, uint64_t length);
/* The same of a relay, of which it takes a share. */
void http_reply_relay(struct http_reply *reply, const struct http_reply_head *head,
	struct relay *relay, uint64_t offset, uint64_t length);

enum http_sent {
	HTTP_SENT_ALL,
	HTTP_SENT_PART,   /* the socket takes more, but others wait, too */
	HTTP_SENT_FULL,   /* the socket takes no more now */
	HTTP_SENT_WAITS,  /* for bytes of the relay behind reply->at */
	HTTP_SENT_BROKEN, /* the client is gone, or the relay has failed */
	HTTP_SENT_UNREAD, /* the file is damaged, or its disk fails */
};

/* Is it sent by and by, so that a part of it may have arrived when it is broken off? */
bool http_reply_is_long(const struct http_reply *reply);
/* Go on sending. The socket does not block. */
enum http_sent http_reply_send(struct http_reply *reply, int socket);
/* The same through a TLS session. is_last: close_notify follows the reply. */
enum http_sent http_reply_send_tls(struct http_reply *reply, struct http_tls *tls, bool is_last);
/* Sent or broken off. */
void http_reply_fini(struct http_reply *reply);

#endif
