#include "store/model/lookup/lookup_system.h"

#include "proto/rule/profile/root_args.h"
#include "store/model/state/internal.h"
#include "store/model/state_level.h"

bool model_profile_reports(const struct model *model, const Pxe__Profile *profile)
{
	return profile != NULL && state_level_is(model, STATE_LEVEL_FILES) &&
	       root_args_are_used(profile) &&
	       root_has_client(internal_image_version_of(model, profile->image));
}

Pxe__SystemState model_system_state(const struct model *model, const Pxe__Machine *machine)
{
	if (machine == NULL)
		return SYSTEM_STATE(NONE);
	const Pxe__SystemReport *report = machine->system;

	if (report == NULL || report->reported_ms < machine->boot_ms)
		return model_profile_reports(model, model_profile(model, machine->profile))
			       ? SYSTEM_STATE(STARTING)
			       : SYSTEM_STATE(NONE);
	if (model->stamp_ms > report->reported_ms + SYSTEM_SILENT_MS)
		return SYSTEM_STATE(DOWN);
	return report->revision < model->revision &&
			       (report->state == SYSTEM_STATE(CURRENT) ||
				       report->state == SYSTEM_STATE(OLD_ROOT))
		       ? SYSTEM_STATE(BEHIND)
		       : report->state;
}
