/* node/files/request/common/request_context.h: what the requests to one node share. */
#ifndef NODE_FILES_REQUEST_COMMON_REQUEST_CONTEXT_H
#define NODE_FILES_REQUEST_COMMON_REQUEST_CONTEXT_H

#include "node/files/content/content.h"

struct admission;
struct events;
struct observed;
struct request_context;
struct steer;
struct vault;

struct request_context_config {
	struct content_source *content; /* borrowed */
	struct observed *observed;      /* borrowed; may be NULL */
	struct steer *steer;            /* borrowed; may be NULL */
	struct events *events;          /* for refusals; borrowed; may be NULL */
	struct vault *vault;            /* borrowed; may be NULL if there is no key for tickets */
	bool (*neighbour)(ipaddr ip,
		uint8_t ret_mac[6]); /* the MAC address of a sender on the link; may be NULL */
};

struct request_context *request_context_new(const struct request_context_config *config);
void request_context_free(struct request_context *context);
struct content_source *request_context_content(const struct request_context *context);
/* Valid until the context is freed. */
struct admission *request_context_admission(const struct request_context *context);

/* The loop reports, about once a second, whether this node has applied all that is committed. */
void request_context_set_current(struct request_context *context, bool is_current);

/* While the node's state may be wrong, it serves only files that are named by a hash or a version. */
void request_context_set_fenced(struct request_context *context, bool is_fenced);

/* The loop sets the key for tickets, BOOT_TICKET_KEY_BYTES; NULL: there is none. Any thread. */
void request_context_set_ticket_key(struct request_context *context, const uint8_t *key);
/* Returns false if there is none. The caller wipes the copy. */
bool request_context_get_ticket_key(struct request_context *context, uint8_t *ret_key);

#endif
