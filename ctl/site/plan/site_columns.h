/* ctl/site/plan/site_columns.h: leaves out the tentative columns (site_table.h) whose settings the
 * cluster would refuse. Pure. */
#ifndef CTL_SITE_SITE_COLUMNS_H
#define CTL_SITE_SITE_COLUMNS_H

#include "ctl/site/plan/site_plan.h"

/* `have` is NULL without the cluster. `merges` says whether site_merge() follows. Call this once,
 * before site_merge() and site_check(). */
void site_columns_settle(struct site *site, const struct site_have *have, bool merges);

#endif
