#include "node/manage/api/route/api_answer.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/codec/diagnostic.h"
#include "proto/codec/msg_json.h"
#include "proto/codec/outcome.h"
#include "proto/codec/refusal.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/once.h"
#include "proto/finding/health.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_field.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/rule.h"

#include <assert.h>
#include <jansson.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ERROR_BYTES 1024

void api_answer_fini(struct api_answer *answer)
{
	free(answer->body);
	*answer = (struct api_answer){0};
}

/* Appends the members of the JSON object `members` to the body, and releases the object. */
static void add_members(struct api_answer *answer, json_t *members)
{
	char *text = json_dumps(members, JSON_ENSURE_ASCII), *body = answer->body;

	if (text != NULL && body != NULL) {
		answer->body = mem_printf("%.*s, %s", (int)strlen(body) - 1, body, text + 1);
		free(body);
	}
	free(text);
	json_decref(members);
}

/* ---- refusals */

static unsigned http_status_of(Pxe__AdminStatus status)
{
	switch (status) {
	case PXE__ADMIN_STATUS__ADMIN_OK: return 200;
	case PXE__ADMIN_STATUS__ADMIN_NO: return 409;
	case PXE__ADMIN_STATUS__ADMIN_INVALID: return 400;
	case PXE__ADMIN_STATUS__ADMIN_NO_QUORUM: return 503;
	case PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED: return 403;
	case PXE__ADMIN_STATUS__ADMIN_NOT_FOUND: return 404;
	case PXE__ADMIN_STATUS__ADMIN_CONFLICT: return 409;
	case PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME: return 504;
	case PXE__ADMIN_STATUS__ADMIN_REFUSED: return 422;
	case _PXE__ADMIN_STATUS_IS_INT_SIZE: break;
	}
	return 500;
}

/* The member "code" is the exit code, as it always was, so the diagnostic code has another name. */
static void set_error(
	struct api_answer *answer, Pxe__AdminStatus status, const char *code, const char *text)
{
	char *quoted = mem_check(msg_json_string(text));

	api_answer_fini(answer);
	answer->status = http_status_of(status);
	answer->body = mem_printf("{\"error\": %s, \"error_code\": \"%s\", \"code\": %d}", quoted,
		code[0] != '\0' ? code : diagnostic_general_code(status), (int)status);
	free(quoted);
}

bool api_answer_refuse(struct api_answer *answer, Pxe__AdminStatus status, const char *format, ...)
{
	char text[ERROR_BYTES];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	set_error(answer, status, "", text);
	return false;
}

bool api_answer_refuse_as(struct api_answer *answer, Pxe__AdminStatus status,
	struct diag_advice advice, const char *format, ...)
{
	struct diag refusal;
	va_list args;

	va_start(args, format);
	diag_vset(&refusal, advice, format, args);
	va_end(args);
	set_error(answer, status, refusal.code != NULL ? refusal.code : "", refusal.text);
	return false;
}

void api_flaws_add(json_t *flaws, const char *field, size_t index, const char *text)
{
	if (json_array_size(flaws) < API_FLAWS_MAX) {
		json_array_append_new(
			flaws, json_pack("{s:s, s:I, s:o}", "field", field, "index",
				       (json_int_t)index, "error", msg_json_text(text)));
	}
}

void api_answer_flaws(struct api_answer *answer, json_t *flaws)
{
	const json_t *first = json_array_get(flaws, 0);
	const char *error = json_string_value(json_object_get(first, "error"));
	const char *field = json_string_value(json_object_get(first, "field"));

	set_error(answer, PXE__ADMIN_STATUS__ADMIN_INVALID, CODE_NAME(invalid_value),
		error != NULL ? error : "this object is not valid");
	add_members(
		answer, json_pack("{s:s*, s:O}", "field",
				field != NULL && field[0] != '\0' ? field : NULL, "flaws", flaws));
}

bool api_answer_name_field(struct api_answer *answer, const char *field)
{
	if (field[0] != '\0')
		add_members(answer, json_pack("{s:o}", "field", msg_json_text(field)));
	return false;
}

