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
#define ROLLOUT_REPLAN_MAX   1000 /* hosts that one retry plans again */
#define ROLLOUT_TIME_LIMIT_S 1800
#define ROLLOUT_CLIENT_MS    10000 /* without ROLLOUT_ACTION_KEEP, after which a client is lost */
#define ROLLOUT_HOLD_MS      10000 /* for which a power command stays with a silent process */
#define ROLLOUT_RESULT_MS    90000 /* after the reset; a process that is alive has reported by then */
#define ROLLOUT_START_MS     300000 /* for a machine to start; servers test their memory for minutes */

static inline uint32_t rollout_batch(const Pxe__RolloutOptions *options)
{
	if (options->parallel != 0)
		return options->parallel;
	if (options->batch == 0)
		return ROLLOUT_BATCH_DEFAULT;
	return options->batch < ROLLOUT_BATCH_MAX || options->together ? options->batch
								       : ROLLOUT_BATCH_MAX;
}

/* The size of the next batch, when `done` hosts have succeeded. */
static inline uint32_t rollout_next_batch(const Pxe__RolloutOptions *options, uint32_t done)
{
	const uint32_t batch = options->together ? ROLLOUT_BATCH_MAX : rollout_batch(options);

	return done < options->canaries && options->canaries - done < batch
		       ? options->canaries - done
		       : batch;
}

/* How many further hosts may be armed beside the active ones. */
static inline uint32_t rollout_room(const Pxe__Rollout *rollout)
{
	const uint32_t size = rollout_next_batch(rollout->options, rollout->done);

	if (rollout->options->parallel == 0)
		return rollout->active == 0 ? size : 0;
	return rollout->active < size ? size - rollout->active : 0;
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

/* Is it certain that the machine has not been switched yet? Below feature level 5, a command counts as
 * sent as soon as it is assigned. */
static inline bool rollout_power_is_unsent(const Pxe__RolloutHost *host)
{
	return host->power == ROLLOUT_POWER(DUE) ||
	       (host->power == ROLLOUT_POWER(ASSIGNED) && host->held_until_ms != 0 &&
		       host->sending_ms == 0);
}

/* May any process ask for the command? */
static inline bool rollout_power_is_free(const Pxe__RolloutHost *host, uint64_t now_ms)
{
	return rollout_power_is_unsent(host) && now_ms >= host->held_until_ms;
}

/* Was the reset allowed, to a process that will not report its result any more? */
static inline bool rollout_power_is_lost(const Pxe__RolloutHost *host, uint64_t now_ms)
{
	return host->power == ROLLOUT_POWER(ASSIGNED) && host->sending_ms != 0 &&
	       now_ms >= host->sending_ms + ROLLOUT_RESULT_MS;
}

#endif
