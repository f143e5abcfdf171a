/* file -> zlib or libzstd -> libarchive's filters. libarchive can decompress both formats too, but it
 * ignores the CRC and length in gzip's trailer, and rejects zstd windows of more than 128 MiB. */
#include "ctl/image/media/unpack_stream.h"

#include "ctl/image/media/sniff.h"
#include "ctl/image/media/unpack.h"
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"

#include <archive.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#define TAR_BLOCK_BYTES  512
#define GZIP_WINDOW_BITS (MAX_WBITS + 16) /* zlib's code for the gzip format */

struct unpack_stream {
	struct unpack_stream_state state;
	uint64_t bytes;      /* decompressed so far */
	uint64_t data_bytes; /* the same, without the zeros at the end */
	int fd;
	bool is_gzip, is_in_member, has_ended;
	z_stream gzip;
	ZSTD_DCtx *zstd; /* NULL: another format */
	ZSTD_inBuffer zstd_in;
	struct archive *filters;
	uint8_t in[UNPACK_READ_BYTES], out[UNPACK_READ_BYTES];
};

bool unpack_stream_is_unsupported(const char *error)
{
	return error != NULL && (strcasestr(error, "unsupported") != NULL ||
					strcasestr(error, "allocate memory") != NULL ||
					strstr(error, "Invalid options") != NULL);
}

static ssize_t fail(struct unpack_stream *stream, const char *why)
{
	if (stream->state.error == NULL) {
		stream->state.error = why != NULL ? why : "the compressed data is corrupt";
		stream->state.is_unsupported |= unpack_stream_is_unsupported(why);
	}
	return -1;
}

static ssize_t read_file(struct unpack_stream *stream)
{
	ssize_t bytes =
		pread(stream->fd, stream->in, sizeof stream->in, (off_t)stream->state.file_offset);

	if (bytes < 0)
		return fail(stream, "the file cannot be read");
	stream->state.file_offset += (uint64_t)bytes;
	stream->state.is_at_file_end = bytes == 0;
	return bytes;
}

/* A file may consist of several members (RFC 1952 §2.2). Like gzip, ignore padding after the last. */
static ssize_t read_gzip(struct unpack_stream *stream)
{
	z_stream *gzip = &stream->gzip;

	gzip->next_out = stream->out;
	gzip->avail_out = sizeof stream->out;
	while (gzip->avail_out == sizeof stream->out) {
		int status;
		if (gzip->avail_in == 0) {
			ssize_t bytes = read_file(stream);
			if (bytes < 0)
				return -1;
			if (bytes == 0)
				return stream->is_in_member
					       ? fail(stream, "the gzip data is truncated")
					       : 0;
			gzip->next_in = stream->in;
			gzip->avail_in = (uInt)bytes;
		}
		if (!stream->is_in_member &&
			(gzip->next_in[0] != 0x1f || inflateReset(gzip) != Z_OK))
			return 0;
		status = inflate(gzip, Z_NO_FLUSH);
		stream->is_in_member = status != Z_STREAM_END;
		if (status != Z_OK && status != Z_STREAM_END) {
			/* Return what came before the damage: it shows what kind of file this is. */
			fail(stream, "the gzip data is corrupt");
			break;
		}
	}
	return (ssize_t)(sizeof stream->out - gzip->avail_out);
}

static ssize_t fail_zstd(struct unpack_stream *stream, ZSTD_ErrorCode code)
{
	const char *lack = NULL;

	if (code == ZSTD_error_memory_allocation)
		lack = "there is not enough memory for its zstd window (--long)";
	else if (code == ZSTD_error_frameParameter_windowTooLarge)
		lack = "its zstd window (--long) is larger than this host supports";
	else if (code == ZSTD_error_dictionary_wrong)
		lack = "it was compressed with a zstd dictionary";
	stream->state.is_unsupported = lack != NULL;
	return fail(stream, lack != NULL ? lack : "the zstd data is corrupt");
}

/* A file may consist of several frames (RFC 8878 §3.1). */
static ssize_t read_zstd(struct unpack_stream *stream)
{
	ZSTD_outBuffer out = {stream->out, sizeof stream->out, 0};
	ZSTD_inBuffer *in = &stream->zstd_in;

	while (out.pos == 0) {
		/* libzstd leaves the last byte of a frame unread until it has returned all data. */
		if (in->pos == in->size) {
			ssize_t bytes = read_file(stream);
			if (bytes < 0)
				return -1;
			if (bytes == 0)
				return stream->is_in_member
					       ? fail(stream, "the zstd data is truncated")
					       : 0;
			*in = (ZSTD_inBuffer){stream->in, (size_t)bytes, 0};
		}
		size_t status = ZSTD_decompressStream(stream->zstd, &out, in);
		if (ZSTD_isError(status))
			return fail_zstd(stream, ZSTD_getErrorCode(status));
		stream->is_in_member = status != 0;
	}
	return (ssize_t)out.pos;
}

