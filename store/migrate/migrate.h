/* store/migrate/migrate.h: converts a state of formats 1 to 7, and the log entries that an old program
 * has left unapplied (its tail). Pure, but uses the heap.
 *
 * The format of a state is its feature level. model_load() accepts the records of every format unchanged,
 * and members, settings and keys can be looked up in them. No command may be applied to such a state.
 *
 * The tail is applied under the rules of STATE_LEVEL_MIN, so the result depends on where the tail begins. Only one
 * node of a cluster may therefore convert, and the others must copy its state.
 */
#ifndef STORE_MIGRATE_MIGRATE_H
#define STORE_MIGRATE_MIGRATE_H

#include "store/model/model.h"

/* At most this many refused commands are named. */
#define MIGRATE_REFUSED_MAX 32

/* What migrate_batch() needs to know about the entries before it. */
struct migrate_tail {
	uint32_t format; /* the feature level at which the next entry was written */
	uint32_t refused_count;
	uint64_t revision_shift; /* from a revision of the old cluster to that of the model */
};

/* False for an empty model. */
bool migrate_is_needed(const struct model *model);
/* The backup of such a state needs the first version of that file, or its own release cannot restore it. */
bool migrate_is_first_format(const struct model *model);

/* Converts a state that needs it to `level`, which is at least STATE_LEVEL_MIN. The sink may be NULL. */
struct migrate_tail migrate_state(
	struct model *model, uint32_t level, const struct model_sink *sink);

/* Applies the next entry of the tail to a state that was converted to STATE_LEVEL_MIN. Later levels refuse
 * commands that old programs have acknowledged. It includes model_begin(). */
void migrate_batch(struct model *model, struct migrate_tail *tail, const Pxe__Batch *batch,
	const struct model_sink *sink);

/* After the tail. The limits that the level brings count from `now_ms`, the cluster time that the clock shows,
 * because the nodes may have been stopped long after the state's last entry. */
void migrate_raise(
	struct model *model, uint32_t level, uint64_t now_ms, const struct model_sink *sink);

/* Describes the refused commands of a recent conversion, newest first, and returns their number. Each
 * text begins with "refused", and is borrowed from the audit log. */
size_t migrate_refused(
	const struct model *model, uint64_t now_ms, const char *ret_texts[MIGRATE_REFUSED_MAX + 1]);

#endif
