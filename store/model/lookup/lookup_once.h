/* store/model/lookup/lookup_once.h: what the state says about a one-time boot and its machine [P10].
 * Pure. The boot's own phases are in store/model/once/once.h.
 *
 * The log decides each step, because any node's copy of the state may be out of date.
 *
 * - A boot that may erase goes only to the MAC addresses that the host had when it was armed
 *   (Once.mac). A change that gives the host another machine disarms it.
 * - A machine that stops being a host keeps its serial and its last try in a DetachedOnce, until it
 *   is a host again. A machine that claims the boot of a host without MAC addresses gets one at once,
 *   without a phase, so that its permits and results find that boot by the MAC address alone.
 * - A locked machine cannot be armed with a profile that erases or whose effect is unknown, claim one,
 *   or get a permit. A machine whose identifiers contradict each other cannot claim an erasing profile
 *   or get a permit (lookup_bar.h).
 */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_ONCE_H
#define STORE_MODEL_LOOKUP_LOOKUP_ONCE_H

#include "proto/base/text_set.h"
#include "store/model/lookup/lookup_erases.h"
#include "store/model/model.h"
#include "store/model/once/once.h"

#define MODEL_OWN_MACS_MAX 64 /* in a request for a permit */
#define MODEL_DETACHED_MAX MODEL_HOSTS_MAX
#define MODEL_LOCK_BYTES   (MODEL_NAME_MAX + 8)

/* What the host is armed with: the profile that its rollout has pinned, else the named one. NULL: a
 * built-in profile, or a removed one. */
const Pxe__Profile *model_once_armed_profile(const struct model *model, const Pxe__Once *once);
/* That profile, or the item of its menu that the machine has loaded. */
const Pxe__Profile *model_once_profile(const struct model *model, const Pxe__Once *once);
/* Does the boot offer this profile as an item of a menu? */
bool model_once_offers(const struct model *model, const Pxe__Once *once, const char *item);
/* Does model_once_profile() erase a disk of the host? */
bool model_once_may_erase(const struct model *model, const Pxe__Once *once);
/* Does a lock stop the boot? It does if that profile erases, or if its effect is unknown. */
bool model_once_is_lockable(const struct model *model, const Pxe__Once *once);
/* An event of this kind, with what the state knows. `once` may be NULL. */
struct once_event model_once_event(
	const struct model *model, const Pxe__Once *once, enum once_event_kind kind);

struct model_lock {
	Pxe__ObjectKind kind;        /* a host or a group */
	const char *name;            /* belongs to the model */
	char text[MODEL_LOCK_BYTES]; /* "host NAME" or "group NAME" */
};

/* Borrows `name`. */
struct model_lock model_lock_of(Pxe__ObjectKind kind, const char *name);
/* Is the machine locked, by its host or by a group? `host` may be NULL and `mac` may be empty. */
bool model_find_lock(const struct model *model, const Pxe__Host *host, ProtobufCBinaryData mac,
	struct model_lock *ret_lock);
/* The same, as if these groups were not locked. */
bool model_find_lock_except(const struct model *model, const Pxe__Host *host,
	ProtobufCBinaryData mac, const struct text_set *groups, struct model_lock *ret_lock);
/* The same, for a caller that needs only the lock's text. */
bool model_is_locked(const struct model *model, const Pxe__Host *host, ProtobufCBinaryData mac,
	char ret_lock[MODEL_LOCK_BYTES]);

/* The newest inventory of the host that an operator has requested, or NULL. */
const Pxe__Hardware *model_host_inventory(const struct model *model, const Pxe__Host *host);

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

#endif
