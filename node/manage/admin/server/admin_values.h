/* node/manage/admin/server/admin_values.h: the old and new values of a change, for the audit. Pure.
 *
 * The node that proposes a change compares it with its own state and sends the result along in the
 * command, so that `apply` does not depend on how values are written. A change without a revision
 * guard that races with another one may therefore show the value from before both.
 */
#ifndef NODE_MANAGE_ADMIN_SERVER_ADMIN_VALUES_H
#define NODE_MANAGE_ADMIN_SERVER_ADMIN_VALUES_H

#include "store/model/model.h"

#define ADMIN_VALUE_BYTES (MODEL_CHANGED_VALUE_MAX + 1)
#define ADMIN_SECRET      "(secret)"

struct admin_values;

/* Put the values into command->asker, which borrows them until admin_values_free(). If not all fit,
 * those of objects that exist come first. NULL: the command has no asker. */
struct admin_values *admin_values_attach(const struct model *model, Pxe__Command *command);
/* Takes NULL. */
void admin_values_free(struct admin_values *values);

/* admin_secret.c: what may be kept of the value of a key ("vars.slot", "args"). Secrets become
 * ADMIN_SECRET; of scripts, templates and long texts only the size is left. Returns `value`,
 * `ret_text` or a constant. */
const char *admin_value_public(
	const char *key, const char *value, char ret_text[ADMIN_VALUE_BYTES]);

#endif
