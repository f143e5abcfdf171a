/* ctl/site/plan/site_merge.h: tables of hosts against the hosts that the cluster has. Pure.
 *
 * A row replaces its host, so a setting that the table has no column for is erased, unless it is
 * merged into the row first. An empty cell clears its setting either way.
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

/* What a plan erases for lack of a column. Both texts are on the heap, and "" if there is nothing. */
struct site_erasure {
	char *lines;   /* "~ host db1  bmc: ipmi://10.0.0.7 -> (none)\n" for each value */
	char *summary; /* "bmc of 2 hosts, vars.slot of 1 host" */
};
void site_erasure_init(struct site_erasure *erasure, const struct site_plan *plan);
void site_erasure_fini(struct site_erasure *erasure);

#endif
