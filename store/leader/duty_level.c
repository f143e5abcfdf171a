/* store/leader/duty_level.c: raising the level of the state. Pure. */
#include "store/leader/duty_level.h"

#include <assert.h>

#define LEVEL_BACK_MS (UINT64_C(24) * 3600 * 1000) /* so long the way back is open */

static void level_hold(struct duty_level *level, uint64_t member, bool is_down)
{
	if (level->held_count < MODEL_MEMBERS_MAX)
		level->held[level->held_count++] =
			(struct duty_level_hold){.member = member, .is_down = is_down};
}

void duty_level(const struct duty_view *view, uint32_t level_max, struct duty_level *ret_level)
{
	assert(view != NULL && ret_level != NULL);
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	size_t count = model_members(view->model, member, MODEL_MEMBERS_MAX);
	const Pxe__Settings *settings = model_settings(view->model);
	struct duty_level level = {.now = model_state_level(view->model),
		.next = level_max,
		.is_held = settings != NULL && settings->hold_level};
	uint64_t youngest_ms = duty_peer(view, view->self)->status->life_ms;
	bool all_tell = youngest_ms != 0; /* who has just begun does not know when that was */
	for (size_t i = 0; i < count && level_max > level.now; i++) {
		const struct duty_peer *peer = duty_peer(view, member[i]->id);
		if (member[i]->forced || member[i]->id == view->self)
			continue;
		if (peer == NULL || !peer->live || peer->status == NULL) {
			level_hold(&level, member[i]->id, true);
			continue;
		}
		uint32_t knows = peer->status->level_max;
		if (knows <= level.now)
			level_hold(&level, member[i]->id, false);
		else if (knows < level.next)
			level.next = knows;
		all_tell = all_tell && peer->status->life_ms != 0;
		if (peer->status->life_ms > youngest_ms)
			youngest_ms = peer->status->life_ms;
	}
	if (level.next <= level.now)
		level.next = 0;
	if (level.next != 0 && level.held_count == 0 && !level.is_held && all_tell)
		level.raise_at_ms = youngest_ms + LEVEL_BACK_MS;
	*ret_level = level;
}

void duty_level_raise(
	const struct duty_view *view, uint32_t level_max, struct duty_commands *commands)
{
	struct duty_level level;
	assert(commands != NULL);
	duty_level(view, level_max, &level);
	if (level.raise_at_ms == 0 || view->cluster_ms < level.raise_at_ms)
		return;
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;
	raise.level = level.next;
	(void)duty_put(commands,
		&(struct duty_command){.op = PXE__COMMAND__OP_LEVEL_RAISE, .level_raise = raise});
}
