#include "node/manage/api/server/api_body.h"

#include "node/manage/api/route/api_input.h"

#include <sodium.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define BODY_FIRST 4096

void api_body_init(struct api_body *body, atomic_size_t *total_bytes)
{
	*body = (struct api_body){.state = API_BODY_KEPT, .total_bytes = total_bytes};
}

void api_body_fini(struct api_body *body)
{
	if (body->charged_bytes > 0)
		atomic_fetch_sub(body->total_bytes, body->charged_bytes);
	if (body->data != NULL)
		sodium_memzero(body->data, body->bytes); /* it may contain a secret */
	free(body->data);
	*body = (struct api_body){.state = body->state};
}

static void discard(struct api_body *body, enum api_body_state state)
{
	api_body_fini(body);
	body->state = state;
}

/* False: the budget is exceeded, and the body must be discarded. */
static bool charge(struct api_body *body, size_t bytes)
{
	body->charged_bytes += bytes;
	return atomic_fetch_add(body->total_bytes, bytes) + bytes <= API_BODIES_MAX;
}

static bool grow(struct api_body *body, size_t needed)
{
	size_t capacity = needed + needed / 2 + BODY_FIRST;
	char *more = charge(body, capacity - body->capacity) ? realloc(body->data, capacity) : NULL;

	if (more == NULL)
		return false;
	body->data = more;
	body->capacity = capacity;
	return true;
}

void api_body_append(struct api_body *body, const char *data, size_t bytes)
{
	size_t needed = body->bytes + bytes;

	if (body->state != API_BODY_KEPT)
		return;
	if (needed > API_BODY_MAX) {
		discard(body, API_BODY_TOO_LONG);
	} else if (needed > body->capacity && !grow(body, needed)) {
		discard(body, API_BODY_NO_ROOM);
	} else {
		memcpy(body->data + body->bytes, data, bytes);
		body->bytes = needed;
	}
}

void api_body_end(struct api_body *body)
{
	if (body->bytes > 0 && !charge(body, api_input_cost(body->data, body->bytes)))
		discard(body, API_BODY_NO_ROOM);
}
