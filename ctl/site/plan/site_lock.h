/* ctl/site/plan/site_lock.h: a site file removes no lock unnoticed [P10]. Pure.
 *
 * `locked`, a profile's `erases` and a valid checksum in `permit` are the keys whose absence does not mean their default. */
#ifndef CTL_SITE_SITE_LOCK_H
#define CTL_SITE_SITE_LOCK_H

#include "ctl/site/plan/site_plan.h"

/* Unless the file sets `locked` for the object, `after` keeps the lock of `before` (NULL: it is new),
 * and a host gets that of the host that had its machine. A profile keeps its declaration likewise. */
void site_lock_keep(const struct site_object *object, const struct model *state,
	const ProtobufCMessage *before, ProtobufCMessage *after);
/* Does the step unlock a host or group with `locked: no`? */
bool site_lock_is_ended(const struct site_step *step);

#endif
