#include "node/manage/api/openapi/api_spec.h"

#include "node/manage/admin/server/admin_right.h"
#include "node/manage/api/openapi/api_spec_result.h"
#include "node/manage/api/route/api_build.h"
#include "node/manage/api/route/api_hosts.h"
#include "node/manage/api/route/api_route.h"
#include "proto/base/strbuf.h"
#include "proto/base/version.h"
#include "proto/msg/msg_field.h"
#include "proto/rule/field/field.h"
#include "store/model/state/recent.h"

#include <ctype.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#define REF_BYTES 96
#define DESCRIPTION                                                                                 \
	"Each operation requires the role in x-role. A request other than GET is refused (400) if " \
	"it has a parameter or a body member that is not listed here. A body has at most 1 MiB "    \
	"and 16384 values (413). The manual lists plain forms that bodies may also use, such "      \
	"as cidr."

/* ---- messages */

static json_t *schema_of(const ProtobufCMessageDescriptor *type, json_t *schemas);

/* `description` may be NULL. */
static json_t *plain_schema(const char *type, const char *description)
{
	return json_pack("{s:s, s:s*}", "type", type, "description", description);
}

static json_t *enum_schema(const ProtobufCEnumDescriptor *type)
{
	json_t *names = json_array();

	for (unsigned i = 0; i < type->n_values; i++)
		json_array_append_new(names, json_string(type->values[i].name));
	return json_pack("{s:s, s:o}", "type", "string", "enum", names);
}

static json_t *value_schema(const ProtobufCFieldDescriptor *field, json_t *schemas)
{
	switch (field->type) {
	case PROTOBUF_C_TYPE_BOOL: return plain_schema("boolean", NULL);
	case PROTOBUF_C_TYPE_STRING: return plain_schema("string", NULL);
	case PROTOBUF_C_TYPE_ENUM: return enum_schema(field->descriptor);
	case PROTOBUF_C_TYPE_MESSAGE: return schema_of(field->descriptor, schemas);
	case PROTOBUF_C_TYPE_BYTES:
		return plain_schema(
			"string", msg_field_text(field->name) == MSG_BYTES_IP
					  ? "an IP address: 10.20.0.102 or 2001:db8:20::102"
				  : msg_field_text(field->name) == MSG_BYTES_MAC
					  ? "a MAC address: 52:54:00:aa:00:02"
					  : "hexadecimal");
	case PROTOBUF_C_TYPE_UINT32:
	case PROTOBUF_C_TYPE_FIXED32:
	case PROTOBUF_C_TYPE_UINT64:
	case PROTOBUF_C_TYPE_FIXED64:
		return json_pack("{s:s, s:i}", "type", "integer", "minimum", 0);
	case PROTOBUF_C_TYPE_INT32:
	case PROTOBUF_C_TYPE_SINT32:
	case PROTOBUF_C_TYPE_SFIXED32:
	case PROTOBUF_C_TYPE_INT64:
	case PROTOBUF_C_TYPE_SINT64:
	case PROTOBUF_C_TYPE_SFIXED64: return plain_schema("integer", NULL);
	case PROTOBUF_C_TYPE_FLOAT:
	case PROTOBUF_C_TYPE_DOUBLE: break;
	}
	return plain_schema("number", NULL);
}

static json_t *list_schema(json_t *items)
{
	return json_pack("{s:s, s:o}", "type", "array", "items", items);
}

static json_t *field_schema(const ProtobufCMessageDescriptor *type,
	const ProtobufCFieldDescriptor *field, json_t *schemas)
{
	const struct field *row = field_by_json(field_of_type(type), field->name);
	bool is_secret =
		type == &pxe__secret_set__descriptor && field->type == PROTOBUF_C_TYPE_BYTES;
	json_t *schema =
		is_secret ? plain_schema("string", "the secret, as text; with `binary`, in base64")
			  : value_schema(field, schemas);

	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		schema = list_schema(schema);
	if (row != NULL && row->help != NULL && json_object_get(schema, "$ref") == NULL)
		json_object_set_new(schema, "description", json_string(row->help));
	return schema;
}

