/* ctl/site/site_review.h: gets the verdict and the warnings of a plan from a node, and presents them. */
#ifndef CTL_SITE_SITE_REVIEW_H
#define CTL_SITE_SITE_REVIEW_H

#include "ctl/site/apply/site_confirm.h"
#include "ctl/site/apply/site_send.h"

/* All zero is empty. */
struct site_review {
	struct site_trial trial;
	bool is_complete; /* a node has tried the whole plan, so `effects` has all of its harms */
	struct site_effects effects;
};

/* Replaces the review by that of a new plan. The warnings about values become remarks of the site, but
 * only those of the first plan. The plan gets the node's answer to which of its steps erase a disk. */
void site_review_make(struct site_review *review, struct ctl *ctl, struct site *site,
	const struct site_have *have, struct site_plan *plan);
/* Prints and records why a trial or a commit has failed with the exit code `result`, followed by the
 * further refusals that the trial has found. */
void site_review_print_failure(const struct site_review *review, const struct ctl *ctl,
	const struct site_plan *plan, const struct site_outcome *outcome, int result);
void site_review_fini(struct site_review *review);

#endif
