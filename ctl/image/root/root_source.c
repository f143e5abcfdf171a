#include "ctl/image/root/root_source.h"

#include "ctl/image/media/unpack_stream.h"
#include "ctl/image/root/root_path.h"
#include "proto/base/mem.h"

#include <archive.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <search.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct root_source {
	const struct ctl *ctl;
	const char *name;
	struct unpack_stream *stream; /* of a tar */
	struct archive *archive; /* of a tar; of a directory, what reads owners and attributes */
	struct archive_entry *entry;
	FTS *walk; /* NULL: a tar */
	size_t top_bytes;
	int fd; /* the tar, or the entry's file in a directory */
	uint64_t left_bytes;
	void *seen; /* tree of the tar's entries so far: struct seen */
	char path[PATH_MAX];
};

struct seen {
	mode_t mode;
	int64_t uid, gid;
	char path[];
};

static int refuse(const struct root_source *source, const char *why)
{
	return ctl_fail(source->ctl, CTL_USAGE, "%s: %s; nothing was pushed", source->name, why);
}

static int refuse_entry(const struct root_source *source, const char *path, int error)
{
	return ctl_fail(source->ctl, CTL_USAGE, "cannot read %s: %s%s", path, strerror(error),
		error == EACCES || error == EPERM ? "; run the command as root (sudo)" : "");
}

/* ---- a directory */

static int by_name(const FTSENT **a, const FTSENT **b)
{
	return strcmp((*a)->fts_name, (*b)->fts_name);
}

static int open_directory(struct root_source *source, const char *path)
{
	char *const paths[] = {(char *)(uintptr_t)path, NULL};

	source->walk = fts_open(paths, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, by_name);
	source->archive = mem_check(archive_read_disk_new());
	source->entry = mem_check(archive_entry_new());
	source->top_bytes = strlen(path);
	archive_read_disk_set_symlink_physical(source->archive);
	archive_read_disk_set_behavior(
		source->archive, ARCHIVE_READDISK_NO_ACL | ARCHIVE_READDISK_NO_FFLAGS);
	return source->walk != NULL ? CTL_OK : refuse_entry(source, path, errno);
}

static int next_of_directory(struct root_source *source, struct archive_entry **ret_entry)
{
	FTSENT *found;

	if (source->fd >= 0) {
		close(source->fd);
		source->fd = -1;
	}
	*ret_entry = NULL;
	/* The top and the ends of folders are not entries. */
	do {
		if ((found = fts_read(source->walk)) == NULL)
			return CTL_OK;
		if (found->fts_info == FTS_DNR || found->fts_info == FTS_ERR ||
			found->fts_info == FTS_NS)
			return refuse_entry(source, found->fts_path, found->fts_errno);
	} while (found->fts_info == FTS_DP || found->fts_level == 0);
	if (!root_path_plain(
		    found->fts_path + source->top_bytes, source->path, sizeof source->path))
		return refuse_entry(source, found->fts_path, ENAMETOOLONG);
	archive_entry_clear(source->entry);
	archive_entry_copy_pathname(source->entry, source->path);
	archive_entry_copy_sourcepath(source->entry, found->fts_accpath);
	if (archive_read_disk_entry_from_file(
		    source->archive, source->entry, -1, found->fts_statp) < ARCHIVE_WARN)
		return refuse(source, archive_error_string(source->archive));
	if (found->fts_info == FTS_D && root_path_is_void(source->path))
		fts_set(source->walk, found, FTS_SKIP);
	source->left_bytes =
		S_ISREG(found->fts_statp->st_mode) ? (uint64_t)found->fts_statp->st_size : 0;
	*ret_entry = source->entry;
	return CTL_OK;
}

static ssize_t read_of_directory(struct root_source *source, void *data, size_t bytes)
{
	const char *path = archive_entry_sourcepath(source->entry);
	ssize_t got;

	if (source->left_bytes == 0)
		return 0;
	if (source->fd < 0)
		source->fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	got = source->fd < 0 ? -1
			     : read(source->fd, data,
				       bytes < source->left_bytes ? bytes : source->left_bytes);
	if (got < 0) {
		refuse_entry(source, path, errno);
		return -1;
	}
	if (got == 0) {
		ctl_fail(source->ctl, CTL_USAGE,
			"%s was truncated while it was being read; do not modify the tree during "
			"a push",
			path);
		return -1;
	}
	source->left_bytes -= (uint64_t)got;
	return got;
}

/* ---- a tar */

static int refuse_tar(const struct root_source *source)
{
	const char *why = unpack_stream_state(source->stream)->error;

	if (unpack_stream_state(source->stream)->is_unsupported)
		return refuse(source, why);
	if (why == NULL)
		why = archive_error_string(source->archive);
	return ctl_fail(source->ctl, CTL_USAGE, "%s is not a complete tar archive: %s%s%s%s",
		source->name, why != NULL ? why : "it cannot be read",
		source->path[0] != '\0' ? " (at '" : "", source->path,
		source->path[0] != '\0' ? "')" : "");
}

