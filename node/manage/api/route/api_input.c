#include "node/manage/api/route/api_input.h"

#include "node/files/request/common/content_path.h"
#include "node/manage/api/route/api_answer.h"
#include "node/manage/api/route/api_hosts.h"
#include "node/manage/api/route/api_list.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/base/word.h"
#include "proto/rule/field/field.h"
#include "proto/value/edit_message.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define INVALID PXE__ADMIN_STATUS__ADMIN_INVALID

/* An empty object, the most expensive value, takes about 320 bytes in Jansson and protobuf-c. */
#define VALUE_COST_BYTES 512
/* Text is copied into the parser's buffer, the JSON tree, the message and the packed message. */
#define TEXT_COPIES 5

/* ---- the query */

static bool is_true(const char *text)
{
	return strcmp(text, "true") == 0 || strcmp(text, "1") == 0;
}

bool api_input_take_flag(json_t *params, const char *name)
{
	const char *text = json_string_value(json_object_get(params, name));
	const bool is_set = text != NULL && is_true(text);

	json_object_del(params, name);
	return is_set;
}

static bool check_param(const struct api_route *route, const json_t *earlier, const char *name,
	const char *value, struct api_answer *answer)
{
	const bool is_flag = (route->what == API_REMOVE && strcmp(name, "force") == 0) ||
			     (api_route_takes_yes(route) && strcmp(name, "yes") == 0);
	const bool is_filter = api_list_is_route(route) && strcmp(name, "filter") == 0;

	if (is_filter && value[0] == '\0')
		return api_answer_refuse(
			answer, INVALID, "the filter is empty; for all hosts, omit it");
	if (!api_route_is_change(route) && !api_hosts_is_route(route) && !is_filter)
		return true;
	if (json_object_get(earlier, name) != NULL)
		return api_answer_refuse(
			answer, INVALID, "the parameter '%.60s' is given twice", name);
	if (is_filter || api_hosts_has_param(route, name))
		return true;
	if (is_flag && !is_true(value) && strcmp(value, "false") != 0 && strcmp(value, "0") != 0)
		return api_answer_refuse(answer, INVALID, "%s: write true or false", name);
	if ((route->local == API_UPLOAD_WRITE && strcmp(name, "offset") == 0) ||
		(api_route_has_form(route) && strcmp(name, "view") == 0))
		return true;
	if (is_flag || route->asks == PXE__ADMIN_REQUEST__BODY_POWER ||
		(api_route_resumes(route) && strcmp(name, "old_profile") == 0))
		return true;
	/* A secret's value must never be in a URL, which proxies log. An empty host would mean all. */
	if (route->asks == PXE__ADMIN_REQUEST__BODY_SECRET_SET && !api_route_takes_body(route) &&
		strcmp(name, "host") == 0)
		return value[0] != '\0' ||
		       api_answer_refuse(answer, INVALID, "host: write its name");
	return api_answer_refuse(answer, INVALID,
		"there is no parameter '%.60s' here; see " API_ROOT "/openapi.json", name);
}

/* In place. In a query, '+' is a space. False: malformed. */
static bool decode_param(char *text)
{
	for (char *at = text; (at = strchr(at, '+')) != NULL;)
		*at = ' ';
	return content_decode(text, strlen(text), text, strlen(text) + 1) == 0;
}

/* `pair` is "name=value" or "name", and is decoded in place. */
static bool add_param(
	const struct api_route *route, json_t *params, char *pair, struct api_answer *answer)
{
	char *equals = strchr(pair, '=');
	const char *value = equals != NULL ? equals + 1 : "true";
	bool is_decoded;

	if (equals != NULL)
		*equals = '\0';
	is_decoded = decode_param(pair) && (equals == NULL || decode_param(equals + 1));
	if (is_decoded && !check_param(route, params, pair, value, answer))
		return false;
	if (is_decoded && json_object_set_new(params, pair, json_string(value)) == 0)
		return true;
	return api_answer_refuse(answer, INVALID, "the query parameters are malformed");
}

json_t *api_input_params(
	const struct api_route *route, const char *query, struct api_answer *answer)
{
	json_t *params = mem_check(json_object());
	char *copy = mem_strdup(query), *rest = copy, *pair;
	bool good = true;

	while (good && (pair = strsep(&rest, "&")) != NULL)
		good = pair[0] == '\0' || add_param(route, params, pair, answer);
	free(copy);
	if (good)
		return params;
	json_decref(params);
	return NULL;
}

