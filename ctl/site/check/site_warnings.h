/* ctl/site/check/site_warnings.h: the warnings of proto/rule/review for a site file, with their places. */
#ifndef CTL_SITE_CHECK_SITE_WARNINGS_H
#define CTL_SITE_CHECK_SITE_WARNINGS_H

#include "ctl/site/plan/site_plan.h"

/* Runs the rules on a whole file, without the cluster. */
void site_warnings_add_offline(struct site *site);
/* Adds what no node sees: the warnings of the objects that the plan leaves as they are. */
void site_warnings_add_local(
	struct site *site, const struct site_have *have, const struct site_plan *plan);
/* Runs the rules on a plan that no node has reviewed: the file has errors, or the key is a viewer's.
 * The caller frees the result. */
Pxe__Review *site_warnings_of_plan(const struct site_have *have, const struct site_plan *plan);
/* Adds a warning of a review at the value that it is about, unless the file's own checks cover it. */
void site_warnings_place(
	struct site *site, const struct site_plan *plan, const Pxe__Diagnostic *warning);

#endif
