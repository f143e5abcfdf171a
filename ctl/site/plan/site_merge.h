/* ctl/site/plan/site_merge.h: tables of hosts against the hosts that the cluster has. Pure.
 *
 * A row changes only the settings that its table has a column for. An empty cell clears its setting.
 */
#ifndef CTL_SITE_SITE_MERGE_H
#define CTL_SITE_SITE_MERGE_H

#include "ctl/site/plan/site_plan.h"

bool site_has_tables(const struct site *site);
/* A column such as VARS.SLOT takes the spelling that the site or the cluster uses for the variable.
 * `have` NULL: without the cluster. Call it once, before site_check(). */
void site_merge_spellings(struct site *site, const struct site_have *have);
/* Give each row the settings without a column that its host has now. May be called again. */
void site_merge(struct site *site, const struct site_have *have);

#endif
