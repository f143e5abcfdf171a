#include "proto/rule/review/review_style.h"

#include "proto/base/url_mask.h"
#include "proto/codec/diagnostic.h"
#include "proto/rule/kind.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
