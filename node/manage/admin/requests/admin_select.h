/* node/manage/admin/requests/admin_select.h: runs selections on the event loop. */
#ifndef NODE_MANAGE_ADMIN_REQUESTS_ADMIN_SELECT_H
#define NODE_MANAGE_ADMIN_REQUESTS_ADMIN_SELECT_H

#include "node/manage/admin/server/admin_impl.h"
#include "node/manage/select/selection.h"

/* Takes the steps of one iteration of the loop. Returns true while work is left. */
bool admin_select_continue(struct selection *selection, const struct model *model);
/* Sends the error as the final reply. */
void admin_select_refuse(const struct admin_client *client, const struct filter_error *error);

#endif
