#include "node/failover/segment/segment_ip6.h"

#include "node/log/log.h"
#include "proto/base/text.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_settings.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/lookup/lookup_interface.h"

#include <string.h>

#define IP6_PASS_MS     1000u
#define IP6_ROUTE_S     30u /* lifetime */
#define IP6_LOOKUPS_MAX 64u /* of routes, in one pass */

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

/* Goes through the subnets in several passes, and stays at the first one without a route. */
static void check_routes(struct segment_ip6 *ip6, const struct model *model)
{
	const size_t end = ip6->next_subnet + IP6_LOOKUPS_MAX;
	const Pxe__Subnet *subnet;
	size_t number = 0;

	for (size_t i = 0; (subnet = model_at(model, RECORD_SUBNET, i)) != NULL; i++) {
		const ipaddr network = msg_ip_get(subnet->network_ip);

		if (!ip_is6(network) || msg_subnet_needs_no_node(subnet) ||
			strcmp(subnet->interface, ip6->additional) != 0 ||
			number++ < ip6->next_subnet)
			continue;
		if (ip6->next_subnet == end)
			return;
		if (address_netlink_path(ip6->netlink, 0, ip_last(network, subnet->prefix_len)) ==
			ADDRESS_PATH_NO_ROUTE) {
			ip6->unrouted_subnet = ip_hash(network);
			return;
		}
		ip6->next_subnet++;
	}
	ip6->next_subnet = 0;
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

static void run_pass(struct segment_ip6 *ip6, const struct model *model)
{
	struct segment_prefixes wanted = {.count = 0};
	struct replica_view view;

	replica_get_view(ip6->replica, &view);
	const Pxe__Member *self = model_member(model, view.self);
	bool is_needed = model_subnet_on(model, ip6->additional, true) != NULL ||
			 model_service_ip_on(model, ip6->additional, true) != 0;

	if (ip6->up_index != 0 || !is_needed)
		check_enabled(ip6, is_needed);
	bool is_usable = is_needed && self != NULL && ip6->up_index != 0 && !ip6->is_disabled;

	if (is_usable)
		segment_subnet_on_link(model, self, ip6->additional, &wanted);
	set_routes(ip6, &wanted);
	ip6->unrouted_subnet = 0;
	if (is_usable)
		check_routes(ip6, model);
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
	run_pass(ip6, model);
	return ip6->is_disabled != was_disabled || ip6->unrouted_subnet != unrouted_subnet;
}

void segment_ip6_fini(struct segment_ip6 *ip6)
{
	const struct segment_prefixes none = {.count = 0};

	set_routes(ip6, &none);
}
