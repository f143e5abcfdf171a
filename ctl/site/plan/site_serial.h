/* ctl/site/plan/site_serial.h: the `once` serials of a site file [P10].
 *
 * The model decides what each serial does (store/model/lookup/lookup_serial.h), and this file explains
 * those that arm nothing. It also finds the boots that the file has armed and no longer asks for.
 */
#ifndef CTL_SITE_SITE_SERIAL_H
#define CTL_SITE_SITE_SERIAL_H

#include "ctl/site/plan/site_plan.h"

/* Adds the steps that arm and disarm, before the plan is tried. `arms_all` is --arm-after-restore. Pure. */
void site_serials_add(const struct site *site, const struct site_have *have, bool arms_all,
	struct site_plan *plan);
/* Copies their effects from the planner's steps, and removes the steps that have none. `tried` is NULL
 * if the plan is empty. Pure. */
void site_serials_settle(const struct site *site, const struct site_have *have,
	const Pxe__Plan *tried, struct site_plan *plan);

/* After the file was applied in full: makes it the source of the serials that the cluster has already, so
 * that raising them arms. A failure is printed as a warning. */
void site_serials_confirm(struct ctl *ctl, const struct site *site, const struct site_have *have);

#endif
