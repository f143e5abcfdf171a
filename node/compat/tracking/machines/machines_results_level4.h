/* node/compat/tracking/machines/machines_results_level4.h: results and permits of one-time boots while the
 * cluster is below feature level 5, where the log matches a report by its time. Loop thread. */
#ifndef NODE_COMPAT_TRACKING_MACHINES_MACHINES_RESULTS_LEVEL4_H
#define NODE_COMPAT_TRACKING_MACHINES_MACHINES_RESULTS_LEVEL4_H

#include "store/replica/replica.h"

/* BootEnd.latest_ms of a report that arrives now. */
uint64_t machines_results_level4_latest_ms(const struct replica *replica);
/* Returns true, and updates `end`, which is on the heap, if the host that was armed at `armed_ms` was
 * renamed while its report waited. From level 4 on, the log finds the host by the MAC address. */
bool machines_results_level4_follow_rename(
	const struct model *model, Pxe__BootEnd *end, uint64_t armed_ms);
/* The verdict on a permit, which the levels below 4 cannot record. Call it after a command without effect
 * on boots has shown that this node's state is as new as the request. */
struct model_result machines_results_level4_permit(
	const struct replica *replica, const Pxe__BootPermit *permit);

#endif
