/* node/manage/api/route/api_input.h: checks of the query and the body of a request to the HTTP API. Pure.
 *
 * A change is refused if it has a parameter or a body member that its path does not take: ignoring
 * "dry_run" would do the opposite of what the client wanted.
 */
#ifndef NODE_MANAGE_API_API_INPUT_H
#define NODE_MANAGE_API_API_INPUT_H

#include "node/manage/api/route/api_answer.h"
#include "node/manage/api/route/api_route.h"

#include <jansson.h>

#define API_VALUES_MAX 16384 /* JSON values in a body; the largest valid objects have about 1000 */

/* An upper bound of the heap that a body needs from parsing until its request ends, in bytes. It
 * does not include the body itself. */
size_t api_input_cost(const char *body, size_t body_bytes);

/* The parameters of "a=1&b=x%20y" as an object of strings. Those that are fields of the route's
 * request are checked later, by api_build_param(). NULL: refused, and `answer` says why. */
json_t *api_input_params(
	const struct api_route *route, const char *query, struct api_answer *answer);

/* *ret_body is NULL for a route that takes no body. False: refused, and `answer` says why. */
bool api_input_body(const struct api_route *route, const char *body, size_t body_bytes,
	json_t **ret_body, struct api_answer *answer);

/* Removes the parameter "force" or "yes", and returns its value. */
bool api_input_take_flag(json_t *params, const char *name);

/* Rewrites the command-line forms in the JSON of an object into those of replies. Other values stay
 * as they are, valid or not. Returns false with the error in `answer`. */
bool api_plain_rewrite(
	json_t *object, const ProtobufCMessageDescriptor *type, struct api_answer *answer);

#endif
