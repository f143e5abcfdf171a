/* proto/msg/rollout_names.h: short names, limits and defaults for the messages of rollout.proto. Pure. */
#ifndef PROTO_MSG_ROLLOUT_NAMES_H
#define PROTO_MSG_ROLLOUT_NAMES_H

#include "proto/msg/rollout.pb-c.h"

#include <stdbool.h>

#define ROLLOUT_STATE(name)   PXE__ROLLOUT_STATE__ROLLOUT_##name
#define ROLLOUT_STOP(name)    PXE__ROLLOUT_STOP__ROLLOUT_STOP_##name
#define ROLLOUT_HOST(name)    PXE__ROLLOUT_HOST_STATE__ROLLOUT_HOST_##name
#define ROLLOUT_CAUSE(name)   PXE__ROLLOUT_CAUSE__ROLLOUT_CAUSE_##name
#define ROLLOUT_POWER(name)   PXE__ROLLOUT_POWER__ROLLOUT_POWER_##name
#define ROLLOUT_ACTION(name)  PXE__ROLLOUT_ACTION__ROLLOUT_ACTION_##name
#define ROLLOUT_PROBLEM(name) PXE__ROLLOUT_PROBLEM__ROLLOUT_PROBLEM_##name

/* The model decides by these, so a change needs a feature level. */
#define ROLLOUT_HOSTS_MAX     10000
#define ROLLOUT_BATCH_DEFAULT 10
#define ROLLOUT_BATCH_MAX                                                                          \
	250 /* a larger batch is lowered to this, so that one command stays short */
#define ROLLOUT_TIME_LIMIT_S 1800
#define ROLLOUT_CLIENT_MS    10000 /* without ROLLOUT_ACTION_KEEP, after which a client is lost */

static inline uint32_t rollout_batch(const Pxe__RolloutOptions *options)
{
	if (options->batch == 0)
		return ROLLOUT_BATCH_DEFAULT;
	return options->batch < ROLLOUT_BATCH_MAX ? options->batch : ROLLOUT_BATCH_MAX;
}

/* The size of the next batch, when `done` hosts have succeeded. */
static inline uint32_t rollout_next_batch(const Pxe__RolloutOptions *options, uint32_t done)
{
	const uint32_t batch = rollout_batch(options);

	return done < options->canaries && options->canaries - done < batch
		       ? options->canaries - done
		       : batch;
}

static inline bool rollout_switches_power(const Pxe__RolloutOptions *options)
{
	return options->power_cycle || options->wake;
}

static inline bool rollout_is_listed(const Pxe__Rollout *rollout)
{
	return rollout->state != ROLLOUT_STATE(DRAFT) && rollout->state != ROLLOUT_STATE(EXPIRED);
}

static inline bool rollout_is_open(const Pxe__Rollout *rollout)
{
	return rollout->state == ROLLOUT_STATE(RUNNING) || rollout->state == ROLLOUT_STATE(PAUSED);
}

static inline bool rollout_host_is_active(Pxe__RolloutHostState state)
{
	return state == ROLLOUT_HOST(ARMED) || state == ROLLOUT_HOST(RUNNING) ||
	       state == ROLLOUT_HOST(RESTARTING);
}

#endif
