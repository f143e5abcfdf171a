#include "ctl/doctor/doctor.h"

#include "ctl/client/client.h"
#include "ctl/doctor/doctor_load.h"
#include "ctl/object/subnet_reach.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/doctor.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_settings.h"

#include <stdlib.h>
#include <string.h>

/* The node has judged how serious each is. finding_list() reports the problems. */
static void check_segments(struct doctor *doctor)
{
	const Pxe__Status *status = doctor->status;

	for (size_t i = 0; i < status->n_nodes; i++) {
		const char *text = status->nodes[i]->segment;
		const Pxe__SegmentSeverity severity = status->nodes[i]->segment_severity;
		const bool is_warning = severity == PXE__SEGMENT_SEVERITY__SEGMENT_WARNING;

		if (is_warning || severity == PXE__SEGMENT_SEVERITY__SEGMENT_NOTE)
			finding_add(&doctor->list, is_warning ? FINDING_WARN : FINDING_NOTE,
				"segment", CODE(node_off_segment), "%s", text);
	}
}

/* With dhcp=off, no relay can show, and another server may be meant to serve the subnet. */
static void check_subnets(struct doctor *doctor)
{
	struct subnet_reach reach = {.count = 0};
	char what[80];

	if (doctor->subnets != NULL)
		subnet_reach_find(doctor->ctl, doctor->status, doctor->subnets, &reach);
	for (size_t i = 0; i < reach.count; i++) {
		const bool is_waiting = subnet_reach_is_waiting(doctor->status, reach.unreached[i]);
		char *text = subnet_reach_text(&reach.unreached[i], 1);

		snprintf(what, sizeof what, "subnet %s", reach.unreached[i]->name);
		finding_add(&doctor->list, is_waiting ? FINDING_NOTE : FINDING_WARN, what,
			CODE(subnet_unserved), "%s%s",
			is_waiting ? "before you turn DHCP on: " : "", text);
		free(text);
	}
}

static bool has_additional_interface(const struct doctor *doctor)
{
	for (size_t i = 0; doctor->subnets != NULL && i < doctor->subnets->n_subnets; i++)
		if (doctor->subnets->subnets[i]->interface[0] != '\0')
			return true;
	return false;
}

static void check_interfaces(struct doctor *doctor, Pxe__Toggle boot_interface_only)
{
	if (boot_interface_only == PXE__TOGGLE__TOGGLE_YES) {
		finding_add(&doctor->list, FINDING_OK, "boot content", CODE(ok),
			"served on the boot interface only%s",
			has_additional_interface(doctor)
				? ", and on the interfaces that subnets name"
				: "");
	} else if (boot_interface_only == PXE__TOGGLE__TOGGLE_NO) {
		finding_add(&doctor->list, FINDING_OK, "boot content", CODE(ok),
			"served on every interface (boot-interface-only=no)");
	} else {
		finding_add(&doctor->list, FINDING_NOTE, "boot content", CODE(content_unconfined),
			"HTTP, TFTP and NFS serve images and answer files on every interface of the "
			"nodes. To confine them: pxectl cluster set boot-interface-only=yes (or "
			"=no, which silences this note)");
	}
}

bool doctor_has_subnet6(const struct doctor *doctor, bool dhcp)
{
	for (size_t i = 0; doctor->subnets != NULL && i < doctor->subnets->n_subnets; i++) {
		const Pxe__Subnet *subnet = doctor->subnets->subnets[i];
		bool is_off = subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_OFF ||
			      subnet->dhcpv6 == PXE__SUBNET_DHCP6__SUBNET_DHCP6_OFF;
		if (msg_subnet_is6(subnet) && subnet->interface[0] == '\0' &&
			!msg_subnet_needs_no_node(subnet) && !(dhcp && is_off))
			return true;
	}
	return false;
}

static void check_file_address6(struct doctor *doctor, const Pxe__Settings *settings)
{
	const Pxe__ObjectList *list;

	if (!doctor_has_subnet6(doctor, true) || msg_service_ip(settings, true) != 0 ||
		client_try_objects(doctor->ctl, PXE__OBJECT_KIND__OBJECT_MEMBER, "", &list) !=
			CTL_OK)
		return;
	for (size_t i = 0; i < list->n_members; i++) {
		const Pxe__Member *member = list->members[i];
		if (member->role == PXE__MEMBER_ROLE__MEMBER_FULL &&
			msg_member_ip(member, true) == 0)
			finding_add(&doctor->list, FINDING_WARN, "IPv6 boot",
				CODE_ONLY(ip6_service_missing),
				"%s has no IPv6 address that machines could load files from; add an IPv6 "
				"service address: pxectl cluster set service=...",
				member->name);
	}
}

static void check_load(struct doctor *doctor)
{
	struct doctor_load load = {.status = doctor->status, .subnets = doctor->subnets};

	if (load.subnets == NULL || client_try_objects(doctor->ctl, PXE__OBJECT_KIND__OBJECT_MEMBER,
					    "", &load.members) != CTL_OK)
		return;
	doctor_load_kernels(&load, &doctor->list);
	doctor_load_neighbours(&load, &doctor->list);
	doctor_load_service(&load, &doctor->list);
}

static void check_retention(struct doctor *doctor)
{
	char text[DIAG_TEXT_BYTES / 2];

	if (finding_pool_at_risk(doctor->status, text))
		finding_add(&doctor->list, FINDING_WARN, "leases", CODE(pool_too_full_to_retain),
			"%s", text);
}

void doctor_network(struct doctor *doctor)
{
	check_segments(doctor);
	check_subnets(doctor);
	doctor_pools(doctor);
	check_load(doctor);
	if (doctor->settings != NULL) {
		check_interfaces(doctor, doctor->settings->boot_interface_only);
		check_file_address6(doctor, doctor->settings);
	}
	check_retention(doctor);
}
