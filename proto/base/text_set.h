/* proto/base/text_set.h: a set of strings. Pure, but uses the heap. */
#ifndef PROTO_BASE_TEXT_SET_H
#define PROTO_BASE_TEXT_SET_H

#include "proto/base/hash_table.h"

#include <stdbool.h>

/* All zero is an empty set. */
struct text_set {
	char **texts; /* in the order in which they were added; the owner may sort them */
	size_t count;
	struct hash_table index;
};

void text_set_fini(struct text_set *set);
bool text_set_has(const struct text_set *set, const char *text);
/* Adds a copy. Returns false if the set already had the text. */
bool text_set_add(struct text_set *set, const char *text);

#endif
