/* node/manage/admin/server/admin_rollout_warn.h: tells an operator what a change means for rollouts. Pure. */
#ifndef NODE_MANAGE_ADMIN_SERVER_ADMIN_ROLLOUT_WARN_H
#define NODE_MANAGE_ADMIN_SERVER_ADMIN_ROLLOUT_WARN_H

#include "proto/rule/warning/warning.h"
#include "store/model/model.h"

/* The name of the profile that the command writes; "": none. */
const char *admin_rollout_profile_of(const Pxe__Command *command);
/* After that profile was written. */
void admin_rollout_warn_of_profile(
	const struct model *model, const char *profile, const struct warning_check *check);
/* Before a plain one-time boot is armed: would it erase what an unfinished rollout has installed? */
void admin_rollout_warn_of_arming(
	const struct model *model, const Pxe__BootOnce *request, const struct warning_check *check);
/* The number of the rollout that has armed the host, or would arm it; 0: none. */
uint64_t admin_rollout_of_host(const struct model *model, const char *host);
/* After one of its hosts was cancelled: what the rollout will do next. */
void admin_rollout_warn_of_cancel(
	const struct model *model, uint64_t number, const struct warning_check *check);

#endif
