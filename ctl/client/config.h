/* ctl/client/config.h: the cluster's configuration as one list, as the rules in proto/rule take it. */
#ifndef CTL_CLIENT_CONFIG_H
#define CTL_CLIENT_CONFIG_H

#include "ctl/cli/ctl.h"

/* Makes `config` borrow the objects of one kind from `list`, which may be NULL. */
void config_borrow(Pxe__ObjectList *config, const Pxe__ObjectList *list, Pxe__ObjectKind kind);

#endif
