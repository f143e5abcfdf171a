#include "node/manage/admin/server/admin_warn.h"

#include "node/boot/check/boot_survey.h"
#include "node/manage/admin/server/admin_impl.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/codec/diagnostic.h"
#include "proto/codec/msg_json.h"
#include "store/model/lookup/usage.h"

#include <stdlib.h>
#include <string.h>

/* The diagnostics of a reply stop here, so that it remains small. */
#define OBJECT_LINES_BYTES (32u << 10)
/* A survey of so few hosts is not cached, because machines and files change without a revision. */
#define SURVEY_FEW_HOSTS    500
#define SURVEY_HOSTS_PER_MS 5  /* of its lag: 20 s with 100 000 hosts */
#define SURVEY_IDLE_FACTOR  15 /* of that lag, while the configuration does not change */

static void add_line(void *ctx, const struct warning *warning)
{
	struct admin_warnings *warnings = ctx;
	json_t *json = warning_json(warning);
	json_object_set_new(json, "message", msg_json_text(warning->message));
	char *line = mem_check(json_dumps(json, JSON_COMPACT));
	strbuf_item(&warnings->lines, "\n", "%s", line);
	free(line);
	json_decref(json);
}

struct warning_check admin_warn_into(struct admin_warnings *warnings)
{
	return (struct warning_check){.report = add_line, .ctx = warnings};
}

static const char *member_of(const json_t *warning, const char *name)
{
	const char *text = json_string_value(json_object_get(warning, name));

	return text != NULL ? text : "";
}

static Pxe__Diagnostic *diagnostic_of_line(const json_t *warning)
{
	const json_t *object = json_object_get(warning, "object");
	const char *text = member_of(warning, "message"), *fact = member_of(warning, "text");
	const struct diag_advice advice = {.code = member_of(warning, "code"),
		.tail = text + strnlen(text, strlen(fact)),
		.kind = object != NULL ? member_of(object, "kind") : NULL,
		.name = member_of(object, "name"),
		.field = member_of(warning, "field")};
	Pxe__Diagnostic *message = diagnostic_new(advice, "%s", fact);

	message->kind = mem_strdup(member_of(warning, "kind"));
	message->index = (uint32_t)json_integer_value(json_object_get(warning, "index"));
	return message;
}

/* Replaces the JSON of each line by its message. */
static void split_lines(struct admin_warnings *warnings)
{
	char *all = warnings->lines.text, *rest = all;

	warnings->lines = (struct strbuf){0};
	while (rest != NULL) {
		json_t *warning = json_loads(strsep(&rest, "\n"), 0, NULL);

		strbuf_item(&warnings->lines, "\n", "%s", member_of(warning, "message"));
		if (warnings->lines.bytes < OBJECT_LINES_BYTES)
			ARRAY_PUSH(warnings->items, warnings->count, diagnostic_of_line(warning));
		json_decref(warning);
	}
	free(all);
}

char *admin_warnings_finish(struct admin_warnings *warnings, Pxe__AdminReply *reply)
{
	static char none[] = "";

	if (!warnings->is_for_web)
		split_lines(warnings);
	reply->diagnostics = warnings->items;
	reply->n_diagnostics = warnings->count;
	return warnings->lines.text != NULL ? warnings->lines.text : none;
}

void admin_warnings_fini(struct admin_warnings *warnings)
{
	for (size_t i = 0; i < warnings->count; i++)
		pxe__diagnostic__free_unpacked(warnings->items[i], NULL);
	free(warnings->items);
	free(warnings->lines.text);
}

struct boot_survey *admin_warn_survey(struct admin *admin, bool may_lag)
{
	const struct model *model = admin_model(admin);
	struct admin_survey_cache *cache = &admin->survey_cache;
	const uint64_t hosts = usage_of(model, USAGE_HOSTS).used;
	const uint64_t now_ms = uv_now(admin->config.loop), lag_ms = hosts / SURVEY_HOSTS_PER_MS;
	const bool is_current =
		cache->revision == model_revision(model) && cache->epoch == model_epoch(model);

	if (cache->survey != NULL && hosts > SURVEY_FEW_HOSTS && (is_current || may_lag) &&
		now_ms - cache->made_ms < (is_current ? SURVEY_IDLE_FACTOR * lag_ms : lag_ms))
		return cache->survey;
	boot_survey_free(cache->survey);
	*cache = (struct admin_survey_cache){
		boot_survey_new((struct boot_survey_options){.lists = admin->config.lists}),
		model_epoch(model), model_revision(model), now_ms};
	boot_survey_add_all(cache->survey, model);
	return cache->survey;
}
