/* ctl/client/client_impl.h: what the files of the client share. */
#ifndef CTL_CLIENT_CLIENT_IMPL_H
#define CTL_CLIENT_CLIENT_IMPL_H

#include "ctl/client/client.h"
#include "ctl/client/endpoints.h"
#include "ctl/client/review_print.h"

#define CLIENT_TEXT_BYTES 1600

struct client {
	void *zmq;
	struct endpoints endpoints;
	struct link links[ENDPOINTS_MAX]; /* parallel to endpoints.list */
	bool dialled[ENDPOINTS_MAX];
	int current; /* the link that answered last; -1 none */
	uint64_t sequence, members_revision;
	bool members_known;
	bool is_level_checked;        /* a node has replied whose state is not too old */
	char text[CLIENT_TEXT_BYTES]; /* why the last request failed */
	Pxe__Refusal *refusal;        /* the same as data, if a node has refused it; or NULL */
	ProtobufCMessage **kept;      /* the replies and lists that callers have received */
	size_t kept_count;
	struct review_memory review;
};

/* ---- client_failover.c */

enum client_purpose {
	CLIENT_READS,
	CLIENT_READS_OLD_STATE, /* the feature level does not matter */
	CLIENT_CHANGES,         /* without a reply, the outcome is unknown */
};

/* Send a packed request with the sequence number client->sequence to one node after another until
 * one responds. Returns the exit code; the error is in client->text. */
int client_failover_run(struct ctl *ctl, const struct client_call *call, const uint8_t *data,
	size_t bytes, enum client_purpose purpose);
void client_failover_close_links(struct client *client, bool only_failed);

/* ---- client_list.c */

/* As client_try_objects(), with ListQuery.select. *ret_selected may also be set after a refusal. */
int client_try_select(struct ctl *ctl, Pxe__ListQuery query, const Pxe__ObjectList **ret_list,
	const Pxe__Selected **ret_selected);

/* ---- client.c */

/* The open client takes ownership of an unpacked message. */
void client_keep(struct ctl *ctl, ProtobufCMessage *message);

#endif