/* Terminals get its second line indented. */
void api_answer_refused(struct api_answer *answer, const struct api_part *part)
{
	char text[ERROR_BYTES];
	size_t used = 0;

	for (size_t i = 0; i < part->message_bytes && used + 1 < sizeof text; i++) {
		char c = (char)part->message[i];
		if (c == '\n')
			c = ' ';
		if (c != ' ' || used == 0 || text[used - 1] != ' ')
			text[used++] = c;
	}
	text[used] = '\0';
	Pxe__Refusal *refusal = part->refusal != NULL ? pxe__refusal__unpack(NULL,
								part->refusal_bytes, part->refusal)
						      : NULL;

	set_error(answer, part->status, refusal != NULL ? refusal->code : "", text);
	if (refusal != NULL)
		add_members(answer, refusal_json(refusal));
	pxe__refusal__free_unpacked(refusal, NULL);
}

/* ---- ETags */

void api_etag(const ProtobufCMessage *object, char ret_etag[API_ETAG_BYTES])
{
	ProtobufCBinaryData packed = msg_pack(object);
	uint8_t hash[16];
	char hex[17];

	crypto_generichash(hash, sizeof hash, packed.data, packed.len, NULL, 0);
	free(packed.data);
	snprintf(ret_etag, API_ETAG_BYTES, "\"%s\"", text_hex_format(hash, 8, hex, sizeof hex));
}

bool api_etag_fits(const char *header, const char *etag)
{
	const char *at = strstr(header, etag);

	return strcmp(header, "*") == 0 || (etag[0] != '\0' && at != NULL);
}

/* ---- answers */

void api_answer_object(struct api_answer *answer, const ProtobufCMessage *object)
{
	api_answer_fini(answer);
	answer->status = 200;
	answer->body = msg_json(object, false);
	api_etag(object, answer->etag);
}

void api_answer_add_host_ip(struct api_answer *answer, const struct api_replies *replies)
{
	Pxe__ObjectList *list =
		(Pxe__ObjectList *)(void *)api_replies_join(replies, &pxe__object_list__descriptor);

	if (list != NULL && list->n_hosts == 1 && list->hosts[0]->ip.len > 0) {
		const Pxe__Host *host = list->hosts[0];
		json_t *more = json_array();

		for (size_t i = 0; i < host->n_more_ip; i++)
			json_array_append_new(
				more, json_string(TEXT_IP(msg_ip_get(host->more_ip[i]))));
		add_members(answer, json_pack("{s:s, s:o}", "ip", TEXT_IP(msg_ip_get(host->ip)),
					    "more_ip", more));
	}
	pxe__object_list__free_unpacked(list, NULL);
}

/* {"NAME": [...]} */
static char *named_list(const char *name, ProtobufCMessage *const *messages, size_t count)
{
	char *list = msg_json_list((const ProtobufCMessage *const *)messages, count, false);
	char *body = NULL;

	if (list != NULL && asprintf(&body, "{\"%s\": %s}", name, list) < 0)
		body = NULL;
	free(list);
	return body;
}

/* Each event is a message of its own. */
static char *events_json(const struct api_replies *replies)
{
	struct api_part part;
	size_t at = 0, count = 0;
	ProtobufCMessage **events = NULL;
	char *body;

	while (api_replies_next(replies, &at, &part)) {
		Pxe__Event *event = part.body_case != PXE__ADMIN_REPLY__BODY_EVENT
					    ? NULL
					    : pxe__event__unpack(NULL, part.body_bytes, part.body);
		if (event != NULL)
			ARRAY_PUSH(events, count, &event->base);
	}
	body = named_list("events", events, count);
	for (size_t i = 0; i < count; i++)
		protobuf_c_message_free_unpacked(events[i], NULL);
	free(events);
	return body;
}

static void add_earlier(struct api_answer *answer, const struct api_part *last)
{
	Pxe__BootLogRest *rest = pxe__boot_log_rest__unpack(NULL, last->body_bytes, last->body);

	if (rest != NULL)
		add_members(answer, json_pack("{s:I}", "earlier", (json_int_t)rest->earlier));
	pxe__boot_log_rest__free_unpacked(rest, NULL);
}

