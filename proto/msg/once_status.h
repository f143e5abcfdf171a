/* proto/msg/once_status.h: how a one-time boot is coloured, counted and filtered. Pure.
 *
 * The phase says what the cluster may still do with a boot. The status says what an operator should make
 * of it, so it also covers a machine that has stopped, and the first boot of the installed system. */
#ifndef PROTO_MSG_ONCE_STATUS_H
#define PROTO_MSG_ONCE_STATUS_H

#include "proto/msg/once_phase.h"
#include "proto/msg/rollout.pb-c.h"

#define ONCE_STATUS(name) PXE__ONCE_STATUS__ONCE_STATUS_##name
#define ONCE_STATUSES     (ONCE_STATUS(UNKNOWN) + 1)

/* `once` is a stored record, one of a reply, or NULL. */
Pxe__OnceStatus once_status(const Pxe__Once *once);
/* Combines a host's one-time boot with the rollout that has yet to arm the host. Either may be NULL.
 * The result borrows from the arguments. Its status is NONE if the host has no boot ahead of it. */
Pxe__NextBoot once_status_next_boot(
	const char *host, const Pxe__Once *once, const Pxe__Rollout *rollout);
/* The status in lower case, without its prefix: "stalled". */
const char *once_status_name(Pxe__OnceStatus status);

#endif
