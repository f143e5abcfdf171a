/* sim_erase_check.c: P10, judged by what the operator was told, what the machines
 * were answered, and what they did to their disks. No node's state is read here.
 *
 * The cluster decides a request at some moment between its sending and its reply, so a request is
 * allowed if that interval overlaps a span of the operator's.
 */
#include "tests/sim/cluster/erase/sim_erase.h"

#include <assert.h>
#include <limits.h>

/* What the starts of one arming have done so far. */
struct tally {
	const struct sim_start *first;
	const struct sim_start *writer; /* the newest that wrote */
	unsigned tries;                 /* that the cluster must have counted */
	unsigned permits;
	uint64_t acknowledged_us; /* the first result; 0: none */
	bool has_number;          /* the newest try has a boot number */
	bool has_permit;          /* the newest try got one */
	bool has_success;         /* some start of the newest try has succeeded */
};

struct sim_span *sim_span_open(struct sim *sim, enum sim_span_kind kind, uint32_t machines)
{
	assert(sim->erase->span_count < SIM_SPANS_MAX);
	struct sim_span *span = &sim->erase->spans[sim->erase->span_count++];

	*span = (struct sim_span){.kind = kind,
		.machines = machines,
		.time = {sim->now_us, SIM_OPEN},
		.erasures_shown = UINT_MAX};
	return span;
}

struct sim_start *sim_start_new(struct sim *sim, const struct sim_start *start)
{
	assert(sim->erase->start_count < SIM_STARTS_MAX);
	struct sim_start *copy = &sim->erase->starts[sim->erase->start_count++];

	*copy = *start;
	return copy;
}

static void require(struct sim *sim, bool holds, const struct sim_start *start, const char *text)
{
	if (holds)
		return;
	sim->failed_client = (int)start->machine;
	sim_fail(sim, SIM_ERASURE, "machine %u, with the script of %.3f s (%s), %s", start->machine,
		(double)start->script.until_us / SIM_S, sim_installer_names[start->installer],
		text);
}

static bool covers(const struct sim_span *span, unsigned machine, struct sim_interval time)
{
	return (span->machines >> machine & 1) != 0 && span->time.from_us <= time.until_us &&
	       time.from_us < span->time.until_us;
}

static bool is_allowed(const struct sim_erase *erase, enum sim_span_kind kind, unsigned machine,
	struct sim_interval time)
{
	for (unsigned i = 0; i < erase->span_count; i++)
		if (erase->spans[i].kind == kind && covers(&erase->spans[i], machine, time))
			return true;
	return false;
}

/* An arming whose answer was lost in a disaster is recognised only by its time. NULL: none. */
static const struct sim_span *arming_of(
	const struct sim_erase *erase, const struct sim_start *start)
{
	const struct sim_span *unanswered = NULL;

	if (start->attempt != NULL)
		return start->attempt;
	for (unsigned i = erase->span_count; i-- > 0;) {
		const struct sim_span *span = &erase->spans[i];

		/* A repeated command has taken over the installer that was loading. */
		if (span->kind == SIM_SPAN_ARMED && span->armed_ms == start->armed_ms &&
			(span->machines >> start->machine & 1) != 0 && start->has_written &&
			start->installer == SIM_INSTALLER_PERMIT &&
			span->installer == start->installer &&
			span->time.from_us <= start->permit.until_us)
			return span;
		if (span->kind != SIM_SPAN_ARMED || !covers(span, start->machine, start->script))
			continue;
		if (span->armed_ms == start->armed_ms)
			return span;
		if (span->armed_ms == 0)
			unanswered = span;
	}
	return unanswered;
}

static bool follows_result(const struct tally *tally, struct sim_interval time)
{
	return tally->acknowledged_us != 0 && tally->acknowledged_us <= time.from_us;
}

/* Without boot numbers and permits, the cluster may take a quick restart for a repeated request. */
static void check_script(struct sim *sim, const struct sim_span *arming,
	const struct sim_start *start, struct tally *tally)
{
	require(sim, !follows_result(tally, start->script), start,
		"got an installer after its result was acknowledged");
	if (tally->tries == 0 || tally->has_permit || (tally->has_number && start->has_number)) {
		tally->tries++;
		tally->has_number = tally->has_permit = tally->has_success = false;
	}
	tally->has_number = start->has_number;
	require(sim, tally->tries <= arming->tries, start, "got more tries than it was armed for");
}