static char *part_json(const ProtobufCMessage *message, const char *name)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);

	assert(field != NULL && field->label == PROTOBUF_C_LABEL_REPEATED);
	return named_list(name, *(ProtobufCMessage *const **)msg_field_at(message, field->offset),
		*(const size_t *)msg_field_at(message, field->quantifier_offset));
}

static char *status_health_json(const Pxe__Status *status)
{
	struct findings reasons = {.count = 0}, warnings = {.count = 0};
	bool is_ready = health_of(status, &reasons);
	char *body;

	health_warnings(status, &warnings);
	body = health_json(is_ready, &reasons, &warnings, false);
	finding_clear(&reasons);
	finding_clear(&warnings);
	return body;
}

static char *message_json(const struct api_route *route, const struct api_part *last,
	const struct api_replies *replies)
{
	const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field(
		&pxe__admin_reply__descriptor, (unsigned)last->body_case);
	ProtobufCMessage *message;
	char *body;

	if (field == NULL || field->type != PROTOBUF_C_TYPE_MESSAGE)
		return NULL;
	message = api_replies_join(replies, field->descriptor);
	if (message == NULL)
		return NULL;
	if (route->what == API_HEALTH && message->descriptor == &pxe__status__descriptor)
		body = status_health_json((const Pxe__Status *)(const void *)message);
	else
		body = route->part != NULL ? part_json(message, route->part)
					   : msg_json(message, false);
	protobuf_c_message_free_unpacked(message, NULL);
	return body;
}

/* The message of a successful change has one warning on each line (node/manage/admin/server/admin_warn.h). */
static void add_warnings(struct api_answer *answer, const struct api_part *done)
{
	char *lines = mem_strndup((const char *)done->message, done->message_bytes), *rest = lines;
	json_t *messages = json_array(), *details = json_array();

	while (rest != NULL) {
		json_t *warning = json_loads(strsep(&rest, "\n"), 0, NULL);

		json_array_append(messages, json_object_get(warning, "message"));
		json_object_del(warning, "message");
		json_array_append_new(details, warning);
	}
	add_members(
		answer, json_pack("{s:o, s:o}", "warnings", messages, "warning_details", details));
	free(lines);
}

/* The answer keeps the members of the change, which was committed. */
static void fail_if_late(struct api_answer *answer, const struct api_part *last)
{
	Pxe__ChangeDone *done = pxe__change_done__unpack(NULL, last->body_bytes, last->body);

	if (done != NULL && outcome_is_late(done->cancelled)) {
		answer->status = http_status_of(PXE__ADMIN_STATUS__ADMIN_NO);
		add_members(
			answer, json_pack("{s:o, s:s, s:i}", "error", msg_json_text(done->detail),
					"error_code", CODE_NAME(cancelled_late), "code",
					PXE__ADMIN_STATUS__ADMIN_NO));
	}
	pxe__change_done__free_unpacked(done, NULL);
}

void api_answer_read(
	struct api_answer *answer, const struct api_route *route, const struct api_replies *replies)
{
	struct api_part last;

	if (!api_replies_last(replies, &last)) {
		api_answer_refuse(
			answer, PXE__ADMIN_STATUS__ADMIN_REFUSED, "the node's reply is malformed");
		return;
	}
	if (last.status != PXE__ADMIN_STATUS__ADMIN_OK) {
		api_answer_refused(answer, &last);
		return;
	}
	api_answer_fini(answer);
	answer->status = api_route_status(route);
	answer->body = route->asks == PXE__ADMIN_REQUEST__BODY_BOOT_LOG
			       ? events_json(replies)
			       : message_json(route, &last, replies);
	if (last.body_case == PXE__ADMIN_REPLY__BODY_BOOT_LOG_REST)
		add_earlier(answer, &last);
	if (answer->body == NULL) {
		api_answer_refuse(answer, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"this node has too little memory for the response; request less data");
	} else if (last.body_case == PXE__ADMIN_REPLY__BODY_DONE) {
		if (last.message_bytes > 0)
			add_warnings(answer, &last);
		fail_if_late(answer, &last);
	}
}
