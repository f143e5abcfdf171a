#include "ctl/image/media/disc_iso.h"

#include "ctl/image/media/disc_list.h"
#include "proto/base/array.h"
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#define ISO_DESCRIPTOR_FIRST 16
#define ISO_DESCRIPTORS_MAX  64

/* Offsets in a volume descriptor (ECMA-119 §8.4) and in a directory record (§9.1). */
enum { VOLUME_BLOCKS = 80, VOLUME_ESCAPES = 88, VOLUME_BLOCK_BYTES = 128, VOLUME_ROOT = 156 };
enum {
	RECORD_ATTRIBUTE_BLOCKS = 1,
	RECORD_BLOCK = 2,
	RECORD_BYTES = 10,
	RECORD_FLAGS = 25,
	RECORD_UNIT = 26,
	RECORD_NAME_BYTES = 32,
	RECORD_NAME = 33,
};
enum { FLAG_DIRECTORY = 0x02, FLAG_ASSOCIATED = 0x04, FLAG_MORE_EXTENTS = 0x80 };

struct reader {
	const struct unpack *unpack;
	struct disc_list *list;
	const struct disc_iso_tree *tree;
	uint64_t metadata_bytes;
	size_t directory;  /* index of the one that is being read */
	bool wants_extent; /* the last entry continues in the next record */
};

static bool read_block(int fd, uint64_t block, uint8_t ret_data[DISC_BLOCK_BYTES])
{
	return pread(fd, ret_data, DISC_BLOCK_BYTES, (off_t)(block * DISC_BLOCK_BYTES)) ==
	       DISC_BLOCK_BYTES;
}

static uint32_t first_block(const uint8_t *record)
{
	return little_endian_32(record + RECORD_BLOCK) + record[RECORD_ATTRIBUTE_BLOCKS];
}

/* ---- the Rock Ridge extensions of an ISO 9660 directory record (IEEE P1281 and
 * P1282): long names, file types, symbolic links, relocated directories. Blocks on the disk. */

struct disc_rock {
	char name[PATH_MAX];   /* "": none */
	char target[PATH_MAX]; /* of a symbolic link */
	bool needs_slash;      /* before the next component of the target */
	uint32_t mode;         /* 0: none */
	uint32_t child_block;  /* the record stands for the directory that was moved there; 0: no */
	bool is_relocated;     /* the record is such a directory, and is listed elsewhere */
	bool is_zisofs;
};

#define ROCK_AREAS_MAX    16
#define ROCK_HEADER_BYTES 4 /* signature, length, version */

enum { COMPONENT_CONTINUES = 1, COMPONENT_CURRENT = 2, COMPONENT_PARENT = 4, COMPONENT_ROOT = 8 };

static bool append(char text[PATH_MAX], const void *more, size_t bytes)
{
	struct strbuf buf = strbuf_resume(text, PATH_MAX);

	strbuf_add_bytes(&buf, more, bytes);
	return !buf.overflowed && memchr(more, '\0', bytes) == NULL;
}

/* The component records of an SL entry (P1282 §4.1.3.1). */
static bool take_components(struct disc_rock *rock, const uint8_t *at, size_t bytes)
{
	while (bytes > 0) {
		bool fits;
		if (bytes < 2 || at[1] > bytes - 2 ||
			(rock->needs_slash && !append(rock->target, "/", 1)))
			return false;
		if (at[0] & COMPONENT_ROOT)
			fits = append(rock->target, "/", 1);
		else if (at[0] & (COMPONENT_CURRENT | COMPONENT_PARENT))
			fits = append(rock->target, "..", at[0] & COMPONENT_PARENT ? 2 : 1);
		else
			fits = append(rock->target, at + 2, at[1]);
		if (!fits)
			return false;
		rock->needs_slash = !(at[0] & (COMPONENT_CONTINUES | COMPONENT_ROOT));
		bytes -= 2u + at[1];
		at += 2u + at[1];
	}
	return true;
}

static bool is_entry(const uint8_t *entry, const char *signature, size_t bytes_min)
{
	return memcmp(entry, signature, 2) == 0 && entry[2] >= bytes_min;
}

