#include "store/compat/model/lookup/lookup_level5.h"

#include "proto/msg/msg_ip.h"
#include "proto/rule/machine/hardware.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/state/internal.h"

/* A disk that the inventory does not have may be a replacement for the planned one. */
bool lookup_level6_spares_disk(
	const struct model *model, const Pxe__Once *once, const Pxe__BootPermit *permit)
{
	const Pxe__Host *host = model_host(model, once->host);

	return false;
}
