/* ctl/serve/serve_events.h: the terminal of `pxectl serve`: one line for each step of a boot, and for
 * each fault. Repeated messages, single DHCP packets and the node's own events are left out. */
#ifndef CTL_SERVE_SERVE_EVENTS_H
#define CTL_SERVE_SERVE_EVENTS_H

#include "ctl/cli/ctl.h"
#include "proto/base/ip.h"
#include "proto/base/strbuf.h"

#define SERVE_EVENTS_MACHINES 256 /* beyond that, the oldest boot is forgotten */

struct serve_events_boot {
	uint8_t mac[6];
	ipaddr ip;
	uint64_t newest_ms, next_progress_ms;
	bool has_script, installs;
	unsigned file_count;
	uint32_t printed[32]; /* a ring with the hashes of its lines */
	size_t printed_count;
};

struct serve_events {
	const Pxe__ObjectList *profiles; /* borrowed */
	struct serve_events_boot boot[SERVE_EVENTS_MACHINES];
	size_t boot_count; /* of all that were ever seen */
};

/* Appends the line for an event, without the time, or nothing. Pure. */
void serve_events_step(struct serve_events *events, const Pxe__Event *event, struct strbuf *out);
/* Prints the node's events until --timeout ends that. Returns an exit code and prints the error. */
int serve_events_watch(struct ctl *ctl);

#endif
