#include "proto/rule/rule_level.h"

#include "proto/base/array.h"

#include <stddef.h>

/* A build for tests may know one more than there is. */
#ifndef PXE_LEVEL_MAX
#define PXE_LEVEL_MAX 9
#endif

uint32_t rule_level_max(void)
{
	return PXE_LEVEL_MAX;
}

static const struct {
	const char *release, *needs;
} levels[] = {
	{"a newer version", "a newer version"},
	{"an earlier version", "0.8.0 or newer"},
	{"0.8.0", "0.8.0 or newer"},
	{"0.9.0", "0.9.0 or newer"},
};

static size_t index_of(uint32_t level)
{
	const size_t index = level < STATE_LEVEL_MIN ? 1 : level - STATE_LEVEL_MIN + 2;

	return index < ARRAY_COUNT(levels) ? index : 0;
}

const char *rule_level_release(uint32_t level)
{
	return levels[index_of(level)].release;
}

const char *rule_level_needs(uint32_t level)
{
	return levels[index_of(level)].needs;
}
