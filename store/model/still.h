/* store/model/still.h: the state as it was at one moment, to be read some records at a time while
 * the model goes on. So a list or a backup of 100 000 leases holds nobody up.
 *
 * Pure, but for the heap memory it owns; running out of it ends the process. A still shares its
 * leases with the model, which never changes one but replaces it; other records it copies. It may
 * outlive the model, and stays on the model's thread. A model has at most 254 at a time.
 */
#ifndef STORE_MODEL_STILL_H
#define STORE_MODEL_STILL_H

#include "store/model/model.h"

#define STILL_SORTED_AT_ONCE 1024 /* with more leases the first calls sort, and visit nothing */

struct still;

/* Both are to be freed. */
struct still *still_new(const struct model *model);
struct still *still_of_leases_new(const struct model *model);
/* NULL is allowed. */
void still_free(struct still *still);

/* Visit the next `max` leases at most, by address; `object` is a Pxe__Lease, borrowed for the call.
 * False: none is left, or `visit` said false. */
bool still_next_leases(
	struct still *still, size_t max, bool (*visit)(void *ctx, const void *object), void *ctx);
/* The same of records, as model_each_record() gives them. */
bool still_next_records(struct still *still, size_t max, const struct model_sink *visitor);

#endif
