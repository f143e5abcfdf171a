/* proto/rule/erasing/erasing.h: finds erasing profiles that machines boot every time, instead of once. Pure,
 * but uses the heap.
 *
 * erases.h decides whether a profile erases. These functions only produce warnings.
 *
 * A profile is the usual profile of the cluster, a subnet, a group or a host if that scope names it,
 * for all architectures or for one, or names a menu that starts it without a key press. A scope
 * without a profile inherits one. Where that depends on what a machine will send, or on the subnet in
 * which it will boot, every possibility counts.
 *
 * `config` has the settings, subnets, groups, hosts and profiles in one list.
 */
#ifndef PROTO_RULE_ERASING_H
#define PROTO_RULE_ERASING_H

#include "proto/diag/diag.h"
#include "proto/msg/admin.pb-c.h"
#include "proto/rule/profile/erases.h"

#include <stdbool.h>

/* One warning for each erasing profile: one line of at most 600 bytes, with the remedy. */
typedef void erasing_warn(void *ctx, const struct diag *warning);

/* Warns of the scopes that name an erasing profile now. */
void erasing_list(const Pxe__ObjectList *config, erasing_warn *warn, void *ctx);

/* What a check needs to know of the objects that a change leaves as they are. */
struct erasing_rest {
	void *ctx;
	bool (*may_erase)(void *ctx, const char *profile); /* false: it certainly does not */
	const Pxe__ObjectList *(*hosts_of)(
		void *ctx, const char *profile); /* at least those that name it */
	bool (*is_changed)(void *ctx, const ProtobufCMessage *scope);
};

/* Borrows the configurations before and after a change, which need no hosts. */
struct erasing_check *erasing_check_new(
	const Pxe__ObjectList *before, const Pxe__ObjectList *after, struct erasing_rest rest);
/* NULL is allowed. */
void erasing_check_free(struct erasing_check *check);
/* Warns if a changed scope gets an erasing profile, or if a changed profile makes unchanged scopes get
 * one. Either version may be NULL. */
void erasing_check(struct erasing_check *check, const ProtobufCMessage *old,
	const ProtobufCMessage *next, erasing_warn *warn, void *ctx);

/* Returns true for a host or group with a lock, and for a host that names a locked group. `scope` may be NULL. */
bool erasing_is_locked(const Pxe__ObjectList *config, const ProtobufCMessage *scope);

#endif
