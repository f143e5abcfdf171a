/* ctl/system/recipe_secret.h: variables of a recipe that a profile takes from secrets. Pure but for
 * messages on ctl->err.
 *
 * A recipe has one set of templates, written with {{vars.NAME}}. For a secret they are rewritten to
 * {{secret.NAME}}, and the recipe's part `secrets` moves the answer file into the seed.
 */
#ifndef CTL_SYSTEM_RECIPE_SECRET_H
#define CTL_SYSTEM_RECIPE_SECRET_H

#include "ctl/system/recipe_profile.h"

/* Does the job have secrets: in place of variables, or in the operator's answer file? */
bool recipe_secret_is_wanted(const struct recipe_job *job);

/* Does the job take this variable from a secret? */
bool recipe_secret_replaces(const struct recipe_job *job, const char *name);

/* Does the profile's seed use {{secret.NAME}}? */
bool recipe_secret_is_used(const Pxe__Profile *profile, const char *name);

/* Can the recipe deliver the job's secrets? An exit code; the error is printed. */
int recipe_secret_check(const struct recipe_job *job);

/* Rewrites the profile's templates. An exit code; the error is printed. */
int recipe_secret_apply(const struct recipe_job *job, Pxe__Profile *profile);

/* `text` with secret.NAME in place of vars.NAME; heap. Sections on the variable are resolved as if
 * it were set, so that a missing secret fails the boot and does not select the alternative. */
char *recipe_secret_rewrite(const char *text, const char *name);

#endif
