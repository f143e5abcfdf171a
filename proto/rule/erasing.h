/* proto/rule/erasing.h: finds erasing profiles that machines boot every time, instead of once. Pure,
 * but uses the heap.
 *
 * The model decides by erasing_profile(), erasing_is_offered() and erasing_asks_permit() [P10], so a
 * change of their results needs a feature level. The other functions only produce warnings.
 *
 * A profile is the usual profile of the cluster, a subnet, a group or a host if that scope names it,
 * for all architectures or for one, or names a menu that starts it without a key press. A scope
 * without a profile inherits one. Where that depends on what a machine will send, or on the subnet in
 * which it will boot, every possibility counts.
 *
 * `config` has the settings, subnets, groups, hosts and profiles in one list, each kind in the order of
 * its names.
 */
#ifndef PROTO_RULE_ERASING_H
#define PROTO_RULE_ERASING_H

#include "proto/msg/admin.pb-c.h"

#include <stdbool.h>

/* One warning for each erasing profile: one line of at most 600 bytes, with the remedy. */
typedef void erasing_warn(void *ctx, const char *text);

/* Is it an answer file that partitions a disk? */
bool erasing_partitions_disk(const Pxe__Template *template);
/* Is it an installation (ends with a report), does it ask for a permit, or does it have an answer file
 * that partitions a disk? */
bool erasing_profile(const Pxe__Profile *profile);
/* Does the profile, or an item of its menu, erase? `profile` may be NULL, and find() may return NULL. */
bool erasing_is_offered(const Pxe__Profile *profile,
	const Pxe__Profile *(*find)(void *ctx, const char *name), void *ctx);

/* Does its installer ask for a permit before it erases, as far as its texts show? */
bool erasing_asks_permit(const Pxe__Profile *profile);
/* Does its answer file let one_disk of install.sh choose the disk? */
bool erasing_calls_one_disk(const Pxe__Profile *profile);

/* Warns of the scopes that name an erasing profile now. */
void erasing_list(const Pxe__ObjectList *config, erasing_warn *warn, void *ctx);

/* False if the command cannot make an erasing profile a usual one, whatever the configuration is. */
bool erasing_concerns(const Pxe__Command *command);
/* Warns of the scopes that get an erasing profile when all the commands are applied. Unless one of
 * them writes a profile, `config` needs only the hosts that they change. */
void erasing_check(const Pxe__ObjectList *config, const Pxe__Command *const *commands, size_t count,
	erasing_warn *warn, void *ctx);

#endif