/* ---- the body */

/* An upper bound, without parsing: each value but the outermost follows one of these characters. */
static size_t count_values(const char *body, size_t body_bytes)
{
	size_t count = 1;
	bool in_string = false;

	for (size_t i = 0; i < body_bytes; i++)
		if (in_string && body[i] == '\\')
			i++;
		else if (body[i] == '"')
			in_string = !in_string;
		else if (!in_string && (body[i] == '{' || body[i] == '[' || body[i] == ','))
			count++;
	return count;
}

size_t api_input_cost(const char *body, size_t body_bytes)
{
	size_t values = count_values(body, body_bytes);

	if (body_bytes == 0 || values > API_VALUES_MAX)
		return 0; /* it is not parsed */
	return values * VALUE_COST_BYTES + body_bytes * TEXT_COPIES;
}

/* Jansson's errors end with the text that it could not parse, which may be a secret. */
static json_t *parse_object(
	const char *body, size_t body_bytes, bool may_quote, struct api_answer *answer)
{
	json_error_t error;
	json_t *json;

	if (count_values(body, body_bytes) > API_VALUES_MAX) {
		api_answer_refuse(
			answer, INVALID, "a body has at most %d JSON values", API_VALUES_MAX);
		answer->status = 413;
		return NULL;
	}
	json = json_loadb(body_bytes > 0 ? body : "", body_bytes, JSON_REJECT_DUPLICATES, &error);
	if (json_is_object(json))
		return json;
	if (json == NULL && !may_quote)
		snprintf(error.text, sizeof error.text, "error in line %d, column %d", error.line,
			error.column);
	api_answer_refuse(answer, INVALID, "the body must be a JSON object: %s%s",
		json != NULL ? "it is another JSON value" : error.text,
		body_bytes == 0 ? " (it is empty)" : "");
	json_decref(json);
	return NULL;
}

/* Some clients cannot send a POST without a body, so "{}" counts as none. */
static bool check_empty(const char *body, size_t body_bytes, struct api_answer *answer)
{
	json_t *json = parse_object(body, body_bytes, true, answer);
	bool is_empty = json != NULL && json_object_size(json) == 0;

	if (json != NULL && !is_empty) {
		api_answer_refuse(answer, INVALID,
			"this path accepts no body, but the body has '%.60s'; for its query "
			"parameters "
			"see " API_ROOT "/openapi.json",
			json_object_iter_key(json_object_iter(json)));
	}
	json_decref(json);
	return is_empty;
}

bool api_input_body(const struct api_route *route, const char *body, size_t body_bytes,
	json_t **ret_body, struct api_answer *answer)
{
	*ret_body = NULL;
	if (!api_route_takes_body(route))
		return body_bytes == 0 || !api_route_is_change(route) ||
		       check_empty(body, body_bytes, answer);
	*ret_body = parse_object(body, body_bytes,
		route->asks != PXE__ADMIN_REQUEST__BODY_SECRET_SET &&
			route->asks != PXE__ADMIN_REQUEST__BODY_POWER_LOGIN,
		answer);
	return *ret_body != NULL;
}

/* ---- plain values */

/* Values in a request body that are written as on the command line. Pure.
 *
 *   "probe": false       "dhcp": "proxy"       "lease_s": "1h"
 *   "cidr": "10.20.0.0/22"                     "range": "10.20.2.0-10.20.3.199"
 */

/* NULL if the enum has no such number. */
static json_t *enum_name(const ProtobufCFieldDescriptor *member, int number)
{
	const ProtobufCEnumValue *value =
		protobuf_c_enum_descriptor_get_value(member->descriptor, number);

	return value != NULL ? json_string(value->name) : NULL;
}

