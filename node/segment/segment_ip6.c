#include "node/segment/segment_ip6.h"

#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/msg_settings.h"
#include "store/model/lookup_ip6.h"
#include "store/model/state_level.h"

#include <stdlib.h>
#include <string.h>

#define IP6_PASS_MS     1000u
#define IP6_ROUTE_S     30u /* lifetime */
#define IP6_LOOKUPS_MAX 64u /* of routes, in one pass */
#define IP6_FRESH_MS    400u

/* Outlives its owner if the daemon stops first. */
struct segment_proposal {
	struct segment_ip6 *owner; /* NULL: it is gone */
	ipaddr ip;
	uint64_t revision;
};

/* ---- routes */

static bool has_prefix(const struct segment_prefixes *prefixes, const struct segment_prefix *prefix)
{
	for (size_t i = 0; i < prefixes->count; i++)
		if (prefixes->item[i].network == prefix->network &&
			prefixes->item[i].bits == prefix->bits)
			return true;
	return false;
}

static void set_routes(struct segment_ip6 *ip6, const struct segment_prefixes *wanted)
{
	bool is_refused = false;

	for (size_t i = 0; i < ip6->routes.count; i++) {
		const struct segment_prefix *route = &ip6->routes.item[i];
		if (!has_prefix(wanted, route)) /* if this fails, the route expires */
			(void)address_netlink_remove_route(
				ip6->netlink, route->network, route->bits);
	}
	for (size_t i = 0; i < wanted->count; i++) {
		const struct segment_prefix *route = &wanted->item[i];
		int result = address_netlink_put_route(
			ip6->netlink, route->network, route->bits, IP6_ROUTE_S);
		if (result < 0 && !ip6->is_route_refused)
			log_warn("cannot add a route for %s on %s: %s; retrying",
				TEXT_CIDR(route->network, route->bits), ip6->interface,
				strerror(-result));
		else if (result == 0 && !has_prefix(&ip6->routes, route))
			log_info("added a route for %s on %s",
				TEXT_CIDR(route->network, route->bits), ip6->interface);
		is_refused = is_refused || result < 0;
	}
	ip6->routes = *wanted;
	ip6->is_route_refused = is_refused;
}

struct route_check {
	struct segment_ip6 *ip6;
	size_t number, end;
};

static bool check_route(void *ctx, const void *object)
{
	struct route_check *check = ctx;
	struct segment_ip6 *ip6 = check->ip6;
	const Pxe__Subnet *subnet = object;
	ipaddr network = msg_ip_get(subnet->network_ip);

	if (!ip_is6(network) || check->number++ < ip6->next_subnet)
		return true;
	if (ip6->next_subnet == check->end)
		return false;
	if (address_netlink_is_unreachable(ip6->netlink, ip_last(network, subnet->prefix_len))) {
		ip6->unrouted_subnet = ip_hash(network);
		return false;
	}
	ip6->next_subnet++;
	return true;
}

/* Goes through the subnets in several passes, and stays at the first one without a route. */
static void check_routes(struct segment_ip6 *ip6, const struct model *model)
{
	struct route_check check = {.ip6 = ip6, .end = ip6->next_subnet + IP6_LOOKUPS_MAX};

	model_each(model, PXE__OBJECT_KIND__OBJECT_SUBNET, check_route, &check);
	if (ip6->next_subnet >= check.number)
		ip6->next_subnet = 0;
}

/* ---- Member.serve_ip6 */

static void note_verdict(struct segment_own *own, const struct segment_proposal *proposal,
	const struct model_result *result)
{
	if (result->verdict != PXE__VERDICT__VERDICT_OK) {
		if (own->decided != proposal->ip)
			log_warn("cannot use %s as the IPv6 address of this node: %s",
				TEXT_IP(proposal->ip), result->detail);
	} else if (proposal->ip != 0) {
		log_info("the IPv6 address of this node is %s", TEXT_IP(proposal->ip));
	} else {
		log_info("this node no longer has an IPv6 address in a subnet of the cluster");
	}
	own->is_decided = true;
	own->decided = proposal->ip;
	own->decided_revision = proposal->revision;
}

static void on_decided(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct segment_proposal *proposal = ctx;

	if (proposal->owner != NULL) {
		proposal->owner->proposal = NULL;
		if (outcome == REPLICA_APPLIED)
			note_verdict(&proposal->owner->own, proposal, result);
	}
	free(proposal);
}

