#include "node/agent/disks.h"

#include "node/agent/sysfs.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/host/process.h"
#include "proto/value/edit_message.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <jansson.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#define SETTLE_MS 5000 /* controllers find their disks in the background */

/* All namespaces of an NVMe drive claim its link by-id/nvme-MODEL_SERIAL, so that is a last resort. */
#define LINKS "/dev/disk/{by-id/nvme-{eui,uuid}.*,by-path/*-nvme-*,by-id/*,by-path/*}"

#define COLUMNS                                                                                    \
	"NAME,PKNAME,TYPE,SIZE,RO,ROTA,TRAN,MODEL,SERIAL,WWN,LABEL,UUID,PARTLABEL,PARTUUID,PTUUID"

static const char *text_of(const json_t *device, const char *key)
{
	const char *text = json_string_value(json_object_get(device, key));

	return text != NULL ? text : "";
}

/* An array of all disks and partitions. */
static json_t *read_devices(struct job *job)
{
	free(job_run(job, PROCESS_WORDS("udevadm", "settle")));
	char *output = job_run(
		job, PROCESS_WORDS("lsblk", "--json", "--list", "--bytes", "--output", COLUMNS));
	for (char *at = output; *at != '\0'; at++) /* labels need not be UTF-8 */
		if ((unsigned char)*at > '~')
			*at = '_';
	json_t *json = json_loads(output, 0, NULL),
	       *devices = json_incref(json_object_get(json, "blockdevices"));
	json_decref(json);
	free(output);
	return devices != NULL ? devices : json_array();
}

/* The first link in the order of LINKS. A name that cleaning would change is of no use. */
static void find_path(Pxe__Disk *disk)
{
	char resolved[PATH_MAX], clean[HARDWARE_TEXT_BYTES];
	glob_t links;

	glob(LINKS, GLOB_BRACE, NULL, &links);
	for (size_t i = 0; i < links.gl_pathc && disk->path[0] == '\0'; i++) {
		snprintf(clean, sizeof clean, "%s", links.gl_pathv[i]);
		hardware_clean_text(clean);
		if (realpath(clean, resolved) != NULL &&
			strcmp(resolved + strlen("/dev/"), disk->name) == 0)
			edit_set_text(&disk->path, clean);
	}
	globfree(&links);
}

/* Also a LUN of a SAN, which may belong to other machines. The kernel's flag is of no use: it is
 * set for SATA disks in hot-plug bays and for Adaptec's RAID volumes, and not for SD cards. */
static bool is_removable(const json_t *device)
{
	static const char *const external[] = {"usb", "fc", "fcoe", "iscsi"};
	char path[PATH_MAX];

	for (size_t i = 0; i < ARRAY_COUNT(external); i++)
		if (strcmp(text_of(device, "tran"), external[i]) == 0)
			return true;
	snprintf(path, sizeof path, "/sys/block/%s", text_of(device, "name"));
	return strcmp(SYSFS_TEXT(path, "device/type"), "SD") == 0;
}

static void add_disk(const json_t *device, Pxe__Hardware *hardware)
{
	Pxe__Disk *disk = edit_new(&pxe__disk__descriptor);
	bool is_usb = strcmp(text_of(device, "tran"), "usb") == 0;
	const char *type = json_is_true(json_object_get(device, "rota")) ? "hdd" : "ssd";

	edit_set_text(&disk->name, text_of(device, "name"));
	edit_set_text(&disk->model, text_of(device, "model"));
	edit_set_text(&disk->serial, text_of(device, "serial"));
	hardware_clean_text(disk->serial); /* rules use it as the inventory shows it */
	edit_set_text(&disk->type, is_usb                                ? "usb"
				   : strncmp(disk->name, "nvme", 4) == 0 ? "nvme"
									 : type);
	disk->bytes = (uint64_t)json_integer_value(json_object_get(device, "size"));
	disk->removable = is_removable(device);
	find_path(disk);
	edit_append_message(&hardware->disks, &hardware->n_disks, disk);
}

void disks_list(struct job *job, Pxe__Hardware *hardware)
{
	json_t *devices = read_devices(job);
	size_t count;

	do {
		count = json_array_size(devices);
		json_decref(devices);
		clock_sleep_ms(SETTLE_MS);
		devices = read_devices(job);
	} while (json_array_size(devices) != count);
	for (size_t i = 0; i < count; i++) {
		const json_t *device = json_array_get(devices, i);

		if (strcmp(text_of(device, "type"), "disk") == 0 &&
			!json_is_true(json_object_get(device, "ro")) &&
			json_integer_value(json_object_get(device, "size")) > 0)
			add_disk(device, hardware);
	}
	json_decref(devices);
}

