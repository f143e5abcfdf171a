/* node/lease/advert/advert_routers.h: which routers advertise on the segment. Pure.
 *
 * A router may advertise only every 30 minutes, so silence proves nothing; but it answers
 * solicitations. The node therefore solicits in rounds of three: at the start, every 30 s while it
 * knows no router, and when a router has been silent for 30 s. A router that stays silent through a
 * round is gone.
 */
#ifndef NODE_LEASE_ADVERT_ADVERT_ROUTERS_H
#define NODE_LEASE_ADVERT_ADVERT_ROUTERS_H

#include "node/lease/advert/advert_link.h"

#define ADVERT_ROUTERS_MAX 4
#define ADVERT_ROUND_TRIES 3

/* All zero is the state at the start. */
struct advert_routers {
	struct advert_router {
		ipaddr ip;
		uint64_t heard_ms;
		uint32_t traits; /* Pxe__RouterTrait */
	} list[ADVERT_ROUTERS_MAX];
	size_t count;
	bool has_searched;    /* a round has ended, or a router was heard */
	uint64_t lifetime_ms; /* until then, hosts may still use a router that was heard */
	uint64_t due_ms;      /* the next step of a round */
	unsigned tries;
};

void advert_routers_hear(struct advert_routers *routers, const struct advert_link *link,
	const struct nd_message *advertisement, uint64_t now_ms);
/* Call it about once a second. True: send a solicitation. */
bool advert_routers_step(struct advert_routers *routers, uint64_t now_ms);

#endif
