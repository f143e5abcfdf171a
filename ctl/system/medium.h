/* ctl/system/medium.h: the files of an installation medium, searched by the patterns of recipes.
 * Pure but for the `read` callback.
 *
 * A pattern is a path in which * stands for any characters within one component; "a|b" tries a,
 * then b. Case is ignored. A folder is "" or ends with '/'.
 */
#ifndef CTL_SYSTEM_MEDIUM_H
#define CTL_SYSTEM_MEDIUM_H

#include "ctl/system/recipe.h"
#include "proto/base/arena.h"

/* Larger files are treated as if they had no text. */
#define MEDIUM_TEXT_BYTES_MAX (256u << 10)

struct medium_file {
	const char *path;
	const char *name; /* the last component of `path` */
	uint64_t bytes;
	const void *origin; /* for `read` */
	const char *text;   /* once it has been read */
};

/* Puts the file->bytes bytes of the file into ret_data. False with a reason in ret_error. */
typedef bool medium_read(void *ctx, const struct medium_file *file, char *ret_data, char *ret_error,
	size_t error_bytes);

/* Start with all fields zero except `read` and `ctx`. */
struct medium {
	struct medium_file *files;
	size_t count;
	bool is_sorted;
	medium_read *read;
	void *ctx;
	/* Sticky: a file could not be read, so results that depend on its text are unreliable. */
	char error[RECIPE_ERROR_BYTES];
	struct arena arena; /* texts that are returned live until medium_fini() */
};

/* `path` is borrowed. All files are added before the first search. */
void medium_add(struct medium *medium, const char *path, uint64_t bytes, const void *origin);
/* Also for a zeroed medium. */
void medium_fini(struct medium *medium);

/* The first file in `folder` that matches; NULL: none. Takes logarithmic time, plus the time to
 * scan the files that begin like the pattern up to its first '*'. */
struct medium_file *medium_find(struct medium *medium, const char *folder, const char *pattern);

/* As medium_find(), but prefers a file in which * stands for the same text as in the file that is
 * found for the pattern `leader`. This pairs "initrd-*.img" with "vmlinuz-*". */
struct medium_file *medium_find_paired(
	struct medium *medium, const char *folder, const char *pattern, const char *leader);

/* Calls `visit` with each folder in which `pattern` matches a file, perhaps several times. The
 * folder is valid during the call. */
void medium_each_folder(struct medium *medium, const char *pattern,
	void (*visit)(void *ctx, const char *folder), void *ctx);

/* The text of the first file that matches; NULL if there is none or it cannot be read. */
const char *medium_text(struct medium *medium, const char *folder, const char *pattern);

/* What `value` describes, or else its fallback, which may be NULL. */
const char *medium_value(
	struct medium *medium, const char *folder, const struct recipe_value *value);

#endif
