/* ctl/system/recipe_match.h: which recipe a medium is for. Pure but for reading the medium.
 *
 * All conditions of a recipe must hold in one folder of the medium. Within a folder, the recipe
 * with the most conditions wins. Among folders, the one nearest to the top wins, then the one with
 * the most conditions, then the first by name.
 */
#ifndef CTL_SYSTEM_RECIPE_MATCH_H
#define CTL_SYSTEM_RECIPE_MATCH_H

#include "ctl/system/medium.h"
#include "ctl/system/recipe_set.h"

/* Texts belong to the medium. */
struct recipe_match {
	const struct recipe *recipe; /* NULL: none matches */
	const struct recipe *tied;   /* another that matches equally well; usually NULL */
	const char *folder;          /* "" or "text/" */
	const char *other_folder;    /* where the recipe matches too; usually NULL */
	const char *release;         /* what the medium says; "": unknown */
	bool is_certain;             /* every file that a condition names could be read */
};

/* With `word`, only a winner that has this name counts, which also settles a tie. */
struct recipe_match recipe_match(
	const struct recipe_set *set, struct medium *medium, const char *word);

/* "TITLE, release 12 (recipe debian)". */
#define RECIPE_MATCH_TEXT_BYTES 400
char *recipe_match_text(const struct recipe_match *match, char ret_text[RECIPE_MATCH_TEXT_BYTES]);

#endif
