#include "node/manage/admin/review/admin_effect.h"

#include "node/lease/dhcp/protocol/dhcp_obstacle.h"
#include "node/manage/admin/cluster/admin_authority.h"
#include "node/manage/admin/cluster/admin_segment.h"
#include "node/manage/admin/server/admin_once.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/network.h"
#include "proto/diag/codes/once.h"
#include "proto/diag/codes/review.h"
#include "proto/diag/codes/security.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_host.h"
#include "proto/rule/field/defaults.h"
#include "proto/rule/kind.h"
#include "store/model/state/levels.h"

/* ---- cards */

void admin_effect_warn_of_card(const Pxe__Host *owner, const Pxe__Host *host,
	ProtobufCBinaryData mac, const struct warning_check *check)
{
	warning_add(check, WARNING_CARD_TAKEN, "mac", 0, CODE(card_taken),
		"host %s loses the card %s to host %s, so an installation of %s can erase the machine of %s",
		owner->name, TEXT_HWADDR(mac.data, mac.len), host->name, host->name, owner->name);
}

/* ---- static addresses */

struct static_hosts {
	const Pxe__Subnet *subnet;
	const char *example;
	size_t count;
};

static bool count_static_host(void *ctx, const void *object)
{
	struct static_hosts *found = ctx;
	const Pxe__Host *host = object;

	for (size_t i = 0; msg_host_ip(host, i) != 0; i++)
		if (msg_subnet_has(found->subnet, msg_host_ip(host, i)) && found->count++ == 0)
			found->example = host->name;
	return true;
}

void admin_effect_check_subnet(
	const struct model *model, const Pxe__Subnet *subnet, const struct warning_check *check)
{
	struct static_hosts found = {.subnet = subnet};

	if (subnet != NULL &&
		subnet->addressing == PXE__SUBNET_ADDRESSING__SUBNET_ADDRESSING_STATIC)
		model_each(model, KIND(HOST), count_static_host, &found);
	if (found.count > 0)
		warning_add(check, WARNING_ADDRESS_STATIC, "", 0,
			ABOUT("subnet", subnet->name, CODE(address_static__subnet)),
			"subnet %s had the static address of %zu host%s, such as %s. Installed systems "
			"keep using these addresses, but a new installation will not get them",
			subnet->name, found.count, found.count == 1 ? "" : "s", found.example);
}

/* ---- pools */

void admin_effect_check_pool(const struct model *model, const Pxe__Pool *before, uint64_t now_ms,
	const struct warning_check *check)
{
	const ipaddr last_ip = msg_ip_get(before->last_ip);
	ipaddr example_ip = 0;
	size_t count = 0;
	struct lease lease;

	for (ipaddr ip = msg_ip_get(before->first_ip); ip <= last_ip && ip != 0; ip++) {
		if (!model_lease_of_ip(model, ip, &lease) ||
			lease_state_at(&lease, now_ms) != PXE__LEASE_STATE__LEASE_BOUND)
			continue;
		const Pxe__Pool *pool = model_pool_of(model, ip);

		if ((pool == NULL || msg_pool_excludes(pool, ip)) &&
			!msg_pool_excludes(before, ip) && model_host_of_ip(model, ip) == NULL &&
			count++ == 0)
			example_ip = ip;
	}
	if (count > 0)
		warning_add(check, WARNING_ADDRESS_UNUSABLE, "first_ip", 0, CODE(pool_has_leases),
			"pool %s loses %zu leased address%s, such as %s. Such a lease is not renewed, so its machine needs another address",
			before->name, count, count == 1 ? "" : "es", TEXT_IP(example_ip));
}

/* ---- the nodes */

static void warn_of_other_segments(const struct admin *admin, const struct warning_check *check)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	const size_t count = admin_members(admin, members);
	struct diag fault;
	struct replica_view view;

	replica_get_view(admin->config.replica, &view);
	for (size_t i = 0; i < count; i++)
		if (admin_segment_describe(admin_model(admin), &view, members[i]->id, &fault) !=
				ADMIN_SEGMENT_OK ||
			admin_segment_describe_ip6(admin_model(admin), &view, members[i]->id,
				&fault) != ADMIN_SEGMENT_OK)
			warning_add(check, WARNING_CLUSTER, "service_ip", 0,
				CODE_ONLY(node_off_segment),
				"%s. A node that can own no service address stops serving. To remove the addresses again: pxectl cluster set service=none",
				fault.text);
}