static bool take_entry(struct disc_rock *rock, const uint8_t *entry, struct disc_extent *ret_next)
{
	if (is_entry(entry, "NM", 5))
		return append(rock->name, entry + 5, entry[2] - 5u);
	if (is_entry(entry, "SL", 5))
		return take_components(rock, entry + 5, entry[2] - 5u);
	if (is_entry(entry, "PX", 12))
		rock->mode = little_endian_32(entry + 4);
	if (is_entry(entry, "CL", 12))
		rock->child_block = little_endian_32(entry + 4);
	if (is_entry(entry, "CE", 28)) {
		ret_next->offset = (uint64_t)little_endian_32(entry + 4) * DISC_BLOCK_BYTES +
				   little_endian_32(entry + 12);
		ret_next->bytes = little_endian_32(entry + 20);
	}
	rock->is_relocated |= is_entry(entry, "RE", 4);
	rock->is_zisofs |= is_entry(entry, "ZF", 4) || is_entry(entry, "Z2", 4);
	return true;
}

static bool take_area(
	struct disc_rock *rock, const uint8_t *at, size_t bytes, struct disc_extent *ret_next)
{
	while (bytes >= ROCK_HEADER_BYTES && at[0] != 0 && !is_entry(at, "ST", 4)) {
		if (at[2] < ROCK_HEADER_BYTES || at[2] > bytes || !take_entry(rock, at, ret_next))
			return false;
		bytes -= at[2];
		at += at[2];
	}
	return true;
}

/* Parse the system use area of a record, and its continuation areas in `fd`. False: it is damaged. */
static bool disc_rock_read(int fd, const uint8_t *area, size_t bytes, struct disc_rock *ret_rock)
{
	uint8_t continuation[DISC_BLOCK_BYTES];

	memset(ret_rock, 0, sizeof *ret_rock);
	for (unsigned i = 0; i < ROCK_AREAS_MAX; i++) {
		struct disc_extent next = {0};
		if (!take_area(ret_rock, area, bytes, &next))
			return false;
		if (next.bytes == 0)
			return true;
		if (next.bytes > sizeof continuation ||
			pread(fd, continuation, next.bytes, (off_t)next.offset) !=
				(ssize_t)next.bytes)
			return false;
		area = continuation;
		bytes = next.bytes;
	}
	return false;
}

/* ---- directory records */

static int refuse_directory(const struct reader *reader)
{
	return unpack_refuse_source(reader->unpack, reader->list->entries[reader->directory].path,
		"an ISO 9660 directory is corrupt");
}

/* Numbers are stored in both byte orders, which reveals most damage to them. */
static bool is_consistent(const uint8_t *number)
{
	return number[0] == number[7] && number[1] == number[6] && number[2] == number[5] &&
	       number[3] == number[4];
}

static bool is_record(const uint8_t *record, size_t room_bytes)
{
	return record[0] > RECORD_NAME && record[0] <= room_bytes &&
	       record[RECORD_NAME_BYTES] > 0 &&
	       record[RECORD_NAME_BYTES] <= record[0] - RECORD_NAME &&
	       is_consistent(record + RECORD_BLOCK) && is_consistent(record + RECORD_BYTES);
}

/* "." has the identifier 0, ".." has 1. */
static bool is_dot(const uint8_t *record, uint8_t identifier)
{
	return record[RECORD_NAME_BYTES] == 1 && record[RECORD_NAME] == identifier;
}

static bool read_rock(
	const struct reader *reader, const uint8_t *record, struct disc_rock *ret_rock)
{
	size_t start =
		RECORD_NAME + (record[RECORD_NAME_BYTES] | 1u) + reader->tree->rock_skip_bytes;

	if (!reader->tree->has_rock || start > record[0])
		start = record[0];
	return disc_rock_read(
		reader->unpack->source_fd, record + start, record[0] - start, ret_rock);
}

/* The file identifier without its version, and without the dot of an empty extension. */
static bool read_name(const struct reader *reader, const uint8_t *record, char ret_name[PATH_MAX])
{
	size_t bytes = record[RECORD_NAME_BYTES];

	ret_name[0] = '\0';
	if (!reader->tree->is_joliet)
		snprintf(
			ret_name, PATH_MAX, "%.*s", (int)bytes, (const char *)record + RECORD_NAME);
	else if (!disc_list_decode(ret_name, record + RECORD_NAME, bytes, 2))
		return false;
	bytes = strlen(ret_name);
	if (bytes > 2 && strcmp(ret_name + bytes - 2, ";1") == 0)
		bytes -= 2;
	if (!reader->tree->is_joliet && bytes > 1 && ret_name[bytes - 1] == '.')
		bytes--;
	ret_name[bytes] = '\0';
	return true;
}

