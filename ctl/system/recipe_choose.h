/* ctl/system/recipe_choose.h: the recipe that profile add-os uses, or the reason why there is none.
 * `word` is the system that the operator named, or NULL. Each function returns an exit code, and
 * prints the error. */
#ifndef CTL_SYSTEM_RECIPE_CHOOSE_H
#define CTL_SYSTEM_RECIPE_CHOOSE_H

#include "ctl/system/recipe_profile.h"

/* Does a valid recipe have this name? */
int recipe_choose_check_word(const struct ctl *ctl, const struct recipe_set *set, const char *word);

/* The image does not exist, as `error` says: adds how to obtain the named system. */
int recipe_choose_refuse_no_image(
	const struct ctl *ctl, const struct recipe_set *set, const char *word, const char *error);

/* Sets job->match to a recipe that can boot job->medium, which is the content of `image`. */
int recipe_choose(
	struct recipe_job *job, const struct recipe_set *set, const char *word, const char *image);
/* Sets job->by_nfs. `by` is the value of --by, or NULL. */
int recipe_choose_way(struct recipe_job *job, const char *by, bool cluster_has_nfs);

#endif
