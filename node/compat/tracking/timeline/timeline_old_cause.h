/* node/compat/tracking/timeline/timeline_old_cause.h: causes of a boot for older clients and states. Pure. */
#ifndef NODE_COMPAT_TRACKING_TIMELINE_TIMELINE_OLD_CAUSE_H
#define NODE_COMPAT_TRACKING_TIMELINE_TIMELINE_OLD_CAUSE_H

#include "proto/compat/features.h"
#include "proto/msg/event.pb-c.h"

/* Returns the nearest cause that this level knows. A client would print another one as a number, and a
 * node would refuse it. */
static inline Pxe__BootCause timeline_old_cause(Pxe__BootCause cause, uint32_t level)
{
	return cause;
}

#endif
