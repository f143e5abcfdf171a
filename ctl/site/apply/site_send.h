/* ctl/site/apply/site_send.h: sends the commits of a plan (site_commit.h), for a trial or to apply them.
 *
 * The functions give an exit code and print no error. `revision` is the one that the plan is based
 * on: if the configuration has another one by then, the result is CTL_CONFLICT without a refused
 * change, and nothing is applied.
 */
#ifndef CTL_SITE_SITE_SEND_H
#define CTL_SITE_SITE_SEND_H

#include "ctl/site/plan/site_plan.h"

struct site_outcome {
	size_t made;       /* the first so many changes of the plan were applied */
	size_t unknown;    /* so many after those may have been applied; the rest was not */
	uint64_t revision; /* after the changes that were applied; 0: there are none */
	const struct site_step *refused; /* NULL: the failure is not due to one change */
	bool is_judged;  /* of a trial: the cluster has refused the changes, not the trial itself */
	char text[1024]; /* why, if the result is not CTL_OK */
	uint8_t refusal[2048]; /* the same as a packed Refusal, if a node has sent one */
	size_t refusal_bytes;
};

/* All zero is a plan that was not tried yet. */
struct site_trial {
	bool is_preview; /* set by the caller, as in TrialQuery */
	bool is_done;
	int result;
	struct site_outcome outcome;
	Pxe__Review *review; /* NULL: the node has sent none */
	/* What the node's planner says of the plan's first steps.  */
	Pxe__PlanStep **steps;
	size_t step_count;
	bool is_cut; /* as in Plan */
};

void site_trial_fini(struct site_trial *trial);

/* Requests the warnings of a plan. If the node gives its verdict too, the trial is done. */
void site_send_review(
	struct ctl *ctl, const struct site_plan *plan, uint64_t revision, struct site_trial *trial);
/* Unless the trial is done, a node applies the plan to a copy of its state. */
void site_send_trial(
	struct ctl *ctl, const struct site_plan *plan, uint64_t revision, struct site_trial *trial);

/* Calls on_commit() after each commit, with *ret_outcome up to date. Stops between two commits if
 * ctl_is_ending(). Sets site_step.too_late. */
int site_send(struct ctl *ctl, const struct site_plan *plan, uint64_t revision,
	void (*on_commit)(void *ctx), void *ctx, struct site_outcome *ret_outcome);

#endif