/* A file of 4 GiB or more has one record for each of its extents (§6.5.1). */
static int add_extent(struct reader *reader, const uint8_t *record)
{
	struct disc_entry *entry = &reader->list->entries[reader->list->count - 1];
	struct disc_extent extent = {(uint64_t)first_block(record) * DISC_BLOCK_BYTES,
		little_endian_32(record + RECORD_BYTES)};

	reader->wants_extent = record[RECORD_FLAGS] & FLAG_MORE_EXTENTS;
	if (record[RECORD_UNIT] != 0)
		return unpack_refuse_entry(
			reader->unpack, entry->path, "is interleaved or corrupt");
	if (reader->wants_extent && (extent.bytes == 0 || extent.bytes % DISC_BLOCK_BYTES != 0))
		return refuse_directory(reader);
	if (extent.bytes == 0)
		return CTL_OK;
	if (extent.offset + extent.bytes > reader->unpack->source_bytes)
		return unpack_refuse_source(
			reader->unpack, entry->path, "a file extends past the end of the image");
	ARRAY_PUSH(entry->extents, entry->extent_count, extent);
	entry->block = (uint32_t)(entry->extents[0].offset / DISC_BLOCK_BYTES);
	entry->bytes += extent.bytes;
	return CTL_OK;
}

static enum disc_kind kind_of(const uint8_t *record, const struct disc_rock *rock)
{
	if ((record[RECORD_FLAGS] & FLAG_DIRECTORY) || rock->child_block != 0)
		return DISC_DIRECTORY;
	if (S_ISLNK(rock->mode) || rock->target[0] != '\0')
		return DISC_LINK;
	return (rock->mode & S_IFMT) == 0 || S_ISREG(rock->mode) ? DISC_FILE : DISC_OTHER;
}

static int take_record(struct reader *reader, const uint8_t *record)
{
	struct disc_rock rock;
	struct disc_entry *entry;
	int result;

	if (is_dot(record, 0) || is_dot(record, 1) || (record[RECORD_FLAGS] & FLAG_ASSOCIATED))
		return CTL_OK;
	if (reader->wants_extent)
		return add_extent(reader, record);
	if (!read_rock(reader, record, &rock) ||
		(rock.name[0] == '\0' && !read_name(reader, record, rock.name)) ||
		(S_ISDIR(rock.mode) && kind_of(record, &rock) != DISC_DIRECTORY))
		return refuse_directory(reader);
	if (rock.is_relocated)
		return CTL_OK;
	result = disc_list_add(
		reader->list, reader->unpack, reader->directory, rock.name, kind_of(record, &rock));
	if (result != CTL_OK)
		return result;
	entry = &reader->list->entries[reader->list->count - 1];
	entry->is_zisofs = rock.is_zisofs;
	if (entry->kind == DISC_DIRECTORY)
		entry->block = rock.child_block != 0 ? rock.child_block : first_block(record);
	if (entry->kind == DISC_LINK)
		entry->target = mem_strdup(rock.target);
	return entry->kind == DISC_FILE ? add_extent(reader, record) : CTL_OK;
}

/* ---- directories */

/* Records do not cross blocks; zeros fill the rest of a block (§6.8.1.1). */
static int take_block(struct reader *reader, const uint8_t *data, size_t bytes)
{
	size_t at = 0;
	int result = CTL_OK;

	for (; result == CTL_OK && at < bytes && data[at] != 0; at += data[at]) {
		result = is_record(data + at, DISC_BLOCK_BYTES - at)
				 ? take_record(reader, data + at)
				 : refuse_directory(reader);
	}
	for (; result == CTL_OK && at < bytes; at++)
		if (data[at] != 0)
			return refuse_directory(reader);
	return result;
}

/* The first block of a directory, which begins with the record ".". */
static bool read_first_block(int fd, uint32_t block, uint8_t ret_data[DISC_BLOCK_BYTES])
{
	return read_block(fd, block, ret_data) && is_record(ret_data, DISC_BLOCK_BYTES) &&
	       is_dot(ret_data, 0) && little_endian_32(ret_data + RECORD_BYTES) >= ret_data[0];
}

