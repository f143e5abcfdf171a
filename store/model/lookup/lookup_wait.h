/* store/model/lookup/lookup_wait.h: addresses that wait for other members, and leases that an
 * isolated member cannot extend for ever. Pure. Only reports use these lookups. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_WAIT_H
#define STORE_MODEL_LOOKUP_LOOKUP_WAIT_H

#include "store/model/model.h"

/* Why a host cannot get one of its reserved addresses yet. All zero: no member delays it. */
struct model_wait {
	bool for_all;    /* every server must first apply the change of the reservation [R5] */
	uint64_t owner;  /* this member must first return the address from its fallback pool [R1] */
	uint64_t absent; /* this member may extend another machine's lease of it [R11] */
	uint64_t until_ms; /* a removed or lost member may have leased it until then [R7] */
};

struct model_wait model_wait_of(const struct model *model, const Pxe__Host *host, ipaddr ip);
/* Visits each address that may have such a wait, with the host that reserves it. The host is NULL
 * for a former reservation that lies in a pool. It reads all holds, blocks and blocked reservations, but not all hosts. */
void model_each_waiting(const struct model *model,
	void (*visit)(void *ctx, const Pxe__Host *host, ipaddr ip), void *ctx);

/* The earliest and the latest promise of the running leases from pools that a member can extend only so
 * far [R3]; 0: there are none. */
struct model_promises {
	uint64_t first_ms, last_ms;
};

/* It reads all leases. */
struct model_promises model_pool_promises(const struct model *model, uint64_t member);

#endif
