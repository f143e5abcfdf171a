#include "ctl/image/media/disc_whole.h"

#include "ctl/cli/progress.h"
#include "ctl/image/media/disc_iso.h"
#include "ctl/image/media/image_hash.h"
#include "ctl/image/media/unpack_stream.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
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
		end_bytes = MAX(end_bytes, first + bytes);
	}
	if (memcmp(gpt, "EFI PART", 8) == 0)
		return MAX(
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
	uint64_t table_bytes = partitions_end(fd, volume.bytes);
	uint64_t bytes = MAX(MAX(HEAD_BYTES, volume.bytes), MAX(boot_bytes, table_bytes));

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

/* ---- a compressed ISO */

#define ISO_MAGIC        "CD001"
#define ISO_MAGIC_OFFSET (16u * 2048 + 1)

static const struct {
	const char *magic, *program, *suffix;
} formats[] = {
	{"\x1f\x8b", "gzip", ".gz"},
	{"\3757zXZ", "xz", ".xz"},
	{"\x28\xb5\x2f\xfd", "zstd", ".zst"},
	{"BZh", "bzip2", ".bz2"},
};

static bool holds_iso(int fd)
{
	uint8_t head[ISO_MAGIC_OFFSET + sizeof ISO_MAGIC - 1];

	return unpack_stream_head(fd, head, sizeof head) == sizeof head &&
	       memcmp(head + ISO_MAGIC_OFFSET, ISO_MAGIC, strlen(ISO_MAGIC)) == 0;
}

const char *disc_compressed_program(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	const char *program = NULL;
	char magic[8];

	if (fd < 0)
		return NULL;
	bool has_magic = file_read_at(fd, 0, magic, sizeof magic) == 0;

	for (size_t i = 0; has_magic && i < ARRAY_COUNT(formats); i++)
		if (memcmp(magic, formats[i].magic, strlen(formats[i].magic)) == 0 && holds_iso(fd))
			program = formats[i].program;
	close(fd);
	return program;
}

static size_t stem_bytes(const char *name)
{
	const char *dot = strrchr(name, '.');

	for (size_t i = 0; dot != NULL && dot > name && i < ARRAY_COUNT(formats); i++)
		if (strcasecmp(dot, formats[i].suffix) == 0)
			return (size_t)(dot - name);
	return strlen(name);
}

static int refuse_write(const struct ctl *ctl, const char *path, int error)
{
	return ctl_fail(ctl, CTL_REFUSED,
		"cannot write %s: %s. Choose another directory with TMPDIR=DIR", path,
		strerror(error));
}

static int copy(const struct ctl *ctl, const char *from, int from_fd, const char *to, int to_fd)
{
	struct unpack_stream *stream = unpack_stream_new(from_fd);
	const struct unpack_stream_state *state = unpack_stream_state(stream);
	struct progress progress;
	const void *block;
	ssize_t bytes = 0;
	int err = 0, result = CTL_OK;

	progress_start(&progress, ctl, "unpack", (uint64_t)lseek(from_fd, 0, SEEK_END));
	while (err == 0 && (bytes = unpack_stream_read(stream, &block)) > 0) {
		err = file_write_all(to_fd, block, (size_t)bytes);
		if (state->file_offset > progress.done)
			progress_add(&progress, state->file_offset - progress.done);
	}
	progress_end(&progress);
	if (err != 0)
		result = refuse_write(ctl, to, -err);
	else if (bytes < 0)
		result = ctl_fail(ctl, CTL_USAGE,
			"%s cannot be decompressed: %s. Download or copy it again", from,
			state->error);
	unpack_stream_free(stream);
	return result;
}

int disc_compressed_unpack(
	const struct ctl *ctl, const char *path, const char *directory, char **ret_path)
{
	const char *name = basename(path);

	*ret_path = mem_printf("%s/%.*s", directory, (int)stem_bytes(name), name);
	int from_fd = open(path, O_RDONLY | O_CLOEXEC);

	if (from_fd < 0)
		return image_refuse_read(ctl, path, errno);
	int to_fd = open(*ret_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int result = to_fd >= 0 ? copy(ctl, path, from_fd, *ret_path, to_fd)
				: refuse_write(ctl, *ret_path, errno);

	if (to_fd >= 0)
		close(to_fd);
	close(from_fd);
	return result;
}
