/* ctl/site/apply/site_confirm.h: the questions before a plan removes objects or does harm. To the harms that
 * the node has found, it adds those that only a file can do: ending a lock, and arming an erasure. */
#ifndef CTL_SITE_SITE_CONFIRM_H
#define CTL_SITE_SITE_CONFIRM_H

#include "ctl/client/review_print.h"
#include "ctl/site/plan/site_plan.h"

/* The warnings of the plan's review that are shown after the plan, even with --quiet. */
struct site_effects {
	struct review_item *items;
	size_t count;
	bool is_refused;  /* the cluster will refuse the plan */
	bool awaits_push; /* the review has seen images that the file is about to replace */
};

/* Returns CTL_OK to continue, or an exit code. *agreed is NULL at first, and the caller frees it. It keeps the
 * removals that the operator has seen, so that a new plan asks again only if it removes something else. */
int site_confirm(struct ctl *ctl, const struct site *site, const struct site_plan *plan,
	struct site_effects effects, char **agreed);
/* Only the warnings. */
void site_confirm_warn(struct ctl *ctl, const struct site_plan *plan, struct site_effects effects);
bool site_confirm_has_harm(const struct site_plan *plan, struct site_effects effects);

/* A site file hides no host that is about to be erased [P10]. A file disarms only what it has armed, and
 * not the boot of an operator or a rollout.
 *
 * Warns of each host of the file that remains armed to erase, or waits in a rollout that erases. Those
 * that the plan itself arms have their own warning. `is_applied`: the plan was committed after `have`
 * was read. Blocks on the cluster. */
void site_armed_warn(struct ctl *ctl, const struct site *site, const struct site_have *have,
	const struct site_plan *plan, bool is_applied);

#endif
