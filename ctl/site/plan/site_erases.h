/* ctl/site/plan/site_erases.h: which one-time boots of a plan erase a disk [P10]. Pure, but uses the heap.
 *
 * It judges each profile as the plan leaves it, with the variables and kernel arguments of the host
 * and of the groups that it names. If only another scope makes a profile erase, the answer is "unknown".
 */
#ifndef CTL_SITE_SITE_ERASES_H
#define CTL_SITE_SITE_ERASES_H

#include "ctl/site/plan/site_plan.h"

/* Sets site_step.erases and site_plan.erasing. */
void site_erases_mark(
	const struct site *site, const struct site_have *have, struct site_plan *plan);

#endif
