/* proto/diag/codes/failover.h: the failure of one node. */
#ifndef PROTO_DIAG_CODES_FAILOVER_H
#define PROTO_DIAG_CODES_FAILOVER_H

#include "proto/diag/diag.h"

DIAG_CODE(failover_full, "Leases, boots and changes survive the failure of any one node.", "", "");
DIAG_CODE(failover_partial, "Boots survive the failure of any one node, but the quorum does not.",
	": %s", "");
DIAG_CODE(failover_none, "The failure of one node can make boots fail.", ": %s", "");
DIAG_CODE(failover_unknown, "The node that answers does not know the cluster's state.", "", "");

#endif
