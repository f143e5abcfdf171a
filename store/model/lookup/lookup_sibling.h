/* store/model/lookup/lookup_sibling.h: the other leases of a machine, which show where it is now. Pure. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_SIBLING_H
#define STORE_MODEL_LOOKUP_LOOKUP_SIBLING_H

#include "store/model/model.h"

#define MODEL_SIBLINGS_MAX 32

struct model_sibling {
	ipaddr ip;
	uint64_t since_ms, started_ms;
	bool is_same_client; /* otherwise it is of another card of the same host */
};

/* Stores the other leases of the machine that has or had the address, also ended ones, and returns their
 * number. The result is incomplete for a MAC address that many clients share. */
size_t model_siblings_of_lease(const struct model *model, ipaddr ip,
	struct model_sibling ret_siblings[MODEL_SIBLINGS_MAX]);

#endif
