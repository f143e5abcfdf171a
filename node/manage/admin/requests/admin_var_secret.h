/* node/manage/admin/requests/admin_var_secret.h: the secrets that templates use as {{secret.NAME}}. Loop thread. */
#ifndef NODE_MANAGE_ADMIN_REQUESTS_ADMIN_VAR_SECRET_H
#define NODE_MANAGE_ADMIN_REQUESTS_ADMIN_VAR_SECRET_H

#include "node/manage/admin/server/admin_impl.h"

/* If the command arms a host with a secret that was lost in a restore, which the model cannot know:
 * the refusal, in ret_text. Else NULL. */
const char *admin_var_secret_refuse_lost(
	const struct admin *admin, const Pxe__Command *command, char ret_text[ADMIN_TEXT_BYTES]);

#endif
