/* store/model/apply/state_level.c: raising the state's level. Pure. */
#include "store/model/state_level.h"

#include "proto/diag/codes/general.h"
#include "store/migrate/migrate_records.h"
#include "store/model/update/mutate.h"
#include "store/model/update/once.h"

Pxe__Verdict apply_level_raise(struct apply *a, const Pxe__LevelRaise *raise)
{
	uint32_t level = model_state_level(a->model);
	if (raise->level <= level)
		return internal_refuse(
			a, CONFLICT, "the cluster is at feature level %u already", level);
	if (raise->level > state_level_max()) /* a node ends before it applies that */
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_UNSUPPORTED, CODE(level_too_low),
			"feature level %u is not known: the highest is %u", raise->level,
			state_level_max());
	if (level < STATE_LEVEL_CURRENT_RECORDS)
		migrate_records(a);
	if (level < STATE_LEVEL_SERIAL_SOURCES)
		apply_serial_on_raise(a);
	a->model->level = raise->level;
	if (level < STATE_LEVEL_FIRM_LOCKS)
		once_machine_on_lock(a, NULL);
	if (level < STATE_LEVEL_LAPSE)
		once_start_limits(a);
	mutate_next_revision(a);
	return OK;
}
