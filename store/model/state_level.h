/* store/model/state_level.h: the level of the state: what applying a command means.
 *
 * Every node makes the same bytes of the same log entry, whatever its version: so what is applied,
 * and how, follows a number that is in the state itself. A cluster begins at the highest level that
 * its first node knows, and is raised by a command (LevelRaise) once every member knows the next
 * one. The model knows only the level of the previous release and its own, which
 * proto/rule/rule_level.h lists. store/migrate converts older states.
 *
 * Behind a level goes whatever changes a record or a verdict: choice of addresses, defaults,
 * limits, checks, names, order, words that are stored, and corrections of faults. It is one
 * condition in the code that applies: `if (state_level_is(model, STATE_LEVEL_X)) new; else old;`.
 */
#ifndef STORE_MODEL_STATE_LEVEL_H
#define STORE_MODEL_STATE_LEVEL_H

#include "proto/rule/rule_level.h"
#include <stdbool.h>
#include <stdint.h>

/* The highest level that this program knows. */
static inline uint32_t state_level_max(void)
{
	return rule_level_max();
}

/* The release that brought a level; "a newer version" for one that this program does not know. */
static inline const char *state_level_release(uint32_t level)
{
	return rule_level_release(level);
}

struct model;
/* The level of the state. It is below STATE_LEVEL_MIN only until the state has been converted. */
uint32_t model_state_level(const struct model *model);

static inline bool state_level_is(const struct model *model, enum state_level level)
{
	return model_state_level(model) >= (uint32_t)level;
}

#endif
