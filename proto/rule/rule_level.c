#include "proto/rule/rule_level.h"

#include "proto/base/array.h"

#include <stddef.h>

/* A build for tests may know one more than there is. */
#ifndef PXE_LEVEL_MAX
#define PXE_LEVEL_MAX 8
#endif

uint32_t rule_level_max(void)
{
	return PXE_LEVEL_MAX;
}

static const struct {
	const char *release, *needs;
} levels[] = {
	{"a newer version", "a newer version"},
	{"0.1.0", "0.1.0 or newer"},
	{"0.2.0", "0.2.0 or newer"},
	{"0.3.0", "0.3.0 or newer"},
	{"0.4.0", "0.4.0 or newer"},
	{"0.5.0", "0.5.0 or newer"},
	{"0.6.0", "0.6.0 or newer"},
	{"0.7.0", "0.7.0 or newer"},
	{"0.8.0", "0.8.0 or newer"},
};

static size_t index_of(uint32_t level)
{
	return level < ARRAY_COUNT(levels) ? level : 0;
}

const char *rule_level_release(uint32_t level)
{
	return levels[index_of(level)].release;
}

const char *rule_level_needs(uint32_t level)
{
	return levels[index_of(level)].needs;
}