static int open_tar(struct root_source *source, const char *path)
{
	source->fd = open(path, O_RDONLY | O_CLOEXEC);
	if (source->fd < 0)
		return refuse_entry(source, source->name, errno);
	source->stream = unpack_stream_new(source->fd);
	source->archive = mem_check(archive_read_new());
	if (unpack_stream_open_tar(source->stream, source->archive))
		return CTL_OK;
	const char *refusal = unpack_stream_refusal(source->fd);
	return refusal != NULL ? ctl_fail(source->ctl, CTL_USAGE, "%s %s", source->name, refusal)
			       : refuse_tar(source);
}

/* A hard link's target has the form of names, too. */
static int plain_names(struct root_source *source, struct archive_entry *entry)
{
	const char *name = archive_entry_pathname(entry), *hard = archive_entry_hardlink(entry);
	char target[PATH_MAX];

	if (name == NULL || !root_path_plain(name, source->path, sizeof source->path) ||
		(hard != NULL && !root_path_plain(hard, target, sizeof target))) {
		return ctl_fail(source->ctl, CTL_USAGE,
			"%s: entry '%.200s' points outside the tree, or has an unreadable name; "
			"nothing was pushed",
			source->name, name != NULL ? name : "?");
	}
	archive_entry_copy_pathname(entry, source->path);
	if (hard != NULL)
		archive_entry_copy_hardlink(entry, target);
	archive_entry_set_nlink(entry, 1); /* links are told as such */
	return CTL_OK;
}

static int by_path(const void *a, const void *b)
{
	return strcmp(((const struct seen *)a)->path, ((const struct seen *)b)->path);
}

/* Of what comes twice tar means the last and mksquashfs keeps the first; folders that are the same
 * are no harm. */
static int check_new(struct root_source *source, struct archive_entry *entry)
{
	size_t bytes = strlen(source->path) + 1;
	struct seen *seen = mem_alloc(sizeof *seen + bytes), **found;
	bool is_same;

	*seen = (struct seen){.mode = archive_entry_mode(entry),
		.uid = archive_entry_uid(entry),
		.gid = archive_entry_gid(entry)};
	memcpy(seen->path, source->path, bytes);
	found = mem_check(tsearch(seen, &source->seen, by_path));
	if (*found == seen)
		return CTL_OK;
	is_same = S_ISDIR(seen->mode) && seen->mode == (*found)->mode &&
		  seen->uid == (*found)->uid && seen->gid == (*found)->gid;
	free(seen);
	return is_same ? CTL_OK
		       : ctl_fail(source->ctl, CTL_USAGE,
				 "%s contains '%s' twice; nothing was pushed. Unpack it and push "
				 "the directory, or create the archive again with a single "
				 "command: tar -C DIR -cf FILE .",
				 source->name, source->path);
}

static int next_of_tar(struct root_source *source, struct archive_entry **ret_entry)
{
	int status, result;

	do {
		status = archive_read_next_header(source->archive, ret_entry);
		if (status == ARCHIVE_EOF) {
			const char *why = unpack_stream_end_tar(source->stream, source->archive);
			*ret_entry = NULL;
			return why == NULL ? CTL_OK : refuse(source, why);
		}
		if (status != ARCHIVE_OK && status != ARCHIVE_WARN)
			return refuse_tar(source);
		result = plain_names(source, *ret_entry);
	} while (result == CTL_OK && source->path[0] == '\0');
	return result == CTL_OK ? check_new(source, *ret_entry) : result;
}

/* ---- either */

int root_source_open(
	const struct ctl *ctl, const char *path, const char *name, struct root_source **ret_source)
{
	struct root_source *source = mem_calloc(1, sizeof *source);
	struct stat st;
	int result;

	assert(path != NULL && name != NULL);
	source->ctl = ctl;
	source->name = name;
	source->fd = -1;
	if (stat(path, &st) != 0) {
		result = refuse_entry(source, name, errno);
	} else {
		result =
			S_ISDIR(st.st_mode) ? open_directory(source, path) : open_tar(source, path);
	}
	if (result != CTL_OK) {
		root_source_close(source);
		return result;
	}
	*ret_source = source;
	return CTL_OK;
}

void root_source_close(struct root_source *source)
{
	if (source == NULL)
		return;
	if (source->fd >= 0)
		close(source->fd);
	if (source->walk != NULL)
		fts_close(source->walk);
	tdestroy(source->seen, free);
	archive_entry_free(source->entry);
	archive_read_free(source->archive);
	unpack_stream_free(source->stream);
	free(source);
}

int root_source_next(struct root_source *source, struct archive_entry **ret_entry)
{
	return source->walk != NULL ? next_of_directory(source, ret_entry)
				    : next_of_tar(source, ret_entry);
}

ssize_t root_source_read(struct root_source *source, void *data, size_t data_bytes)
{
	ssize_t got;

	if (source->walk != NULL)
		return read_of_directory(source, data, data_bytes);
	got = archive_read_data(source->archive, data, data_bytes);
	if (got < 0) {
		refuse_tar(source);
		return -1;
	}
	return got;
}