static void propose(struct segment_ip6 *ip6, const Pxe__Member *self, ipaddr ip)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__MemberUpdate update = PXE__MEMBER_UPDATE__INIT;
	Pxe__Member member = *self;
	uint8_t bytes[IP_BYTES_MAX];
	struct segment_proposal *proposal = mem_calloc(1, sizeof *proposal);

	member.serve_ip6 = ip == 0 ? (ProtobufCBinaryData){0} : msg_ip_field(ip, bytes);
	update.member = &member;
	command.op_case = PXE__COMMAND__OP_MEMBER_UPDATE;
	command.member_update = &update;
	*proposal = (struct segment_proposal){ip6, ip, ip6->revision};
	ip6->proposal = proposal;
	if (replica_propose(ip6->replica, &command, 0, on_decided, proposal) != REPLICA_APPLIED) {
		ip6->proposal = NULL;
		free(proposal);
	}
}

/* The update repeats the member's other addresses, so the state must be up to date. */
static void publish(struct segment_ip6 *ip6, const Pxe__Member *self,
	const struct replica_view *view, uint64_t now_ms)
{
	struct segment_own_choice choice = {
		.model = replica_model(ip6->replica), .published = msg_ip_get(self->serve_ip6)};

	if (ip_is6(msg_ip_get(self->serve_ip)) ||
		(choice.published == 0 && !model_has_ip6(choice.model)) ||
		address_netlink_each(ip6->netlink, segment_own_consider, &choice) < 0)
		return;
	if (segment_own_step(&ip6->own, &choice, now_ms) && ip6->proposal == NULL &&
		view->fresh_age_ms <= IP6_FRESH_MS && !view->diverged && !self->removing &&
		state_level_is(choice.model, STATE_LEVEL_IP6))
		propose(ip6, self, choice.best);
}

/* ---- */

static void check_enabled(struct segment_ip6 *ip6, bool is_needed)
{
	int result = is_needed ? address_netlink_has_ip6(ip6->netlink) : 1;

	if (result == 0 && !ip6->is_disabled)
		log_warn(
			"IPv6 is disabled on %s: this node cannot serve IPv6 clients; see: pxectl status",
			ip6->interface);
	if (result >= 0)
		ip6->is_disabled = result == 0;
}

static void run_pass(struct segment_ip6 *ip6, const struct model *model, uint64_t now_ms)
{
	struct segment_prefixes wanted = {.count = 0};
	struct replica_view view;

	replica_get_view(ip6->replica, &view);
	const Pxe__Member *self = model_member(model, view.self);
	bool is_needed = model_has_ip6(model) || msg_service_ip(model_settings(model), true) != 0;

	if (ip6->up_index != 0 || !is_needed)
		check_enabled(ip6, is_needed);
	bool is_usable = is_needed && self != NULL && ip6->up_index != 0 && !ip6->is_disabled;

	if (is_usable)
		segment_subnet_on_link(model, self, &wanted);
	set_routes(ip6, &wanted);
	ip6->unrouted_subnet = 0;
	if (is_usable)
		check_routes(ip6, model);
	if (self != NULL)
		publish(ip6, self, &view, now_ms);
}

bool segment_ip6_step(struct segment_ip6 *ip6, const struct address_link *link, uint64_t now_ms)
{
	const struct model *model = replica_model(ip6->replica);
	int up_index = link->is_up ? link->index : 0;
	bool was_disabled = ip6->is_disabled;
	uint32_t unrouted_subnet = ip6->unrouted_subnet;

	if (now_ms < ip6->due_ms && model_revision(model) == ip6->revision &&
		up_index == ip6->up_index)
		return false;
	ip6->due_ms = now_ms + IP6_PASS_MS;
	ip6->revision = model_revision(model);
	ip6->up_index = up_index;
	run_pass(ip6, model, now_ms);
	return ip6->is_disabled != was_disabled || ip6->unrouted_subnet != unrouted_subnet;
}

void segment_ip6_fini(struct segment_ip6 *ip6)
{
	const struct segment_prefixes none = {.count = 0};

	set_routes(ip6, &none);
	if (ip6->proposal != NULL)
		ip6->proposal->owner = NULL;
}
