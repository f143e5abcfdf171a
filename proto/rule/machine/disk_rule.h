/* proto/rule/machine/disk_rule.h: choosing the disk to erase. The agent applies a rule to the disks that it
 * finds, and a node to a stored inventory. Pure but for the heap and the caller's resolver.
 *
 * A rule is a list of conditions, separated by commas: a name or a path in /dev, serial=TEXT,
 * type=hdd|ssd|nvme, size=MIN..MAX, smallest. Only a name, a path or a serial number selects a removable disk.
 *
 * Installers cannot run the agent, so one_disk in deploy/systems/common/install.sh has the same rules.
 * tests/lab/recipes/support/disk_choices.py is the table that all three must pass. */
#ifndef PROTO_RULE_DISK_RULE_H
#define PROTO_RULE_DISK_RULE_H

#include "proto/msg/records.pb-c.h"

#include <limits.h>
#include <stdbool.h>

#define DISK_RULE_ERROR_BYTES 512

/* Follows the links of an absolute path, as realpath() does. Returns false if it does not exist. */
typedef bool disk_rule_resolve(
	const Pxe__Hardware *hardware, const char *path, char ret_resolved[PATH_MAX]);

struct disk_choice {
	const Pxe__Disk *disk; /* NULL unless exactly one disk meets all conditions */
	bool is_malformed;
	bool is_named;       /* by a path or serial number, so the other disks do not matter */
	char path[PATH_MAX]; /* the rule's path, absolute but not resolved; "" if it has none */
	char error[DISK_RULE_ERROR_BYTES]; /* why `disk` is NULL */
};

void disk_rule_choose(const char *text, const Pxe__Hardware *hardware, disk_rule_resolve *resolve,
	struct disk_choice *ret_choice);

/* The resolver for a machine that is not at hand. It knows only each disk's name and one link. */
disk_rule_resolve disk_rule_resolve_stored;

#endif
