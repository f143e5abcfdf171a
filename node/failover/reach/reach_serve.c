#include "node/failover/reach/reach_serve.h"

#include "proto/base/array.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_interface.h"

#define ROUTE_ROUNDS 2u
/* Sent in one round, for each member. Replication and beacons stay well below it. */
#define BUSY_BYTES 25000u
/* They tell the looped packets of the two tests from each other and from those of reach_plan.h. */
#define AS_NODE_PORT    7437
#define AS_MACHINE_PORT 7438

/* By the bits of ProbeKind. */
static const enum firewall_service services[REACH_KIND_BITS] = {
	FIREWALL_TFTP, FIREWALL_HTTP, FIREWALL_TFTP6, FIREWALL_HTTP6};

/* ---- a firewall that admits only machines */

/* A service address that the member owns, or its own address; 0: it has neither. */
static ipaddr address_of(const struct reach_scene *scene, size_t index, bool is6, bool prefers_own)
{
	const Pxe__Member *member = scene->reports.member[index].record;
	const ipaddr own_ip = msg_member_ip_on(member, scene->additional, is6);
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	const size_t count = prefers_own && own_ip != 0 ? 0 : model_places(scene->model, places);

	for (size_t i = 0; i < count; i++) {
		const ipaddr ip = msg_ip_get(places[i]->ip);

		if (places[i]->holder == member->id && ip_is6(ip) == is6 &&
			model_ip_is_on(scene->model, ip, scene->additional))
			return ip;
	}
	return own_ip;
}

/* A node without any IPv6 address probes from a link-local one. */
static ipaddr prober_address(const struct reach_scene *scene, bool is6)
{
	ipaddr ip = 0;

	for (size_t i = 0; i < scene->reports.count && ip == 0; i++)
		if (i != scene->reports.self && scene->reports.member[i].status != NULL)
			ip = address_of(scene, i, is6, true);
	return ip == 0 && is6 ? IP6(0xfe80000000000000, 1) : ip;
}

static bool is_closed(const struct reach_firewall *firewall, enum firewall_service service)
{
	return firewall_port_in(reach_firewall_closed(firewall, firewall_is6(service)), service) !=
	       0;
}

/* Returns the kinds in which this host's firewall drops a node's request, but not a machine's. */
static unsigned test_firewall(
	struct reach_serve *serve, const struct reach_scene *scene, unsigned kinds)
{
	struct reach_plan as_node = {0}, as_machine = {0};
	unsigned found = 0;

	for (unsigned i = 0; i < ARRAY_COUNT(services); i++) {
		const bool is6 = firewall_is6(services[i]);
		struct firewall_flow flow = scene->plan->flow[services[i]];

		if ((kinds >> i & 1) == 0)
			continue;
		flow.destination = address_of(scene, scene->reports.self, is6, false);
		if (flow.destination == 0)
			continue;
		flow.source_port = AS_MACHINE_PORT;
		as_machine.flow[services[i]] = flow;
		flow.source = prober_address(scene, is6);
		flow.source_port = AS_NODE_PORT;
		as_node.flow[services[i]] = flow;
	}
	reach_firewall_probe(&serve->as_node, &as_node, scene->link->index);
	reach_firewall_probe(&serve->as_machine, &as_machine, scene->link->index);
	for (unsigned i = 0; i < ARRAY_COUNT(services); i++)
		if (is_closed(&serve->as_node, services[i]) &&
			!is_closed(&serve->as_machine, services[i]))
			found |= 1u << i;
	return found;
}

/* ---- a round */

static void examine_host(struct reach_serve *serve, const struct reach_scene *scene,
	struct address_netlink *netlink, struct reach_evidence *evidence)
{
	const unsigned suspicion = reach_outcome_suspicion(&serve->outcome, &evidence->seen);
	struct address_usage usage = {0};

	evidence->refuted = test_firewall(serve, scene, suspicion) | serve->loaded;
	if (suspicion != 0)
		(void)address_netlink_usage(netlink, &usage);
	evidence->is_enslaved = usage.is_enslaved;
	evidence->is_excused =
		serve->sent_bytes != 0 &&
		usage.sent_bytes > serve->sent_bytes + BUSY_BYTES * scene->reports.count;
	serve->sent_bytes = usage.sent_bytes;
}

/* A port of a bridge misses the replies to its ARP requests, and so seems to be on another segment. */
static void pause_tests(
	struct reach_serve *serve, const struct reach_scene *scene, struct address_netlink *netlink)
{
	struct address_usage usage = {0};

	reach_prober_reset(&serve->prober);
	serve->routes = (struct reach_routes){0};
	serve->outcome = (struct reach_outcome){.own_proven = serve->outcome.own_proven,
		.service_proven = serve->outcome.service_proven};
	if (!scene->reports.is_separated || address_netlink_usage(netlink, &usage) != 0 ||
		!usage.is_enslaved)
		return;
	serve->outcome.fault = PXE__SERVE_FAULT__SERVE_FAULT_ENSLAVED;
	serve->outcome.conditions = CONDITION_BIT(ENSLAVED);
}

bool reach_serve_step(struct reach_serve *serve, const struct reach_scene *scene,
	struct address_netlink *netlink, bool is_explained)
{
	const struct reach_prober_results results = serve->prober.results;
	const struct reach_routes routes = serve->routes;
	const uint64_t conditions = serve->outcome.conditions;

	if (scene->reports.self < scene->reports.count && scene->reports.count > 1) {
		struct reach_evidence evidence = reach_reports_sum(&scene->reports);

		reach_prober_step(&serve->prober, scene);
		if (serve->rounds++ % ROUTE_ROUNDS == 0)
			reach_routes_step(&serve->routes, scene, netlink, evidence.other_has_path);
		examine_host(serve, scene, netlink, &evidence);
		evidence.is_excused = evidence.is_excused || is_explained;
		evidence.missed = serve->missed;
		evidence.path_fault = serve->routes.fault;
		reach_outcome_step(&serve->outcome, &evidence);
	} else {
		pause_tests(serve, scene, netlink);
	}
	serve->loaded = serve->missed = 0;
	return memcmp(&results, &serve->prober.results, sizeof results) != 0 ||
	       routes.pathless_subnet != serve->routes.pathless_subnet ||
	       routes.has_path_for != serve->routes.has_path_for ||
	       conditions != serve->outcome.conditions;
}

void reach_serve_fill_status(const struct reach_serve *serve, Pxe__PeerStatus *status)
{
	status->service_probes_passed = serve->prober.results.service_passed;
	status->service_probes_failed = serve->prober.results.service_failed;
	status->own_probes_passed = serve->prober.results.own_passed;
	status->own_probes_failed = serve->prober.results.own_failed;
	status->pathless_subnet = serve->routes.pathless_subnet;
	status->has_path_for = serve->routes.has_path_for;
	status->conditions |= serve->outcome.conditions;
	status->serve_fault = serve->outcome.fault;
	status->failed_probes = serve->outcome.failed;
}

void reach_serve_init(struct reach_serve *serve)
{
	*serve = (struct reach_serve){0};
	reach_firewall_init(&serve->as_node);
	reach_firewall_init(&serve->as_machine);
}

void reach_serve_fini(struct reach_serve *serve)
{
	reach_prober_reset(&serve->prober);
	reach_firewall_fini(&serve->as_node);
	reach_firewall_fini(&serve->as_machine);
}
