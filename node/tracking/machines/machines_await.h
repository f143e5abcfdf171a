/* node/tracking/machines/machines_await.h: requests that wait until this node knows the machine that sent
 * them, because another node has received its DHCP request (content_claim.awaits_machine). The
 * result is a sighting, which the threads read. Loop thread. */
#ifndef NODE_TRACKING_MACHINES_MACHINES_AWAIT_H
#define NODE_TRACKING_MACHINES_MACHINES_AWAIT_H

#include "node/tracking/machines/machines.h"

/* Returns false, and notes that, if no node can have received a DHCP request for the address. */
bool machines_await_begin(const struct machines_config *config, const struct content_claim *claim);
/* Returns true if the request need not wait any longer. `is_late`: it has waited long enough for a
 * record to be replicated. Without a quorum that proves nothing, so no sighting is noted. */
bool machines_await_is_over(
	const struct machines_config *config, const struct content_claim *claim, bool is_late);

#endif
