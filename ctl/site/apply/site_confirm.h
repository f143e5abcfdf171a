/* ctl/site/apply/site_confirm.h: the questions before a plan loses something: removed objects, locks, and
 * disks (site_step.erases, ctl/client/review_print.h). */
#ifndef CTL_SITE_SITE_CONFIRM_H
#define CTL_SITE_SITE_CONFIRM_H

#include "ctl/client/review_print.h"
#include "ctl/site/plan/site_plan.h"
#include "proto/base/text_set.h"

/* What the operator has seen, so that a new plan asks again only if it loses something else. All
 * zero at first. */
struct site_agreed {
	char *removals, *armings;
	struct text_set unlocks; /* the texts of the warnings */
};
void site_agreed_fini(struct site_agreed *agreed);

/* The warnings of the plan's review that are shown after the plan, even with --quiet. */
struct site_effects {
	struct review_item *items;
	size_t count;
};

/* Removals need a yes. The other warnings are always printed, but only a person at a terminal is asked.
 * Returns CTL_OK to continue, or an exit code. */
int site_confirm(struct ctl *ctl, const struct site *site, const struct site_plan *plan,
	struct site_effects effects, struct site_agreed *agreed);
/* Only the warnings. */
void site_confirm_warn(struct ctl *ctl, const struct site_plan *plan, struct site_effects effects);

#endif
