/* ctl/site/read/site_impl.h: what the files that read a site share. */
#ifndef CTL_SITE_SITE_IMPL_H
#define CTL_SITE_SITE_IMPL_H

#include "ctl/site/read/site.h"
#include "proto/base/hash_table.h"

#define SITE_KNOWN_ERRORS_MAX 10000 /* in `told` */

struct site_file {
	const char *path; /* as it is shown and opened */
	const char *text;
	char *real; /* heap; NULL: not a file */
};

struct site_remark {
	bool is_warning, is_recorded;
	const struct yaml_node *node; /* NULL: none */
	const char *file;
	unsigned line, column, width;
	char *text;                 /* heap */
	char field[SITE_REF_BYTES]; /* "mac", "vars.disk"; "": not known */
	const char *code;           /* NULL: that of an error in the file */
	/* Of a struct warning, whose text and remedy are the two ends of `text`. NULL: it is none. */
	const char *kind;
	size_t text_bytes, remedy_bytes;
	const char *object_kind, *object_name; /* of a review's warning; NULL: it is none */
};

/* What site_check() found the site to be. */
struct site_before {
	size_t remarks, errors, warnings;
	bool *broken; /* of each object */
};

struct site {
	struct yaml_tree *tree; /* memory of all that is read */
	bool no_files, from_stdin;
	const char *path;             /* of the first file */
	const struct yaml_node *root; /* of the first file; NULL: it is not sound */
	const char *empty_include;    /* an included file that is blank or has no row; NULL: none */
	struct site_file files[SITE_FILES_MAX];
	size_t file_count, file_bytes;
	struct site_object **objects;
	size_t object_count;
	struct hash_table index;    /* of the objects, by name */
	struct site_table **tables; /* the newest first */
	size_t table_count;
	struct site_text *texts;
	size_t text_count;
	struct site_remark remarks[2 * SITE_ERRORS_MAX];
	struct site_remark *unlisted; /* further warnings of a review, which only the report gets */
	size_t unlisted_count;
	size_t remark_count, error_count, warning_count;
	struct site_before before;
	const char **told; /* texts of all errors; NULL: they are not kept */
	size_t told_count;
	const struct site *excused; /* whose errors are warnings here; may be NULL */
	const char *owner;
	uint32_t group_order;
};

/* site.c */
/* A new object, or NULL after telling that the name is bad or taken. */
struct site_object *site_add(struct site *site, Pxe__ObjectKind kind, const struct yaml_node *node,
	const char *name, const struct yaml_node *name_node);
const struct yaml_node *site_key_node(const struct site_object *object, const char *key);

/* site_file.c */
/* The path of a file that `from` names, relative to the file that `from` stands in. */
char *site_path(struct site *site, const struct yaml_node *from);
/* Remembers a file and takes over `real`. False: there are too many. */
bool site_keep_file(struct site *site, const char *path, const char *text, char *real);
/* All of a file, kept for carets; NULL after telling why not. `is_script`: no byte of it is changed,
 * else it is read as ctl/cli/text_file.h does. */
const char *site_read_file(struct site *site, const struct yaml_node *from, const char *path,
	bool is_script, size_t max_bytes);

/* An error that marks the object as broken. */
void site_bad(struct site *site, struct site_object *object, const struct yaml_node *node,
	const char *format, ...) __attribute__((format(printf, 4, 5)));

/* site_read.c: the sections of one file. */
void site_read_root(struct site *site, const struct yaml_node *root, bool is_first);
/* One object of its map; NULL after telling that its name is missing, bad or taken. */
struct site_object *site_read_object(
	struct site *site, Pxe__ObjectKind kind, const struct yaml_node *map);

/* site_csv.c: the hosts of a table. The text is UTF-8 without a byte-order mark. */
void site_read_csv(struct site *site, const char *file, const char *text);
/* Has the text a line that can be a table's header, and is not YAML? */
bool site_is_table(const char *text);

#endif
