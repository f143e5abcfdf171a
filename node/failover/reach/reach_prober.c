#include "node/failover/reach/reach_prober.h"

#include "node/failover/reach/reach_peers.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_interface.h"

#include <assert.h>

#define PERIOD_ROUNDS 5u
#define RARE_ROUNDS   120u /* for a node's own address, while machines use its service addresses */

static_assert(PERIOD_ROUNDS + REACH_FETCH_ROUNDS + REACH_CONFIRM_ROUNDS <= REACH_NOTICE_ROUNDS,
	"failing probes are found in time");

static bool is_doubted(const struct reach_member *member)
{
	return member->seen.is_doubted || member->status->failed_probes != 0;
}

static bool is_target(const struct reach_reports *reports, size_t member)
{
	if (member >= reports->count || member == reports->self ||
		reports->member[member].status == NULL)
		return false;
	size_t before = member;

	/* The probes of a node that is in doubt may not get out. */
	do
		before = (before + reports->count - 1) % reports->count;
	while (before != reports->self &&
		(reports->member[before].status == NULL || is_doubted(&reports->member[before])));
	return before == reports->self || is_doubted(&reports->member[member]);
}

static void forget(struct reach_probe *probe)
{
	reach_fetch_close(probe->fetch);
	*probe = (struct reach_probe){0};
}

static void step_probe(struct reach_probe *probe, const struct reach_scene *scene,
	const Pxe__Member *member, ipaddr ip, unsigned period_rounds)
{
	const struct firewall_flow *flow = scene->plan->flow;
	const bool needs_http =
		flow[ip_is6(ip) ? FIREWALL_HTTP6 : FIREWALL_HTTP].destination_port != 0;

	if (probe->ip != ip || probe->member != member->id || !needs_http)
		forget(probe);
	if (ip == 0 || !needs_http)
		return;
	if (probe->fetch != NULL && reach_fetch_step(probe->fetch, &probe->result)) {
		reach_fetch_close(probe->fetch);
		probe->fetch = NULL;
	}
	if ((++probe->rounds < period_rounds && probe->ip != 0) || probe->fetch != NULL)
		return;
	const struct reach_fetch_target target = {ip,
		flow[ip_is6(ip) ? FIREWALL_TFTP6 : FIREWALL_TFTP].destination_port,
		(uint16_t)member->http_port};

	probe->member = member->id;
	probe->ip = ip;
	probe->rounds = 0;
	probe->fetch = reach_fetch_open(scene->loop, scene->link, target);
}

/* The index of the member that has the address now; else the number of members. */
static size_t owner_of(const struct reach_scene *scene, const Pxe__Place *place)
{
	const struct reach_reports *reports = &scene->reports;

	for (size_t i = 0; place != NULL && i < reports->count; i++) {
		const struct reach_member *member = &reports->member[i];

		if (member->record->id == place->holder && place->taken && member->status != NULL &&
			(member->status->held_slots >> place->slot & 1) != 0 &&
			model_ip_is_on(scene->model, msg_ip_get(place->ip), scene->additional))
			return i;
	}
	return reports->count;
}

static uint64_t bits_for(size_t member, unsigned kinds)
{
	return (uint64_t)kinds << member * REACH_KIND_BITS;
}

/* A node passes only if all its service addresses of a family do. */
static void step_service(struct reach_prober *prober, const struct reach_scene *scene)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX] = {NULL};
	uint64_t unproven = 0;

	(void)model_places(scene->model, places);
	for (size_t i = 0; i < MODEL_SERVICE_MAX; i++) {
		struct reach_probe *probe = &prober->service[i];
		const size_t owner = owner_of(scene, places[i]);

		if (places[i] == NULL || !is_target(&scene->reports, owner)) {
			forget(probe);
			continue;
		}
		const ipaddr ip = msg_ip_get(places[i]->ip);

		step_probe(probe, scene, scene->reports.member[owner].record, ip, PERIOD_ROUNDS);
		prober->results.service_passed |= bits_for(owner, probe->result.passed);
		prober->results.service_failed |= bits_for(owner, probe->result.failed);
		unproven |=
			bits_for(owner, reach_kinds_of_family(ip_is6(ip)) & ~probe->result.passed);
	}
	prober->results.service_passed &= ~unproven;
}

static void step_own(
	struct reach_prober *prober, const struct reach_scene *scene, size_t index, bool is6)
{
	struct reach_probe *probe = &prober->own[index][is6];
	const struct reach_member *member = &scene->reports.member[index];

	if (!is_target(&scene->reports, index)) {
		forget(probe);
		return;
	}
	const bool is_rare = !is_doubted(member) &&
			     (member->seen.service.passed & reach_kinds_of_family(is6)) != 0;

	step_probe(probe, scene, member->record,
		msg_member_ip_on(member->record, scene->additional, is6),
		is_rare ? RARE_ROUNDS : PERIOD_ROUNDS);
	prober->results.own_passed |= bits_for(index, probe->result.passed);
	prober->results.own_failed |= bits_for(index, probe->result.failed);
}

void reach_prober_step(struct reach_prober *prober, const struct reach_scene *scene)
{
	prober->results = (struct reach_prober_results){0};
	step_service(prober, scene);
	for (size_t i = 0; i < MODEL_MEMBERS_MAX; i++) {
		step_own(prober, scene, i, false);
		step_own(prober, scene, i, true);
	}
}

void reach_prober_reset(struct reach_prober *prober)
{
	prober->results = (struct reach_prober_results){0};
	for (size_t i = 0; i < MODEL_SERVICE_MAX; i++)
		forget(&prober->service[i]);
	for (size_t i = 0; i < MODEL_MEMBERS_MAX; i++) {
		forget(&prober->own[i][0]);
		forget(&prober->own[i][1]);
	}
}
