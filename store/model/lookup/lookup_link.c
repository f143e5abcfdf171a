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

bool model_subnet_assigns(
	const struct model *model, const Pxe__Subnet *subnet, const Pxe__ClientInfo *who)
{
	return !msg_subnet_is6(subnet) || msg_subnet_leases_ip6(subnet) ||
	       (who->has_arch && internal_subnet_leases(subnet)) ||
	       !state_level_is(model, STATE_LEVEL_LINK_MODE);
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
