/* store/compat/model/lookup/lookup_level5.h: the scopes of a host below STATE_LEVEL_RESOLVED. Pure.
 * These rules are frozen, because logs of level 5 must replay to the same bytes. */
#ifndef STORE_COMPAT_MODEL_LOOKUP_LOOKUP_LEVEL5_H
#define STORE_COMPAT_MODEL_LOOKUP_LOOKUP_LEVEL5_H

#include "store/model/state/levels.h"

/* Up to level 6, a permit is refused only for the other inventoried disks of a rollout's host. */
bool lookup_level6_spares_disk(
	const struct model *model, const Pxe__Once *once, const Pxe__BootPermit *permit);

#endif