struct proxied_count {
	const struct model *model;
	const Pxe__Subnet *subnet; /* NULL: those that have the cluster's mode */
	size_t count;
};

static bool count_proxied(void *ctx, const void *host)
{
	struct proxied_count *proxied = ctx;
	struct diag why;
	ipaddr ip;

	for (size_t i = 0; (ip = msg_host_ip(host, i)) != 0; i++) {
		const Pxe__Subnet *subnet = model_subnet_of(proxied->model, ip);

		proxied->count +=
			dhcp_obstacle_of_proxy(proxied->model, ip, &why) &&
			(proxied->subnet != NULL
					? strcmp(subnet->name, proxied->subnet->name) == 0
					: subnet->dhcp != PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY);
	}
	return true;
}

void admin_effect_check_proxy(const struct model *model, const ProtobufCMessage *before,
	const struct warning_check *check)
{
	const bool is_subnet = before->descriptor == &pxe__subnet__descriptor;
	struct proxied_count proxied = {model, is_subnet ? (const void *)before : NULL, 0};
	const Pxe__DhcpMode old_mode = is_subnet ? model_dhcp_mode(model, proxied.subnet)
						 : ((const Pxe__Settings *)before)->dhcp;
	const Pxe__Subnet *after = is_subnet ? model_subnet(model, proxied.subnet->name) : NULL;

	if (old_mode != PXE__DHCP_MODE__DHCP_ON ||
		model_dhcp_mode(model, after) != PXE__DHCP_MODE__DHCP_PROXY)
		return;
	model_each(model, KIND(HOST), count_proxied, &proxied);
	if (proxied.count > 0)
		warning_add(check, WARNING_ADDRESS_UNUSABLE, "dhcp", 0,
			CODE(address_not_assigned__all),
			"as a DHCP proxy, the cluster no longer assigns %zu reserved address%s",
			proxied.count, proxied.count == 1 ? "" : "es");
}

void admin_effect_check_settings(const struct admin *admin, const Pxe__Settings *before,
	const Pxe__Settings *after, const struct warning_check *check)
{
	char names[ADMIN_AUTHORITY_NAMES_BYTES];

	if (before->n_service_ip == 0 && after->n_service_ip > 0)
		warn_of_other_segments(admin, check);
	if (toggle_is_on(after->api, DEFAULT_API) && admin_authority_lacks(admin, after, names))
		warning_add(check, WARNING_CLUSTER, "", 0, CODE(authority_names),
			"the HTTP API's certificate authority cannot certify %s, so HTTPS clients cannot verify a node there",
			names);
}

/* ---- servers that are down */

bool admin_effect_check_waits(
	const struct admin_waits *waits, const Pxe__Host *host, const struct warning_check *check)
{
	struct diag wait;
	bool is_waiting = false;

	for (size_t i = 0; msg_host_ip(host, i) != 0; i++) {
		if (!admin_wait_of_reservation(waits, host, msg_host_ip(host, i), &wait))
			continue;
		warning_add(check, WARNING_CLUSTER, i == 0 ? "ip" : "more_ip", i == 0 ? 0 : i - 1,
			DIAG_AS(&wait));
		is_waiting = true;
	}
	return is_waiting;
}

void admin_effect_check_tag(const struct admin_waits *waits, const Pxe__ImageTag *tag,
	const struct warning_check *check)
{
	struct diag wait;

	if (tag->digest.len == 32 &&
		admin_wait_of_version(waits,
			model_image_version(waits->model, tag->image, tag->digest.data),
			"machines cannot get it", &wait))
		warning_add(check, WARNING_CLUSTER, "", 0, DIAG_AS(&wait));
}

/* ---- one-time boots */

static void add_disarmed(void *list, const Pxe__Once *once, uint64_t revision, const char *why)
{
	const struct warning_check check =
		review_list_about(list, (struct review_subject){KIND(HOST), once->host, 0});

	(void)revision;
	if (why == NULL)
		admin_once_warn_of_plan(once, true, &check);
	else
		warning_add(&check, WARNING_DISARMED, "", 0, CODE(disarmed),
			"the one-time boot of host %s (%s) would be disarmed: %s", once->host,
			once->profile, why);
}

void admin_effect_list_disarmed(
	const struct model *model, uint64_t revision, struct review_list *list)
{
	admin_once_each_disarmed(model, revision + 1, model_revision(model), add_disarmed, list);
}
