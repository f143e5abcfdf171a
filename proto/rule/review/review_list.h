/* proto/rule/review/review_list.h: collects the warnings of a change as values. Pure, but uses the heap. */
#ifndef PROTO_RULE_REVIEW_REVIEW_LIST_H
#define PROTO_RULE_REVIEW_REVIEW_LIST_H

#include "proto/codec/report.h"
#include "proto/msg/admin.pb-c.h"
#include "proto/rule/warning/warning.h"

/* Beyond REVIEW_LIST_MAX warnings, a list takes only the first REVIEW_KIND_MIN harms and other warnings
 * of each kind, and counts the rest. A flood of notes therefore cannot hide a harm. */
#define REVIEW_LIST_MAX 2048
#define REVIEW_KIND_MIN 20

/* The object that a warning is about. */
struct review_subject {
	Pxe__ObjectKind kind;
	const char *name;
	size_t index; /* of its command */
};

/* All zero is an empty list. */
struct review_list {
	uint64_t ignored; /* as in struct warning_check */
	struct review_subject subject;
	Pxe__Diagnostic **warnings;
	size_t count, omitted, count_of[WARNING_KINDS][2];
};

/* Returns a check that adds warnings about this subject. It is valid until the next call. */
struct warning_check review_list_about(struct review_list *list, struct review_subject subject);
/* Empties the list. The caller frees the result with pxe__review__free_unpacked(). */
Pxe__Review *review_list_take(struct review_list *list);

/* Returns WARNING_KINDS for a kind of a later version. */
enum warning_kind review_kind_of(const Pxe__Diagnostic *warning);
/* Returns true if a warning of this kind puts the disks of a whole scope at risk, so that no limit may hide it. */
bool review_is_wide_risk(enum warning_kind kind, const char *noun);

/* How a warning appears in the report of a command or task. Pure. */

/* Scripts rely on these three forms of a warning in the report. */
enum review_style {
	REVIEW_RULE,   /* "text" is the fact alone. With -q, it is only recorded */
	REVIEW_RISK,   /* "text" is the whole message */
	REVIEW_EFFECT, /* likewise, but "kind" is "other", and "node_kind" has the kind */
};

enum review_style review_style_of(const Pxe__Diagnostic *warning);

/* A warning as the report has it, without the passwords of URLs. */
struct review_remark {
	struct report_remark remark; /* borrows from the warning, and from the texts below */
	char *text, *fact, *remedy;
};

struct review_remark review_remark_of(const Pxe__Diagnostic *warning, enum review_style style);
void review_remark_fini(struct review_remark *remark);

#endif
