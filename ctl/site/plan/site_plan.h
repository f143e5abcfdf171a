/* ctl/site/plan/site_plan.h: what makes the cluster as a site file says: changes, in the order in which they
 * can be made.
 *
 * Of an object that the cluster has, what the file says replaces all of it; who made it stays. An
 * object that is not in the file stays, unless this file made it and that is to be pruned. Pure,
 * but for site_plan_fetch().
 */
#ifndef CTL_SITE_SITE_PLAN_H
#define CTL_SITE_SITE_PLAN_H

#include "ctl/site/read/site.h"
#include "proto/base/ip.h"
#include "proto/base/strbuf.h"

/* What the cluster has, as of one revision. */
struct site_have {
	const Pxe__ObjectList *list[KIND_MAX]; /* for the kinds of a site file */
	const Pxe__ObjectList *once;           /* NULL unless the file has hosts */
	const Pxe__ObjectList *effects; /* of the profiles; NULL unless the file has a `once` */
	const Pxe__ObjectList *members;
	const Pxe__ObjectList *leases; /* NULL unless a host gets a new address or a subnet moves */
	uint64_t revision;
	uint32_t level; /* of the cluster's state */
};

enum site_step_kind { SITE_ADD, SITE_CHANGE, SITE_REMOVE, SITE_ARM, SITE_DISARM, SITE_MAKE_WAY };

struct site_step {
	enum site_step_kind step;
	Pxe__ObjectKind kind;
	const char *name;
	const struct site_object *object; /* in the file; NULL: removed */
	const ProtobufCMessage *before;   /* of the cluster; NULL: added */
	ProtobufCMessage *after;          /* ours; NULL: removed, or armed */
	bool only_records;                /* ARM: it is a first serial */
	bool serial_is_new;               /* ARM: as in BootOnce */
	uint64_t revision;                /* ARM: as in BootOnce */
	const char *file;                 /* ARM, DISARM: as in BootOnce and BootCancel */
	const Pxe__Once *armed;           /* DISARM: of the cluster */
	char *too_late;                   /* DISARM: why the disk may not be safe; ours, or NULL */
	Pxe__Erases erases;               /* ARM: as in PlanStep */
	char *disk;                       /* ARM: describes PlanStep.disk; ours, or NULL */
	ipaddr chosen_ip;                 /* for `auto`, by a preview or the commit; or 0 */
};

/* A host that the plan has no step for, but that loses a card of its inventory (site_cards.h). The
 * cluster makes this change by itself, as a part of the step `taker`. */
struct site_yield {
	struct site_step step;
	size_t taker; /* an index of the plan's steps */
};

struct site_plan {
	struct site_step *steps; /* in order; SITE_MAKE_WAY is not shown */
	size_t count;
	size_t way_count;          /* the first steps, which make way */
	struct site_yield *yields; /* in the order of their takers; they count as changed */
	size_t yield_count;
	size_t added, changed, removed, armed;
	size_t recorded; /* of `armed`: those that only record a serial */
	size_t erasing;  /* of `armed`: those whose boot erases a disk */
	size_t unused;   /* other serials that arm nothing, although their host has not run them */
	size_t offered;  /* recorded serials that --arm-after-restore would arm */
	struct strbuf offered_hosts; /* their hosts, separated by commas */
	struct strbuf notes;         /* lines about serials that arm nothing */
	struct model *
		state; /* the cluster (site_state.h); in the end, as the plan leaves it; may be empty without steps */
	bool together; /* one change of the cluster: all of it is made, or nothing */
	/* A file without objects, because of which the removals must not be applied; NULL: none. */
	const char *empty_file;
};

/* The client owns the lists. Returns CTL_OK, or an exit code after printing the error. */
int site_plan_fetch(struct ctl *ctl, const struct site *site, struct site_have *ret_have);

/* NULL: the cluster has no such object. */
static inline const ProtobufCMessage *site_plan_find(
	const struct site_have *have, Pxe__ObjectKind kind, const char *name)
{
	return kind_find(have->list[kind], kind, name);
}

/* Did nobody change an object or the settings between the two? Images do not count. */
bool site_plan_is_same(const struct site_have *before, const struct site_have *now);
/* The host that a step adds or changes; NULL for other steps. */
static inline Pxe__Host *site_step_host(const struct site_step *step)
{
	return step->kind == KIND(HOST) && (step->step == SITE_ADD || step->step == SITE_CHANGE)
		       ? (Pxe__Host *)(void *)step->after
		       : NULL;
}
/* For site_check(): what stays besides the file. It borrows from `have`; free its memory by
 * site_plan_rest_fini(). */
void site_plan_rest(const struct site *site, const struct site_have *have, bool prune,
	struct site_rest *ret_rest);
void site_plan_rest_fini(struct site_rest *rest);

enum site_plan_flags { SITE_PRUNES = 1, SITE_ARMS_AFTER_RESTORE = 2, SITE_ALLOWS_EMPTY = 4 };
/* Errors that only the cluster shows are told as site_error(). */
void site_plan_make(struct site *site, const struct site_have *have, unsigned flags,
	struct site_plan *ret_plan);
void site_plan_fini(struct site_plan *plan);
/* "~ host n07  ip: a -> b", "+ host n19  ...", "- host n3". */
void site_plan_show(const struct site_plan *plan, bool removals_only, FILE *out);
/* The command of a step; what it points to lives as long as the plan. */
struct site_command {
	Pxe__Command command;
	Pxe__Put put;
	Pxe__Delete remove;
	Pxe__BootOnce once;
	Pxe__BootCancel cancel;
};
void site_plan_command(const struct site_step *step, struct site_command *ret_command);
/* Does the node choose the address of this step's host? */
bool site_step_chooses_ip(const struct site_step *step);
/* Visits the fields that a SITE_ADD or SITE_CHANGE sets, apart from the automatic address. */
void site_step_diff(const struct site_step *step,
	void (*visit)(void *ctx, const char *key, const char *before, const char *after),
	void *ctx);

#endif
