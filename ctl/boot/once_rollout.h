/* ctl/boot/once_rollout.h: arms the one-time boots of hosts, powers them and waits for the results.
 *
 * With canaries or a failure limit, a host is armed only when its batch starts. A rollout that stops
 * or is killed therefore leaves the remaining hosts unchanged.
 */
#ifndef CTL_BOOT_ONCE_ROLLOUT_H
#define CTL_BOOT_ONCE_ROLLOUT_H

#include "ctl/boot/power_run.h"

struct once_rollout {
	char *profile;
	uint64_t tries;        /* 0: the profile's default */
	uint64_t canaries;     /* hosts that must succeed before the others start; 0: none */
	uint64_t max_failures; /* no batch starts after this many failures; 0: no limit */
	bool waits;            /* required by canaries and max_failures */
	bool switches_power;
	struct power_order power; /* its `batch` also limits the size of a batch */
};

bool once_rollout_has_batches(const struct once_rollout *rollout);
/* Blocks, and prints progress and errors. Returns the command's exit code. */
int once_rollout_run(
	struct ctl *ctl, const struct select_names *names, const struct once_rollout *rollout);

#endif
