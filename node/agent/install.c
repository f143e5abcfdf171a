#include "node/agent/install.h"

#include "node/agent/disks.h"
#include "node/agent/names.h"
#include "node/agent/seed.h"
#include "node/agent/stream.h"
#include "node/agent/sysfs.h"
#include "node/agent/target.h"
#include "node/agent/uefi.h"
#include "node/agent/volume.h"
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/records.pb-c.h"
#include "proto/rule/machine/disk_rule.h"
#include "proto/value/edit_message.h"
#include "proto/wire/disk/disk_map.h"

#include <ctype.h>
#include <curl/curl.h>
#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define BOOT_CODE_BYTES 440
/* ZFS, bcachefs, DRBD, Linux RAID and firmware RAID keep signatures this near to the end of a volume. */
#define SIGNATURE_BYTES ((uint64_t)4 << 20)

#define CARDS_MAX 64   /* that a node reads */
#define QUERY_MAX 1700 /* leaves room for one more disk and the path in a URL of 2048 bytes */

#define MBR_BYTES       512
#define MBR_ENTRIES_AT  446
#define MBR_ENTRIES     4
#define MBR_ENTRY_BYTES 16
#define LOGICALS_MAX    256

struct install {
	struct target target;
	struct disk_map map;
	struct layout layout;
	uint8_t *head, *seed;
	const char *obstacle; /* why the seed stays in its partition; NULL: it does not */
	bool is_seed_disabled;
};

/* ---- the permit */

/* Describes the machine and its disk in the request for a permit [P10]. */

static void add_text(struct strbuf *query, const char *name, const char *text)
{
	char *escaped = mem_check(curl_easy_escape(NULL, text, 0));

	strbuf_printf(query, "&%s=%s", name, escaped);
	curl_free(escaped);
}

/* The card that booted comes first, so that it is among those that a node reads. The agent configures
 * no bond, so the addresses are the permanent ones. */
static void add_macs(struct strbuf *query, const char *booted)
{
	struct strbuf others = {0};
	bool has_booted = false;
	size_t count = 0;
	glob_t cards;

	glob("/sys/class/net/*", 0, NULL, &cards);
	for (size_t i = 0; i < cards.gl_pathc; i++) {
		const char *mac = SYSFS_TEXT(cards.gl_pathv[i], "address");

		if (strcmp(mac, booted) == 0)
			has_booted = true;
		else if (strlen(mac) == strlen(booted) && mac[strspn(mac, "0:")] != '\0' &&
			 count++ < CARDS_MAX)
			strbuf_printf(&others, ",%s", mac);
	}
	globfree(&cards);
	char *list = strbuf_take(&others);
	strbuf_printf(query, "&macs=%s%s", has_booted ? booted : "", list);
	free(list);
}

/* The nodes treat all punctuation in serial numbers as equal. */
static void add_disks(struct strbuf *query, const Pxe__Hardware *hardware)
{
	strbuf_add(query, "&disks=");
	for (size_t i = 0; i < hardware->n_disks; i++) {
		if (query->bytes > QUERY_MAX) {
			strbuf_add(query, "more");
			return;
		}
		strbuf_printf(query, "%" PRIu64 ":", hardware->disks[i]->bytes);
		for (const char *at = hardware->disks[i]->serial; *at != '\0'; at++)
			strbuf_printf(query, "%c", isalnum((unsigned char)*at) ? *at : '_');
		strbuf_add(query, ",");
	}
}

/* Returns only if the target may be erased. `disk` is the target among the disks of `hardware`, or NULL if
 * the caller has named a device or file, which may be meant for another machine. */
static void permit_get(
	const struct target *target, const Pxe__Disk *disk, const Pxe__Hardware *hardware)
{
	struct strbuf query = {0};

	strbuf_printf(&query, "bytes=%" PRIu64, target->bytes);
	add_text(&query, "boot_id", SYSFS_TEXT("/proc/sys/kernel/random", "boot_id"));
	add_text(&query, "disk", basename(target->path));
	if (disk != NULL) {
		add_text(&query, "model", disk->model);
		add_text(&query, "serial", disk->serial);
		add_text(&query, "link", disk->path);
		strbuf_printf(&query, "&type=%s&removable=%d", disk->type, disk->removable);
		add_macs(&query, target->job->mac);
		add_disks(&query, hardware);
	}
	job_get_permit(target->job, query.text);
	free(query.text);
}

/* ---- the preview */

/* Looking into the job's disk image before it is written. Only the chunks that
 * are looked at are downloaded, into a sparse file in memory. */

struct preview {
	struct job *job;
	const struct disk_map *map;
	int fd;
	bool *is_loaded; /* for each chunk */
};

static void load(void *ctx, uint64_t offset, uint64_t bytes)
{
	struct preview *preview = ctx;

	for (size_t i = offset / DISK_MAP_CHUNK_BYTES; i * DISK_MAP_CHUNK_BYTES < offset + bytes;
		i++) {
		if (preview->is_loaded[i] || preview->map->chunks[i].hash == DISK_MAP_HOLE)
			continue;
		uint8_t *chunk = stream_fetch(preview->job, preview->map, i);
		size_t chunk_bytes = disk_map_chunk_bytes(preview->map, i);
		if (pwrite(preview->fd, chunk, chunk_bytes, (off_t)(i * DISK_MAP_CHUNK_BYTES)) !=
			(ssize_t)chunk_bytes)
			job_fail(preview->job, "not enough memory to examine the image");
		preview->is_loaded[i] = true;
		free(chunk);
	}
}

/* The start of the extended partition that the table in this sector lists; 0: it lists none. */
static uint64_t find_extended(const struct volume *image, uint64_t sector)
{
	uint8_t table[MBR_BYTES];

	if (!volume_read(image, sector * image->sector_bytes, table, sizeof table))
		return 0;
	for (size_t i = 0; i < MBR_ENTRIES; i++) {
		const uint8_t *entry = table + MBR_ENTRIES_AT + i * MBR_ENTRY_BYTES;

		if (entry[4] == 0x05 || entry[4] == 0x0f || entry[4] == 0x85)
			return little_endian_32(entry + 8);
	}
	return 0;
}

/* Each logical partition has a table of its own, which libblkid must find in the file. */
static void load_logical_tables(const struct volume *image)
{
	uint64_t first = find_extended(image, 0), link = 0;

	for (size_t i = 0; first != 0 && i < LOGICALS_MAX; i++) {
		link = find_extended(image, first + link);
		if (link == 0)
			break;
	}
}

/* The image must have the target's sector size. `map` must stay valid until preview_close(). */
static struct volume preview_open(const struct target *target, const struct disk_map *map)
{
	struct preview *preview = mem_alloc(sizeof *preview);

	*preview = (struct preview){target->job, map, memfd_create("image", MFD_CLOEXEC),
		mem_calloc(map->count, sizeof(bool))};
	if (preview->fd < 0 || ftruncate(preview->fd, (off_t)map->bytes) != 0)
		job_fail(target->job, "not enough memory to examine the image");
	struct volume image = {preview->fd, 0, map->bytes, target->sector_bytes, load, preview};
	load_logical_tables(&image);
	return image;
}

static void preview_close(struct volume *image)
{
	struct preview *preview = image->ctx;

	close(preview->fd);
	free(preview->is_loaded);
	free(preview);
}

/* ---- writing */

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
