#include "ctl/image/media/disc_udf.h"

#include "ctl/image/media/disc_udf_input.h"
#include "proto/base/mem.h"

#include <udfread/udfread.h>

/* Types of path components (ECMA-167 4/14.16.1.1). */
enum { PART_AGREED_ROOT = 1, PART_ROOT, PART_PARENT, PART_CURRENT, PART_NAME };

struct disc_udf {
	struct unpack *unpack;
	struct disc_udf_input input;
	udfread *volume;
	uint8_t buffer[UNPACK_READ_BYTES];
};

struct disc_udf *disc_udf_new(struct unpack *unpack)
{
	struct disc_udf *udf = mem_calloc(1, sizeof *udf);

	udf->unpack = unpack;
	udf->volume = mem_check(udfread_init());
	disc_udf_input_init(&udf->input, unpack);
	return udf;
}

void disc_udf_free(struct disc_udf *udf)
{
	if (udf == NULL)
		return;
	udfread_close(udf->volume);
	free(udf->input.after);
	free(udf);
}

static int refuse(const struct disc_udf *udf, const char *path)
{
	return unpack_refuse_source(udf->unpack, path,
		"its UDF file system is corrupt, or uses features of writable media");
}

/* ---- files */

/* NULL: it is damaged. The input then passes file content until the next reset. */
static UDFFILE *open_file(struct disc_udf *udf, const char *path, struct disc_udf_entry *ret_entry)
{
	UDFFILE *file;

	disc_udf_input_reset(&udf->input);
	file = udfread_file_open(udf->volume, path);
	if (file != NULL && !disc_udf_input_entry(&udf->input, ret_entry)) {
		udfread_file_close(file);
		return NULL;
	}
	udf->input.is_content = true;
	return file;
}

/* Append one path component, followed by a slash. */
static bool append_part(char target[PATH_MAX], const uint8_t *part)
{
	const uint8_t *name = part + 4;

	switch (part[0]) {
	case PART_AGREED_ROOT:
	case PART_ROOT: target[0] = '\0'; break;
	case PART_PARENT: return disc_list_decode(target, (const uint8_t *)"../", 3, 1);
	case PART_CURRENT: return disc_list_decode(target, (const uint8_t *)"./", 2, 1);
	case PART_NAME:
		/* The first byte is the number of bits in a character (OSTA UDF 2.1.1). */
		if (part[1] < 2 || (name[0] != 8 && name[0] != 16) ||
			!disc_list_decode(target, name + 1, part[1] - 1u, name[0] / 8u))
			return false;
		break;
	default: return false;
	}
	return disc_list_decode(target, (const uint8_t *)"/", 1, 1);
}

/* The content of a symbolic link is a sequence of path components. */
static bool read_target(struct disc_udf *udf, UDFFILE *file, struct disc_entry *entry)
{
	char target[PATH_MAX] = "";
	size_t bytes = (size_t)entry->bytes;

	if (entry->bytes > sizeof udf->buffer ||
		udfread_file_read(file, udf->buffer, bytes) != (ssize_t)bytes)
		return false;
	for (size_t at = 0; at < bytes; at += 4u + udf->buffer[at + 1])
		if (bytes - at < 4 || udf->buffer[at + 1] > bytes - at - 4 ||
			!append_part(target, udf->buffer + at))
			return false;
	entry->target = mem_strdup(target);
	return true;
}

/* libudfread returns zeros for blocks that no extent covers, so verify that the extents reach the end
 * of the file. */
static bool locate(const struct disc_udf *udf, UDFFILE *file, struct disc_entry *entry)
{
	if (entry->bytes > udf->unpack->source_bytes)
		return false;
	entry->block = udfread_file_lba(file, 0);
	return udfread_file_lba(file, (uint32_t)((entry->bytes - 1) / DISC_BLOCK_BYTES)) != 0;
}

