/* ctl/compat/site/plan/site_auto.h: automatic addresses for a site file that needs several commits,
 * below feature level 7. Pure. */
#ifndef CTL_SITE_SITE_AUTO_H
#define CTL_SITE_SITE_AUTO_H

#include "ctl/site/plan/site_plan.h"

/* Give each host of the plan that is to have an address and has none a free one: its lease, else
 * one of the pools, from their ends. */
void site_auto_choose(struct site *site, const struct site_have *have, struct site_plan *plan);

#endif
