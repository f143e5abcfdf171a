/* Problems: conditions that keep machines from booting, or are about to, while the nodes themselves
 * are up. Each makes the cluster "degraded" and is also one of the warnings. */
#include "node/manage/admin/status/admin_status_impl.h"

#include "node/boot/steer/steer.h"
#include "node/tracking/timeline/timeline_outage.h"
#include "node/tracking/timeline/timeline_service.h"
#include "proto/base/array.h"
#include "proto/base/hash_table.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/variable.h"
#include "proto/diag/remedy.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/kind.h"
#include "proto/rule/variable/private_key.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/state/agreement.h"
#include "store/model/state/census.h"
#include "store/model/state/levels.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* ---- profiles */

static void find_in_profiles(struct status *status)
{
	const struct boot_report *report = admin_boot_cache_report(status->admin);

	for (size_t i = 0; i < report->fault_count; i++) {
		const struct boot_fault *fault = &report->fault[i];
		Pxe__Problem *problem = admin_status_problem(status, "boot",
			ABOUT("profile", fault->profile, ADVICE_OF(&fault->cause)),
			"profile %s, used by %s, cannot boot: %.*s", fault->profile, fault->user,
			DIAG_FACT(&fault->cause));

		if (problem != NULL)
			problem->profile = (char *)(uintptr_t)fault->profile;
	}
	if (report->has_more) {
		admin_status_problem(status, "boot", CODE(omitted),
			"more profiles cannot boot; they are listed when those above are repaired");
	}
}

/* ---- private keys that earlier releases have stored */

static bool find_private_key(void *ret_found, const void *object)
{
	if (private_key_find(object) == NULL)
		return true;
	*(const void **)ret_found = object;
	return false;
}

static void find_in_keys(struct status *status)
{
	static const Pxe__ObjectKind kinds[] = {
		KIND(PROFILE), KIND(GROUP), KIND(SUBNET), KIND(HOST)};
	const struct model *model = admin_model(status->admin);
	const size_t count = model_census(model)->private_keys;
	const void *found = NULL;
	char owner[96] = "the cluster", others[48] = "";

	if (count == 0)
		return;
	if (model_settings(model) != NULL)
		(void)find_private_key(&found, model_settings(model));
	for (size_t i = 0; i < ARRAY_COUNT(kinds) && found == NULL; i++) {
		model_each(model, kinds[i], find_private_key, &found);
		if (found != NULL)
			snprintf(owner, sizeof owner, "%s %s", kind_noun(kinds[i]),
				kind_object_name(found));
	}
	if (count > 1)
		snprintf(others, sizeof others, " and of %zu more", count - 1);
	const char *name = found != NULL ? private_key_find(found) : "ssh_key";

	admin_status_problem(status, "key", CODE_ONLY(ssh_key_private),
		"the variable %s of %s%s was set to a private key, which machines and viewers "
		"could read: replace the key pair wherever it is used, and set %s to the new "
		"public key",
		name, owner, others, name);
}

/* ---- clones */

static void format_mac_number(uint64_t number, char ret_text[TEXT_MAC_BYTES])
{
	uint8_t mac[6];

	for (size_t i = 0; i < sizeof mac; i++)
		mac[i] = (uint8_t)(number >> 8 * (sizeof mac - 1 - i));
	text_mac_format(mac, ret_text);
}

void admin_status_find_clones(struct status *status)
{
	for (unsigned i = 0; i < status->view.member_count; i++) {
		const struct replica_member_view *node = &status->view.member[i];
		const Pxe__Member *member = model_member(admin_model(status->admin), node->id);
		const char *name = member != NULL ? member->name : "a joining node";
		char serving[TEXT_MAC_BYTES], fenced[TEXT_MAC_BYTES];

		format_mac_number(node->status.serving_copy_mac, serving);
		format_mac_number(node->status.fenced_copy_mac, fenced);
		if (node->id == status->view.self && node->status.is_fenced_copy)
			admin_status_problem(status, FINDING_FENCED_COPY,
				CODE_FOR(node_cloned,
					REMEDY(". Shut this server down. To use it instead, shut the other one down, delete the file `clone` in this server's data directory, and restart pxed")),
				"this server (%s) is fenced and serves nothing, because another copy of %s (%s) was running with the same address",
				fenced, name, serving);
		else if (node->live && node->status.fenced_copy_mac != 0)
			admin_status_problem(status, "clone",
				CODE_FOR(node_cloned,
					REMEDY(". Shut the copy down from its console")),
				"two servers run as %s, with the same address: the one with MAC address %s serves, and the copy with %s is fenced",
				name, serving, fenced);
	}
}

