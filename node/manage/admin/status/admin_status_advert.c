/* The IPv6 segments of a status: what the nodes report about router advertisements (node/lease/advert). */
#include "node/manage/admin/status/admin_status_impl.h"

#include "node/lease/advert/advert_link.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_settings.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/usage.h"

#include <string.h>

static void add_router(struct status_segment6 *segment, uint64_t identifier, uint32_t traits)
{
	size_t i = segment->message.n_routers;
	Pxe__Router *router = &segment->routers[i];

	if (identifier == 0)
		return;
	pxe__router__init(router);
	router->ip = (ProtobufCBinaryData){
		ip_write(IP6(0xfe80000000000000, identifier), segment->router_ip[i]),
		segment->router_ip[i]};
	router->managed = (traits & PXE__ROUTER_TRAIT__ROUTER_MANAGED) != 0;
	router->other = (traits & PXE__ROUTER_TRAIT__ROUTER_OTHER) != 0;
	router->prefix = (traits & PXE__ROUTER_TRAIT__ROUTER_PREFIX) != 0;
	router->autonomous = (traits & PXE__ROUTER_TRAIT__ROUTER_AUTONOMOUS) != 0;
	segment->router_list[segment->message.n_routers++] = router;
}

static void add_report(const struct status *status, struct status_segment6 *segment,
	const Pxe__Member *member, const Pxe__PeerStatus *report)
{
	const Pxe__Member *unheard =
		model_member(admin_model(status->admin), report->adverts_unheard);
	Pxe__Segment6 *message = &segment->message;

	message->advertising += report->advert_state == PXE__ADVERT_STATE__ADVERT_SENDING;
	message->silent += report->advert_state == PXE__ADVERT_STATE__ADVERT_SILENT;
	if (report->advert_state == PXE__ADVERT_STATE__ADVERT_FAILED)
		message->failed = member->name;
	/* A split segment has a finding of its own. */
	if (unheard != NULL && report->segment_unheard == 0) {
		message->unheard = unheard->name;
		message->unheard_by = member->name;
	}
	if (message->n_routers == 0) {
		add_router(segment, report->router, report->router_traits);
		add_router(segment, report->other_router, report->other_router_traits);
	}
}

static struct status_segment6 *find_segment(struct status *status, const Pxe__Subnet *subnet)
{
	for (size_t i = 0; i < status->message.n_segments6; i++)
		if (strcmp(status->segments6[i].message.subnet, subnet->name) == 0)
			return &status->segments6[i];
	return NULL;
}

static struct status_segment6 *add_segment(struct status *status, const Pxe__Subnet *subnet)
{
	struct status_segment6 *segment = &status->segments6[status->message.n_segments6];

	pxe__segment6__init(&segment->message);
	segment->message.subnet = subnet->name;
	segment->message.stateful = subnet->dhcpv6 == PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATEFUL;
	segment->message.routers = segment->router_list;
	status->segment6_list[status->message.n_segments6++] = &segment->message;
	return segment;
}

/* Stops at the first subnet that no node is on. */
static bool find_unreached(void *ctx, const void *object)
{
	struct status *status = ctx;
	const struct model *model = admin_model(status->admin);
	const Pxe__Subnet *subnet = object;

	if (!advert_link_serves(subnet) || msg_subnet_needs_no_node(subnet) ||
		find_segment(status, advert_link_main(model, subnet)) != NULL)
		return true;
	status->message.unreached_subnet6 = subnet->name;
	return false;
}

static void add_segments(struct status *status, const char *interface)
{
	const struct model *model = admin_model(status->admin);
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);

	for (size_t i = 0; i < count; i++) {
		const struct replica_member_view *seen =
			replica_view_member(&status->view, members[i]->id);
		const Pxe__Subnet *subnet =
			advert_link_main(model, model_own_subnet6(model, members[i], interface));
		if (subnet == NULL || members[i]->role != PXE__MEMBER_ROLE__MEMBER_FULL)
			continue;
		struct status_segment6 *segment = find_segment(status, subnet);
		segment = segment != NULL ? segment : add_segment(status, subnet);
		if (seen != NULL && seen->live &&
			replica_status_on(seen, interface)->advert_link == advert_link_key(subnet))
			add_report(status, segment, members[i], replica_status_on(seen, interface));
	}
}

