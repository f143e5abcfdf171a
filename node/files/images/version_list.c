#include "node/files/images/version_list.h"

#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "proto/base/suggest.h"
#include "proto/base/text_set.h"
#include "proto/codec/file_choice.h"
#include "store/blob/blob_watch.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NEIGHBOURS_BYTES 32768

/* `bytes` from `at` on; heap. */
static int read_range(struct blob_store *blobs, const Pxe__ImageVersion *version, uint64_t at,
	size_t bytes, char **ret_text)
{
	uint64_t actual;
	int fd = blob_open(blobs, version->digest.data, &actual), result;
	char *text;

	if (fd < 0)
		return fd == -ENOENT ? -ENOENT : -EIO;
	text = mem_alloc(bytes + 1);
	result = actual == version->list_bytes && blob_read_at(fd, at, text, bytes) == 0 ? 0 : -EIO;
	close(fd);
	if (result == 0)
		*ret_text = text;
	else
		free(text);
	return result;
}

static bool is_right(const Pxe__ImageVersion *version, const char *text)
{
	uint8_t digest[32];

	sha256_of(text, version->list_bytes, digest);
	return memcmp(digest, version->digest.data, 32) == 0;
}

int version_list_read_file(int fd, const Pxe__ImageVersion *version, char **ret_text)
{
	char *text = mem_alloc(version->list_bytes + 1);

	if (blob_read_at(fd, 0, text, version->list_bytes) == 0 && is_right(version, text)) {
		*ret_text = text;
		return 0;
	}
	free(text);
	return -EIO;
}

int version_list_read(struct blob_store *blobs, const Pxe__ImageVersion *version, char **ret_text)
{
	char *text = NULL;
	int result;

	assert(version->digest.len == 32 && version->list_files != 0);
	if (version->list_bytes > (uint64_t)MANIFEST_MANY_MAX * MANIFEST_LINE_MAX)
		return -EINVAL;
	result = read_range(blobs, version, 0, version->list_bytes, &text);
	if (result == 0 && is_right(version, text)) {
		*ret_text = text;
		return 0;
	}
	free(text);
	if (result == -ENOENT)
		return result;
	blob_suspect(blobs, version->digest.data);
	return -EIO;
}

int version_list_read_sound(
	struct blob_store *blobs, const Pxe__ImageVersion *version, char **ret_text)
{
	int result = version_list_read(blobs, version, ret_text);

	return result == -EIO && blob_verify(blobs, version->digest.data) == -EBADMSG ? -ENOENT
										      : result;
}

int version_list_read_part(struct blob_store *blobs, const Pxe__ImageVersion *version, uint64_t at,
	size_t max, char **ret_text, size_t *ret_bytes)
{
	size_t bytes;
	int result;

	if (at >= version->list_bytes)
		return -EINVAL;
	bytes = version->list_bytes - at < max ? (size_t)(version->list_bytes - at) : max;
	result = read_range(blobs, version, at, bytes, ret_text);
	while (result == 0 && bytes > 0 && (*ret_text)[bytes - 1] != '\n')
		bytes--;
	*ret_bytes = bytes;
	return result;
}

/* The line that `at` is in, of those in [low, high), which begin and end with a line. 0 or -EIO. */
static int read_line_at(int fd, uint64_t low, uint64_t at, uint64_t high,
	struct manifest_file *ret_file, uint64_t *ret_begin, uint64_t *ret_end)
{
	char text[2 * MANIFEST_LINE_MAX];
	uint64_t from = at - low < MANIFEST_LINE_MAX ? low : at - MANIFEST_LINE_MAX;
	size_t bytes = high - from < sizeof text ? (size_t)(high - from) : sizeof text;
	size_t begin = (size_t)(at - from);
	struct manifest_list rest;

	if (blob_read_at(fd, from, text, bytes) != 0)
		return -EIO;
	while (begin > 0 && text[begin - 1] != '\n')
		begin--;
	rest = (struct manifest_list){text + begin, bytes - begin};
	*ret_begin = from + begin;
	if (manifest_list_next(&rest, ret_file) != 1)
		return -EIO;
	*ret_end = from + bytes - rest.bytes;
	return 0;
}

/* The first file whose path begins with `prefix`; lines are in the order of their paths' bytes. 1,
 * 0 or -EIO. `ret_at`, which may be NULL, gets the offset where that line is or would be. */
static int search_prefix(int fd, uint64_t bytes, const char *prefix, struct manifest_file *ret_file,
	uint64_t *ret_at)
{
	uint64_t low = 0, high = bytes, begin, end;
	struct manifest_file file;
	int found = 0;

	while (low < high) {
		int order, err = read_line_at(
				   fd, low, low + (high - low) / 2, high, &file, &begin, &end);
		if (err != 0)
			return err;
		order = strncmp(prefix, file.path, strlen(prefix));
		if (order == 0) {
			*ret_file = file;
			found = 1;
		}
		if (order <= 0)
			high = begin;
		else
			low = end;
	}
	if (ret_at != NULL)
		*ret_at = low;
	return found;
}

