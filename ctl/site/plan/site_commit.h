/* ctl/site/plan/site_commit.h: divides a plan into commits, which messages and the manual call steps. Pure.
 *
 * A plan is one commit if it fits. Otherwise it becomes many small ones, because a node does nothing
 * else while it applies a commit.
 */
#ifndef CTL_SITE_SITE_COMMIT_H
#define CTL_SITE_SITE_COMMIT_H

#include "ctl/site/plan/site_plan.h"

/* Can the cluster apply the whole plan atomically? */
bool site_commit_fits(const struct site_have *have, const struct site_plan *plan);
/* The index after the last change of the commit that begins at `first`. */
size_t site_commit_end(const struct site_plan *plan, size_t first);
size_t site_commit_count(const struct site_plan *plan);

#endif
