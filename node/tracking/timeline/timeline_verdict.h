/* node/tracking/timeline/timeline_verdict.h: the state of one boot, and its cause. Pure.
 *
 *   RUNNING --> FAILED, NOTHING, TO_DISK, REPLACED      the boot has ended at once
 *   RUNNING <-> STALLED, HANDED_OVER, UNKNOWN           silence; the machine may still go on
 *   those four --the profile's system starts--> UP --it reports--> REPORTED or FAILED
 *   a diskless system stays RUNNING or STALLED until it has read its root
 *   an installation is INSTALLING instead of UP, until it is INSTALLED or FAILED
 *   REPORTED, INSTALLED --a failure within TIMELINE_LATE_FAILURE_MS--> FAILED
 *
 * Every boot ends: when the machine begins another, or at the latest after a time that depends on
 * its state. Only a failed first boot changes a verdict that has ended.
 */
#ifndef NODE_TRACKING_TIMELINE_TIMELINE_VERDICT_H
#define NODE_TRACKING_TIMELINE_TIMELINE_VERDICT_H

#include "node/tracking/timeline/timeline_finding.h"

/* Within this time, the events of other nodes arrive, or the node notices that they were lost. */
#define TIMELINE_GRACE_MS 8000
/* For this long after a system reported success, its report of a failure overrides that. */
#define TIMELINE_LATE_FAILURE_MS 120000
#define TIMELINE_SYSTEM_MS       3600000  /* for the first report of a system */
#define TIMELINE_INSTALL_MS      86400000 /* for the next report of an installer */

struct timeline_verdict {
	Pxe__BootState state;
	Pxe__BootCause cause;
	Pxe__BootCause stall; /* why it had stalled when its one-time boot failed; otherwise none */
	bool ended;
	bool has_result;   /* a report of success or failure has arrived */
	bool needs_result; /* its one-time boot erases, and has ended without such a report */
	bool has_root;     /* the machine has read by NFS, or has downloaded a root file system */
	unsigned traits; /* of the profile that the machine boots; the caller keeps them current */
	uint64_t system_ms;              /* when a system first requested an address; 0: none has */
	struct timeline_finding finding; /* after a report, its detail is the report's text */
};

/* In these functions, `has_gap` means that the node may have missed events of the boot. */
void timeline_verdict_init(struct timeline_verdict *verdict);
void timeline_verdict_take(
	struct timeline_verdict *verdict, const Pxe__Event *event, unsigned traits, bool has_gap);
/* Fails an INSTALLED verdict. */
void timeline_verdict_fail_first_boot(struct timeline_verdict *verdict, const Pxe__Event *event);
/* Returns true if the time has changed the verdict. */
bool timeline_verdict_advance(struct timeline_verdict *verdict, uint64_t now_ms, bool has_gap);
/* The machine has begun another boot. */
void timeline_verdict_end(struct timeline_verdict *verdict, bool has_gap);

/* A copy for replies, in which a system that is up but owes its result is UNKNOWN. */
struct timeline_verdict timeline_verdict_shown(const struct timeline_verdict *verdict);
/* UP, REPORTED or INSTALLED. */
bool timeline_verdict_is_up(const struct timeline_verdict *verdict);
/* Append the sentence, and the next step for the machine with this name or MAC address. */
void timeline_verdict_why(const struct timeline_verdict *verdict, struct strbuf *out);
void timeline_verdict_advice(
	const struct timeline_verdict *verdict, const char *machine, struct strbuf *out);

#endif
