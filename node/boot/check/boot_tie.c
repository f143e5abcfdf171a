#include "node/boot/check/boot_tie.h"

#include "proto/msg/msg_copy.h"

#include <stdio.h>
#include <string.h>

static const Pxe__Option *find_option(const struct model_level *level, const Pxe__Option *like)
{
	for (size_t i = 0; i < level->option_count; i++)
		if (level->options[i]->code == like->code &&
			level->options[i]->space == like->space &&
			level->options[i]->enterprise == like->enterprise)
			return level->options[i];
	return NULL;
}

static bool differ_in_option(const struct model_levels *levels, struct boot_tie *tie)
{
	for (size_t i = 0; i < tie->loser->option_count; i++) {
		const Pxe__Option *lost = tie->loser->options[i], *won = NULL;
		const struct model_level *level = &levels->level[levels->count];

		while (won == NULL)
			won = find_option(--level, lost);
		if (level == tie->winner && !msg_equal(&won->base, &lost->base)) {
			snprintf(
				tie->values, sizeof tie->values, "values of option %u", lost->code);
			return true;
		}
	}
	return false;
}

static bool differ(const struct model_levels *levels, uint16_t arch, struct boot_tie *tie)
{
	const struct model_level *level;
	const char *lost = model_profile_of_level(tie->loser, arch);
	const char *won = model_profile_of_levels(levels, arch, &level);

	if (lost != NULL && level == tie->winner && strcmp(won, lost) != 0) {
		strcpy(tie->values, "profiles");
		return true;
	}
	for (size_t i = 0; i < tie->loser->var_count; i++) {
		const Pxe__Variable *variable = tie->loser->vars[i];

		won = model_var_of_levels(levels, NULL, variable->name, &level);
		if (level == tie->winner && strcmp(won, variable->value) != 0) {
			snprintf(tie->values, sizeof tie->values, "values of vars.%s",
				variable->name);
			return true;
		}
	}
	return differ_in_option(levels, tie);
}

bool boot_tie_find(const struct model_levels *levels, uint16_t arch, struct boot_tie *ret_tie)
{
	for (size_t i = levels->count; i-- > 0;) {
		ret_tie->winner = &levels->level[i];
		for (size_t k = i; ret_tie->winner->group != NULL && k-- > 0;) {
			ret_tie->loser = &levels->level[k];
			if (ret_tie->loser->group == NULL ||
				ret_tie->loser->group->order != ret_tie->winner->group->order)
				break;
			if (differ(levels, arch, ret_tie))
				return true;
		}
	}
	return false;
}
