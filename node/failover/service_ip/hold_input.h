/* node/failover/service_ip/hold_input.h: what the cluster's state and the other members' word mean for this
 * node, in the form that hold.h takes.
 *
 * Pure: a function of the model and of replica_get_view().
 */
#ifndef NODE_FAILOVER_SERVICE_IP_HOLD_INPUT_H
#define NODE_FAILOVER_SERVICE_IP_HOLD_INPUT_H

#include "node/failover/service_ip/hold.h"
#include "store/model/model.h"
#include "store/replica/replica.h"

/* Fills all but now_ms, which the caller takes before it asks for the view: what stands still
 * between the two then makes the view older, never younger. may_hold follows from the node's
 * fitness on the interface; the caller adds what it knows of the machine. */
void hold_input_of(const struct model *model, const struct replica_view *view,
	const char *additional, struct hold_input *ret_input);

/* What this node may tell the others that it holds (PeerStatus.held_slots): `slots`, of
 * hold_slots(), if the last look was at the newest placements (looked_serial); else it swears to no
 * slot in use. An earlier life of this process may have left an address that only a look finds. */
uint32_t hold_input_told(const struct model *model, uint64_t looked_serial, uint32_t slots);

#endif
