/* proto/wire/service/http1.h: a request of HTTP/1.x (RFC 9112): its head, and a body that comes in chunks.
 * Pure.
 *
 * Taken as boot programs send it: lines may end in LF alone, Host may be missing, and a target may
 * have spaces, which GRUB does not encode.
 */
#ifndef PROTO_WIRE_HTTP1_H
#define PROTO_WIRE_HTTP1_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HTTP1_HEADERS_MAX 64

struct http1_header {
	const char *name, *value;
};

struct http1_head {
	const char *method, *target;
	bool is_1_0;
	bool stays;            /* the connection, when the answer was sent */
	bool expects_continue; /* the body comes when it is asked for */
	bool is_chunked;       /* the body, of a length that is not known yet */
	uint64_t body_bytes;
	struct http1_header header[HTTP1_HEADERS_MAX];
	size_t header_count;
};

enum http1_result {
	HTTP1_OK,
	HTTP1_MORE, /* not all of it is there */
	HTTP1_BAD,
	HTTP1_MANY,    /* more headers than HTTP1_HEADERS_MAX */
	HTTP1_VERSION, /* not HTTP/1.x */
};

/* The bytes of the first head, with the empty line that ends it; 0: not all of it is there. The
 * first `seen` bytes were looked at before. */
size_t http1_head_bytes(const char *data, size_t bytes, size_t seen);
/* A whole head. Cuts `data` into strings, to which ret_head refers. */
enum http1_result http1_head_parse(char *data, size_t bytes, struct http1_head *ret_head);
/* The first header of this name; NULL: none. */
const char *http1_header(const struct http1_head *head, const char *name);

/* Where a body in chunks goes on; zeroed: at its beginning. */
struct http1_chunks {
	unsigned state;
	uint64_t left; /* of the chunk */
	unsigned digits;
};

/* The next part of the body: *ret_part, of *ret_part_bytes, may be empty. OK: the body is over; MORE:
 * call it again with what follows *ret_used; BAD. */
enum http1_result http1_chunks_next(struct http1_chunks *chunks, const char *data, size_t bytes,
	size_t *ret_used, const char **ret_part, size_t *ret_part_bytes);

#endif
