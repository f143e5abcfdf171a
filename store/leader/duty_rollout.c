/* store/leader/duty_rollout.c: the leader advances the rollouts. Pure. */
#include "store/leader/duty.h"

#include "store/model/rollout/rollout_ready.h"

void duty_rollout_step(const struct duty_view *view, uint64_t *turn, size_t *cursor,
	struct duty_commands *commands)
{
	Pxe__RolloutStep step = PXE__ROLLOUT_STEP__INIT;
	const Pxe__Rollout *rollout;

	for (size_t i = 0;
		step.number <= *turn && (rollout = model_rollout_at(view->model, i)) != NULL; i++)
		if ((step.number == 0 || rollout->number > *turn) &&
			model_rollout_is_due(view->model, rollout, view->cluster_ms))
			step.number = rollout->number;
	if (step.number == 0)
		step.number = model_rollout_find_unready(view->model, cursor);
	if (step.number == 0)
		return;
	*turn = step.number;
	(void)duty_put(commands,
		&(struct duty_command){.op = PXE__COMMAND__OP_ROLLOUT_STEP, .rollout_step = step});
}
