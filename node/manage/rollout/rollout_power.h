/* node/manage/rollout/rollout_power.h: sends the power commands of rollouts, each at most once.
 *
 *   DUE in the state -> ask the log for it -> ASSIGNED to this process -> log in to the BMC
 *                    -> commit "sending" -> send the reset -> report the result
 *
 * A process sends only a reset that the log has allowed it to send, so neither a new leader nor a restarted
 * node repeats one. Until then it keeps renewing the assignment, which another process takes over if it
 * stops. The leader asks first; the other nodes step in if it does not. Loop thread only. It does no I/O but
 * through the replica and the callbacks.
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
	/* Begins the dialogue with the BMC. rollout_power_done() follows exactly once with `job`, perhaps
	 * from here. */
	void (*begin)(void *ctx, size_t job, const Pxe__Rollout *rollout, const char *host);
	/* The answer to rollout_power_ask(). After a refusal, the dialogue ends without a reset. */
	void (*proceed)(void *ctx, size_t job, bool is_allowed);
};

struct rollout_power *rollout_power_new(const struct rollout_power_config *config);
/* rollout_power_done() must not be called afterwards. */
void rollout_power_free(struct rollout_power *power);
/* Call it several times a second. */
void rollout_power_tick(struct rollout_power *power);
/* The next request would switch the machine, and no earlier one has. `proceed` follows once, never from
 * here. */
void rollout_power_ask(struct rollout_power *power, size_t job);
/* `outcome` is DONE, FAILED or UNKNOWN. The result is copied. */
void rollout_power_done(struct rollout_power *power, size_t job, Pxe__RolloutPower outcome,
	const Pxe__PowerResult *result);

#endif
