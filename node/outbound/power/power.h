/* node/outbound/power/power.h: machines are switched on and off by their management controllers, and asked for their
 * power.
 *
 *   power_start() -> redfish.h over node/outbound/http_client, or ipmi.h over program.h -> callback
 *
 * Nothing blocks; each job has a time in which it ends, whatever the controller does. Who may ask, and that
 * it is told, is node/manage/admin's. Loop thread only.
 */
#ifndef NODE_OUTBOUND_POWER_POWER_H
#define NODE_OUTBOUND_POWER_POWER_H

#include "node/outbound/power/power_goal.h"
#include "node/outbound/power/power_login.h"

#include <stdbool.h>
#include <stddef.h>
#include <uv.h>

#define POWER_JOBS_MAX 64 /* at a time */
#define POWER_TIME_MS  60000

struct power;

struct power_wish {
	struct power_goal goal;
	/* The controller is new: its key is learnt first, whoever it is, and is in the result. */
	bool learn;
	struct power_login login;
	/* Optional. Called before each request that would be the first to switch the machine. The job
	 * then waits for power_proceed(), which must not be called from here. */
	void (*on_ready)(void *ctx);
};

/* All is borrowed. `login` has the key that was learnt. */
typedef void power_done_cb(
	void *ctx, const struct power_outcome *outcome, const struct power_login *login);

struct power *power_open(uv_loop_t *loop);
/* The wish is copied, and overwritten when it is over. Ends with one callback, never from here. -EBUSY: too
 * many run; -EINVAL: login.bmc is no controller. Then there is none. */
int power_start(
	struct power *power, const struct power_wish *wish, power_done_cb *on_done, void *ctx);
/* Continues the waiting job that has this `ctx`. If it is not allowed to, it logs out and fails. */
void power_proceed(struct power *power, const void *ctx, bool is_allowed);
/* What runs ends with its callback, now. The loop has to run once more. NULL: nothing. */
void power_close(struct power *power);

#endif
