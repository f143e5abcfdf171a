/* node/tracking/machines/machines_change.h: reports what a proposal changed in a host's one-time boot, as an
 * event on the proposing node. Loop thread. */
#ifndef NODE_TRACKING_MACHINES_MACHINES_CHANGE_H
#define NODE_TRACKING_MACHINES_MACHINES_CHANGE_H

#include "node/tracking/machines/machines.h"

/* The one-time boot before the proposal. It must not be copied. */
struct machines_change {
	bool existed, had_first_boot;
	Pxe__Once before; /* only the fields that machines_end_text() reads */
	char profile[64];
};

void machines_change_begin(
	struct machines_change *change, const struct machines_config *config, const char *host);
/* Posts an event if the boot is no longer as machines_change_begin() found it. */
void machines_change_report(const struct machines_change *change,
	const struct machines_config *config, const char *host);
/* Posts `event` as EVENT_BOOT_ONCE, with the host's MAC address and the profile of its boot. */
void machines_change_post(
	const struct machines_config *config, const char *host, struct event *event);

#endif
