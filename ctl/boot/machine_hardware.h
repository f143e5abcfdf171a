/* ctl/boot/machine_hardware.h: showing inventories, and finding a machine by its inventory. */
#ifndef CTL_BOOT_MACHINE_HARDWARE_H
#define CTL_BOOT_MACHINE_HARDWARE_H

#include "ctl/cli/ctl.h"

void machine_hardware_show(const struct ctl *ctl, const Pxe__Hardware *hardware, uint64_t now_ms);
/* One row for each machine. Returns an exit code. */
int machine_hardware_list(struct ctl *ctl, const Pxe__ObjectList *machines);
/* The one machine with this serial number, or else with a card at "SWITCH:PORT". Returns an exit code,
 * and prints the error. */
int machine_hardware_find(
	struct ctl *ctl, const char *serial, const char *port, const Pxe__Machine **ret_machine);

#endif
