#include "node/failover/reach/reach_serve.h"

#include "proto/base/array.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_interface.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_facts.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/state/levels.h"

#define ROUTE_ROUNDS 2u
/* Sent in one round, for each member. Replication and beacons stay well below it. */
#define BUSY_BYTES 25000u
/* They tell the looped packets of the two tests from each other and from those of reach_plan.h. */
#define AS_NODE_PORT    7437
#define AS_MACHINE_PORT 7438

/* By the bits of ProbeKind. */
static const enum firewall_service services[REACH_KIND_BITS] = {
	FIREWALL_TFTP, FIREWALL_HTTP, FIREWALL_TFTP6, FIREWALL_HTTP6};

/* ---- can this host exchange packets with each subnet that it serves?
 * No probe from the nodes' segment shows that, so the kernel is asked. A node publishes one subnet
 * without a path, and the others answer whether they have one. */

#define LOOKUPS_MAX 32u /* in one call */
#define WAITED_MAX  3u  /* then all nodes lack that path, and the search goes on */

struct search {
	struct reach_routes *routes;
	const struct reach_scene *scene;
	struct address_netlink *netlink;
	size_t number, end;
};

static Pxe__ServeFault look_up(const struct search *search, const Pxe__Subnet *subnet)
{
	const struct reach_reports *reports = &search->scene->reports;
	const ipaddr network = msg_ip_get(subnet->network_ip);
	const ipaddr machine_ip = network + (ip_last(network, subnet->prefix_len) - network) / 2;
	const ipaddr own_ip = msg_member_ip_on(
		reports->member[reports->self].record, search->scene->additional, ip_is6(network));

	switch (address_netlink_path(search->netlink, own_ip, machine_ip)) {
	case ADDRESS_PATH_NO_ROUTE: return PXE__SERVE_FAULT__SERVE_FAULT_NO_ROUTE;
	case ADDRESS_PATH_FILTERED: return PXE__SERVE_FAULT__SERVE_FAULT_RP_FILTER;
	case ADDRESS_PATH_OPEN: break;
	}
	return PXE__SERVE_FAULT__SERVE_FAULT_NONE;
}

/* A node without IPv6, or without IPv4, has a finding of its own and serves the other family. */
static bool is_served(const struct reach_scene *scene, const Pxe__Subnet *subnet)
{
	const struct reach_member *self = &scene->reports.member[scene->reports.self];

	return !msg_subnet_needs_no_node(subnet) &&
	       subnet->dhcp != PXE__SUBNET_DHCP__SUBNET_DHCP_OFF &&
	       strcmp(subnet->interface, scene->additional) == 0 &&
	       (msg_subnet_is6(subnet)
			       ? !self->status->ip6_disabled
			       : msg_member_ip_on(self->record, scene->additional, false) != 0);
}

/* Can any machine get an address there? */
static bool is_used(const struct model *model, const Pxe__Subnet *subnet)
{
	return model_dhcp_mode(model, subnet) != PXE__DHCP_MODE__DHCP_ON ||
	       msg_subnet_is6(subnet) || model_first_pool_in(model, subnet) != NULL ||
	       model_has_reservation_in(model, subnet);
}

static bool visit(void *ctx, const void *object)
{
	struct search *search = ctx;
	struct reach_routes *routes = search->routes;
	const struct reach_reports *reports = &search->scene->reports;
	const Pxe__Subnet *subnet = object;

	if (!is_served(search->scene, subnet))
		return true;
	const uint32_t hash = ip_hash(msg_ip_get(subnet->network_ip));

	for (size_t i = 0; i < reports->count; i++)
		if (i != reports->self && reports->member[i].status != NULL &&
			reports->member[i].status->pathless_subnet == hash &&
			look_up(search, subnet) == PXE__SERVE_FAULT__SERVE_FAULT_NONE)
			routes->has_path_for |= 1u << i;
	if (search->number++ != routes->next_subnet || routes->next_subnet == search->end)
		return true;
	routes->fault = look_up(search, subnet);
	if (routes->fault != PXE__SERVE_FAULT__SERVE_FAULT_NONE &&
		!is_used(search->scene->model, subnet))
		routes->fault = PXE__SERVE_FAULT__SERVE_FAULT_NONE;
	if (routes->fault == PXE__SERVE_FAULT__SERVE_FAULT_NONE)
		routes->next_subnet++;
	else
		routes->pathless_subnet = hash;
	return true;
}

/* Call it once a second. */
static void reach_routes_step(struct reach_routes *routes, const struct reach_scene *scene,
	struct address_netlink *netlink, bool other_has_path)
{
	struct search search = {routes, scene, netlink, .end = routes->next_subnet + LOOKUPS_MAX};
	const unsigned waited =
		routes->pathless_subnet == 0 || other_has_path ? 0 : routes->waited + 1;

	/* One call without a result keeps the answers about two subnets apart. */
	*routes = (struct reach_routes){.next_subnet = routes->next_subnet, .waited = waited};
	if (waited == WAITED_MAX)
		search.end = ++routes->next_subnet;
	model_each(scene->model, PXE__OBJECT_KIND__OBJECT_SUBNET, visit, &search);
	if (routes->next_subnet >= search.number)
		routes->next_subnet = 0;
}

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
