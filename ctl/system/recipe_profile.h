/* ctl/system/recipe_profile.h: the profile that a recipe makes of a medium. Pure but for reading
 * the medium and for messages on ctl->err. */
#ifndef CTL_SYSTEM_RECIPE_PROFILE_H
#define CTL_SYSTEM_RECIPE_PROFILE_H

#include "ctl/system/recipe_match.h"

struct recipe_job {
	const struct ctl *ctl;
	struct medium *medium;
	struct recipe_match match; /* `release` is the named one if the medium does not say */
	bool is_unattended;
	const char *answers;          /* the operator's answer file as text; NULL: the recipe's */
	const char *more_args;        /* the operator's; may be NULL */
	const Pxe__Profile *replaced; /* its variables are kept; may be NULL */
	struct recipe_texts secrets;  /* variables that are taken from secrets of the same name */
	bool by_nfs;                  /* the recipe's nfs_args apply */
	bool could_use_nfs;           /* they could, but the replaced profile used HTTP */
};

/* Fills in `profile`, which has its name, image and chain. An exit code; the error is printed. */
int recipe_profile_make(const struct recipe_job *job, Pxe__Profile *profile);

/* The file of the medium for `pattern`, or NULL. Among several, the one that belongs to the kernel. */
const struct medium_file *recipe_profile_file(const struct recipe_job *job, const char *pattern);

/* `text` with each @{name} replaced; heap. NULL after printing what the medium lacks. */
char *recipe_profile_expand(const struct recipe_job *job, const char *text);

/* Joins kernel arguments, of which any may be NULL. What follows "---" in each comes after a single
 * "---" at the end, because Debian's installer copies that part to the installed system. Heap. */
char *recipe_profile_join_args(const char *const *parts, size_t count);

/* Joins a recipe's arguments and the operator's, which may be NULL. If the former end with "---" and
 * the latter have none, all of the latter are for the installed system too. Heap. */
char *recipe_profile_add_args(const char *args, const char *more);

/* Returns the operator's part of the profile's arguments, in the form of --args. It is NULL if the recipe has
 * not made the others. The caller frees it. */
char *recipe_profile_own_args(const struct recipe *recipe, const Pxe__Profile *profile);

/* The text of the profile's template; NULL: it has none of this name. */
const char *recipe_profile_template(const Pxe__Profile *profile, const char *name);

/* Do the arguments or a template of the profile use {{vars.NAME}}? */
bool recipe_profile_uses(const Pxe__Profile *profile, const char *name);

/* Adds the variable, or replaces its value. */
void recipe_profile_set_var(Pxe__Profile *profile, const char *name, const char *value);

/* Prints what the operator should know of a profile that was just stored (recipe_notes.c). */
void recipe_notes(const struct recipe_job *job, const Pxe__Profile *profile);
/* Warns if the value of this variable or secret must be a password hash, and is not one. */
void recipe_warn_of_password(const struct ctl *ctl, const char *name, const char *value);

/* Adds a rule to Profile.accepts, unless the profile has one of that name. */
void recipe_rules_add(Pxe__Profile *profile, const char *name, const char *text);

#endif
