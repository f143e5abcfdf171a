/* node/manage/admin/requests/admin_rollout.h: rollouts in the admin server. Loop thread. */
#ifndef NODE_MANAGE_ADMIN_REQUESTS_ADMIN_ROLLOUT_H
#define NODE_MANAGE_ADMIN_REQUESTS_ADMIN_ROLLOUT_H

#include "node/boot/check/boot_review.h"
#include "node/manage/admin/server/admin_impl.h"
#include "proto/diag/diag.h"

/* ---- admin_rollout.c */
void admin_rollout_open(struct admin *admin);
void admin_rollout_close(struct admin *admin);
/* Sends the power commands that are due, and on the leader posts the events of rollouts. */
void admin_rollout_tick(struct admin *admin);
admin_handler admin_rollout_give;
/* For a retry that brings no plan: proposes it with the disks that its hosts would lose now. */
void admin_rollout_propose_retry(struct admin_pending *pending, const Pxe__Command *command,
	const ProtobufCBinaryData *request_id);
/* ROLLOUT_ACTION_KEEP comes every few seconds, so it is neither audited nor an event. */
void admin_rollout_keep(const struct admin_client *client, const Pxe__Command *command);

/* ---- admin_rollout_start.c */
Pxe__AdminStatus admin_plan_status(Pxe__RolloutProblem problem);

/* ---- admin_rollout_plan.c: the check of every host, which takes many turns of the loop */
struct admin_plan {
	Pxe__RolloutStart *start;
	Pxe__RolloutPlan *plan;
	struct boot_review review;
	uint32_t started, batch_end,
		batch; /* hosts that were checked, and where that is in the batches */
	Pxe__RolloutCheck *first_problem; /* in `plan` */
	size_t taken, repeated;           /* hosts that concern other rollouts */
	uint64_t taken_from, repeated_of;
	size_t small;             /* hosts that have less memory than the profile needs */
	size_t without_loader;    /* hosts that the cluster has no boot loader for */
	size_t remarks_omitted;   /* warnings about single hosts, apart from their memory */
	uint64_t remark_kinds[2]; /* WARNING_BIT() of all such advice, and of all such harms */
	Pxe__RolloutAdd *planned; /* only its planned_disks, one for each host that was checked */
};

/* Copies the request, whose options model_rollout_admits() has accepted. */
void admin_plan_init(
	struct admin_plan *plan, const struct admin *admin, const Pxe__RolloutStart *start);
void admin_plan_fini(struct admin_plan *plan);
/* Works for a few milliseconds. True if the plan is complete. */
bool admin_plan_advance(struct admin_plan *plan, const struct admin *admin);

#endif
