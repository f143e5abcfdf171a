/* node/manage/admin/review/admin_harm.h: the one place that refuses a change for its harms. Loop thread.
 *
 * A harm is a warning whose code is a DIAG_HARM (proto/diag/README.md). Each handler passes the warnings
 * of its change before it proposes anything. A client repeats a refused request with
 * AdminRequest.is_confirmed once its operator has consented. */
#ifndef NODE_MANAGE_ADMIN_REVIEW_ADMIN_HARM_H
#define NODE_MANAGE_ADMIN_REVIEW_ADMIN_HARM_H

#include "node/manage/admin/server/admin_impl.h"

/* Returns true if it has sent a refusal. `trial` is the result that the commit would have, or NULL. If that
 * is a refusal too, the client gets it instead of a needless question. */
bool admin_harm_refuse(const struct admin_client *client, Pxe__Diagnostic *const *warnings,
	size_t count, const struct model_result *trial);
/* Reviews a command, and refuses it likewise. Otherwise *ret_lines has the warnings for the reply, as in
 * struct admin_warnings, on the heap; it may be NULL. */
bool admin_harm_refuse_command(
	const struct admin_client *client, Pxe__Command *command, char **ret_lines);
/* The same for several commands. */
bool admin_harm_refuse_changes(const struct admin_client *client, const Pxe__Changes *changes);

#endif
