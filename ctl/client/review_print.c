#include "ctl/client/review_print.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/client/client_impl.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/url_mask.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/review.h"
#include "proto/diag/codes/security.h"
#include "proto/rule/kind.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define LINES_MAX 20 /* of one kind */
#define NAMES_MAX 8

struct review_memory *review_memory_of(const struct ctl *ctl)
{
	return &ctl->client->review;
}

void review_memory_fini(struct review_memory *memory)
{
	text_set_fini(&memory->shown);
	text_set_fini(&memory->committed);
	text_set_fini(&memory->accepted);
	pxe__review__free_unpacked(memory->pending, NULL);
}

static const Pxe__DiagnosticObject *object_of(const Pxe__Diagnostic *warning)
{
	static const Pxe__DiagnosticObject none = PXE__DIAGNOSTIC_OBJECT__INIT;

	return warning->object != NULL ? warning->object : &none;
}

/* ---- the report */

static void record(const struct ctl *ctl, const struct review_item *item)
{
	struct review_remark masked = review_remark_of(item->warning, item->style);
	struct report_remark remark = masked.remark;

	if (item->place != NULL) {
		remark.file = item->place->file;
		remark.line = item->place->line;
		remark.column = item->place->column;
	}
	ctl_record_remark(ctl, "warnings", &remark);
	review_remark_fini(&masked);
}

/* ---- the terminal */

/* Names the objects that have the text of the first item. */
static void add_objects(struct strbuf *text, const struct review_item *items, size_t count)
{
	size_t found = 0;

	for (size_t i = 0; i < count; i++) {
		const Pxe__DiagnosticObject *object = object_of(items[i].warning);

		if (strcmp(items[i].warning->text, items[0].warning->text) == 0 &&
			found++ < NAMES_MAX)
			strbuf_printf(text, "%s%s %s", i == 0 ? "\n  This applies to " : ", ",
				object->kind, object->name);
	}
	if (found > NAMES_MAX)
		strbuf_printf(text, " and %zu more", found - NAMES_MAX);
}

static void show_first(const struct ctl *ctl, const struct review_item *items, size_t count)
{
	const Pxe__Diagnostic *warning = items[0].warning;
	const struct yaml_node *place = items[0].place;
	char *masked = url_mask_text(ctl->omits_remedies ? warning->fact : warning->text);
	struct strbuf text = {0};

	strbuf_add(&text, masked);
	if (review_memory_of(ctl)->is_plural && items[0].style == REVIEW_RULE)
		add_objects(&text, items, count);
	if (place != NULL)
		fprintf(ctl->err, "%s:%u:%u: ", place->file, place->line, place->column);
	ctl_show_remark(
		ctl, warning->is_note ? CTL_HINT : CTL_WARNING, text.text != NULL ? text.text : "");
	free(text.text);
	free(masked);
}

/* The authority's warning comes with every change of the settings until it is replaced. */
static bool is_hidden(const struct ctl *ctl, const struct review_item *item)
{
	if (item->is_placed || diagnostic_is_harm(item->warning))
		return item->is_placed && !ctl->quiet;
	return ctl->quiet && (item->style == REVIEW_RULE ||
				     strcmp(item->warning->code, CODE_NAME(authority_names)) == 0);
}

static void show(const struct ctl *ctl, const struct review_item *items, size_t count)
{
	size_t lines[WARNING_KINDS + 1][2] = {0}, more = 0;
	struct text_set texts = {0};

	fflush(ctl->out);
	for (size_t i = 0; i < count; i++) {
		if (is_hidden(ctl, &items[i]) || !text_set_add(&texts, items[i].warning->text))
			continue;
		const enum warning_kind kind = review_kind_of(items[i].warning);

		if (review_is_wide_risk(kind, object_of(items[i].warning)->kind) ||
			lines[kind][diagnostic_is_harm(items[i].warning)]++ < LINES_MAX)
			show_first(ctl, items + i, count - i);
		else
			more++;
	}
	if (more > 0)
		fprintf(ctl->err, "and %zu more warnings of these kinds\n", more);
	text_set_fini(&texts);
}

/* ---- both */

static bool remember(struct review_memory *memory, const Pxe__Diagnostic *warning)
{
	const Pxe__DiagnosticObject *object = object_of(warning);
	char *key = mem_printf("%s %s\n%s", object->kind, object->name, warning->text);
	const bool is_new = text_set_add(&memory->shown, key);

	free(key);
	text_set_add(&memory->shown, warning->text);
	return is_new &&
	       (diagnostic_is_harm(warning) || !text_set_has(&memory->committed, warning->text));
}