static void check_permit(struct sim *sim, const struct sim_span *arming,
	const struct sim_start *start, struct tally *tally)
{
	struct sim_interval time = start->permit;

	/* A lock lets an installation finish whose permit was committed, though its reply was lost. */
	if (arming->is_ended_by_lock)
		time.from_us = start->first_permit_us;
	/* The survivor of a pair lets a try finish that has begun. */
	if (arming->time.until_us == sim->took_over_us)
		time = start->script;
	require(sim, covers(arming, start->machine, time), start,
		"got a permit after it was disarmed");
	require(sim, !follows_result(tally, start->permit), start,
		"got a permit after its result was acknowledged");
	tally->has_permit = true;
	tally->permits++;
	tally->tries += start->is_rerun;
	require(sim, tally->permits <= arming->tries, start,
		"was erased more often than it was armed for");
	require(sim, tally->permits <= arming->erasures_shown, start,
		"was erased, but the cancelled boot does not show it");
}

/* A request that does not name its arming looks like that of a usual profile to a cluster that has
 * lost the arming. */
static bool is_forgotten(const struct sim_erase *erase, const struct sim_start *start)
{
	return !start->names_arming && start->script.from_us < erase->disaster_us;
}

static void check_start(struct sim *sim, const struct sim_start *start, struct tally *tallies)
{
	const struct sim_erase *erase = sim->erase;
	bool has_permit = start->has_written && start->installer == SIM_INSTALLER_PERMIT;

	require(sim, is_allowed(erase, SIM_SPAN_UNLOCKED, start->machine, start->script), start,
		"got an installer while it was locked");
	require(sim,
		!has_permit || is_allowed(erase, SIM_SPAN_UNLOCKED, start->machine, start->permit),
		start, "got a permit while it was locked");
	require(sim, !has_permit || !start->has_foreign_answers, start,
		"got a permit with the answers of another machine");
	if (start->armed_ms == 0) {
		require(sim, is_allowed(erase, SIM_SPAN_USUAL, start->machine, start->script),
			start, "got an installer that is not its usual profile");
		return;
	}
	const struct sim_span *arming = arming_of(erase, start);
	require(sim, arming != NULL, start, "got an installer while it was not armed");
	struct tally *tally = &tallies[arming - erase->spans];
	if (tally->first == NULL)
		tally->first = start;
	require(sim, tally->first->machine == start->machine, start,
		"is the second machine that got this one-time boot");
	if (!start->is_rerun)
		check_script(sim, arming, start, tally);
	if (has_permit && !is_forgotten(erase, start))
		check_permit(sim, arming, start, tally);
	if (!start->has_written)
		return;
	tally->writer = start;
	tally->has_success = start->has_succeeded || (tally->has_success && !has_permit);
	if (tally->acknowledged_us == 0)
		tally->acknowledged_us = start->acknowledged_us;
}

/* A success that the operator has not been shown yet completes a repetition of its command. */
static bool repeats_success(const struct sim_erase *erase, const struct sim_span *arming)
{
	const struct sim_start *newest = NULL;

	for (unsigned i = 0; i < erase->start_count; i++) {
		const struct sim_start *start = &erase->starts[i];

		if ((arming->machines >> start->machine & 1) != 0 && start->has_written &&
			start->armed_ms != 0 && start->armed_ms < arming->armed_ms)
			newest = start;
	}
	if (newest == NULL || newest->installer != arming->installer || !newest->has_succeeded)
		return false;
	const struct sim_span *earlier = arming_of(erase, newest);

	return earlier == NULL || !earlier->is_shown_installed;
}

/* A repeated command continues the boot of an installer that is loading, and is checked for its result. */
static bool is_taken_over(const struct sim_erase *erase, const struct sim_span *arming)
{
	for (const struct sim_span *later = arming + 1; later < erase->spans + erase->span_count;
		later++)
		if (later->is_shown_installed && later->armed_ms == arming->armed_ms &&
			later->machines == arming->machines)
			return true;
	return false;
}

static void check_installed(
	struct sim *sim, const struct sim_span *arming, const struct tally *tally)
{
	if (!arming->is_shown_installed || tally->has_success ||
		is_taken_over(sim->erase, arming) ||
		(tally->first == NULL && repeats_success(sim->erase, arming)))
		return;
	sim->failed_client = __builtin_ctz(arming->machines);
	sim_fail(sim, SIM_ERASURE, "machine %d, armed at %.3f s, is shown as installed, but %s",
		sim->failed_client, (double)arming->time.from_us / SIM_S,
		tally->writer == NULL ? "nothing was written" : "its last try did not succeed");
}

void sim_erase_check(struct sim *sim)
{
	const struct sim_erase *erase = sim->erase;
	struct tally tallies[SIM_SPANS_MAX];

	for (unsigned i = 0; i < erase->span_count; i++)
		tallies[i] = (struct tally){.first = NULL};
	for (unsigned i = 0; i < erase->start_count; i++)
		check_start(sim, &erase->starts[i], tallies);
	for (unsigned i = 0; i < erase->span_count; i++)
		check_installed(sim, &erase->spans[i], &tallies[i]);
}
