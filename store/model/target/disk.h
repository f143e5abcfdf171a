/* store/model/target/disk.h: compares the disks of inventories and of requests for permits. Pure. */
#ifndef STORE_MODEL_TARGET_DISK_H
#define STORE_MODEL_TARGET_DISK_H

#include "proto/msg/records.pb-c.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>

#define DISK_SERIAL_MAX 63 /* bytes that a request keeps */

/* Inventories and requests replace different characters, so all punctuation counts as equal. */
static inline bool disk_shares_serial(const Pxe__Disk *disk, const Pxe__Disk *other)
{
	const size_t length = strnlen(disk->serial, DISK_SERIAL_MAX);

	if (length != strnlen(other->serial, DISK_SERIAL_MAX))
		return false;
	for (size_t i = 0; i < length; i++)
		if (disk->serial[i] != other->serial[i] &&
			(isalnum((unsigned char)disk->serial[i]) ||
				isalnum((unsigned char)other->serial[i])))
			return false;
	return length > 0;
}

/* Virtual disks may have no serial number, and the volumes of a RAID controller may share one. */
static inline bool disk_looks_like(const Pxe__Disk *disk, const Pxe__Disk *other)
{
	return (disk->bytes == other->bytes || disk->bytes == 0 || other->bytes == 0) &&
	       (disk_shares_serial(disk, other) || disk->serial[0] == '\0' ||
		       other->serial[0] == '\0');
}

static inline size_t disk_count_alike(Pxe__Disk *const *disks, size_t count, const Pxe__Disk *disk)
{
	size_t alike = 0;

	for (size_t i = 0; i < count; i++)
		alike += disk_looks_like(disks[i], disk);
	return alike;
}

static inline bool disk_is_identified(const Pxe__Disk *disk)
{
	return disk->bytes != 0 || disk->serial[0] != '\0';
}

/* Such a link follows its disk to any port. */
static inline bool disk_has_id_link(const Pxe__Disk *disk)
{
	return strstr(disk->path, "/by-id/") != NULL;
}

/* Linux shows a SAN volume once for each path to it. Some arrays give all their volumes one serial
 * number, so that only the links differ. */
static inline bool disk_is_path_to_volume(const Pxe__Disk *asked, const Pxe__Disk *disk)
{
	return disk->removable && strcmp(disk->type, "usb") != 0 &&
	       (!disk_has_id_link(asked) || !disk_has_id_link(disk) ||
		       strcmp(asked->path, disk->path) == 0);
}

#endif
