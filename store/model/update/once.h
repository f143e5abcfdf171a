/* store/model/update/once.h: what the files that change one-time boots share. Private to store/model. */
#ifndef STORE_MODEL_UPDATE_ONCE_H
#define STORE_MODEL_UPDATE_ONCE_H

#include "proto/msg/msg_circuit.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/update/mutate.h"

/* ---- once_store.c */
/* Stores the outcome for the host of `once`, which may be NULL unless the record is removed. Returns
 * the verdict, and sets the reason of a refusal. */
Pxe__Verdict once_store(struct apply *a, struct once_outcome *outcome, const Pxe__Once *once);
/* Applies an event of model_once_event(). `once` is invalid afterwards if it is the stored record. */
Pxe__Verdict once_apply(struct apply *a, const Pxe__Once *once, struct once_event *event);
/* The same for a side effect of a command, which a refusal must not fail. Returns false after one. */
bool once_notify(struct apply *a, const Pxe__Once *once, const struct once_event *event);
/* The record after the event, on the heap. It stores nothing, and `once` need not be a stored one. */
Pxe__Once *once_after(const struct apply *a, const Pxe__Once *once, const struct once_event *event);
/* The one way to stop a boot. `text` says why, unless the cause says it all. Returns false if there
 * was nothing to stop; no reason is set then. `once` may be NULL. */
bool once_stop(struct apply *a, const Pxe__Once *once, Pxe__OnceStop cause, const char *text);

/* ---- apply_boot.c */
struct once_origin {
	const Pxe__Profile *profile; /* NULL for a built-in one */
	uint64_t rollout;            /* this and the rest are as in Once; 0 without a rollout */
	uint32_t position;
	bool awaits_system;
	bool is_plain, leaves_power; /* as in struct once_event */
};

/* These four change nothing. */
Pxe__Verdict once_check_host(struct apply *a, const char *name);
Pxe__Verdict once_check_request(struct apply *a, const char *profile, uint32_t tries);
Pxe__Verdict once_check_within(struct apply *a, const char *profile, uint32_t within_s);
Pxe__Verdict once_check_arming(struct apply *a, const Pxe__Host *host, const Pxe__Profile *profile);
/* The host exists. Refuses what once_check_arming() refuses. */
Pxe__Verdict once_arm(struct apply *a, const Pxe__BootOnce *once, const struct once_origin *origin);
/* DENIED, with the remedy, if the machine is locked. `host` may be NULL and `mac` may be empty. */
Pxe__Verdict once_check_lock(
	struct apply *a, const Pxe__Host *host, ProtobufCBinaryData mac, const char *profile);
/* Returns false, with the refusal, if the machine is locked and the effect of the profile is unknown. */
bool once_check_declared(struct apply *a, const Pxe__Host *host, ProtobufCBinaryData mac,
	const Pxe__Profile *profile);
struct model_lock;
void once_refuse_undeclared(struct apply *a, const struct model_lock *lock, const char *profile);

/* ---- once_limit.c */
/* The time that an arming has by default; 0: no limit. */
uint32_t once_arming_limit_s(const struct model *model);
/* Once.lapses_ms of an arming that begins at `from_ms`. */
uint64_t once_lapses_ms(
	const struct model *model, const Pxe__Once *once, Pxe__Erases erases, uint64_t from_ms);
/* After a change of the arming limit: gives it to each arming that follows it and has not lapsed. */
void once_follow_arming_limit(struct apply *a);
/* When the state has reached STATE_LEVEL_LAPSE: starts the limits of what has had none. */
void once_start_limits(struct apply *a);
/* The clocks show that this much more time has passed than the cluster has counted. */
void once_count_lost_time(struct apply *a, uint64_t lost_ms);

/* ---- apply_permit.c */
/* Returns DENIED for a card outside the target. An arming that would wait in vain ends with this reason. */
Pxe__Verdict once_refuse_machine(
	struct apply *a, const Pxe__Once *once, ProtobufCBinaryData mac, const char *reason);

/* ---- apply_power.c */
/* Records that the host's one-time installer, and if `includes_usual` its usual one, has stopped writing,
 * unless it started after `halted_ms`. */
void once_note_halt(
	struct apply *a, const Pxe__Host *host, uint64_t halted_ms, bool includes_usual);
/* CONFLICT, with the remedy, if the host may be writing its disk. It changes nothing. */
Pxe__Verdict once_check_reset(struct apply *a, const char *host);

/* ---- once_machine.c */
/* Before `old` is replaced by `next`, or removed (NULL). */
void once_machine_leave(struct apply *a, const Pxe__Host *old, const Pxe__Host *next);
/* After a claim or a rename: notes which machine has the boot of a host without MAC addresses. */
void once_machine_note_claim(struct apply *a, const char *host);
/* After `host` was stored: it takes over what its machine has from an earlier host. */
void once_machine_join(struct apply *a, const Pxe__Host *host, bool is_new);
/* As msg_host_id(), but with the scope of a circuit. */
ProtobufCBinaryData once_machine_id(const struct model *model, const Pxe__Host *host, size_t index,
	uint8_t room[MSG_CIRCUIT_KEY_MAX]);
/* Tells the open boots that their profile has changed; NULL: all of them. */
void once_machine_on_profile(struct apply *a, const char *profile);
/* Stops the boots that the locks of their hosts cover: that of `host`, or of all if it is NULL. */
void once_machine_on_lock(struct apply *a, const Pxe__Host *host);

/* After a command that has changed the configuration: tells the tries what their hosts now inherit. */
void once_machine_on_scopes(struct apply *a);
/* After the record of a card has changed, which may have put its host into other groups. */
void once_machine_on_card(struct apply *a, ProtobufCBinaryData mac);
/* A card of `host`, which may be NULL, tries to boot. Stops the erasing boot that a lock refuses to it. */
void once_machine_on_start(struct apply *a, const Pxe__Host *host, ProtobufCBinaryData mac);
/* Stops a boot that a lock has refused. No change of the configuration is the cause. */
void once_machine_stop_refused(struct apply *a, const Pxe__Once *once, const char *reason);

/* ---- apply_seen.c */
/* Stores Machine.usual_claim. `host` may be NULL. */
void apply_seen_usual_claim(struct apply *a, const Pxe__Host *host, const Pxe__BootClaim *claim);
/* Removes the usual claims of the host whose installer reports this result. Returns false if it had none. */
bool apply_seen_usual_result(struct apply *a, const Pxe__Host *host, const Pxe__BootEnd *end);

#endif
