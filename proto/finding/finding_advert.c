/* Findings about router advertisements on the nodes' IPv6 segments. */
#include "proto/finding/finding_impl.h"

#include "proto/base/remedy.h"
#include "proto/msg/msg_ip.h"

#define ROUTER_IP(router) TEXT_IP(msg_ip_get((router)->ip))

static void check_stateful(struct check *check, const char *subnet, const Pxe__Router *router)
{
	if (!router->managed)
		check_add(check, FOR_PEOPLE, FINDING_BAD,
			"router %s advertises without the managed flag, so iPXE and most operating "
			"systems request no address in subnet %s; set the flag on the router, " REMEDY
			"or run: "
			"pxectl subnet set %s --dhcpv6 stateless",
			ROUTER_IP(router), subnet, subnet);
	else if (router->autonomous)
		check_add(check, FOR_DOCTOR, FINDING_NOTE,
			"router %s advertises the prefix of subnet %s with the autonomous flag, so "
			"machines have a SLAAC address besides their lease; if that is not intended, "
			"clear the flag on the router",
			ROUTER_IP(router), subnet);
}

static void check_stateless(struct check *check, const char *subnet, const Pxe__Router *router)
{
	if (router->managed)
		check_add(check, FOR_PEOPLE, FINDING_WARN,
			"router %s advertises the managed flag, but subnet %s is stateless, so "
			"operating systems request addresses and get none; clear the flag on the "
			"router, " REMEDY "or run: pxectl subnet set %s --dhcpv6 stateful",
			ROUTER_IP(router), subnet, subnet);
	else if (!router->other)
		check_add(check, FOR_PEOPLE, FINDING_BAD,
			"router %s advertises without the other-configuration flag, so iPXE requests "
			"no boot file in subnet %s; set the flag on the router",
			ROUTER_IP(router), subnet);
}

static void check_routers(struct check *check, const Pxe__Segment6 *segment)
{
	Pxe__Router *const *routers = segment->routers;
	bool has_prefix = false, has_slaac = false;

	for (size_t i = 0; i < segment->n_routers; i++) {
		has_prefix = has_prefix || routers[i]->prefix;
		has_slaac = has_slaac || routers[i]->autonomous;
		if (segment->stateful)
			check_stateful(check, segment->subnet, routers[i]);
		else
			check_stateless(check, segment->subnet, routers[i]);
	}
	if (segment->n_routers > 1 && (routers[0]->managed != routers[1]->managed ||
					      routers[0]->other != routers[1]->other))
		check_add(check, FOR_PEOPLE, FINDING_WARN,
			"routers %s and %s advertise different DHCPv6 flags in subnet %s, and iPXE "
			"follows whichever answers first; give both the same flags",
			ROUTER_IP(routers[0]), ROUTER_IP(routers[1]), segment->subnet);
	if (segment->n_routers > 0 && segment->advertising == 0 &&
		!(segment->stateful ? has_prefix : has_slaac))
		check_add(check, FOR_PEOPLE, FINDING_WARN,
			"router %s does not advertise the prefix of subnet %s%s; add it on the router, " REMEDY
			"or run, for each IPv6 subnet of that link: pxectl subnet set %s --adverts on",
			ROUTER_IP(routers[0]), segment->subnet,
			segment->stateful ? ", so machines may not reach the nodes"
					  : " with the autonomous flag, so machines get no address",
			segment->subnet);
}

static void check_nodes(struct check *check, const Pxe__Segment6 *segment)
{
	if (segment->failed[0] != '\0')
		check_add(check, FOR_PEOPLE, FINDING_WARN,
			"%s cannot send router advertisements for subnet %s; its boot interface needs "
			"IPv6 with a link-local address. Its log has the reason: journalctl -u "
			"pxecluster",
			segment->failed, segment->subnet);
	if (segment->unheard[0] != '\0')
		check_add(check, FOR_PEOPLE, FINDING_BAD,
			"the router advertisements of %s do not reach %s, so machines in subnet %s "
			"may not get them either; if the switches use RA guard (RFC 6105), allow "
			"the nodes' ports",
			segment->unheard, segment->unheard_by, segment->subnet);
	if (segment->n_routers == 0 && segment->advertising == 0 && segment->silent > 0)
		check_add(check, FOR_PEOPLE, FINDING_BAD,
			"no router advertises in subnet %s and the nodes' advertisements are off, so "
			"iPXE and most operating systems do not use DHCPv6; enable them on the "
			"router, " REMEDY "or run: pxectl subnet set %s --adverts auto",
			segment->subnet, segment->subnet);
}

static void check_segment(struct check *check, const Pxe__Segment6 *segment)
{
	size_t before = check->list->count;

	check_about(check, "adverts", segment->subnet);
	check_routers(check, segment);
	check_nodes(check, segment);
	if (check->list->count > before)
		return;
	if (segment->n_routers > 0)
		check_add(check, FOR_DOCTOR, FINDING_OK, "router %s advertises%s",
			ROUTER_IP(segment->routers[0]),
			segment->advertising > 0 ? ", and so do the nodes" : "");
	else if (segment->advertising > 0)
		check_add(check, FOR_DOCTOR, FINDING_NOTE,
			"no router advertises in subnet %s, so the nodes do; machines have no IPv6 "
			"default route",
			segment->subnet);
	else
		check_add(check, FOR_DOCTOR, FINDING_NOTE,
			"the nodes have not finished looking for routers in subnet %s",
			segment->subnet);
}

void check_adverts(struct check *check)
{
	const Pxe__Status *status = check->status;

	for (size_t i = 0; i < status->n_segments6; i++)
		check_segment(check, status->segments6[i]);
	check_about(check, "subnet", status->unreached_subnet6);
	if (status->unreached_subnet6[0] != '\0')
		check_add(check, FOR_PEOPLE, FINDING_WARN,
			"no node is known to be on the segment of IPv6 subnet %s, and no DHCPv6 "
			"relay has been heard since the nodes started. If it is the nodes' own "
			"segment, give the cluster a service address in it, or give it the "
			"--shared-network of their IPv4 subnet; otherwise configure a relay, "
			"or name its --interface",
			status->unreached_subnet6);
}