/* Tries each letter in both cases, but only behind a prefix that some file has. */
static int search_folded(int fd, uint64_t bytes, const char *path, struct manifest_file *ret_file)
{
	char prefix[MANIFEST_PATH_MAX + 1] = "";
	size_t length = strlen(path), depth = 0, count = 0;
	struct manifest_file file;
	int found = 1;

	while (length > 0 && length <= MANIFEST_PATH_MAX && count < 2) {
		if (found == 1 && depth < length) {
			prefix[depth] = (char)toupper((unsigned char)path[depth]);
			depth++;
		} else {
			while (depth > 0 && !isupper((unsigned char)prefix[depth - 1]))
				depth--;
			if (depth == 0)
				break;
			prefix[depth - 1] = (char)tolower((unsigned char)prefix[depth - 1]);
		}
		prefix[depth] = '\0';
		found = search_prefix(fd, bytes, prefix, &file, NULL);
		if (found < 0)
			return found;
		if (found == 1 && depth == length && file.path_bytes == length) {
			*ret_file = file;
			count++;
		}
	}
	return count == 1;
}

static int search(int fd, uint64_t bytes, const char *path, struct manifest_file *ret_file)
{
	struct manifest_file file;
	int found = search_prefix(fd, bytes, path, &file, NULL);

	if (found == 1 && strcmp(file.path, path) == 0) {
		*ret_file = file;
		return 1;
	}
	return found < 0 ? found : search_folded(fd, bytes, path, ret_file);
}

static int search_record(
	const Pxe__ImageVersion *version, const char *path, struct manifest_file *ret_file)
{
	const Pxe__ImageFile *file = file_choice_find(version, path);

	if (file == NULL || file->sha256.len != sizeof ret_file->sha256)
		return 0;
	*ret_file = (struct manifest_file){.bytes = file->bytes};
	memcpy(ret_file->sha256, file->sha256.data, sizeof ret_file->sha256);
	return 1;
}

static int search_blob(struct blob_store *blobs, const Pxe__ImageVersion *version, const char *path,
	struct manifest_file *ret_file)
{
	uint64_t actual;
	int fd = blob_open(blobs, version->digest.data, &actual), result;

	if (fd < 0)
		return fd == -ENOENT ? -ENOENT : -EIO;
	result = actual == version->list_bytes ? search(fd, actual, path, ret_file) : -EIO;
	close(fd);
	if (result == -EIO)
		blob_suspect(blobs, version->digest.data);
	return result;
}

int version_list_has(
	void *blobs, const Pxe__ImageVersion *version, const char *path, uint64_t *ret_bytes)
{
	struct manifest_file file;
	int result = search_blob(blobs, version, path, &file);

	if (result == 1)
		*ret_bytes = file.bytes;
	return result;
}

int version_list_find(struct blob_store *blobs, const Pxe__ImageVersion *version, const char *path,
	struct manifest_file *ret_file)
{
	return version->list_files == 0 ? search_record(version, path, ret_file)
					: search_blob(blobs, version, path, ret_file);
}

/* Adds the paths of up to NEIGHBOURS_BYTES of the list, around the place where `path` would be. */
static void read_neighbours(int fd, uint64_t bytes, const char *path, struct text_set *paths)
{
	uint64_t at = 0, begin;
	struct manifest_file file;

	if (search_prefix(fd, bytes, path, &file, &at) < 0)
		return;
	uint64_t end = at > NEIGHBOURS_BYTES / 2 ? at - NEIGHBOURS_BYTES / 2 : 0;

	while (end < bytes && end < at + NEIGHBOURS_BYTES / 2 &&
		read_line_at(fd, 0, end, bytes, &file, &begin, &end) == 0)
		text_set_add(paths, file.path);
}

char *version_list_suggest(void *blobs, const Pxe__ImageVersion *version, const char *path)
{
	struct text_set paths = {0};
	uint64_t bytes;
	const int fd = blob_open(blobs, version->digest.data, &bytes);

	if (fd < 0)
		return NULL;
	read_neighbours(fd, bytes, path, &paths);
	close(fd);
	const char *nearest = suggest_nearest(path, (const char *const *)paths.texts, paths.count);
	char *copy = nearest != NULL ? mem_strdup(nearest) : NULL;

	text_set_fini(&paths);
	return copy;
}

int version_list_fill(struct blob_store *blobs, Pxe__ImageVersion *version)
{
	char *text;
	int result;

	if (version->list_files == 0 || version->n_files > 0)
		return 0;
	result = version_list_read(blobs, version, &text);
	if (result != 0)
		return result;
	result = manifest_list_fill(version, text, version->list_bytes);
	free(text);
	return result;
}
