/* node/manage/api/route/api_reply.h: the node's replies to one request (AdminReply, as they were sent), read
 * without unpacking them: a list comes in many, of which only the bodies count. Pure.
 */
#ifndef NODE_MANAGE_API_API_REPLY_H
#define NODE_MANAGE_API_API_REPLY_H

#include "proto/msg/admin.pb-c.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* One of them; borrows from its bytes. */
struct api_part {
	Pxe__AdminStatus status;
	const uint8_t *message; /* a text, not ended; NULL: none */
	size_t message_bytes;
	const uint8_t *refusal; /* a packed Refusal; NULL: none */
	size_t refusal_bytes;
	bool more; /* another one follows */
	Pxe__AdminReply__BodyCase body_case;
	const uint8_t *body;
	size_t body_bytes;
};

/* False: malformed. */
bool api_part_read(const uint8_t *data, size_t bytes, struct api_part *ret_part);

/* All replies to a request, each behind its length. */
struct api_replies {
	uint8_t *data;
	size_t bytes, capacity;
};

/* False: no memory. */
bool api_replies_add(struct api_replies *replies, const void *data, size_t bytes);
void api_replies_fini(struct api_replies *replies);
/* The next one; *at begins as 0. False: no more, or malformed. */
bool api_replies_next(const struct api_replies *replies, size_t *at, struct api_part *ret_part);
/* The last one: what it all came to. False: there is none. */
bool api_replies_last(const struct api_replies *replies, struct api_part *ret_part);
/* Their bodies as one message of this type, of the heap: lists go on where the one before ended.
 * NULL: malformed, or no memory. */
ProtobufCMessage *api_replies_join(
	const struct api_replies *replies, const ProtobufCMessageDescriptor *type);

#endif
