/* store/model/target/last_disk.h: the disk of a host's last installation [P10]. Pure, but uses the heap.
 *
 * A permit lists all disks of its machine, and the record of its card keeps that list. While the variable
 * `disk` is unchanged, a reinstallation keeps to the disk that was erased. Unlike an inventory, the list
 * was not confirmed by an operator, so it refuses only a disk that is evidently another one.
 */
#ifndef STORE_MODEL_TARGET_LAST_DISK_H
#define STORE_MODEL_TARGET_LAST_DISK_H

#include "store/model/model.h"

/* The value of OnceTarget.rule and LastDisk.rule for this variable, which may be NULL. It is never 0. */
uint64_t last_disk_hash_rule(const char *rule);

/* The newest record of the host's cards, whatever its rule; or NULL. */
const Pxe__LastDisk *last_disk_of_host(const struct model *model, const Pxe__Host *host);
/* The same if it is for this rule, and no later inspection has found the disk missing. */
const Pxe__LastDisk *last_disk_for_rule(
	const struct model *model, const Pxe__Host *host, const char *rule);

/* The disk to plan, as `hardware` (may be NULL) describes it if it can. NULL: several of its disks look
 * like that one, so the rule decides. */
const Pxe__Disk *last_disk_plan(const Pxe__LastDisk *last, const Pxe__Hardware *hardware);

/* May the request be for that disk or its replacement? `uuid` is that of the machine now. */
bool last_disk_admits(
	const Pxe__LastDisk *last, const Pxe__BootPermit *permit, ProtobufCBinaryData uuid);

#endif
