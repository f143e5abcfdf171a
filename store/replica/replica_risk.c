#include "store/replica/replica_risk.h"

#include "store/replica/replica_impl.h"

/* The machine of a host at risk may be seen without a new revision. */
#define RISKS_FRESH_MS 5000

static bool is_current(const struct replica *r)
{
	return r->risks.revision == model_revision(r->model);
}

void replica_risk_tick(struct replica *r)
{
	if (r->risk_search.stage == UPGRADE_IDLE || !upgrade_search_step(&r->risk_search, r->model))
		return;
	r->risks = r->risk_search.risks;
	r->risks_ms = r->now_ms;
}

static void search(struct replica *r)
{
	if (r->risk_search.stage != UPGRADE_IDLE)
		return;
	upgrade_search_begin(&r->risk_search, r->model);
	replica_risk_tick(r);
}

const struct upgrade_risks *replica_risks(struct replica *r)
{
	if (!is_current(r) || (r->risks.total > 0 && r->now_ms - r->risks_ms >= RISKS_FRESH_MS))
		search(r);
	return &r->risks;
}

bool replica_risks_cover(struct replica *r, uint64_t revision)
{
	const uint64_t searched = replica_risks(r)->revision;

	/* A state that has replaced this node's may have a lower revision. */
	return is_current(r) || (searched >= revision && searched < model_revision(r->model));
}

bool replica_risk_is_excluded(struct replica *r)
{
	if (!is_current(r))
		search(r);
	return is_current(r) && r->risks.total == 0;
}
