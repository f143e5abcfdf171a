#include "node/agent/install.h"

#include "node/agent/disks.h"
#include "node/agent/names.h"
#include "node/agent/permit.h"
#include "node/agent/preview.h"
#include "node/agent/seed.h"
#include "node/agent/stream.h"
#include "node/agent/uefi.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/machine/disk_rule.h"
#include "proto/value/edit_message.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BOOT_CODE_BYTES 440
/* ZFS, bcachefs, DRBD, Linux RAID and firmware RAID keep signatures this near to the end of a volume. */
#define SIGNATURE_BYTES ((uint64_t)4 << 20)

struct install {
	struct target target;
	struct disk_map map;
	struct layout layout;
	uint8_t *head, *seed;
	const char *obstacle; /* why the seed stays in its partition; NULL: it does not */
	bool is_seed_disabled;
};

static void prepare(struct job *job, const char *path, struct install *ret_install)
{
	target_open(job, path, &ret_install->target);
	ret_install->head = stream_open(job, &ret_install->map);
	layout_plan(&ret_install->target, ret_install->map.bytes, ret_install->head,
		&ret_install->layout);
	ret_install->seed = seed_make_partition(&ret_install->target);
}

/* Frees `data`. */
static void commit(const struct target *target, uint64_t offset, uint8_t *data, size_t bytes)
{
	uint64_t hash = disk_map_hash(data, bytes);

	target_write(target, offset, data, bytes);
	target_flush(target);
	target_verify(target, offset, data, bytes, hash);
	free(data);
}

static void erase(const struct target *target, uint64_t offset, size_t bytes)
{
	commit(target, offset, memset(target_buffer(bytes), 0, bytes), bytes);
}

/* An old signature at the end of a volume hides its file system from libblkid, and so from the next
 * boot. The last partition grows up to the seed, or over it if the seed is deleted. */
static void erase_seed_area(const struct target *target, uint64_t offset)
{
	uint64_t start = offset > SIGNATURE_BYTES ? offset - SIGNATURE_BYTES : 0,
		 end = offset + LAYOUT_SEED_BYTES + SIGNATURE_BYTES;

	erase(target, start, (end < target->bytes ? end : target->bytes) - start);
}

/* The disk has a complete seed at every moment. The partition stays in the table, empty. */
static void hide_seed(struct install *install)
{
	install->obstacle = seed_embed(&install->target, &install->is_seed_disabled);
	if (install->obstacle == NULL)
		erase(&install->target, install->layout.seed_offset, LAYOUT_SEED_BYTES);
	else
		job_log(install->target.job,
			"the seed stays in the partition " NAMES_SEED_LABEL ", because %s",
			install->obstacle);
}

static void write_disk(
	struct install *install, const Pxe__Disk *disk, const Pxe__Hardware *hardware)
{
	const struct target *target = &install->target;
	uint64_t tail_offset = target->bytes - LAYOUT_TAIL_BYTES;

	permit_get(target, disk, hardware);
	job_log(target->job, "erasing %s (%s)", target->path, TEXT_SIZE(target->bytes));
	erase(target, 0, DISK_MAP_CHUNK_BYTES);
	erase_seed_area(target, install->layout.seed_offset);
	erase(target, target->bytes - SIGNATURE_BYTES,
		SIGNATURE_BYTES); /* an MBR may end earlier */
	commit(target, install->layout.seed_offset, install->seed, LAYOUT_SEED_BYTES);
	stream_copy(target, &install->map);
	commit(target, tail_offset, install->layout.tail, LAYOUT_TAIL_BYTES);
	commit(target, 0, install->head, DISK_MAP_CHUNK_BYTES);
	hide_seed(install);
	free(install->map.chunks);
	close(target->fd);
}

static void report(const struct install *install)
{
	struct job *job = install->target.job;
	/* The warnings come first, because the nodes shorten a long text. */
	const char *disabled =
		install->is_seed_disabled ? "the image disables cloud-init or NoCloud; " : "";
	const char *warning = install->obstacle != NULL
				      ? "other systems can find the partition " NAMES_SEED_LABEL
					"; "
				      : "";
	char *text = mem_printf("%s%swrote %s to %s and verified it", disabled, warning,
		job->disk_image, install->target.path);

	job_report_success(job, text);
	free(text);
}

void install_to(struct job *job, const char *path)
{
	struct install install;

	prepare(job, path, &install);
	write_disk(&install, NULL, NULL);
	report(&install);
}

static bool resolve(const Pxe__Hardware *hardware, const char *path, char ret_resolved[PATH_MAX])
{
	(void)hardware;
	return realpath(path, ret_resolved) != NULL;
}

/* Names may have changed since the cluster has planned the disk. If it was replaced, the rule decides. */
static void prefer_planned(
	const struct job *job, const Pxe__Hardware *hardware, struct disk_choice *choice)
{
	struct disk_choice planned;

	if (job->planned_serial[0] == '\0' ||
		(choice->disk != NULL && strcmp(choice->disk->serial, job->planned_serial) == 0))
		return;
	char *rule = mem_printf("serial=%s", job->planned_serial);

	disk_rule_choose(rule, hardware, resolve, &planned);
	free(rule);
	if (planned.disk != NULL && !planned.disk->removable)
		*choice = planned;
}

/* Adds all disks to `hardware`, and returns one of them. */
static const Pxe__Disk *choose_disk(struct job *job, Pxe__Hardware *hardware)
{
	struct disk_choice choice;

	disks_list(job, hardware);
	disk_rule_choose(job->disk, hardware, resolve, &choice);
	prefer_planned(job, hardware, &choice);
	if (choice.disk == NULL)
		job_fail(job, "%s", choice.error);
	if (!choice.is_named) {
		disks_check_drivers(job);
		disks_check_local(job, choice.disk->name);
	}
	return choice.disk;
}

Pxe__Disk *install_choose_disk(struct job *job)
{
	Pxe__Hardware *hardware = edit_new(&pxe__hardware__descriptor);
	Pxe__Disk *chosen = msg_copy(&choose_disk(job, hardware)->base);

	pxe__hardware__free_unpacked(hardware, NULL);
	return chosen;
}

static void check_other_disks(const struct install *install, const struct volume *image)
{
	struct names names = {0};

	names_scan(&names, image);
	names_add(&names, NAME_LABEL, NAMES_SEED_LABEL);
	disks_check_unique(install->target.job, install->target.path, &names);
	names_fini(&names);
}

void install_machine(struct job *job)
{
	bool is_uefi = strcmp(uefi_mode(), "bios") != 0;
	Pxe__Hardware *hardware = edit_new(&pxe__hardware__descriptor);
	const Pxe__Disk *disk = choose_disk(job, hardware);
	char *path = mem_printf("/dev/%s", disk->name);
	struct install install;

	prepare(job, path, &install);
	struct volume image = preview_open(&install.target, &install.map);
	if (is_uefi)
		uefi_check(job, &install.layout, &image);
	if (!is_uefi && disk_map_hash(install.head, BOOT_CODE_BYTES) == DISK_MAP_HOLE)
		job_fail(job,
			"the machine boots by BIOS, but the image has no boot code in its MBR");
	check_other_disks(&install, &image);
	preview_close(&image);
	write_disk(&install, disk, hardware);
	if (is_uefi)
		uefi_add_entry(&install.target, &install.layout);
	report(&install);
	free(path);
	pxe__hardware__free_unpacked(hardware, NULL);
}
