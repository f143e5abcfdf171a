/* store/model/update/refresh.h: bring a model up to stored records that changed since it was loaded.
 *
 * Pure. Records that are as they were are compared and left alone, which is a small part of the
 * price of loading them anew. For models that are only read: nothing of this is told to a sink.
 *
 *     model_refresh_begin(&refresh, model);
 *     model_refresh_record(&refresh, key, ...);      each record, in key order within its kind
 *     model_refresh_end(&refresh);                   what did not come is gone
 */
#ifndef STORE_MODEL_UPDATE_REFRESH_H
#define STORE_MODEL_UPDATE_REFRESH_H

#include "store/model/model.h"

struct model_refresh {
	struct model *model;
	uint8_t kind;   /* that comes now; 0: none yet */
	size_t at;      /* the first record of that kind that has not come */
	bool seen[128]; /* the kind came */
	size_t changed; /* records that were loaded or removed */
};

void model_refresh_begin(struct model_refresh *refresh, struct model *model);
/* Leases cannot be refreshed. One that model_load() refuses is not there. All records of a kind
 * come together. */
void model_refresh_record(struct model_refresh *refresh, const uint8_t *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes);
void model_refresh_end(struct model_refresh *refresh);

#endif