/* NULL if `value` is not a plain value of this field. */
static json_t *stored_form(
	const struct field *field, const ProtobufCFieldDescriptor *member, const json_t *value)
{
	const char *text = json_string_value(value);
	uint64_t ms, unit_ms = field->type == FIELD_MS ? 1 : 1000;

	if (json_is_boolean(value))
		text = json_is_true(value) ? "yes" : "no";
	if (text == NULL)
		return NULL;
	const bool is_answer = word_is_yes(text) || word_is_no(text);

	if (field->type == FIELD_BOOL && is_answer)
		return json_boolean(word_is_yes(text));
	if (field->type == FIELD_TOGGLE && is_answer)
		return enum_name(member, (int)(word_is_yes(text) ? field->max : field->min));
	if (field->type == FIELD_TOGGLE && word_is(text, "default"))
		return enum_name(member, 0);
	if (field->type == FIELD_WORD)
		return enum_name(member, field_word_number(field, text));
	if (field->has_none && word_is(text, "none"))
		return json_integer(FIELD_NO_LIMIT);
	/* A number without a unit would mean seconds, even in a field of milliseconds. */
	if ((field->type == FIELD_SECONDS || field->type == FIELD_MS ||
		    field->type == FIELD_WAIT) &&
		text[strspn(text, "0123456789")] != '\0' && text_duration_parse(text, &ms) == 0 &&
		ms % unit_ms == 0)
		return json_integer((json_int_t)(ms / unit_ms));
	return NULL;
}

static void rewrite_values(json_t *object, const ProtobufCMessageDescriptor *type)
{
	for (unsigned i = 0; i < type->n_fields; i++) {
		const ProtobufCFieldDescriptor *member = &type->fields[i];
		const struct field *field = field_by_json(field_of_type(type), member->name);
		json_t *stored = field != NULL ? stored_form(field, member,
							 json_object_get(object, member->name))
					       : NULL;
		if (stored != NULL)
			json_object_set_new(object, member->name, stored);
	}
}

/* Anything else stays as it is, for the reader of the message to accept or refuse. */
static void drop_prefix(json_t *value)
{
	unsigned prefix;
	ipaddr ip;

	if (json_is_string(value) && text_cidr_parse(json_string_value(value), &ip, &prefix) == 0 &&
		ip != 0)
		json_string_set(value, TEXT_IP(ip));
}

static void drop_prefixes(json_t *host)
{
	json_t *more = json_object_get(host, "more_ip");

	drop_prefix(json_object_get(host, "ip"));
	for (size_t i = 0; i < json_array_size(more); i++)
		drop_prefix(json_array_get(more, i));
}

/* The members that a text stands for; NULL if it is malformed. */
static json_t *split_cidr(const char *text)
{
	unsigned prefix;
	ipaddr ip;

	if (text_cidr_parse(text, &ip, &prefix) != 0)
		return NULL;
	return json_pack("{s:s, s:i}", "network_ip", TEXT_IP(ip), "prefix_len", (int)prefix);
}

static json_t *split_range(const char *text)
{
	ipaddr first, last;

	if (edit_range(text, &first, &last) != 0)
		return NULL;
	return json_pack("{s:s, s:s}", "first_ip", TEXT_IP(first), "last_ip", TEXT_IP(last));
}

static bool rewrite_pair(json_t *object, const char *key, json_t *(*split)(const char *text),
	const char *example, struct api_answer *answer)
{
	const json_t *value = json_object_get(object, key);
	json_t *members = json_is_string(value) ? split(json_string_value(value)) : NULL, *member;
	const char *name;
	bool good = true;

	if (value == NULL)
		return true;
	if (members == NULL) {
		api_answer_refuse(
			answer, INVALID, "%s: expected a string such as %s", key, example);
		return api_answer_name_field(answer, key);
	}
	json_object_foreach(members, name, member)
	{
		if (json_object_get(object, name) != NULL)
			good = api_answer_refuse(answer, INVALID,
				"%s conflicts with %s; set only one of them", key, name);
		json_object_set(object, name, member);
	}
	json_decref(members);
	json_object_del(object, key);
	return good || api_answer_name_field(answer, key);
}

bool api_plain_rewrite(
	json_t *object, const ProtobufCMessageDescriptor *type, struct api_answer *answer)
{
	rewrite_values(object, type);
	for (unsigned i = 0; i < type->n_fields; i++)
		if (type->fields[i].type == PROTOBUF_C_TYPE_MESSAGE)
			rewrite_values(json_object_get(object, type->fields[i].name),
				type->fields[i].descriptor);
	if (type == &pxe__host__descriptor)
		drop_prefixes(object);
	if (type == &pxe__subnet__descriptor)
		return rewrite_pair(object, "cidr", split_cidr, "10.20.0.0/22", answer);
	if (type == &pxe__pool__descriptor)
		return rewrite_pair(object, "range", split_range, "10.20.2.0-10.20.3.199", answer);
	return true;
}
