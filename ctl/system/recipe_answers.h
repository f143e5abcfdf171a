/* ctl/system/recipe_answers.h: whose answer file does a replaced profile have?
 *
 * A recipe's answer file erases a whole disk, so it must not take the place of one that the operator
 * wrote. A profile does not record where its templates came from; they are recognised by their text.
 */
#ifndef CTL_SYSTEM_RECIPE_ANSWERS_H
#define CTL_SYSTEM_RECIPE_ANSWERS_H

#include "ctl/system/recipe_profile.h"
#include "ctl/system/recipe_set.h"

/* For a job without --ask and --answers. Sets job->answers to the replaced profile's answer file,
 * unless that came from one of the recipes or from an earlier release. If the recipe's file is the
 * site's own, a stored one without its checksum may be a previous version, so the operator is asked
 * before it is replaced. An exit code; the error is printed. */
int recipe_answers_keep(struct recipe_job *job, const struct recipe_set *recipes);
/* Marks an answer file that was generated from a site's recipe, so that it can be told from the operator's own. */
void recipe_answers_mark(const struct recipe_job *job, Pxe__Profile *profile);

/* Returns the text without the sections and filters that stored profiles may lack, because their cluster
 * did not support them yet. The fingerprints of recipe_answers.c depend on the result. Heap. */
char *recipe_basic_form(const char *text);

#endif
