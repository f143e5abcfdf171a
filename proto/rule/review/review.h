/* proto/rule/review/review.h: runs every rule about the configuration on every object of a change. Pure,
 * except through the source, and uses the heap.
 *
 * A node runs it for all changes (node/manage/admin/review). pxectl runs it only if no node can.
 *
 * Add all changes first, and then check each one. The rules see the configuration as it is after all
 * of them. A review borrows everything that it is given. Its cost does not depend on the number of
 * unchanged hosts.
 */
#ifndef PROTO_RULE_REVIEW_REVIEW_H
#define PROTO_RULE_REVIEW_REVIEW_H

#include "proto/base/text_set.h"
#include "proto/rule/review/review_list.h"

/* If `before` and `after` are the same pointer, the object stays as it is, and all of its doubtful values
 * are reported. Such a change need not be added if the source has the object. */
struct review_change {
	struct review_subject subject;
	const ProtobufCMessage *before; /* NULL: the object is added */
	const ProtobufCMessage *after;  /* NULL: it is removed. It has passed kind_check() */
	bool chooses_ip; /* the operator has left the host's address to the cluster */
};

/* The rest of the cluster. Of a changed object, the source may have either version. Each function may
 * be NULL, and gets lookups.ctx. */
struct review_source {
	Pxe__ObjectList config; /* its settings, subnets, pools, groups, profiles and members */
	struct warning_check lookups;          /* only `ctx`, `lease`, `image` and `has_file` */
	const struct text_set *host_variables; /* the names that hosts set before the change */
	/* Without it, `config` has the hosts. */
	const Pxe__Host *(*host_of_ip)(void *ctx, ipaddr ip);
};

/* Returns false unless the command writes or removes an object of the configuration. The caller sets
 * ret_change->before. */
bool review_change_of(const Pxe__Command *command, size_t index, struct review_change *ret_change);
/* Returns true if the object, which may be NULL, can be the `after` of a change. */
bool review_accepts(const ProtobufCMessage *object);
/* Adds the names of an object's variables. `object` may be NULL. */
void review_note_variables(struct text_set *names, const ProtobufCMessage *object);

struct review *review_new(const struct review_source *source);
/* NULL is allowed. */
void review_free(struct review *review);
void review_add(struct review *review, const struct review_change *change);
bool review_is_changed(const struct review *review, Pxe__ObjectKind kind, const char *name);
void review_check(
	struct review *review, const struct review_change *change, struct review_list *list);

#endif
