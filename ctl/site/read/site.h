/* ctl/site/read/site.h: a site file: everything that the cluster should do, as objects with their places.
 *
 *   site_open()   YAML and CSV files -> maps (proto/yaml/yaml_tree.h) -> objects of the records
 *   site_check()  what is undefined, given twice, outside of its subnet ...
 *   site_plan.h   against what the cluster has: what is added, changed, removed
 *   site_write.h  objects -> site file
 *
 * What a file says of an object is all that is said of it: what it leaves out is as by default. Of
 * the cluster's settings only those that it names are its own. Everything belongs to the struct
 * site. Pure but for site_open(), which reads files; input is untrusted: sizes and depth are
 * limited. Memory that is not there ends the program.
 */
#ifndef CTL_SITE_SITE_H
#define CTL_SITE_SITE_H

#include "ctl/cli/ctl.h"
#include "proto/diag/diag.h"
#include "proto/rule/kind.h"
#include "proto/yaml/yaml_tree.h"

#define SITE_ERRORS_MAX     20 /* told in one run */
#define SITE_FILES_MAX      1024u
#define SITE_FILE_BYTES_MAX ((size_t)64 << 20)
#define SITE_TEXT_MAX       65536 /* of a script or template */
#define SITE_REF_BYTES      64

struct site_table;

struct site_object {
	Pxe__ObjectKind kind;
	const char *name;
	const struct yaml_node *node; /* the map that it was read from */
	ProtobufCMessage *message;    /* Pxe__Subnet, Pxe__Pool ...; as protobuf-c unpacks it */
	bool broken;              /* an error was told: what is missing in it is not told, too */
	bool ip_auto;             /* host: an address is to be chosen */
	const char *ip_subnet;    /* ... in this subnet; "": on its link */
	const char *once_profile; /* host: next boot; NULL: none */
	uint32_t once_serial;
	uint32_t once_within_s;         /* as BootOnce.within_s */
	const struct site_table *table; /* host: it is a row of this table; NULL: it is YAML */
	const char *from;               /* image: its files, as a path from here; NULL: not told */
	const char *digest; /* image: digits that its current version begins with; NULL */
	bool is_files;      /* image: `from` has files for diskless machines */
	bool is_root;       /* image: `from` is packed as a root file system */
	/* image: `from` is the name of a system, and these keys belong to it. `mirror` may be NULL. */
	bool is_named, is_disk;
	const char *mirror;
};

/* A text that is made for each machine, and where it stands. */
struct site_text {
	struct site_object *profile;
	const char *what; /* "args", "script", "template preseed.cfg" */
	const char *text;
	const struct yaml_node *node;
	const char *file; /* that it was read from; NULL: it stands in the site file itself */
};

struct site;

/* Read a file and all that it includes; `no_files`: it names none that is opened. `text` NULL: from
 * the file, where "-" is standard input. Never NULL; whether it is sound tells site_errors(). */
struct site *site_open(const char *path, const char *text, bool no_files);
/* The same of a tree that is made already, and outlives the site. */
struct site *site_of_tree(const struct yaml_node *root);
void site_close(struct site *site);

/* Who the objects are marked with: its key `name`, else the file's name without path and ending. */
const char *site_owner(const struct site *site);
/* Was this object of the cluster created by the file, or by a table that it now includes? */
bool site_owns(const struct site *site, const ProtobufCMessage *stored);
/* It came from standard input without a key `name`, so its owner is that of any such input. */
bool site_is_anonymous(const struct site *site);
size_t site_count(const struct site *site);
size_t site_count_of(const struct site *site, Pxe__ObjectKind kind);
const struct site_object *site_at(const struct site *site, size_t index);
/* NULL: it is not in the file. */
const struct site_object *site_find(
	const struct site *site, Pxe__ObjectKind kind, const char *name);
/* As kind_next(), for the kinds of named objects that a site file has: not the settings. */
const struct kind *site_next_kind(const struct kind *before);
/* Put the settings that the file names into `settings`. */
void site_put_settings(const struct site *site, Pxe__Settings *settings);

/* What the cluster has besides the file. */
struct site_rest {
	/* Those that are neither in the file nor removed with it, by kind, then by name; node NULL.
	 */
	const struct site_object *objects;
	size_t count;
	const Pxe__Settings *now, *settings; /* and as they will be */
	Pxe__Member *const *members;
	size_t member_count;
	const struct site_have *have; /* the whole cluster as it is now */
};
/* Judge all of the file. `rest` NULL: without the cluster; then what the file leaves to it is a
 * warning. Errors and warnings as site_report() tells them. */
void site_check(struct site *site, const struct site_rest *rest);

/* Judge what the cluster has, as site_check(), to excuse what is wrong there already. */
void site_check_known(struct site *cluster, const struct site_rest *rest);
/* After site_check() with errors: judge again. What was said of the cluster, too, is a
 * warning now: the file only repeats it. */
void site_excuse(struct site *site, const struct site_rest *rest, const struct site *cluster);

/* An error or warning at a place; counted, the first SITE_ERRORS_MAX are kept. node NULL: the first
 * file as a whole. */
void site_error(struct site *site, const struct yaml_node *node, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The same with a more specific code than file_invalid. */
void site_error_coded(struct site *site, const struct yaml_node *node, const char *code,
	const char *format, ...) __attribute__((format(printf, 4, 5)));
void site_warn(struct site *site, const struct yaml_node *node, struct diag_advice advice,
	const char *format, ...) __attribute__((format(printf, 4, 5)));
void site_warn_of(struct site *site, const struct yaml_node *node, const Pxe__Diagnostic *warning);
/* In a text of its own. */
void site_error_at(struct site *site, const char *file, unsigned line, unsigned column,
	const char *format, ...) __attribute__((format(printf, 5, 6)));
/* The errors one by one, at most SITE_ERRORS_MAX: *index begins with 0; false: no more. */
bool site_next_error(const struct site *site, size_t *index, const struct yaml_node **ret_node,
	const char **ret_text);
size_t site_errors(const struct site *site);
size_t site_warnings(const struct site *site);
/* "file:line:column: error: ..." with the source line and a caret, in the order of places. */
void site_report(struct site *site, FILE *out);
/* Records those in the command's report that are not there yet. */
void site_record(struct site *site, const struct ctl *ctl);
/* The same as one JSON object, with the number of objects of each kind. */
void site_report_json(struct site *site, FILE *out);

#endif
