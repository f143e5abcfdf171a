/* store/model/target/target.h: the one machine and the disks that an arming may erase [P10]. Pure, but
 * uses the heap.
 *
 * An arming stores what the state knows of the machine (Once.target), and the disk that the rule selects
 * (Once.planned_disk). The first permit replaces the former with what the installer has found. From then
 * on, Once.erasures has the disks. A request is allowed only if it agrees with these records; a fact that
 * either side lacks is not compared.
 *
 * `apply` decides by all files of this directory, so a change of their results needs a feature level.
 */
#ifndef STORE_MODEL_TARGET_TARGET_H
#define STORE_MODEL_TARGET_TARGET_H

#include "store/model/model.h"
#include "store/model/once/once.h"

/* Does an arming of this host store the UUID that its cards have sent? Without an inspection, a new UUID
 * is far more often a recreated virtual machine than a moved card. */
bool target_binds_uuid(const struct model *model, const Pxe__Host *host);

/* The target of an arming of this host, on the heap. `old` is the host's stored record, or NULL. The
 * machine is the one that had the host's cards at `chosen_ms`; UINT64_MAX means now. */
Pxe__OnceTarget *target_new(
	const struct model *model, const Pxe__Host *host, const Pxe__Once *old, uint64_t chosen_ms);

/* If the variable `disk` has changed before the first permit, returns the record with a new plan, on the
 * heap. Otherwise returns NULL. `once` may be NULL. */
Pxe__Once *target_replan(const struct model *model, const Pxe__Once *once, uint64_t revision);

/* Is the card in the target's machine? This is for installers that request no permit. */
bool target_admits_card(const struct model *model, const Pxe__Once *once, ProtobufCBinaryData mac,
	char ret_reason[ONCE_REASON_BYTES]);

/* This card was refused as another machine's. Has the target another card, or a permit with which it may finish? */
bool target_may_return(const struct model *model, const Pxe__Once *once, ProtobufCBinaryData mac);

/* `outcome` is the state machine's answer to the request. It becomes a refusal unless the request is for
 * the target. Otherwise, a first permit pins the target in outcome->next. */
void target_check_permit(const struct model *model, const Pxe__Once *once,
	const Pxe__BootPermit *permit, struct once_outcome *outcome);

#endif
