/* store/model/state/secret_map.h: finding some secrets without a scan of all, for each host may have one.
 * Pure. Pointers are borrowed from the model. */
#ifndef STORE_MODEL_STATE_SECRET_MAP_H
#define STORE_MODEL_STATE_SECRET_MAP_H

#include "store/model/model.h"

#define MODEL_POWER_SECRET_PREFIX "power/"

/* The number of secrets whose names begin with the prefix, which is ASCII. */
size_t secret_map_count(const struct model *model, const char *prefix);
/* Visits them in the order of their names, until visit() returns false. */
void secret_map_each(const struct model *model, const char *prefix,
	bool (*visit)(void *ctx, const Pxe__Secret *secret), void *ctx);

/* The secret at this index in the order of generation and name; NULL after the last one. */
const Pxe__Secret *secret_map_at(const struct model *model, size_t index);
/* The index in that order after the last secret of the generation. */
size_t secret_map_end_of(const struct model *model, uint64_t generation);

/* The record has changed from `old` to `now`; either may be NULL. */
void secret_map_on_secret(struct model *model, const Pxe__Secret *old, const Pxe__Secret *now);

#endif
