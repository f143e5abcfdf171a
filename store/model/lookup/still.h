/* store/model/lookup/still.h: the state as it was at one moment, to be read some records at a time while
 * the model goes on. So a list or a backup of 100 000 leases holds nobody up.
 *
 * Pure, but for the heap memory it owns; running out of it ends the process. A still shares its
 * records with the model, which never changes one but replaces it. It may
 * outlive the model, and stays on the model's thread. A model has at most 254 at a time.
 */
#ifndef STORE_MODEL_LOOKUP_STILL_H
#define STORE_MODEL_LOOKUP_STILL_H

#include "store/model/model.h"
#include "store/model/state/record.h"

#define STILL_SORTED_AT_ONCE 1024 /* with more leases the first calls sort, and visit nothing */

struct still;

/* Records of one kind, in the order of their keys. */
struct still_part {
	enum record_kind kind;
	const char *after; /* only names that sort after this one; NULL: all */
	uint64_t version;  /* only those that have changed since (recent.h); 0: all */
	size_t max;        /* 0: any number */
};

/* Is it certain that the part has at most this many records and bytes? */
bool still_part_is_within(
	const struct model *model, struct still_part part, size_t records, size_t bytes);

/* All are to be freed. */
struct still *still_new(const struct model *model);
struct still *still_of_leases_new(const struct model *model);
/* An empty one, for still_add(). */
struct still *still_empty_new(void);
/* Appends these records, which are not leases. */
void still_add(struct still *still, const struct model *model, struct still_part part);
/* NULL is allowed. */
void still_free(struct still *still);

/* Visit the next `max` leases at most, by address; `object` is a Pxe__Lease, borrowed for the call.
 * False: none is left, or `visit` said false. */
bool still_next_leases(
	struct still *still, size_t max, bool (*visit)(void *ctx, const void *object), void *ctx);
/* The next message of those that were added; NULL: none is left. It is valid until the next call. */
const ProtobufCMessage *still_next_message(struct still *still);
/* As still_next_leases(), of all records, as model_each_record() gives them. */
bool still_next_records(struct still *still, size_t max, const struct model_sink *visitor);

#endif
