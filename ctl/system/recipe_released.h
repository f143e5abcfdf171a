/* ctl/system/recipe_released.h: recognises the answer files that earlier releases have
 * shipped. Pure. */
#ifndef CTL_SYSTEM_RECIPE_RELEASED_H
#define CTL_SYSTEM_RECIPE_RELEASED_H

#include <stdbool.h>

/* `text` comes from normalise() in ctl/system/recipe_answers.c. */
bool recipe_released_has(const char *text);

#endif
