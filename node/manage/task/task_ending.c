#include "node/manage/task/task_ending.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/codec/msg_json.h"
#include "store/model/apply/task_record.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum detail { ALL, ONLY_ERRORS, NOTHING };

static json_t *tail(const json_t *string, size_t max_bytes)
{
	const char *text = json_is_string(string) ? json_string_value(string) : "";
	const size_t bytes = strlen(text);

	if (bytes <= max_bytes)
		return json_string(text);
	const char *kept = text + bytes - max_bytes, *line = strchr(kept, '\n');
	char *cut = mem_printf("(the beginning is omitted)\n%s",
		line != NULL && line[1] != '\0' ? line + 1 : kept);
	json_t *json = msg_json_text(cut);

	free(cut);
	return json;
}

/* Takes over `errors`, which may be NULL. */
static json_t *result_with(json_t *errors)
{
	return json_pack("{s:[], s:[], s:o}", "warnings", "notes", "errors",
		errors != NULL ? errors : json_array());
}

static json_t *shorten(json_t *result, enum detail detail)
{
	if (detail == ALL && result != NULL)
		return json_incref(result);
	json_t *rest = result_with(
		detail == ONLY_ERRORS ? json_incref(json_object_get(result, "errors")) : NULL);

	json_object_set_new(rest, "truncated", json_true());
	return rest;
}

char *task_ending_of(const json_t *task)
{
	/* The last form fits even if each byte of both texts needs an escape sequence. */
	static const struct {
		size_t text_bytes;
		enum detail detail;
	} forms[] = {{TASK_RECORD_RESULT_MAX, ALL}, {1024, ALL}, {1024, ONLY_ERRORS},
		{1024, NOTHING}, {256, NOTHING}};
	char *text = NULL;

	for (size_t i = 0; text == NULL; i++) {
		assert(i < ARRAY_COUNT(forms));
		json_t *ending = mem_check(json_pack("{s:O, s:o, s:o, s:o}", "code",
			json_object_get(task, "code"), "output",
			tail(json_object_get(task, "output"), forms[i].text_bytes), "messages",
			tail(json_object_get(task, "messages"), forms[i].text_bytes), "result",
			shorten(json_object_get(task, "result"), forms[i].detail)));

		if (json_dumpb(ending, NULL, 0, JSON_COMPACT) <= TASK_RECORD_RESULT_MAX)
			text = mem_check(json_dumps(ending, JSON_COMPACT));
		json_decref(ending);
	}
	return text;
}

static json_t *error_json(enum task_ending_code code, const char *text)
{
	const char *kind = code == TASK_ENDING_CONFLICT  ? "conflict"
			   : code == TASK_ENDING_REFUSED ? "refused"
							 : "unknown";

	return mem_check(json_pack("{s:i, s:s, s:s+, s:o}", "code", (int)code, "output", "",
		"messages", text, "\n", "result",
		result_with(
			json_pack("[{s:s, s:s, s:s}]", "kind", kind, "code", kind, "text", text))));
}

char *task_ending_of_error(enum task_ending_code code, const char *text)
{
	json_t *json = error_json(code, text);
	char *ending = task_ending_of(json);

	json_decref(json);
	return ending;
}

json_t *task_ending_parse(const char *ending)
{
	if (ending == NULL)
		return json_pack("{s:s, s:s, s:o}", "output", "", "messages", "", "result",
			result_with(NULL));
	json_t *json = json_loads(ending, 0, NULL);

	if (json_is_integer(json_object_get(json, "code")))
		return json;
	json_decref(json);
	return error_json(TASK_ENDING_UNKNOWN, "the stored result of the task is malformed");
}
