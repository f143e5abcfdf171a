#include "node/manage/api/openapi/api_spec_local.h"

#include "node/manage/api/openapi/api_spec_result.h"

#include <stdlib.h>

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
