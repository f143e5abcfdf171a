/* ctl/site/plan/site_columns.h: leaves out the tentative columns (site_table.h) whose settings the
 * cluster would refuse, and reports the others.
 *
 * A wrong cell must not change the host of another row. The table therefore has an error if a column is
 * left out although its hosts have that setting, and a switch port never loses its remote ID. */
#ifndef CTL_SITE_SITE_COLUMNS_H
#define CTL_SITE_SITE_COLUMNS_H

#include "ctl/cli/ctl.h"
#include "ctl/site/plan/site_plan.h"

/* `have` is NULL without the cluster. Call this once, before site_merge() and site_check(). */
void site_columns_settle(struct site *site, const struct site_have *have);
/* Reports an error if the plan removes a host whose row seems to be inside a quoted cell. */
void site_columns_check_removals(struct site *site, const struct site_plan *plan);
/* After site_columns_settle(): prints a note for each column that has a setting's exact name. 0.4.0 left such a column out.
 * It is correct in a table for 0.5.0, so it does not count as a warning. */
void site_columns_note(const struct ctl *ctl, const struct site *site);

#endif
