/* node/manage/rollout/rollout_power.h: sends the power commands of rollouts, each at most once.
 *
 *   DUE in the state -> ask the log for it -> ASSIGNED to this process -> send it -> report the result
 *
 * A process sends only a command that it has asked for itself, and that the log has assigned to it. So
 * neither a new leader nor a restarted node repeats one. The leader asks first; the other nodes step in
 * if it does not. Loop thread only. It does no I/O but through the replica and `send`.
 */
#ifndef NODE_MANAGE_ROLLOUT_ROLLOUT_POWER_H
#define NODE_MANAGE_ROLLOUT_ROLLOUT_POWER_H

#include "proto/msg/rollout_names.h"
#include "store/replica/replica.h"

#define ROLLOUT_POWER_JOBS 32 /* controllers that one node asks at a time */

struct rollout_power;

struct rollout_power_config {
	struct replica *replica;
	void *ctx;
	/* Can this node switch the host now? If not, it leaves the command to another node. */
	bool (*is_ready)(void *ctx, const char *host);
	/* Sends the command. rollout_power_done() follows exactly once with `job`, perhaps from here. */
	void (*send)(void *ctx, size_t job, const Pxe__Rollout *rollout, const char *host);
};

struct rollout_power *rollout_power_new(const struct rollout_power_config *config);
/* rollout_power_done() must not be called afterwards. */
void rollout_power_free(struct rollout_power *power);
/* Call it several times a second. */
void rollout_power_tick(struct rollout_power *power);
/* `result` is DONE, FAILED or UNKNOWN. */
void rollout_power_done(
	struct rollout_power *power, size_t job, Pxe__RolloutPower result, const char *text);

#endif
