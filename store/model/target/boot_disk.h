/* store/model/target/boot_disk.h: predicts which disk a profile would erase on a host, from the inventory of
 * the host's last inspection and from its last installation. Pure, but uses the heap.
 *
 * The installer still chooses for itself, among the disks that it finds then. A prediction assumes
 * that the machine has not changed since its inspection. 
 */
#ifndef STORE_MODEL_TARGET_BOOT_DISK_H
#define STORE_MODEL_TARGET_BOOT_DISK_H

#include "store/model/model.h"
#include "store/model/target/boot_disk_choice.h" /* struct boot_disk */

/* `profile` need not be the model's current one. It is NULL for a built-in profile such as local. */
void boot_disk_predict(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, struct boot_disk *ret);
/* The same with another inventory, which may be NULL. */
void boot_disk_predict_among(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, const Pxe__Hardware *hardware, struct boot_disk *ret);
/* OnceTarget.rule for an arming of this host. It costs far less than a prediction. */
uint64_t boot_disk_rule_hash(
	const struct model *model, const Pxe__Host *host, const Pxe__Profile *profile);
/* Would the installer refuse the variable `disk` on any hardware? If so, ret->text has the reason. */
bool boot_disk_is_malformed(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, struct boot_disk *ret);
/* The choice among these disks (NULL: not known) once the machine has booted, which settles the item of a
 * menu and the variable. Returns false for custom answers, which may erase several disks. */
bool boot_disk_of_request(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, const Pxe__BootPermit *permit, const Pxe__Hardware *hardware,
	struct boot_disk *ret);
/* Returns false if the rule evidently does not select the disk of a request. */
bool boot_disk_may_select(const char *rule, Pxe__Disk *disk);

#endif