/* A reference; the schema itself is among `schemas` then. None holds one of its own kind. */
static json_t *schema_of(const ProtobufCMessageDescriptor *type, json_t *schemas)
{
	char ref[REF_BYTES];
	json_t *fields;

	snprintf(ref, sizeof ref, "#/components/schemas/%s", type->short_name);
	if (json_object_get(schemas, type->short_name) == NULL) {
		fields = json_object();
		json_object_set_new(schemas, type->short_name,
			json_pack("{s:s, s:b, s:o}", "type", "object", "additionalProperties", 0,
				"properties", fields));
		for (unsigned i = 0; i < type->n_fields; i++) {
			json_object_set_new(fields, type->fields[i].name,
				field_schema(type, &type->fields[i], schemas));
		}
	}
	return json_pack("{s:s}", "$ref", ref);
}

/* ---- answers */

static json_t *named_list_schema(const char *name, json_t *items)
{
	return json_pack("{s:s, s:[s], s:{s:o}}", "type", "object", "required", name, "properties",
		name, list_schema(items));
}

static json_t *objects_schema(const struct kind *kind, json_t *schemas)
{
	json_t *schema = named_list_schema(kind_plural(kind), schema_of(kind->type, schemas));
	json_t *fields = json_object_get(schema, "properties");

	json_object_set_new(fields, "revision",
		plain_schema(
			"integer", "the configuration's revision; it increases with each change"));
	json_object_set_new(fields, "stale",
		plain_schema(
			"boolean", "the node has no quorum: this is its copy, as of as_of_ms"));
	json_object_set_new(fields, "as_of_ms", plain_schema("integer", NULL));
	json_object_set_new(fields, "now_ms", plain_schema("integer", NULL));
	if (kind->id == KIND(PROFILE))
		json_object_set_new(fields, "effects",
			list_schema(schema_of(&pxe__profile_effect__descriptor, schemas)));
	if (kind->id == KIND(HOST)) {
		json_object_set_new(fields, "locks",
			list_schema(schema_of(&pxe__host_lock__descriptor, schemas)));
		json_object_set_new(fields, "next_boots",
			list_schema(schema_of(&pxe__next_boot__descriptor, schemas)));
	}
	if (!recent_covers(record_kind_of_object(kind->id)))
		return schema;
	json_object_set_new(fields, "cursor",
		plain_schema(
			"string", "if the request had a cursor: the one for the next request"));
	json_object_set_new(fields, "changes_only",
		plain_schema("boolean",
			"the list has only the objects that have changed since the request's cursor"));
	json_object_set_new(fields, "removed", list_schema(plain_schema("string", NULL)));
	return schema;
}

static json_t *log_schema(json_t *schemas)
{
	json_t *schema = named_list_schema("events", schema_of(&pxe__event__descriptor, schemas));

	json_object_set_new(json_object_get(schema, "properties"), "earlier",
		plain_schema("integer",
			"the number of stored lines before these; to get them, pass it as `before`"));
	return schema;
}

static json_t *read_schema(const struct api_route *route, json_t *schemas)
{
	const ProtobufCFieldDescriptor *field;

	if (route->asks == PXE__ADMIN_REQUEST__BODY_BOOT_LOG)
		return log_schema(schemas);
	if (route->asks == PXE__ADMIN_REQUEST__BODY_BOOT_HISTORY)
		return schema_of(&pxe__boot_history__descriptor, schemas);
	if (route->asks == PXE__ADMIN_REQUEST__BODY_AUDIT)
		return schema_of(&pxe__audit_list__descriptor, schemas);
	if (route->asks == PXE__ADMIN_REQUEST__BODY_BOOT_EXPLAIN)
		return schema_of(&pxe__boot_explanation__descriptor, schemas);
	if (route->asks == PXE__ADMIN_REQUEST__BODY_POWER)
		return schema_of(&pxe__power_report__descriptor, schemas);
	if (route->asks == PXE__ADMIN_REQUEST__BODY_SECRETS)
		return schema_of(&pxe__secret_list__descriptor, schemas);
	if (route->asks == PXE__ADMIN_REQUEST__BODY_ROLLOUTS)
		return schema_of(&pxe__rollout_list__descriptor, schemas);
	if (route->part == NULL)
		return schema_of(&pxe__status__descriptor, schemas);
	field = protobuf_c_message_descriptor_get_field_by_name(
		&pxe__status__descriptor, route->part);
	return named_list_schema(route->part, schema_of(field->descriptor, schemas));
}

