/* Status.failover: what the failure of one more node would cost, and what to do about it.
 *
 * Each check returns NULL if it finds nothing. They run from the highest cost to the lowest, and the
 * first result is the finding. It is not a warning, and does not change the cluster's health. */
#include "node/manage/admin/status/admin_status_impl.h"

#include "node/boot/boot_tree.h"
#include "node/manage/admin/cluster/admin_successor.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/failover.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/field/defaults.h"
#include "proto/rule/field/rule.h"
#include "store/model/lookup/lookup_copies.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/state/agreement.h"
#include "store/model/state/levels.h"

#include <stdio.h>
#include <string.h>

#define FAILOVER_SEE_CAUSE "pxectl doctor"

struct failover {
	const struct model *model;
	const Pxe__Status *status;
	const struct replica_view *view;
	const Pxe__NodeStatus *servers[MODEL_MEMBERS_MAX]; /* those that take new machines */
	size_t server_count;
	const Pxe__NodeStatus *remote;  /* one that is in service, but is not among `servers` */
	const Pxe__NodeStatus *missing; /* the first one that should be a server, but is not */
	const Pxe__Subnet *uncovered;   /* the first one without a working service address */
	bool has_leases;
	const Pxe__Profile *own_grub; /* the first one with a GRUB configuration of the site */
};

struct failover_remedy {
	char action[160], command[160];
};

/* The node that fails may be any one in service. `place` may be NULL. */
static struct admin_work failover_work(uint64_t from, const Pxe__Place *place)
{
	return (struct admin_work){.from = from, .rank = FITNESS_IMPAIRED, .place = place};
}

/* Says how a member that is missing as a server, or else as a voter, can become one. */
static struct failover_remedy failover_restore(const Pxe__NodeStatus *node, bool as_server)
{
	struct failover_remedy remedy = {.command = FAILOVER_SEE_CAUSE};
	const char *state = node->state, *action = "bring it back";

	if (as_server && node_is(node, NODE_DRAINING)) {
		snprintf(remedy.command, sizeof remedy.command, "pxectl node undrain %s",
			node->name);
	} else if (as_server && node->off_segment) {
		state = "out of the machines' reach";
	} else if (node->standby && node_class_of(node).is_healthy) {
		state = "a standby";
		action = "let it vote";
		snprintf(remedy.command, sizeof remedy.command, "pxectl node promote %s",
			node->name);
	} else if (as_server && node_has_fault(node) && node_class_of(node).is_healthy) {
		state = "faulty";
	} else if (node_class_of(node).is_healthy) {
		state = "catching up";
		action = "wait for it";
		snprintf(remedy.command, sizeof remedy.command, "pxectl status");
	}
	snprintf(remedy.action, sizeof remedy.action, "%s is %s, so %s", node->name, state, action);
	return remedy;
}

static Pxe__Diagnostic *failover_check_servers(const struct failover *all)
{
	struct failover_remedy remedy = {"add a server", "pxectl cluster token create"};
	char scope[96] = "";

	if (all->server_count > 1 && all->view->has_quorum)
		return NULL;
	if (all->missing != NULL)
		remedy = failover_restore(all->missing, true);
	/* An isolated node sends machines to its own address. */
	if (all->server_count > 1)
		return diagnostic_new(CODE(failover_none, FAILOVER_SEE_CAUSE),
			"none: %s has no quorum, so a boot would fail with its node; restore the quorum",
			all->status->node);
	if (all->server_count == 1 && all->remote != NULL && all->view->has_quorum)
		return diagnostic_new(CODE(failover_none, remedy.command),
			"none: a running boot would fail with %s, because the remote node %s takes over only new ones; %s",
			all->servers[0]->name, all->remote->name, remedy.action);
	const Pxe__NodeStatus *last = all->server_count == 1 ? all->servers[0] : all->remote;

	if (!all->view->has_quorum)
		snprintf(scope, sizeof scope, ", as far as %s can see", all->status->node);
	return diagnostic_new(CODE(failover_none, remedy.command),
		"none: %s %s is in service%s; %s", last == NULL ? "no" : "only",
		last == NULL ? "node" : last->name, scope, remedy.action);
}

