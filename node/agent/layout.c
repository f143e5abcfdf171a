/* libfdisk edits a sparse file in memory that has the size of the disk. */
#include "node/agent/layout.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/wire/disk/disk_map.h"

#include <inttypes.h>
#include <libfdisk.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define ALIGNMENT     (UINT64_C(1) << 20)
#define GPT_ESP       "C12A7328-F81F-11D2-BA4B-00A0C93EC93B"
#define GPT_DATA      "EBD0A0A2-B9E5-4433-87C0-68B6B72699C7"
#define MBR_ESP       0xef
#define MBR_FAT12     "1"
#define MBR_SIGNATURE 440
#define MBR_BOOT_FLAG 446
#define MBR_PRIMARIES 4

static int ignore_messages(struct fdisk_context *fdisk, struct fdisk_ask *ask, void *ctx)
{
	(void)fdisk;
	(void)ask;
	(void)ctx;
	return -1;
}

static void find_esp(struct fdisk_context *fdisk, const uint8_t *head, struct layout *layout)
{
	struct fdisk_partition *part = NULL;
	uint8_t uuid[16];

	for (size_t i = 0; layout->esp.number == 0 && i < fdisk_get_npartitions(fdisk); i++) {
		if (fdisk_is_partition_used(fdisk, i) != 1 ||
			fdisk_get_partition(fdisk, i, &part) != 0)
			continue;
		const struct fdisk_parttype *type = fdisk_partition_get_type(part);
		if (layout->is_gpt ? strcmp(fdisk_parttype_get_string(type), GPT_ESP) != 0
				   : fdisk_parttype_get_code(type) != MBR_ESP)
			continue;
		layout->esp = (struct layout_esp){.number = (uint32_t)i + 1,
			.start = fdisk_partition_get_start(part),
			.size = fdisk_partition_get_size(part)};
		if (!layout->is_gpt)
			memcpy(layout->esp.signature, head + MBR_SIGNATURE, 4);
		else if (text_uuid_parse(fdisk_partition_get_uuid(part), uuid) == 0)
			text_uuid_swap(uuid, layout->esp.signature);
	}
	fdisk_unref_partition(part);
}

static bool add_seed(
	struct fdisk_context *fdisk, unsigned sector_bytes, const struct layout *layout)
{
	struct fdisk_parttype *type = fdisk_label_parse_parttype(
		fdisk_get_label(fdisk, NULL), layout->is_gpt ? GPT_DATA : MBR_FAT12);
	struct fdisk_partition *part = mem_check(fdisk_new_partition());
	size_t number = 0;

	while (fdisk_is_partition_used(fdisk, number) == 1)
		number++;
	fdisk_partition_set_partno(part, number);
	fdisk_partition_set_type(part, type);
	fdisk_partition_set_start(part, layout->seed_offset / sector_bytes);
	fdisk_partition_set_size(part, LAYOUT_SEED_BYTES / sector_bytes);
	fdisk_partition_size_explicit(part, 1);
	bool is_added = (layout->is_gpt || number < MBR_PRIMARIES) &&
			fdisk_add_partition(fdisk, part, NULL) == 0;
	fdisk_unref_partition(part);
	fdisk_unref_parttype(type);
	return is_added;
}

static void edit_table(
	const struct target *target, int fd, const uint8_t *head, struct layout *layout)
{
	struct fdisk_context *fdisk = mem_check(fdisk_new_context());
	uint64_t end = target->bytes, mbr_end = (uint64_t)UINT32_MAX * target->sector_bytes;

	fdisk_set_ask(fdisk, ignore_messages, NULL);
	fdisk_disable_dialogs(fdisk, 1);
	fdisk_save_user_sector_size(fdisk, target->sector_bytes, target->sector_bytes);
	/* Without a valid GPT, libfdisk would edit its protective MBR. */
	layout->is_gpt = memcmp(head + target->sector_bytes, "EFI PART", 8) == 0;
	if (fdisk_assign_device_by_fd(fdisk, fd, "image", 0) != 0 ||
		!fdisk_is_labeltype(
			fdisk, layout->is_gpt ? FDISK_DISKLABEL_GPT : FDISK_DISKLABEL_DOS))
		job_fail(target->job, "the partition table of the image is not valid");
	find_esp(fdisk, head, layout);
	if (!layout->is_gpt && end > mbr_end)
		end = mbr_end;
	layout->seed_offset = (end - LAYOUT_TAIL_BYTES - LAYOUT_SEED_BYTES) / ALIGNMENT * ALIGNMENT;
	if (!add_seed(fdisk, target->sector_bytes, layout) || fdisk_write_disklabel(fdisk) != 0)
		job_fail(target->job,
			"the image's partition table has no free entry for the cloud-init seed");
	fdisk_deassign_device(fdisk, 1);
	fdisk_unref_context(fdisk);
}

void layout_plan(
	const struct target *target, uint64_t image_bytes, uint8_t *head, struct layout *ret_layout)
{
	uint64_t needed = image_bytes + ALIGNMENT + LAYOUT_SEED_BYTES + LAYOUT_TAIL_BYTES,
		 table_bytes;
	unsigned sector_bytes = disk_map_geometry(head, &table_bytes);
	int fd = memfd_create("layout", MFD_CLOEXEC);
	uint8_t boot_flag = head[MBR_BOOT_FLAG];

	if (sector_bytes == 0) /* earlier releases stored some such images */
		job_fail(target->job, "the image has no partition table: push one of a whole disk");
	if (sector_bytes != target->sector_bytes)
		job_fail(target->job,
			"the image is for sectors of %u bytes, but %s has sectors of %u",
			sector_bytes, target->path, target->sector_bytes);
	if (target->bytes < needed)
		job_fail(target->job,
			"%s is too small: it has %" PRIu64
			" MiB, and the image with its seed needs %" PRIu64,
			target->path, target->bytes / ALIGNMENT,
			(needed + ALIGNMENT - 1) / ALIGNMENT);
	if (fd < 0 || file_write_all(fd, head, DISK_MAP_CHUNK_BYTES) != 0 ||
		ftruncate(fd, (off_t)target->bytes) != 0)
		job_fail(target->job, "not enough memory for the partition table");
	*ret_layout = (struct layout){.tail = target_buffer(LAYOUT_TAIL_BYTES)};
	edit_table(target, fd, head, ret_layout);
	/* Of an MBR only the first sector is taken: libfdisk has not seen all logical partitions. */
	if (file_read_at(fd, 0, head, ret_layout->is_gpt ? DISK_MAP_CHUNK_BYTES : sector_bytes) !=
			0 ||
		file_read_at(fd, target->bytes - LAYOUT_TAIL_BYTES, ret_layout->tail,
			LAYOUT_TAIL_BYTES) != 0)
		job_fail(target->job, "cannot read the new partition table");
	head[MBR_BOOT_FLAG] = boot_flag; /* some BIOSes need it even in a protective MBR */
	close(fd);
}
