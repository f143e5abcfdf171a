/* store/model/state/recent.h: the order in which this copy of the state has changed, so that a client can
 * ask for the changes since its last list. Pure; not replicated, and not stored.
 *
 * Each change of a record has the next version. A record keeps that of its last change. Of the
 * objects that were removed, only the newest are remembered. */
#ifndef STORE_MODEL_STATE_RECENT_H
#define STORE_MODEL_STATE_RECENT_H

#include "store/model/model.h"
#include "store/model/state/record.h"

#define RECENT_REMOVALS_MAX 16384

/* All zero is that of an empty state. */
struct recent {
	uint64_t version;
	uint64_t oldest_version;         /* all changes after this one are known */
	uint64_t oldest_machine_version; /* the same for the hosts that machines are listed with */
	struct recent_removal *removal;  /* a ring */
	size_t removal_count, removal_next;
};

/* Forgets all changes: no version up to `version`, or its own, is known any more. */
void recent_reset(struct recent *recent, uint64_t version);
void recent_on_removal(struct recent *recent, const uint8_t *key, size_t key_bytes);
/* A list of machines names the host of each (model_host_of_seen()), so changes of hosts count too. */
void recent_on_host(struct recent *recent, const Pxe__Host *old, const Pxe__Host *now);
/* Counts a record as changed, if it exists, because lists now show it differently. */
void recent_touch(struct model *model, enum record_kind kind, const void *name, size_t name_bytes);

/* Are changes tracked for this kind: objects that have a name, and machines? */
bool recent_covers(enum record_kind kind);
uint64_t model_version(const struct model *model);
/* Are all changes of the kind after this version known? */
bool model_knows_version(const struct model *model, enum record_kind kind, uint64_t version);
/* Visits the keys, without their first byte, that were removed after `version` and do not exist now.
 * A key may come more than once. */
void model_each_removed(const struct model *model, enum record_kind kind, uint64_t version,
	void (*visit)(void *ctx, const uint8_t *name, size_t name_bytes), void *ctx);

#endif
