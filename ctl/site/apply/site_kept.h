/* ctl/site/apply/site_kept.h: what the cluster keeps although a site file omits it.
 *
 * A plan without changes does not mean that the cluster matches the file. A table is compared only with the hosts. */
#ifndef CTL_SITE_APPLY_SITE_KEPT_H
#define CTL_SITE_APPLY_SITE_KEPT_H

#include "ctl/site/plan/site_plan.h"

/* For a plan without changes: prints that the cluster matches the file, or what else it has. */
void site_kept_print(const struct site *site, const struct site_have *have, FILE *out);
/* For --prune: notes the objects that stay because this file has not created them. */
void site_kept_note_unpruned(
	const struct ctl *ctl, const struct site *site, const struct site_have *have);

#endif
