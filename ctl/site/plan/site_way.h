/* ctl/site/plan/site_way.h: objects of a site file that change places. The cluster judges each change on its
 * own, so what stands in the way has to go first. Pure. */
#ifndef CTL_SITE_SITE_WAY_H
#define CTL_SITE_SITE_WAY_H

#include "ctl/site/plan/site_plan.h"
#include "store/model/model.h"

/* Where a host or pool has what another one of the plan gets, or is outside of its subnet when that
 * has changed, a step before all others has it given up. */
void site_way_make(struct site_plan *plan);
/* Subnets that cannot change so, told as site_error(). */
void site_way_check(struct site *site, const struct site_have *have, const struct site_plan *plan);
/* Returns a subnet of the file that overlaps `subnet`, or NULL. */
const struct site_object *site_way_find_overlap(const struct site *site, const Pxe__Subnet *subnet);
/* Explains the planner's refusal of a subnet that has leases, where the file offers a remedy. */
void site_way_report_leases(struct site *site, const struct site_plan *plan,
	const struct site_step *step, const struct model_result *refusal);

#endif
