#include "node/failover/reach/reach_reports.h"

#include <assert.h>

_Static_assert(MODEL_MEMBERS_MAX <= 64 / REACH_KIND_BITS, "the results fit into PeerStatus");

static struct reach_member read_member(
	const struct replica_view *view, const char *additional, const Pxe__Member *record)
{
	struct reach_member member = {.record = record};

	for (unsigned i = 0; i < view->member_count; i++) {
		const struct replica_member_view *seen = &view->member[i];
		const Pxe__PeerStatus *status = replica_status_on(seen, additional);

		if (seen->id != record->id || record->role != PXE__MEMBER_ROLE__MEMBER_FULL ||
			seen->heard_ms_ago >= REPLICA_SILENCE_MS ||
			FITNESS_HAS(seen->fitness, STOPPING) || status->segment_weight == 0 ||
			status->lacks_address ||
			(status->busy_tftp_port | status->busy_http_port) != 0)
			continue;
		member.status = status->segment_unheard == 0 ? status : NULL;
		member.loses_probes =
			seen->status.saturated || fitness_is(seen->fitness, FITNESS_STALLED);
	}
	return member;
}

static unsigned kinds_in(uint64_t results, size_t member)
{
	return results >> member * REACH_KIND_BITS & REACH_ALL;
}

/* One node that succeeds shows that the failure of another is that node's own. */
static struct reach_seen read_probes(const struct reach_reports *reports, size_t member)
{
	struct reach_seen seen = {0};

	for (size_t i = 0; i < reports->count; i++) {
		const Pxe__PeerStatus *status = reports->member[i].status;

		if (status == NULL)
			continue;
		seen.service.passed |= kinds_in(status->service_probes_passed, member);
		seen.own.passed |= kinds_in(status->own_probes_passed, member);
		seen.is_doubted |=
			kinds_in(status->service_probes_failed | status->own_probes_failed,
				member) != 0;
		if (reports->member[i].loses_probes)
			continue;
		seen.service.failed |= kinds_in(status->service_probes_failed, member);
		seen.own.failed |= kinds_in(status->own_probes_failed, member);
	}
	seen.service.failed &= ~seen.service.passed;
	seen.own.failed &= ~seen.own.passed;
	return seen;
}

void reach_reports_read(const struct model *model, const struct replica_view *view,
	const char *additional, struct reach_reports *ret_reports)
{
	const Pxe__Member *records[MODEL_MEMBERS_MAX];
	const size_t count = model_members(model, records, MODEL_MEMBERS_MAX);

	ret_reports->count = ret_reports->self = count;
	ret_reports->is_separated =
		replica_status_on(&view->member[0], additional)->segment_unheard != 0;
	for (size_t i = 0; i < count; i++) {
		ret_reports->member[i] = read_member(view, additional, records[i]);
		if (records[i]->id == view->self && ret_reports->member[i].status != NULL)
			ret_reports->self = i;
	}
	for (size_t i = 0; i < count; i++)
		ret_reports->member[i].seen = read_probes(ret_reports, i);
}

struct reach_evidence reach_reports_sum(const struct reach_reports *reports)
{
	assert(reports->self < reports->count);
	struct reach_evidence evidence = {.seen = reports->member[reports->self].seen};

	for (size_t i = 0; i < reports->count; i++) {
		const struct reach_member *other = &reports->member[i];

		if (i == reports->self || other->status == NULL)
			continue;
		const struct reach_result result = reach_seen_result(&other->seen);
		const bool has_path = (other->status->has_path_for >> reports->self & 1) != 0;

		evidence.elsewhere.passed |= result.passed;
		evidence.elsewhere.failed |= result.failed;
		evidence.other_has_path |= has_path;
	}
	return evidence;
}
