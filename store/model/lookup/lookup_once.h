/* store/model/lookup/lookup_once.h: the rules that decide whether a disk may be erased [P10]. Pure.
 *
 *   BootOnce --> ARMED --BootClaim--> CLAIMED --BootPermit--> CLAIMED, with an Erasure --BootEnd
 *
 * The log decides each step, because any node's copy of the state may be out of date.
 *
 * - Each delivery of a script is claimed. A request is a further try unless it has the boot number of
 *   the newest try and that try has not started its system (Once.started).
 * - Each try erases under one kernel boot id. A permit for another one uses up a further try.
 * - A boot that may erase goes only to the MAC addresses that the host had when it was armed
 *   (Once.mac). A change that gives the host another machine disarms it.
 * - A machine that stops being a host keeps its serial and Once.may_run in a DetachedOnce, until it
 *   is a host again. A machine that claims the boot of a host without MAC addresses gets one at once,
 *   in state NONE, so that its permits and results find that boot by the MAC address alone.
 * - After a one-time boot has ended, Once.may_run makes the cluster refuse permits, because they may
 *   come from its installer. That lasts until the machine claims an erasing profile as its usual one
 *   or from a menu (BootClaim.usual_profile), which shows that it has restarted.
 * - A locked machine cannot be armed with an erasing profile, claim one, or get a permit.
 *   Neither can a machine whose identifiers contradict each other claim one or get a permit
 *   (lookup_bar.h).
 */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_ONCE_H
#define STORE_MODEL_LOOKUP_LOOKUP_ONCE_H

#include "store/model/lookup/lookup_erases.h"
#include "store/model/model.h"

#define MODEL_ERASURES_MAX 64 /* of one arming: disks times tries */
#define MODEL_OWN_MACS_MAX 64 /* in a request for a permit */
#define MODEL_DETACHED_MAX MODEL_HOSTS_MAX
#define MODEL_LOCK_BYTES   (MODEL_NAME_MAX + 8)

/* What the boot loads: the profile that its rollout has pinned, else the named one. NULL: none. */
const Pxe__Profile *model_once_profile(const struct model *model, const Pxe__Once *once);
bool model_once_may_erase(const struct model *model, const Pxe__Once *once);

/* Has the installation succeeded, and does its rollout wait for the installed system? */
static inline bool model_once_awaits_system(const Pxe__Once *once)
{
	return once->awaits_system && once->state == PXE__ONCE_STATE__ONCE_DONE && !once->withdrawn;
}

/* Is the machine locked, by its host or by a group? `host` may be NULL and `mac` may be empty.
 * ret_lock is "host NAME" or "group NAME". */
bool model_is_locked(const struct model *model, const Pxe__Host *host, ProtobufCBinaryData mac,
	char ret_lock[MODEL_LOCK_BYTES]);

/* Do both have the same MAC addresses, client identifiers, circuits, remote IDs and UUID? */
bool model_is_same_machine(const Pxe__Host *old, const Pxe__Host *now);

/* Is this the machine that was armed? `mac` is empty if it is not known. */
bool model_once_admits_mac(const Pxe__Once *once, const Pxe__Host *host, ProtobufCBinaryData mac);

/* Does replacing `old` with `next` give the host another machine? `once` is the host's, or NULL. */
bool model_once_loses_machine(const struct model *model, const Pxe__Once *once,
	const Pxe__Host *old, const Pxe__Host *next);

/* What an earlier host has left with the machine that has this MAC address or UUID; NULL: nothing. */
const Pxe__DetachedOnce *model_detached_once(const struct model *model, ProtobufCBinaryData id);

/* The boot of a host without MAC addresses that this machine has claimed; NULL: none. */
const Pxe__Once *model_once_claimed_by(const struct model *model, ProtobufCBinaryData mac);

/* The host that a command means: the one with the MAC address, else the one whose boot that machine
 * has claimed, else the one that it is bound to, else the named one. NULL: none. */
const Pxe__Host *model_once_host(
	const struct model *model, ProtobufCBinaryData mac, const char *name);

enum model_permit {
	MODEL_PERMIT_REFUSED,
	MODEL_PERMIT_NO_TRIES, /* refused, and the one-time boot has failed */
	MODEL_PERMIT_USUAL,    /* granted outside a one-time boot */
	MODEL_PERMIT_REPEATED, /* granted before */
	MODEL_PERMIT_THIS_TRY,
	MODEL_PERMIT_NEXT_TRY,
};

static inline bool model_permit_is_granted(enum model_permit permit)
{
	return permit != MODEL_PERMIT_REFUSED && permit != MODEL_PERMIT_NO_TRIES;
}

/* The answer to the request in this state. The reason for a refusal is in ret_reason. */
enum model_permit model_permit_judge(const struct model *model, const Pxe__BootPermit *permit,
	uint64_t now_ms, char *ret_reason, size_t reason_bytes);

#endif
