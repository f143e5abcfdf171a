#include "ctl/doctor/doctor.h"
#include "ctl/doctor/doctor_load.h"
#include "ctl/object/neighbour_ask.h"
#include "ctl/object/service_note.h"
#include "ctl/object/subnet_reach.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/doctor.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"

#include <stdio.h>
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
	struct subnet_reach reach = {.machines = doctor->machines};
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
	const Pxe__ObjectList *list = doctor->lists.members;

	if (list == NULL || !doctor_has_subnet6(doctor, true) ||
		msg_service_ip(settings, true) != 0)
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
	const struct doctor_load load = {.status = doctor->status,
		.subnets = doctor->subnets,
		.members = doctor->lists.members};

	if (load.subnets == NULL || load.members == NULL)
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

/* ---- pools */

/* Finds one device that answers ARP for many addresses of a pool, as a router with proxy ARP or a
 * firewall with NAT does. The nodes take each such address for a conflict, and lease none of them. */

#define POOLS_MAX     4u /* each takes 0.4 s, or 1.6 s if a device answers */
#define FIRST_PAIR_MS 400u
#define SAMPLES       8u
#define ANSWERS_MANY  3u /* a host may well have two addresses */

/* The interface of this node on which the pool's machines are; NULL if there is nothing to check. */
static const char *interface_of(const struct doctor *doctor, const Pxe__Pool *pool)
{
	ipaddr first = msg_ip_get(pool->first_ip);

	for (size_t i = 0; i < doctor->subnets->n_subnets && !ip_is6(first); i++) {
		const Pxe__Subnet *subnet = doctor->subnets->subnets[i];
		const char *name =
			subnet->interface[0] != '\0' ? subnet->interface : doctor->conf->interface;

		/* Clients that are distinguished by their identifiers may share a MAC address. */
		if (strcmp(subnet->name, pool->subnet) == 0 &&
			subnet->identify == PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_MAC &&
			service_is_near(name, first))
			return name;
	}
	return NULL;
}

/* Addresses at equal distances; returns how many. */
static size_t sample(const Pxe__Pool *pool, ipaddr ret_ips[NEIGHBOUR_ASK_MAX])
{
	ipaddr first = msg_ip_get(pool->first_ip), last = msg_ip_get(pool->last_ip);
	size_t count = 0;

	for (unsigned i = 0; i < SAMPLES; i++) {
		ipaddr ip = first + (last - first) * i / (SAMPLES - 1);
		if (!msg_pool_excludes(pool, ip) && (count == 0 || ip != ret_ips[count - 1]))
			ret_ips[count++] = ip;
	}
	return count;
}

/* Returns as neighbour_ask(). Any ANSWERS_MANY consecutive samples include the third or the sixth one, so the
 * others are probed only if one of those is in use. */
static int probe_samples(const char *interface, const ipaddr *ips, size_t count, bool is_suspect,
	struct neighbour_answer ret_answers[2 * NEIGHBOUR_ASK_MAX])
{
	if (is_suspect || count < SAMPLES)
		return neighbour_ask(interface, ips, count, NEIGHBOUR_ASK_WAIT_MS, ret_answers);
	const ipaddr pair[] = {ips[2], ips[5]},
		     rest[] = {ips[0], ips[1], ips[3], ips[4], ips[6], ips[7]};
	const int first =
		neighbour_ask(interface, pair, ARRAY_COUNT(pair), FIRST_PAIR_MS, ret_answers);

	return first <= 0 ? first
			  : first + neighbour_ask(interface, rest, ARRAY_COUNT(rest),
					    NEIGHBOUR_ASK_WAIT_MS, ret_answers + first);
}

static void check_pool(
	struct doctor *doctor, const Pxe__Pool *pool, const char *interface, bool is_suspect)
{
	struct neighbour_answer answers[2 * NEIGHBOUR_ASK_MAX];
	ipaddr ips[NEIGHBOUR_ASK_MAX];
	size_t count = sample(pool, ips), most = 0;
	int answered = probe_samples(interface, ips, count, is_suspect, answers);
	const uint8_t *mac = NULL;
	char what[80];

	for (int i = 0; i < answered; i++) {
		size_t same = 0;
		for (int j = 0; j < answered; j++)
			same += memcmp(answers[i].mac, answers[j].mac, sizeof answers[i].mac) == 0;
		mac = same > most ? answers[i].mac : mac;
		most = same > most ? same : most;
	}
	if (most < ANSWERS_MANY)
		return;
	snprintf(what, sizeof what, "pool %s", pool->name);
	finding_add(&doctor->list, most * 2 > count ? FINDING_BAD : FINDING_WARN, what,
		CODE(pool_answered_by_device),
		"%s answers ARP for %zu of %zu sampled addresses, so they are not leased. Turn off proxy ARP "
		"or NAT for this range on that device, or move the pool",
		TEXT_MAC(mac), most, count);
}

void doctor_pools(struct doctor *doctor)
{
	const Pxe__ObjectList *list = doctor->pools;
	unsigned checked = 0;

	if (doctor->subnets == NULL || list == NULL)
		return;
	for (size_t i = 0; i < list->n_pools; i++) {
		const Pxe__Pool *pool = list->pools[i];
		const char *interface = interface_of(doctor, pool);
		bool is_suspect = false;

		for (size_t j = 0; j < doctor->status->n_pools; j++)
			is_suspect = is_suspect || (doctor->status->pools[j]->mostly_quarantined &&
							   strcmp(doctor->status->pools[j]->name,
								   pool->name) == 0);
		if (interface != NULL && (is_suspect || checked++ < POOLS_MAX))
			check_pool(doctor, pool, interface, is_suspect);
	}
}

/* ---- all checks */

void doctor_network(struct doctor *doctor)
{
	check_segments(doctor);
	check_subnets(doctor);
	check_load(doctor);
	if (doctor->settings != NULL) {
		check_interfaces(doctor, doctor->settings->boot_interface_only);
		check_file_address6(doctor, doctor->settings);
	}
	check_retention(doctor);
}
