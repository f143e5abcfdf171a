#include "store/model/lookup/lookup_link.h"

#include "proto/msg/msg_address.h"
#include "proto/msg/msg_interface.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/state/internal.h"
#include "store/model/state/levels.h"

const Pxe__Subnet *model_link_subnet6(const struct model *model, const Pxe__Subnet *subnet)
{
	const Pxe__Subnet *subnets[MODEL_LINK_SUBNETS_MAX];

	if (subnet == NULL || msg_subnet_leases_ip6(subnet))
		return subnet;
	size_t count = model_link_subnets(model, subnet, subnets);
	for (size_t i = 1; i < count; i++)
		if (msg_subnet_leases_ip6(subnets[i]))
			return subnets[i];
	return count > 1 && !internal_subnet_leases(subnet) ? subnets[1] : subnet;
}

bool model_subnet_assigns(const Pxe__Subnet *subnet, const Pxe__ClientInfo *who)
{
	return !msg_subnet_is6(subnet) || msg_subnet_leases_ip6(subnet) ||
	       (who->has_arch && internal_subnet_leases(subnet));
}

bool model_link_derives(const struct model *model, const Pxe__Subnet *subnet)
{
	const Pxe__Subnet *subnets[MODEL_LINK_SUBNETS_MAX];
	size_t count = msg_subnet_is6(subnet) ? model_link_subnets(model, subnet, subnets) : 0;

	for (size_t i = 0; i < count; i++)
		if (internal_subnet_leases(subnets[i]) && model_subnet_derives(model, subnets[i]))
			return true;
	return false;
}

bool model_link_has_node(const struct model *model, const Pxe__Subnet *subnet)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];

	if (subnet->interface[0] != '\0')
		return true;
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);
	for (size_t i = 0; i < count; i++) {
		const Pxe__Subnet *own = model_own_subnet6(model, members[i], "");
		if (own != NULL && members[i]->role == PXE__MEMBER_ROLE__MEMBER_FULL &&
			(own == subnet || msg_subnets_share_link(own, subnet)))
			return true;
	}
	return false;
}

struct model_link_room model_link_room(const struct model *model, struct model_client client)
{
	const Pxe__Subnet *subnets[MODEL_LINK_SUBNETS_MAX];
	const size_t count = model_link_subnets(model, client.link, subnets);
	struct model_link_room room = {false, 0};

	for (size_t i = 0; i < count; i++) {
		ipaddr first, last;
		size_t at;

		if (!model_subnet_assigns(subnets[i], client.who))
			continue;
		internal_subnet_range(subnets[i], &first, &last);
		for (size_t end = pool_map_spans_in(&model->pools, first, last, &at); at < end;
			at++) {
			const struct pool_span *span = &model->pools.spans[at];

			if (!internal_pool_admits(model, subnets[i], client, span->pool))
				continue;
			room.has_pool = true;
			room.free += pool_span_free_count(span) + span->count[POOL_KEPT];
		}
	}
	return room;
}

const Pxe__Pool *model_next_usable_pool(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, const Pxe__Pool *previous)
{
	ipaddr first, last;
	size_t at;

	internal_subnet_range(subnet, &first, &last);
	const size_t end = pool_map_spans_in(&model->pools, first, last, &at);

	if (previous != NULL)
		at = pool_map_span_from(&model->pools, msg_ip_get(previous->first_ip)) + 1;
	for (; at < end; at++) {
		const struct pool_span *span = &model->pools.spans[at];

		if (pool_span_free_count(span) > 0 &&
			internal_pool_admits(model, subnet, client, span->pool))
			return span->pool;
	}
	return NULL;
}

ipaddr model_link_reserved_ip(const struct model *model, struct model_client client)
{
	const Pxe__Subnet *subnets[MODEL_LINK_SUBNETS_MAX];
	const size_t count = model_link_subnets(model, client.link, subnets);
	ipaddr ip = 0;

	for (size_t i = 0; ip == 0 && i < count; i++)
		ip = model_reserved_ip(model, subnets[i], client);
	return ip;
}

ipaddr model_newest_ip_of_mac(const struct model *model, ProtobufCBinaryData mac, bool is6)
{
	const struct lease_record *lease, *newest = NULL;
	size_t cursor = 0;

	while (mac.len > 0 &&
		(lease = lease_table_next_of_mac(&model->leases, mac, &cursor)) != NULL)
		if (ip_is6(lease->ip) == is6 &&
			(newest == NULL || lease->started_ms > newest->started_ms ||
				(lease->started_ms == newest->started_ms &&
					lease->ip < newest->ip)))
			newest = lease;
	return newest != NULL ? newest->ip : 0;
}

static bool link_is_untagged(const struct model *model, ipaddr ip)
{
	const Pxe__Subnet *subnet = ip != 0 ? model_subnet_of(model, ip) : NULL;

	return subnet != NULL && !msg_subnet_is_of_system(subnet);
}

/* Nodes update a machine's record every few seconds, but commit a lease before they reply. */
ipaddr model_seen_link_ip(const struct model *model, ProtobufCBinaryData mac, bool is6)
{
	const Pxe__Machine *machine =
		mac.len > 0 ? model_machine_seen(model, mac.data, mac.len) : NULL;
	const ipaddr leased = model_newest_ip_of_mac(model, mac, is6);
	const bool has_lease = link_is_untagged(model, leased);

	if (machine == NULL)
		return has_lease ? leased : 0;
	const ipaddr link_ip = msg_ip_get(is6 ? machine->link_ip6 : machine->link_ip);
	const ipaddr own_ip = msg_ip_get(is6 ? machine->ip6 : machine->ip);
	const ipaddr seen = link_ip == 0 && link_is_untagged(model, own_ip) ? own_ip : link_ip;

	if (!has_lease ||
		model_is_same_link(model_subnet_of(model, leased), model_subnet_of(model, seen)))
		return seen;
	return seen == 0 || lease_table_find(&model->leases, leased)->started_ms >= machine->last_ms
		       ? leased
		       : seen;
}
