#include "ctl/image/transfer/disk_image.h"

#include "ctl/cli/progress.h"
#include "ctl/image/media/sniff.h"
#include "ctl/image/media/unpack_archive.h"
#include "ctl/image/media/unpack_stream.h"
#include "ctl/image/transfer/image_archive.h"
#include "ctl/image/transfer/image_set.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/image.h"
#include "proto/host/process.h"
#include "proto/wire/disk/disk_map.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zstd.h>

#define QCOW2_MAGIC     "QFI\xfb"
#define QCOW2_SIZE_AT   24
#define QCOW2_CRYPT_AT  32
#define ISO_MAGIC_AT    32769
#define KERNEL_MAGIC_AT 514
#define QEMU_IMG_LEAKS  3 /* exit code of "check": unused clusters, which are harmless */
#define TOO_LARGE       "is larger than 1 TiB: shrink it, and let cloud-init grow its root partition"

struct disk {
	const struct ctl *ctl;
	const char *name; /* for messages */
	struct temp_tree tree;
	int fd;
	struct unpack_stream *stream;
	const void *block; /* the rest of the stream's last block */
	size_t block_bytes;
	uint8_t chunk[DISK_MAP_CHUNK_BYTES], frame[DISK_MAP_FRAME_MAX];
	size_t chunk_bytes; /* 0: the end */
	struct disk_map map;
};

static int refuse(const struct disk *disk, const char *why)
{
	return ctl_fail(disk->ctl, CTL_USAGE, "%s %s", disk->name, why);
}

