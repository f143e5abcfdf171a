/* ctl/client/rollout_copy.h: pxectl's copy of a rollout and its hosts, and the requests that read and
 * change rollouts.
 *
 * Functions block on the cluster and return an exit code. They print no error: see client_error().
 * Reads follow ctl->reads_newest.
 */
#ifndef CTL_CLIENT_ROLLOUT_COPY_H
#define CTL_CLIENT_ROLLOUT_COPY_H

#include "ctl/cli/ctl.h"
#include "proto/base/text_set.h"
#include "proto/msg/rollout_names.h"

#define ROLLOUT_REQUEST_MS 4000 /* an update and a keep take less than ROLLOUT_CLIENT_MS */

struct rollout_copy {
	uint64_t number;
	/* Called for each host of a reply, when all of them are stored. `old` is NULL the first time.
	 * May be NULL. */
	void (*on_host)(void *ctx, const Pxe__RolloutHost *old, const Pxe__RolloutHost *host);
	void *ctx;

	uint64_t kept_ms; /* when the command started the rollout, or last kept it running */

	Pxe__Rollout *rollout;    /* NULL until it was read */
	Pxe__RolloutHost **hosts; /* rollout->total, by position; NULL: not read yet */
	uint64_t since_ms, now_ms;
	bool profile_changed;
};

/* Reads what has changed since the last successful call. */
int rollout_copy_update(struct ctl *ctl, struct rollout_copy *copy);
/* Keeps a followed rollout running, if that is due. A failure shows in the next update. */
void rollout_copy_keep(struct ctl *ctl, struct rollout_copy *copy);
void rollout_copy_fini(struct rollout_copy *copy);
/* Only after a successful update. The message borrows from the copy. */
Pxe__RolloutList rollout_copy_message(const struct rollout_copy *copy);

/* All rollouts, without their hosts. The client owns the list. */
int rollout_list(struct ctl *ctl, const Pxe__RolloutList **ret_list);
int rollout_change(struct ctl *ctl, uint64_t number, Pxe__RolloutAction action);
int rollout_change_send(struct ctl *ctl, Pxe__RolloutChange *change);
/* The planned disks that a retry would change; NULL if the cluster cannot plan again. The client owns them. */
int rollout_read_replan(struct ctl *ctl, uint64_t number, Pxe__RolloutReplan **ret_replan);

/* The hosts that wait in a rollout which erases disks. The caller releases the set, also after a failure. */
int rollout_read_waiting(struct ctl *ctl, struct text_set *ret_hosts);

#endif