static int read_file_entry(struct disc_udf *udf, struct disc_entry *entry)
{
	struct disc_udf_entry found;
	UDFFILE *file = open_file(udf, entry->path, &found);
	bool is_valid;

	if (file == NULL)
		return refuse(udf, entry->path);
	entry->kind = found.kind;
	entry->bytes = found.bytes;
	entry->udf_path = mem_strdup(entry->path);
	is_valid = found.kind != DISC_DIRECTORY;
	if (found.kind == DISC_LINK)
		is_valid = read_target(udf, file, entry);
	if (found.kind == DISC_FILE && found.bytes > 0 && found.embedded == NULL)
		is_valid = locate(udf, file, entry);
	udfread_file_close(file);
	return is_valid ? CTL_OK : refuse(udf, entry->path);
}

int disc_udf_copy(struct disc_udf *udf, const struct disc_entry *entry)
{
	struct disc_udf_entry found;
	struct unpack_file out;
	UDFFILE *file = open_file(udf, entry->udf_path, &found);
	int result;

	if (file == NULL)
		return refuse(udf, entry->path);
	result = unpack_file_open(udf->unpack, entry->path, entry->bytes, &out);
	if (result == CTL_OK) {
		for (uint64_t at = 0; result == CTL_OK && at < entry->bytes;) {
			ssize_t bytes = udfread_file_read(file, udf->buffer, sizeof udf->buffer);
			result = bytes > 0 ? unpack_file_write(udf->unpack, &out, at, udf->buffer,
						     (size_t)bytes)
					   : refuse(udf, entry->path);
			at += (uint64_t)bytes;
			unpack_advance(
				udf->unpack, (uint64_t)udf->input.last_block * DISC_BLOCK_BYTES);
		}
		result = unpack_file_close(udf->unpack, &out, result);
	}
	udfread_file_close(file);
	return result;
}

/* ---- directories */

static int add_children(
	struct disc_udf *udf, UDFDIR *directory, struct disc_list *list, size_t index)
{
	struct udfread_dirent child;
	size_t first = list->count, count;
	int result;

	if (!disc_udf_input_count(&udf->input, &count))
		return refuse(udf, list->entries[index].path);
	list->entries[index].block = udf->input.entry_block;
	result = disc_list_check_loop(list, udf->unpack, index);
	while (result == CTL_OK && udfread_readdir(directory, &child) != NULL) {
		result = disc_list_add(list, udf->unpack, index, child.d_name,
			child.d_type == UDF_DT_DIR ? DISC_DIRECTORY : DISC_FILE);
	}
	if (result == CTL_OK && list->count - first != count)
		return refuse(udf, list->entries[index].path);
	return result;
}

/* libudfread keeps the directories that it has read, so only this one passes through the input. It
 * reads the root when the volume is opened. */
static int read_directory(struct disc_udf *udf, struct disc_list *list, size_t index)
{
	UDFDIR *directory;
	int result;

	if (index != 0)
		disc_udf_input_reset(&udf->input);
	directory = udfread_opendir(udf->volume, index != 0 ? list->entries[index].path : "/");
	if (directory == NULL)
		return refuse(udf, list->entries[index].path);
	result = add_children(udf, directory, list, index);
	udfread_closedir(directory);
	return result;
}

int disc_udf_list(struct disc_udf *udf, struct disc_list *list)
{
	bool is_open = udfread_open_input(udf->volume, &udf->input.base) == 0;
	int result = CTL_OK;

	if (udf->input.volume_bytes > udf->unpack->source_bytes)
		return unpack_refuse_source(
			udf->unpack, NULL, "it is shorter than its UDF partition");
	if (!is_open)
		return refuse(udf, NULL);
	disc_list_append(list, "", DISC_DIRECTORY);
	for (size_t i = 0; result == CTL_OK && i < list->count; i++) {
		result = list->entries[i].kind == DISC_DIRECTORY
				 ? read_directory(udf, list, i)
				 : read_file_entry(udf, &list->entries[i]);
	}
	return result;
}
