/* ctl/client/review_print.h: prints and records the warnings of a change's review.
 *
 * A command shows each warning once, even if it plans again, or if the reply to its commit repeats the
 * warning. The report gets one for each object. On the terminal, objects with the same text share it.
 */
#ifndef CTL_CLIENT_REVIEW_PRINT_H
#define CTL_CLIENT_REVIEW_PRINT_H

#include "ctl/cli/ctl.h"
#include "proto/base/text_set.h"
#include "proto/rule/review/review_style.h"
#include "proto/yaml/yaml_tree.h"

struct review_item {
	const Pxe__Diagnostic *warning;
	enum review_style style;
	const struct yaml_node *place; /* in a site file; may be NULL */
};

/* What an open client remembers. All zero is nothing. */
struct review_memory {
	struct text_set shown;     /* texts of reviews, alone and with their objects */
	struct text_set committed; /* texts of the replies to commits */
	Pxe__Review *pending;      /* of the change that is being made; may be NULL */
	bool is_plural;            /* that change has several objects */
};

struct review_memory *review_memory_of(const struct ctl *ctl);
void review_memory_fini(struct review_memory *memory);

/* Prints those that are new. Returns the question that a terminal must answer because of them, or NULL. */
const char *review_print(const struct ctl *ctl, const struct review_item *items, size_t count);
/* Says how many warnings the review has left out, if it has. */
void review_print_omitted(const struct ctl *ctl, const Pxe__Review *review);

#endif