static void choose_decoder(struct unpack_stream *stream)
{
	uint8_t magic[4] = {0};

	if (pread(stream->fd, magic, sizeof magic, 0) < 2)
		return;
	stream->is_gzip = magic[0] == 0x1f && magic[1] == 0x8b;
	if (little_endian_32(magic) == ZSTD_MAGICNUMBER ||
		(little_endian_32(magic) & ZSTD_MAGIC_SKIPPABLE_MASK) ==
			ZSTD_MAGIC_SKIPPABLE_START) {
		stream->zstd = mem_check(ZSTD_createDCtx());
		ZSTD_DCtx_setParameter(stream->zstd, ZSTD_d_windowLogMax,
			ZSTD_dParam_getBounds(ZSTD_d_windowLogMax).upperBound);
	}
}

static la_ssize_t on_filter_read(struct archive *archive, void *ctx, const void **ret_block)
{
	struct unpack_stream *stream = ctx;

	(void)archive;
	if (stream->state.error != NULL)
		return -1;
	*ret_block = stream->is_gzip || stream->zstd != NULL ? stream->out : stream->in;
	if (stream->zstd != NULL)
		return read_zstd(stream);
	return stream->is_gzip ? read_gzip(stream) : read_file(stream);
}

static struct unpack_stream *new_stream(int fd, bool removes_all_layers)
{
	struct unpack_stream *stream = mem_calloc(1, sizeof *stream);
	struct archive_entry *entry;
	int status = ARCHIVE_FATAL;

	stream->fd = fd;
	choose_decoder(stream);
	stream->filters = mem_check(archive_read_new());
	if (removes_all_layers) {
		/* Some servers compress a second time. */
		archive_read_support_filter_gzip(stream->filters);
		archive_read_support_filter_xz(stream->filters);
		archive_read_support_filter_zstd(stream->filters);
		archive_read_support_filter_bzip2(stream->filters);
	}
	archive_read_support_format_raw(stream->filters);
	archive_read_support_format_empty(stream->filters);
	if (inflateInit2(&stream->gzip, GZIP_WINDOW_BITS) == Z_OK &&
		archive_read_open(stream->filters, stream, NULL, on_filter_read, NULL) ==
			ARCHIVE_OK)
		status = archive_read_next_header(stream->filters, &entry);
	stream->has_ended = status != ARCHIVE_OK;
	stream->state.is_compressed = stream->is_gzip || stream->zstd != NULL ||
				      archive_filter_count(stream->filters) > 1;
	if (status != ARCHIVE_OK && status != ARCHIVE_EOF)
		fail(stream, archive_error_string(stream->filters));
	return stream;
}

struct unpack_stream *unpack_stream_new(int fd)
{
	return new_stream(fd, true);
}

struct unpack_stream *unpack_stream_new_outer(int fd)
{
	return new_stream(fd, false);
}

void unpack_stream_free(struct unpack_stream *stream)
{
	if (stream == NULL)
		return;
	archive_read_free(stream->filters);
	inflateEnd(&stream->gzip);
	ZSTD_freeDCtx(stream->zstd);
	free(stream);
}

ssize_t unpack_stream_read(struct unpack_stream *stream, const void **ret_block)
{
	size_t bytes = 0;
	int64_t offset;

	while (!stream->has_ended && bytes == 0) {
		int status = archive_read_data_block(stream->filters, ret_block, &bytes, &offset);
		stream->has_ended = status != ARCHIVE_OK;
		if (status != ARCHIVE_OK && status != ARCHIVE_EOF)
			fail(stream, archive_error_string(stream->filters));
	}
	if (stream->has_ended)
		return stream->state.error != NULL ? -1 : 0;
	return (ssize_t)bytes;
}

size_t unpack_stream_head(int fd, uint8_t *ret_head, size_t head_bytes)
{
	struct unpack_stream *stream = unpack_stream_new(fd);
	const void *block;
	size_t at = 0;

	for (ssize_t bytes; at < head_bytes && (bytes = unpack_stream_read(stream, &block)) > 0;
		at += (size_t)bytes)
		memcpy(ret_head + at, block, MIN((size_t)bytes, head_bytes - at));
	unpack_stream_free(stream);
	return MIN(at, head_bytes);
}

