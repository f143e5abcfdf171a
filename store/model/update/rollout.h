/* store/model/update/rollout.h: what the files that change rollouts share. Private to store/model.
 *
 * A change works on a shallow copy of the stored Rollout, and ends with rollout_put(). */
#ifndef STORE_MODEL_UPDATE_ROLLOUT_H
#define STORE_MODEL_UPDATE_ROLLOUT_H

#include "store/model/lookup/lookup_rollout.h"
#include "store/model/update/mutate.h"

#define ROLLOUT_TEXT_BYTES 640

/* ---- rollout_pin.c */
/* A heap copy of the profile, with its images named by the digests that they have now. A built-in
 * profile is NULL, and so is its copy. */
Pxe__Profile *rollout_pin(const struct model *model, const Pxe__Profile *profile);
/* The profile with which the rollout would arm a host now; NULL for a built-in one. */
const Pxe__Profile *rollout_profile_now(const struct model *model, const Pxe__Rollout *rollout);
/* Does the installer that this boot has loaded ask for a permit? Does it erase without one? */
bool rollout_try_asks_permit(
	const struct model *model, const Pxe__Rollout *rollout, const Pxe__Once *once);
bool rollout_try_erases_unasked(
	const struct model *model, const Pxe__Rollout *rollout, const Pxe__Once *once);
/* A pinned image version that no longer exists; NULL: none. */
const char *rollout_lost_image(const struct model *model, const Pxe__Rollout *rollout);
/* The value that the variable `disk` has for the host and the pinned profile; NULL: none. */
const char *rollout_disk_value(
	const struct model *model, const Pxe__Host *host, const Pxe__Profile *profile);
uint64_t rollout_disk_hash(const char *value);
/* Sets the host's plan, which borrows `disk`. With NULL or a nameless disk, it has only the rule. */
void rollout_plan_disk(const struct model *model, Pxe__RolloutHost *host, Pxe__Disk *disk);

/* ---- rollout_ready.c. ret_text gets the reason. */
/* `once` is the host's open boot, or NULL if it is about to be armed. */
bool rollout_gets_no_permit(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, const Pxe__Once *once, char ret_text[ROLLOUT_TEXT_BYTES]);
/* For a host that is active, or whose turn has come. */
bool rollout_is_unready(const struct model *model, const Pxe__Rollout *rollout,
	const Pxe__RolloutHost *entry, char ret_text[ROLLOUT_TEXT_BYTES]);

/* ---- rollout_answers.c */
/* Do the arguments, scripts or templates of the profile name the variable? */
bool rollout_names_variable(const Pxe__Profile *profile, const char *name);
/* Have the answers or the disk rule of the profile changed since the rollout pinned it? */
bool rollout_has_old_answers(const struct model *model, const Pxe__Rollout *rollout);

/* ---- rollout_table.c */
/* Stores a copy, and ends the rollout if no host is left. What *rollout borrows is invalid afterwards. */
void rollout_put(struct apply *a, Pxe__Rollout *rollout);
/* Stores a copy of `host` and counts it. `old` is the stored record, or NULL. */
void rollout_put_host(struct apply *a, Pxe__Rollout *rollout, const Pxe__RolloutHost *old,
	Pxe__RolloutHost *host);
/* Adds an entry to the audit log. */
void rollout_audit(struct apply *a, const Pxe__Rollout *rollout, const char *what);
/* No rollout will arm the host any more. */
void rollout_withdraw(struct apply *a, const char *host, Pxe__RolloutCause cause, const char *text);
/* Before the rollout `number`, or an operator (0), arms the host: it leaves the other rollouts. */
void rollout_on_arming(struct apply *a, const char *host, uint64_t number, Pxe__Erases erases);
/* After a report: an installer may have succeeded although a harmless boot has replaced its own. */
void rollout_on_report(struct apply *a, const char *host);
/* Withdraws locked hosts from the rollouts that may erase: this host, or all if it is NULL. */
void rollout_on_lock(struct apply *a, const char *host);
void rollout_on_rename(struct apply *a, const char *host, const char *name);

/* ---- rollout_check.c */
Pxe__Verdict rollout_check_options(
	struct apply *a, const Pxe__RolloutOptions *options, size_t total);
Pxe__RolloutProblem rollout_check_host(struct apply *a, const Pxe__RolloutOptions *options,
	const Pxe__Profile *profile, const char *name, uint32_t position, size_t total);

/* ---- rollout_follow.c */
/* Pauses the rollout if it is open, and disarms the hosts that this kind of stop disarms. */
void rollout_stop(struct apply *a, Pxe__Rollout *rollout, Pxe__RolloutStop stop);
void rollout_cancel(struct apply *a, Pxe__Rollout *rollout, Pxe__RolloutStop stop);
/* Fails a host that is active or whose turn has come, and disarms it. That may stop the rollout. */
void rollout_fail(struct apply *a, Pxe__Rollout *rollout, const Pxe__RolloutHost *host,
	Pxe__RolloutCause cause, const char *text);
/* Fails such a host if rollout_is_unready(); one that has its permit only loses its further tries.
 * Returns whether it was unready. */
bool rollout_stop_unready(struct apply *a, Pxe__Rollout *rollout, const Pxe__RolloutHost *host);
/* The same for all active hosts of a stored rollout. */
bool rollout_stop_all_unready(struct apply *a, const Pxe__Rollout *stored);
/* Is the host installed, and awaited, although its system has no means to report? That happens if the
 * configuration has changed since the rollout's start, or if the rollout is older than the feature level. */
bool rollout_awaits_in_vain(const struct model *model, const Pxe__RolloutHost *host);
/* How long a host may take for a step that the rollout has started. */
uint64_t rollout_time_limit_ms(const Pxe__Rollout *rollout);
/* After each command: updates the hosts whose one-time boots or disk rules it has changed. */
void rollout_follow(struct apply *a, bool has_new_revision);
void rollout_on_recover(struct apply *a);

/* ---- once_limit.c */
/* BootOnce.within_s for the hosts of a rollout. */
uint32_t rollout_within_s(const struct model *model, const Pxe__RolloutOptions *options);
/* Sets Rollout.lapses_ms, after an operator's command or a host's success. */
void rollout_renew(const struct apply *a, Pxe__Rollout *rollout);

/* ---- apply_rollout_step.c */
void rollout_arm_batch(struct apply *a, Pxe__Rollout *rollout);

/* ---- the commands */
Pxe__Verdict apply_rollout_add(struct apply *a, const Pxe__RolloutAdd *add);
Pxe__Verdict apply_rollout_change(struct apply *a, const Pxe__RolloutChange *change);
Pxe__Verdict apply_rollout_step(struct apply *a, const Pxe__RolloutStep *step);
Pxe__Verdict apply_rollout_switch(struct apply *a, const Pxe__RolloutSwitch *command);

#endif
