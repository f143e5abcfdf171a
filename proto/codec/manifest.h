/* proto/codec/manifest.h: the text whose SHA-256 names a version of an image.
 *
 * Pure. One line per file, "sha256hex  bytes  path\n" with two blanks between, in byte order of the
 * paths. Both ends hash it with their own SHA-256: pxectl names the version it pushes, the node
 * that takes it computes the name again.
 */
#ifndef PROTO_CODEC_MANIFEST_H
#define PROTO_CODEC_MANIFEST_H

#include "proto/msg/records.pb-c.h"
#include <stdbool.h>
#include <stddef.h>

#define MANIFEST_FILES_MAX 8192   /* with usual paths a command holds them */
#define MANIFEST_MANY_MAX  500000 /* of a version whose files stand in a list */
#define MANIFEST_PATH_MAX  255    /* bytes of one path */
/* Of the version as a message: what one command of the cluster holds, less its frame. */
#define MANIFEST_LIST_MAX ((960u << 10) - 512)

/* A path as below: relative, up to MANIFEST_PATH_MAX bytes, no empty, "." or ".." parts, no
 * backslashes or control bytes. */
bool manifest_path_is_plain(const char *path);

/* Turns a requested name into a path: backslashes become slashes, and empty and "." parts go. Returns
 * -EINVAL if it is too long, has a control byte, or has a ".." that is not allowed or leaves the root. */
int manifest_path_normalise(
	const char *path, bool allows_parents, char *ret_path, size_t path_bytes);
/* `path` and `name` differ at most in letter case. Do they differ in a name that a boot loader only tries
 * before it falls back to its default configuration? The loader's own directory does not count. */
bool manifest_path_is_miscased(const char *path, const char *name);

/* Machines ask for files as IMAGE/PATH: is this first part the beginning of something else that
 * nodes make, as t/NAME is a template? */
bool manifest_name_is_taken(const char *image);

/* What a version may hold: 1 to MANIFEST_FILES_MAX files, each with a 32-byte SHA-256 and a
 * relative path of up to MANIFEST_PATH_MAX bytes without empty, "." or ".." parts, backslashes or
 * control bytes; no path twice, none below another; MANIFEST_LIST_MAX; a name that is not taken;
 * `bytes` of the version, if not 0, is the sum of the files. 0, or -EINVAL / -E2BIG with a line for
 * a person. */
int manifest_check(const Pxe__ImageVersion *version, char *ret_error, size_t error_bytes);

/* The same of a version that a command need not hold: up to MANIFEST_MANY_MAX files. */
int manifest_check_many(const Pxe__ImageVersion *version, char *ret_error, size_t error_bytes);
/* Is a sound version too much for a command, so that its files go into a list? */
bool manifest_is_many(const Pxe__ImageVersion *version);

/* The text (heap, the caller frees; NUL-terminated, *ret_bytes without the NUL). -EINVAL or -E2BIG
 * as manifest_check_many(). */
int manifest_text(const Pxe__ImageVersion *version, char **ret_text, size_t *ret_bytes);

/* How many files it has, wherever they stand. */
static inline size_t manifest_file_count(const Pxe__ImageVersion *version)
{
	return version->list_files != 0 ? version->list_files : version->n_files;
}

#endif
