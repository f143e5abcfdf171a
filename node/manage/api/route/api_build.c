#include "node/manage/api/route/api_build.h"

#include "node/manage/api/route/api_answer.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/codec/msg_json_read.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_field.h"
#include "proto/rule/rule_level.h"
#include "proto/value/edit_message.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- parameters */

static json_t *typed(const ProtobufCFieldDescriptor *field, const char *text)
{
	uint64_t number;

	if (field->type == PROTOBUF_C_TYPE_BOOL &&
		(strcmp(text, "true") == 0 || strcmp(text, "1") == 0))
		return json_true();
	if (field->type == PROTOBUF_C_TYPE_BOOL &&
		(strcmp(text, "false") == 0 || strcmp(text, "0") == 0))
		return json_false();
	if ((field->type == PROTOBUF_C_TYPE_UINT32 || field->type == PROTOBUF_C_TYPE_UINT64) &&
		text_u64_parse(text, INT64_MAX, &number) == 0)
		return json_integer((json_int_t)number);
	return json_string(text);
}

/* "since=10m" is since_ms, so long ago. */
static bool set_since(
	ProtobufCMessage *message, const char *text, uint64_t now_ms, struct api_answer *answer)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(message->descriptor, "since_ms");
	uint64_t ago_ms;

	assert(field != NULL);
	if (text_duration_parse(text, &ago_ms) != 0)
		return api_answer_refuse(answer, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"since=%.60s: write how far to look back, such as 10m or 1d", text);
	*(uint64_t *)msg_field_at(message, field->offset) = ago_ms < now_ms ? now_ms - ago_ms : 0;
	return true;
}

bool api_build_param(ProtobufCMessage *message, const char *name, const char *text, uint64_t now_ms,
	struct api_answer *answer)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
	char error[300];
	json_t *json;
	bool good;

	if (strcmp(name, "since") == 0 && protobuf_c_message_descriptor_get_field_by_name(
						  message->descriptor, "since_ms") != NULL)
		return set_since(message, text, now_ms, answer);
	/* What a question is about is the path's to say. */
	if (field == NULL || field->label == PROTOBUF_C_LABEL_REPEATED ||
		field->type == PROTOBUF_C_TYPE_MESSAGE || field->type == PROTOBUF_C_TYPE_ENUM)
		return api_answer_refuse(answer, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"there is no parameter '%.60s' here; see " API_ROOT "/openapi.json", name);
	json = json_object();
	json_object_set_new(json, name, typed(field, text));
	good = msg_json_read(json, message, error, sizeof error) == 0;
	json_decref(json);
	if (!good)
		api_answer_refuse(answer, PXE__ADMIN_STATUS__ADMIN_INVALID, "%s", error);
	return good;
}

/* ---- bodies */

bool api_build_body(ProtobufCMessage *message, json_t *body, struct api_answer *answer)
{
	char error[600];
	const char *name;
	json_t *value;

	json_object_foreach(body, name, value)
	{
		/* The JSON of `host show` can be sent back, although this member is not a setting. */
		if (message->descriptor == &pxe__host__descriptor && strcmp(name, "next_boot") == 0)
			continue;
		json_t *member = json_pack("{s:O}", name, value);
		int err = msg_json_read(mem_check(member), message, error, sizeof error);

		json_decref(member);
		if (err != 0) {
			api_answer_refuse(answer, PXE__ADMIN_STATUS__ADMIN_INVALID, "%s", error);
			return api_answer_name_field(answer, name);
		}
	}
	return true;
}

/* ---- requests */

/* One of several messages that may stand in it: made, and chosen. */
static ProtobufCMessage *choose(ProtobufCMessage *message, unsigned number)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field(message->descriptor, number);
	ProtobufCMessage *inner;

	assert(field != NULL && field->type == PROTOBUF_C_TYPE_MESSAGE);
	inner = edit_new(field->descriptor);
	*(ProtobufCMessage **)msg_field_at(message, field->offset) = inner;
	if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0)
		*(uint32_t *)msg_field_at(message, field->quantifier_offset) = number;
	return inner;
}

static Pxe__AdminRequest *request_new(
	Pxe__AdminRequest__BodyCase asks, Pxe__Command__OpCase op, ProtobufCMessage **ret_inner)
{
	ProtobufCMessage *message = edit_new(&pxe__admin_request__descriptor);
	ProtobufCMessage *inner = choose(message, (unsigned)asks);
	Pxe__AdminRequest *request = (Pxe__AdminRequest *)(void *)message;

	request->level = rule_level_max();
	if (asks == PXE__ADMIN_REQUEST__BODY_CHANGE)
		inner = choose(choose(inner, 1), (unsigned)op);
	*ret_inner = inner;
	return request;
}

Pxe__AdminRequest *api_build_request(const struct api_route *route, ProtobufCMessage **ret_inner)
{
	Pxe__AdminRequest *request = request_new(route->asks, route->op, ret_inner);
	char error[200];
	json_t *fixed;

	if (route->fixed != NULL) {
		fixed = json_loads(route->fixed, 0, NULL);
		if (fixed == NULL || msg_json_read(fixed, *ret_inner, error, sizeof error) != 0)
			abort(); /* the table is wrong */
		json_decref(fixed);
	}
	if (route->asks == PXE__ADMIN_REQUEST__BODY_LIST) {
		request->list->kind = route->kind;
		request->list->effects = route->kind == PXE__OBJECT_KIND__OBJECT_PROFILE;
	}
	return request;
}

Pxe__AdminRequest *api_build_list(Pxe__ObjectKind kind, const char *name)
{
	ProtobufCMessage *inner;
	Pxe__AdminRequest *request =
		request_new(PXE__ADMIN_REQUEST__BODY_LIST, PXE__COMMAND__OP__NOT_SET, &inner);

	request->list->kind = kind;
	if (name[0] != '\0')
		request->list->name = mem_strdup(name);
	return request;
}

Pxe__AdminRequest *api_build_put(ProtobufCMessage *object, Pxe__Precondition precondition,
	uint64_t if_revision, const char *auto_subnet)
{
	ProtobufCMessage *inner;
	Pxe__AdminRequest *request =
		request_new(PXE__ADMIN_REQUEST__BODY_CHANGE, PXE__COMMAND__OP_PUT, &inner);
	Pxe__Put *put = (Pxe__Put *)(void *)inner;

	put->precondition = precondition;
	put->if_revision = if_revision;
	put->level = rule_level_max();
	put->choose_ip = auto_subnet != NULL;
	if (put->choose_ip)
		edit_set_text(&put->choose_subnet, auto_subnet);
	kind_put_set(put, object);
	return request;
}

/* ---- judging */

static void on_flaw(const struct rule *rule, const char *text)
{
	api_flaws_add(rule->ctx, rule->field != NULL ? rule->field : "", rule->index, text);
}

bool api_build_judge(const ProtobufCMessage *object, struct api_answer *answer)
{
	json_t *flaws = json_array();
	struct rule rule = {.on_flaw = on_flaw, .ctx = flaws};
	bool good = kind_check(&rule, object) && json_array_size(flaws) == 0;

	if (!good)
		api_answer_flaws(answer, flaws);
	json_decref(flaws);
	return good;
}
