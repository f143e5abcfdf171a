/* node/events/events_downloads.h: combines the events of small downloads under load.
 *
 * An installer fetches thousands of packages. The boot history needs to know that the machine is
 * active, but reporting each file to all nodes would cost more than sending it. After
 * EVENTS_DOWNLOADS_SINGLE such downloads in a period, of all clients, a client that makes more than
 * EVENTS_DOWNLOADS_IN_A_ROW in the rest of that period therefore gets one event per period, with the
 * sum of their bytes.
 *
 * Only completed HTTP downloads are combined that were sent without a pause, and that are not a boot
 * loader, script, kernel, initrd or template. The events of one address keep their order.
 *
 * A sum can arrive after a later event that has no address or comes from another node, such as the
 * DISCOVER that begins the next boot. The few files of a boot loader must therefore not be delayed,
 * even if their stage is unknown. EVENTS_DOWNLOADS_IN_A_ROW exempts them.
 *
 * Pure. The caller holds a lock.
 */
#ifndef NODE_EVENTS_EVENTS_DOWNLOADS_H
#define NODE_EVENTS_EVENTS_DOWNLOADS_H

#include "node/events/events.h"

#define EVENTS_DOWNLOADS_PERIOD_MS 250
#define EVENTS_DOWNLOADS_SINGLE    50
#define EVENTS_DOWNLOADS_IN_A_ROW  16
#define EVENTS_DOWNLOADS_SLOTS     1024 /* a client whose slot is taken is reported in full */

/* All zero but for the callback is an empty table. */
struct events_downloads {
	void (*report)(void *ctx, const struct event *event);
	void *ctx;
	uint64_t single;                   /* downloads reported one by one in this period */
	size_t client_count;               /* slots in use */
	ipaddr ip[EVENTS_DOWNLOADS_SLOTS]; /* 0: the slot is free */
	struct events_downloads_sum {
		uint64_t in_a_row;  /* downloads since the client took the slot */
		uint64_t count;     /* downloads that have not been reported */
		struct event event; /* the first of them, with the bytes and the time of all */
	} sum[EVENTS_DOWNLOADS_SLOTS];
};

/* Takes an event of any kind, and reports it now or adds it to its client's sum. */
void events_downloads_add(struct events_downloads *downloads, const struct event *event);
/* Reports all sums, and forgets the clients that have been idle. */
void events_downloads_end_period(struct events_downloads *downloads);

#endif
