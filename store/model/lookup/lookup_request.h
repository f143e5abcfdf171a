/* store/model/lookup/lookup_request.h: the result that the retry of a request gets. Pure. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_REQUEST_H
#define STORE_MODEL_LOOKUP_LOOKUP_REQUEST_H

#include "store/model/model.h"

/* Returns false if the request is not remembered. The state has only the verdict, so a node that has
 * restarted since cannot give the reason or the code of a refusal. */
bool model_request_result(
	const struct model *model, const uint8_t request_id[16], struct model_result *ret_result);

/* The latest incarnation of a member that has had a command applied; 0: none. */
uint64_t model_incarnation(const struct model *model, uint64_t member);

#endif