/* ---- service addresses */

/* A machine is sent only to a service address of its own interface and family that a node owns. */
static bool failover_has_address(const struct failover *all, const char *interface, bool is6)
{
	for (size_t i = 0; i < all->status->n_service; i++) {
		const ipaddr ip = msg_ip_get(all->status->service[i]->ip);

		if (ip_is6(ip) == is6 && all->status->service[i]->n_held_by > 0 &&
			model_ip_is_on(all->model, ip, interface))
			return true;
	}
	return false;
}

static bool failover_visit_subnet(void *ctx, const void *object)
{
	struct failover *all = ctx;
	const Pxe__Subnet *subnet = object;
	const Pxe__DhcpMode mode = model_dhcp_mode(all->model, subnet);
	const bool boots = subnet->interface[0] != '\0' ||
			   (mode != PXE__DHCP_MODE__DHCP_OFF && !msg_subnet_needs_no_node(subnet));

	all->has_leases = all->has_leases || mode == PXE__DHCP_MODE__DHCP_ON;
	if (boots && all->uncovered == NULL &&
		!failover_has_address(all, subnet->interface, msg_subnet_is6(subnet)))
		all->uncovered = subnet;
	return true;
}

static Pxe__Diagnostic *failover_lacks_address(
	const struct failover *all, const char *interface, bool is6)
{
	const ipaddr unowned = model_service_ip_on(all->model, interface, is6);
	char text[DIAG_TEXT_BYTES / 2], boot[64];
	struct strbuf present = strbuf_over(text, sizeof text);
	char command[DIAG_TEXT_BYTES];

	snprintf(boot, sizeof boot, "an IPv%d boot%s%s", is6 ? 6 : 4,
		interface[0] != '\0' ? " on " : "", interface);
	if (unowned != 0)
		return diagnostic_new(CODE(failover_none, FAILOVER_SEE_CAUSE),
			"none: %s would fail with its node, because no node owns %s; if that lasts, find the cause",
			boot, TEXT_IP(unowned));
	/* The setting replaces the list, so the command must repeat it. */
	for (size_t i = 0; i < all->status->n_service; i++)
		strbuf_printf(&present, "%s,", TEXT_IP(msg_ip_get(all->status->service[i]->ip)));
	snprintf(command, sizeof command, "pxectl cluster set service=%sADDRESS,...",
		present.overflowed ? "PRESENT_ADDRESSES," : text);
	if (all->status->n_service == 0)
		return diagnostic_new(CODE(failover_none, command),
			"none: a boot would fail with its node; set unused addresses as service addresses");
	return diagnostic_new(CODE(failover_none, command),
		"none: %s would fail with its node; add an unused IPv%d address of %s as a service address",
		boot, is6 ? 6 : 4, interface[0] != '\0' ? "that segment" : "the nodes' segment");
}

static Pxe__Diagnostic *failover_check_coverage(const struct failover *all)
{
	const bool is6 =
		ip_is6(msg_ip_get(model_member(all->model, all->servers[0]->id)->serve_ip));

	if (all->uncovered != NULL)
		return failover_lacks_address(
			all, all->uncovered->interface, msg_subnet_is6(all->uncovered));
	/* Machines that get their addresses from another server need no subnet. */
	bool is_needed = model_dhcp_mode(all->model, NULL) == PXE__DHCP_MODE__DHCP_PROXY;
	size_t owned = 0;

	for (size_t i = 0; i < all->status->n_service; i++)
		owned += all->status->service[i]->n_held_by > 0;
	return (is_needed || owned == 0) && !failover_has_address(all, "", is6)
		       ? failover_lacks_address(all, "", is6)
		       : NULL;
}

