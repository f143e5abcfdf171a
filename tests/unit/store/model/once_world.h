/* tests/unit/store/model/once_world.h: one world of once_explore_test.c, and how an event is applied to it. */
#ifndef TESTS_UNIT_MODEL_ONCE_WORLD_H
#define TESTS_UNIT_MODEL_ONCE_WORLD_H

#include "proto/wording/once_text.h"
#include "store/model/once/once_table.h"
#include "tests/unit/store/model/model_kit.h"

#include <inttypes.h>

#define HOUR_MS UINT64_C(3600000)
#define YES     PXE__TOGGLE__TOGGLE_YES
#define NO      PXE__TOGGLE__TOGGLE_NO
#define END(x)  PXE__BOOT_END_KIND__BOOT_END_##x

/* ---- profiles */

enum kind {
	NOTHING,
	ASKS,
	BLIND,
	QUIET_ASKS,
	QUIET_BLIND,
	LIVE,
	INSPECT,
	MENU,
	SECRET,
	SECRET_LIVE
};

static const struct profile {
	const char *name;
	Pxe__Ends ends;
	bool erases, asks, secrets, adds_unit;
	enum kind edited; /* what an edit makes of it */
} profiles[] = {
	[NOTHING] = {.name = ""},
	[ASKS] = {"asks", PXE__ENDS__ENDS_REPORT, true, true, .adds_unit = true, .edited = BLIND},
	[BLIND] = {"blind", PXE__ENDS__ENDS_REPORT, true, .edited = ASKS},
	[QUIET_ASKS] = {"quiet-asks", PXE__ENDS__ENDS_ADDRESS, .erases = true, .asks = true},
	[QUIET_BLIND] = {"quiet-blind", PXE__ENDS__ENDS_ADDRESS, .erases = true},
	[LIVE] = {"live", PXE__ENDS__ENDS_ADDRESS, .edited = QUIET_BLIND},
	[INSPECT] = {"inspect", .ends = PXE__ENDS__ENDS_INVENTORY},
	[MENU] = {"menu", PXE__ENDS__ENDS_ADDRESS, .erases = true},
	[SECRET] = {"secret", PXE__ENDS__ENDS_REPORT, .erases = true, .asks = true, .secrets = true,
		.adds_unit = true},
	[SECRET_LIVE] = {"secret-live", PXE__ENDS__ENDS_ADDRESS, .secrets = true},
};

/* ---- a world. These two have only bytes, because they are part of its key. */

/* The newest arming, as the operator knows it. */
struct ledger {
	uint8_t armed, current; /* the profile's kind at the arming, and now */
	uint8_t tries_max, tries;
	bool is_open;     /* no stop and no result was acknowledged: further tries may begin */
	bool may_permit;  /* the current try may still get permits */
	bool has_written; /* a disk may have been written to for this arming */
};

/* The system that the machine has loaded last. Its reports may arrive after a restart. */
struct system {
	uint8_t kind;
	uint8_t permits; /* a bit for each disk */
	bool is_running, is_of_arming, has_secrets, has_reported;
	bool has_unit;      /* the system that it installs reports its first boot */
	bool must_ask;      /* it is certain that it asks before it writes */
	bool may_complete;  /* it does the job that is armed, on the host's machine */
	bool must_complete; /* and the cluster has all that it needs to know that */
};

struct world {
	Pxe__Once *once;
	uint64_t now_ms;
	struct ledger ledger;
	struct system system;
	uint64_t token_ms, boot, kernel; /* of the system; each is the time at which it began */
	uint32_t attempt;
	const struct world *parent;
	const struct move *move;
};

struct move {
	const char *name;
	/* Returns false if it cannot happen in this world. */
	bool (*make)(struct world *w, unsigned argument);
	unsigned argument;
};

static bool is_reached[256];
static size_t step_count;

static void require(const struct world *w, bool holds, const char *rule)
{
	char trace[2048] = "", later[sizeof trace];

	if (holds)
		return;
	for (; w->parent != NULL; w = w->parent) {
		memcpy(later, trace, sizeof later);
		snprintf(trace, sizeof trace, "\n  %.40s%.1900s", w->move->name, later);
	}
	fail_msg("broken: %s%s", rule, trace);
}

static char *text_of(const char *constant)
{
	return (char *)(uintptr_t)constant;
}

static char *number(uint64_t value, char room[24])
{
	snprintf(room, 24, "%" PRIu64, value);
	return room;
}

static struct once_event event_of(enum once_event_kind kind)
{
	return (struct once_event){kind, .text = "why"};
}

static struct once_load load_of(enum kind name, enum kind kind)
{
	const struct profile *profile = &profiles[kind];

	return (struct once_load){profiles[name].name, kind, "job", profile->ends,
		profile->erases ? PXE__ERASES__ERASES_YES : PXE__ERASES__ERASES_UNKNOWN,
		kind == MENU    ? PXE__TOGGLE__TOGGLE_UNSET
		: profile->asks ? YES
				: NO,
		.time_limit_ms = HOUR_MS};
}

static void set_record(struct world *w, Pxe__Once *once)
{
	if (w->once != w->parent->once)
		pxe__once__free_unpacked(w->once, NULL);
	w->once = once;
}

static bool is_installed(const Pxe__Once *once)
{
	return once_is_installation(once) && once_phase(once) == ONCE_PHASE(SUCCEEDED);
}

/* Returns whether the event was accepted. */
static bool step(struct world *w, struct once_event event)
{
	const bool had_succeeded = once_phase(w->once) == ONCE_PHASE(SUCCEEDED);
	const bool was_awaited = once_awaits_system(w->once);
	struct once_outcome outcome;

	if (w->once == NULL && event.kind != ONCE_ON_ARM && event.kind != ONCE_ON_SERIAL)
		return false;
	once_step(w->once, &event, w->now_ms, &outcome);
	step_count++;
	if (outcome.row != NULL)
		is_reached[outcome.row - once_table] = true;
	if (outcome.next != NULL || outcome.is_removed)
		set_record(w, outcome.next);
	if (outcome.next != NULL && once_is_withdrawn(w->once))
		require(w,
			strncmp(once_published(w->once).text, once_text_word(w->once),
				strlen(once_text_word(w->once))) == 0,
			"the text of a withdrawn boot begins with the word of its phase");
	if (was_awaited && !once_awaits_system(w->once) && is_installed(w->once))
		require(w,
			event.kind == ONCE_ON_FIRST_BOOT
				? event.end->first_boot->state == FIRST_BOOT(SUCCEEDED)
				: event.kind == ONCE_ON_SYSTEM && !w->system.has_unit,
			"only its own success confirms a system that has the unit");
	if (!had_succeeded && is_installed(w->once))
		require(w, event.kind == ONCE_ON_SUCCESS,
			"only a success completes an installation");
	return outcome.verdict == V(OK);
}

static void close_ledger(struct world *w)
{
	w->ledger.is_open = w->ledger.may_permit = false;
}

#endif
