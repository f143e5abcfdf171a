/* store/leader/duty.c: looking things up in the view, and the list of commands. Pure. */
#include "store/leader/duty.h"
#include "proto/base/array_value.h"

#include <assert.h>

const struct duty_peer *duty_peer(const struct duty_view *view, uint64_t id)
{
	assert(view != NULL);
	return ARRAY_FIND_BY(view->peer, view->peer_count, id, id);
}

bool duty_is_live(const struct duty_view *view, uint64_t id)
{
	const struct duty_peer *peer = duty_peer(view, id);
	return peer != NULL && peer->live;
}

const Pxe__PeerStatus *duty_report(const struct duty_view *view, uint64_t id)
{
	const struct duty_peer *peer = duty_peer(view, id);
	return peer == NULL ? NULL : peer->status;
}

bool duty_follows(const struct duty_view *view, const Pxe__Member *member)
{
	const Pxe__PeerStatus *report = duty_report(view, member->id);
	return duty_is_live(view, member->id) && report != NULL && report->settled_ms != 0 &&
	       report->journal == 0;
}

bool duty_lacks_stamp(const struct duty_view *view, uint64_t at_ms)
{
	uint64_t stamp_ms = model_stamp_ms(view->model);
	return stamp_ms <= at_ms || view->cluster_ms - stamp_ms >= DUTY_REST_MS;
}

bool duty_put(struct duty_commands *commands, const struct duty_command *command)
{
	assert(commands != NULL && command != NULL);
	if (commands->count == DUTY_COMMANDS_MAX)
		return false;
	commands->command[commands->count++] = *command;
	return true;
}

void duty_pack(struct duty_command *command, Pxe__Command *ret_command)
{
	pxe__command__init(ret_command);
	ret_command->op_case = command->op;
	if (command->op == PXE__COMMAND__OP_AGREE) {
		command->agree.present = command->present;
		command->agree.pair = command->agree.retaining = command->retaining;
		ret_command->agree = &command->agree;
	} else if (command->op == PXE__COMMAND__OP_IMAGE_PUBLISH)
		ret_command->image_publish = &command->image_publish;
	else if (command->op == PXE__COMMAND__OP_LEVEL_RAISE)
		ret_command->level_raise = &command->level_raise;
	else if (command->op == PXE__COMMAND__OP_MEMBER_GONE)
		ret_command->member_gone = &command->member_gone;
	else if (command->op == PXE__COMMAND__OP_PLACE_MOVE)
		ret_command->place_move = &command->place_move;
	else if (command->op == PXE__COMMAND__OP_RESERVE_GIVE)
		ret_command->reserve_give = &command->reserve_give;
	else if (command->op == PXE__COMMAND__OP_ROLLOUT_STEP)
		ret_command->rollout_step = &command->rollout_step;
	else if (command->op == PXE__COMMAND__OP_SETTLE)
		ret_command->settle = &command->settle;
	else if (command->op == PXE__COMMAND__OP_SWEEP)
		ret_command->sweep = &command->sweep;
	assert(ret_command->sweep != NULL); /* of the union: some duty gives this command */
}
