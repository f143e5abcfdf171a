/* store/model/pool_fill.h: the uses of all addresses of a pool, found anew when it or its subnet
 * has changed.
 *
 * Pure. The result is that of pool_map_judge() for each address, but a pool may have a million of
 * them and nobody is answered meanwhile: most are taken 64 at a time, and only those that some
 * record names are judged one by one.
 */
#ifndef STORE_MODEL_POOL_FILL_H
#define STORE_MODEL_POOL_FILL_H

#include "store/model/pool_map.h"

/* Of a span whose bits are all 0. */
void pool_fill_new(const struct model *model, struct pool_span *span);
/* Of one that was filled before. What is leased stays so, whatever the configuration says. */
void pool_fill_again(const struct model *model, struct pool_span *span);

#endif
