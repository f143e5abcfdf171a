/* store/model/lookup/lookup_rollout.h: rollouts, which arm the one-time boots of many hosts in batches. Pure.
 *
 *   host:  WAITING -> ARMED -> RUNNING -> (RESTARTING) -> DONE or FAILED
 *
 * - The leader proposes a RolloutStep when one is due. Applying it arms a whole batch, and only when no
 *   host is active; with `parallel`, it fills the free places instead.
 *   Until `canaries` hosts have succeeded, only the missing number is armed.
 * - A host's state follows its one-time boot in the same command, so the table is never out of date.
 * - A failed canary, the failure limit and a cancel disarm every host that cannot have erased a disk
 *   yet. It is waiting again. The other pauses let the machines finish that have been started.
 * - A host is taken out if it is cancelled, locked, removed or given another machine, or if anything
 *   else arms it with a profile that may erase. It is then withdrawn, or keeps the result of its attempt
 *   and has `is_final`. A rollout never arms such a host or a successful one again [P10].
 * - A host that cannot get what was planned fails (rollout_ready.h).
 * - A rollout with the option `together` is a plain `boot once` that switches power. It arms all hosts at
 *   the start, and only spaces out their power commands. It pins no profile.
 * - The log assigns each power command to one process, which logs in to the BMC and then commits that it
 *   is sending the reset. That commit requires an armed host. Before it, the command passes to another
 *   process if the first falls silent; after it, never. If its result is unknown, the host stays armed
 *   until it boots or its time limit ends.
 * - A restore or a recovery cancels every rollout, because the state may have lost its progress.
 */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_ROLLOUT_H
#define STORE_MODEL_LOOKUP_LOOKUP_ROLLOUT_H

#include "proto/msg/once_status.h"
#include "proto/msg/rollout_names.h"
#include "store/model/model.h"

#define ROLLOUT_DAY_MS (UINT64_C(24) * 3600 * 1000)

#define MODEL_ROLLOUTS_MAX     64   /* not counting those that arm their hosts together */
#define MODEL_ROLLOUTS_ALL_MAX 4096 /* counting them */

/* NULL if there is none. Drafts and expired rollouts are included. */
const Pxe__Rollout *model_rollout(const struct model *model, uint64_t number);
/* In the order of their numbers; NULL after the last one. */
const Pxe__Rollout *model_rollout_at(const struct model *model, size_t index);
const Pxe__Rollout *model_rollout_of_request(const struct model *model, ProtobufCBinaryData id);
/* Every rollout has this record, but it may be without a profile. */
const Pxe__RolloutProfile *model_rollout_pin(const struct model *model, uint64_t number);
/* The pinned profile; NULL: none. */
const Pxe__Profile *model_rollout_profile(const struct model *model, uint64_t number);
/* Do the hosts of this rollout boot their profile as it is when they start? True for the number 0. */
bool model_rollout_is_unpinned(const struct model *model, uint64_t number);

/* Iterates over the hosts of a rollout, by name. Records may be replaced meanwhile, but not added or
 * removed. */
struct model_rollout_hosts {
	const struct model *model;
	size_t at, end;
};
/* With a name, only its records: a rename can give a second host the name of a removed one. */
struct model_rollout_hosts model_rollout_hosts(
	const struct model *model, uint64_t number, const char *name);
const Pxe__RolloutHost *model_rollout_next(struct model_rollout_hosts *hosts);
const Pxe__RolloutHost *model_rollout_host(
	const struct model *model, uint64_t number, const char *name, uint32_t position);

/* RolloutHost.state, but WAITING for a failed host that is to be repeated. */
Pxe__RolloutHostState model_rollout_state_of(
	const Pxe__Rollout *rollout, const Pxe__RolloutHost *host);
/* The one-time boot of the host's newest attempt; NULL if it was removed or replaced. */
const Pxe__Once *model_rollout_boot_of(const struct model *model, const Pxe__RolloutHost *host);
/* A rollout that would still arm the host; NULL: none. */
const Pxe__Rollout *model_rollout_awaiting(const struct model *model, const char *host);
/* The same, or one that could do so in a retry although the host has no open boot of it. */
const Pxe__Rollout *model_rollout_holding(const struct model *model, const char *host);
/* Does a failed host stay in the rollout if another boot with this effect is armed? */
bool model_rollout_outlasts(const Pxe__Rollout *rollout, Pxe__Erases erases);

/* May it arm further hosts, now or after a resume? */
bool rollout_may_continue(const Pxe__Rollout *rollout);
/* Did it lose its operator, who may not know how far it has come? */
bool rollout_is_interrupted(const Pxe__Rollout *rollout, uint64_t now_ms);
bool rollout_lost_client(const Pxe__Rollout *rollout, uint64_t now_ms);
bool rollout_has_expired(const struct model *model, const Pxe__Rollout *rollout, uint64_t now_ms);

/* Would a RolloutStep change it? */
bool model_rollout_is_due(const struct model *model, const Pxe__Rollout *rollout, uint64_t now_ms);
/* Does the named profile now mean something else than the rollout has pinned? */
bool model_rollout_is_outdated(const struct model *model, const Pxe__Rollout *rollout);

/* ---- rollout_check.c: what RolloutAdd would refuse. The reason is in ret_result. */
bool model_rollout_admits(const struct model *model, const Pxe__RolloutOptions *options,
	size_t total, struct model_result *ret_result);
Pxe__RolloutProblem model_rollout_problem(const struct model *model,
	const Pxe__RolloutOptions *options, const char *host, uint32_t position, size_t total,
	struct model_result *ret_result);

#endif
