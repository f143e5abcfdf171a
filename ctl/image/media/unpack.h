/* ctl/image/media/unpack.h: the directory that an archive is unpacked into. The readers of all formats write
 * through it, so the rules for names, links and disk space are the same for all. Blocks on the disk.
 *
 * Directories and files are written as they come. Symbolic links are created last, so that nothing
 * is ever written through one. Functions that return int give CTL_OK, or an exit code after printing
 * the error. */
#ifndef CTL_IMAGE_MEDIA_UNPACK_H
#define CTL_IMAGE_MEDIA_UNPACK_H

#include "ctl/cli/progress.h"

#include <limits.h>

#define UNPACK_ENTRIES_MAX 65536
#define UNPACK_READ_BYTES  (256 * 1024)

struct unpack {
	const struct ctl *ctl;
	const char *source, *directory;
	int source_fd, root_fd;
	uint64_t source_bytes;
	uint64_t room_bytes, written_bytes;
	size_t left_out;
	struct unpack_link *links;
	size_t link_count;
	struct progress progress; /* in bytes of the source */
};

struct unpack_file {
	const char *path;
	int fd;
	uint64_t bytes; /* declared, or written so far if that is more */
};

/* ---- messages. `path` is an entry's name, and may contain any bytes. */

/* "entry 'PATH' WHY" */
int unpack_refuse_entry(const struct unpack *unpack, const char *path, const char *why);
/* The source cannot be read completely. `path` may be NULL. */
int unpack_refuse_source(const struct unpack *unpack, const char *path, const char *why);
/* Writing failed with errno. */
int unpack_refuse_write(const struct unpack *unpack, const char *path);
/* A note; after the first few, entries are only counted. */
void unpack_leave_out(struct unpack *unpack, const char *path, const char *why);
/* Report that the source is read up to `offset`. */
void unpack_advance(struct unpack *unpack, uint64_t offset);
/* The last line of progress, and the count of the notes that were not printed. */
void unpack_end(struct unpack *unpack);

/* ---- entries */

/* Refuses an archive once `count` exceeds UNPACK_ENTRIES_MAX. */
int unpack_check_count(const struct unpack *unpack, size_t count);
/* The path in the tree, without leading "./" and trailing '/'; "" for the top. The functions below
 * take only such paths. */
int unpack_path(const struct unpack *unpack, const char *name, char ret_path[PATH_MAX]);
/* Create all directories above `path`, and with `self` the path itself. */
int unpack_directories(const struct unpack *unpack, const char *path, bool self);
/* A second name of the file or symbolic link `target`, which came before. */
int unpack_hard_link(struct unpack *unpack, const char *path, const char *target);

/* After a successful open, close in every case. `path` must last until then. Ranges that are not
 * written are holes. unpack_file_close() returns `result` unless that is CTL_OK. */
int unpack_file_open(
	struct unpack *unpack, const char *path, uint64_t bytes, struct unpack_file *ret_file);
int unpack_file_write(struct unpack *unpack, struct unpack_file *file, uint64_t offset,
	const void *data, size_t bytes);
int unpack_file_close(const struct unpack *unpack, const struct unpack_file *file, int result);

/* ---- symbolic links */

struct unpack_link {
	char *path, *target;
};

/* Record a link for unpack_link_finish(). */
int unpack_link_add(struct unpack *unpack, const char *path, const char *target);
/* Create the links. Each is resolved within the tree, whose top stands for "/", and then points
 * directly to its file or directory. Dangling links and loops are left out with a note. So are links
 * to something outside the tree, unless `is_strict` makes them an error. */
int unpack_link_finish(struct unpack *unpack, bool is_strict);
void unpack_link_fini(struct unpack *unpack);

#endif
