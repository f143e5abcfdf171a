/* node/events/events_limit.h: the size of a node's event queue. */
#ifndef NODE_EVENTS_EVENTS_LIMIT_H
#define NODE_EVENTS_EVENTS_LIMIT_H

#include "proto/rule/field/storm.h"

/* It holds the four events of a DHCP exchange for every machine of a storm. */
#define EVENTS_QUEUED_MAX ((size_t)4 * STORM_MACHINES)

#endif
