/* node/tracking/machines/machines_end.h: what ends a boot that was armed once, and how such a boot is told.
 * Pure. */
#ifndef NODE_TRACKING_MACHINES_MACHINES_END_H
#define NODE_TRACKING_MACHINES_MACHINES_END_H

#include "node/events/events.h"
#include "proto/msg/command.pb-c.h"
#include "proto/rule/profile/served_root.h"
#include "store/model/model.h"
#include "store/model/once/once.h"

/* Firmware that asks so long after the claim has begun anew; sooner it may be a program that the
 * boot loaded. */
#define MACHINES_BACK_MS 20000

/* Does this event of the host's machine end the boot? The booted system was seen, it reported without a
 * final status, or * the firmware is back and no tries are left. For an installation it may also be PROGRESS. once:
 * NULL is none. now_ms: cluster time. The reason or the progress is in ret_text. */
Pxe__BootEndKind machines_end_of(const Pxe__Once *once, const struct event *event, uint64_t now_ms,
	char *ret_text, size_t text_bytes);

/* Has the record been claimed by the boot that the ticket names? once: NULL is none. */
bool machines_end_knows(const Pxe__Once *once, const struct boot_ticket *ticket);

/* Does the machine begin the boot once more? The others claim each try by what they load; a
 * Raspberry Pi loads nothing that tells one boot from the next, so its ROM's first word counts. */
bool machines_end_begins_again(const Pxe__Once *once, const struct event *event, uint64_t now_ms);

#define MACHINES_END_REASON_MAX 160 /* bytes of the reason with which machines_end_text() ends */

/* What became of a boot between two states of its record (NULL: none), as a line such as "claimed
 * debian12, try 1 of 3". false: nothing that is worth a word. */
bool machines_end_text(
	const Pxe__Once *before, const Pxe__Once *after, char *ret_text, size_t text_bytes);

/* The root of `profile` for the host of this name, which may be empty. */
void machines_root_of(const struct model *model, const char *host, const Pxe__Profile *profile,
	struct served_root *ret_root);

/* Corrects the `kind` that machines_end_of() has found for the event, and its text. `once` may be NULL. */
Pxe__BootEndKind machines_root_end_of(const struct model *model, const Pxe__Once *once,
	const struct event *event, Pxe__BootEndKind kind, char *text, size_t text_bytes);

/* After its request for an address, the system has this long to report to its phone_home URL. */
#define MACHINES_UNPROVEN_MS 20000

#define MACHINES_UNPROVEN_SIGN "the boot loader has started"
#define MACHINES_UNPROVEN_END                                                                       \
	"the result is unknown: a system requested an address, but it may be the one on the disk, " \
	"because Secure Boot may have refused the boot file"

/* Does the boot of the event's machine still lack a sign that its first program has run? `once` may be NULL. */
bool machines_unproven_is(
	const struct model *model, const Pxe__Once *once, const struct event *event);
/* Is the event such a sign? Only for a boot that lacks one. */
bool machines_unproven_is_sign(
	const struct model *model, const Pxe__Once *once, const struct event *event);

#endif
