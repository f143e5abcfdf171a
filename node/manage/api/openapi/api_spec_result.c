#include "node/manage/api/openapi/api_spec_result.h"

#include "node/manage/api/route/api_route.h"
#include "proto/codec/report.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>

#define CODE_HELP "the stable diagnostic code, such as mac_in_use; later versions add more"

struct member {
	const char *name; /* NULL ends a list */
	const char *type; /* "array": of objects */
	const char *help;
	json_t *(*inner)(void); /* the schema of the object or its items; NULL: not described */
};

static json_t *object_of(const struct member *members)
{
	json_t *properties = json_object();

	for (const struct member *member = members; member->name != NULL; member++) {
		const bool is_array = member->type[0] == 'a';
		json_t *schema =
			member->inner != NULL
				? member->inner()
				: json_pack("{s:s}", "type", is_array ? "object" : member->type);

		if (is_array)
			schema = json_pack("{s:s, s:o}", "type", "array", "items", schema);
		json_object_set_new(schema, "description", json_string(member->help));
		json_object_set_new(properties, member->name, schema);
	}
	return json_pack("{s:s, s:o}", "type", "object", "properties", properties);
}

#define OBJECT_OF(...) object_of((const struct member[]){__VA_ARGS__, {0}})

static json_t *outcome(void)
{
	return json_pack("{s:s, s:[s,s,s,s,s,s]}", "type", "string", "enum", REPORT_DONE,
		REPORT_SKIPPED, REPORT_FAILED, REPORT_UNKNOWN, REPORT_NOT_STARTED, REPORT_RUNNING);
}

/* clang-format off */
static json_t *cause(void)
{
	return json_pack("{s:s, s:[s,s,s,s,s,s]}", "type", "string", "enum", "exists", "missing", "clash", "in_use", "locked", "busy");
}

static json_t *named_object(void)
{
	return OBJECT_OF(
		{"kind", "string", "such as host", NULL},
		{"name", "string", "empty if it is no particular one", NULL});
}

static json_t *flaw(void)
{
	return OBJECT_OF(
		{"field", "string", "the member of the request; empty for the whole object", NULL},
		{"index", "integer", "in a list", NULL},
		{"error", "string", "what is wrong with it", NULL});
}

static json_t *harm(void)
{
	return OBJECT_OF(
		{"code", "string", CODE_HELP, NULL},
		{"text", "string", "what the change would do", NULL},
		{"remedy", "string", "how to avoid that, in terms of pxectl", NULL},
		{"object", "object", "that it is about", named_object});
}

json_t *api_spec_error(void)
{
	return OBJECT_OF(
		{"error", "string", "the whole message", NULL},
		{"code", "integer", "pxectl's exit code", NULL},
		{"error_code", "string", CODE_HELP, NULL},
		{"text", "string", "the message without its remedy", NULL},
		{"remedy", "string", "what to do, in terms of pxectl", NULL},
		{"field", "string", "the member of the request that is at fault", NULL},
		{"cause", "string", "how the object stands in the way", cause},
		{"object", "object", "that it is about, or that the cause is about", named_object},
		{"harms", "array", "of confirmation_required: what the parameter yes would accept", harm},
		{"flaws", "array", "the invalid values", flaw});
}

json_t *api_spec_warning(void)
{
	return OBJECT_OF(
		{"code", "string", CODE_HELP, NULL},
		{"kind", "string", "its stable category, such as file_missing", NULL},
		{"object", "object", "that it is about, if that is known", named_object},
		{"field", "string", "the member that it concerns; empty for the whole object", NULL},
		{"index", "integer", "in a list", NULL},
		{"text", "string", "the problem", NULL},
		{"remedy", "string", "what to do; may be empty", NULL});
}

json_t *api_spec_finding(void)
{
	return OBJECT_OF(
		{"code", "string", CODE_HELP, NULL},
		{"object", "object", "that it is about, if there is one", named_object},
		{"text", "string", "the whole message", NULL},
		{"fact", "string", "the message without its remedy", NULL},
		{"remedy", "string", "what to do; may be empty", NULL});
}

