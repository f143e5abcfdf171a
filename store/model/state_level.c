/* store/model/state_level.c: raising the state's level. Pure. */
#include "store/model/state_level.h"

#include "store/model/keep.h"

uint32_t model_state_level(const struct model *model)
{
	return model->level == 0 ? STATE_LEVEL_FIRST : model->level;
}

Pxe__Verdict apply_level_raise(struct apply *a, const Pxe__LevelRaise *raise)
{
	uint32_t level = model_state_level(a->model);
	if (raise->level <= level)
		return internal_refuse(a, PXE__VERDICT__VERDICT_CONFLICT,
			"the cluster is at feature level %u already", level);
	if (raise->level > state_level_max()) /* a node ends before it applies that */
		return internal_refuse(a, PXE__VERDICT__VERDICT_UNSUPPORTED,
			"feature level %u is not known: the highest is %u", raise->level,
			state_level_max());
	/* What the old level leaves open is so for the rest of that time. */
	if (level < STATE_LEVEL_RESTORED && model_restored_ms(a->model) != 0)
		a->model->restored_ms = a->now_ms;
	a->model->level = raise->level;
	keep_changed(a);
	return PXE__VERDICT__VERDICT_OK;
}
