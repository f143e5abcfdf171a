/* store/model/once/once.h: the state machine of a one-time boot [P10]. Pure, but uses the heap.
 *
 * once_step() is the only way in which the record changes its phase. It is a function of the record,
 * one event and the time, and once_table.c lists its transitions. The callers decide who may cause an
 * event: they know the host, the machine and the locks, and this directory does not.
 *
 * - An arming records its job, whether it erases, the planned disk, and the number of tries.
 * - A try records what was loaded, whether that asks for a permit, the permit, and its end. It stays
 *   in the record until the machine loads something else that erases, because until then any request
 *   for a permit may come from it.
 * - Answers that can erase are recorded before they are served. That uses no try and ends no arming.
 * - A result names its try by a token, and counts only if that try is the newest.
 * - The report of the installed system's first boot is recorded once, and never changes the phase.
 * - An arming that may erase lapses, and each try has a time limit. A try begins only before the lapse or
 *   before the deadline of the previous one, so the last permit precedes the lapse plus the tries' limits.
 * - Every stop is one event with a cause. It leaves no further try and no further permit.
 */
#ifndef STORE_MODEL_ONCE_ONCE_H
#define STORE_MODEL_ONCE_ONCE_H

#include "proto/msg/admin.pb-c.h"
#include "proto/msg/command.pb-c.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/field/defaults.h"

#include <stdint.h>

/* Requests without a boot number belong to one try for this long after its claim. */
#define ONCE_SAME_BOOT_MS 120000
/* The time limit of a try whose profile has none. */
#define ONCE_TIME_LIMIT_MS (UINT64_C(3600000) * DEFAULT_TIME_LIMIT_H)
/* A failure overrides the success of an installation for this long. */
#define ONCE_MAY_FAIL_MS 120000
/* A boot with secrets lapses if they are not fetched this long after the arming or the claim. */
#define ONCE_GIVE_WITHIN_MS (UINT64_C(6) * 3600 * 1000)
#define ONCE_ERASURES_MAX   64 /* of one arming: disks times tries */
#define ONCE_TEXT_BYTES     256
#define ONCE_REASON_BYTES   240
#define ONCE_OUTPUT_MAX     1024 /* bytes of FirstBoot.output */

enum once_event_kind {
	ONCE_ON_ARM,      /* `other` has the request's fields; `load` */
	ONCE_ON_SERIAL,   /* only the serial of `other` is recorded */
	ONCE_ON_CLAIM,    /* `claim`, `load`, `node`, `pins_mac` */
	ONCE_ON_ANSWERS,  /* a template is requested; the members are those of a claim */
	ONCE_ON_CHANGE,   /* the configuration has changed: `load`, `revision` */
	ONCE_ON_GIVE,     /* `give`: the secrets are delivered */
	ONCE_ON_PERMIT,   /* `permit` is requested */
	ONCE_ON_PROGRESS, /* this and the next six have `end`, with the token of a try */
	ONCE_ON_ADDRESS,
	ONCE_ON_SUCCESS,
	ONCE_ON_FAILURE,
	ONCE_ON_RESTART,
	ONCE_ON_SYSTEM,
	ONCE_ON_FIRST_BOOT,
	ONCE_ON_INVENTORY,
	ONCE_ON_STOP,   /* `cause`, `text`, `revision`; for the time limit also `end` */
	ONCE_ON_USUAL,  /* the machine loads an erasing profile that is not a one-time boot */
	ONCE_ON_DETACH, /* the result is the record that the machine keeps when it leaves the host */
	ONCE_ON_NOTE,   /* the result tells which host's boot a machine has claimed */
	ONCE_ON_INHERIT, /* the host gets a machine that has kept `other` */
	ONCE_EVENTS
};

/* What a machine gets if it loads a profile now. */
struct once_load {
	const char *profile;
	uint64_t hash; /* of the profile and the host */
	const char *job;
	Pxe__Ends ends;
	Pxe__Erases erases;
	Pxe__Toggle asks_permit;
	uint64_t time_limit_ms;
	bool expects_permit; /* as in OnceTry */
};

struct once_event {
	enum once_event_kind kind;
	const Pxe__Once *other;
	struct once_load load;
	const Pxe__BootClaim *claim;
	const Pxe__BootGive *give;
	const Pxe__BootPermit *permit;
	const Pxe__BootEnd *end;
	uint64_t node;
	bool pins_mac; /* all tries go to the machine that claims the first */
	bool is_plain; /* the rollout of this arming only switches power for a plain `boot once` */
	bool leaves_power;      /* as `is_plain`, but it sends no power command either */
	bool takes_late_result; /* with `end`: the state has STATE_LEVEL_LATE_RESULTS */
	Pxe__OnceStop cause;
	const char *text;
	uint64_t revision; /* of the configuration that causes the event; 0: none does */
	/* For records of earlier levels, which do not store it: do the profiles of the record and of
	 * `other` erase now? */
	bool erases, other_erases;
	bool is_unbounded; /* the state is below STATE_LEVEL_LAPSE */
};

