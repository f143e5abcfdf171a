/* proto/wording/once_summary.h: the state and cause of a one-time boot, as every view shows them. Pure. */
#ifndef PROTO_WORDING_ONCE_SUMMARY_H
#define PROTO_WORDING_ONCE_SUMMARY_H

#include "proto/msg/once_status.h"

#define ONCE_SUMMARY_REASON_BYTES 768

/* `message` borrows from `reason` and from the boot. */
struct once_summary {
	Pxe__OnceSummary message;
	char reason[ONCE_SUMMARY_REASON_BYTES];
};

/* Returns the summary that the node has sent with the boot. For a stored record, it derives
 * one without advice in `room`. */
Pxe__OnceSummary *once_summary_of(const Pxe__Once *once, struct once_summary *room);
/* Returns the summary of a host whose next boot has the status WAITING. */
Pxe__OnceSummary *once_summary_of_wait(const Pxe__NextBoot *next, struct once_summary *room);
/* Whether this cause means that the machine has not begun a boot since its arming. */
bool once_summary_is_unstarted(Pxe__BootCause cause);

#endif
