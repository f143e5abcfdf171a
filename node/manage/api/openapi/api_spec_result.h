/* node/manage/api/openapi/api_spec_result.h: the schemas that no message describes, for openapi.json. Pure. */
#ifndef NODE_MANAGE_API_API_SPEC_RESULT_H
#define NODE_MANAGE_API_API_SPEC_RESULT_H

#include <jansson.h>

#include "node/manage/api/route/api_route.h"

/* That of a refusal. */
json_t *api_spec_error(void);
/* An entry of a change's `warning_details`, and one of the details of /health. */
json_t *api_spec_warning(void);
json_t *api_spec_finding(void);

/* For a route that is API_LOCAL. NULL if it takes no body. */
json_t *api_spec_local_body(const struct api_route *route);
json_t *api_spec_local_response(const struct api_route *route);

#endif