static int read_directory(struct reader *reader)
{
	uint32_t block = reader->list->entries[reader->directory].block;
	int fd = reader->unpack->source_fd;
	uint8_t data[DISC_BLOCK_BYTES];
	size_t left;
	int result = disc_list_check_loop(reader->list, reader->unpack, reader->directory);

	if (result != CTL_OK)
		return result;
	if (!read_first_block(fd, block, data))
		return refuse_directory(reader);
	left = little_endian_32(data + RECORD_BYTES);
	reader->metadata_bytes += left;
	if (reader->metadata_bytes > DISC_METADATA_BYTES_MAX)
		return refuse_directory(reader);
	for (; left > DISC_BLOCK_BYTES; left -= DISC_BLOCK_BYTES) {
		result = take_block(reader, data, DISC_BLOCK_BYTES);
		if (result != CTL_OK)
			return result;
		if (data[0] == 0 || !read_block(fd, ++block, data))
			return refuse_directory(reader);
	}
	result = take_block(reader, data, left);
	return result == CTL_OK && reader->wants_extent ? refuse_directory(reader) : result;
}

int disc_iso_list(
	const struct unpack *unpack, const struct disc_iso_tree *tree, struct disc_list *list)
{
	struct reader reader = {.unpack = unpack, .list = list, .tree = tree};
	int result = CTL_OK;

	if (tree->root == 0)
		return unpack_refuse_source(
			unpack, NULL, "the ISO 9660 volume descriptor is corrupt");
	disc_list_append(list, "", DISC_DIRECTORY)->block = tree->root;
	for (; result == CTL_OK && reader.directory < list->count; reader.directory++)
		if (list->entries[reader.directory].kind == DISC_DIRECTORY)
			result = read_directory(&reader);
	return result;
}

/* ---- volume descriptors */

/* Rock Ridge announces itself with an SP entry in the root's record "." (IEEE P1281 §5.3). */
static void detect_rock(int fd, struct disc_iso_tree *tree)
{
	uint8_t data[DISC_BLOCK_BYTES];
	const uint8_t *area = data + RECORD_NAME + 1;
	struct disc_rock rock;

	if (!read_first_block(fd, tree->root, data) || memcmp(area, "SP\7\1\xbe\xef", 6) != 0)
		return;
	/* Other extensions use SP too, but have no file modes. Damage is reported by the listing. */
	tree->has_rock =
		!disc_rock_read(fd, area, data[0] - RECORD_NAME - 1u, &rock) || rock.mode != 0;
	tree->rock_skip_bytes = area[6];
}

static void take_descriptor(int fd, const uint8_t *data, struct disc_volume *volume)
{
	const uint8_t *escapes = data + VOLUME_ESCAPES;

	if (little_endian_16(data + VOLUME_BLOCK_BYTES) != DISC_BLOCK_BYTES)
		return;
	if (data[0] == 1 && volume->primary.root == 0) {
		volume->primary.root = first_block(data + VOLUME_ROOT);
		detect_rock(fd, &volume->primary);
		volume->bytes = (uint64_t)little_endian_32(data + VOLUME_BLOCKS) * DISC_BLOCK_BYTES;
	} else if (data[0] == 2 && memcmp(escapes, "%/", 2) == 0 &&
		   (escapes[2] == '@' || escapes[2] == 'C' || escapes[2] == 'E')) {
		volume->joliet.root = first_block(data + VOLUME_ROOT);
		volume->joliet.is_joliet = true;
	}
}

void disc_iso_probe(int fd, struct disc_volume *ret_volume)
{
	bool has_extended_area = false;

	*ret_volume = (struct disc_volume){0};
	for (unsigned i = 0; i < ISO_DESCRIPTORS_MAX; i++) {
		uint8_t data[DISC_BLOCK_BYTES] = {0};
		const uint8_t *name = data + 1;
		/* A descriptor that is cut off still shows that this is a disc image. */
		bool is_whole = read_block(fd, ISO_DESCRIPTOR_FIRST + i, data);
		if (memcmp(name, "CD001\1", 6) == 0 && (i == 0 || ret_volume->has_iso)) {
			ret_volume->has_iso = true;
			if (is_whole)
				take_descriptor(fd, data, ret_volume);
		}
		/* ECMA-167 2/9.2 and 3/9.1 */
		has_extended_area |= memcmp(name, "BEA01", 5) == 0;
		ret_volume->has_udf |= has_extended_area && (memcmp(name, "NSR02", 5) == 0 ||
								    memcmp(name, "NSR03", 5) == 0);
		if (!is_whole || (!ret_volume->has_iso && !has_extended_area))
			return;
	}
}

/* ---- the content of a file in an ISO 9660 file system: as it is, or compressed with zisofs. */

/* zisofs: a header (magic, size, header size / 4, log2 of the block size), the offsets of all blocks
 * and of their end, and the blocks as zlib streams. An empty block stands for zeros. */
