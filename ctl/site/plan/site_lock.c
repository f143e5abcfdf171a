#include "ctl/site/plan/site_lock.h"

#include "proto/rule/field/field.h"
#include "proto/rule/profile/erases.h"
#include "proto/value/edit_message.h"
#include "store/plan/plan_state.h"

#include <string.h>

static bool is_locked(const ProtobufCMessage *object)
{
	const protobuf_c_boolean *locked = object != NULL ? field_at(object, "locked", NULL) : NULL;

	return locked != NULL && *locked;
}

/* The cluster adds the checksum to an old profile of `add-os`, so the exported file may lack it. */
static void keep_checksum(const Pxe__Profile *before, Pxe__Profile *after)
{
	char checksum[ERASING_CHECKSUM_BYTES];

	erasing_permit_checksum(after, checksum);
	if (strcmp(before->permit, checksum) == 0)
		edit_set_text(&after->permit, checksum);
}

void site_lock_keep(const struct site_object *object, const struct model *state,
	const ProtobufCMessage *before, ProtobufCMessage *after)
{
	protobuf_c_boolean *locked = field_at(after, "locked", NULL);
	struct plan_former former = {0};

	if (object->kind == KIND(PROFILE) && before != NULL &&
		yaml_tree_get(object->node, "erases") == NULL)
		((Pxe__Profile *)(void *)after)->erases =
			erases_carried_over((const void *)before, (const void *)after);
	if (object->kind == KIND(PROFILE) && before != NULL &&
		yaml_tree_get(object->node, "permit") == NULL)
		keep_checksum((const void *)before, (void *)after);
	if (locked == NULL || yaml_tree_get(object->node, "locked") != NULL)
		return;
	*locked = is_locked(before);
	while (object->kind == KIND(HOST) &&
		plan_state_next_former(state, (const void *)after, &former))
		*locked = *locked || (former.host != NULL && former.host->locked);
}

bool site_lock_is_ended(const struct site_step *step)
{
	return step->step == SITE_CHANGE && is_locked(step->before) && !is_locked(step->after);
}
