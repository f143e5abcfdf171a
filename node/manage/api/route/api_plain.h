/* node/manage/api/route/api_plain.h: values in a request body that are written as on the command line. Pure.
 *
 *   "probe": false       "dhcp": "proxy"       "lease_s": "1h"
 *   "cidr": "10.20.0.0/22"                     "range": "10.20.2.0-10.20.3.199"
 */
#ifndef NODE_MANAGE_API_API_PLAIN_H
#define NODE_MANAGE_API_API_PLAIN_H

#include "node/manage/api/route/api_answer.h"

#include <jansson.h>

/* Rewrites those values in the JSON of an object into the form that replies have. Other values stay
 * as they are, valid or not. Returns false with the error in `answer`. */
bool api_plain_rewrite(
	json_t *object, const ProtobufCMessageDescriptor *type, struct api_answer *answer);

#endif