static Pxe__Diagnostic *failover_check_successors(const struct failover *all)
{
	for (size_t i = 0; i < all->status->n_service; i++) {
		const Pxe__ServiceAddress *address = all->status->service[i];
		const Pxe__Place *place =
			model_place(all->model, address->ip.data, address->ip.len);
		char text[DIAG_TEXT_BYTES / 2];
		struct strbuf why = strbuf_over(text, sizeof text);

		if (address->n_held_by > 0 &&
			!admin_has_successor(all->model, all->view,
				failover_work(
					model_member_named(all->model, address->held_by[0])->id,
					place),
				&why))
			return diagnostic_new(CODE(failover_none, FAILOVER_SEE_CAUSE),
				"none: no other node can take over %s from %s, because %s; find the cause",
				TEXT_IP(msg_ip_get(address->ip)), address->held_by[0], text);
	}
	return NULL;
}

/* A machine's URLs have the port of the node that owned the address when the boot began. */
static Pxe__Diagnostic *failover_check_ports(const struct failover *all)
{
	const Pxe__Member *first = model_member(all->model, all->servers[0]->id);

	for (size_t i = 1; i < all->server_count; i++) {
		const Pxe__Member *other = model_member(all->model, all->servers[i]->id);

		if (other->http_port != first->http_port)
			return diagnostic_new(CODE_ONLY(failover_none),
				"none: a download would fail with its node, because %s has HTTP port %u and %s has %u; "
				"give all nodes the same port",
				first->name, first->http_port, other->name, other->http_port);
	}
	return NULL;
}

/* A node that some machines cannot reach may still take over their address. */
static Pxe__Diagnostic *failover_check_reach(const struct failover *all)
{
	for (size_t i = 0; i < all->status->n_problems; i++)
		if (strcmp(all->status->problems[i]->code, CODE_NAME(subnet_unreachable)) == 0)
			return diagnostic_new(CODE(failover_none, FAILOVER_SEE_CAUSE),
				"none: some machines cannot load from a node that may take over their boot; find the cause");
	return NULL;
}

/* The list of a large image is not in the state, so it may have any file. */
static bool failover_has_grub(const struct model *model, const char *reference)
{
	char name[RULE_NAME_MAX + 1];

	snprintf(name, sizeof name, "%.*s", (int)strcspn(reference, "@"), reference);
	const Pxe__Image *image = model_image(model, name);
	const Pxe__ImageVersion *version =
		image == NULL || image->current_digest.len == 0
			? NULL
			: model_image_version(model, name, image->current_digest.data);

	for (size_t i = 0; version != NULL && i < version->n_files; i++)
		if (strcasestr(version->files[i]->path, "grub") != NULL)
			return true;
	return version != NULL && version->list_files > 0;
}

static bool failover_visit_profile(void *ctx, const void *object)
{
	struct failover *all = ctx;
	const Pxe__Profile *profile = object;

	if (profile->grub_script[0] != '\0' ||
		(boot_tree_is_profile(profile) && failover_has_grub(all->model, profile->image)))
		all->own_grub = profile;
	return all->own_grub == NULL;
}

/* GRUB resolves its server's MAC address once, and only a generated configuration retries. */
static Pxe__Diagnostic *failover_check_macs(const struct failover *all)
{
	const char *kind = all->own_grub != NULL ? "profile" : "image";
	const char *name = all->own_grub != NULL ? all->own_grub->name : BOOT_TREE_ROOT;

	if (all->own_grub == NULL && !failover_has_grub(all->model, BOOT_TREE_ROOT))
		return NULL;
	if (!toggle_is_on(model_settings(all->model)->service_mac, DEFAULT_SERVICE_MAC))
		return diagnostic_new(CODE(failover_none, "pxectl cluster set service-mac=yes"),
			"none: a GRUB boot of %s %s would fail with its node; if the nodes' switch ports have no "
			"port security, turn on service-mac",
			kind, name);
	for (size_t i = 0; i < all->server_count; i++)
		if (all->servers[i]->service_mac_lack !=
			PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_NONE)
			return diagnostic_new(CODE(failover_none, FAILOVER_SEE_CAUSE),
				"none: a GRUB boot of %s %s would fail with its node, because service-mac is not in "
				"effect on %s; find the cause",
				kind, name, all->servers[i]->name);
	return NULL;
}

/* ---- pools, files and the quorum */