void disks_check_drivers(struct job *job)
{
	glob_t devices;

	glob("/sys/bus/pci/devices/*", 0, NULL, &devices);
	for (size_t i = 0; i < devices.gl_pathc; i++) {
		const char *device = devices.gl_pathv[i];

		if (strncmp(SYSFS_TEXT(device, "class"), "0x01", 4) == 0 &&
			SYSFS_LINK(device, "driver")[0] == '\0')
			job_fail(job,
				"storage controller %s has no driver, so disks may be hidden: set the variable disk to a path or serial number",
				basename(device));
	}
	globfree(&devices);
}

void disks_check_local(struct job *job, const char *name)
{
	static const char *const fabrics[] = {"tcp", "rdma", "fc", "loop"};
	char *pattern = mem_printf("/sys/block/%s/device{,/nvme[0-9]*}", name);
	char *srp = mem_printf("/sys/block/%s/device/../../srp_host", name);
	bool is_remote = strncmp(name, "rbd", 3) == 0 || access(srp, F_OK) == 0;
	glob_t controllers;

	glob(pattern, GLOB_BRACE, NULL, &controllers);
	for (size_t i = 0; i < controllers.gl_pathc; i++)
		for (size_t k = 0; k < ARRAY_COUNT(fabrics); k++)
			if (strcmp(SYSFS_TEXT(controllers.gl_pathv[i], "transport"), fabrics[k]) ==
				0)
				is_remote = true;
	globfree(&controllers);
	free(srp);
	free(pattern);
	if (is_remote)
		job_fail(job,
			"%s is a network volume: set the variable disk to a path or serial number",
			name);
}

/* What udev has found on the disk and on the partitions that the kernel sees in it. */
static void add_listed_names(const json_t *devices, const char *disk, struct names *names)
{
	for (size_t i = 0; i < json_array_size(devices); i++) {
		const json_t *device = json_array_get(devices, i);

		if (strcmp(text_of(device, "name"), disk) != 0 &&
			strcmp(text_of(device, "pkname"), disk) != 0)
			continue;
		names_add(names, NAME_LABEL, text_of(device, "label"));
		names_add(names, NAME_UUID, text_of(device, "uuid"));
		names_add(names, NAME_PARTITION_LABEL, text_of(device, "partlabel"));
		names_add(names, NAME_PARTITION_UUID, text_of(device, "partuuid"));
		names_add(names, NAME_TABLE_ID, text_of(device, "ptuuid"));
	}
}

/* The installed system may assemble arrays and activate logical volumes, which the agent's udev does
 * not. A disk that cannot be opened is no reason to stop: that system cannot use it either. */
static void add_scanned_names(struct job *job, const json_t *disk, struct names *names)
{
	char *path = mem_printf("/dev/%s", text_of(disk, "name"));
	struct volume volume = {.fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC),
		.bytes = (uint64_t)json_integer_value(json_object_get(disk, "size"))};

	if (volume.fd >= 0) {
		names_scan(names, &volume);
		close(volume.fd);
	} else if (volume.bytes > 0) {
		job_log(job, "cannot check the labels on %s: %s", path, strerror(errno));
	}
	free(path);
}

static const json_t *find_device(const json_t *devices, const char *name)
{
	for (size_t i = 0; i < json_array_size(devices); i++)
		if (strcmp(text_of(json_array_get(devices, i), "name"), name) == 0)
			return json_array_get(devices, i);
	return NULL;
}

/* Linux shows a SAS or SAN disk once for each path to it. On other buses, equal IDs prove nothing: USB
 * enclosures and cheap drives share theirs. */
static bool is_other_path(const json_t *device, const json_t *target)
{
	static const char *const buses[] = {"sas", "fc", "fcoe", "iscsi"};
	static const char *const keys[] = {"tran", "wwn", "serial", "size"};

	for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
		if (!json_equal(json_object_get(device, keys[i]), json_object_get(target, keys[i])))
			return false;
	for (size_t i = 0; i < ARRAY_COUNT(buses); i++)
		if (strcmp(text_of(device, "tran"), buses[i]) == 0)
			return text_of(device, "wwn")[0] != '\0';
	return false;
}

void disks_check_unique(struct job *job, const char *path, const struct names *names)
{
	json_t *devices = read_devices(job);
	const json_t *target = find_device(devices, path + strlen("/dev/"));

	for (size_t i = 0; i < json_array_size(devices); i++) {
		const json_t *device = json_array_get(devices, i);
		const char *disk = text_of(device, "name");
		struct names found = {0};

		if (text_of(device, "pkname")[0] != '\0' || device == target ||
			is_other_path(device, target))
			continue;
		add_listed_names(devices, disk, &found);
		add_scanned_names(job, device, &found);
		const struct name *common = names_find_common(names, &found);
		if (common != NULL)
			job_fail(job,
				"%s has the %s %.36s, which the new system could use by mistake: install to %s, or wipe it",
				disk, names_kind_text(common->kind), common->text, disk);
		names_fini(&found);
	}
	json_decref(devices);
}
