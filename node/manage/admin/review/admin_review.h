/* node/manage/admin/review/admin_review.h: gives all warnings of a change, whichever client sends it.
 * Loop thread only.
 *
 * A review remembers each object as it is, applies the changes to a model, and then compares. The rules
 * about the configuration are in proto/rule/review. This directory adds those that need the state of
 * machines and nodes: locks, one-time boots, rollouts, and the cluster's network.
 */
#ifndef NODE_MANAGE_ADMIN_REVIEW_ADMIN_REVIEW_H
#define NODE_MANAGE_ADMIN_REVIEW_ADMIN_REVIEW_H

#include "node/manage/admin/server/admin_impl.h"
#include "proto/rule/review/review.h"

/* What happens to the cards of other hosts, and to the addresses of removed objects. */
#define ADMIN_REVIEW_LOSS_KINDS                                                                    \
	(WARNING_BIT(WARNING_ADDRESS_STATIC) | WARNING_BIT(WARNING_CARD_TAKEN))

enum admin_review_scope {
	/* For the commit of a change whose other warnings the client has already: only
	 * ADMIN_REVIEW_LOSS_KINDS. */
	ADMIN_REVIEW_LOSSES,
	/* All but the effects that the reply to a commit reports: disarmed boots and outdated rollouts. */
	ADMIN_REVIEW_CHANGE,
	ADMIN_REVIEW_PREVIEW, /* those too */
};

/* ---- in one call. The changes are applied to this node's own model, and reverted (tentative.h).
 * Free the result with pxe__review__free_unpacked(). */

/* For 1 to MODEL_SET_MAX commands, as one set. *ret_result is what their commit would give. Changes that
 * would be refused get their warnings too, because this node's state may be behind. */
Pxe__Review *admin_review_try(const struct admin *admin, Pxe__Changes set,
	enum admin_review_scope scope, struct model_result *ret_result);
/* For any one command. *ret_result is a refusal only if the command is known to be refused. */
Pxe__Review *admin_review_command(struct admin *admin, Pxe__Command *command,
	enum admin_review_scope scope, struct model_result *ret_result);

/* ---- in steps, on a copy or a tentative model that nothing else changes meanwhile */

/* plan_make() at the present time, with the files of this node's images. It needs no review. */
Pxe__Plan *admin_review_plan(const struct admin *admin, struct model *model,
	const Pxe__Changes *changes, struct model_result *ret_result);

struct admin_review *admin_review_new(
	const struct admin *admin, struct model *model, enum admin_review_scope scope);
/* It does not read the model, so any thread may call it. NULL is allowed. */
void admin_review_free(struct admin_review *review);
/* As admin_review_plan(), on the review's model. Returns NULL, and does nothing, if the review has begun
 * to compare or is larger than any plan. */
Pxe__Plan *admin_review_apply(
	struct admin_review *review, const Pxe__Changes *changes, struct model_result *ret_result);
/* Compares objects until uv_hrtime() reaches `end_ns`. Returns the warnings after the last object, and
 * NULL until then. */
Pxe__Review *admin_review_continue(struct admin_review *review, uint64_t end_ns);

#endif
