#include "node/failover/segment/segment_subnet.h"

#include "proto/msg/msg_settings.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/lookup/lookup_ip6.h"

#include <string.h>

static void add_prefix(struct segment_prefixes *prefixes, const Pxe__Subnet *subnet)
{
	if (prefixes->count < SEGMENT_PREFIXES_MAX)
		prefixes->item[prefixes->count++] =
			(struct segment_prefix){msg_ip_get(subnet->network_ip), subnet->prefix_len};
}

/* Appends the other subnets of one family in the shared network of `link`. */
static void add_shared(const struct model *model, const Pxe__Subnet *link, bool is6,
	struct segment_prefixes *prefixes)
{
	const Pxe__Subnet *subnet;

	if (!msg_subnet_is_shared(link))
		return;
	for (size_t i = 0; (subnet = model_at(model, RECORD_SUBNET, i)) != NULL; i++)
		if (subnet != link && msg_subnet_is6(subnet) == is6 &&
			msg_subnets_share_link(subnet, link))
			add_prefix(prefixes, subnet);
}

void segment_subnet_on_link(const struct model *model, const Pxe__Member *member,
	const char *interface, struct segment_prefixes *ret_prefixes)
{
	const Pxe__Subnet *own = model_own_subnet6(model, member, interface);

	ret_prefixes->count = 0;
	if (own == NULL)
		return;
	add_prefix(ret_prefixes, own);
	add_shared(model, own, true, ret_prefixes);
}

static ipaddr gateway_of(const struct model *model, ipaddr ip)
{
	const Pxe__Subnet *subnet = ip == 0 ? NULL : model_subnet_of(model, ip);

	return subnet == NULL ? 0 : msg_ip_get(subnet->gateway_ip);
}

static bool has_member_in(const struct model *model, const Pxe__Subnet *subnet)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);

	for (size_t i = 0; i < count; i++)
		if (ip_in(msg_member_ip_on(members[i], subnet->interface, true),
			    msg_ip_get(subnet->network_ip), subnet->prefix_len))
			return true;
	return false;
}

struct segment_marks segment_subnet_marks(const struct model *model, ipaddr service_ip)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, service_ip);
	struct segment_marks marks = {service_ip, gateway_of(model, service_ip)};
	struct segment_prefixes shared = {.count = 0};

	if (!ip_is6(service_ip) || subnet == NULL)
		return marks;
	add_shared(model, subnet, false, &shared);
	ipaddr ip4 = shared.count > 0 ? shared.item[0].network
				      : model_service_ip_on(model, subnet->interface, false);

	if (marks.gateway_ip == 0)
		marks.gateway_ip = gateway_of(model, ip4);
	if (ip4 != 0 && !has_member_in(model, subnet))
		marks.near_ip = ip4;
	return marks;
}
