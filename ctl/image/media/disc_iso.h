/* ctl/image/media/disc_iso.h: the ISO 9660 file system of a disc image (ECMA-119), with Rock Ridge and Joliet.
 * Blocks on the disk.
 *
 * libarchive is not used here. It reads in one pass, so it drops files that lie before their
 * directory, as in an image that xorriso has modified, and it does not report where a file is. */
#ifndef CTL_IMAGE_MEDIA_DISC_ISO_H
#define CTL_IMAGE_MEDIA_DISC_ISO_H

#include "ctl/image/media/disc_list.h"

struct disc_iso_tree {
	uint32_t root; /* block of the root directory; 0: there is no such tree */
	bool is_joliet, has_rock;
	uint8_t rock_skip_bytes; /* at the start of each system use area */
};

/* What the volume descriptors say. */
struct disc_volume {
	struct disc_iso_tree primary, joliet;
	uint64_t bytes;
	bool has_iso, has_udf;
};

void disc_iso_probe(int fd, struct disc_volume *ret_volume);

/* The functions below return CTL_OK, or an exit code after printing the error. */
int disc_iso_list(
	const struct unpack *unpack, const struct disc_iso_tree *tree, struct disc_list *list);
/* Write a file of that list. */
int disc_iso_file_copy(struct unpack *unpack, const struct disc_entry *entry);

#endif