/* ---- disks */

/* A node on a full disk continues in the space that its database allocated in advance. Only when
 * that runs low on a majority does the cluster refuse leases, which Status.no_space reports. */
static void find_in_disks(struct status *status)
{
	unsigned full = 0;

	for (unsigned i = 0; i < status->view.member_count; i++) {
		const struct replica_member_view *node = &status->view.member[i];
		full += node->voter && node->live && node->status.disk_full;
	}
	if (full > status->message.voters / 2 && !status->view.refusing) {
		admin_status_problem(status, "disks", CODE(disk_full),
			"the disk is full on %u of %" PRIu32
			" voters: images cannot be pushed, and new leases will be refused when the "
			"space reserved for the database is used up; free space on those nodes",
			full, status->message.voters);
	}
}

/* ---- segments */

static void find_in_segments(struct status *status)
{
	const struct model *model = admin_model(status->admin);

	for (size_t i = 0; i < status->message.n_nodes; i++) {
		Pxe__NodeStatus *node = &status->nodes[i];
		struct diag *fault = &status->segment[i];
		const bool waits =
			admin_segment_describe_ports(model, &status->view, node->id, fault);
		enum admin_segment found =
			waits ? ADMIN_SEGMENT_PROBLEM
			      : admin_segment_describe(model, &status->view, node->id, fault);
		if (found == ADMIN_SEGMENT_OK || found == ADMIN_SEGMENT_NOTE)
			found = admin_segment_describe_ip6(model, &status->view, node->id, fault);
		fault->code = waits ? CODE_NAME(node_waits_for_port) : CODE_NAME(node_off_segment);
		node->segment = fault->text;
		if (found == ADMIN_SEGMENT_OK && node->segment[0] != '\0')
			found = ADMIN_SEGMENT_NOTE; /* the note about IPv4 remains */
		node->segment_severity = (Pxe__SegmentSeverity)found;
		if (found == ADMIN_SEGMENT_PROBLEM)
			admin_status_problem(status, "segment", DIAG_AS(fault));
		else if (found == ADMIN_SEGMENT_WARNING)
			admin_status_warn(status, DIAG_AS(fault));
	}
}

/* ---- nodes that the machines of a subnet avoid */

static const char *file_noun(Pxe__BootStage stage)
{
	if (stage == PXE__BOOT_STAGE__STAGE_LOADER)
		return "boot loader";
	if (stage == PXE__BOOT_STAGE__STAGE_SYSTEM)
		return "system by NFS";
	return stage == PXE__BOOT_STAGE__STAGE_SCRIPT ? "boot script" : "kernel";
}

static void find_in_boots(struct status *status)
{
	const struct model *model = admin_model(status->admin);
	struct steer *steer = status->admin->config.steer;
	struct steer_finding found[MODEL_MEMBERS_MAX];
	size_t count = steer != NULL ? steer_findings(steer, status->message.cluster_ms, found) : 0;

	for (size_t i = 0; i < count; i++) {
		const Pxe__Member *node = model_member(model, found[i].node);
		const Pxe__Subnet *subnet = model_subnet_of(model, found[i].network_ip);

		if (node != NULL && subnet != NULL)
			admin_status_problem(status, "subnet",
				ABOUT("subnet", subnet->name,
					CODE_FOR(subnet_unreachable,
						REMEDY(". The cause is not known; check the routes, filters and MTU between that subnet and the node, also for its service addresses"))),
				"machines of subnet %s%s cannot load their %s from %s, and are sent to other nodes, where they can",
				subnet->name, found[i].subnet_count > 1 ? " and of others" : "",
				file_noun(found[i].stage), node->name);
	}
}