#define ZISOFS_MAGIC        "\x37\xe4\x53\x96\xc9\xdb\xd6\x07"
#define ZISOFS_HEADER_BYTES 16
#define ZISOFS_SHIFT_MIN    15
#define ZISOFS_SHIFT_MAX    17

struct copy {
	struct unpack *unpack;
	const struct disc_entry *entry;
	struct unpack_file file;
	uint8_t in[UNPACK_READ_BYTES], out[1u << ZISOFS_SHIFT_MAX];
};

/* Read a range of `extent` into copy->in. */
static bool read_range(
	struct copy *copy, const struct disc_extent *extent, uint64_t offset, size_t bytes)
{
	if (bytes > sizeof copy->in || offset + bytes > extent->bytes)
		return false;
	unpack_advance(copy->unpack, extent->offset + offset);
	return pread(copy->unpack->source_fd, copy->in, bytes, (off_t)(extent->offset + offset)) ==
	       (ssize_t)bytes;
}

static int copy_plain(struct copy *copy)
{
	const struct disc_entry *entry = copy->entry;
	uint64_t written = 0;
	int result = unpack_file_open(copy->unpack, entry->path, entry->bytes, &copy->file);

	if (result != CTL_OK)
		return result;
	for (size_t i = 0; i < entry->extent_count; i++) {
		const struct disc_extent *extent = &entry->extents[i];
		for (uint64_t at = 0; result == CTL_OK && at < extent->bytes;
			at += sizeof copy->in) {
			size_t bytes = extent->bytes - at < sizeof copy->in
					       ? (size_t)(extent->bytes - at)
					       : sizeof copy->in;
			result = read_range(copy, extent, at, bytes)
					 ? unpack_file_write(copy->unpack, &copy->file, written,
						   copy->in, bytes)
					 : unpack_refuse_source(copy->unpack, entry->path, NULL);
			written += bytes;
		}
	}
	return unpack_file_close(copy->unpack, &copy->file, result);
}

/* Decompress the block whose offset is stored at `pointer` into copy->out. */
static bool inflate_block(struct copy *copy, uint64_t pointer, size_t bytes)
{
	const struct disc_extent *extent = copy->entry->extents;
	uLongf out_bytes = sizeof copy->out;
	uint32_t start, end;

	if (!read_range(copy, extent, pointer, 8))
		return false;
	start = little_endian_32(copy->in);
	end = little_endian_32(copy->in + 4);
	if (start == end) {
		memset(copy->out, 0, bytes);
		return start > pointer;
	}
	return start < end && read_range(copy, extent, start, end - start) &&
	       uncompress(copy->out, &out_bytes, copy->in, end - start) == Z_OK &&
	       out_bytes == bytes;
}

static int copy_zisofs(struct copy *copy)
{
	const struct disc_entry *entry = copy->entry;
	uint64_t size, pointer, step;
	int result;

	if (entry->extent_count != 1 || !read_range(copy, entry->extents, 0, ZISOFS_HEADER_BYTES) ||
		memcmp(copy->in, ZISOFS_MAGIC, 8) != 0 || copy->in[13] < ZISOFS_SHIFT_MIN ||
		copy->in[13] > ZISOFS_SHIFT_MAX) {
		return unpack_refuse_entry(copy->unpack, entry->path,
			"is corrupt, or compressed in an unknown format");
	}
	size = little_endian_32(copy->in + 8);
	pointer = UINT64_C(4) * copy->in[12];
	step = UINT64_C(1) << copy->in[13];
	result = unpack_file_open(copy->unpack, entry->path, size, &copy->file);
	if (result != CTL_OK)
		return result;
	for (uint64_t at = 0; result == CTL_OK && at < size; at += step, pointer += 4) {
		size_t bytes = (size_t)(size - at < step ? size - at : step);
		result =
			inflate_block(copy, pointer, bytes)
				? unpack_file_write(copy->unpack, &copy->file, at, copy->out, bytes)
				: unpack_refuse_source(
					  copy->unpack, entry->path, "the zisofs data is corrupt");
	}
	return unpack_file_close(copy->unpack, &copy->file, result);
}

int disc_iso_file_copy(struct unpack *unpack, const struct disc_entry *entry)
{
	struct copy *copy = mem_alloc(sizeof *copy);
	int result;

	copy->unpack = unpack;
	copy->entry = entry;
	result = entry->is_zisofs ? copy_zisofs(copy) : copy_plain(copy);
	free(copy);
	return result;
}
