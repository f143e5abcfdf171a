/* ctl/compat/system/recipe_filter.h: rewrites the filters in a recipe's templates. Pure. */
#ifndef CTL_COMPAT_SYSTEM_RECIPE_FILTER_H
#define CTL_COMPAT_SYSTEM_RECIPE_FILTER_H

#include "proto/compat/features.h"

#include <stdint.h>

/* The text for a cluster at this feature level, without the sections whose names or filters it lacks. Below level 5,
 * the filters that replace those for lists refuse a list of several lines instead of joining it. Heap. */
char *recipe_filter_downgrade(const char *text, uint32_t level);

#endif
