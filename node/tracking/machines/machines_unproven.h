/* node/tracking/machines/machines_unproven.h: one-time boots whose first program may have been refused.
 *
 * If UEFI firmware loads a profile's own boot loader or ISO, that download claims the boot. Secure
 * Boot may then refuse the program. No script runs that could report this, and the old system on
 * the disk requests an address. Such a request therefore counts only after a sign that the program
 * has run: it has fetched something else. Pure.
 */
#ifndef NODE_TRACKING_MACHINES_MACHINES_UNPROVEN_H
#define NODE_TRACKING_MACHINES_MACHINES_UNPROVEN_H

#include "node/events/events.h"
#include "store/model/model.h"

/* After its request for an address, the system has this long to report to its phone_home URL. */
#define MACHINES_UNPROVEN_MS 20000

#define MACHINES_UNPROVEN_SIGN "the boot loader has started"
#define MACHINES_UNPROVEN_END                                                                       \
	"the result is unknown: a system requested an address, but it may be the one on the disk, " \
	"because Secure Boot may have refused the boot file"

/* Does the boot of the event's machine still lack that sign? `once` may be NULL. */
bool machines_unproven_is(
	const struct model *model, const Pxe__Once *once, const struct event *event);
/* Is the event such a sign? Only for a boot that lacks one. */
bool machines_unproven_is_sign(
	const struct model *model, const Pxe__Once *once, const struct event *event);

#endif
