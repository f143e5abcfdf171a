#include "proto/base/file.h"

#include "proto/base/strbuf.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

static int describe(int result, const char *action, const char *path, char *ret_error, size_t bytes)
{
	return error_set(result, ret_error, bytes, "cannot %s %s: %s%s", action, path,
		strerror(-result),
		result == -EACCES || result == -EPERM ? " (use sudo)"
		: result == -ENODATA                  ? " (standard input can be read only once)"
						      : "");
}

int file_write_all(int fd, const void *data, size_t bytes)
{
	for (size_t done = 0; done < bytes;) {
		ssize_t written = write(fd, (const char *)data + done, bytes - done);

		if (written < 0 && errno != EINTR)
			return -errno;
		done += written > 0 ? (size_t)written : 0;
	}
	return 0;
}

int file_read_at(int fd, uint64_t offset, void *ret_data, size_t bytes)
{
	for (size_t done = 0; done < bytes;) {
		ssize_t got =
			pread(fd, (char *)ret_data + done, bytes - done, (off_t)(offset + done));

		if (got == 0 || (got < 0 && errno != EINTR))
			return got == 0 ? -EIO : -errno;
		done += got > 0 ? (size_t)got : 0;
	}
	return 0;
}

FILE *file_open_input(const char *path)
{
	if (strcmp(path, "-") != 0)
		return fopen(path, "re");
	if (!feof(stdin))
		return stdin;
	errno = ENODATA;
	return NULL;
}

void file_close_input(FILE *file)
{
	if (file != NULL && file != stdin)
		fclose(file);
}

int file_read_stream(FILE *file, size_t max_bytes, char **ret_data, size_t *ret_bytes)
{
	struct strbuf all = {0};
	char block[BUFSIZ];
	size_t got;

	errno = 0;
	while (all.bytes <= max_bytes && (got = fread(block, 1, sizeof block, file)) > 0)
		strbuf_add_bytes(&all, block, got);
	explicit_bzero(block, sizeof block); /* the file may be a key */
	if (ferror(file) || all.bytes > max_bytes) {
		int result = !ferror(file) ? -EFBIG : errno != 0 ? -errno : -EIO;

		free(all.text);
		return result;
	}
	*ret_bytes = all.bytes;
	*ret_data = strbuf_take(&all);
	return 0;
}

int file_read(const char *path, size_t max_bytes, char **ret_data, size_t *ret_bytes)
{
	FILE *file = file_open_input(path);
	int result = file == NULL ? -errno : file_read_stream(file, max_bytes, ret_data, ret_bytes);

	file_close_input(file);
	return result;
}

int file_read_text(
	const char *path, size_t max_bytes, char **ret_text, char *ret_error, size_t error_bytes)
{
	char *text = NULL;
	size_t bytes = 0;
	int result = file_read(path, max_bytes, &text, &bytes);

	if (result != 0)
		return describe(result, "read", path, ret_error, error_bytes);
	size_t length = strnlen(text, bytes);
	if (length < bytes) {
		free(text);
		return error_set(-EINVAL, ret_error, error_bytes,
			"%s is not a text file: there is a zero byte at %zu; save it as UTF-8",
			path, length);
	}
	*ret_text = text;
	return 0;
}

int file_replace(const char *path, mode_t mode, const void *data, size_t bytes, char *ret_error,
	size_t error_bytes)
{
	char temporary[PATH_MAX];
	struct stat before;

	if (snprintf(temporary, sizeof temporary, "%s.new", path) >= (int)sizeof temporary)
		return describe(-ENAMETOOLONG, "write", path, ret_error, error_bytes);
	int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, mode);
	if (fd < 0)
		return describe(-errno, "write", temporary, ret_error, error_bytes);
	int result =
		fchmod(fd, mode) != 0 ? -errno : 0; /* overrides the umask and a leftover file */
	if (result == 0 && stat(path, &before) == 0 &&
		fchown(fd, before.st_uid, before.st_gid) != 0)
		result = errno == EPERM ? 0 : -errno;
	if (result == 0)
		result = file_write_all(fd, data, bytes);
	if (result == 0 && (fsync(fd) != 0 || rename(temporary, path) != 0))
		result = -errno;
	close(fd);
	if (result != 0) {
		unlink(temporary);
		return describe(result, "write", path, ret_error, error_bytes);
	}
	result = file_sync_parent(path);
	return result == 0 ? 0 : describe(result, "sync", path, ret_error, error_bytes);
}

int file_replace_text(
	const char *path, mode_t mode, const char *text, char *ret_error, size_t error_bytes)
{
	return file_replace(path, mode, text, strlen(text), ret_error, error_bytes);
}

int file_sync_directory(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return -errno;
	int result = fsync(fd) != 0 && errno != EINVAL ? -errno : 0;
	close(fd);
	return result;
}

int file_sync_parent(const char *path)
{
	const char *slash = strrchr(path, '/');
	char parent[PATH_MAX] = ".";

	if (slash != NULL)
		snprintf(parent, sizeof parent, "%.*s", (int)(slash - path + 1), path);
	return file_sync_directory(parent);
}

int file_make_directories(const char *path, mode_t parent_mode, mode_t mode)
{
	char part[PATH_MAX];
	size_t end = 0;
	int result = 0;

	if (strlen(path) >= sizeof part)
		return -ENAMETOOLONG;
	do {
		end += strspn(path + end, "/");
		end += strcspn(path + end, "/");
		snprintf(part, sizeof part, "%.*s", (int)end, path);
		end += strspn(path + end, "/");
		if (mkdir(part, path[end] == '\0' ? mode : parent_mode) == 0)
			result = file_sync_parent(part);
		else if (errno != EEXIST)
			result = -errno;
	} while (result == 0 && path[end] != '\0');
	return result;
}

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *at)
{
	(void)st;
	(void)at;
	if (kind == FTW_DNR && chmod(path, 0700) != 0)
		return 0;
	remove(path);
	return 0;
}

void file_remove_tree(const char *path)
{
	const int open_max = 16;

	(void)nftw(path, remove_one, open_max, FTW_DEPTH | FTW_PHYS);
}

uint64_t file_free_bytes(const char *path)
{
	struct statvfs fs;

	return statvfs(path, &fs) == 0 ? (uint64_t)fs.f_bavail * fs.f_frsize : UINT64_MAX;
}

bool file_is_directory(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

bool file_is_regular(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

bool file_is_same(const char *path, const char *other_path)
{
	struct stat one, other;

	return stat(path, &one) == 0 && stat(other_path, &other) == 0 &&
	       one.st_dev == other.st_dev && one.st_ino == other.st_ino;
}
