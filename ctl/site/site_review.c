#include "ctl/site/site_review.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/client/review_print.h"
#include "ctl/site/check/site_warnings.h"
#include "ctl/site/read/site_impl.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/codec/diagnostic.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/profile/erases.h"
#include "proto/wording/once_text.h"

#include <stdlib.h>
#include <string.h>

void site_review_fini(struct site_review *review)
{
	site_trial_fini(&review->trial);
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
	struct review_item item = {.warning = warning,
		.style = review_style_of(warning),
		.place = object != NULL ? object->node : NULL};

	if (warning->change < plan->count && plan->steps[warning->change].step == SITE_ARM)
		item.style = REVIEW_EFFECT;
	else if (review_kind_of(warning) == WARNING_CARD_TAKEN && warning->change < plan->count &&
		 plan->steps[warning->change].object != NULL)
		item.place = site_key_node(plan->steps[warning->change].object, "mac");
	return item;
}

/* A node also knows the machines and the files of images. But it judges one of several commits without
 * the later ones, and a refused plan only in part. Then it can only add an erasure. */
static void take_erasures(const struct site_trial *trial, struct site_plan *plan)
{
	const bool is_final = plan->together && trial->result == CTL_OK;
	char disk[ONCE_TEXT_DISK_BYTES];

	for (size_t i = 0; i < trial->step_count; i++) {
		struct site_step *step = &plan->steps[i];
		const Pxe__PlanStep *tried = trial->steps[i];

		if (step->step != SITE_ARM || tried->action != PXE__PLAN_ACTION__PLAN_ARM ||
			(!is_final && tried->erases != ERASES(YES)))
			continue;
		plan->recorded -= step->only_records;
		plan->erasing -= step->erases == ERASES(YES);
		step->only_records = false;
		step->erases = tried->erases;
		plan->erasing += step->erases == ERASES(YES);
		free(step->disk);
		step->disk = is_final && tried->disk != NULL
				     ? mem_strdup(once_text_disk(tried->disk, disk))
				     : NULL;
	}
}

/* The plan explains a serial that arms nothing, in terms of the file. But another operator may have used
 * the serial since the lists were read, which changes no revision. */
static bool is_explained(const struct site_plan *plan, const Pxe__Diagnostic *warning)
{
	return review_kind_of(warning) == WARNING_SERIAL &&
	       (warning->change >= plan->count || plan->steps[warning->change].only_records);
}

void site_review_make(struct site_review *review, struct ctl *ctl, struct site *site,
	const struct site_have *have, struct site_plan *plan)
{
	struct site_trial *trial = &review->trial;
	const bool is_first = trial->review == NULL;

	site_review_fini(review);
	if (site_errors(site) == 0 && plan->count > 0)
		site_send_review(ctl, plan, have->revision, trial);
	take_erasures(trial, plan);
	/* Only a preview probes the addresses, as the commit will. */
	for (size_t i = 0; trial->is_preview && i < trial->step_count; i++)
		plan->steps[i].chosen_ip = msg_ip_get(trial->steps[i]->chosen_ip);
	review->is_complete = trial->review != NULL && trial->result == CTL_OK;
	review->effects.is_refused = trial->outcome.is_judged;
	if (trial->review == NULL)
		trial->review = site_warnings_of_plan(have, plan);
	for (size_t i = 0; i < trial->review->n_warnings; i++) {
		struct review_item item = item_of(site, plan, trial->review->warnings[i]);

		if (is_explained(plan, item.warning))
			continue;
		item.is_placed = item.style == REVIEW_RULE && is_first;
		if (item.is_placed)
			site_warnings_place(site, plan, item.warning);
		if (item.style != REVIEW_RULE || diagnostic_is_harm(item.warning))
			ARRAY_PUSH(review->effects.items, review->effects.count, item);
	}
	if (is_first) {
		site_warnings_add_local(site, have, plan);
		site->warning_count += trial->review->omitted;
	}
}

/* ---- refusals */

/* `step` may be NULL. */
static void print_refusal(
	const struct ctl *ctl, const struct site_step *step, struct report_remark remark)
{
	if (step != NULL && step->object != NULL) {
		remark.file = step->object->node->file;
		remark.line = step->object->node->line;
		remark.column = step->object->node->column;
		fprintf(ctl->err, "%s:%u:%u: error: ", remark.file, remark.line, remark.column);
	}
	if (step != NULL)
		fprintf(ctl->err, "%s %s: ", kind_noun(step->kind), step->name);
	fprintf(ctl->err, "%s\n", remark.text);
	ctl_record_remark(ctl, "errors", &remark);
}

void site_review_print_failure(const struct site_review *review, const struct ctl *ctl,
	const struct site_plan *plan, const struct site_outcome *outcome, int result)
{
	const struct site_trial *trial = &review->trial;
	Pxe__Refusal *first = pxe__refusal__unpack(NULL, outcome->refusal_bytes, outcome->refusal);
	struct report_remark remark = {.kind = ctl_exit_name((enum ctl_exit)result),
		.text = outcome->text,
		.refusal = first};

	print_refusal(ctl, outcome->refused, remark);
	pxe__refusal__free_unpacked(first, NULL);
	if (outcome->refused == NULL || outcome->refused != trial->outcome.refused)
		return;
	for (size_t i = 0; i < trial->step_count; i++) {
		for (size_t k = &plan->steps[i] == outcome->refused;
			k < trial->steps[i]->n_refusals; k++) {
			remark.refusal = trial->steps[i]->refusals[k];
			remark.text = remark.refusal->text;
			print_refusal(ctl, &plan->steps[i], remark);
		}
	}
	if (trial->is_cut || (trial->step_count > 0 && trial->step_count < plan->count))
		ctl_note(ctl,
			"the cluster has not tried the remaining changes, and may refuse more of them");
}