/* ---- steps that no machine of a subnet passes */

static const struct {
	const char *name, *symptom, *suspects;
} outage_steps[TRIES_STEPS] = {
	[TRIES_OFFER] = {"offer", "gets a DHCP offer", "the subnet's pools and reservations"},
	[TRIES_REQUEST] = {"request", "completes DHCP after the offer",
		"the relay, the route to it, and DHCP snooping on the switches"},
	[TRIES_LOADER] = {"loader", "loads its boot loader",
		"the gateway, the MTU, and filters for TFTP and HTTP"},
	[TRIES_SCRIPT] = {"script", "loads its boot script",
		"the MTU, and filters for TFTP and HTTP"},
	[TRIES_KERNEL] = {"kernel", "loads its kernel",
		"filters for HTTP, the MTU, and the profile"},
};

static void add_outage(void *ctx, const struct timeline_outage *found)
{
	struct status *status = ctx;
	const struct model *model = admin_model(status->admin);
	const Pxe__Subnet *subnet = model_subnet_of(model, found->link_ip);
	const Pxe__DhcpMode mode = model_dhcp_mode(model, subnet);
	const char *name = subnet != NULL ? subnet->name : TEXT_IP(found->link_ip);
	const char *mac = TEXT_HWADDR(found->example->mac, found->example->mac_bytes);

	/* The operator may have taken the link out of service since. */
	if (subnet != NULL ? mode == PXE__DHCP_MODE__DHCP_OFF : mode != PXE__DHCP_MODE__DHCP_PROXY)
		return;
	Pxe__Problem *problem = admin_status_problem(status, "subnet",
		ABOUT(subnet != NULL ? "subnet" : NULL, name, CODE(boots_blocked, mac)),
		"boots in %s %s stop at the step '%s': %u machines keep trying, and none %s. Check %s",
		subnet != NULL ? "subnet" : "the network of", name, outage_steps[found->step].name,
		found->machines, outage_steps[found->step].symptom,
		outage_steps[found->step].suspects);

	if (problem == NULL)
		return;
	struct status_outage *outage = &status->outages[problem - status->problems];

	pxe__outage__init(&outage->message);
	snprintf(outage->subnet, sizeof outage->subnet, "%s", name);
	outage->message.subnet = outage->subnet;
	outage->message.step = (char *)(uintptr_t)outage_steps[found->step].name;
	outage->message.machines = found->machines;
	problem->outage = &outage->message;
}

static void find_outages(struct status *status)
{
	const struct timeline_service *timelines = status->admin->config.timelines;

	if (timelines != NULL)
		timeline_outage_each(timeline_service_timeline(timelines),
			status->message.cluster_ms, add_outage, status);
}

/* ---- address families */

struct ip4_search {
	const struct model *model;
	const Pxe__Subnet *found;
};

static bool find_ip4_subnet(void *ctx, const void *object)
{
	struct ip4_search *search = ctx;

	if (!msg_subnet_is6(object) && msg_subnet_interface(object)[0] == '\0' &&
		model_dhcp_mode(search->model, object) != PXE__DHCP_MODE__DHCP_OFF)
		search->found = object;
	return search->found == NULL;
}

/* A node whose address is IPv6 does not answer DHCPv4. */
static void find_in_families(struct status *status)
{
	struct ip4_search search = {.model = admin_model(status->admin)};
	const Pxe__Member *members[MODEL_MEMBERS_MAX], *without = NULL;
	size_t count = admin_members(status->admin, members);
	bool has_ip4 = false;

	for (size_t i = 0; i < count; i++) {
		if (members[i]->role != PXE__MEMBER_ROLE__MEMBER_FULL)
			continue;
		if (ip_is6(msg_ip_get(members[i]->serve_ip)))
			without = members[i];
		else
			has_ip4 = true;
	}
	if (without == NULL && (count == 0 || model_server_ip(search.model) != 0))
		return;
	model_each(search.model, PXE__OBJECT_KIND__OBJECT_SUBNET, find_ip4_subnet, &search);
	if (search.found == NULL)
		return;
	if (!has_ip4) {
		admin_status_problem(status, "subnet",
			ABOUT("subnet", search.found->name,
				CODE(subnet_needs_ip4, search.found->name)),
			"subnet %s is IPv4, but the nodes have only IPv6 addresses, so its clients get "
			"no answer",
			search.found->name);
	} else if (model_server_ip(search.model) == 0) {
		admin_status_problem(status, "subnet",
			ABOUT("subnet", search.found->name, CODE(server_id_missing)),
			"subnet %s is IPv4, but the cluster has no DHCP server identifier, so its "
			"clients get no answer",
			search.found->name);
	} else if (without != NULL) {
		admin_status_warn(status,
			ABOUT("subnet", search.found->name, CODE(subnet_needs_ip4__node)),
			"%s has an IPv6 address, so it does not serve the IPv4 subnet %s",
			without->name, search.found->name);
	}
}

