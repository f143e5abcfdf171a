#include "ctl/image/media/unpack_size.h"

#include "proto/base/little_endian.h"
#include "proto/base/mem.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>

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
