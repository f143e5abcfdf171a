/* node/outbound/power/redfish_reply.h: one HTTP response of a Redfish controller, decoded. Pure but for the
 * heap.
 *
 * Nothing in a response is trusted. Texts are for people, and links yield only paths, which are
 * requested from the same controller.
 */
#ifndef NODE_OUTBOUND_POWER_REDFISH_REPLY_H
#define NODE_OUTBOUND_POWER_REDFISH_REPLY_H

#include "proto/rule/machine/bmc.h"

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#define REDFISH_PATH_BYTES 256
#define REDFISH_TEXT_BYTES 320

/* As it came. Texts are borrowed; an absent header is NULL. */
struct redfish_answer {
	const char *error; /* NULL, or why there is no response */
	bool is_unsent;    /* with an error: the request cannot have reached the controller */
	unsigned status;
	const char *body;
	size_t body_bytes;
	const char *token, *location, *etag, *retry_after;
};

/* What a response says about a request that changes something. */
enum redfish_verdict {
	REDFISH_ACCEPTED,
	REDFISH_REFUSED,  /* nothing was done */
	REDFISH_DOUBTFUL, /* no response, an internal error, or a 2xx with an error message */
};

struct redfish_reply {
	const struct redfish_answer *answer;
	unsigned status; /* 0: no response, or the end of a task */
	json_t *body;    /* NULL: not JSON */
	enum redfish_verdict verdict;
	char message[REDFISH_TEXT_BYTES - 60]; /* the controller's own error messages; "": none */
	char ids[REDFISH_TEXT_BYTES];          /* their MessageIds */
	char problem[REDFISH_TEXT_BYTES];      /* "refused (400): MESSAGE" */
};

/* `answer` must outlive the reply. A message that contains `password` is withheld. */
void redfish_reply_init(
	struct redfish_reply *reply, const struct redfish_answer *answer, const char *password);
void redfish_reply_fini(struct redfish_reply *reply);

/* Does a MessageId contain this text? */
bool redfish_reply_has_id(const struct redfish_reply *reply, const char *part);
/* Was it refused for a missing or unaccepted If-Match header? */
bool redfish_reply_needs_etag(const struct redfish_reply *reply);
/* Does the controller ask for another try later? */
bool redfish_reply_is_busy(const struct redfish_reply *reply);
/* Was it refused because of the system's present state? */
bool redfish_reply_is_conflict(const struct redfish_reply *reply);
/* Retry-After within 1 to 10 s, or `default_ms`. */
unsigned redfish_reply_delay_ms(const struct redfish_reply *reply, unsigned default_ms);

/* A string property; "" if it is absent or of another type. Borrowed. */
const char *redfish_reply_string(const json_t *object, const char *name);
/* The path of a link. False, with ret_path untouched, if `link` is NULL, malformed, or a URL of
 * another server than `bmc`. With `bmc` NULL, the server in a URL is ignored. */
bool redfish_reply_path(const char *link, const struct bmc *bmc, char ret_path[REDFISH_PATH_BYTES]);
/* The same for the "@odata.id" of a resource. */
bool redfish_reply_link(
	const json_t *resource, const struct bmc *bmc, char ret_path[REDFISH_PATH_BYTES]);

#endif
