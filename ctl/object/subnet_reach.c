#include "ctl/object/subnet_reach.h"

#include "ctl/client/client.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_interface.h"
#include "proto/rule/kind.h"

#include <stdlib.h>

#define RECENT_MS (UINT64_C(24) * 60 * 60 * 1000)

/* With the other subnets of its link and family. */
static void mark_subnet(struct subnet_reach *reach, const Pxe__Subnet *subnet)
{
	size_t kept = 0;

	for (size_t i = 0; i < reach->count; i++) {
		const Pxe__Subnet *other = reach->unreached[i];
		if (other != subnet && !(msg_subnet_is6(other) == msg_subnet_is6(subnet) &&
					       msg_subnets_share_link(other, subnet)))
			reach->unreached[kept++] = other;
	}
	reach->count = kept;
}

static void mark_ip(struct subnet_reach *reach, ProtobufCBinaryData bytes)
{
	ipaddr ip = msg_ip_get(bytes);

	for (size_t i = 0; ip != 0 && i < reach->count; i++)
		if (msg_subnet_has(reach->unreached[i], ip))
			mark_subnet(reach, reach->unreached[i]);
}

static bool is_among(const struct subnet_reach *reach, const Pxe__Subnet *subnet)
{
	for (size_t i = 0; i < reach->count; i++)
		if (reach->unreached[i] == subnet)
			return true;
	return false;
}

/* A machine that was seen recently proves a relay. One that was seen earlier does so while its subnet
 * has leases. A lease alone proves nothing, because it may have been imported. */
static void mark_clients(struct ctl *ctl, struct subnet_reach *reach)
{
	struct subnet_reach unseen = *reach;
	const Pxe__ObjectList *list = reach->machines;

	if (reach->count == 0 ||
		(list == NULL && client_try_objects(ctl, KIND(MACHINE), "", &list) != CTL_OK))
		return;
	for (size_t i = 0; i < list->n_machines; i++) {
		const Pxe__Machine *machine = list->machines[i];
		const ProtobufCBinaryData ips[] = {
			machine->ip, machine->ip6, machine->link_ip, machine->link_ip6};

		for (size_t k = 0; k < sizeof ips / sizeof ips[0]; k++) {
			mark_ip(&unseen, ips[k]);
			if (machine->last_ms + RECENT_MS > client_list_now_ms(list))
				mark_ip(reach, ips[k]);
		}
	}
	if (reach->count == unseen.count ||
		client_try_objects(ctl, KIND(LEASE), "", &list) != CTL_OK)
		return;
	struct subnet_reach unleased = *reach;
	size_t kept = 0;

	for (size_t i = 0; i < list->n_leases; i++)
		if (list->leases[i]->state == PXE__LEASE_STATE__LEASE_BOUND)
			mark_ip(&unleased, list->leases[i]->ip);
	for (size_t i = 0; i < reach->count; i++)
		if (is_among(&unseen, reach->unreached[i]) ||
			is_among(&unleased, reach->unreached[i]))
			reach->unreached[kept++] = reach->unreached[i];
	reach->count = kept;
}

static bool is_in_status(const Pxe__Status *status, const Pxe__Subnet *subnet)
{
	return ARRAY_FIND_POINTER(status->segments6, status->n_segments6, subnet, subnet->name) !=
		       NULL ||
	       subnet->interface[0] != '\0' || strcmp(status->unreached_subnet6, subnet->name) == 0;
}

static bool needs_requests(const Pxe__Subnet *subnet)
{
	return subnet->dhcp != PXE__SUBNET_DHCP__SUBNET_DHCP_OFF &&
	       subnet->dhcpv6 != PXE__SUBNET_DHCP6__SUBNET_DHCP6_OFF &&
	       !msg_subnet_needs_no_node(subnet);
}

void subnet_reach_find(struct ctl *ctl, const Pxe__Status *status, const Pxe__ObjectList *subnets,
	struct subnet_reach *reach)
{
	const Pxe__ObjectList *list;
	size_t kept = 0;

