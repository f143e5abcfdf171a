#include "ctl/image/media/unpack.h"

#include "ctl/cli/show.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/codec/manifest.h"
#include "proto/diag/codes/image.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define UNPACK_NAME_BYTES 96 /* of a name in a message */
#define UNPACK_NOTES_MAX  20u

/* ---- messages */

static const char *printable(const char *path, char ret_text[UNPACK_NAME_BYTES])
{
	size_t i;

	for (i = 0; i < UNPACK_NAME_BYTES - 1 && path[i] != '\0'; i++)
		ret_text[i] = (unsigned char)path[i] < ' ' || path[i] == 0x7f ? '?' : path[i];
	ret_text[i] = '\0';
	return ret_text;
}

int unpack_refuse_entry(const struct unpack *unpack, const char *path, const char *why)
{
	char name[UNPACK_NAME_BYTES];

	return ctl_fail(unpack->ctl, CTL_USAGE, "%s: entry '%s' %s; nothing was pushed",
		unpack->source, printable(path, name), why);
}

int unpack_refuse_source(const struct unpack *unpack, const char *path, const char *why)
{
	char name[UNPACK_NAME_BYTES];
	bool has_path = path != NULL && path[0] != '\0';

	return ctl_fail_as(unpack->ctl, CTL_USAGE, CODE(archive_damaged),
		"%s is not a complete archive: %s%s%s%s; nothing was pushed. Download it again",
		unpack->source, why != NULL ? why : "it cannot be read",
		has_path ? " (entry '" : "", has_path ? printable(path, name) : "",
		has_path ? "')" : "");
}

int unpack_refuse_write(const struct unpack *unpack, const char *path)
{
	int error = errno;
	char name[UNPACK_NAME_BYTES];

	if (error == EEXIST || error == ENOTDIR || error == EISDIR || error == ELOOP) {
		return unpack_refuse_entry(
			unpack, path, "appears twice, or as both a file and a directory");
	}
	return ctl_fail(unpack->ctl, CTL_REFUSED,
		"cannot write '%s' below %s: %s; nothing was pushed. Choose another directory "
		"with TMPDIR=DIR",
		printable(path, name), unpack->directory, strerror(error));
}

void unpack_leave_out(struct unpack *unpack, const char *path, const char *why)
{
	char name[UNPACK_NAME_BYTES];

	if (unpack->left_out++ < UNPACK_NOTES_MAX)
		ctl_note(unpack->ctl, "left out: %s: %s", printable(path, name), why);
}

void unpack_advance(struct unpack *unpack, uint64_t offset)
{
	if (offset > unpack->progress.done && offset <= unpack->progress.total)
		progress_add(&unpack->progress, offset - unpack->progress.done);
}

void unpack_end(struct unpack *unpack)
{
	unpack->progress.done = unpack->progress.total;
	progress_end(&unpack->progress);
	if (unpack->left_out > UNPACK_NOTES_MAX) {
		ctl_note(unpack->ctl, "left out: %zu more entries",
			unpack->left_out - UNPACK_NOTES_MAX);
	}
}

/* ---- names */

int unpack_check_count(const struct unpack *unpack, size_t count)
{
	if (count <= UNPACK_ENTRIES_MAX)
		return CTL_OK;
	return ctl_fail(unpack->ctl, CTL_USAGE,
		"%s has more than %d entries; nothing was pushed. Unpack it yourself and push the "
		"directory",
		unpack->source, UNPACK_ENTRIES_MAX);
}

static bool plain_path(const char *text, char ret_path[PATH_MAX])
{
	const char *from = text;
	size_t bytes;

	while (from[0] == '.' && from[1] == '/') {
		from += 2;
		from += strspn(from, "/");
	}
	bytes = strlen(from);
	while (bytes > 0 && from[bytes - 1] == '/')
		bytes--;
	if (strcmp(from, ".") == 0 || (bytes == 0 && text[0] == '.')) {
		ret_path[0] = '\0';
		return true;
	}
	snprintf(ret_path, PATH_MAX, "%.*s", (int)(bytes < PATH_MAX ? bytes : PATH_MAX - 1), from);
	return text[0] != '/' && manifest_path_is_plain(ret_path);
}

int unpack_path(const struct unpack *unpack, const char *name, char ret_path[PATH_MAX])
{
	if (plain_path(name, ret_path))
		return CTL_OK;
	return unpack_refuse_entry(unpack, name,
		"has a name that is not allowed in an image: paths must be relative and at most "
		"255 bytes long, without '..', backslashes or control characters");
}

