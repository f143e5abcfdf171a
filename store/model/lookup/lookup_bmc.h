/* store/model/lookup/lookup_bmc.h: finds hosts by their BMC. Pure. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_BMC_H
#define STORE_MODEL_LOOKUP_LOOKUP_BMC_H

#include "store/model/model.h"

/* The first other host, by name, whose BMC controls the same system, however the two are written.
 * NULL: none. */
const Pxe__Host *model_bmc_twin(const struct model *model, const Pxe__Host *host);

/* For mutate.c, when a host is added (old is NULL), replaced or removed (now is NULL). */
void model_bmc_on_host(struct model *model, const Pxe__Host *old, const Pxe__Host *now);

#endif
