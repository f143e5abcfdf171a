/* ctl/client/review_print.h: prints and records the warnings of a change's review, and gets the
 * operator's consent to its harms.
 *
 * A command shows each warning once, even if it plans again, or if the reply to its commit repeats the
 * warning. The report gets one for each object. On the terminal, objects with the same text share it.
 */
#ifndef CTL_CLIENT_REVIEW_PRINT_H
#define CTL_CLIENT_REVIEW_PRINT_H

#include "ctl/cli/ctl.h"
#include "proto/base/text_set.h"
#include "proto/rule/review/review_list.h"
#include "proto/yaml/yaml_tree.h"

struct review_item {
	const Pxe__Diagnostic *warning;
	enum review_style style;
	const struct yaml_node *place; /* in a site file; may be NULL */
	bool is_placed;                /* the site's own report has it, which only --quiet hides */
};

/* What an open client remembers. All zero is nothing. */
struct review_memory {
	struct text_set shown;     /* texts of reviews, alone and with their objects */
	struct text_set committed; /* texts of the replies to commits */
	struct text_set accepted;  /* texts of harms; with `accepts_codes`, also their codes */
	bool accepts_codes;        /* consent to a harm of one host holds for the other hosts */
	bool is_accepted;     /* a node has tried the pending change, and its harms are accepted */
	Pxe__Review *pending; /* of the change that is being made; may be NULL */
	bool is_plural;       /* that change has several objects */
};

struct review_memory *review_memory_of(const struct ctl *ctl);
void review_memory_fini(struct review_memory *memory);

/* Prints those that are new. */
void review_print(const struct ctl *ctl, const struct review_item *items, size_t count);
/* Prints the harms among them. If the operator has not accepted all of those yet, it asks as ctl_confirm()
 * does. Returns CTL_OK, or an exit code after printing the reason. */
int review_confirm(const struct ctl *ctl, const struct review_item *items, size_t count);
/* The same two for the warnings in a node's reply. */
void review_print_reply(const struct ctl *ctl, Pxe__Diagnostic *const *warnings, size_t count);
int review_confirm_reply(const struct ctl *ctl, Pxe__Diagnostic *const *warnings, size_t count);
/* `lines` are the warnings of the change that `reply` answers. They are printed even with --quiet. */
void review_print_committed(const struct ctl *ctl, const Pxe__AdminReply *reply, const char *lines);
/* Says how many warnings the review has left out, if it has. */
void review_print_omitted(const struct ctl *ctl, const Pxe__Review *review);

#endif
