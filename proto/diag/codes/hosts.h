/* proto/diag/codes/hosts.h: patches, and changes of many hosts. */
#ifndef PROTO_DIAG_CODES_HOSTS_H
#define PROTO_DIAG_CODES_HOSTS_H

#include "proto/diag/diag.h"

DIAG_VARIANT(list_replaced, groups, ". To keep the other groups, use --add-group");
DIAG_VARIANT(list_replaced, values, ". To keep a value, list it too");
DIAG_VARIANT(group_not_named, command,
	". Check the name. If the group matches the machine, change its --match");

#endif
