#include "store/model/update/refresh.h"

#include "store/model/update/mutate.h"

#include <assert.h>
#include <string.h>

_Static_assert(RECORD_KINDS == sizeof((struct model_refresh *)0)->seen, "a place for each kind");

void model_refresh_begin(struct model_refresh *refresh, struct model *model)
{
	assert(refresh != NULL && model != NULL);
	*refresh = (struct model_refresh){.model = model};
}

static struct shelf *shelf_of(const struct model_refresh *refresh, unsigned kind)
{
	return &refresh->model->shelf[kind];
}

static void drop(struct model_refresh *refresh, unsigned kind, size_t at)
{
	const struct shelf_record *record = shelf_of(refresh, kind)->records[at];
	mutate_remove(&(struct apply){.model = refresh->model}, (enum record_kind)kind,
		record->key + 1, record->key_bytes - 1);
	refresh->changed++;
}

/* From the end, where nothing has to move. */
static void drop_from(struct model_refresh *refresh, unsigned kind, size_t at)
{
	while (shelf_of(refresh, kind)->count > at)
		drop(refresh, kind, shelf_of(refresh, kind)->count - 1);
}

void model_refresh_record(struct model_refresh *refresh, const uint8_t *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes)
{
	assert(key_bytes > 0 && key[0] > 0 && key[0] < RECORD_KINDS && key[0] != RECORD_LEASE);
	if (key[0] != refresh->kind) {
		assert(!refresh->seen[key[0]]);
		if (refresh->kind != 0)
			drop_from(refresh, refresh->kind, refresh->at);
		refresh->kind = key[0];
		refresh->at = 0;
		refresh->seen[key[0]] = true;
	}
	const struct shelf *shelf = shelf_of(refresh, key[0]);
	while (refresh->at < shelf->count &&
		shelf_compare(shelf->records[refresh->at], key, key_bytes) < 0)
		drop(refresh, key[0], refresh->at);
	const struct shelf_record *record =
		refresh->at < shelf->count ? shelf->records[refresh->at] : NULL;
	bool is_there = record != NULL && shelf_compare(record, key, key_bytes) == 0;
	if (!is_there || record->value_bytes != value_bytes ||
		(value_bytes > 0 && memcmp(record->value, value, value_bytes) != 0)) {
		refresh->changed++;
		if (model_load(refresh->model, key, key_bytes, value, value_bytes) != 0) {
			if (is_there)
				drop(refresh, key[0], refresh->at);
			return;
		}
	}
	refresh->at++;
}

void model_refresh_end(struct model_refresh *refresh)
{
	for (unsigned kind = 1; kind < RECORD_KINDS; kind++)
		if (kind == refresh->kind)
			drop_from(refresh, kind, refresh->at);
		else if (!refresh->seen[kind])
			drop_from(refresh, kind, 0);
}