	reach->count = 0;
	if (client_try_objects(ctl, KIND(MEMBER), "", &list) != CTL_OK)
		return;
	for (size_t i = 0; i < subnets->n_subnets && i < RULE_SUBNETS_MAX; i++)
		reach->unreached[reach->count++] = subnets->subnets[i];
	for (size_t i = 0; i < subnets->n_subnets; i++)
		if (is_in_status(status, subnets->subnets[i]))
			mark_subnet(reach, subnets->subnets[i]);
	for (size_t i = 0; i < list->n_members; i++)
		if (list->members[i]->role == PXE__MEMBER_ROLE__MEMBER_FULL)
			mark_ip(reach, list->members[i]->serve_ip);
	mark_clients(ctl, reach);
	for (size_t i = 0; i < reach->count; i++)
		if (needs_requests(reach->unreached[i]))
			reach->unreached[kept++] = reach->unreached[i];
	reach->count = kept;
}

char *subnet_reach_text(const Pxe__Subnet *const *subnets, size_t count)
{
	struct strbuf text = {0};

	strbuf_add(&text, "no node serves an interface in ");
	for (size_t i = 0; i < count; i++) {
		strbuf_add(&text,
			TEXT_CIDR(msg_ip_get(subnets[i]->network_ip), subnets[i]->prefix_len));
		if (count > 1)
			strbuf_printf(&text, " (%s)", subnets[i]->name);
		strbuf_add(&text, ", ");
	}
	strbuf_printf(&text,
		"and no relay is known to forward requests from there. Point a relay at every node, "
		"or name the nodes' interface: pxectl subnet set %s --interface NAME",
		count == 1 ? subnets[0]->name : "SUBNET");
	return strbuf_take(&text);
}

bool subnet_reach_is_waiting(const Pxe__Status *status, const Pxe__Subnet *subnet)
{
	return subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_AS_CLUSTER &&
	       !msg_subnet_is6(subnet) && strcmp(status->dhcp, "off") == 0;
}

void subnet_reach_warn(struct ctl *ctl, const char *name)
{
	const Pxe__ObjectList *subnets;
	const Pxe__Status *status;
	struct subnet_reach reach = {.machines = NULL};
	size_t count = 0;

	if (client_try_status(ctl, NULL, ctl->timeout_ms, &status) != CTL_OK ||
		client_try_objects(ctl, KIND(SUBNET), "", &subnets) != CTL_OK)
		return;
	for (size_t i = 0; i < status->n_problems && name == NULL; i++)
		if (strcmp(status->problems[i]->code, CODE_NAME(subnet_unserved)) == 0)
			ctl_warn(ctl, NULL, CODE(subnet_unserved), "%s", status->problems[i]->text);
	subnet_reach_find(ctl, status, subnets, &reach);
	for (size_t i = 0; i < reach.count; i++)
		if (name == NULL || (strcmp(reach.unreached[i]->name, name) == 0 &&
					    !subnet_reach_is_waiting(status, reach.unreached[i])))
			reach.unreached[count++] = reach.unreached[i];
	if (count == 0)
		return;
	char *text = subnet_reach_text(reach.unreached, count);

	ctl_warn(ctl, NULL, CODE(subnet_unserved), "%s", text);
	free(text);
}

void subnet_reach_note_change(
	struct ctl *ctl, const ProtobufCMessage *before, const ProtobufCMessage *after)
{
	/* `serve` runs this as a step, and keeps the subnets of networks in which its host was before. */
	if (before == NULL || after == NULL || ctl->excerpt != NULL)
		return;
	if (after->descriptor == &pxe__settings__descriptor) {
		const Pxe__Settings *old = (const void *)before, *new = (const void *)after;

		if (old->dhcp != new->dhcp &&new->dhcp != PXE__DHCP_MODE__DHCP_OFF)
			subnet_reach_warn(ctl, NULL);
	} else if (after->descriptor == &pxe__subnet__descriptor) {
		const Pxe__Subnet *old = (const void *)before, *new = (const void *)after;

		if (old->dhcp != new->dhcp || old->dhcpv6 != new->dhcpv6)
			subnet_reach_warn(ctl, new->name);
	}
}
