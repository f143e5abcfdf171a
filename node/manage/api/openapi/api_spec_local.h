/* node/manage/api/openapi/api_spec_local.h: the OpenAPI schemas of the routes that are API_LOCAL. Pure. */
#ifndef NODE_MANAGE_API_API_SPEC_LOCAL_H
#define NODE_MANAGE_API_API_SPEC_LOCAL_H

#include "node/manage/api/route/api_route.h"

/* NULL if the route takes no body. */
json_t *api_spec_local_body(const struct api_route *route);
json_t *api_spec_local_response(const struct api_route *route);

#endif