const char *unpack_stream_refusal(int fd)
{
	struct unpack_stream *stream = unpack_stream_new(fd);
	const void *block = "";
	ssize_t bytes = unpack_stream_read(stream, &block);
	const char *text = bytes >= 0 ? sniff_refusal(bytes > 0 ? block : "", (size_t)bytes) : NULL;

	unpack_stream_free(stream);
	return text;
}

static la_ssize_t on_tar_read(struct archive *archive, void *ctx, const void **ret_block)
{
	struct unpack_stream *stream = ctx;
	ssize_t result = unpack_stream_read(stream, ret_block);
	size_t bytes = (size_t)result, data_bytes = bytes;

	(void)archive;
	if (result <= 0)
		return result;
	while (data_bytes > 0 && ((const uint8_t *)*ret_block)[data_bytes - 1] == 0)
		data_bytes--;
	if (data_bytes > 0)
		stream->data_bytes = stream->bytes + data_bytes;
	stream->bytes += bytes;
	return (ssize_t)bytes;
}

bool unpack_stream_open_tar(struct unpack_stream *stream, struct archive *archive)
{
	archive_read_support_format_tar(archive);
	return archive_read_open(archive, stream, NULL, on_tar_read, NULL) == ARCHIVE_OK;
}

/* libarchive stops without an error at the end of its input, and at the first header that is all
 * zeros. It never gets to the checksum at the end of the compressed data. */
const char *unpack_stream_end_tar(struct unpack_stream *stream, struct archive *archive)
{
	uint64_t end = (uint64_t)archive_read_header_position(archive);
	const void *block;

	while (on_tar_read(archive, stream, &block) > 0) {
	}
	if (stream->state.error != NULL)
		return stream->state.error;
	if (stream->bytes < end + TAR_BLOCK_BYTES)
		return "it is truncated: the tar end marker is missing";
	return stream->data_bytes > end ? "data follows the tar end marker" : NULL;
}

const struct unpack_stream_state *unpack_stream_state(const struct unpack_stream *stream)
{
	return &stream->state;
}

/* ---- the stated size */

#define ZSTD_HEADER_BYTES 18
#define XZ_MAGIC          "\xfd\x37zXZ"
#define XZ_FOOTER_BYTES   12
#define XZ_INDEX_MAX      ((size_t)64 << 20)

/* The .xz File Format, §1.2. Returns 0 at the end of the data. */
static uint64_t take_number(const uint8_t **at, const uint8_t *end)
{
	uint64_t value = 0;

	for (unsigned shift = 0; *at < end && shift < 63; shift += 7) {
		uint8_t byte = *(*at)++;
		value |= (uint64_t)(byte & 0x7f) << shift;
		if (byte < 0x80)
			break;
	}
	return value;
}

/* §4: the index has the compressed and the uncompressed size of each block, and ends with a CRC. */
static uint64_t sum_index(const uint8_t *index, size_t bytes)
{
	const uint8_t *at = index + 1, *end = index + bytes - 4;
	uint64_t sum = 0;

	if (crc32(0, index, (uInt)bytes - 4) != little_endian_32(end))
		return 0;
	for (uint64_t count = take_number(&at, end); count > 0 && at < end; count--) {
		(void)take_number(&at, end);
		sum += take_number(&at, end);
	}
	return sum;
}

static uint64_t xz_bytes(int fd)
{
	uint8_t footer[XZ_FOOTER_BYTES];
	struct stat st;

	if (fstat(fd, &st) != 0 ||
		pread(fd, footer, sizeof footer, st.st_size - XZ_FOOTER_BYTES) != XZ_FOOTER_BYTES ||
		memcmp(footer + 10, "YZ", 2) != 0)
		return 0;
	size_t bytes = ((size_t)little_endian_32(footer + 4) + 1) * 4;
	if (bytes < 8 || bytes > XZ_INDEX_MAX)
		return 0;
	uint8_t *index = mem_alloc(bytes);
	bool is_read = pread(fd, index, bytes, st.st_size - XZ_FOOTER_BYTES - (off_t)bytes) ==
		       (ssize_t)bytes;
	uint64_t sum = is_read ? sum_index(index, bytes) : 0;
	free(index);
	return sum;
}

uint64_t unpack_size_stated(int fd)
{
	uint8_t head[ZSTD_HEADER_BYTES];

	if (pread(fd, head, sizeof head, 0) != sizeof head)
		return 0;
	if (memcmp(head, XZ_MAGIC, sizeof XZ_MAGIC) == 0)
		return xz_bytes(fd);
	unsigned long long bytes = ZSTD_getFrameContentSize(head, sizeof head);
	return bytes == ZSTD_CONTENTSIZE_UNKNOWN || bytes == ZSTD_CONTENTSIZE_ERROR ? 0 : bytes;
}
