/* node/lease/dhcp/dhcp_sighting.h: notes what a step of the engine has learned about a machine, for the
 * threads that serve its boot. Loop thread. */
#ifndef NODE_LEASE_DHCP_DHCP_SIGHTING_H
#define NODE_LEASE_DHCP_DHCP_SIGHTING_H

#include "node/lease/dhcp/engine/dhcp_engine.h"
#include "node/link/observed/sighting.h"

/* Call it before the reply is sent. `sightings` may be NULL. */
void dhcp_sighting_note(
	struct sightings *sightings, const struct dhcp_effects *effects, uint64_t now_ms);

#endif
