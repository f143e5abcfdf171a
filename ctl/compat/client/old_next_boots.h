/* ctl/compat/client/old_next_boots.h: the next boots of hosts, for nodes before 0.7.0. */
#ifndef CTL_COMPAT_CLIENT_OLD_NEXT_BOOTS_H
#define CTL_COMPAT_CLIENT_OLD_NEXT_BOOTS_H

#include "ctl/cli/ctl.h"

/* Adds the next boots to a list of hosts whose node has ignored ListQuery.next_boots, and leaves any other
 * list alone. Blocks, and returns an exit code after printing any error. */
int old_next_boots_add(struct ctl *ctl, const Pxe__ObjectList *hosts);

#endif
