/* proto/rule/review/review_impl.h: what the files of a review share. */
#ifndef PROTO_RULE_REVIEW_REVIEW_IMPL_H
#define PROTO_RULE_REVIEW_REVIEW_IMPL_H

#include "proto/rule/review/review.h"
#include "proto/rule/warning/warning_impl.h"

struct review {
	const struct review_source *source;
	struct hash_table changes;         /* struct review_change, by name */
	const struct review_change **wide; /* those that are not of hosts */
	size_t wide_count;
	struct hash_table hosts_by_ip; /* the changed hosts, by each of their new addresses */
	struct text_set
		variables; /* that hosts set; with the view, also those of the other scopes */
	struct warning_check sink;   /* for the change that is being checked */
	const ProtobufCMessage *old; /* the object that this change replaces; may be NULL */
	const Pxe__Host *host;       /* that is being checked; NULL for another kind */
	struct warning *sought;      /* while `old` is checked for the same harm; otherwise NULL */

	/* The following are made when they are first needed. The lists have no hosts. */
	Pxe__ObjectList before, after;
	bool has_view;
	struct review_spellings *spellings;
};

/* review_view.c: the configuration before and after the changes. */
void review_view_init(struct review *review);
void review_view_fini(struct review *review);
/* Returns the changed host that reserves the address after the changes, or NULL. */
const Pxe__Host *review_changed_host_of_ip(const struct review *review, ipaddr ip);

#endif
