/* Reports the nodes that do not serve an additional interface, and why. */
#include "node/manage/admin/status/admin_status_impl.h"

#include "proto/base/strbuf.h"
#include "proto/diag/codes/address.h"
#include "store/model/lookup/lookup_interface.h"

/* `subnet` is the first one of the interface. Writes nothing if the member serves it. */
static void describe(const struct status *status, const struct replica_member_view *member,
	const Pxe__Subnet *subnet, struct strbuf *why)
{
	const struct model *model = admin_model(status->admin);
	const char *name = subnet->interface;
	const Pxe__PeerStatus *report = replica_status_on(member, name);
	const Pxe__Member *other = model_member(
		model, admin_segment_separated_from(&status->view, member->id, name, report));
	char fault[ADMIN_SEGMENT_BYTES];

	if (report->is_boot_interface)
		strbuf_printf(why,
			"%s is the boot interface. Set the subnet's --interface to none, and give it and the nodes' subnet the same --shared-network",
			name);
	else if (report->interface[0] == '\0')
		strbuf_printf(why,
			"there is no interface %s. Create it, or correct the subnet's --interface",
			name);
	else if (report->segment_weight == 0)
		strbuf_printf(why,
			"%s has no link. Check that it is up, and its cable and switch port", name);
	else if (report->ip6_disabled)
		strbuf_printf(
			why, "IPv6 is disabled on %s. Set its sysctl disable_ipv6 to 0", name);
	else if (report->lacks_address)
		strbuf_printf(why,
			"%s has no usable address in %s. Give each node one of its own, with that prefix length; the node's log says if one was refused",
			name, TEXT_CIDR(msg_ip_get(subnet->network_ip), subnet->prefix_len));
	else if (admin_segment_describe_reach(model, &status->view, member->id, name, fault))
		strbuf_printf(why, "on %s, %s", name, fault);
	else if (other != NULL)
		strbuf_printf(why,
			"%s does not answer on %s. Check that the switch ports of both nodes carry that VLAN",
			other->name, name);
	else if (!report->serving || report->unserved_port6 != 0)
		strbuf_printf(why,
			"the DHCP port is not open on %s. If the node's log names a program that uses it, stop that program",
			name);
}

/* One line for each reason. */
static void check_interface(struct status *status, const Pxe__Subnet *subnet)
{
	const struct replica_view *view = &status->view;
	const char *node[MODEL_MEMBERS_MAX];
	char why[MODEL_MEMBERS_MAX][ADMIN_SEGMENT_BYTES], names[256];
	size_t count = 0;

	for (unsigned i = 0; i < view->member_count && count < MODEL_MEMBERS_MAX; i++) {
		const struct replica_member_view *seen = &view->member[i];
		const Pxe__Member *member = model_member(admin_model(status->admin), seen->id);
		struct strbuf text = strbuf_over(why[count], sizeof why[count]);
		if (member == NULL || member->role != PXE__MEMBER_ROLE__MEMBER_FULL ||
			!seen->live || seen->status.stopping)
			continue;
		describe(status, seen, subnet, &text);
		if (text.bytes > 0)
			node[count++] = member->name;
	}
	for (size_t i = 0; i < count; i++) {
		struct strbuf list = strbuf_over(names, sizeof names);
		for (size_t j = i; j < count; j++) {
			if (node[j] != NULL && strcmp(why[i], why[j]) == 0) {
				strbuf_item(&list, ", ", "%s", node[j]);
				node[j] = NULL;
			}
		}
		if (list.bytes > 0)
			admin_status_problem(status, "subnet",
				ABOUT("subnet", subnet->name, CODE(subnet_unserved)),
				"%s cannot serve subnet %s: %s", names, subnet->name, why[i]);
	}
}

void admin_status_check_interfaces(struct status *status)
{
	const struct model *model = admin_model(status->admin);
	struct model_interfaces all = model_interfaces(model);

	for (size_t i = 0; i < all.count; i++) {
		const Pxe__Subnet *subnet = model_subnet_on(model, all.name[i], false);
		subnet = subnet != NULL ? subnet : model_subnet_on(model, all.name[i], true);
		check_interface(status, subnet);
	}
}
