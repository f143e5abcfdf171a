/* proto/base/file.h: reading, writing and replacing files, and creating directories.
 *
 * Any thread; blocks on the disk. Functions return 0 or a negative errno. Those with `ret_error` also
 * write a message that names the file.
 */
#ifndef PROTO_BASE_FILE_H
#define PROTO_BASE_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

/* Continues after short writes and signals. */
int file_write_all(int fd, const void *data, size_t bytes);
/* Reads exactly `bytes` at `offset`; -EIO if the file ends before. */
int file_read_at(int fd, uint64_t offset, void *ret_data, size_t bytes);

/* Open for reading; "-" is standard input. NULL with errno: ENODATA if that was read before. */
FILE *file_open_input(const char *path);
/* Accepts NULL, and leaves standard input open. */
void file_close_input(FILE *file);
/* Reads to the end into heap memory, with a NUL after it; the caller frees it. -EFBIG beyond
 * max_bytes. */
int file_read_stream(FILE *file, size_t max_bytes, char **ret_data, size_t *ret_bytes);
/* The same for a path, which file_open_input() opens. */
int file_read(const char *path, size_t max_bytes, char **ret_data, size_t *ret_bytes);
/* The same for a text: -EINVAL if it contains a NUL. */
int file_read_text(
	const char *path, size_t max_bytes, char **ret_text, char *ret_error, size_t error_bytes);

/* Replaces a file atomically and durably, through PATH.new. An existing file's owner and group are
 * kept if permitted. */
int file_replace(const char *path, mode_t mode, const void *data, size_t bytes, char *ret_error,
	size_t error_bytes);
int file_replace_text(
	const char *path, mode_t mode, const char *text, char *ret_error, size_t error_bytes);

/* Makes the entries of a directory durable. A file system that cannot sync directories is no error. */
int file_sync_directory(const char *path);
/* The same for the directory that contains `path`. */
int file_sync_parent(const char *path);
/* As mkdir -p, and durable. New parents get `parent_mode`; existing directories keep their mode. */
int file_make_directories(const char *path, mode_t parent_mode, mode_t mode);
/* As rm -rf; symbolic links are not followed. What cannot be removed stays. */
void file_remove_tree(const char *path);
/* These follow symbolic links, and return false after any error. */
bool file_is_directory(const char *path);
bool file_is_regular(const char *path);
bool file_is_same(const char *path, const char *other_path);
/* Bytes that an unprivileged user may still write to the file system; UINT64_MAX if unknown. */
uint64_t file_free_bytes(const char *path);

#endif
