/* node/manage/task/task_kind.h: the pxectl commands that the API runs, and the members of their JSON bodies.
 *
 * Pure. This table is a security boundary: no member may become an option that names a file on the
 * node, or selects another identity or endpoint.
 */
#ifndef NODE_MANAGE_TASK_TASK_KIND_H
#define NODE_MANAGE_TASK_TASK_KIND_H

#include "node/manage/task/task_limits.h"

#include <jansson.h>
#include <stdbool.h>

#define TASK_KINDS       21
#define TASK_MEMBERS_MAX 19
#define TASK_LIST_MAX    4096

enum task_type {
	TASK_TEXT,
	TASK_NUMBER,
	TASK_FLAG,
	TASK_LIST,    /* of strings */
	TASK_MAP,     /* of strings, passed as NAME=VALUE */
	TASK_URL,     /* http or https */
	TASK_SOURCE,  /* such a URL, or the name of a system */
	TASK_SOURCES, /* a list of those */
	TASK_NAME,    /* of an object or a system, where pxectl would also accept a path */
	TASK_SETTING, /* a text, passed as the argument MEMBER=TEXT */
	TASK_IMAGE,   /* the id of an upload, passed as a file: URL */
	TASK_FILE,    /* the id of an upload, passed by its name */
	TASK_TABLE,   /* the same for CSV */
};

struct task_member {
	const char *name; /* NULL ends a list */
	enum task_type type;
	const char *option; /* NULL: an argument */
	const char *help;
	bool is_required;
};

struct task_kind {
	const char *name;
	const char *command; /* words with one space between them */
	const char *help;
	struct task_member members[TASK_MEMBERS_MAX];
	bool needs_admin;
	bool uses_disk;      /* it may write files of any size, and consumes its upload */
	bool outputs_secret; /* only the key that started it may read its output */
};

const struct task_kind *task_kind_at(size_t index);
/* Whether the task changes nothing, so that it may run any number of times. */
bool task_kind_only_reads(const struct task_kind *kind, const json_t *body);
/* Whether it needs --detach: a rollout must depend on neither the task nor its node. */
bool task_kind_starts_rollout(const json_t *body);
/* Checks the names and types of the body's members, and returns the name of the first that is wrong,
 * or NULL. Their values are for pxectl to check. */
const char *task_members_check(
	const struct task_member *members, json_t *body, char ret_error[TASK_ERROR_BYTES]);

#endif
