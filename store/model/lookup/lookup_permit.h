/* store/model/lookup/lookup_permit.h: whether an installer may erase a disk [P10]. Pure, but uses the heap. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_PERMIT_H
#define STORE_MODEL_LOOKUP_LOOKUP_PERMIT_H

#include "store/model/lookup/lookup_bar.h"
#include "store/model/once/once.h"

/* The answer to the request in this state. The caller frees ret_outcome->next, or stores it. */
void model_permit_judge(const struct model *model, const Pxe__BootPermit *permit, uint64_t now_ms,
	struct once_outcome *ret_outcome);

/* Does the request name the try that is under way? `once` must exist. */
bool model_permit_is_of_try(
	const struct model *model, const Pxe__Once *once, const Pxe__BootPermit *permit);

/* Does the request come from the one-time boot of its host, and does a lock refuse it? */
bool model_permit_meets_lock(
	const struct model *model, const Pxe__BootPermit *permit, char ret_reason[MODEL_BAR_BYTES]);

enum permit_refusal { PERMIT_REFUSAL_NONE, PERMIT_REFUSAL_LOCK, PERMIT_REFUSAL_BAR };

/* Would a permit be refused to any card of the host because of what the machine is? `once` is the
 * host's open boot, or NULL to ask about one that is armed now. ret_reason gets the cause and the
 * remedy. The caller decides whether the profile erases. */
enum permit_refusal model_permit_forecast(const struct model *model, const Pxe__Host *host,
	const Pxe__Once *once, char ret_reason[MODEL_BAR_BYTES]);

#endif
