/* Reports the nodes that do not serve an additional interface, and why. */
#include "node/manage/admin/status/admin_status_impl.h"

#include "proto/base/strbuf.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/remedy.h"
#include "store/model/lookup/lookup_interface.h"

/* `subnet` is the first one of the interface. Writes nothing if the member serves it. */
static void describe(const struct status *status, const struct replica_member_view *member,
	const Pxe__Subnet *subnet, struct diag *why)
{
	const struct model *model = admin_model(status->admin);
	const char *name = subnet->interface;
	const Pxe__PeerStatus *report = replica_status_on(member, name);
	const Pxe__Member *other = model_member(
		model, admin_segment_separated_from(&status->view, member->id, name, report));
	struct diag fault;

	if (report->is_boot_interface)
		diag_set(why,
			REMEDY(". Set the subnet's --interface to none, and give it and the nodes' subnet the same --shared-network"),
			"%s is the boot interface", name);
	else if (report->interface[0] == '\0')
		diag_set(why, REMEDY(". Create it, or correct the subnet's --interface"),
			"there is no interface %s", name);
	else if (report->segment_weight == 0)
		diag_set(why, REMEDY(". Check that it is up, and its cable and switch port"),
			"%s has no link", name);
	else if (report->ip6_disabled)
		diag_set(why, REMEDY(". Set its sysctl disable_ipv6 to 0"),
			"IPv6 is disabled on %s", name);
	else if (report->lacks_address)
		diag_set(why,
			REMEDY(". Give each node one of its own, with that prefix length; the node's log says if one was refused"),
			"%s has no usable address in %s", name,
			TEXT_CIDR(msg_ip_get(subnet->network_ip), subnet->prefix_len));
	else if (admin_segment_describe_reach(model, &status->view, member->id, name, &fault))
		diag_set(why, ADVICE_OF(&fault), "on %s, %.*s", name, DIAG_FACT(&fault));
	else if (other != NULL)
		diag_set(why, REMEDY(". Check that the switch ports of both nodes carry that VLAN"),
			"%s does not answer on %s", other->name, name);
	else if (!report->serving || report->unserved_port6 != 0)
		diag_set(why,
			REMEDY(". If the node's log names a program that uses it, stop that program"),
			"the DHCP port is not open on %s", name);
}

/* One line for each reason. */
static void check_interface(struct status *status, const Pxe__Subnet *subnet)
{
	const struct replica_view *view = &status->view;
	const char *node[MODEL_MEMBERS_MAX];
	struct diag why[MODEL_MEMBERS_MAX] = {0};
	char names[256];
	size_t count = 0;

	for (unsigned i = 0; i < view->member_count && count < MODEL_MEMBERS_MAX; i++) {
		const struct replica_member_view *seen = &view->member[i];
		const Pxe__Member *member = model_member(admin_model(status->admin), seen->id);
		if (member == NULL || member->role != PXE__MEMBER_ROLE__MEMBER_FULL ||
			!seen->live || seen->status.stopping)
			continue;
		describe(status, seen, subnet, &why[count]);
		if (why[count].fact_bytes > 0)
			node[count++] = member->name;
	}
	for (size_t i = 0; i < count; i++) {
		struct strbuf list = strbuf_over(names, sizeof names);
		for (size_t j = i; j < count; j++) {
			if (node[j] != NULL && strcmp(why[i].text, why[j].text) == 0) {
				strbuf_item(&list, ", ", "%s", node[j]);
				node[j] = NULL;
			}
		}
		if (list.bytes > 0)
			admin_status_problem(status, "subnet",
				ABOUT("subnet", subnet->name,
					CODE_FOR(subnet_unserved, ADVICE_OF(&why[i]))),
				"%s cannot serve subnet %s: %.*s", names, subnet->name,
				DIAG_FACT(&why[i]));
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
