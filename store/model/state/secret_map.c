#include "store/model/state/secret_map.h"

#include "store/model/state/internal.h"

#include <assert.h>

#define MAP_KEY_MAX (8 + MODEL_SECRET_NAME_MAX)

/* ---- by name ---- */

/* Returns the index after the last secret with the prefix. */
static size_t find_range(const struct model *model, const char *prefix, size_t *ret_first)
{
	const struct shelf *secrets = &model->shelf[RECORD_SECRET];
	uint8_t key[RECORD_KEY_MAX];
	size_t key_bytes = record_key(RECORD_SECRET, prefix, strlen(prefix), key);

	*ret_first = shelf_lower_bound(secrets, key, key_bytes);
	key[key_bytes - 1]++;
	return shelf_lower_bound(secrets, key, key_bytes);
}

size_t secret_map_count(const struct model *model, const char *prefix)
{
	size_t first, end = find_range(model, prefix, &first);

	return end - first;
}

void secret_map_each(const struct model *model, const char *prefix,
	bool (*visit)(void *ctx, const Pxe__Secret *secret), void *ctx)
{
	size_t at, end = find_range(model, prefix, &at);

	while (at < end && visit(ctx, internal_at(model, RECORD_SECRET, at)))
		at++;
}

/* ---- by generation ---- */

static size_t generation_key(uint64_t generation, const char *name, uint8_t ret_key[MAP_KEY_MAX])
{
	size_t name_bytes = strlen(name);

	assert(name_bytes <= MODEL_SECRET_NAME_MAX);
	for (unsigned i = 0; i < 8; i++)
		ret_key[i] = (uint8_t)(generation >> (56 - 8 * i));
	for (size_t i = 0; i < name_bytes; i++)
		ret_key[8 + i] = (uint8_t)name[i];
	return 8 + name_bytes;
}

const Pxe__Secret *secret_map_at(const struct model *model, size_t index)
{
	if (index >= model->secrets_by_generation.count)
		return NULL;
	const struct shelf_record *record = model->secrets_by_generation.records[index];
	return internal_find(model, RECORD_SECRET, record->key + 8, record->key_bytes - 8);
}

size_t secret_map_end_of(const struct model *model, uint64_t generation)
{
	uint8_t key[MAP_KEY_MAX];

	if (generation == UINT64_MAX)
		return model->secrets_by_generation.count;
	return shelf_lower_bound(
		&model->secrets_by_generation, key, generation_key(generation + 1, "", key));
}

void secret_map_on_secret(struct model *model, const Pxe__Secret *old, const Pxe__Secret *now)
{
	struct shelf *index = &model->secrets_by_generation;
	uint8_t key[MAP_KEY_MAX];

	if (old != NULL)
		shelf_set_key(index, key, generation_key(old->generation, old->name, key), false);
	if (now != NULL)
		shelf_set_key(index, key, generation_key(now->generation, now->name, key), true);
}
