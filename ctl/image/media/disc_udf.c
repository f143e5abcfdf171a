#include "ctl/image/media/disc_udf.h"

#include "ctl/image/media/disc_list.h"
#include "proto/base/array.h"
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"

#include <string.h>
#include <udfread/blockinput.h>
#include <udfread/udfread.h>
#include <unistd.h>

/* ---- the block device that libudfread reads from. Blocks on the disk.
 *
 * libudfread verifies no CRCs, follows chains of descriptors without a limit, skips directory entries
 * that it cannot read, and reports symbolic links as files. So this input verifies and limits the
 * metadata that passes through it, and keeps the last file entry for the caller to examine. Offsets
 * and section numbers are those of ECMA-167. */

struct disc_udf_input {
	udfread_block_input base; /* first: libudfread passes it to the callbacks */
	const struct unpack *unpack;
	bool is_content;         /* blocks are file content, and are passed on unexamined */
	uint64_t metadata_bytes; /* read so far */
	uint64_t volume_bytes;   /* up to the end of the partition */
	uint32_t last_block;     /* where the last read began */
	uint32_t entry_block;    /* 0: no file entry was read */
	uint8_t entry[DISC_BLOCK_BYTES];
	uint8_t *after; /* the blocks read after the entry: its directory; the owner frees it */
	size_t after_bytes;
};

/* What the last file entry says. */
struct disc_udf_entry {
	enum disc_kind kind;
	uint64_t bytes;
	const uint8_t *embedded; /* its content, if the entry itself holds that; else NULL */
};

#define UDF_AFTER_BYTES_MAX  (32u << 20) /* holds a directory of UNPACK_ENTRIES_MAX long names */
#define UDF_TAG_BYTES        16u
#define UDF_IDENTIFIER_BYTES 38u /* without its variable fields */

/* Tag identifiers (3/7.2.1, 4/7.2.1), file types (4/14.6.6), file characteristics (4/14.4.3). */
enum {
	TAG_PARTITION = 5,
	TAG_VOLUME_LAST = 9,
	TAG_FILE_SET = 256,
	TAG_IDENTIFIER = 257,
	TAG_ALLOCATION = 258,
	TAG_ENTRY = 261,
	TAG_EXTENDED_ENTRY = 266,
};
enum { TYPE_DIRECTORY = 4, TYPE_FILE = 5, TYPE_LINK = 12, TYPE_REAL_TIME_FILE = 249 };
enum { FILE_DELETED = 4, FILE_PARENT = 8 };

/* The identifier of a descriptor tag whose checksum is right, else 0 (3/7.2). */
static unsigned tag_of(const uint8_t *tag)
{
	unsigned sum = 0;

	for (unsigned i = 0; i < UDF_TAG_BYTES; i++)
		sum += i == 4 ? 0 : tag[i];
	return (uint8_t)sum == tag[4] ? little_endian_16(tag) : 0;
}

/* CRC-ITU-T of what follows the tag (3/7.2.6). */
static bool has_valid_crc(const uint8_t *tag, size_t room_bytes)
{
	size_t end = UDF_TAG_BYTES + little_endian_16(tag + 10);
	unsigned crc = 0;

	if (end > room_bytes)
		return false;
	for (size_t i = UDF_TAG_BYTES; i < end; i++) {
		crc ^= (unsigned)tag[i] << 8;
		for (int bit = 0; bit < 8; bit++)
			crc = (crc << 1 ^ (crc & 0x8000 ? 0x1021 : 0)) & 0xffff;
	}
	return crc == little_endian_16(tag + 8);
}

static bool take_metadata(struct disc_udf_input *input, uint32_t block, const uint8_t *data)
{
	unsigned tag = tag_of(data);
	bool is_entry = tag == TAG_ENTRY || tag == TAG_EXTENDED_ENTRY;

	input->metadata_bytes += DISC_BLOCK_BYTES;
	if (input->metadata_bytes > DISC_METADATA_BYTES_MAX ||
		input->after_bytes == UDF_AFTER_BYTES_MAX)
		return false;
	if ((is_entry || tag == TAG_FILE_SET || tag == TAG_ALLOCATION ||
		    (tag > 0 && tag <= TAG_VOLUME_LAST && input->entry_block == 0)) &&
		!has_valid_crc(data, DISC_BLOCK_BYTES))
		return false;
	if (tag == TAG_PARTITION && input->volume_bytes == 0) {
		input->volume_bytes =
			((uint64_t)little_endian_32(data + 188) + little_endian_32(data + 192)) *
			DISC_BLOCK_BYTES;
	}
	if (is_entry) {
		memcpy(input->entry, data, DISC_BLOCK_BYTES);
		input->entry_block = block;
		input->after_bytes = 0;
	} else {
		input->after =
			array_reserve(input->after, input->after_bytes + DISC_BLOCK_BYTES, 1);
		memcpy(input->after + input->after_bytes, data, DISC_BLOCK_BYTES);
		input->after_bytes += DISC_BLOCK_BYTES;
	}
	return true;
}

