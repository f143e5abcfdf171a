#include "node/files/content/cache/content_list.h"

#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/codec/file_choice.h"
#include "proto/codec/manifest.h"
#include "store/blob/blob_watch.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct content_list {
	int fd;
	struct relay *relay; /* that the file is of; NULL: it is a blob */
	atomic_bool damaged;
	size_t count;
	uint64_t lines[]; /* sorted: hash of the path without its case << 32 | where the line is */
};

_Static_assert((uint64_t)MANIFEST_MANY_MAX *MANIFEST_LINE_MAX <= UINT32_MAX, "a place has 32 bits");

/* Ignores case. */
static uint32_t hash_of(const char *path)
{
	char lower[MANIFEST_PATH_MAX] = "";
	size_t bytes = strnlen(path, sizeof lower);

	for (size_t i = 0; i < bytes; i++)
		lower[i] = (char)tolower((unsigned char)path[i]);
	return hash_fnv32(HASH_FNV32_START, lower, bytes);
}

static int compare_lines(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

/* Takes the file over, and frees the text. */
static struct content_list *list_new(const Pxe__ImageVersion *version, int fd, char *text)
{
	struct content_list *list =
		mem_alloc(sizeof *list + version->list_files * sizeof list->lines[0]);
	struct manifest_list rest = {text, version->list_bytes};
	struct manifest_file file;

	list->fd = fd;
	list->relay = NULL;
	list->count = 0;
	atomic_init(&list->damaged, false);
	for (uint64_t at = 0;
		list->count < version->list_files && manifest_list_next(&rest, &file) == 1;
		at = version->list_bytes - rest.bytes)
		list->lines[list->count++] = (uint64_t)hash_of(file.path) << 32 | at;
	free(text);
	qsort(list->lines, list->count, sizeof list->lines[0], compare_lines);
	return list;
}

int content_list_open(
	struct blob_store *blobs, const Pxe__ImageVersion *version, struct content_list **ret_list)
{
	char *text;
	int result = version_list_read_sound(blobs, version, &text), fd;

	if (result != 0)
		return result;
	fd = blob_open(blobs, version->digest.data, NULL);
	if (fd < 0) {
		free(text);
		return fd;
	}
	*ret_list = list_new(version, fd, text);
	return 0;
}

int content_list_open_relayed(
	struct relay *relay, const Pxe__ImageVersion *version, struct content_list **ret_list)
{
	int fd = fcntl(relay_fd(relay), F_DUPFD_CLOEXEC, 0);
	char *text;

	if (fd < 0 || version_list_read_file(fd, version, &text) != 0) {
		if (fd >= 0)
			close(fd);
		return -EIO;
	}
	*ret_list = list_new(version, fd, text);
	(*ret_list)->relay = relay_share(relay);
	return 0;
}

int content_list_fill(const struct content_list *list, Pxe__ImageVersion *version)
{
	char *text;
	int result = version_list_read_file(list->fd, version, &text);

	if (result != 0)
		return result;
	result = manifest_list_fill(version, text, version->list_bytes);
	free(text);
	return result == 0 ? 0 : -EIO;
}

void content_list_close(struct content_list *list)
{
	if (list != NULL) {
		close(list->fd);
		relay_close(list->relay);
		free(list);
	}
}

static size_t first_of(const struct content_list *list, uint32_t hash)
{
	size_t low = 0, high = list->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (list->lines[middle] >> 32 < hash)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool read_line(
	const struct content_list *list, uint64_t line, struct manifest_file *ret_file)
{
	char text[MANIFEST_LINE_MAX];
	ssize_t got = blob_pread(list->fd, text, sizeof text, (off_t)(line & UINT32_MAX));
	struct manifest_list rest = {text, got > 0 ? (size_t)got : 0};

	return manifest_list_next(&rest, ret_file) == 1;
}

bool content_list_is_damaged(const struct content_list *list)
{
	return atomic_load(&list->damaged);
}

int content_list_find(
	struct content_list *list, const char *path, uint8_t ret_sha256[32], uint64_t *ret_bytes)
{
	uint32_t hash = hash_of(path);
	struct file_choice choice = {.name = path};
	bool is_miscased = false;

	for (size_t i = first_of(list, hash);
		!choice.is_exact && i < list->count && list->lines[i] >> 32 == hash; i++) {
		struct manifest_file file;
		if (!read_line(list, list->lines[i], &file) || hash_of(file.path) != hash) {
			atomic_store(&list->damaged, true);
			return -1;
		}
		if (!file_choice_offer(&choice, file.path))
			continue;
		is_miscased = manifest_path_is_miscased(file.path, path);
		memcpy(ret_sha256, file.sha256, 32);
		*ret_bytes = file.bytes;
	}
	return choice.matches == 1 ? 1 + is_miscased : 0;
}
