#include "proto/rule/review/review_list.h"

#include "proto/base/array.h"
#include "proto/base/url_mask.h"
#include "proto/codec/diagnostic.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/kind.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

_Static_assert(WARNING_KINDS < 64, "WARNING_BIT() also takes the kind of a later version");

bool review_is_wide_risk(enum warning_kind kind, const char *noun)
{
	return (kind == WARNING_ERASING_PROFILE || kind == WARNING_LOCK_UNCOVERED) &&
	       strcmp(noun, kind_noun(KIND(HOST))) != 0;
}

static void add_warning(void *ctx, const struct warning *warning)
{
	struct review_list *list = ctx;
	struct warning named = *warning;
	const bool is_harm = warning_is_harm(warning);

	if (++list->count_of[warning->kind][is_harm] > REVIEW_KIND_MIN &&
		list->count >= REVIEW_LIST_MAX &&
		!review_is_wide_risk(warning->kind, kind_noun(list->subject.kind))) {
		list->omitted++;
		return;
	}
	named.advice = ABOUT(kind_noun(list->subject.kind), list->subject.name, warning->advice);
	Pxe__Diagnostic *message = warning_message_new(&named);

	message->change = (uint32_t)list->subject.index;
	ARRAY_PUSH(list->warnings, list->count, message);
}

struct warning_check review_list_about(struct review_list *list, struct review_subject subject)
{
	list->subject = subject;
	return (struct warning_check){.report = add_warning, .ctx = list, .ignored = list->ignored};
}

Pxe__Review *review_list_take(struct review_list *list)
{
	Pxe__Review *review = edit_new(&pxe__review__descriptor);

	review->warnings = list->warnings;
	review->n_warnings = list->count;
	review->omitted = (uint32_t)list->omitted;
	*list = (struct review_list){.ignored = list->ignored};
	return review;
}

enum warning_kind review_kind_of(const Pxe__Diagnostic *warning)
{
	enum warning_kind kind = 0;

	while (kind < WARNING_KINDS && strcmp(warning_kind_name(kind), warning->kind) != 0)
		kind++;
	return kind;
}

enum review_style review_style_of(const Pxe__Diagnostic *warning)
{
	const enum warning_kind kind = review_kind_of(warning);

	if (kind == WARNING_ERASING_PROFILE || kind == WARNING_LOCK_UNCOVERED)
		return REVIEW_RISK;
	return kind == WARNING_DISARMED || kind == WARNING_ROLLOUT || kind == WARNING_CLUSTER ||
			       kind == WARNING_CARD_TAKEN || kind == WARNING_ROOT_IN_USE
		       ? REVIEW_EFFECT
		       : REVIEW_RULE;
}

/* Returns the option or setting of the warning's field, such as "var" for "vars". */
static const char *option_of(const Pxe__Diagnostic *warning)
{
	const struct kind *kind =
		warning->object != NULL ? kind_of_noun(warning->object->kind) : NULL;
	char outer[32];

	snprintf(outer, sizeof outer, "%.*s", (int)strcspn(warning->field, "."), warning->field);
	const struct field *field =
		kind != NULL ? field_by_json(field_of_type(kind->type), outer) : NULL;

	return field != NULL && field->option != NULL ? field->option : warning->field;
}

struct review_remark review_remark_of(const Pxe__Diagnostic *warning, enum review_style style)
{
	struct review_remark own = {.text = url_mask_text(warning->text),
		.fact = url_mask_text(warning->fact),
		.remedy = url_mask_text(warning->remedy)};

	own.remark = (struct report_remark){.kind = style != REVIEW_EFFECT ? warning->kind : NULL,
		.node_kind = style == REVIEW_EFFECT ? warning->kind : NULL,
		.field = style == REVIEW_RULE        ? option_of(warning)
			 : warning->field[0] != '\0' ? warning->field
						     : NULL,
		.text = style == REVIEW_RULE ? own.fact : own.text,
		.fact = style != REVIEW_RULE && own.remedy[0] != '\0' ? own.fact : NULL,
		.remedy = own.remedy,
		.advice = diagnostic_advice(warning)};
	return own;
}

void review_remark_fini(struct review_remark *remark)
{
	free(remark->text);
	free(remark->fact);
	free(remark->remedy);
}
