/* store/model/target/boot_disk_choice.h: what each kind of installer makes of the variable `disk` and an
 * inventory. Pure, but uses the heap. */
#ifndef STORE_MODEL_TARGET_BOOT_DISK_CHOICE_H
#define STORE_MODEL_TARGET_BOOT_DISK_CHOICE_H

#include "proto/diag/diag.h"
#include "proto/msg/records.pb-c.h"

enum boot_disk_verdict {
	BOOT_DISK_NONE,    /* the profile erases nothing */
	BOOT_DISK_UNKNOWN, /* not inspected, custom answers, or the inventory lacks a fact */
	BOOT_DISK_CHOSEN,
	BOOT_DISK_REFUSED, /* the installer is certain to refuse, given this inventory */
};

struct boot_disk {
	enum boot_disk_verdict verdict;
	const Pxe__Disk *disk; /* CHOSEN; borrowed from the inventory */
	struct diag note;      /* UNKNOWN, REFUSED: why, and what to do; CHOSEN: a caveat or "" */
	/* boot_disk.h sets these if the variable `disk` is known. */
	uint64_t rule_hash;        /* as OnceTarget.rule */
	const char *rule;          /* NULL unless the installer follows disk_rule.h */
	const Pxe__LastDisk *last; /* the installation whose disk is kept, or NULL */
};

enum boot_disk_installer {
	BOOT_DISK_AGENT,
	BOOT_DISK_ONE_DISK, /* the Linux recipes, through install.sh */
	BOOT_DISK_PROXMOX,
	BOOT_DISK_ESXI,
	BOOT_DISK_WINDOWS,
};

struct boot_disk_machine {
	const char *host;              /* its name, for the remedies */
	const char *rule;              /* the variable `disk`; NULL if it is not set */
	const Pxe__Hardware *hardware; /* NULL if no inspection was requested */
};

void boot_disk_choose(enum boot_disk_installer installer, const struct boot_disk_machine *machine,
	struct boot_disk *ret);

/* Sets a verdict without a disk. */
void boot_disk_set(struct boot_disk *ret, enum boot_disk_verdict verdict, struct diag_advice advice,
	const char *format, ...) __attribute__((format(printf, 4, 5)));

#endif