void review_print(const struct ctl *ctl, const struct review_item *items, size_t count)
{
	struct review_item *added = NULL;
	size_t added_count = 0;

	for (size_t i = 0; i < count; i++) {
		if (!remember(review_memory_of(ctl), items[i].warning))
			continue;
		ARRAY_PUSH(added, added_count, items[i]);
		if (!items[i].is_placed)
			record(ctl, &items[i]);
	}
	show(ctl, added, added_count);
	free(added);
}

/* ---- consent */

static int ask_consent(const struct ctl *ctl, const struct text_set *codes)
{
	struct strbuf list = {0};

	for (size_t i = 0; i < codes->count; i++)
		strbuf_item(&list, ", ", "%s", codes->texts[i]);
	const int result = (int)ctl_confirm_as(ctl, (struct diag_advice){.code = codes->texts[0]},
		"This change has been stopped, because it would do the harm described above (%s).",
		list.text);

	free(list.text);
	return result;
}

int review_confirm(const struct ctl *ctl, const struct review_item *items, size_t count)
{
	struct review_memory *memory = review_memory_of(ctl);
	struct review_item *harms = NULL;
	struct text_set codes = {0}; /* of those that are not accepted yet */
	struct ctl shown = *ctl;
	size_t harm_count = 0;

	for (size_t i = 0; i < count; i++) {
		const Pxe__Diagnostic *warning = items[i].warning;

		if (!diagnostic_is_harm(warning) ||
			(ctl->adapts_profiles &&
				strcmp(warning->code, CODE_NAME(boot_file_lost)) == 0))
			continue;
		ARRAY_PUSH(harms, harm_count, items[i]);
		if (!text_set_has(&memory->accepted, warning->text) &&
			!text_set_has(&memory->accepted, warning->code))
			text_set_add(&codes, warning->code);
	}
	/* A hidden step would print the reasons for the question only after the answer. */
	if (!ctl->yes && ctl_is_step(ctl))
		shown.err = stderr;
	review_print(&shown, harms, harm_count);
	const int result = codes.count > 0 ? ask_consent(ctl, &codes) : CTL_OK;

	for (size_t i = 0; i < harm_count && result == CTL_OK; i++)
		text_set_add(&memory->accepted,
			memory->accepts_codes ? harms[i].warning->code : harms[i].warning->text);
	text_set_fini(&codes);
	free(harms);
	return result;
}

/* ---- replies */

static struct review_item *items_new(Pxe__Diagnostic *const *warnings, size_t count)
{
	struct review_item *items = mem_calloc(count + 1, sizeof *items);

	for (size_t i = 0; i < count; i++)
		items[i] = (struct review_item){.warning = warnings[i], .style = REVIEW_EFFECT};
	return items;
}

void review_print_reply(const struct ctl *ctl, Pxe__Diagnostic *const *warnings, size_t count)
{
	struct review_item *items = items_new(warnings, count);

	review_print(ctl, items, count);
	free(items);
}

int review_confirm_reply(const struct ctl *ctl, Pxe__Diagnostic *const *warnings, size_t count)
{
	struct review_item *items = items_new(warnings, count);
	const int result = review_confirm(ctl, items, count);

	free(items);
	return result;
}

void review_print_committed(const struct ctl *ctl, const Pxe__AdminReply *reply, const char *lines)
{
	for (size_t i = 0; *lines != '\0'; i++) {
		const size_t bytes = strcspn(lines, "\n");
		char *text = mem_strndup(lines, bytes);

		text_set_add(&review_memory_of(ctl)->committed, text);
		if (!text_set_has(&review_memory_of(ctl)->shown, text)) {
			if (i < reply->n_diagnostics)
				ctl_warn_of_node(ctl, reply->diagnostics[i]->kind,
					DIAGNOSTIC_AS(reply->diagnostics[i]));
			else /* a long reply has diagnostics only for its first lines */
				ctl_warn_of_node(ctl, "", CODE(other), "%s", text);
		}
		free(text);
		lines += bytes + (lines[bytes] != '\0');
	}
}

void review_print_omitted(const struct ctl *ctl, const Pxe__Review *review)
{
	if (review->omitted > 0)
		ctl_caution(ctl, CODE(warnings_omitted),
			"%" PRIu32 " further warnings of the same kinds are not listed",
			review->omitted);
}
