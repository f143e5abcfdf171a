#include "store/model/lookup/lookup_serial.h"

#include "proto/rule/profile/erases.h"
#include "store/model/once/once.h"
#include "store/model/state/internal.h"

#include <string.h>

#define OFFERED_MS (UINT64_C(24) * 3600 * 1000)

bool model_serial_is_in_doubt(const struct model *model, const char *host)
{
	const Pxe__KnownHost *known =
		rule_is_name(host) ? internal_find(model, RECORD_KNOWN_HOST, host, strlen(host))
				   : NULL;

	return model->serials_lost_ms != 0 && (known == NULL || !known->has_serial);
}

const char *model_serial_source(const Pxe__BootOnce *once)
{
	return once->file[0] != '\0' ? once->file : MODEL_SOURCE_API;
}

bool model_serial_is_from(const Pxe__Once *once, const char *source)
{
	return once != NULL && (strcmp(once->serial_source, source) == 0 ||
				       strcmp(once->serial_source, MODEL_SOURCE_ANY) == 0);
}

bool model_serial_is_recorded(const Pxe__Once *once)
{
	return once != NULL &&
	       (once->serial_use == SERIAL_USE(RECORDED) || once_has_only_serial(once));
}

/* A boot that was kept when the serial was recorded has only the earlier time of its own arming. */
bool model_serial_is_offered(const Pxe__Once *once, uint64_t now_ms)
{
	return model_serial_is_recorded(once) &&
	       now_ms < internal_after(once_has_only_serial(once) ? once->ended_ms : once->armed_ms,
				OFFERED_MS);
}

/* A boot from an earlier feature level has no revision, and may be an operator's. It therefore
 * contradicts a file only if it may erase. */
bool model_serial_is_edited(
	const Pxe__Once *once, uint32_t serial, const char *profile, uint32_t within_s)
{
	if (!once_is_open(once) || once->serial_use != SERIAL_USE(ARMED) || once->serial != serial)
		return false;
	if (once->erases == ERASES(NO) && once->serial_revision == 0 &&
		strcmp(once->serial_source, MODEL_SOURCE_API) != 0)
		return false;
	return strcmp(once->profile, profile) != 0 || once->within_s != within_s;
}

bool model_serial_is_armed(const Pxe__Once *once, uint64_t now_ms)
{
	return (once_is_open(once) || once_may_erase_late(once, now_ms)) &&
	       once->serial_use == SERIAL_USE(ARMED);
}

enum model_arming model_arming_of(const struct model *model, const Pxe__BootOnce *once)
{
	const Pxe__Once *old = model_once(model, once->host);
	const bool is_offered = state_level_is(model, STATE_LEVEL_SERIAL_SOURCES)
					? model_serial_is_offered(old, model->stamp_ms)
					: model_serial_is_recorded(old);

	if (once->serial == 0)
		return MODEL_ARMING_ARMS;
	if (old != NULL && once->serial <= old->serial)
		return once->serial == old->serial && is_offered && once->serial_is_new
			       ? MODEL_ARMING_ARMS
			       : MODEL_ARMING_NOTHING;
	const bool is_raised = state_level_is(model, STATE_LEVEL_SERIAL_SOURCES)
				       ? model_serial_is_from(old, model_serial_source(once))
				       : !model_serial_is_in_doubt(model, once->host);

	return is_raised || once->serial_is_new ? MODEL_ARMING_ARMS : MODEL_ARMING_RECORDS;
}

uint64_t model_serials_lost_ms(const struct model *model)
{
	return model->serials_lost_ms;
}
