/* store/plan/plan_state.h: a model that a client makes from the lists of a node, or from nothing. Pure, but
 * uses the heap.
 *
 * It lets pxectl plan without a cluster, with a viewer's key, and without a quorum.
 * It lacks the machines that were seen, secrets, rollouts, fallback pools and images. Only a node can
 * therefore decide what depends on those.
 */
#ifndef STORE_PLAN_PLAN_STATE_H
#define STORE_PLAN_PLAN_STATE_H

#include "proto/msg/admin.pb-c.h"
#include "store/model/model.h"

/* `settings` may be NULL. Free the result with model_free(). */
struct model *plan_state_new(const Pxe__Settings *settings, uint32_t level);
/* Copies the objects of a kind as they are, without the checks of a change. KIND(ONCE) includes what
 * ListQuery.serials returns, and must follow the hosts. `list` may be NULL. */
void plan_state_add(struct model *model, const Pxe__ObjectList *list, Pxe__ObjectKind kind);

/* What the model knows of a machine under another host name. It borrows from the model and the host. */
struct plan_former {
	size_t cursor;          /* 0 at first */
	ProtobufCBinaryData id; /* by which the machine is recognized */
	const Pxe__Host *host;  /* that has the machine now; NULL: its host was removed */
	const Pxe__Once *once;  /* may be NULL */
};
/* Finds the next such machine of a host that is about to be written. Returns false after the last one. */
bool plan_state_next_former(
	const struct model *model, const Pxe__Host *host, struct plan_former *former);

#endif
