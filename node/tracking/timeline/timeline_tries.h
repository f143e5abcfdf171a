/* node/tracking/timeline/timeline_tries.h: how often a machine has tried each step without passing
 * it. Pure. Each boot inherits this record from the machine's previous boot.
 *
 * A try begins only when the cluster expects the step. Nothing is expected of a machine that has
 * chosen another server or has no boot file, and nothing after a boot loader, which Secure Boot may
 * refuse.
 */
#ifndef NODE_TRACKING_TIMELINE_TIMELINE_TRIES_H
#define NODE_TRACKING_TIMELINE_TIMELINE_TRIES_H

#include "node/tracking/timeline/timeline_event.h"
#include "proto/base/ip.h"

#define TRIES_NEEDED  3      /* resets can explain fewer */
#define TRIES_KEPT_MS 900000 /* a machine that is silent for this long has stopped trying */

enum tries_step {
	TRIES_OFFER,
	TRIES_REQUEST,
	TRIES_LOADER,
	TRIES_SCRIPT,
	TRIES_KERNEL,
	TRIES_STEPS
};

/* The tries in one address family. */
struct tries_family {
	ipaddr link_ip; /* as in EventFacts; 0: not known */
	uint64_t passed_ms[TRIES_STEPS];
	uint64_t tried_ms[TRIES_STEPS][TRIES_NEEDED + 1]; /* the newest first; 0: none */
	/* These two are TRIES_OFFER if there is no such file. */
	enum tries_step awaited;  /* the file that the machine should request next */
	enum tries_step proposed; /* by a proxy offer, which the machine is free to ignore */
};

/* All zero: nothing has happened yet. */
struct timeline_tries {
	uint64_t newest_ms;            /* of the last try */
	uint64_t gaps;                 /* timeline_set_gaps() at that time */
	struct tries_family family[2]; /* IPv4, IPv6 */
};

void timeline_tries_take(
	struct timeline_tries *tries, const Pxe__Event *event, unsigned traits, uint64_t gaps);
/* Returns when the last TRIES_NEEDED failed tries of the step began, or 0 if there are fewer, or if
 * the machine has stopped trying. */
uint64_t timeline_tries_failing_since(
	const struct tries_family *family, enum tries_step step, uint64_t now_ms);

#endif
