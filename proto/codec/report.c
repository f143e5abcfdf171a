#include "proto/codec/report.h"

#include "proto/base/mem.h"
#include "proto/codec/diagnostic.h"
#include "proto/codec/msg_json.h"
#include "proto/codec/refusal.h"
#include "proto/diag/codes/general.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

void report_init(struct report *report)
{
	report->json = mem_check(json_pack("{s:[], s:[], s:[]}", "warnings", "notes", "errors"));
	report->by_name = mem_check(json_object());
}

void report_fini(struct report *report)
{
	json_decref(report->json);
	json_decref(report->by_name);
}

static void merge_result(struct report *report, json_t *result)
{
	const char *name = json_string_value(json_object_get(result, "name"));
	json_t *known;

	if (name == NULL)
		return;
	if (json_object_get(report->json, "results") == NULL)
		json_object_set_new(report->json, "results", json_array());
	known = json_object_get(report->by_name, name);
	if (known == NULL) {
		known = json_object();
		json_object_set_new(report->by_name, name, known);
		json_array_append(json_object_get(report->json, "results"), known);
	}
	json_object_update(known, result);
}

static bool is_remarks(const char *member)
{
	return strcmp(member, "warnings") == 0 || strcmp(member, "notes") == 0 ||
	       strcmp(member, "errors") == 0;
}

void report_merge(struct report *report, json_t *part)
{
	const char *member;
	json_t *value;

	json_object_foreach(part, member, value)
	{
		if (strcmp(member, "results") == 0)
			for (size_t i = 0; i < json_array_size(value); i++)
				merge_result(report, json_array_get(value, i));
		else if (is_remarks(member))
			json_array_extend(json_object_get(report->json, member), value);
		else
			json_object_set(report->json, member, value);
	}
}

void report_merge_lines(struct report *report, const char *text, size_t bytes, size_t max_bytes)
{
	const char *end;

	for (size_t at = 0; (end = memchr(text + at, '\n', bytes - at)) != NULL;) {
		const size_t length = (size_t)(end - text) - at;
		json_t *part = length <= max_bytes ? json_loadb(text + at, length, 0, NULL) : NULL;

		if (part != NULL) {
			report_merge(report, part);
			max_bytes -= length;
		} else if (length > 0) {
			json_object_set_new(report->json, "truncated", json_true());
		}
		json_decref(part);
		at += length + 1;
	}
}

void report_end(struct report *report)
{
	const char *name;
	json_t *result;

	json_object_foreach(report->by_name, name, result)
	{
		const char *outcome = json_string_value(json_object_get(result, "outcome"));
		if (outcome != NULL && strcmp(outcome, REPORT_RUNNING) == 0)
			json_object_set_new(result, "outcome", json_string(REPORT_UNKNOWN));
	}
}

json_t *report_part_message(const ProtobufCMessage *message)
{
	char *text = mem_check(msg_json(message, false));
	json_t *json = json_loads(text, 0, NULL);

	/* Jansson's integers end at INT64_MAX. */
	if (json == NULL)
		json = json_loads(text, JSON_DECODE_INT_AS_REAL, NULL);
	free(text);
	return mem_check(json);
}

/* ---- results */

json_t *report_part_result(const char *name, const char *outcome, json_t *members)
{
	json_t *result = json_pack("{s:o, s:s*}", "name", msg_json_text(name), "outcome", outcome);

	json_object_update_missing_new(result, members);
	return json_pack("{s:[o]}", "results", result);
}

static const char *text_of(const json_t *object, const char *member)
{
	return json_string_value(json_object_get(object, member));
}

json_t *report_part_success(const char *name, const json_t *done)
{
	const char *cancelled = text_of(done, "cancelled");
	json_t *detail = json_object_get(done, "detail");

	if (cancelled != NULL && strcmp(cancelled, "CANCELLED_UNKNOWN") == 0)
		cancelled = NULL;
	return report_part_result(name, REPORT_DONE,
		json_pack("{s:O*, s:O*, s:s*}", "revision", json_object_get(done, "revision"),
			"text", json_string_length(detail) > 0 ? detail : NULL, "cancelled",
			cancelled));
}

json_t *report_part_failure(const char *name, const json_t *error)
{
	const json_t *item = json_array_get(json_object_get(error, "errors"), 0);

	return report_part_result(name, NULL,
		json_pack("{s:s, s:s, s:s*}", "code", text_of(item, "code"), "text",
			text_of(item, "text"), "fact", text_of(item, "fact")));
}

/* ---- remarks */

static json_t *optional_text(const char *text)
{
	return text != NULL && text[0] != '\0' ? msg_json_text(text) : NULL;
}

static json_t *optional_number(unsigned number)
{
	return number != 0 ? json_integer(number) : NULL;
}

json_t *report_part_text(const struct report_remark *remark, const char *general_code)
{
	const char *code = remark->advice.code;

	if (code == NULL && remark->refusal != NULL && remark->refusal->code[0] != '\0')
		code = remark->refusal->code;
	return mem_check(json_pack("{s:o, s:o, s:o*}", "code",
		msg_json_text(code != NULL ? code : general_code), "text",
		msg_json_text(remark->text), "fact",
		remark->fact != NULL ? msg_json_text(remark->fact) : NULL));
}

static void add_refusal(const Pxe__Refusal *refusal, json_t *error)
{
	json_t *members = refusal_json(refusal);

	if (refusal->fact[0] != '\0')
		json_object_set(members, "fact", json_object_get(members, "text"));
	json_object_update_missing_new(error, members);
}

json_t *report_part_remark(const char *list, const struct report_remark *remark, const char *name)
{
	const char *kind = remark->kind != NULL && remark->kind[0] != '\0' ? remark->kind : "other";
	const bool is_error = strcmp(list, "errors") == 0;
	json_t *item = json_pack(
		"{s:s, s:o*}", "kind", kind, "object", diagnostic_object_json(remark->advice));

	json_object_update_new(item, report_part_text(remark, is_error ? kind : CODE_NAME(other)));
	json_object_update_new(item,
		json_pack("{s:o*, s:o*, s:o*, s:o*, s:o*, s:o*}", "name", optional_text(name),
			"field", optional_text(remark->field), "remedy",
			optional_text(remark->remedy), "file", optional_text(remark->file), "line",
			optional_number(remark->line), "column", optional_number(remark->column)));
	if (remark->node_kind != NULL)
		json_object_set_new(item, "node_kind", optional_text(remark->node_kind));

	if (remark->refusal != NULL)
		add_refusal(remark->refusal, item);
	return json_pack("{s:[o]}", list, item);
}