/* Appends to a temporary file. */
static int append(const struct disk *disk, const char *name, const void *data, size_t bytes)
{
	int fd =
		open(TEMP_PATH(&disk->tree, name), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	int error = fd >= 0 ? -file_write_all(fd, data, bytes) : errno;

	if (fd >= 0 && close(fd) != 0)
		error = errno;
	return error == 0 ? CTL_OK
			  : ctl_fail(disk->ctl, CTL_REFUSED,
				    "cannot write to %s: %s. Set TMPDIR to another directory",
				    disk->tree.path, strerror(error));
}

static int refuse_stream(const struct disk *disk)
{
	const struct unpack_stream_state *state = unpack_stream_state(disk->stream);

	return ctl_fail(disk->ctl, CTL_USAGE,
		state->is_unsupported ? "%s cannot be decompressed (%s): decompress it yourself"
				      : "%s is damaged (%s): download it again",
		disk->name, state->error);
}

static int read_chunk(struct disk *disk)
{
	for (disk->chunk_bytes = 0; disk->chunk_bytes < sizeof disk->chunk;) {
		ssize_t bytes = disk->block_bytes > 0
					? (ssize_t)disk->block_bytes
					: unpack_stream_read(disk->stream, &disk->block);
		size_t taken = sizeof disk->chunk - disk->chunk_bytes;

		if (bytes < 0)
			return refuse_stream(disk);
		if (bytes == 0)
			break;
		taken = (size_t)bytes < taken ? (size_t)bytes : taken;
		memcpy(disk->chunk + disk->chunk_bytes, disk->block, taken);
		disk->chunk_bytes += taken;
		disk->block = (const uint8_t *)disk->block + taken;
		disk->block_bytes = (size_t)bytes - taken;
	}
	return CTL_OK;
}

static void close_input(struct disk *disk)
{
	if (disk->stream != NULL)
		close(disk->fd);
	unpack_stream_free(disk->stream);
	disk->stream = NULL;
}

/* Also reads the first chunk. */
static int open_input(struct disk *disk, const char *path)
{
	close_input(disk);
	disk->fd = open(path, O_RDONLY | O_CLOEXEC);
	if (disk->fd < 0)
		return ctl_fail_read(disk->ctl, path, errno);
	disk->stream = unpack_stream_new(disk->fd);
	return read_chunk(disk);
}

/* "qemu-img check" accepts a file that lacks a part of its last cluster. */
static bool has_all_extents(const char *qcow2)
{
	char *output = NULL;
	struct stat status;

	if (stat(qcow2, &status) != 0 ||
		process_run(PROCESS_WORDS("qemu-img", "map", "-f", "qcow2", "--output=json", qcow2),
			NULL, &output, NULL) != 0)
		return false;
	json_t *extents = json_loads(output, 0, NULL);
	bool has_all = extents != NULL;
	for (size_t i = 0; i < json_array_size(extents); i++) {
		const json_t *extent = json_array_get(extents, i),
			     *offset = json_object_get(extent, "offset");

		if (offset != NULL && json_is_true(json_object_get(extent, "data")) &&
			json_integer_value(offset) +
					json_integer_value(json_object_get(extent, "length")) >
				status.st_size)
			has_all = false;
	}
	json_decref(extents);
	free(output);
	return has_all;
}

/* All that can be refused before the file is copied. */
static int check_qcow2_header(const struct disk *disk)
{
	bool has_backing_file = disk_map_hash(disk->chunk + 8, 8) != DISK_MAP_HOLE;
	bool has_data_file = disk->chunk[7] >= 3 && (disk->chunk[79] & 4) != 0;
	uint64_t bytes;
	char *version = NULL;

	memcpy(&bytes, disk->chunk + QCOW2_SIZE_AT, sizeof bytes);
	if (has_backing_file || has_data_file)
		return refuse(disk, "refers to another file: merge them with qemu-img convert");
	if (disk_map_hash(disk->chunk + QCOW2_CRYPT_AT, 4) != DISK_MAP_HOLE)
		return refuse(disk, "is encrypted: decrypt it with qemu-img convert");
	if (be64toh(bytes) > DISK_MAP_BYTES_MAX)
		return refuse(disk, TOO_LARGE);
	int code = process_run(PROCESS_WORDS("qemu-img", "--version"), NULL, &version, NULL);
	free(version);
	return code == 0
		       ? CTL_OK
		       : ctl_fail(disk->ctl, CTL_REFUSED,
				 "reading qcow2 requires qemu-img: install the package qemu-utils");
}

/* Replaces the input by its raw content. qemu-img reads a missing end as zeros unless it checks. */
static int convert_qcow2(struct disk *disk)
{
	const char *qcow2 = TEMP_PATH(&disk->tree, "qcow2"), *raw = TEMP_PATH(&disk->tree, "raw");
	int result = check_qcow2_header(disk);

	while (result == CTL_OK && disk->chunk_bytes > 0) {
		result = append(disk, "qcow2", disk->chunk, disk->chunk_bytes);
		result = result == CTL_OK ? read_chunk(disk) : result;
	}
	if (result != CTL_OK)
		return result;
	int code = process_run(
		PROCESS_WORDS("sh", "-c", "qemu-img check -q -f qcow2 \"$0\" 2>/dev/null", qcow2),
		NULL, NULL, NULL);
	if ((code != 0 && code != QEMU_IMG_LEAKS) || !has_all_extents(qcow2))
		return refuse(disk, "is damaged or truncated: download it again");
	if (process_run(
		    PROCESS_WORDS("qemu-img", "convert", "-f", "qcow2", "-O", "raw", qcow2, raw),
		    NULL, NULL, NULL) != 0)
		return ctl_fail(disk->ctl, CTL_REFUSED, "qemu-img cannot convert %s", disk->name);
	unlink(qcow2);
	return open_input(disk, raw);
}

static int compress_chunks(struct disk *disk)
{
	ZSTD_CCtx *zstd = mem_check(ZSTD_createCCtx());
	struct progress progress;
	size_t bytes = 0;
	bool frame_is_hole = false;
	int result = CTL_OK;

	progress_start(&progress, disk->ctl, "convert", (uint64_t)lseek(disk->fd, 0, SEEK_END));
	while (result == CTL_OK && disk->chunk_bytes > 0 && disk->map.bytes <= DISK_MAP_BYTES_MAX) {
		uint64_t hash = disk_map_hash(disk->chunk, disk->chunk_bytes);
		bool is_hole = hash == DISK_MAP_HOLE && disk->chunk_bytes == sizeof disk->chunk;

		if (!is_hole || !frame_is_hole)
			bytes = ZSTD_compressCCtx(zstd, disk->frame, sizeof disk->frame,
				disk->chunk, disk->chunk_bytes, ZSTD_CLEVEL_DEFAULT);
		if (ZSTD_isError(bytes))
			abort(); /* out of memory: the frame is large enough */
		frame_is_hole = is_hole;
		ARRAY_PUSH(disk->map.chunks, disk->map.count, (struct disk_chunk){bytes, hash});
		disk->map.bytes += disk->chunk_bytes;
		result = append(disk, DISK_MAP_DATA, disk->frame, bytes);
		result = result == CTL_OK ? read_chunk(disk) : result;
		progress_add(
			&progress, unpack_stream_state(disk->stream)->file_offset - progress.done);
	}
	progress_end(&progress);
	ZSTD_freeCCtx(zstd);
	return result;
}

static int check_size(
	const struct disk *disk, uint64_t bytes, uint64_t table_bytes, unsigned sector_bytes)
{
	if (bytes > DISK_MAP_BYTES_MAX)
		return refuse(disk, TOO_LARGE);
	if (bytes < table_bytes)
		return ctl_fail(disk->ctl, CTL_USAGE,
			"%s is truncated: it has %" PRIu64
			" bytes, and its partition table needs %" PRIu64 ". Download it again",
			disk->name, bytes, table_bytes);
	if (bytes % sector_bytes != 0 || bytes < DISK_MAP_CHUNK_BYTES)
		return refuse(disk, "must consist of whole sectors, and have at least 2 MiB");
	return CTL_OK;
}

static int pack(struct disk *disk)
{
	uint64_t table_bytes;
	unsigned sector_bytes = disk_map_geometry(disk->chunk, &table_bytes);
	int result = CTL_OK;

	if (sector_bytes == 0)
		return refuse(
			disk, "has no partition table: use a raw or qcow2 image of a whole disk");
	if (!unpack_stream_state(disk->stream)->is_compressed)
		result = check_size(
			disk, (uint64_t)lseek(disk->fd, 0, SEEK_END), table_bytes, sector_bytes);
	else if (table_bytes > DISK_MAP_BYTES_MAX)
		result = refuse(disk, TOO_LARGE);
	if (result == CTL_OK)
		result = compress_chunks(disk);
	if (result == CTL_OK)
		result = check_size(disk, disk->map.bytes, table_bytes, sector_bytes);
	if (result != CTL_OK)
		return result;
	char *text = disk_map_encode(&disk->map);
	result = append(disk, DISK_MAP_FILE, text, strlen(text));
	free(text);
	return result;
}

/* By what its compression or its archive states, without unpacking it. */
static bool is_stated_too_large(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return false;
	bool is_too_large = unpack_size_stated(fd) > DISK_MAP_BYTES_MAX ||
			    unpack_archive_first_bytes(fd) > DISK_MAP_BYTES_MAX;
	close(fd);
	return is_too_large;
}

static int convert(struct disk *disk)
{
	struct image_set source = {0};

	if (image_archive_kind(disk->name) == IMAGE_ARCHIVE_DISC)
		return ctl_fail_as(disk->ctl, CTL_USAGE, CODE(image_not_disk__iso),
			"%s is an ISO, not a disk image", disk->name);
	if (is_stated_too_large(disk->name))
		return refuse(disk, TOO_LARGE);
	int result =
		image_set_add(disk->ctl, &source, disk->name, IMAGE_UNPACK_BY_CONTENT, NULL, 0);
	if (result == CTL_OK)
		result = source.file_count == 1
				 ? open_input(disk, source.files[0].source)
				 : refuse(disk,
					   "contains several files: name the disk image itself");
	/* Boot code may begin with any bytes, so a partition table takes precedence. */
	const char *refusal = sniff_refusal(disk->chunk, disk->chunk_bytes);
	if (result == CTL_OK && refusal != NULL &&
		disk_map_geometry(disk->chunk, &(uint64_t){0}) == 0)
		result = refuse(disk, refusal);
	if (result == CTL_OK && memcmp(disk->chunk, QCOW2_MAGIC, 4) == 0)
		result = convert_qcow2(disk);
	if (result == CTL_OK)
		result = pack(disk);
	close_input(disk);
	unlink(TEMP_PATH(&disk->tree, "raw"));
	image_set_fini(&source);
	return result;
}

bool disk_image_is(const char *path)
{
	uint8_t head[ISO_MAGIC_AT + 5] = {0};
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return false;
	(void)unpack_stream_head(fd, head, sizeof head);
	close(fd);
	if (memcmp(head, QCOW2_MAGIC, 4) == 0)
		return true;
	return disk_map_geometry(head, &(uint64_t){0}) != 0 &&
	       memcmp(head + ISO_MAGIC_AT, "CD001", 5) != 0 &&
	       memcmp(head + KERNEL_MAGIC_AT, "HdrS", 4) != 0;
}

int disk_image_push(
	struct ctl *ctl, const char *image, const char *path, const Pxe__ImageOrigin *origin)
{
	struct disk *disk = mem_calloc(1, sizeof *disk);
	int result = temp_tree_open(ctl, &disk->tree);

	disk->ctl = ctl;
	disk->name = path;
	if (result == CTL_OK)
		result = convert(disk);
	if (result == CTL_OK)
		result = image_set_push_directory(ctl, image, disk->tree.path, origin);
	temp_tree_close(&disk->tree);
	free(disk->map.chunks);
	free(disk);
	return result;
}
