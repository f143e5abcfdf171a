/* node/manage/admin/requests/admin_usual.h: the node's warnings about what machines usually boot: the check of
 * proto/rule/erasing/erasing.h on the model, for the status. Pure. */
#ifndef NODE_MANAGE_ADMIN_REQUESTS_ADMIN_USUAL_H
#define NODE_MANAGE_ADMIN_REQUESTS_ADMIN_USUAL_H

#include "proto/rule/erasing/erasing.h"
#include "store/model/model.h"

/* erasing_list() of the model. */
void admin_usual_list(const struct model *model, erasing_warn *warn, void *ctx);

#endif
