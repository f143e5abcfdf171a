/* node/manage/api/route/api_build.h: the request that a route stands for, from the parts of an HTTP request: the
 * name in the path, parameters, the JSON in the body. Pure.
 */
#ifndef NODE_MANAGE_API_API_BUILD_H
#define NODE_MANAGE_API_API_BUILD_H

#include "node/manage/api/route/api_answer.h"
#include "node/manage/api/route/api_route.h"

#include <jansson.h>

/* A request that asks for what a route asks, empty but for that and the route's fixed fields; heap.
 * ret_inner: the message that its parameters, its name and its body go to. */
Pxe__AdminRequest *api_build_request(const struct api_route *route, ProtobufCMessage **ret_inner);
/* Objects of a kind by name. */
Pxe__AdminRequest *api_build_list(Pxe__ObjectKind kind, const char *name);

/* Set a field by text, as a parameter or path gives it. False: told in answer. now_ms: `since` is so
 * long before. */
bool api_build_param(ProtobufCMessage *message, const char *name, const char *text, uint64_t now_ms,
	struct api_answer *answer);

/* Put the object, which becomes the request's. */
Pxe__AdminRequest *api_build_put(ProtobufCMessage *object, Pxe__Precondition precondition,
	uint64_t if_revision, const char *auto_subnet);
/* Judge an object by itself, as the nodes will: what is wrong is told all at once, by field. */
bool api_build_judge(const ProtobufCMessage *object, struct api_answer *answer);
/* Reads the JSON object `body` into the message. If that fails, the answer names the member. */
bool api_build_body(ProtobufCMessage *message, json_t *body, struct api_answer *answer);

#endif