static Pxe__Diagnostic *failover_check_pools(const struct failover *all)
{
	char text[DIAG_TEXT_BYTES / 2];

	if (!finding_pool_at_risk(all->status, text))
		return NULL;
	return diagnostic_new(
		CODE(failover_none, "pxectl pool list"), "none: %s; enlarge the pool", text);
}

static Pxe__Diagnostic *failover_check_copies(const struct failover *all)
{
	const struct model_keepers keepers = admin_copies_keepers(all->view);

	for (size_t i = 0; i < keepers.count; i++) {
		const Pxe__Member *member = model_member(all->model, keepers.id[i]);

		if (member == NULL)
			continue;
		const Pxe__ImageVersion *version =
			model_sole_image(all->model, member->id, &keepers);
		const bool is_image = version != NULL && version->published;

		if (is_image || model_has_sole_key(all->model, member, &keepers))
			return diagnostic_new(CODE(failover_none, "pxectl health --wait"),
				"none: only %s has %s%s; keep it running until another node has a copy",
				member->name, is_image ? "image " : "the key of the secrets",
				is_image ? version->image : "");
	}
	return NULL;
}

static Pxe__Diagnostic *failover_check_quorum(const struct failover *all)
{
	struct failover_remedy remedy = {
		"add a third server, or a witness", "pxectl cluster token create --witness"};
	const bool retains = agreement_paired_ms(model_agreement(all->model), all->view->self) != 0;
	bool survives = true, has_faulty = false;

	for (size_t i = 0; i < all->status->n_nodes; i++) {
		const Pxe__NodeStatus *node = all->status->nodes[i];

		survives = survives && node_others_commit(all->status, node->name);
		if (has_faulty || node_commits_without(node, "") || node_is(node, NODE_REMOVING))
			continue;
		remedy = failover_restore(node, false);
		has_faulty = !node->standby && !node_class_of(node).serves;
	}
	if (survives)
		return NULL;
	return diagnostic_new(CODE(failover_partial, remedy.command),
		"if %s node fails, %s will continue, but changes will stop%s; %s",
		has_faulty ? "another" : "a",
		all->has_leases && retains ? "leases and boots" : "boots",
		all->has_leases && !retains ? " and leases will last only for a limited time" : "",
		remedy.action);
}

Pxe__Diagnostic *admin_status_failover(const struct status *status)
{
	static Pxe__Diagnostic *(*const checks[])(const struct failover *) = {
		failover_check_servers, failover_check_coverage, failover_check_successors,
		failover_check_ports, failover_check_reach, failover_check_copies,
		failover_check_macs, failover_check_pools, failover_check_quorum};
	struct failover all = {.model = admin_model(status->admin),
		.status = &status->message,
		.view = &status->view};

	if (finding_is_out(all.status) || all.status->node[0] == '\0')
		return diagnostic_new(CODE(failover_unknown),
			"unknown: this node does not have the cluster's state; ask another node");
	for (size_t i = 0; i < all.status->n_nodes; i++) {
		const Pxe__NodeStatus *node = all.status->nodes[i];
		const bool is_server = admin_can_take_over(
			all.model, replica_view_member(all.view, node->id), failover_work(0, NULL));

		if (is_server && node->remote)
			all.remote = node;
		else if (is_server)
			all.servers[all.server_count++] = node;
		else if (all.missing == NULL && !node->witness && !node_is(node, NODE_REMOVING))
			all.missing = node;
	}
	model_each(all.model, PXE__OBJECT_KIND__OBJECT_SUBNET, failover_visit_subnet, &all);
	model_each(all.model, PXE__OBJECT_KIND__OBJECT_PROFILE, failover_visit_profile, &all);
	for (size_t i = 0; i < ARRAY_COUNT(checks); i++) {
		Pxe__Diagnostic *finding = checks[i](&all);

		if (finding != NULL)
			return finding;
	}
	if (all.remote != NULL)
		return diagnostic_new(CODE(failover_full),
			"any one node may fail, and the remote node %s takes over new boots if all others do",
			all.remote->name);
	return diagnostic_new(CODE(failover_full), "any one node may fail");
}
