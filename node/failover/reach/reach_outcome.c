#include "node/failover/reach/reach_outcome.h"

#define PAUSE_DOUBLINGS 4u

struct reach_result reach_seen_result(const struct reach_seen *seen)
{
	const unsigned rest = ~(seen->service.passed | seen->service.failed);

	return (struct reach_result){seen->service.passed | (seen->own.passed & rest),
		seen->service.failed | (seen->own.failed & rest)};
}

/* A probe that has never passed may meet a filter that admits only machines. */
unsigned reach_outcome_suspicion(const struct reach_outcome *outcome, const struct reach_seen *seen)
{
	const unsigned proven = outcome->missed | outcome->own_proven |
				(outcome->service_proven & seen->service.failed);

	return reach_seen_result(seen).failed & proven & ~outcome->refuted;
}

/* A switch port that admits only machines stops all probes of a family, as a closed one does. Only a
 * machine can tell the two apart. Returns the kinds that wait for one. */
static unsigned undecided(
	const struct reach_outcome *outcome, const struct reach_evidence *evidence)
{
	const struct reach_seen *seen = &evidence->seen;
	const unsigned passed = seen->own.passed | seen->service.passed;
	unsigned kinds = 0;

	if (evidence->is_enslaved || seen->own.failed == 0 || outcome->failed != 0)
		return 0;
	for (unsigned is6 = 0; is6 <= 1; is6++)
		if ((passed & reach_kinds_of_family(is6)) == 0)
			kinds |= reach_kinds_of_family(is6);
	return kinds & ~outcome->missed;
}

static unsigned pause_rounds(const struct reach_outcome *outcome)
{
	return REACH_PAUSE_ROUNDS << (outcome->trials < PAUSE_DOUBLINGS ? outcome->trials
									: PAUSE_DOUBLINGS);
}

static void confirm(
	struct reach_outcome *outcome, const struct reach_evidence *evidence, unsigned failed)
{
	outcome->trials += outcome->failed != 0 && outcome->rounds >= pause_rounds(outcome);
	outcome->failed = failed;
	outcome->rounds = 0;
	if (evidence->is_enslaved)
		outcome->probe_fault = PXE__SERVE_FAULT__SERVE_FAULT_ENSLAVED;
	else if ((failed & evidence->seen.own.passed) != 0 &&
		 (failed & evidence->seen.own.failed) == 0)
		outcome->probe_fault = PXE__SERVE_FAULT__SERVE_FAULT_SERVICE_ADDRESS;
	else
		outcome->probe_fault = PXE__SERVE_FAULT__SERVE_FAULT_PROBES;
}

/* The kinds that no longer show a fault. If all nodes fail alike, a filter between them is likely. */
static unsigned acquitted(
	const struct reach_outcome *outcome, const struct reach_evidence *evidence)
{
	const unsigned cleared = evidence->seen.service.passed | outcome->refuted;
	const unsigned passed = reach_seen_result(&evidence->seen).passed;

	if (outcome->rounds >= pause_rounds(outcome) + REACH_TRIAL_ROUNDS)
		return REACH_ALL;
	if (outcome->probe_fault == PXE__SERVE_FAULT__SERVE_FAULT_SERVICE_ADDRESS)
		return cleared;
	/* A node may have no IPv6 address of its own, so the repair of IPv4 stands for both. */
	if ((outcome->failed & passed) != 0 &&
		(outcome->failed & reach_seen_result(&evidence->seen).failed) == 0)
		return REACH_ALL;
	return cleared | (evidence->elsewhere.failed & ~evidence->elsewhere.passed);
}

static void judge_probes(struct reach_outcome *outcome, const struct reach_evidence *evidence)
{
	const struct reach_seen *seen = &evidence->seen;
	const struct reach_result result = reach_seen_result(seen);

	outcome->service_proven |= seen->service.passed;
	outcome->own_proven |= seen->own.passed;
	outcome->is_passing = result.passed != 0 && !seen->is_doubted;
	outcome->refuted =
		(outcome->refuted | (evidence->refuted & result.failed)) & ~result.passed;
	outcome->missed = (outcome->missed | (evidence->missed & result.failed)) & ~result.passed;
	const unsigned failed = reach_outcome_suspicion(outcome, seen) & evidence->elsewhere.passed;

	outcome->rounds++;
	if (failed == 0 || evidence->is_excused)
		outcome->failing_rounds = 0;
	else if (outcome->failing_rounds < REACH_CONFIRM_ROUNDS)
		outcome->failing_rounds++;
	if (outcome->failing_rounds == REACH_CONFIRM_ROUNDS &&
		(failed & ~undecided(outcome, evidence)) != 0)
		confirm(outcome, evidence, failed);
	else
		outcome->failed &= ~acquitted(outcome, evidence);
	if (outcome->failed == 0) {
		outcome->probe_fault = PXE__SERVE_FAULT__SERVE_FAULT_NONE;
		outcome->trials = outcome->rounds = 0;
	}
}

static uint64_t probe_conditions(const struct reach_outcome *outcome)
{
	if (outcome->failed == 0)
		return 0;
	if (outcome->rounds >= pause_rounds(outcome))
		return CONDITION_BIT(ON_TRIAL);
	if (outcome->probe_fault == PXE__SERVE_FAULT__SERVE_FAULT_ENSLAVED)
		return CONDITION_BIT(ENSLAVED);
	if ((outcome->failed & reach_kinds_of_family(false)) == 0)
		return CONDITION_BIT(PROBES_FAIL_IP6);
	return outcome->probe_fault == PXE__SERVE_FAULT__SERVE_FAULT_SERVICE_ADDRESS
		       ? CONDITION_BIT(ADDRESS_FILTER)
		       : CONDITION_BIT(PROBES_FAIL);
}

void reach_outcome_step(struct reach_outcome *outcome, const struct reach_evidence *evidence)
{
	judge_probes(outcome, evidence);
	if (evidence->path_fault == PXE__SERVE_FAULT__SERVE_FAULT_NONE)
		outcome->pathless_rounds = 0;
	else if (outcome->pathless_rounds < REACH_CONFIRM_ROUNDS)
		outcome->pathless_rounds =
			evidence->other_has_path ? outcome->pathless_rounds + 1 : 0;
	const bool lacks_path = outcome->pathless_rounds == REACH_CONFIRM_ROUNDS;

	outcome->fault = lacks_path ? evidence->path_fault : outcome->probe_fault;
	outcome->conditions =
		probe_conditions(outcome) |
		CONDITION_IF(outcome->fault == PXE__SERVE_FAULT__SERVE_FAULT_NO_ROUTE, NO_ROUTE) |
		CONDITION_IF(outcome->fault == PXE__SERVE_FAULT__SERVE_FAULT_RP_FILTER, RP_FILTER);
}
