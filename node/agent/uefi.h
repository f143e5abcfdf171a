/* node/agent/uefi.h: the firmware's boot entry for the installed system. */
#ifndef NODE_AGENT_UEFI_H
#define NODE_AGENT_UEFI_H

#include "node/agent/layout.h"
#include "node/agent/volume.h"

/* "bios", "uefi" or "uefi-secure". */
const char *uefi_mode(void);
/* Fails if uefi_add_entry() is certain to fail after `image` has been written. */
void uefi_check(struct job *job, const struct layout *layout, const struct volume *image);
/* Finds the boot loader on the written disk, and puts it before all other disks in the boot order. */
void uefi_add_entry(const struct target *target, const struct layout *layout);

#endif
