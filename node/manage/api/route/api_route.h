/* node/manage/api/route/api_route.h: the paths of the HTTP API, one table. Pure.
 *
 * A row says which request of pxectl (proto/msg/admin.proto) a method and a path stand for; the
 * same handler answers both (node/manage/admin). Paths stand below /api/v1. The OpenAPI description is
 * made of the same rows (api_spec.h).
 */
#ifndef NODE_MANAGE_API_API_ROUTE_H
#define NODE_MANAGE_API_API_ROUTE_H

#include "node/manage/admin/server/admin_right.h"
#include "node/manage/task/task_kind.h"
#include "proto/rule/kind.h"

#include <stdbool.h>
#include <stddef.h>

#define API_ROOT       "/api/v1"
#define API_NAME_BYTES 256 /* of what stands for {name} in a path, decoded */

enum api_what {
	API_READ,    /* one question, and its answer */
	API_HEALTH,  /* the verdict on the status */
	API_LIST,    /* objects of a kind */
	API_SHOW,    /* one of them */
	API_CREATE,  /* ... and it must not exist yet */
	API_REPLACE, /* ... and nothing of the old one stays */
	API_MODIFY,  /* ... the given fields */
	API_REMOVE,
	API_COMMAND,  /* another change */
	API_RELEASE,  /* of the lease as it is now */
	API_EXPLAIN,  /* of a host, by the card that booted last */
	API_RESOLVED, /* hosts with what their scopes give them (api_hosts.h) */
	API_TARGETS,  /* the same hosts for Prometheus */
	API_INVENTORY,
	API_PARSE,  /* converts an object from the form view, and stores nothing */
	API_EVENTS, /* a stream */
	API_SPEC,
	API_SELF,  /* whose token it is */
	API_LOCAL, /* served by the API's own threads (api_local.h) */
};

enum api_local_op {
	API_LOCAL_NONE,
	API_FIELDS,
	API_ACTIVITY,
	API_IMAGE_FILES,
	API_UPLOAD_CREATE,
	API_UPLOAD_LIST,
	API_UPLOAD_SHOW,
	API_UPLOAD_WRITE,
	API_UPLOAD_REMOVE,
	API_TASK_START,
	API_TASK_LIST,
	API_TASK_SHOW,
	API_TASK_REMOVE,
};

struct api_route {
	const char *method, *path; /* "/hosts/{name}" */
	enum api_what what;
	Pxe__AdminRequest__BodyCase asks;
	Pxe__Command__OpCase op; /* of a change */
	Pxe__ObjectKind kind;
	const char *field; /* of the request, that the {name} is; NULL: the object's name */
	const char *fixed; /* other fields, as JSON */
	const char *part;  /* of the answer, that is given; NULL: all */
	const char *help;
	enum api_local_op local;
	const struct task_kind *task; /* of API_TASK_START */
};

/* All routes, including those that follow from the kind table; ends with one whose method is NULL. */
const struct api_route *api_routes(void);

enum api_match { API_MATCH_OK, API_MATCH_NO_PATH, API_MATCH_NO_METHOD };
/* `path` as it came; a query behind it is ignored. HEAD is GET. ret_name gets what stands for {name},
 * decoded. */
enum api_match api_route_find(const char *method, const char *path,
	const struct api_route **ret_route, char ret_name[API_NAME_BYTES]);
/* The methods of a path: "GET, PUT". */
void api_route_methods(const char *path, char *ret_text, size_t text_bytes);

bool api_route_is_change(const struct api_route *route);
/* The HTTP status of its success. */
unsigned api_route_status(const struct api_route *route);
/* Whether it accepts view=form (api_form.h). */
bool api_route_has_form(const struct api_route *route);
/* Whether its body is a JSON object. */
bool api_route_takes_body(const struct api_route *route);
/* Whether it accepts the parameter yes, which confirms the harms of its change. */
bool api_route_takes_yes(const struct api_route *route);
/* Does it resume a rollout? */
bool api_route_resumes(const struct api_route *route);
/* The members of the body of a route that is API_LOCAL; NULL if it has no JSON body. */
const struct task_member *api_route_members(const struct api_route *route);
/* What admin_right_of() will say of the route's request, known before its body is read. */
enum admin_right api_route_right(const struct api_route *route);

#endif
