#include "store/model/lease/lease_asker.h"

#include "proto/diag/codes/address.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/network.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/state/levels.h"
#include <string.h>

void lease_asker_look_at(struct lease_asker *asker, const Pxe__Subnet *subnet)
{
	asker->subnet = subnet;
	internal_subnet_range(subnet, &asker->first, &asker->last);
}

static bool lease_check_text(ProtobufCBinaryData data)
{
	return data.len <= UINT8_MAX;
}

static bool lease_check_matches(struct apply *a, const Pxe__ClientInfo *who)
{
	bool is_good = lease_check_text(who->vendor_class) && lease_check_text(who->circuit_id) &&
		       lease_check_text(who->remote_id) && who->n_user_class <= 16;
	for (size_t i = 0; is_good && i < who->n_user_class; i++)
		is_good = lease_check_text(who->user_class[i]);
	if (!is_good)
		internal_refuse(a, INVALID,
			"a value that the client sent is longer than its DHCP option allows");
	return is_good;
}

Pxe__Verdict lease_asker_init(
	struct apply *a, struct model_client client, struct lease_asker *ret_asker)
{
	const Pxe__ClientInfo *who = client.who;
	if (who == NULL || who->client.len == 0 || who->client.len > MODEL_CLIENT_MAX)
		return internal_refuse(a, INVALID, "client identity has %zu bytes: give 1 to %d",
			who == NULL ? 0 : who->client.len, MODEL_CLIENT_MAX);
	if (who->mac.len > 16)
		return internal_refuse(a, INVALID,
			"hardware address has %zu bytes: give at most 16", who->mac.len);
	if (!lease_check_matches(a, who))
		return INVALID;
	const Pxe__Subnet *found = client.link;
	if (found == NULL)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_NO_SUBNET,
			CODE_ONLY(subnet_missing),
			"the client's subnet is not configured: see pxectl subnet list");
	if (found->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY ||
		found->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_OFF)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_NO_SUBNET, CODE_ONLY(dhcp_off),
			"addresses in subnet %s are assigned by another server (to change that: "
			"pxectl subnet set %s --dhcp on)",
			found->name, found->name);
	if (!internal_subnet_leases(found))
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_NO_SUBNET, CODE_ONLY(dhcp_off),
			"DHCPv6 is off in subnet %s (to change that: pxectl subnet set %s --dhcpv6 "
			"stateful)",
			found->name, found->name);
	const char *name, *kind = internal_ignored_by(a->model, found, client, &name);
	if (kind != NULL)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_IGNORED, CODE(boot_ignored),
			"%s %s is set to be ignored: pxectl %s show %s", kind, name, kind, name);
	*ret_asker = (struct lease_asker){.client = client};
	lease_asker_look_at(ret_asker, found);
	return OK;
}

bool lease_asker_is_taken(
	const struct apply *a, const struct lease_asker *asker, const struct lease_record *record)
{
	return record != NULL && !internal_lease_has_ended(a->model, record, a->now_ms) &&
	       !internal_lease_is_of(a->model, record, asker->client);
}

bool lease_is_live(const struct apply *a, const struct lease_record *record, uint8_t state)
{
	return record->state == state && a->now_ms < record->expires_ms;
}

bool lease_asker_is_kept(const struct apply *a, const struct lease_asker *asker, ipaddr ip)
{
	if (model_is_relay_address(asker->client.who, ip))
		return true;
	if (model_block_of(a->model, ip) != NULL)
		return true;
	const struct lease_record *record = lease_table_find(&a->model->leases, ip);
	if (record != NULL && !internal_lease_has_ended(a->model, record, a->now_ms) &&
		lease_is_client(record, asker->client.who->client))
		return false;
	return !internal_hold_admits(a->model, ip, asker->client.who);
}

bool lease_is_unknown_time(const struct apply *a)
{
	return a->now_ms < a->model->unknown_until_ms;
}

bool lease_is_firm_offer(const struct lease_record *record)
{
	return record->state == OFFERED && record->since_ms == 0 && record->released_ms != 0;
}

bool lease_is_passed_on(const struct apply *a, const struct lease_record *record)
{
	return lease_is_unknown_time(a) &&
	       (ended_is_record(record) || record->free_at_ms <= a->now_ms ||
		       !internal_lease_binds(record) ||
		       (record->state == OFFERED && record->since_ms == 0));
}

enum lease_right lease_asker_right_to(
	const struct apply *a, const struct lease_asker *asker, ipaddr ip)
{
	if (ip < asker->first || ip > asker->last)
		return LEASE_RIGHT_NONE;
	const Pxe__Host *reserved = model_host_of_ip(a->model, ip);
	if (reserved != NULL)
		return reserved == asker->client.host &&
				       !internal_is_other_server(a->model, reserved, ip)
			       ? LEASE_RIGHT_RESERVED
			       : LEASE_RIGHT_OTHERS;
	if (!model_subnet_assigns(asker->subnet, asker->client.who))
		return LEASE_RIGHT_NONE;
	if (model_is_derived_for(a->model, asker->subnet, asker->client.who, ip))
		return LEASE_RIGHT_POOL;
	if (model_pool_for(a->model, asker->subnet, asker->client, ip) == NULL ||
		internal_never_leased(a->model, asker->subnet, ip))
		return LEASE_RIGHT_NONE;
	return LEASE_RIGHT_POOL;
}

/* The identity that the asker's machine has by another of its hardware addresses; 0 bytes: by none
 * of that index. */
static size_t lease_sibling(
	const struct lease_asker *asker, size_t index, uint8_t ret_client[MODEL_CLIENT_MAX])
{
	const Pxe__ClientInfo *who = asker->client.who;
	if (who->mac.len == 0 || who->client.len != who->mac.len + 1 ||
		memcmp(who->client.data + 1, who->mac.data, who->mac.len) != 0)
		return 0;
	ProtobufCBinaryData mac = asker->client.machine->mac[index];
	if (mac.len == 0 || mac.len > 16 || internal_same_bytes(mac, who->mac))
		return 0;
	ret_client[0] = who->client.data[0];
	memcpy(ret_client + 1, mac.data, mac.len);
	return mac.len + 1;
}

static struct lease_record *lease_newest(
	const struct apply *a, const struct lease_table *table, const struct lease_asker *asker)
{
	const char *subnet = asker->subnet->name;
	ProtobufCBinaryData client = asker->client.who->client;
	struct lease_record *best =
		internal_lease_of_client(table, subnet, client.data, client.len);
	const Pxe__Host *machine = ip_is6(asker->first) ? NULL : asker->client.machine;
	for (size_t i = 0; machine != NULL && i < machine->n_mac; i++) {
		uint8_t sibling[MODEL_CLIENT_MAX];
		size_t bytes = lease_sibling(asker, i, sibling);
		struct lease_record *other = NULL;
		if (bytes > 0)
			other = internal_lease_of_client(table, subnet, sibling, bytes);
		if (other != NULL && (best == NULL || other->started_ms > best->started_ms))
			best = other;
	}
	/* A subnet of the other family may have had this name. */
	if (best == NULL || !ip_same_family(best->ip, asker->first))
		return NULL;
	return lease_is_passed_on(a, best) ? NULL : best;
}

struct lease_record *lease_asker_own(const struct apply *a, const struct lease_asker *asker)
{
	return lease_newest(a, &a->model->leases, asker);
}

struct lease_record *lease_asker_previous(const struct apply *a, const struct lease_asker *asker)
{
	return a->model->ended.table.count > 0 ? lease_newest(a, &a->model->ended.table, asker)
					       : NULL;
}
