/* ctl/image/media/unpack_stream.h: a tar archive that may be compressed with gzip, xz, zstd or bzip2, as input
 * for libarchive, with the checks for completeness that it lacks. Blocks on the disk. */
#ifndef CTL_IMAGE_MEDIA_UNPACK_STREAM_H
#define CTL_IMAGE_MEDIA_UNPACK_STREAM_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct unpack_stream_state {
	uint64_t file_offset; /* bytes read from the file */
	bool is_at_file_end;
	bool is_compressed;
	bool is_unsupported; /* the error is no sign of damage */
	const char *error;   /* NULL: none; valid until the stream is freed */
};

struct archive;
struct unpack_stream;

/* Reads `fd` from its beginning, and does not close it. */
struct unpack_stream *unpack_stream_new(int fd);
/* The same, but it removes only one layer, of gzip or zstd: what is inside stays compressed. */
struct unpack_stream *unpack_stream_new_outer(int fd);
void unpack_stream_free(struct unpack_stream *stream);
/* The next decompressed block of a file that is not read as an archive. 0: the end; -1: see the state. */
ssize_t unpack_stream_read(struct unpack_stream *stream, const void **ret_block);
/* Reads the beginning of the decompressed content, and returns how many bytes it got. */
size_t unpack_stream_head(int fd, uint8_t *ret_head, size_t head_bytes);
/* Whether an error text of libarchive reports a feature or memory that it lacks, and not damage. */
bool unpack_stream_is_unsupported(const char *error);
/* For a file that is not in the expected format: see sniff_refusal(). Looks inside a compressed file. */
const char *unpack_stream_refusal(int fd);
/* Open `archive`, a new reader of libarchive, on the tar archive in the stream. False: it is none, or
 * cannot be read. The stream must outlive the reader. */
bool unpack_stream_open_tar(struct unpack_stream *stream, struct archive *archive);
/* After the reader's last entry: read the rest. NULL if the archive is complete, else the reason. */
const char *unpack_stream_end_tar(struct unpack_stream *stream, struct archive *archive);
const struct unpack_stream_state *unpack_stream_state(const struct unpack_stream *stream);

/* ---- the size that a compressed file states for its content. Blocks on the disk. */

/* A lower limit: the size of the first zstd frame or of the last xz stream. 0 for other files; gzip
 * states its size only modulo 4 GiB, and bzip2 not at all. */
uint64_t unpack_size_stated(int fd);

#endif
