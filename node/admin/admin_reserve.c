/* The part of a node's status that concerns its fallback pool and isolation. */
#include "node/admin/admin_impl.h"

void admin_isolation(const struct admin *admin, struct dhcp4_isolation *ret_isolation)
{
	*ret_isolation = (struct dhcp4_isolation){.isolated = false};
	if (admin->config.isolation != NULL)
		admin->config.isolation(admin->config.ctx, ret_isolation);
}

void admin_reserve_fill(const struct admin *admin, const struct replica_member_view *view,
	const Pxe__Member *member, Pxe__NodeStatus *node)
{
	struct dhcp4_isolation own;
	uint64_t held = model_reserve_held(admin_model(admin), member->id);

	node->draining = member->draining;
	node->standby = member->standby;
	node->forced = member->forced;
	node->witness = member->role == PXE__MEMBER_ROLE__MEMBER_WITNESS;
	node->reserve_held = held > UINT32_MAX ? UINT32_MAX : (uint32_t)held;
	if (view->id == admin->config.self) {
		admin_isolation(admin, &own);
		node->isolated = own.isolated;
		node->isolated_ms = own.isolated ? own.since_ms : 0;
		node->extends_leases = own.extends_bindings;
		node->reserve_free = own.reserve_free;
		node->journal = own.journal;
	} else if (view->live) {
		node->isolated = view->status.isolated;
		node->reserve_free = view->status.reserve_free;
		node->journal = view->status.journal;
	}
}
