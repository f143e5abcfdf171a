/* proto/rule/erasing/erasing_impl.h: erasing_use.c finds the erasing profiles of one scope; erasing.c compares
 * configurations and words the warnings. A scope is the settings, a subnet, a group or a host. */
#ifndef PROTO_RULE_ERASING_IMPL_H
#define PROTO_RULE_ERASING_IMPL_H

#include "proto/rule/erasing/erasing.h"

/* A name that a scope can give to boot an erasing profile: its own, or that of a menu. */
struct erasing_entry {
	const char *name;
	const Pxe__Profile *profile;
};

/* A configuration, with its entries looked up once. Borrows `config`. */
struct erasing_view {
	const Pxe__ObjectList *config;
	struct erasing_entry *entry; /* in the order of names; the caller frees it */
	size_t entry_count;
};

struct erasing_use {
	const struct erasing_entry *entry;
	const char *arch;              /* "": all */
	const ProtobufCMessage *owner; /* NULL: the scope itself names it; else it is inherited */
};

/* All zero at first; the caller frees `use`. */
struct erasing_uses {
	struct erasing_use *use;
	size_t count;
};

/* `rest` may be NULL. */
struct erasing_view erasing_view_of(const Pxe__ObjectList *config, const struct erasing_rest *rest);
/* Appends the erasing profiles that the scope names. */
void erasing_add_own(
	const struct erasing_view *view, const ProtobufCMessage *scope, struct erasing_uses *uses);
/* Appends those that it may inherit. `is_removed`: those that its machines may get without it. */
void erasing_add_inherited(const struct erasing_view *view, const ProtobufCMessage *scope,
	bool is_removed, struct erasing_uses *uses);

/* Is the scope a host or group with a lock of its own? `scope` may be NULL. */
bool erasing_has_lock(const ProtobufCMessage *scope);

#endif
