/* The content of a file in an ISO 9660 file system: as it is, or compressed with zisofs. */
#include "ctl/image/media/disc_iso.h"
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"

#include <string.h>
#include <unistd.h>
#include <zlib.h>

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
