/* ctl/system/recipe_memory.h: what add-os decides and reports about a system's memory. */
#ifndef CTL_SYSTEM_RECIPE_MEMORY_H
#define CTL_SYSTEM_RECIPE_MEMORY_H

#include "ctl/system/recipe_profile.h"

/* Sets job->by_nfs. `by` is the value of --by, or NULL. An exit code; the error is printed. */
int recipe_memory_choose_way(struct recipe_job *job, const char *by, bool cluster_has_nfs);

/* Prints the need of the profile with the files of the job's medium. */
void recipe_memory_note(const struct recipe_job *job, const Pxe__Profile *profile);

#endif
