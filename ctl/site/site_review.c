#include "ctl/site/site_review.h"

#include "ctl/client/review_print.h"
#include "ctl/site/check/site_warnings.h"
#include "proto/base/array.h"

#include <stdlib.h>

void site_review_fini(struct site_review *review)
{
	pxe__review__free_unpacked(review->trial.review, NULL);
	free(review->effects.items);
	*review = (struct site_review){.trial.is_preview = review->trial.is_preview};
}

static struct review_item item_of(
	const struct site *site, const struct site_plan *plan, const Pxe__Diagnostic *warning)
{
	const struct kind *kind =
		warning->object != NULL ? kind_of_noun(warning->object->kind) : NULL;
	const struct site_object *object =
		kind != NULL ? site_find(site, kind->id, warning->object->name) : NULL;
	struct review_item item = {
		warning, review_style_of(warning), object != NULL ? object->node : NULL};

	if (warning->change < plan->count && plan->steps[warning->change].step == SITE_ARM)
		item.style = REVIEW_EFFECT;
	else if (review_kind_of(warning) == WARNING_UNLOCK)
		item.style = REVIEW_RISK;
	else if (review_kind_of(warning) == WARNING_CARD_TAKEN && warning->change < plan->count &&
		 plan->steps[warning->change].object != NULL)
		item.place = site_key_node(plan->steps[warning->change].object, "mac");
	return item;
}

void site_review_make(struct site_review *review, struct ctl *ctl, struct site *site,
	const struct site_have *have, const struct site_plan *plan)
{
	struct site_trial *trial = &review->trial;
	const bool is_first = trial->review == NULL;

	site_review_fini(review);
	if (site_errors(site) == 0 && plan->count > 0)
		site_send_review(ctl, plan, have->revision, trial);
	review_memory_of(ctl)->is_local = trial->review == NULL;
	if (trial->review == NULL)
		trial->review = site_warnings_of_plan(have, plan);
	for (size_t i = 0; i < trial->review->n_warnings; i++) {
		const struct review_item item = item_of(site, plan, trial->review->warnings[i]);

		/* The plan explains a serial that arms nothing, in terms of the file. */
		if (review_kind_of(item.warning) == WARNING_SERIAL)
			continue;
		if (item.style != REVIEW_RULE)
			ARRAY_PUSH(review->effects.items, review->effects.count, item);
		else if (is_first)
			site_warnings_place(site, plan, item.warning);
	}
	if (is_first) {
		site_warnings_add_local(site, have, plan);
		site_warnings_count_omitted(site, trial->review);
	}
}
