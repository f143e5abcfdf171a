#include "node/lease/dhcp/protocol/dhcp_obstacle.h"

#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/msg/msg_address.h"
#include "store/model/lease/lease_preview.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/state/levels.h"

#include <string.h>
#include <sys/param.h>

static void describe_blocked(const struct model *model, struct model_blocked blocked,
	uint64_t now_ms, struct diag *ret_why)
{
	const char *ip = TEXT_IP(blocked.ip);
	struct lease lease;
	const bool is_taken = blocked.left_ms != 0 && model_lease_of_ip(model, blocked.ip, &lease);

	if (is_taken && lease.state == PXE__LEASE_STATE__LEASE_DECLINED &&
		lease.expires_ms > now_ms)
		diag_set(ret_why, CODE(address_conflict__quarantine, ip),
			"the reserved address %s is in quarantine for %s, because another device was using it",
			ip, TEXT_DURATION_SHORT(blocked.left_ms));
	else if (is_taken && (lease.expires_ms > now_ms ||
				     (lease.released_ms == 0 && lease.promised_ms > now_ms)))
		diag_set(ret_why, CODE(address_leased__release, ip),
			"the reserved address %s is leased to %s for up to %s", ip,
			lease.mac_len > 0 ? TEXT_HWADDR(lease.mac, lease.mac_len)
					  : "another client",
			TEXT_DURATION_SHORT(blocked.left_ms));
	else
		diag_set(ret_why, CODE(address_pending),
			"the reserved address %s is blocked until %s", ip,
			model_block_of(model, blocked.ip) != NULL
				? "a node returns it from its fallback pool"
				: "no node can lease it to its former client");
}

/* Returns a reservation on another link if the host has none on this one, or else 0. An address under
 * a VLAN tag is meant for the installed system. */
static ipaddr find_off_link(
	const struct model *model, const Pxe__Subnet *link, const Pxe__Host *host)
{
	ipaddr ip, found = 0;

	for (size_t i = 0; (ip = msg_host_ip(host, i)) != 0; i++) {
		const Pxe__Subnet *subnet = model_subnet_of(model, ip);

		if (subnet == NULL || ip_is6(ip) != msg_subnet_is6(link))
			continue;
		if (model_is_same_link(link, subnet))
			return 0;
		if (found == 0 && !msg_subnet_is_of_system(subnet))
			found = ip;
	}
	return found;
}

bool dhcp_obstacle_of_reservation(const struct model *model, struct model_client client,
	uint64_t now_ms, struct diag *ret_why)
{
	const Pxe__Host *host = client.host;

	if (host == NULL || host->ip.len == 0)
		return false;
	const struct model_blocked blocked = model_blocked_reservation(model, client, now_ms);
	const ipaddr off_link = find_off_link(model, client.link, host);

	if (blocked.ip != 0)
		describe_blocked(model, blocked, MAX(now_ms, model_stamp_ms(model)), ret_why);
	else if (off_link != 0)
		diag_set(ret_why,
			host->n_more_ip == 0 ? CODE(address_off_link, host->name, client.link->name)
					     : CODE(address_off_link__several, host->name),
			"the reserved address %s is in subnet %s, but the machine is in subnet %s",
			TEXT_IP(off_link), model_subnet_of(model, off_link)->name,
			client.link->name);
	return blocked.ip != 0 || off_link != 0;
}

/* With static addressing, an installer writes the reserved address into the system. */
bool dhcp_obstacle_of_proxy(const struct model *model, ipaddr ip, struct diag *ret_why)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);

	if (subnet == NULL || model_dhcp_mode(model, subnet) != PXE__DHCP_MODE__DHCP_PROXY ||
		subnet->addressing == PXE__SUBNET_ADDRESSING__SUBNET_ADDRESSING_STATIC)
		return false;
	diag_set(ret_why, CODE(address_not_assigned),
		"the cluster does not assign the reserved address %s: it is a DHCP proxy in subnet %s, "
		"where another DHCP server assigns all addresses",
		TEXT_IP(ip), subnet->name);
	return true;
}

static const char *verdict_text(Pxe__Verdict verdict)
{
	switch ((unsigned)verdict) {
	case PXE__VERDICT__VERDICT_IN_USE: return "address in use";
	case PXE__VERDICT__VERDICT_NOT_AVAILABLE: return "address not available";
	case PXE__VERDICT__VERDICT_IGNORED: return "the host is set to be ignored";
	default: return "refused";
	}
}

/* The model has one refusal for pools that are full and for those that are for other groups. */
static bool is_excluded(
	const struct model *model, struct model_client client, const struct model_result *result)
{
	return result->refusal.code != NULL &&
	       strcmp(result->refusal.code, CODE_NAME(pool_full)) == 0 &&
	       !model_link_derives(model, client.link) && !model_link_room(model, client).has_pool;
}

void dhcp_obstacle_of_refusal(const struct model *model, struct model_client client,
	const struct model_result *result, struct diag *ret_why)
{
	if (result->verdict == PXE__VERDICT__VERDICT_POOL_FULL &&
		dhcp_obstacle_of_reservation(model, client, model_stamp_ms(model), ret_why))
		return;
	if (is_excluded(model, client, result))
		diag_set(ret_why, CODE(pool_restricted), "no pool of subnet %s admits this %s",
			client.link->name, client.host != NULL ? "host" : "undeclared machine");
	else if (result->detail[0] != '\0')
		diag_set(ret_why,
			result->refusal.code != NULL ? diag_recode(result->refusal.code, NO_CODE)
						     : CODE(lease_refused),
			"%s", result->detail);
	else if (result->verdict == PXE__VERDICT__VERDICT_POOL_FULL)
		diag_set(ret_why, CODE(pool_full__add), "no free address in subnet %s",
			client.link->name);
	else if (result->verdict == PXE__VERDICT__VERDICT_NO_SUBNET)
		diag_set(ret_why, CODE(subnet_missing__add), "no subnet for this link");
	else
		diag_set(ret_why, CODE(lease_refused), "%s", verdict_text(result->verdict));
}

void dhcp_obstacle_of_relay(const Pxe__Host *host, ipaddr ip, struct diag *ret_why)
{
	diag_set(ret_why, CODE_ONLY(address_special),
		"host %.63s reserves %s, the address of its relay, which is not leased. "
		"Change the host's --ip",
		host != NULL ? host->name : "NAME", TEXT_IP(ip));
}
