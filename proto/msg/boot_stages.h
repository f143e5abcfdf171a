/* proto/msg/boot_stages.h: the stages of a boot and the nodes that served it, from its steps. Pure.
 *
 * A node returns them with each boot.
 */
#ifndef PROTO_MSG_BOOT_STAGES_H
#define PROTO_MSG_BOOT_STAGES_H

#include "proto/msg/admin.pb-c.h"

#include <stdbool.h>

#define BOOT_STAGES_SPANS   32 /* the last one extends over any further ones */
#define BOOT_STAGES_SERVERS 8  /* the first and the newest are kept */

/* The memory that a boot's `stages` and `served_by` borrow. */
struct boot_stages {
	Pxe__BootSpan span[BOOT_STAGES_SPANS], *spans[BOOT_STAGES_SPANS];
	Pxe__BootServer server[BOOT_STAGES_SERVERS], *servers[BOOT_STAGES_SERVERS];
};

/* Sets `stages` and `served_by` of the boot, which has at least one stage afterwards. */
void boot_stages_derive(Pxe__Boot *boot, struct boot_stages *memory);

/* The step is the start of a transfer; or its start, end or failure. */
bool boot_stages_is_start(const Pxe__BootStep *step);
bool boot_stages_is_file(const Pxe__BootStep *step);

#endif
