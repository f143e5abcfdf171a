/* node/manage/admin/server/admin_once.h: what an operator's change has done to one-time boots [P10]. Pure.
 *
 * These functions read the state after the change, so they report what happened and predict nothing.
 */
#ifndef NODE_MANAGE_ADMIN_SERVER_ADMIN_ONCE_H
#define NODE_MANAGE_ADMIN_SERVER_ADMIN_ONCE_H

#include "proto/msg/admin.pb-c.h"
#include "proto/rule/warning/warning.h"
#include "store/model/model.h"

#define ADMIN_ONCE_TEXT_BYTES 512

typedef void admin_once_visit(void *ctx, const Pxe__Once *once, uint64_t revision, const char *why);

/* Visits each boot that a configuration revision from `first` to `last` disarmed. */
void admin_once_each_disarmed(const struct model *model, uint64_t first, uint64_t last,
	admin_once_visit *visit, void *ctx);
/* That function also visits, with `why` NULL, the boots whose disk was planned again. This is their warning. */
void admin_once_warn_of_plan(
	const Pxe__Once *once, bool is_trial, const struct warning_check *check);

/* once_text_plan() of the host. Returns ret_text. */
char *admin_once_armed(
	const struct model *model, const char *host, char ret_text[ADMIN_ONCE_TEXT_BYTES]);

/* How far the host's boot was when it was cancelled. The words are empty if that is unknown. */
Pxe__Cancelled admin_once_cancelled(
	const struct model *model, const char *host, char ret_text[ADMIN_ONCE_TEXT_BYTES]);
/* The same for the hosts of a rollout: CANCELLED_MAY_ERASE, with their names, if any may be erasing. */
Pxe__Cancelled admin_once_cancelled_rollout(
	const struct model *model, uint64_t number, char ret_text[ADMIN_ONCE_TEXT_BYTES]);

#endif