void admin_status_fill_segments6(struct status *status)
{
	const struct model *model = admin_model(status->admin);
	struct model_interfaces additional = model_interfaces(model);
	bool has_relay = false;

	status->message.segments6 = status->segment6_list;
	add_segments(status, "");
	for (size_t i = 0; i < additional.count; i++)
		add_segments(status, additional.name[i]);
	for (unsigned i = 0; i < status->view.member_count; i++)
		has_relay = has_relay || status->view.member[i].status.dhcp6_relayed;
	if (!has_relay)
		model_each(model, PXE__OBJECT_KIND__OBJECT_SUBNET, find_unreached, status);
}

/* Machines are sent to every service address, and need a router for one outside their link. */
static void check_service_ip(struct status *status, const Pxe__Segment6 *segment, ipaddr ip)
{
	const struct model *model = admin_model(status->admin);
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);
	const Pxe__Subnet *link = advert_link_main(model, subnet);

	if (subnet != NULL && (link == NULL || find_segment(status, link) != NULL))
		return;
	if (segment->n_routers == 0 && segment->advertising > 0)
		admin_status_problem(status, "subnet",
			ABOUT("subnet", segment->subnet, CODE(service_outside__no_router)),
			"service address %s is outside subnet %s, which has no router, so machines "
			"that are sent to it cannot boot",
			TEXT_IP(ip), segment->subnet);
	else
		admin_status_advise(status, "service_outside",
			ABOUT("subnet", segment->subnet, CODE(service_outside__router)),
			"service address %s is outside subnet %s, so machines that are sent to it "
			"boot only if their router has a route to it",
			TEXT_IP(ip), segment->subnet);
}

/* A cluster without profiles only assigns addresses, and needs none to serve files from. */
static void check_node_ips(struct status *status, const Pxe__Subnet *subnet)
{
	const struct model *model = admin_model(status->admin);
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);
	const bool has_profile = usage_of(model, USAGE_PROFILES).used > 0;

	for (size_t i = 0; has_profile && i < count; i++) {
		if (members[i]->role != PXE__MEMBER_ROLE__MEMBER_FULL ||
			msg_member_ip_on(members[i], subnet->interface, true) != 0)
			continue;
		admin_status_advise(status, "ip6_service_missing",
			CODE(ip6_service_missing__node, subnet->name),
			"there is no IPv6 service address and %s has no IPv6 address of its own, so "
			"it cannot boot machines over IPv6",
			members[i]->name);
		return;
	}
}

static void check_segment(
	struct status *status, const Pxe__Segment6 *segment, const Pxe__Subnet *subnet)
{
	const struct model *model = admin_model(status->admin);
	const Pxe__Settings *settings = model_settings(model);

	if (model_service_ip_on(model, subnet->interface, true) == 0) {
		check_node_ips(status, subnet);
		return;
	}
	for (size_t i = 0; subnet->interface[0] == '\0' && i < settings->n_service_ip; i++) {
		ipaddr ip = msg_ip_get(settings->service_ip[i]);
		if (ip_is6(ip))
			check_service_ip(status, segment, ip);
	}
}

/* The first segment of the boot interfaces stands for all of them. */
void admin_status_check_segments6(struct status *status)
{
	for (size_t i = 0; i < status->message.n_segments6; i++) {
		const Pxe__Segment6 *segment = &status->segments6[i].message;
		const Pxe__Subnet *subnet =
			model_subnet(admin_model(status->admin), segment->subnet);
		if (i == 0 || subnet->interface[0] != '\0')
			check_segment(status, segment, subnet);
	}
}