static json_t *resolved_schema(json_t *schemas)
{
	json_t *schema =
		named_list_schema("hosts", schema_of(&pxe__resolved_host__descriptor, schemas));

	json_object_update_new(json_object_get(schema, "properties"),
		json_pack("{s:{s:s}, s:{s:s}}", "revision", "type", "integer", "stale", "type",
			"boolean"));
	return schema;
}

static json_t *targets_schema(void)
{
	return list_schema(json_pack("{s:s, s:{s:o, s:{s:s, s:o}}}", "type", "object", "properties",
		"targets", list_schema(plain_schema("string", "the host's address, with the port")),
		"labels", "type", "object", "additionalProperties",
		plain_schema("string", "a label's value")));
}

static json_t *health_schema(void)
{
	return json_pack("{s:s, s:{s:{s:s}, s:{s:s}, s:o, s:o, s:o, s:o}}", "type", "object",
		"properties", "healthy", "type", "boolean", "ready", "type", "boolean", "reasons",
		list_schema(plain_schema("string", "why the cluster is not healthy")), "warnings",
		list_schema(plain_schema("string", "a limit that is nearly or fully used")),
		"reason_details", list_schema(api_spec_finding()), "warning_details",
		list_schema(api_spec_finding()));
}

static json_t *done_schema(json_t *schemas)
{
	const ProtobufCMessageDescriptor *type = &pxe__change_done__descriptor;
	json_t *reference = schema_of(type, schemas);
	json_t *properties =
		json_object_get(json_object_get(schemas, type->short_name), "properties");

	json_object_set_new(properties, "ip",
		plain_schema("string",
			"the address that \"ip\": \"auto\" chose for a host, or else its first one"));
	json_object_set_new(properties, "more_ip",
		list_schema(plain_schema("string", "with \"ip\": a further address of the host")));
	json_object_set_new(properties, "warnings",
		list_schema(plain_schema("string",
			"a probable mistake or a dangerous effect; the change was applied")));
	json_object_set_new(properties, "warning_details", list_schema(api_spec_warning()));
	return reference;
}

static json_t *answer_schema(const struct api_route *route, json_t *schemas)
{
	if (route->asks == PXE__ADMIN_REQUEST__BODY_POWER)
		return read_schema(route, schemas);
	if (route->asks == PXE__ADMIN_REQUEST__BODY_POWER_LOGIN && api_route_takes_body(route))
		return schema_of(&pxe__power_report__descriptor, schemas);
	if (route->asks == PXE__ADMIN_REQUEST__BODY_ROLLOUT_START)
		return schema_of(&pxe__rollout_plan__descriptor, schemas);
	switch (route->what) {
	case API_READ:
	case API_EXPLAIN: return read_schema(route, schemas);
	case API_HEALTH: return health_schema();
	case API_LIST: return objects_schema(kind_of(route->kind), schemas);
	case API_RESOLVED: return resolved_schema(schemas);
	case API_INVENTORY: return schema_of(&pxe__inventory__descriptor, schemas);
	case API_TARGETS: return targets_schema();
	case API_PARSE:
	case API_SHOW: return schema_of(kind_of(route->kind)->type, schemas);
	case API_CREATE:
	case API_REPLACE:
	case API_MODIFY:
	case API_REMOVE:
	case API_COMMAND:
	case API_RELEASE: return done_schema(schemas);
	case API_EVENTS: return schema_of(&pxe__event__descriptor, schemas);
	case API_SELF: return schema_of(&pxe__operator__descriptor, schemas);
	case API_LOCAL: return api_spec_local_response(route);
	case API_SPEC: break;
	}
	return plain_schema("object", NULL);
}

static json_t *responses(const struct api_route *route, json_t *schemas)
{
	const char *type = route->what == API_EVENTS ? "text/event-stream" : "application/json";
	char status[12];

	snprintf(status, sizeof status, "%u", api_route_status(route));
	return json_pack("{s:{s:s, s:{s:{s:o}}}, s:{s:s, s:{s:{s:{s:s}}}}}", status, "description",
		route->help, "content", type, "schema", answer_schema(route, schemas), "default",
		"description", "an error, with its remedy", "content", "application/json", "schema",
		"$ref", "#/components/schemas/Error");
}

/* ---- requests */

static void add_parameter(
	json_t *list, const char *in, const char *name, json_t *schema, const char *description)
{
	json_t *parameter = json_pack("{s:s, s:s, s:b, s:o}", "in", in, "name", name, "required",
		strcmp(in, "path") == 0, "schema", schema);

	if (description != NULL)
		json_object_set_new(parameter, "description", json_string(description));
	json_array_append_new(list, parameter);
}