/* ---- addresses */

/* NULL if the cluster does not lease addresses from this pool. */
static const Pxe__Subnet *leasing_subnet(const struct status *status, const Pxe__PoolStatus *pool)
{
	const struct model *model = admin_model(status->admin);
	const Pxe__Subnet *subnet = model_subnet(model, pool->subnet);

	return subnet != NULL && model_dhcp_mode(model, subnet) == PXE__DHCP_MODE__DHCP_ON ? subnet
											   : NULL;
}

static uint32_t link_hash(const Pxe__Subnet *subnet)
{
	return msg_subnet_is_shared(subnet)
		       ? hash_string(subnet->shared_network) ^ hash_string(subnet->interface)
		       : hash_string(subnet->name);
}

/* `links` has one subnet of each link and family. */
static bool has_link(const struct hash_table *links, const Pxe__Subnet *subnet)
{
	const Pxe__Subnet *other;
	size_t cursor = 0;

	while ((other = hash_table_next(links, link_hash(subnet), &cursor)) != NULL)
		if (other == subnet || (msg_subnet_is6(other) == msg_subnet_is6(subnet) &&
					       msg_subnets_share_link(other, subnet)))
			return true;
	return false;
}

/* For each pool: is it in use, and does its link have neither a free pool address nor derived ones? */
static void find_full_links(const struct status *status, bool ret_full[MODEL_POOLS_MAX])
{
	struct hash_table with_room = {0};
	const Pxe__Subnet *subnet;
	bool some_are_full = false;

	for (size_t i = 0; i < status->message.n_pools; i++) {
		ret_full[i] = status->pools[i].used >= status->pools[i].size;
		some_are_full = some_are_full || ret_full[i];
	}
	for (size_t i = 0; some_are_full && i < status->message.n_pools; i++) {
		subnet = ret_full[i] ? NULL : leasing_subnet(status, &status->pools[i]);
		if (subnet != NULL && !has_link(&with_room, subnet))
			hash_table_put(&with_room, link_hash(subnet), (void *)(uintptr_t)subnet);
	}
	for (size_t i = 0; some_are_full && i < status->message.n_pools; i++) {
		subnet = ret_full[i] ? leasing_subnet(status, &status->pools[i]) : NULL;
		ret_full[i] = subnet != NULL && !has_link(&with_room, subnet) &&
			      !model_link_derives(admin_model(status->admin), subnet);
	}
	hash_table_fini(&with_room);
}

/* After a recovery or a restore, new machines get addresses only from the nodes' fallback pools. */
static void find_in_recovery(struct status *status)
{
	const Pxe__Status *message = &status->message;
	bool leases = false, has_fallback = false;
	char left[TEXT_DURATION_BYTES];

	if (message->unknown_until_ms <= message->cluster_ms)
		return;
	for (size_t i = 0; i < message->n_pools; i++)
		leases = leases || leasing_subnet(status, &status->pools[i]) != NULL;
	for (size_t i = 0; i < message->n_nodes; i++)
		has_fallback = has_fallback || status->nodes[i].reserve_free > 0;
	text_duration_short(
		admin_whole_seconds(message->unknown_until_ms - message->cluster_ms), left);
	if (leases && !has_fallback) {
		admin_status_problem(status, "recovery", CODE(leases_unknown),
			"new machines wait for an address for %s more, because leases from before "
			"the restore or recovery may be unknown",
			left);
	} else if (leases ||
		   message->derived_subnet[0] == '\0') { /* derived addresses never wait */
		admin_status_warn(status, CODE(leases_unknown),
			"leases from before the restore or recovery may be unknown: for %s more, new machines wait or get a fallback address%s",
			left,
			model_restored_ms(admin_model(status->admin)) != 0
				? ", and known machines behind a relay can only renew"
				: "");
	}
}

