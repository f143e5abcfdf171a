/* ctl/system/recipe.h: a recipe: how to recognise the medium of one operating system and how to
 * boot or install it. deploy/docs/recipe-format.md describes the format.
 *
 * A recipe is a folder with recipe.yaml and templates. Only pxectl reads recipes; the nodes get an
 * ordinary profile. All memory of a recipe belongs to the yaml_tree that it was read into.
 */
#ifndef CTL_SYSTEM_RECIPE_H
#define CTL_SYSTEM_RECIPE_H

#include "proto/yaml/yaml_tree.h"

#include <stdint.h>

#define RECIPE_ERROR_BYTES 1024
/* The whole ISO in an image that was pushed with --keep-iso. */
#define RECIPE_ISO "image.iso"

/* How far tests have come with the real system. */
enum recipe_tried {
	RECIPE_TRIED_NOT,
	RECIPE_TRIED_ANSWERS,
	RECIPE_TRIED_START,
	RECIPE_TRIED_WHOLE
};

struct recipe_texts {
	const char **text;
	size_t count;
};

struct recipe_pair {
	const char *name, *value;
};

struct recipe_pairs {
	struct recipe_pair *pair;
	size_t count;
};

/* A text to be taken from a small file of the medium. */
struct recipe_value {
	const char *name;
	const char *file;     /* NULL: the recipe has no such value */
	const char *after;    /* the value follows this text */
	const char *drop;     /* characters to remove; may be NULL */
	const char *fallback; /* if the file or text is missing; NULL: that is an error */
	bool to_line_end;     /* otherwise one word */
};

struct recipe_release {
	const char *name; /* "12" */
	struct recipe_pairs vars;
};

struct recipe_var {
	const char *name, *help;
	const char *fallback; /* NULL: no default */
	const char *pattern;  /* of the values that the system can use; NULL: any */
	bool is_required;
	bool may_be_secret; /* add-os --secret takes it from the secret of the same name */
};

struct recipe_template {
	const char *name, *path, *text;
};

/* What goes into the profile: one part always, one unless --ask is given, one with secrets. */
struct recipe_part {
	const char *args; /* may be NULL */
	struct recipe_texts initrd;
	struct recipe_template *templates;
	size_t template_count;
	struct recipe_texts seed; /* names of templates, of this part or an earlier one */
};

/* Optional texts are NULL when absent. */
struct recipe {
	const char *name, *folder, *title;
	struct recipe_texts names;

	struct recipe_texts has, lacks;
	const char *contains_file, *contains_text;
	bool contains_is_optional; /* the condition also holds without the file */
	struct recipe_value release;
	struct recipe_release *releases;
	size_t release_count;
	const char *refuse;
	size_t refuse_fact_bytes; /* the part of it that precedes the key `remedy` */

	const char *kernel, *secure_boot, *shim;
	bool uses_wimboot;
	struct recipe_pairs loaders, files;
	struct recipe_value *values;
	size_t value_count;
	bool needs_iso;
	const char *nfs_args; /* replaces always.args if the medium is mounted by NFS */
	struct recipe_part always, unattended;
	struct recipe_part secrets;  /* its arguments replace those of `unattended` */
	const char *secrets_refusal; /* why this system cannot take secrets */
	bool has_unattended, ends_with_report;
	uint32_t time_limit_s;
	const char *host_name_rule; /* of proto/rule/variable/accept.h */
	struct recipe_texts needs_one_of, sources;
	struct recipe_var *vars;
	size_t var_count;

	const char *note, *remedy, *obtain, *memory, *tried_text;
	const char
		*online; /* the variable that replaces a server on the internet, if it needs one */
	uint32_t memory_mib; /* `memory` as a number; 0 if it is absent or not a size */
	enum recipe_tried tried;
	bool is_harmless; /* erases: no */

	/* A recipe of this name that takes precedence is invalid: its error. This one then still
	 * recognises media, but must not be used in its place. */
	const char *overridden_by_error;
};

/* Reads and validates FOLDER/recipe.yaml and its templates; a template that the folder lacks is
 * taken from the first of `commons` that has it. Blocks on the disk. NULL with the first error, as
 * "FILE:LINE: ...", in ret_error. */
struct recipe *recipe_read(struct yaml_tree *tree, const char *name, const char *folder,
	const struct recipe_texts *commons, char ret_error[RECIPE_ERROR_BYTES]);

/* "not", "answers", "start" or "whole". */
const char *recipe_tried_word(enum recipe_tried tried);

/* Is `word` the recipe's name, one of its `names`, or one of those followed by "-RELEASE"? Then
 * *ret_release is that release, or NULL. */
bool recipe_is_named(
	const struct recipe *recipe, const char *word, const struct recipe_release **ret_release);

/* The entry of `releases` for what a medium says: "12" stands for "12" and "12.5". NULL: none. */
const struct recipe_release *recipe_release_of(const struct recipe *recipe, const char *release);

/* The next "@{name}" in `text`, with the length of the name; NULL: there is none. */
const char *recipe_next_placeholder(const char *text, size_t *ret_name_bytes);

#endif
