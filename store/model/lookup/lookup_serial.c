#include "store/model/lookup/lookup_serial.h"

#include "store/model/state/internal.h"

#include <string.h>

static bool is_in_doubt(const struct model *model, const char *host)
{
	const Pxe__KnownHost *known =
		rule_is_name(host) ? internal_find(model, RECORD_KNOWN_HOST, host, strlen(host))
				   : NULL;

	return model->serials_lost_ms != 0 && (known == NULL || !known->has_serial);
}

enum model_arming model_arming_of(const struct model *model, const Pxe__BootOnce *once)
{
	const Pxe__Once *old = model_once(model, once->host);

	if (once->serial == 0)
		return MODEL_ARMING_ARMS;
	if (old != NULL && once->serial <= old->serial)
		return once->serial == old->serial && once_has_only_serial(old) &&
				       once->serial_is_new
			       ? MODEL_ARMING_ARMS
			       : MODEL_ARMING_NOTHING;
	return !once->serial_is_new && is_in_doubt(model, once->host) ? MODEL_ARMING_RECORDS
								      : MODEL_ARMING_ARMS;
}

uint64_t model_serials_lost_ms(const struct model *model)
{
	return model->serials_lost_ms;
}

const Pxe__KnownHost *model_known_host_at(const struct model *model, size_t index)
{
	return internal_at(model, RECORD_KNOWN_HOST, index);
}