static void find_in_isolation(struct status *status)
{
	const struct replica_env *env = replica_env_system();
	const char *partner = status->message.partner;
	struct dhcp_isolation own;

	admin_isolation(status->admin, &own);
	if (own.isolated && own.turned_away != NULL)
		admin_status_problem(status, "fallback_pool",
			partner[0] != '\0' ? CODE(fallback_pool_empty__pair, partner, partner)
					   : CODE(fallback_pool_empty),
			"a new machine in subnet %s got no address %s ago, because the fallback pool "
			"of %s had none left",
			own.turned_away->subnet,
			TEXT_DURATION_SHORT(admin_whole_seconds(
				env->now_boot_ms(env->ctx) - own.turned_away->boot_ms)),
			status->message.node);
}

/* ---- limits */

static void find_in_limits(struct status *status)
{
	for (size_t i = 0; i < status->message.n_limits; i++)
		if (status->limits[i].is_problem)
			admin_status_problem(status, "limit", CODE_ONLY(limit_reached), "%s",
				status->limits[i].text);
	for (unsigned i = 0; i < status->view.member_count; i++) {
		const struct replica_member_view *node = &status->view.member[i];
		const Pxe__Member *member = model_member(admin_model(status->admin), node->id);
		char text[ADMIN_LIMIT_TEXT_BYTES];

		if (!node->live || node->status.overload == 0 || member == NULL ||
			strcmp(member->name, status->message.node) == 0)
			continue;
		admin_limits_describe_overload(node->status.overload, member->name, text);
		admin_status_problem(status, "limit", CODE_ONLY(limit_reached), "%s", text);
	}
}

void admin_status_find_problems(struct status *status)
{
	if (finding_is_out(&status->message))
		return;
	find_in_segments(status);
	find_in_boots(status);
	admin_status_check_interfaces(status);
	admin_status_check_segments6(status);
	find_in_families(status);
	find_in_disks(status);
	find_in_recovery(status);
	find_in_isolation(status);
	find_in_limits(status);
	find_in_profiles(status);
	find_in_keys(status);
	find_outages(status); /* last, so that symptoms do not displace their causes */
}

/* ---- proto/finding */

void admin_status_add_findings(struct status *status)
{
	bool short_of_room[MODEL_MEMBERS_MAX], link_full[MODEL_POOLS_MAX],
		impostor[DHCP4_WATCH_SERVERS];
	const struct dhcp_service *dhcp = admin_status_dhcp(status);
	const struct finding_facts facts = {model_mclt_ms(admin_model(status->admin)),
		short_of_room, link_full, impostor,
		agreement_paired_ms(
			model_agreement(admin_model(status->admin)), status->view.self) != 0,
		dhcp != NULL ? dhcp_service_count_leases(dhcp) : 0};
	struct findings list = {.count = 0};

	for (size_t i = 0; i < status->message.n_nodes; i++) {
		const struct replica_member_view *node =
			replica_view_member(&status->view, status->nodes[i].id);
		short_of_room[i] = node->live && node->status.short_of_room;
	}
	find_full_links(status, link_full);
	for (size_t i = 0; i < status->message.n_foreign; i++)
		impostor[i] = status->heard[i].in_our_name;
	finding_list(&status->message, FOR_STATUS, &facts, &list);
	for (size_t i = 0; i < list.count; i++) {
		const struct finding *one = &list.item[i];

		if (one->problem_kind != NULL)
			admin_status_problem(status, one->problem_kind, DIAG_AS(&one->diag));
		else
			admin_status_advise(status,
				one->warning_kind != NULL ? one->warning_kind : "",
				DIAG_AS(&one->diag));
	}
	finding_clear(&list);
}
