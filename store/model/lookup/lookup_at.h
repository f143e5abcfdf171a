/* store/model/lookup/lookup_at.h: the objects of a kind by their index, in the order of their keys. Pure.
 *
 * An index is valid until the model changes. Leases have none: model_each() visits them. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_AT_H
#define STORE_MODEL_LOOKUP_LOOKUP_AT_H

#include "store/model/model.h"
#include "store/model/state/record.h"

size_t model_count(const struct model *model, enum record_kind kind);
/* Returns the Pxe__X of the kind, or NULL after the last one. */
const void *model_at(const struct model *model, enum record_kind kind, size_t index);

#endif
