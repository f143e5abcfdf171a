/* store/model/lookup/lookup_load.h: what a host gets if it loads a profile now [P10]. Pure, but uses the heap. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_LOAD_H
#define STORE_MODEL_LOOKUP_LOOKUP_LOAD_H

#include "store/model/once/once.h"
#include "store/model/state/levels.h"

/* The facts of a profile for this host. `profile` is NULL for a built-in one. */
struct once_load model_once_load(const struct model *model, const Pxe__Host *host, const char *name,
	const Pxe__Profile *profile);
/* Only their member `erases`, which is cheaper. */
Pxe__Erases model_once_erases(const struct model *model, const Pxe__Host *host, const char *name,
	const Pxe__Profile *profile);

#endif
