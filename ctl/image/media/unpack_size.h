/* ctl/image/media/unpack_size.h: the size that a compressed file states for its content. Blocks on the disk. */
#ifndef CTL_IMAGE_MEDIA_UNPACK_SIZE_H
#define CTL_IMAGE_MEDIA_UNPACK_SIZE_H

#include <stdint.h>

/* A lower limit: the size of the first zstd frame or of the last xz stream. 0 for other files; gzip
 * states its size only modulo 4 GiB, and bzip2 not at all. */
uint64_t unpack_size_stated(int fd);

#endif