static json_t *remark(void)
{
	return OBJECT_OF(
		{"code", "string", CODE_HELP, NULL},
		{"kind", "string", "a stable word for what it is about, or other", NULL},
		{"node_kind", "string", "of a node's warning: its kind in warning_details", NULL},
		{"text", "string", "for people; its wording may change", NULL},
		{"name", "string", "the host or other object that it is about", NULL},
		{"field", "string", "the member of the request, or the column of a table", NULL},
		{"remedy", "string", "what to do about it", NULL},
		{"fact", "string", "the text without its remedy, if it has one; empty if it is only advice", NULL},
		{"cause", "string", "of a refusal: how the object stands in the way", cause},
		{"object", "object", "that it is about, or that the cause is about", named_object},
		{"file", "string", "the uploaded file", NULL},
		{"line", "integer", "in that file, from 1", NULL},
		{"column", "integer", "the character in that line, from 1", NULL});
}

static json_t *progress(void)
{
	return OBJECT_OF(
		{"phase", "string", "such as download, hash or upload", NULL},
		{"done", "integer", "so far", NULL},
		{"total", "integer", "0 if it is not known", NULL},
		{"unit", "string", "bytes or items", NULL});
}

static json_t *confirmation(void)
{
	return OBJECT_OF(
		{"code", "string", CODE_HELP, NULL},
		{"text", "string", "what would happen", NULL},
		{"fact", "string", "the text without its remedy, if it has one", NULL});
}

static json_t *host_result(void)
{
	return OBJECT_OF(
		{"name", "string", "the host", NULL},
		{"outcome", "string", "running only while the task runs", outcome},
		{"text", "string", "what was done, or why it failed", NULL},
		{"code", "string", "of a failure: " CODE_HELP, NULL},
		{"fact", "string", "of a failure: the text without its remedy, if it has one", NULL},
		{"revision", "integer", "of the configuration after this change", NULL},
		{"cancelled", "string", "how far a cancelled one-time boot was", NULL},
		{"state", "string", "of its power: on or off", NULL});
}

static json_t *plan(void)
{
	return OBJECT_OF(
		{"revision", "integer", "that the plan is based on; pass it as if_revision", NULL},
		{"added", "integer", "objects", NULL},
		{"changed", "integer", "objects", NULL},
		{"removed", "integer", "objects", NULL},
		{"armed", "integer", "one-time boots that are armed", NULL},
		{"recorded", "integer", "once serials that are recorded without arming", NULL},
		{"erasing", "integer", "of those that are armed: the ones that erase a disk", NULL},
		{"not_armed", "integer", "once serials that arm nothing and have not run on their host", NULL},
		{"images", "integer", "images to push", NULL},
		{"total", "integer", "the number of changes", NULL},
		{"steps", "integer", "only if the plan needs several commits: their number", NULL},
		{"confirmed", "integer", "only with steps: the first so many changes are applied", NULL},
		{"applied", "boolean", "the cluster has confirmed all changes", NULL});
}

static json_t *field(void)
{
	return OBJECT_OF(
		{"field", "string", "its key in a site file, such as ip or vars.disk", NULL},
		{"before", "string", "empty if it is not set", NULL},
		{"after", "string", "empty if it is not set", NULL});
}

static json_t *change(void)
{
	return OBJECT_OF(
		{"action", "string", "add, change, remove, arm, record, disarm or push", NULL},
		{"kind", "string", "such as host", NULL},
		{"name", "string", "of the object", NULL},
		{"fields", "array", "those that differ", field},
		{"chosen_ip", "string", "of a host whose address is auto", NULL},
		{"profile", "string", "of a one-time boot", NULL},
		{"serial", "integer", "of a one-time boot", NULL},
		{"erases", "string", "of a boot that is armed: yes, no or unknown", NULL},
		{"outcome", "string", "only if applying the plan did not succeed", outcome});
}

static json_t *text(void)
{
	return json_pack("{s:s}", "type", "string");
}

static json_t *nullable_text(void)
{
	return json_pack("{s:s, s:b}", "type", "string", "nullable", 1);
}

static json_t *open_object(json_t *schema)
{
	json_object_set_new(schema, "additionalProperties", json_true());
	return schema;
}

static json_t *recipe_variable(void)
{
	return OBJECT_OF(
		{"name", "string", "of the variable", NULL},
		{"help", "string", "what it means", NULL},
		{"default", "string", "null if it has none", nullable_text},
		{"required", "boolean", "the profile or each host must set it", NULL},
		{"secret", "boolean", "it may be taken from a secret", NULL});
}

