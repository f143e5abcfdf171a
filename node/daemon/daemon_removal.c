#include "node/daemon/daemon_removal.h"

#include "store/model/lookup/lookup_copies.h"

#include <assert.h>
#include <stddef.h>

#define TOLD_MS    1000 /* an election takes less */
#define REFUSED_MS 5000 /* a new member is not known to all at once */
#define DIAL_S     5    /* without the quorum, silent members are dialed anew this often */
#define DIAL_AT_S  3    /* and first after so long */

/* An orderly removal does not end while the node has the only copy of an image. A lost quorum then
 * has another cause, and the operator must not be advised to wipe the node. */
static bool may_have_left(const struct model *model, const Pxe__Member *self)
{
	const struct model_keepers all = model_all_keepers(model);

	return self->removing && (self->forced || model_sole_image(model, self->id, &all) == NULL);
}

/* A member sends only to the nodes that it knows. */
static bool is_known_to_all(const struct replica_view *view)
{
	for (unsigned i = 0; i < view->member_count; i++)
		if (!view->member[i].live)
			return false;
	return view->member_count > 1;
}

enum daemon_removal daemon_removal_look(const struct replica_view *view, const struct model *model,
	uint64_t dials_refused, uint64_t *refused_before)
{
	assert(view != NULL && model != NULL && refused_before != NULL);
	if (view->has_quorum) {
		*refused_before = dials_refused;
		return DAEMON_REMOVAL_NONE;
	}
	if (is_known_to_all(view))
		*refused_before = dials_refused; /* the member that refused had been rolled back */
	const Pxe__Member *self = model_member(model, view->self);
	bool is_refused = dials_refused > *refused_before;
	bool is_told = self != NULL ? may_have_left(model, self) : model_settings(model) != NULL;
	if (is_told ? view->no_quorum_ms >= TOLD_MS
		    : is_refused && view->no_quorum_ms >= REFUSED_MS)
		return DAEMON_REMOVAL_SURE;
	return is_refused ? DAEMON_REMOVAL_MAYBE : DAEMON_REMOVAL_NONE;
}

uint64_t daemon_removal_conditions(enum daemon_removal removal)
{
	return CONDITION_IF(removal == DAEMON_REMOVAL_MAYBE, KEY_REFUSED) |
	       CONDITION_IF(removal == DAEMON_REMOVAL_SURE, REMOVED);
}

bool daemon_removal_dials(const struct replica_view *view)
{
	return !view->has_quorum && view->no_quorum_ms / 1000 % DIAL_S == DIAL_AT_S;
}
