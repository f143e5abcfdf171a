/* store/model/lookup/lookup_agreement.h: the agreement (store/model/state/agreement.h) together with the
 * members. Pure. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_AGREEMENT_H
#define STORE_MODEL_LOOKUP_LOOKUP_AGREEMENT_H

#include "store/model/state/agreement.h"

/* Returns what the command would make of the model's agreement. */
struct agreement model_agreement_after(
	const struct model *model, const Pxe__Agree *agree, uint64_t now_ms);
/* The other voter, if the member is one of two and extends leases by R11; otherwise 0. */
uint64_t model_partner(const struct model *model, uint64_t id);

#endif
