#include "store/model/state/tally.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static uint32_t tally_hash(const void *key, size_t key_bytes)
{
	return (uint32_t)hash_mixed(key, key_bytes, 0);
}

static struct tally_entry *tally_entry_of(
	const struct tally *tally, const void *key, size_t key_bytes)
{
	const uint32_t hash = tally_hash(key, key_bytes);
	struct tally_entry *entry;
	size_t cursor = 0;

	while ((entry = hash_table_next(&tally->entries, hash, &cursor)) != NULL)
		if (entry->key_bytes == key_bytes && memcmp(entry->key, key, key_bytes) == 0)
			return entry;
	return NULL;
}

void tally_fini(struct tally *tally)
{
	for (size_t i = 0; i < tally->entries.node_end; i++)
		free(tally->entries.nodes[i].item);
	hash_table_fini(&tally->entries);
}

const struct tally_entry *tally_find(const struct tally *tally, const void *key, size_t key_bytes)
{
	return tally_entry_of(tally, key, key_bytes);
}

bool tally_has(const struct tally *tally, const char *name)
{
	return tally_entry_of(tally, name, strlen(name)) != NULL;
}

struct tally_entry *tally_add(struct tally *tally, const void *key, size_t key_bytes)
{
	struct tally_entry *entry = tally_entry_of(tally, key, key_bytes);

	if (entry == NULL) {
		entry = mem_calloc(1, sizeof *entry + key_bytes + 1);
		entry->lowest = ~(ipaddr)0;
		entry->key_bytes = key_bytes;
		memcpy(entry->key, key, key_bytes);
		hash_table_put(&tally->entries, tally_hash(key, key_bytes), entry);
	}
	entry->count++;
	return entry;
}

void tally_remove(struct tally *tally, const void *key, size_t key_bytes)
{
	struct tally_entry *entry = tally_entry_of(tally, key, key_bytes);

	assert(entry != NULL);
	if (--entry->count > 0)
		return;
	hash_table_remove(&tally->entries, tally_hash(key, key_bytes), entry);
	free(entry);
}

void tally_note(struct tally *tally, const char *name, bool is_added)
{
	if (is_added)
		(void)tally_add(tally, name, strlen(name));
	else
		tally_remove(tally, name, strlen(name));
}

const struct tally_entry *tally_next(const struct tally *tally, size_t *cursor)
{
	while (*cursor < tally->entries.node_end) {
		const struct tally_entry *entry = tally->entries.nodes[(*cursor)++].item;

		if (entry != NULL)
			return entry;
	}
	return NULL;
}
