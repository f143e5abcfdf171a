/* ctl/site/apply/site_partial.h: reports what a plan of several commits has changed before it stopped. */
#ifndef CTL_SITE_SITE_PARTIAL_H
#define CTL_SITE_SITE_PARTIAL_H

#include "ctl/site/apply/site_send.h"

/* How many of the first `count` changes of the plan the operator knows of: not those that make way. */
size_t site_partial_count(const struct site_plan *plan, size_t count);
/* Names every object that was changed, that may have been, or that has made way and waits for its
 * change. Prints on ctl->err, also with --quiet. */
void site_partial_print(
	const struct ctl *ctl, const struct site_plan *plan, const struct site_outcome *outcome);

#endif
