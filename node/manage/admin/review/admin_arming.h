/* node/manage/admin/review/admin_arming.h: the warnings about a one-time boot that is about to be armed.
 * Pure, except through `lists`. */
#ifndef NODE_MANAGE_ADMIN_REVIEW_ADMIN_ARMING_H
#define NODE_MANAGE_ADMIN_REVIEW_ADMIN_ARMING_H

#include "node/boot/check/boot_review.h"
#include "proto/rule/warning/warning.h"
#include "store/plan/plan_arm.h"

/* Gives the planner the files of this node's images. The result borrows `lists`. */
struct plan_files admin_arming_files(const struct boot_lists *lists);
void admin_arming_check(const struct model *model, struct boot_lists lists,
	const Pxe__BootOnce *once, struct boot_review *review, const struct warning_check *check);
/* The part of it that also applies to the hosts of a rollout. */
void admin_arming_check_host(const struct model *model, struct boot_lists lists,
	const Pxe__BootOnce *once, const Pxe__RolloutOptions *rollout, struct boot_review *review,
	const struct warning_check *check);

#endif