/* Only some lists have pages (admin_list.c). */
static bool applies_to(const struct api_route *route, const char *parameter)
{
	if (route->what != API_LIST)
		return true;
	if (strcmp(parameter, "cursor") == 0)
		return recent_covers(record_kind_of_object(route->kind));
	if (strcmp(parameter, "effects") == 0)
		return route->kind == KIND(PROFILE);
	if (strcmp(parameter, "locks_profile") == 0 || strcmp(parameter, "select") == 0 ||
		strcmp(parameter, "filter") == 0)
		return false;
	if (strcmp(parameter, "group") == 0)
		return route->kind == KIND(HOST);
	return kind_of(route->kind)->columns != NULL || route->kind == KIND(LEASE) ||
	       (strcmp(parameter, "after") != 0 && strcmp(parameter, "limit") != 0);
}

/* Fields of the question that the route does not set by itself. */
static void add_query(json_t *list, const struct api_route *route, json_t *schemas)
{
	ProtobufCMessage *inner;
	Pxe__AdminRequest *request = api_build_request(route, &inner);

	for (unsigned i = 0; i < inner->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &inner->descriptor->fields[i];
		if (strcmp(field->name, "since_ms") == 0) {
			add_parameter(list, "query", "since", plain_schema("string", NULL),
				"how far to look back: 10m, 1d");
		} else if (field->type != PROTOBUF_C_TYPE_ENUM && applies_to(route, field->name) &&
			   (route->field == NULL || strcmp(field->name, route->field) != 0)) {
			add_parameter(
				list, "query", field->name, value_schema(field, schemas), NULL);
		}
	}
	pxe__admin_request__free_unpacked(request, NULL);
}

static json_t *parameters(const struct api_route *route, json_t *schemas)
{
	bool is_switch =
		route->what == API_COMMAND && route->asks == PXE__ADMIN_REQUEST__BODY_POWER;
	bool is_secret = route->asks == PXE__ADMIN_REQUEST__BODY_SECRET_SET;
	json_t *list = json_array();
	const char *open = strchr(route->path, '{');
	char name[32];

	if (open != NULL) {
		snprintf(name, sizeof name, "%.*s", (int)strcspn(open + 1, "}"), open + 1);
		add_parameter(list, "path", name, plain_schema("string", NULL), NULL);
	}
	if (route->what == API_READ || route->what == API_LIST || route->what == API_EXPLAIN ||
		route->what == API_EVENTS || is_switch)
		add_query(list, route, schemas);
	for (const struct api_hosts_param *param = NULL;
		(param = api_hosts_next_param(route, param)) != NULL;)
		add_parameter(
			list, "query", param->name, plain_schema(param->type, NULL), param->help);
	if (route->what == API_LIST && (route->kind == KIND(HOST) || route->kind == KIND(MACHINE)))
		add_parameter(
			list, "query", "filter", plain_schema("string", NULL), API_FILTER_HELP);
	if (route->what == API_LIST && route->kind == KIND(LEASE))
		add_parameter(list, "query", "filter", plain_schema("string", NULL),
			"a part of an address, a MAC address or a name, in any case");
	if (api_route_has_form(route))
		add_parameter(list, "query", "view",
			json_pack("{s:s, s:[s]}", "type", "string", "enum", "form"),
			"objects have the fields that /fields lists, instead of this schema");
	if (route->local == API_UPLOAD_WRITE)
		add_parameter(list, "query", "offset", plain_schema("integer", NULL),
			"position of the body in the file, at most `received`; required unless that is 0");
	if (route->local == API_IMAGE_FILES)
		add_parameter(list, "query", "contains", plain_schema("string", NULL),
			"only files whose path contains this text, in any case");
	if (route->local == API_UPLOAD_LIST || route->local == API_TASK_LIST)
		add_parameter(list, "query", "all", plain_schema("boolean", NULL),
			"those of all keys; requires an admin");
	if (api_route_resumes(route))
		add_parameter(list, "query", "old_profile", plain_schema("boolean", NULL),
			"even if the answers or the disk rule of the profile have changed since the rollout started");
	if (is_secret && !api_route_takes_body(route))
		add_parameter(list, "query", "host", plain_schema("string", NULL), NULL);
	if (api_route_takes_yes(route))
		add_parameter(list, "query", "yes", plain_schema("boolean", NULL),
			"accepts the harms for which the change would be refused with confirmation_required");
	if (route->what == API_REMOVE) {
		add_parameter(list, "query", "force", plain_schema("boolean", NULL),
			"even if it is in use");
	}
	if (route->what == API_REPLACE || route->what == API_MODIFY || route->what == API_REMOVE)
		add_parameter(list, "header", "If-Match", plain_schema("string", NULL),
			"the ETag that you read: refused (412) if the object has changed since");
	if (route->op != PXE__COMMAND__OP__NOT_SET || is_switch || is_secret ||
		api_route_members(route) != NULL)
		add_parameter(list, "header", "Idempotency-Key", plain_schema("string", NULL),
			"unique for each change and repeated in its retries, so that it is "
			"applied once; for uploads, once on each node");
	return list;
}

