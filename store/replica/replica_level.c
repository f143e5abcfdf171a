/* store/replica/replica_level.c: what this program does at a level of the state that it does not
 * know.
 *
 * The leader raises the level when all are ready for it (store/leader/duty_level.h). Who was put back
 * to an older program all the same meets the command in the log, and ends before it is applied:
 * with the newer program it goes on from there.
 */
#include "proto/base/version.h"
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <stdio.h>

void replica_level_refusal(
	const struct replica *r, uint32_t level, char *ret_text, size_t text_bytes)
{
	const char *release = state_level_release(level);
	snprintf(ret_text, text_bytes,
		"the cluster is at feature level %u, but this program (%s) supports levels up to "
		"%u: install %s%s",
		level, PXE_VERSION, r->config.level_max, release,
		level <= state_level_max() ? " or newer" : "");
}

/* The level that a batch raises the state to; 0: it does not. */
static uint32_t level_of_batch(const Pxe__Batch *batch)
{
	uint32_t level = 0;
	for (size_t i = 0; i < batch->n_commands; i++) {
		const Pxe__Command *command = batch->commands[i];
		if (command->op_case == PXE__COMMAND__OP_LEVEL_RAISE &&
			command->level_raise != NULL && command->level_raise->level > level)
			level = command->level_raise->level;
	}
	return level;
}

bool replica_level_admits(struct replica *r, const Pxe__Batch *batch)
{
	uint32_t level = level_of_batch(batch);
	if (level <= model_state_level(r->model))
		return true;
	if (level > r->config.level_max) {
		r->unfit_level = level;
		replica_wake(r);
		return false;
	}
	if (r->config.on_level != NULL)
		r->config.on_level(r->config.ctx, level);
	return true;
}

void replica_level_tell_unfit(struct replica *r)
{
	char text[200];
	if (r->unfit_level == 0 || r->unfit_told)
		return;
	r->unfit_told = true;
	replica_level_refusal(r, r->unfit_level, text, sizeof text);
	if (r->config.on_unfit != NULL)
		r->config.on_unfit(r->config.ctx, text);
}

void replica_get_level(const struct replica *r, struct duty_level *ret_level)
{
	assert(r != NULL && ret_level != NULL);
	struct duty_view view;
	Pxe__PeerStatus own;
	replica_sight(r, &view, &own);
	duty_level(&view, r->config.level_max, ret_level);
}
