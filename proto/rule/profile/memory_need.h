/* proto/rule/profile/memory_need.h: how much memory a machine needs to boot a profile. Pure, except through
 * the caller's lookup.
 *
 * The need is not stored. It follows from the sizes of the files that the boot loader loads, and of
 * those that the kernel arguments make the system copy into memory. So it is also known for profiles
 * that were written by hand, and it changes with the image. Files on other servers do not count.
 */
#ifndef PROTO_RULE_MEMORY_NEED_H
#define PROTO_RULE_MEMORY_NEED_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

#define MEMORY_MIB(count) ((uint64_t)(count) << 20)
/* The boot protocol of Linux keeps the initrds of a BIOS machine below this address. */
#define MEMORY_BIOS_INITRD_BYTES MEMORY_MIB(2048)
#define MEMORY_SIZE_BYTES        24
#define MEMORY_REASON_BYTES      240

struct memory_need {
	uint64_t bytes;        /* what a machine should have; 0: not known */
	uint64_t least_bytes;  /* what the files alone occupy at one moment */
	uint64_t loaded_bytes; /* of the files that the boot loader holds */
	/* "" if the files are too small to matter. Otherwise a clause that names the largest. */
	char reason[MEMORY_REASON_BYTES];
};

/* The size of a file of the profile's image; 0 if it is missing or not known. */
typedef uint64_t memory_file_bytes(const void *ctx, const char *path);

struct memory_need memory_need_of(
	const Pxe__Profile *profile, memory_file_bytes *file_bytes, const void *ctx);

/* Does the system mount its medium from the profile's image by archiso's NFS hook? */
bool memory_need_relies_on_nfs(const Pxe__Profile *profile);

/* In binary units, as memory is sold: "768M", "2G", "2.5G". */
char *memory_size_format(uint64_t bytes, char buffer[MEMORY_SIZE_BYTES]);
#define MEMORY_SIZE(bytes) memory_size_format((bytes), (char[MEMORY_SIZE_BYTES]){0})

#endif
