/* ctl/image/unpack_stream.h: the content of a file that may be compressed with gzip, xz, zstd or bzip2.
 * Blocks on the disk.
 *
 * A stream that was read to its end without an error is complete, and its checksums are verified. */
#ifndef CTL_IMAGE_UNPACK_STREAM_H
#define CTL_IMAGE_UNPACK_STREAM_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct unpack_stream_state {
	uint64_t file_offset; /* bytes read from the file */
	uint64_t bytes;       /* bytes returned */
	uint64_t data_bytes;  /* the same, without the zeros at the end */
	bool is_at_file_end;
	const char *error; /* NULL: none; valid until the stream is freed */
};

struct unpack_stream;

/* Reads `fd` from its beginning, and does not close it. */
struct unpack_stream *unpack_stream_new(int fd);
void unpack_stream_free(struct unpack_stream *stream);
/* The size of the next block, which is valid until the next call; 0 at the end; -1 after an error. */
ssize_t unpack_stream_read(struct unpack_stream *stream, const void **ret_block);
const struct unpack_stream_state *unpack_stream_state(const struct unpack_stream *stream);

#endif
