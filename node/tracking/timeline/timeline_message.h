/* node/tracking/timeline/timeline_message.h: a boot as the message that clients display. Pure. */
#ifndef NODE_TRACKING_TIMELINE_TIMELINE_MESSAGE_H
#define NODE_TRACKING_TIMELINE_TIMELINE_MESSAGE_H

#include "node/tracking/timeline/timeline.h"
#include "proto/msg/boot_stages.h"

/* `boot` borrows from the other members, and from the timeline until that changes. */
struct timeline_message {
	Pxe__Boot boot;
	Pxe__BootStep step[TIMELINE_STEPS], *steps[TIMELINE_STEPS];
	struct boot_stages stages;
	char *nodes[TIMELINE_NODES];
	uint8_t ip[IP_BYTES_MAX], ip6[IP_BYTES_MAX];
	char progress[160], why[2 * TIMELINE_DETAIL_BYTES], advice[2 * TIMELINE_DETAIL_BYTES];
};

/* `host` is the name that the machine has now, or ""; it is borrowed too. */
void timeline_message_fill(struct timeline_message *message, const struct timeline *timeline,
	const struct timeline_boot *boot, const char *host);

#endif
