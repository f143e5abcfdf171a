/* store/plan/plan_arm.h: the plan of one arming: whether it is refused, whether it erases, and which disk.
 * Pure, except through its callbacks, but uses the heap. It changes nothing.
 *
 * A command, a site file, a rollout and a dry run all get their verdict here, whichever client sends them.
 */
#ifndef STORE_PLAN_PLAN_ARM_H
#define STORE_PLAN_PLAN_ARM_H

#include "proto/msg/rollout_names.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/target/boot_disk_choice.h"

/* What depends on the files in images, which the model does not have. Each callback may be NULL. */
struct plan_files {
	const void *ctx;
	bool (*erases)(const void *ctx, const struct model *model, const Pxe__Host *host,
		const Pxe__Profile *profile);
	/* With `only_values`, it does not require the profile's image. */
	bool (*can_boot)(const void *ctx, const struct model *model, const Pxe__BootOnce *once,
		bool only_values, struct diag *ret_cause);
	/* Would the installed system report its first boot? */
	bool (*can_report)(const void *ctx, const struct model *model, const Pxe__BootOnce *once,
		struct diag *ret_refusal);
};

struct plan_effect {
	Pxe__Erases
		erases; /* "no" for the built-in menu, whose items are checked when one is chosen */
	bool is_by_file;        /* only a file in an image shows that it erases */
	struct model_lock lock; /* its name is NULL if the host is not locked */
};

struct plan_effect plan_arm_effect(const struct model *model, struct plan_files files,
	const Pxe__Host *host, const char *profile);
/* Describes the effect on a locked host. The result borrows from both arguments. */
Pxe__HostLock plan_arm_lock(const Pxe__Host *host, struct plan_effect *effect);

struct plan_request {
	const Pxe__BootOnce *once;
	const Pxe__RolloutStart *rollout; /* NULL: the host is armed by `once` itself */
	uint32_t position;                /* in the rollout */
	bool is_in_set; /* as in a site file, whose images are pushed after its plan */
};

struct plan_arming {
	Pxe__RolloutProblem problem;
	struct diag refusal; /* is set if there is a problem */
	struct plan_effect effect;
	struct boot_disk disk; /* is predicted only for a dry run and for a rollout in batches */
};

/* The model's own refusals are included only for a rollout, which takes many commits. Other requests get
 * them from their trial or commit, because this node's state may be behind. */
void plan_arm(const struct model *model, struct plan_files files, struct plan_request request,
	struct plan_arming *ret_arming);
void plan_arm_read_refusal(const struct model_result *result, struct diag *ret_refusal);

#endif
