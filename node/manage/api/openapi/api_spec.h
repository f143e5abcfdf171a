/* node/manage/api/openapi/api_spec.h: the OpenAPI description of the HTTP API. Pure.
 *
 * Made of what the API itself goes by: the table of paths, the messages, the help of their fields
 * (proto/rule/field/field.h), the table of rights.
 */
#ifndef NODE_MANAGE_API_API_SPEC_H
#define NODE_MANAGE_API_API_SPEC_H

/* JSON, heap; NULL: no memory. */
char *api_spec(void);

#endif