static json_t *body_schema(const struct api_route *route, json_t *schemas)
{
	ProtobufCMessage *inner;
	Pxe__AdminRequest *request;
	json_t *schema;

	if (route->what == API_LOCAL)
		return api_spec_local_body(route);
	if (!api_route_takes_body(route))
		return NULL;
	if (route->what == API_PARSE)
		return plain_schema("object", "fields that /fields lists");
	if (route->what != API_COMMAND)
		return schema_of(kind_of(route->kind)->type, schemas);
	request = api_build_request(route, &inner);
	schema = schema_of(inner->descriptor, schemas);
	pxe__admin_request__free_unpacked(request, NULL);
	return schema;
}

/* "viewer", "operator" or "admin". */
static const char *role_of(const struct api_route *route)
{
	return strchr(admin_right_text(api_route_right(route)), ' ') + 1;
}

/* "post_hosts_by_name_power_on". It follows from the method and the path, so it is as stable as they are. */
static json_t *operation_id(const struct api_route *route)
{
	char text[API_NAME_BYTES];
	struct strbuf id = strbuf_over(text, sizeof text);

	for (const char *at = route->method; *at != '\0'; at++)
		strbuf_add_char(&id, (char)tolower(*at));
	for (const char *at = route->path; *at != '\0'; at++)
		if (*at == '{')
			strbuf_add(&id, "by_");
		else if (*at != '}')
			strbuf_add_char(&id, isalnum(*at) ? *at : '_');
	return json_string(text);
}

static json_t *operation(const struct api_route *route, json_t *schemas)
{
	json_t *body = body_schema(route, schemas);
	json_t *one = json_pack("{s:o, s:s, s:s, s:o, s:o}", "operationId", operation_id(route),
		"summary", route->help, "x-role", role_of(route), "parameters",
		parameters(route, schemas), "responses", responses(route, schemas));

	if (body != NULL) {
		json_object_set_new(one, "requestBody",
			json_pack("{s:b, s:{s:{s:o}}}", "required", 1, "content",
				route->local == API_UPLOAD_WRITE ? "application/octet-stream"
								 : "application/json",
				"schema", body));
	}
	return one;
}

char *api_spec(void)
{
	json_t *schemas = json_pack("{s:o}", "Error", api_spec_error());
	json_t *paths = json_object(), *spec;
	char *text;

	for (const struct api_route *route = api_routes(); route->method != NULL; route++) {
		json_t *path = json_object_get(paths, route->path);
		char method[8];
		if (path == NULL) {
			path = json_object();
			json_object_set_new(paths, route->path, path);
		}
		snprintf(method, sizeof method, "%s", route->method);
		for (char *at = method; *at != '\0'; at++)
			*at = (char)tolower(*at);
		json_object_set_new(path, method, operation(route, schemas));
	}
	spec = json_pack(
		"{s:s, s:{s:s, s:s, s:s}, s:[{s:s}], s:[{s:[]}], s:o, s:{s:o, s:{s:{s:s, s:s}}}}",
		"openapi", "3.0.3", "info", "title", "pxecluster", "version", PXE_VERSION,
		"description", DESCRIPTION, "servers", "url", API_ROOT, "security", "token",
		"paths", paths, "components", "schemas", schemas, "securitySchemes", "token",
		"type", "http", "scheme", "bearer");
	text = json_dumps(spec, JSON_COMPACT);
	json_decref(spec);
	return text;
}