int unpack_directories(const struct unpack *unpack, const char *path, bool self)
{
	char folder[PATH_MAX];
	struct stat st;

	for (const char *slash = path;; slash++) {
		slash = strchrnul(slash, '/');
		if (*slash == '\0' && !self)
			return CTL_OK;
		snprintf(folder, sizeof folder, "%.*s", (int)(slash - path), path);
		if (mkdirat(unpack->root_fd, folder, 0700) != 0 &&
			(errno != EEXIST ||
				fstatat(unpack->root_fd, folder, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
				!S_ISDIR(st.st_mode)))
			return unpack_refuse_write(unpack, path);
		if (*slash == '\0')
			return CTL_OK;
	}
}

int unpack_link_add(struct unpack *unpack, const char *path, const char *target)
{
	if (target == NULL || target[0] == '\0' || strlen(target) >= PATH_MAX)
		return unpack_refuse_entry(unpack, path, "is a link without a valid target");
	ARRAY_PUSH(unpack->links, unpack->link_count,
		(struct unpack_link){mem_strdup(path), mem_strdup(target)});
	return CTL_OK;
}

int unpack_hard_link(struct unpack *unpack, const char *path, const char *target)
{
	char plain[PATH_MAX];
	int result;

	if (!plain_path(target, plain))
		return unpack_refuse_entry(
			unpack, path, "is a link that points outside the archive");
	result = unpack_directories(unpack, path, false);
	if (result != CTL_OK || linkat(unpack->root_fd, plain, unpack->root_fd, path, 0) == 0)
		return result;
	if (errno != ENOENT)
		return unpack_refuse_write(unpack, path);
	for (size_t i = 0; i < unpack->link_count; i++)
		if (strcmp(unpack->links[i].path, plain) == 0)
			return unpack_link_add(unpack, path, unpack->links[i].target);
	return unpack_refuse_entry(unpack, path, "is a link to a missing file");
}

/* ---- files */

static int reserve_room(struct unpack *unpack, const char *path, uint64_t bytes)
{
	char need[SHOW_BYTES], room[SHOW_BYTES], name[UNPACK_NAME_BYTES];

	if (bytes <= unpack->room_bytes - unpack->written_bytes) {
		unpack->written_bytes += bytes;
		return CTL_OK;
	}
	return ctl_fail(unpack->ctl, CTL_REFUSED,
		"%s does not fit: unpacking needs at least %s (up to entry '%s'), but %s has only "
		"%s free. Choose another directory with TMPDIR=DIR",
		unpack->source,
		show_size(bytes > UINT64_MAX - unpack->written_bytes
				  ? bytes
				  : unpack->written_bytes + bytes,
			need),
		printable(path, name), unpack->directory, show_size(unpack->room_bytes, room));
}

int unpack_file_open(
	struct unpack *unpack, const char *path, uint64_t bytes, struct unpack_file *ret_file)
{
	int result = unpack_directories(unpack, path, false);

	if (result == CTL_OK && bytes > INT64_MAX)
		result = unpack_refuse_entry(unpack, path, "has an invalid size");
	if (result == CTL_OK)
		result = reserve_room(unpack, path, bytes);
	if (result != CTL_OK)
		return result;
	*ret_file = (struct unpack_file){.path = path,
		.fd = openat(unpack->root_fd, path,
			O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600),
		.bytes = bytes};
	return ret_file->fd >= 0 ? CTL_OK : unpack_refuse_write(unpack, path);
}

int unpack_file_write(struct unpack *unpack, struct unpack_file *file, uint64_t offset,
	const void *data, size_t bytes)
{
	const char *from = data;

	if (offset > (uint64_t)INT64_MAX - bytes)
		return unpack_refuse_entry(unpack, file->path, "has an invalid size");
	if (offset + bytes > file->bytes) {
		int result = reserve_room(unpack, file->path, offset + bytes - file->bytes);
		if (result != CTL_OK)
			return result;
		file->bytes = offset + bytes;
	}
	if (bytes > 0 && from[0] == '\0' && memcmp(from, from + 1, bytes - 1) == 0)
		return CTL_OK; /* zeros become a hole */
	if (lseek(file->fd, (off_t)offset, SEEK_SET) < 0 ||
		file_write_all(file->fd, data, bytes) != 0)
		return unpack_refuse_write(unpack, file->path);
	return CTL_OK;
}

int unpack_file_close(const struct unpack *unpack, const struct unpack_file *file, int result)
{
	if (result == CTL_OK && ftruncate(file->fd, (off_t)file->bytes) != 0)
		result = unpack_refuse_write(unpack, file->path);
	if (close(file->fd) != 0 && result == CTL_OK)
		result = unpack_refuse_write(unpack, file->path);
	return result;
}

/* ---- the symbolic links of an archive. They are resolved here, one path component at a time, because the
 * kernel would follow an absolute link or ".." to the files of this host. */

#define LINK_HOPS_MAX 40 /* as in Linux */

enum link_end { LINK_FOUND, LINK_DANGLING, LINK_LOOP, LINK_OUTSIDE };

struct walk {
	char at[PATH_MAX];   /* reached so far: relative to the top, and free of links */
	char rest[PATH_MAX]; /* still to be followed */
	unsigned hops;
	bool was_absolute;
};

static void go_up(struct walk *walk)
{
	char *slash = strrchr(walk->at, '/');

	*(slash != NULL ? slash : walk->at) = '\0';
}

/* walk->at is a link: continue with its target. */
static enum link_end follow(int root_fd, struct walk *walk)
{
	char target[PATH_MAX];
	ssize_t bytes = readlinkat(root_fd, walk->at, target, sizeof target);
	size_t rest_bytes = strlen(walk->rest) + 1;

	if (++walk->hops > LINK_HOPS_MAX)
		return LINK_LOOP;
	if (bytes <= 0 || (size_t)bytes + 1 + rest_bytes > sizeof walk->rest)
		return LINK_DANGLING;
	memmove(walk->rest + bytes + 1, walk->rest, rest_bytes);
	memcpy(walk->rest, target, (size_t)bytes);
	walk->rest[bytes] = '/';
	go_up(walk);
	if (target[0] == '/') {
		walk->at[0] = '\0';
		walk->was_absolute = true;
	}
	return LINK_FOUND;
}

/* Consume the first component of walk->rest. */
static enum link_end step(int root_fd, struct walk *walk)
{
	size_t bytes = strcspn(walk->rest, "/"), used = strlen(walk->at);
	const char *next = walk->rest + bytes + strspn(walk->rest + bytes, "/");
	char name[NAME_MAX + 1];
	struct stat st;

	if (bytes > NAME_MAX || used + 1 + bytes >= sizeof walk->at)
		return LINK_DANGLING;
	snprintf(name, sizeof name, "%.*s", (int)bytes, walk->rest);
	memmove(walk->rest, next, strlen(next) + 1);
	if (bytes == 0 || strcmp(name, ".") == 0)
		return LINK_FOUND;
	if (strcmp(name, "..") == 0) {
		go_up(walk);
		return used == 0 ? LINK_OUTSIDE : LINK_FOUND;
	}
	snprintf(walk->at + used, sizeof walk->at - used, "%s%s", used == 0 ? "" : "/", name);
	if (fstatat(root_fd, walk->at, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return LINK_DANGLING;
	if (S_ISLNK(st.st_mode))
		return follow(root_fd, walk);
	return S_ISDIR(st.st_mode) || walk->rest[0] == '\0' ? LINK_FOUND : LINK_DANGLING;
}

/* The target that leads from the link `path` directly to `at`. Heap. */
static char *direct_target(const char *path, const char *at)
{
	struct strbuf target = {0};

	for (const char *slash = strchr(path, '/'); slash != NULL; slash = strchr(slash + 1, '/'))
		strbuf_add(&target, "../");
	strbuf_add(&target, at[0] != '\0' ? at : ".");
	return strbuf_take(&target);
}

/* Replace link->target with the direct one, or with NULL if the link is left out. */
static int resolve(struct unpack *unpack, struct unpack_link *link, bool is_strict)
{
	struct walk walk = {0};
	enum link_end end = LINK_FOUND;

	snprintf(walk.rest, sizeof walk.rest, "%s", link->path);
	while (end == LINK_FOUND && walk.rest[0] != '\0')
		end = step(unpack->root_fd, &walk);
	if (end == LINK_DANGLING && walk.was_absolute)
		end = LINK_OUTSIDE;
	if (end == LINK_OUTSIDE && is_strict) {
		return unpack_refuse_entry(
			unpack, link->path, "is a link that points outside the archive");
	}
	free(link->target);
	link->target = end == LINK_FOUND ? direct_target(link->path, walk.at) : NULL;
	if (end != LINK_FOUND) {
		unpack_leave_out(unpack, link->path,
			end == LINK_LOOP ? "it is part of a link loop"
					 : "it is a link to a file that is not in the archive");
	}
	return CTL_OK;
}

static int create(const struct unpack *unpack, const struct unpack_link *link)
{
	int result = unpack_directories(unpack, link->path, false);

	if (result == CTL_OK && symlinkat(link->target, unpack->root_fd, link->path) != 0)
		result = unpack_refuse_write(unpack, link->path);
	return result;
}

int unpack_link_finish(struct unpack *unpack, bool is_strict)
{
	int result = CTL_OK;

	for (size_t i = 0; i < unpack->link_count && result == CTL_OK; i++)
		result = create(unpack, &unpack->links[i]);
	for (size_t i = 0; i < unpack->link_count && result == CTL_OK; i++)
		result = resolve(unpack, &unpack->links[i], is_strict);
	for (size_t i = 0; i < unpack->link_count && result == CTL_OK; i++) {
		const struct unpack_link *link = &unpack->links[i];
		if (unlinkat(unpack->root_fd, link->path, 0) != 0)
			result = unpack_refuse_write(unpack, link->path);
		else if (link->target != NULL)
			result = create(unpack, link);
	}
	return result;
}

void unpack_link_fini(struct unpack *unpack)
{
	for (size_t i = 0; i < unpack->link_count; i++) {
		free(unpack->links[i].path);
		free(unpack->links[i].target);
	}
	free(unpack->links);
}
