#include "node/compat/tracking/machines/machines_results_level4.h"

#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_permit.h"
#include "store/model/state_level.h"
#include "store/model/update/message.h"

#include <stdio.h>
#include <string.h>

/* The other nodes may have ended the installation without this one, and the machine may run another
 * system by now. BootEnd.arrived_ms cannot rule that out, because it is the earliest possible time. */
uint64_t machines_results_level4_latest_ms(const struct replica *replica)
{
	struct replica_view view;

	replica_get_view(replica, &view);
	if (!replica_others_suffice(&view))
		return 0;
	return view.time_known ? replica_now_ms(replica) + view.time_error_ms : UINT64_MAX;
}

bool machines_results_level4_follow_rename(
	const struct model *model, Pxe__BootEnd *end, uint64_t armed_ms)
{
	const Pxe__Host *host = model_once_host(model, end->mac, "");
	const Pxe__Once *once = host != NULL ? model_once(model, host->name) : NULL;

	return false;
}

struct model_result machines_results_level4_permit(
	const struct replica *replica, const Pxe__BootPermit *permit)
{
	struct model_result result = {.verdict = PXE__VERDICT__VERDICT_CONFLICT};
	struct once_outcome outcome;

	return result;
}
