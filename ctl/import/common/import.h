/* ctl/import/common/import.h: a site file in the making, for the importers of other servers'
 * configurations.
 *
 * An importer reads foreign files and puts what it understands into a tree of maps, lists and texts
 * (proto/yaml/yaml_make.h), which is written as YAML in the end; what it does not understand
 * becomes a remark with file and line. Everything belongs to the struct import and goes with
 * import_free(). Pure but for import_open() and import_path() (files), import_write() and
 * import_report(). Input is untrusted: its size and depth are limited, and nothing of it is
 * asserted. Memory that is not there ends the program.
 */
#ifndef CTL_IMPORT_COMMON_IMPORT_H
#define CTL_IMPORT_COMMON_IMPORT_H

#include "proto/yaml/yaml_make.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define IMPORT_FILE_BYTES_MAX ((size_t)64 << 20)
#define IMPORT_FILES_MAX      131072u /* files read in one import, included ones counted */
#define IMPORT_DEPTH_MAX      16u     /* of includes */

/* Where something stands in the files that are read. */
struct import_at {
	const char *file;
	unsigned line; /* from 1; 0: the file as a whole */
};

/* A file named on the command line. The importers (import_dnsmasq(), import_dhcpd(), import_kea())
 * read their sources in order. Each returns 0, -ENOENT if a source cannot be read, -EINVAL if it
 * is not in that server's format, or -E2BIG for too many hosts; a remark gives the reason. */
struct import_source {
	const char *path;
	const char *text; /* the content, NUL-terminated; NULL: read it from `path` */
	size_t bytes;
};

enum import_remark_kind {
	IMPORT_NOTE,     /* understood, but says nothing here; does not count as left out */
	IMPORT_TODO,     /* in the site file, but a person must look */
	IMPORT_LEFT_OUT, /* not in the site file */
};

struct import;
struct import_remark {
	enum import_remark_kind kind;
	struct import_at at;
	const char *text;
	bool is_harmless; /* What was left out has no effect on the old server's DHCPv4 offers. */
};

struct import *import_new(void);
void import_free(struct import *im);
/* An import for a second reading of the configuration. It has the memory, the tree and the remarks
 * of `im`, but remembers other things by name, and does not repeat a remark of `im`. There is one
 * for each import, which frees it. */
struct import *import_part(struct import *im);
/* Does this import read files? See import_no_files(). */
bool import_has_files(const struct import *im);

/* Memory that lives as long as im, zeroed; a copy of bytes with a NUL behind them; a formatted
 * text. */
void *import_alloc(struct import *im, size_t bytes);
char *import_copy(struct import *im, const char *text, size_t bytes);
char *import_text(struct import *im, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Where a file or directory is that is included at `at`: there, or beside the file that includes
 * it, with as many of its directories as are there; `path` itself when nothing is found. Of both
 * the one beside it is meant by a copied configuration, the other one by this machine's own, below
 * /etc and the like. A remark tells which one it is where people may err. */
const char *import_path(struct import *im, const char *path, struct import_at at);
/* The whole file with a NUL behind it; NULL when it cannot be read, is too large or one too many:
 * then a remark says so, with `at` (at.file NULL: on the command line). */
char *import_open(struct import *im, const char *path, struct import_at at, size_t *ret_bytes);
/* False, with a remark that names the right command, if the text is evidently the configuration of
 * another server than `server` ("dnsmasq"). */
bool import_is_of(struct import *im, const char *path, const char *text, const char *server);
/* From now on no file is opened: for texts of which nobody knows what they name. */
void import_no_files(struct import *im);

/* The tree: its memory, which is import_alloc()'s, the map of the whole site file, and the cluster's
 * settings in it. */
struct yaml_tree *import_tree(const struct import *im);
struct yaml_node *import_root(struct import *im);
struct yaml_node *import_cluster(struct import *im);
/* Does the object stand in that list of the root? */
bool import_is_in(const struct yaml_node *object, const char *kind);
/* The entry with that `name` of a list of the root ("subnets", "hosts", "groups", "profiles"), made
 * if it is not there. Names are made such that the cluster takes them. */
struct yaml_node *import_named(struct import *im, const char *kind, const char *name);
/* Anything by kind and name, also the objects above; what was put last is found. NULL: nothing. */
void import_remember(struct import *im, const char *kind, const char *name, void *what);
void *import_recall(const struct import *im, const char *kind, const char *name);
/* The same; what is not there yet becomes so many bytes, zeroed. */
void *import_get(struct import *im, const char *kind, const char *name, size_t bytes);
/* Returns true only the first time for this kind and name. */
bool import_is_new(struct import *im, const char *kind, const char *name);
/* A name of that kind that is not taken: `name`, else name-2, name-3 ... */
const char *import_free_name(struct import *im, const char *kind, const char *name);
/* `name` with what the cluster does not take in names replaced by '-', at most 63 long. */
const char *import_clean_name(struct import *im, const char *name);

/* One remark; IMPORT_TODO also stands above `node` in the site file, if given. What people wrote may
 * be long, so it is cut. */
void import_remark(struct import *im, enum import_remark_kind kind, struct import_at at,
	struct yaml_node *node, const char *format, ...) __attribute__((format(printf, 5, 6)));
/* Sets is_harmless of the remark that was just made. */
void import_mark_harmless(struct import *im);
/* True only the first time for this place and `what`: for a remark that many clients lead to. */
bool import_is_first(struct import *im, struct import_at at, const char *what);
/* Something of which only the number is told: "DNS options ignored: 12". */
void import_ignore(struct import *im, const char *what);
size_t import_remark_count(const struct import *im);
const struct import_remark *import_remark_at(const struct import *im, size_t index);
size_t import_count(const struct import *im, enum import_remark_kind kind);

/* The site file. `from` names the other server: "dnsmasq". Returns 0 or -EIO. */
int import_write(const struct import *im, const char *from, FILE *out);
/* All remarks, sorted by their places, then the summary. */
void import_report(struct import *im, FILE *err);

/* Is `word` in the list, which has a space before and after each of its words? */
bool import_is_among(struct import *im, const char *word, const char *list);
/* A copy in lower case. */
const char *import_lower(struct import *im, const char *text);
/* How long the network part of "255.255.255.0" is; false: its ones do not come first. */
bool import_netmask(uint32_t mask, unsigned *ret_prefix);

/* A lease time: "12h"; UINT32_MAX, without end, becomes a long one, which is counted. */
void import_set_lease(struct import *im, struct yaml_node *map, const char *key, uint64_t seconds);

#endif
