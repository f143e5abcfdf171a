/* ctl/client/client_select.h: a list with ListQuery.select. Commands use select.h. */
#ifndef CTL_CLIENT_CLIENT_SELECT_H
#define CTL_CLIENT_CLIENT_SELECT_H

#include "ctl/cli/ctl.h"

/* As client_try_objects(). *ret_selected may also be set after a refusal.  */
int client_try_select(struct ctl *ctl, Pxe__ListQuery query, const Pxe__ObjectList **ret_list,
	const Pxe__Selected **ret_selected);

#endif
