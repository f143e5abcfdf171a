/* store/model/lease/lease_preview.h: what an Offer would do, computed by the code that applies it. Pure;
 * the model does not change. */
#ifndef STORE_MODEL_LEASE_LEASE_PREVIEW_H
#define STORE_MODEL_LEASE_LEASE_PREVIEW_H

#include "store/model/model.h"

/* The result of an Offer that names no address. Of its lease, only `ip` is set. */
void model_preview_offer(const struct model *model, const Pxe__Subnet *link,
	const Pxe__ClientInfo *who, uint64_t now_ms, struct model_result *ret_result);

struct model_blocked {
	ipaddr ip;        /* 0: the client has no reservation on the link, or it can get one now */
	uint64_t left_ms; /* of another client's lease, or of a quarantine; 0: it has neither */
};

/* Returns the reserved address that an Offer would have to skip. */
struct model_blocked model_blocked_reservation(
	const struct model *model, struct model_client client, uint64_t now_ms);

#endif