static json_t *profile_variable(void)
{
	return OBJECT_OF(
		{"name", "string", "of the variable", NULL},
		{"value", "string", "the profile's own; null if it has none", nullable_text},
		{"used", "boolean", "false if the profile only sets it", NULL},
		{"meaning", "string", "empty if it is not known", NULL},
		{"sensitive", "boolean", "a password or a token, which belongs in a secret", NULL});
}

static json_t *recipe(void)
{
	return open_object(OBJECT_OF(
		{"name", "string", "of the recipe", NULL},
		{"title", "string", "of its system", NULL},
		{"kind", "string", "unattended, boots or refused", NULL},
		{"needs_one_of", "array", "the variables that permit a login", text},
		{"vars", "array", "its variables", recipe_variable}));
}

static json_t *download(void)
{
	return open_object(OBJECT_OF(
		{"image", "string", "the usual name of its image", NULL},
		{"signed", "boolean", "the publisher signs its checksums", NULL}));
}

static json_t *named_system(void)
{
	return open_object(OBJECT_OF(
		{"name", "string", "such as debian:13", NULL},
		{"installer", "object", "if it has one", download},
		{"disk", "object", "its disk image, if it has one", download}));
}

static json_t *recognised_system(void)
{
	return open_object(OBJECT_OF({"title", "string", "of the system", NULL}));
}

static json_t *form_field(void)
{
	return OBJECT_OF(
		{"name", "string", "with view=form", NULL},
		{"member", "string", "its name in other replies and in errors", NULL},
		{"shape", "string", "text, word, flag, toggle, list, map, script, scripts, record or records", NULL},
		{"required", "boolean", "it always has a value", NULL},
		{"help", "string", "of its option in pxectl", NULL},
		{"about", "string", "what it means", NULL},
		{"example", "string", "of a value; for a map NAME=VALUE", NULL},
		{"syntax", "string", "for a word, the choices separated by |", NULL},
		{"default", "string", "what applies if it is not set", NULL},
		{"fields", "array", "of a record, described in the same way", NULL});
}

/* That of an item of /fields. */
static json_t *api_spec_kind(void)
{
	return OBJECT_OF(
		{"noun", "string", "such as host", NULL},
		{"plural", "string", "as in paths", NULL},
		{"fields", "array", "all but the name", form_field});
}

static json_t *api_spec_result(void)
{
	json_t *schema = OBJECT_OF(
		{"warnings", "array", "always present", remark},
		{"notes", "array", "always present", remark},
		{"errors", "array", "always present", remark},
		{"progress", "object", "the newest", progress},
		{"confirmation", "object", "the task failed because it needs the member yes", confirmation},
		{"results", "array", "one for each selected host", host_result},
		{"plan", "object", "of host-import", plan},
		{"changes", "array", "of that plan", change},
		{"revision", "integer", "of the configuration after the last change", NULL},
		{"token", "string", "of key-add", NULL},
		{"recipes", "array", "of recipes; empty if none recognises the image", recipe},
		{"vars", "array", "of profile-vars", profile_variable},
		{"secrets", "array", "of profile-vars: the names of those that the profile uses", text},
		{"profiles", "array", "that system-add has made", text},
		{"systems", "array", "of systems", named_system},
		{"system", "object", "that a recipe has recognised in a new image", recognised_system},
		{"error_count", "integer", "of a table, including the errors that are not listed", NULL},
		{"truncated", "boolean", "the result is too large, and lacks members or items", NULL});

	json_object_set_new(schema, "description", json_string(
		"the command's results as data; it may have further members of pxectl -o json"));
	return open_object(schema);
}
/* clang-format on */

/* ---- the routes that are API_LOCAL */

static const struct task_member upload_members[] = {
	{"id", TASK_TEXT, .help = "valid on this node, for this key"},
	{"owner", TASK_TEXT, .help = "the name of that key; only in lists"},
	{"file", TASK_TEXT, .help = "the file's name"},
	{"bytes", TASK_NUMBER, .help = "its size"},
	{"received", TASK_NUMBER, .help = "the offset at which to continue"},
	{0},
};

