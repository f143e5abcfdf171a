#include "proto/base/text_set.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

void text_set_fini(struct text_set *set)
{
	for (size_t i = 0; i < set->count; i++)
		free(set->texts[i]);
	free(set->texts);
	hash_table_fini(&set->index);
}

bool text_set_has(const struct text_set *set, const char *text)
{
	const uint32_t hash = hash_string(text);
	const char *member;
	size_t cursor = 0;

	while ((member = hash_table_next(&set->index, hash, &cursor)) != NULL)
		if (strcmp(member, text) == 0)
			return true;
	return false;
}

bool text_set_add(struct text_set *set, const char *text)
{
	if (text_set_has(set, text))
		return false;
	char *copy = mem_strdup(text);

	ARRAY_PUSH(set->texts, set->count, copy);
	hash_table_put(&set->index, hash_string(text), copy);
	return true;
}
