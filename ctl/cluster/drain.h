/* ctl/cluster/drain.h: what a node that drains still has, and who could take it over. Pure. */
#ifndef CTL_CLUSTER_DRAIN_H
#define CTL_CLUSTER_DRAIN_H

#include "proto/msg/admin.pb-c.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DRAIN_TEXT_BYTES 400

/* The cluster's reasons why no node can take over, such as "pxe2 is down"; NULL: one can. */
const char *drain_no_successor(const Pxe__Status *status, const char *name);

/* The node that is the only voter while `name` is drained, as in a pair; NULL if `name` keeps its vote. */
const char *drain_sole_voter(const Pxe__Status *status, const char *name);

/* Is there a majority without `name`, but none if the other nodes that drain are stopped, too? Then
 * ret_names are these: "pxe2, pxe3"; else it is "". */
bool drain_breaks_with(
	const Pxe__Status *status, const char *name, char ret_names[DRAIN_TEXT_BYTES]);

/* Transfers that run on the node; `status` is what it answered itself. */
uint64_t drain_transfers(const Pxe__Status *status, const char *name);

/* May it be stopped? true: ret_text is "". Else what there is to wait for: "it leads; it has
 * 10.20.0.5; 3 transfers run". Unless `forced`, the others must be able to take over, and to commit
 * changes without it. `status` is what it answered itself. */
bool drain_is_safe(
	const Pxe__Status *status, const char *name, bool forced, char ret_text[DRAIN_TEXT_BYTES]);

#endif
