/* node/manage/api/server/api_body.h: the body of a request while it arrives and is parsed, within a budget that
 * all requests of a node share.
 *
 * A body that is not wanted, is too long or does not fit is read to its end and discarded, so that
 * the client receives the refusal instead of a reset. A body belongs to one thread at a time.
 */
#ifndef NODE_MANAGE_API_API_BODY_H
#define NODE_MANAGE_API_API_BODY_H

#include <stdatomic.h>
#include <stddef.h>

#define API_BODY_MAX   ((size_t)1 << 20)
#define API_BODIES_MAX ((size_t)64 << 20) /* bytes of all bodies, and of what is parsed from them */

enum api_body_state { API_BODY_IGNORED, API_BODY_KEPT, API_BODY_TOO_LONG, API_BODY_NO_ROOM };

/* All zeros: a body that is ignored. */
struct api_body {
	enum api_body_state state;
	char *data;
	size_t bytes, capacity;
	atomic_size_t *total_bytes; /* charged by all bodies; borrowed */
	size_t charged_bytes;       /* by this one */
};

/* A body that is kept. */
void api_body_init(struct api_body *body, atomic_size_t *total_bytes);
void api_body_append(struct api_body *body, const char *data, size_t bytes);
/* The body is complete: charge for parsing it. The state may become API_BODY_NO_ROOM. */
void api_body_end(struct api_body *body);
/* Frees the data and returns the charge; the state stays. */
void api_body_fini(struct api_body *body);

#endif