struct once_outcome {
	Pxe__Verdict verdict;
	char reason[ONCE_REASON_BYTES]; /* of a refusal, which may change the record too */
	const char *code;               /* of a refusal: a literal, or NULL */
	Pxe__Once *next;                /* on the heap; NULL: the record stays, or is removed */
	bool is_removed;
	const struct once_row *row; /* of once_table.h; NULL: none fits */
};

/* `once` is NULL if the host has no record. */
void once_step(const Pxe__Once *once, const struct once_event *event, uint64_t now_ms,
	struct once_outcome *ret_outcome);

/* ---- questions, for records of every level. `once` may be NULL. */

/* Does a request with this boot number ("": it has none) belong to the try that is loading? */
bool once_is_of_boot(const Pxe__Once *once, const char *boot, uint64_t now_ms);
/* Must the boot be claimed before it gets anything? So must one that has no try left, because the
 * claim ends the record. */
bool once_wants_claim(const Pxe__Once *once, const char *boot, uint64_t now_ms);
/* Does the boot get the profile: as the first try, the current one, or a further one? */
bool once_applies(const Pxe__Once *once, const char *boot, uint64_t now_ms);
/* Is an installer loading that waits for its permit, and would this arming load the same one? Only the
 * event's `load` is read. */
bool once_keeps_try(const Pxe__Once *once, const struct once_event *arming, uint64_t now_ms);
/* Has the try exceeded its time limit? */
bool once_is_late(const Pxe__Once *once, uint64_t now_ms);
/* The latest deadline that a menu or a queue may give the current try; UINT64_MAX: any. */
uint64_t once_latest_deadline_ms(const Pxe__Once *once);
/* Has it been unused for longer than its arming allows? */
bool once_exceeds_arming_limit(const Pxe__Once *once, uint64_t now_ms);
/* The same, or have its secrets waited too long? Whoever takes the host's MAC address could fetch them. */
bool once_has_lapsed(const Pxe__Once *once, uint64_t now_ms);
/* Has it failed because it lapsed before its first try? */
bool once_ended_unused(const Pxe__Once *once);
bool once_is_overdue(const Pxe__Once *once, uint64_t now_ms);
/* Has an installation succeeded so recently that a failure in its last steps still counts? */
bool once_may_still_fail(const Pxe__Once *once, uint64_t now_ms);
/* Have answers that may erase been served outside a try since the arming? `once` must exist. */
bool once_has_served(const Pxe__Once *once);
/* Is a report that names no try taken to come from the last one? */
bool once_expects_report(const Pxe__Once *once, uint64_t now_ms);
/* Can its system still get a permit, although the boot has succeeded? A boot that needs no report
 * succeeds as soon as its system is up. */
bool once_may_erase_late(const Pxe__Once *once, uint64_t now_ms);
bool once_awaits_inventory(const Pxe__Once *once);
/* The name of the boot's profile, or of the item of its menu that the machine has loaded. */
const char *once_loaded_profile(const Pxe__Once *once);
/* May the machine still run a system that a one-time boot has started? */
bool once_may_run(const Pxe__Once *once);
/* The same for the result of ONCE_ON_DETACH or ONCE_ON_NOTE, whose phase no longer tells. */
bool once_may_run_detached(const Pxe__Once *once);
/* May that be an installer which has not reported a result? `erases` is as in once_event. */
bool once_has_installer(const Pxe__Once *once, bool erases);
/* Is the machine's request for its answers recorded as the last try? */
bool once_answers_begin_try(const Pxe__Once *once, uint64_t now_ms);
/* Does that request show that a try without a boot number has left its boot loader? */
bool once_answers_end_loading(const Pxe__Once *once);
/* Would answers be served that neither a try nor Once.served_ms accounts for? */
bool once_answers_are_unrecorded(const Pxe__Once *once, uint64_t now_ms);
/* The time after which its last try is no longer taken to be running; 0: it has ended. */
uint64_t once_runs_until_ms(const Pxe__Once *once);
/* May its last try be writing a disk now? A stop or a new arming does not end an installer. */
bool once_may_be_writing(const Pxe__Once *once, uint64_t now_ms);
/* Did the cancel that has ended this boot come in time? A record of an earlier level does not know
 * what it has loaded, so `erases` says whether its profile might erase now. */
Pxe__Cancelled once_judge_cancel(const Pxe__Once *once, bool erases);

#endif
