#include "proto/codec/manifest_list.h"

#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* ---- paths */

bool manifest_path_is_plain(const char *path)
{
	size_t bytes = strlen(path);

	if (bytes == 0 || bytes > MANIFEST_PATH_MAX || path[0] == '/' || path[bytes - 1] == '/')
		return false;
	for (const char *part = path; *part != '\0';) {
		size_t part_bytes = strcspn(part, "/");
		if (part_bytes == 0 || (part_bytes == 1 && part[0] == '.') ||
			(part_bytes == 2 && memcmp(part, "..", 2) == 0))
			return false;
		part += part_bytes;
		part += *part == '/';
	}
	for (; *path != '\0'; path++)
		if ((unsigned char)*path < ' ' || *path == 0x7f || *path == '\\')
			return false;
	return true;
}

bool manifest_order_next(struct manifest_order *order, const char *path, size_t path_bytes)
{
	size_t same = 0, shorter = order->path_bytes < path_bytes ? order->path_bytes : path_bytes;

	assert(path_bytes <= MANIFEST_PATH_MAX);
	while (same < shorter && path[same] == order->path[same])
		same++;
	if (order->path_bytes > 0 &&
		(same == path_bytes || (same < order->path_bytes &&
					       (uint8_t)path[same] < (uint8_t)order->path[same])))
		return false;
	while (order->count > 0 && order->ends[order->count - 1] > same)
		order->count--;
	for (size_t i = 0; i < order->count; i++)
		if (path[order->ends[i]] == '/')
			return false;
	memcpy(order->path + same, path + same, path_bytes - same);
	order->path_bytes = path_bytes;
	order->ends[order->count++] = (uint8_t)path_bytes;
	return true;
}

/* ---- lines */

/* A list has one spelling, so only lower case is valid. Every lookup reads lines, and libsodium's
 * constant-time decoder would be most of its cost. */
static bool read_hash(const char *text, uint8_t ret_sha256[32])
{
	char digits[17] = "";

	for (size_t i = 0; i < 4; i++) {
		memcpy(digits, text + 16 * i, 16);
		if (strspn(digits, "0123456789abcdef") != 16)
			return false;
		const uint64_t word = htobe64(strtoull(digits, NULL, 16));

		memcpy(ret_sha256 + 8 * i, &word, sizeof word);
	}
	return true;
}

/* As it is printed: no zero before other digits. How many digits; 0: it is no size. */
static size_t read_size(const char *text, size_t bytes, uint64_t *ret_size)
{
	size_t digits = 0;

	*ret_size = 0;
	while (digits < bytes && digits < 19 && text[digits] >= '0' && text[digits] <= '9')
		*ret_size = *ret_size * 10 + (uint64_t)(text[digits++] - '0');
	return (digits > 1 && text[0] == '0') || *ret_size > INT64_MAX ? 0 : digits;
}

int manifest_list_next(struct manifest_list *list, struct manifest_file *ret_file)
{
	const char *at = list->at, *end;
	size_t left, digits;

	if (list->bytes == 0)
		return 0;
	left = list->bytes < MANIFEST_LINE_MAX ? list->bytes : MANIFEST_LINE_MAX;
	end = memchr(at, '\n', left);
	if (end == NULL || end - at < 64 + 2 || !read_hash(at, ret_file->sha256) ||
		memcmp(at + 64, "  ", 2) != 0)
		return -EINVAL;
	at += 66;
	digits = read_size(at, (size_t)(end - at), &ret_file->bytes);
	at += digits;
	if (digits == 0 || end - at < 3 || memcmp(at, "  ", 2) != 0 ||
		end - at - 2 > MANIFEST_PATH_MAX)
		return -EINVAL;
	ret_file->path_bytes = (size_t)(end - at - 2);
	memcpy(ret_file->path, at + 2, ret_file->path_bytes);
	ret_file->path[ret_file->path_bytes] = '\0';
	if (strlen(ret_file->path) != ret_file->path_bytes ||
		!manifest_path_is_plain(ret_file->path))
		return -EINVAL;
	list->bytes -= (size_t)(end + 1 - list->at);
	list->at = end + 1;
	return 1;
}

/* ---- whole versions */

static void drop_files(Pxe__ImageVersion *version)
{
	for (size_t i = 0; i < version->n_files; i++)
		pxe__image_file__free_unpacked(version->files[i], NULL);
	free(version->files);
	version->files = NULL;
	version->n_files = 0;
}

static Pxe__ImageFile *new_file(const struct manifest_file *from)
{
	Pxe__ImageFile *file = edit_new(&pxe__image_file__descriptor);

	file->path = mem_strdup(from->path);
	file->bytes = from->bytes;
	file->sha256 = (ProtobufCBinaryData){32, mem_dup(from->sha256, 32)};
	return file;
}

int manifest_list_fill(Pxe__ImageVersion *version, const char *text, size_t bytes)
{
	struct manifest_list list = {text, bytes};
	struct manifest_order order = {.count = 0};
	struct manifest_file file;
	size_t count = version->list_files;
	uint64_t sum = 0;

	assert(version->n_files == 0 && version->files == NULL);
	if (count > MANIFEST_MANY_MAX || bytes != version->list_bytes)
		return -EINVAL;
	version->files = mem_calloc(count, sizeof(Pxe__ImageFile *));
	while (version->n_files < count && manifest_list_next(&list, &file) == 1 &&
		manifest_order_next(&order, file.path, file.path_bytes) &&
		file.bytes <= version->bytes - sum) {
		version->files[version->n_files++] = new_file(&file);
		sum += file.bytes;
	}
	if (version->n_files == count && list.bytes == 0 && sum == version->bytes)
		return 0;
	drop_files(version);
	return -EINVAL;
}
