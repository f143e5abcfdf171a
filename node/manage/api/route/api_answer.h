/* node/manage/api/route/api_answer.h: what a client of the HTTP API gets: status, JSON, headers. Pure.
 *
 * The JSON is that of `pxectl -o json`. A refusal is {"error": TEXT, "code": N}: the text that
 * pxectl shows, which says what to do, and its exit code; one table makes HTTP's status of that.
 * A refusal by the node also has the members of refusal_json().
 */
#ifndef NODE_MANAGE_API_API_ANSWER_H
#define NODE_MANAGE_API_API_ANSWER_H

#include "node/manage/api/route/api_reply.h"
#include "node/manage/api/route/api_route.h"
#include "proto/diag/diag.h"
#include "proto/rule/field/rule.h"

#include <jansson.h>
#include <stdint.h>

#define API_ETAG_BYTES  24 /* "16 digits", quotes and NUL */
#define API_ALLOW_BYTES 48

struct api_answer {
	unsigned status;                                   /* of HTTP */
	char *body;                                        /* heap, JSON; NULL: none */
	char etag[API_ETAG_BYTES], allow[API_ALLOW_BYTES]; /* "": no such header */
	unsigned retry_after_s;                            /* 0: likewise */
};

void api_answer_fini(struct api_answer *answer);

/* A refusal; in place of what the answer held. Returns false, for callers that fail. */
bool api_answer_refuse(struct api_answer *answer, Pxe__AdminStatus status, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The same with a specific diagnostic code. */
bool api_answer_refuse_as(struct api_answer *answer, Pxe__AdminStatus status,
	struct diag_advice advice, const char *format, ...) __attribute__((format(printf, 4, 5)));
/* A refusal with a list of api_flaws_add(). */
void api_answer_flaws(struct api_answer *answer, json_t *flaws);
/* Adds "field" to a refusal, unless it is "". Returns false, as api_answer_refuse() does. */
bool api_answer_name_field(struct api_answer *answer, const char *field);
/* As the node said it. */
void api_answer_refused(struct api_answer *answer, const struct api_part *part);

/* All that the node told, as the route gives it. For lists, see api_list.h. */
void api_answer_read(struct api_answer *answer, const struct api_route *route,
	const struct api_replies *replies);
/* Adds "ip" and "more_ip" to the body, if the replies list exactly one host and it has a reservation. */
void api_answer_add_host_ip(struct api_answer *answer, const struct api_replies *replies);
/* One object, with its ETag. */
void api_answer_object(struct api_answer *answer, const ProtobufCMessage *object);
/* Of the object as it is: the same on every node. */
void api_etag(const ProtobufCMessage *object, char ret_etag[API_ETAG_BYTES]);
/* Is it among those of an If-Match or If-None-Match? "*" means any. */
bool api_etag_fits(const char *header, const char *etag);

#define API_FLAWS_MAX 100

/* Appends an invalid field to the array `flaws`, unless it is full. */
void api_flaws_add(json_t *flaws, const char *field, size_t index, const char *text);

#endif
