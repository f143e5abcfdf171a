#include "store/model/state/recent.h"

#include "proto/base/array.h"
#include "store/model/state/internal.h"

#include <stdlib.h>
#include <string.h>

struct recent_removal {
	uint64_t version;
	size_t key_bytes;
	uint8_t key[1 + MODEL_NAME_MAX];
};

void recent_reset(struct recent *recent, uint64_t version)
{
	const uint64_t next = internal_max(recent->version, version) + 1;

	free(recent->removal);
	*recent = (struct recent){.version = next, .oldest_version = next};
}

bool recent_covers(enum record_kind kind)
{
	const struct record_type type = record_type_of(kind);

	return kind == RECORD_MACHINE || (type.object != 0 && type.form == RECORD_KEY_NAME);
}

void recent_on_removal(struct recent *recent, const uint8_t *key, size_t key_bytes)
{
	struct recent_removal removal = {.key_bytes = key_bytes};

	if (!recent_covers((enum record_kind)key[0]) || key_bytes > sizeof removal.key)
		return;
	removal.version = ++recent->version;
	memcpy(removal.key, key, key_bytes);
	if (recent->removal_count < RECENT_REMOVALS_MAX) {
		ARRAY_PUSH(recent->removal, recent->removal_count, removal);
		return;
	}
	recent->oldest_version = recent->removal[recent->removal_next].version;
	recent->removal[recent->removal_next] = removal;
	recent->removal_next = (recent->removal_next + 1) % RECENT_REMOVALS_MAX;
}

/* No index leads from a host without a MAC address to its machines. */
void recent_on_host(struct recent *recent, const Pxe__Host *old, const Pxe__Host *now)
{
	if ((old != NULL && old->n_mac == 0) || (now != NULL && now->n_mac == 0))
		recent->oldest_machine_version = recent->version;
}

void recent_touch(struct model *model, enum record_kind kind, const void *name, size_t name_bytes)
{
	struct shelf *shelf = &model->shelf[kind];
	uint8_t key[RECORD_KEY_MAX];
	struct shelf_record *record =
		shelf_find(shelf, key, record_key(kind, name, name_bytes, key));

	if (record != NULL)
		record->version = shelf->version = ++model->recent.version;
}

uint64_t model_version(const struct model *model)
{
	return model->recent.version;
}

bool model_knows_version(const struct model *model, enum record_kind kind, uint64_t version)
{
	if (kind == RECORD_MACHINE && version < model->recent.oldest_machine_version)
		return false;
	return version >= model->recent.oldest_version && version <= model->recent.version;
}

void model_each_removed(const struct model *model, enum record_kind kind, uint64_t version,
	void (*visit)(void *ctx, const uint8_t *name, size_t name_bytes), void *ctx)
{
	for (size_t i = 0; i < model->recent.removal_count; i++) {
		const struct recent_removal *removal = &model->recent.removal[i];

		if (removal->version > version && removal->key[0] == kind &&
			shelf_find(&model->shelf[kind], removal->key, removal->key_bytes) == NULL)
			visit(ctx, removal->key + 1, removal->key_bytes - 1);
	}
}
