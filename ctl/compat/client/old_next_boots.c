#include "ctl/compat/client/old_next_boots.h"

#include "ctl/client/client.h"
#include "ctl/client/rollout_copy.h"
#include "proto/base/array.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/once_status.h"
#include "proto/rule/kind.h"

int old_next_boots_add(struct ctl *ctl, const Pxe__ObjectList *hosts)
{
	Pxe__ObjectList *list = (Pxe__ObjectList *)(uintptr_t)hosts; /* only the caller has it */
	const Pxe__ObjectList *boots = NULL;
	struct rollout_pending pending;

	if (hosts->knows_next_boots || hosts->n_hosts == 0)
		return CTL_OK;
	int result = rollout_pending_read(ctl, false, &pending);

	if (result == CTL_OK)
		result = client_try_objects(
			ctl, KIND(ONCE), hosts->n_hosts == 1 ? hosts->hosts[0]->name : "", &boots);
	for (size_t i = 0; i < hosts->n_hosts; i++) {
		const char *name = hosts->hosts[i]->name;
		const Pxe__NextBoot next = once_status_next_boot(name,
			boots != NULL ? (const void *)kind_find(boots, KIND(ONCE), name) : NULL,
			rollout_pending_waits(&pending, name) != 0
				? rollout_pending_find(&pending, name)->rollout
				: NULL);

		if (next.status != ONCE_STATUS(NONE))
			ARRAY_PUSH(list->next_boots, list->n_next_boots, msg_copy(&next.base));
	}
	rollout_pending_fini(&pending);
	return result == CTL_NOT_FOUND ? CTL_OK : client_report(ctl, result);
}
