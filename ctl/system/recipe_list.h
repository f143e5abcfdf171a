/* ctl/system/recipe_list.h: profile add-os --list. */
#ifndef CTL_SYSTEM_RECIPE_LIST_H
#define CTL_SYSTEM_RECIPE_LIST_H

#include "ctl/system/recipe_set.h"

/* Prints the recipes, or those named `word`, with their variables, in the format of -o. An exit
 * code. */
int recipe_list(const struct ctl *ctl, const struct recipe_set *set, const char *word);

#endif
