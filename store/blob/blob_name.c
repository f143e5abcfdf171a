/* The names of blobs in the store's directory, and finding a blob by its hash. */
#include "store/blob/blob_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char hex_digits[] = "0123456789abcdef";

static void digits_of(const uint8_t sha256[32], char *at)
{
	for (size_t i = 0; i < 32; i++) {
		*at++ = hex_digits[sha256[i] >> 4];
		*at++ = hex_digits[sha256[i] & 15];
	}
	*at = '\0';
}

void blob_name(const uint8_t sha256[32], char ret_name[BLOB_NAME_BYTES])
{
	digits_of(sha256, ret_name + 3);
	ret_name[0] = ret_name[3];
	ret_name[1] = ret_name[4];
	ret_name[2] = '/';
}

void blob_part_name(const uint8_t sha256[32], char ret_name[BLOB_PART_BYTES])
{
	memcpy(ret_name, "incoming/", 9);
	digits_of(sha256, ret_name + 9);
	memcpy(ret_name + 9 + 64, ".part", 6);
}

bool blob_name_parse(const char *digits, uint8_t ret_sha256[32])
{
	uint8_t sha256[32];

	if (strspn(digits, hex_digits) != 64 || digits[64] != '\0')
		return false;
	for (size_t i = 0; i < 32; i++) {
		const char *high = strchr(hex_digits, digits[2 * i]),
			   *low = strchr(hex_digits, digits[2 * i + 1]);
		sha256[i] = (uint8_t)((high - hex_digits) << 4 | (low - hex_digits));
	}
	memcpy(ret_sha256, sha256, sizeof sha256);
	return true;
}

bool blob_exists(const struct blob_store *store, const uint8_t sha256[32], uint64_t *ret_bytes)
{
	char name[BLOB_NAME_BYTES];
	struct stat st;

	blob_name(sha256, name);
	if (fstatat(store->fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(st.st_mode))
		return false;
	if (ret_bytes != NULL)
		*ret_bytes = (uint64_t)st.st_size;
	return true;
}

int blob_open(const struct blob_store *store, const uint8_t sha256[32], uint64_t *ret_bytes)
{
	char name[BLOB_NAME_BYTES];
	struct stat st;
	int fd;

	blob_name(sha256, name);
	fd = openat(store->fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	if (fd < 0)
		return -errno;
	if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode)) {
		close(fd);
		return -EIO;
	}
	if (ret_bytes != NULL)
		*ret_bytes = (uint64_t)st.st_size;
	return fd;
}
