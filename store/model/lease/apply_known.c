/* store/model/lease/apply_known.c: the end of the time, after a recovery, in which leases may run that
 * the state does not know. Pure.
 *
 * It ends by itself. Earlier by the word of an operator, who knows that the machines are off: what
 * waited for that time alone waits no more, and what members that are gone leased is over too [R7].
 */
#include "store/model/update/mutate.h"

Pxe__Verdict apply_known(struct apply *a, const Pxe__LeasesKnown *known)
{
	struct model *model = a->model;
	if (a->now_ms >= model->unknown_until_ms)
		return internal_refuse(
			a, CONFLICT, "there is nothing to wait for: all leases are known");
	if (known->until_ms != model->unknown_until_ms)
		return internal_refuse(a, CONFLICT,
			"the cluster has been recovered again in the meantime: see pxectl status");
	apply_settle_known(a);
	apply_reserve_known(a);
	model->unknown_until_ms = a->now_ms;
	model->restored_ms = 0;
	model->settle_after_ms = internal_min(model->settle_after_ms, a->now_ms);
	mutate_next_revision(a);
	return OK;
}