static const struct task_member task_members[] = {
	{"id", TASK_TEXT, .help = "valid on this node, for this key"},
	{"kind", TASK_TEXT, .help = "the last part of the path that started it"},
	{"subject", TASK_TEXT, .help = "what it works on, for display"},
	{"owner", TASK_TEXT, .help = "the name of the key that started it"},
	{"node", TASK_TEXT,
		.help = "only if this is the cluster's record of an earlier attempt: where that ran"},
	{"state", TASK_TEXT, .help = "running, done or failed"},
	{"started_ms", TASK_NUMBER, .help = "since 1970"},
	{"code", TASK_NUMBER, .help = "pxectl's exit code; absent while it runs"},
	{"output", TASK_TEXT, .help = "pxectl's standard output"},
	{"messages", TASK_TEXT, .help = "its progress, notes and errors"},
	{0},
};

static const struct task_member minute_members[] = {
	{"acks", TASK_NUMBER, .help = "DHCP acknowledgements and proxy replies"},
	{"kernels", TASK_NUMBER, .help = "kernels sent"},
	{"bytes", TASK_NUMBER, .help = "of completed HTTP and TFTP transfers"},
	{"errors", TASK_NUMBER,
		.help = "failed transfers and templates, stalled boots, reported failures"},
	{0},
};

static json_t *type_schema(enum task_type type)
{
	switch (type) {
	case TASK_FLAG: return json_pack("{s:s}", "type", "boolean");
	case TASK_NUMBER: return json_pack("{s:s, s:i}", "type", "integer", "minimum", 0);
	case TASK_LIST:
	case TASK_SOURCES:
		return json_pack("{s:s, s:{s:s}}", "type", "array", "items", "type", "string");
	case TASK_MAP:
		return json_pack("{s:s, s:{s:s}}", "type", "object", "additionalProperties", "type",
			"string");
	case TASK_TEXT:
	case TASK_URL:
	case TASK_SOURCE:
	case TASK_NAME:
	case TASK_SETTING:
	case TASK_IMAGE:
	case TASK_FILE:
	case TASK_TABLE: break;
	}
	return json_pack("{s:s}", "type", "string");
}

static json_t *object_schema(const struct task_member *members)
{
	json_t *properties = json_object(), *required = json_array();
	json_t *object = json_pack("{s:s, s:b, s:o}", "type", "object", "additionalProperties", 0,
		"properties", properties);

	for (const struct task_member *member = members; member->name != NULL; member++) {
		json_t *schema = type_schema(member->type);
		json_object_set_new(schema, "description", json_string(member->help));
		json_object_set_new(properties, member->name, schema);
		if (member->is_required)
			json_array_append_new(required, json_string(member->name));
	}
	if (json_array_size(required) > 0)
		json_object_set(object, "required", required);
	json_decref(required);
	return object;
}

static json_t *task_schema(void)
{
	json_t *schema = object_schema(task_members);

	json_object_set_new(json_object_get(schema, "properties"), "result", api_spec_result());
	return schema;
}

static json_t *list_in_object(const char *name, json_t *items)
{
	return json_pack("{s:s, s:{s:{s:s, s:o}}}", "type", "object", "properties", name, "type",
		"array", "items", items);
}

static json_t *files_schema(void)
{
	static const struct task_member file_members[] = {
		{"path", TASK_TEXT, .help = "in the image"},
		{"bytes", TASK_NUMBER, .help = "its size"},
		{0},
	};
	json_t *schema = list_in_object("files", object_schema(file_members));

	json_object_set_new(
		json_object_get(schema, "properties"), "matches", type_schema(TASK_NUMBER));
	return schema;
}

json_t *api_spec_local_body(const struct api_route *route)
{
	if (route->local == API_UPLOAD_WRITE)
		return json_pack("{s:s, s:s}", "type", "string", "format", "binary");
	return api_route_takes_body(route) ? object_schema(api_route_members(route)) : NULL;
}

json_t *api_spec_local_response(const struct api_route *route)
{
	switch (route->local) {
	case API_FIELDS: return list_in_object("kinds", api_spec_kind());
	case API_ACTIVITY: return list_in_object("minutes", object_schema(minute_members));
	case API_IMAGE_FILES: return files_schema();
	case API_UPLOAD_LIST: return list_in_object("uploads", object_schema(upload_members));
	case API_UPLOAD_CREATE:
	case API_UPLOAD_SHOW:
	case API_UPLOAD_WRITE:
	case API_UPLOAD_REMOVE: return object_schema(upload_members);
	case API_TASK_LIST: return list_in_object("tasks", object_schema(task_members));
	case API_TASK_START:
	case API_TASK_SHOW:
	case API_TASK_REMOVE: return task_schema();
	case API_LOCAL_NONE: break;
	}
	abort();
}