static int on_read(udfread_block_input *base, uint32_t block, void *data, uint32_t count, int flags)
{
	struct disc_udf_input *input = (struct disc_udf_input *)(void *)base;
	size_t bytes = (size_t)count * DISC_BLOCK_BYTES;

	(void)flags;
	if (pread(input->unpack->source_fd, data, bytes, (off_t)block * DISC_BLOCK_BYTES) !=
		(ssize_t)bytes)
		return -1;
	input->last_block = block;
	for (uint32_t i = 0; !input->is_content && i < count; i++)
		if (!take_metadata(
			    input, block + i, (uint8_t *)data + (size_t)i * DISC_BLOCK_BYTES))
			return -1;
	return (int)count;
}

static uint32_t on_size(udfread_block_input *base)
{
	const struct disc_udf_input *input = (struct disc_udf_input *)(void *)base;

	return (uint32_t)(input->unpack->source_bytes / DISC_BLOCK_BYTES);
}

/* Call before libudfread opens a file or directory. */
static void disc_udf_input_reset(struct disc_udf_input *input)
{
	input->is_content = false;
	input->entry_block = 0;
	input->after_bytes = 0;
}

/* False: no valid file entry was read since the reset.
 * 4/14.9 and 4/14.17 */
static bool disc_udf_input_entry(
	const struct disc_udf_input *input, struct disc_udf_entry *ret_entry)
{
	const uint8_t *entry = input->entry;
	size_t fixed_bytes = little_endian_16(entry) == TAG_ENTRY ? 176 : 216;
	uint64_t start = fixed_bytes + (uint64_t)little_endian_32(entry + fixed_bytes - 8);
	uint32_t embedded_bytes = little_endian_32(entry + fixed_bytes - 4);
	bool is_embedded = (entry[34] & 7) == 3;

	if (input->entry_block == 0 || start + embedded_bytes > DISC_BLOCK_BYTES)
		return false;
	uint8_t type = entry[27];
	ret_entry->kind = type == TYPE_FILE || type == TYPE_REAL_TIME_FILE ? DISC_FILE
			  : type == TYPE_DIRECTORY                         ? DISC_DIRECTORY
			  : type == TYPE_LINK                              ? DISC_LINK
									   : DISC_OTHER;
	ret_entry->bytes = little_endian_64(entry + 56);
	ret_entry->embedded = is_embedded ? entry + start : NULL;
	return !is_embedded || ret_entry->bytes <= embedded_bytes;
}

/* The number of files in the directory that was read since the reset. False: it is damaged, or was
 * not read completely.
 * A directory is a sequence of file identifier descriptors (4/14.4). */
static bool disc_udf_input_count(const struct disc_udf_input *input, size_t *ret_count)
{
	struct disc_udf_entry entry;
	const uint8_t *data;

	if (!disc_udf_input_entry(input, &entry) || entry.kind != DISC_DIRECTORY ||
		(entry.embedded == NULL && entry.bytes > input->after_bytes))
		return false;
	data = entry.embedded != NULL ? entry.embedded : input->after;
	*ret_count = 0;
	for (size_t at = 0; at < entry.bytes;) {
		const uint8_t *identifier = data + at;
		size_t left = (size_t)entry.bytes - at;
		if (left < UDF_IDENTIFIER_BYTES || tag_of(identifier) != TAG_IDENTIFIER ||
			!has_valid_crc(identifier, left))
			return false;
		*ret_count += (identifier[18] & (FILE_DELETED | FILE_PARENT)) == 0;
		at += (UDF_IDENTIFIER_BYTES + identifier[19] + little_endian_16(identifier + 36) +
			      3) &
		      ~3u;
	}
	return true;
}

/* ---- the volume */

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
	udf->input.base = (udfread_block_input){.read = on_read, .size = on_size};
	udf->input.unpack = unpack;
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
