#include "ctl/image/media/disc_whole.h"

#include "ctl/image/media/disc_iso.h"
#include "proto/base/file.h"
#include "proto/base/little_endian.h"

#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define GROWING_S 60

#define SECTOR_BYTES 512u
/* The first 16 blocks, and the first volume descriptor. */
#define HEAD_BYTES (UINT64_C(17) * DISC_BLOCK_BYTES)
/* isohybrid pads a volume to a whole cylinder. */
#define CYLINDER_BYTES_MAX (UINT64_C(256) * 63 * SECTOR_BYTES)

/* Offsets in the master boot record, in one of its entries, and in the GPT header (UEFI 2.10 §5). */
enum { MBR_ENTRIES = 446, MBR_SIGNATURE = 510, MBR_ENTRY_BYTES = 16 };
enum { ENTRY_STATUS = 0, ENTRY_TYPE = 4, ENTRY_FIRST = 8, ENTRY_SECTORS = 12 };
enum { GPT_BACKUP_SECTOR = 32 };
enum { STATUS_ACTIVE = 0x80, TYPE_PROTECTIVE = 0xee };

static bool on_read(void *ctx, uint64_t offset, void *ret_data, size_t bytes)
{
	return file_read_at(*(const int *)ctx, offset, ret_data, bytes) == 0;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* Where the partitions of a hybrid image end; 0: it has no partition table. A remastered image may
 * have kept the table of a larger one. That shows in a partition that covers the volume and much more. */
static uint64_t partitions_end(int fd, uint64_t volume_bytes)
{
	uint8_t head[2 * SECTOR_BYTES];
	const uint8_t *gpt = head + SECTOR_BYTES;
	uint64_t end_bytes = 0;

	if (file_read_at(fd, 0, head, sizeof head) != 0 ||
		memcmp(head + MBR_SIGNATURE, "\x55\xaa", 2) != 0)
		return 0;
	for (size_t at = MBR_ENTRIES; at < MBR_SIGNATURE; at += MBR_ENTRY_BYTES) {
		const uint8_t *entry = head + at;
		uint64_t first = (uint64_t)little_endian_32(entry + ENTRY_FIRST) * SECTOR_BYTES;
		uint64_t bytes = (uint64_t)little_endian_32(entry + ENTRY_SECTORS) * SECTOR_BYTES;
		if ((entry[ENTRY_STATUS] & ~STATUS_ACTIVE) != 0)
			return 0; /* This is boot code. */
		if (entry[ENTRY_TYPE] == TYPE_PROTECTIVE || bytes == 0)
			continue;
		if (first < HEAD_BYTES && first + bytes > volume_bytes + CYLINDER_BYTES_MAX)
			return 0;
		end_bytes = larger(end_bytes, first + bytes);
	}
	if (memcmp(gpt, "EFI PART", 8) == 0)
		return larger(
			end_bytes, (little_endian_64(gpt + GPT_BACKUP_SECTOR) + 1) * SECTOR_BYTES);
	return end_bytes;
}

/* Nothing records the length of the padding, but it consists of whole blocks of zeros. Other data
 * there, such as a signature, may have any length. */
static bool ends_within_padding(int fd, uint64_t file_bytes)
{
	static const uint8_t zeros[DISC_BLOCK_BYTES];
	uint8_t tail[DISC_BLOCK_BYTES];
	size_t bytes = file_bytes % DISC_BLOCK_BYTES;

	return bytes > 0 && file_read_at(fd, file_bytes - bytes, tail, bytes) == 0 &&
	       memcmp(tail, zeros, bytes) == 0;
}

/* The least size that the complete file has; 0: it is not ISO 9660. */
static uint64_t least_bytes(int fd, uint64_t file_bytes)
{
	struct disc_volume volume;

	disc_iso_probe(fd, &volume);
	if (!volume.has_iso)
		return 0;
	uint64_t boot_bytes = el_torito_read(&(struct efi_fat_input){on_read, &fd}).end_bytes;
	uint64_t bytes = larger(larger(HEAD_BYTES, volume.bytes),
		larger(boot_bytes, partitions_end(fd, volume.bytes)));

	if (file_bytes > bytes && ends_within_padding(fd, file_bytes))
		return (file_bytes / DISC_BLOCK_BYTES + 1) * DISC_BLOCK_BYTES;
	return bytes;
}

struct el_torito disc_whole_catalogue(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return (struct el_torito){0};
	struct el_torito disc = el_torito_read(&(struct efi_fat_input){on_read, &fd});

	close(fd);
	return disc;
}

bool disc_whole_is_growing(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct stat st;

	if (fd < 0)
		return false;
	const bool is_growing = fstat(fd, &st) == 0 && st.st_ctime > time(NULL) - GROWING_S &&
				(uint64_t)st.st_size < least_bytes(fd, (uint64_t)st.st_size);

	close(fd);
	return is_growing;
}

int disc_whole_check(const struct ctl *ctl, const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return CTL_OK;
	uint64_t file_bytes = (uint64_t)lseek(fd, 0, SEEK_END), bytes = least_bytes(fd, file_bytes);

	close(fd);
	if (file_bytes >= bytes)
		return CTL_OK;
	return ctl_fail(ctl, CTL_USAGE,
		"%s is not a complete archive: it is truncated to %" PRIu64 " of at least %" PRIu64
		" bytes; nothing was pushed. Download or copy it again",
		path, file_bytes, bytes);
}
