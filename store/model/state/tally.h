/* store/model/state/tally.h: counts by key, so that nobody has to search a large table to learn that it
 * has no record with that key. Pure, but for the heap memory it owns. */
#ifndef STORE_MODEL_STATE_TALLY_H
#define STORE_MODEL_STATE_TALLY_H

#include "proto/base/hash_table.h"
#include "proto/base/ip.h"

#include <stdbool.h>

struct tally_entry {
	ipaddr lowest, highest; /* for the owner's use; at first, lowest is above highest */
	size_t count;           /* at least 1 */
	size_t key_bytes;
	char key[]; /* followed by a NUL */
};

/* All zero is an empty tally. */
struct tally {
	struct hash_table entries;
};

void tally_fini(struct tally *tally);
/* NULL: the count is 0. */
const struct tally_entry *tally_find(const struct tally *tally, const void *key, size_t key_bytes);
bool tally_has(const struct tally *tally, const char *name);
struct tally_entry *tally_add(struct tally *tally, const void *key, size_t key_bytes);
/* The key must have been added. */
void tally_remove(struct tally *tally, const void *key, size_t key_bytes);
/* Adds a name, or removes it. */
void tally_note(struct tally *tally, const char *name, bool is_added);
/* The entries in no defined order; NULL at the end. *cursor is 0 at first. */
const struct tally_entry *tally_next(const struct tally *tally, size_t *cursor);

#endif
