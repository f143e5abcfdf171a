/* ctl/system/recipe_filter.h: rewrites the filters in a recipe's templates. Pure. */
#ifndef CTL_SYSTEM_RECIPE_FILTER_H
#define CTL_SYSTEM_RECIPE_FILTER_H

/* The text for a cluster below feature level 5. It lacks the sections {{#installed.NAME}}, and the
 * filters that replace those for lists refuse a list of several lines instead of joining it. Heap. */
char *recipe_filter_downgrade(const char *text);

/* The text with {{name}} for each {{name|filter}}. Heap. */
char *recipe_filter_remove(const char *text);

#endif
