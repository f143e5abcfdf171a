/* ctl/site/plan/site_serial.h: the `once` serials of a site file [P10].
 *
 * The planner says what each serial does, and this file explains those that arm nothing. It adds one fact
 * that the cluster lacks: after a restore or a recovery, it vouches for the serials of a file that has
 * been applied since. Different files can have the same name, so a file counts as applied only if one of
 * its hosts was applied under that name.
 */
#ifndef CTL_SITE_SITE_SERIAL_H
#define CTL_SITE_SITE_SERIAL_H

#include "ctl/site/plan/site_plan.h"

/* Adds a step for each serial, before the plan is tried. `arms_all` is --arm-after-restore. Pure. */
void site_serials_add(const struct site *site, const struct site_have *have, bool arms_all,
	struct site_plan *plan);
/* Copies their effects from the planner's steps, and removes the steps that have none. `tried` is NULL
 * if the plan is empty. Pure. */
void site_serials_settle(
	const struct site_have *have, const Pxe__Plan *tried, struct site_plan *plan);

/* After the file was applied in full: ends the doubt about its hosts, if there is any. `is_merged`:
 * its tables changed only their columns. A failure is printed as a warning, as the doubt then remains. */
void site_serials_confirm(
	struct ctl *ctl, const struct site *site, const struct site_have *have, bool is_merged);

#endif
