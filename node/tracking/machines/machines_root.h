/* node/tracking/machines/machines_root.h: one-time boots whose root file system the cluster serves.
 *
 * The initrd of such a system requests an address long before it has its root, so only the read of that root
 * ends the boot. The node that serves the read proposes the result. Pure, but uses the heap.
 */
#ifndef NODE_TRACKING_MACHINES_MACHINES_ROOT_H
#define NODE_TRACKING_MACHINES_MACHINES_ROOT_H

#include "node/events/events.h"
#include "proto/rule/profile/served_root.h"
#include "store/model/model.h"

/* The root of `profile` for the host of this name, which may be empty. */
void machines_root_of(const struct model *model, const char *host, const Pxe__Profile *profile,
	struct served_root *ret_root);

/* Corrects the `kind` that machines_end_of() has found for the event, and its text. `once` may be NULL. */
Pxe__BootEndKind machines_root_end_of(const struct model *model, const Pxe__Once *once,
	const struct event *event, Pxe__BootEndKind kind, char *text, size_t text_bytes);

#endif
