/* node/manage/admin/requests/admin_uncovered.h: the profiles that locked hosts are armed with although it is not
 * known whether they erase [P10]. Pure, except through `lists`. */
#ifndef NODE_MANAGE_ADMIN_REQUESTS_ADMIN_UNCOVERED_H
#define NODE_MANAGE_ADMIN_REQUESTS_ADMIN_UNCOVERED_H

#include "node/boot/boot.h"
#include "proto/base/text_set.h"
#include "proto/diag/diag.h"
#include "proto/rule/erasing/erasing.h"
#include "store/model/model.h"

/* Gives one warning for each such profile, unless `reported` has its name, and adds the name. */
void admin_uncovered_list(const struct model *model, struct boot_lists lists,
	struct text_set *reported, erasing_warn *warn, void *ctx);
/* The same for the hosts that the changes, which have been applied, have armed. */
void admin_uncovered_armed(const struct model *model, struct boot_lists lists,
	const Pxe__Changes *changes, erasing_warn *warn, void *ctx);
/* An erasing_warn whose `ctx` is a struct warning_check. */
void admin_uncovered_warn(void *check, const struct diag *warning);

#endif
