/* node/boot/check/boot_review.h: warns, when hosts are armed for an installation, of settings that would
 * prove wrong only after the erasure. Pure, but uses the heap.
 *
 * One review covers all hosts of a request. It reads the profiles once, and reports a mistake that the
 * hosts share only once. It keeps no pointer into the model. */
#ifndef NODE_BOOT_BOOT_REVIEW_H
#define NODE_BOOT_BOOT_REVIEW_H

#include "node/boot/boot.h"
#include "proto/base/text_set.h"

struct boot_vars;
struct warning_check;

/* All zero is a new review. */
struct boot_review {
	struct text_set used;     /* the variables of all profiles; empty: not read yet */
	struct text_set reported; /* the subjects of the warnings so far */
};

void boot_review_host(struct boot_review *review, const struct model *model,
	const struct boot_vars *vars, const struct warning_check *check);
void boot_review_fini(struct boot_review *review);

#endif
