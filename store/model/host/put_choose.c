/* store/model/host/put_choose.c: the address that a host reserves when nobody says which. Pure. */
#include "store/model/update/put.h"

#include "proto/base/mem.h"
#include "proto/diag/codes/address.h"
#include "proto/rule/machine/derived_ip.h"
#include "store/model/lookup/lookup_ip6.h"
#include <stdlib.h>
#include <string.h>

#define CHOOSE_HTYPE_ETHERNET 1

struct put_choice {
	/* Where the search in the nodes' reserves goes on: the pool by its place on the shelf. */
	size_t pool;
	ipaddr ip; /* 0: at its end */
};

static bool choose_may_have(const struct model *model, ipaddr ip)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);
	return subnet != NULL && internal_reservation(model, ip) == NULL &&
	       !internal_never_leased(model, subnet, ip);
}

/* ---- what the machine has */

/* The newest running lease; of equal ones, that of the lowest address. 0: none. */
static ipaddr choose_lease_of(const struct apply *a, ProtobufCBinaryData mac, bool is6)
{
	const struct lease_record *lease, *best = NULL;
	size_t cursor = 0;
	while ((lease = lease_table_next_of_mac(&a->model->leases, mac, &cursor)) != NULL) {
		if (internal_lease_has_ended(a->model, lease, a->now_ms) ||
			lease->state == PXE__LEASE_STATE__LEASE_DECLINED ||
			ip_is6(lease->ip) != is6 || !choose_may_have(a->model, lease->ip))
			continue;
		if (best == NULL || lease->started_ms > best->started_ms ||
			(lease->started_ms == best->started_ms && lease->ip < best->ip))
			best = lease;
	}
	return best != NULL ? best->ip : 0;
}

static ipaddr choose_lease(const struct apply *a, const Pxe__Host *host, bool is6)
{
	ipaddr ip = 0;
	for (size_t i = 0; ip == 0 && i < host->n_mac; i++)
		ip = choose_lease_of(a, host->mac[i], is6);
	return ip;
}

/* ---- what nobody has */

/* From the ends of the pools, in the order of their names: clients without a reservation are spread
 * over all of a pool, and people look for reserved addresses in one place. */
static ipaddr choose_free(const struct model *model, bool is6)
{
	const struct shelf *pools = &model->shelf[RECORD_POOL];
	ipaddr ip = 0;
	for (size_t i = 0; ip == 0 && i < pools->count; i++) {
		const Pxe__Pool *pool = (const Pxe__Pool *)pools->records[i]->message;
		const struct pool_span *span =
			pool_map_span_of(&model->pools, msg_ip_get(pool->first_ip));
		ip = span == NULL || ip_is6(span->first) != is6 ? 0 : pool_map_last_free(span);
	}
	return ip;
}

static bool choose_is_nobodys(const struct model *model, const Pxe__Pool *pool, ipaddr ip)
{
	return !internal_pool_excludes(pool, ip) && lease_table_find(&model->leases, ip) == NULL &&
	       !reserve_map_has_hold(&model->reserves, ip) && choose_may_have(model, ip);
}

/* One that a node has in reserve: it gives that back, as when somebody names such an address. */
static ipaddr choose_in_reserve(const struct model *model, struct put_choice *choice, bool is6)
{
	const struct shelf *pools = &model->shelf[RECORD_POOL];
	for (; choice->pool < pools->count; choice->pool++, choice->ip = 0) {
		const Pxe__Pool *pool = (const Pxe__Pool *)pools->records[choice->pool]->message;
		ipaddr first = msg_ip_get(pool->first_ip);
		if (ip_is6(first) != is6)
			continue;
		if (choice->ip == 0)
			choice->ip = msg_ip_get(pool->last_ip);
		for (; choice->ip >= first; choice->ip--)
			if (choose_is_nobodys(model, pool, choice->ip))
				return choice->ip--;
	}
	return 0;
}

/* In the first subnet that derives addresses. */
static ipaddr choose_derived(const struct model *model, const Pxe__Host *host)
{
	uint8_t client[1 + 6] = {CHOOSE_HTYPE_ETHERNET};
	const Pxe__Subnet *subnet;
	if (host->n_mac == 0 || host->mac[0].len != sizeof client - 1)
		return 0;
	memcpy(client + 1, host->mac[0].data, sizeof client - 1);
	for (size_t i = 0; (subnet = internal_at(model, RECORD_SUBNET, i)) != NULL; i++)
		for (unsigned n = 0; n < DERIVED_IP_NUMBERS && model_subnet_derives(model, subnet);
			n++) {
			ipaddr ip = derived_ip(
				msg_ip_get(subnet->network_ip), client, sizeof client, n);
			if (choose_may_have(model, ip) &&
				lease_table_find(&model->leases, ip) == NULL)
				return ip;
		}
	return 0;
}

/* An IPv6 address only if the machine has no IPv4 lease, and the cluster no IPv4 pool. */
static ipaddr choose_address(struct apply *a, const Pxe__Host *host)
{
	const struct pool_map *pools = &a->model->pools;
	if (a->choice == NULL)
		a->choice = mem_calloc(1, sizeof *a->choice);
	bool is6 = pools->span_count == 0 || ip_is6(pools->spans[0].first);
	ipaddr ip = choose_lease(a, host, false);
	if (ip == 0 && is6)
		ip = choose_lease(a, host, true);
	ip = ip != 0 ? ip : choose_free(a->model, is6);
	ip = ip != 0 ? ip : choose_in_reserve(a->model, a->choice, is6);
	return ip == 0 && is6 ? choose_derived(a->model, host) : ip;
}

/* What the host has, if it has any. */
static bool choose_as_it_is(const struct apply *a, Pxe__Host *host)
{
	const Pxe__Host *old = model_host(a->model, host->name);
	if (old == NULL || old->ip.len == 0 ||
		model_subnet_of(a->model, msg_ip_get(old->ip)) == NULL)
		return false;
	message_set_data(&host->ip, old->ip.data, old->ip.len);
	host->more_ip = mem_calloc(old->n_more_ip + 1, sizeof *host->more_ip);
	for (size_t i = 0; i < old->n_more_ip; i++)
		host->more_ip[host->n_more_ip++] =
			message_data(old->more_ip[i].data, old->more_ip[i].len);
	return true;
}

Pxe__Verdict put_host_choose(struct apply *a, const Pxe__Put *put)
{
	struct rule rule = check_rule(a);
	uint8_t bytes[IP_BYTES_MAX];
	if (!put->choose_ip || !state_level_is(a->model, STATE_LEVEL_CHOOSES) ||
		put->host->ip.len != 0 || put->host->n_more_ip != 0)
		return put_host(a, put);
	if (!rule_host(&rule, put->host)) /* before any of it is believed */
		return INVALID;
	Pxe__Host *host = msg_copy(&put->host->base);
	Pxe__Verdict verdict = OK;
	if (!choose_as_it_is(a, host)) {
		ipaddr ip = choose_address(a, host);
		message_set_data(&host->ip, bytes, ip_write(ip, bytes));
		if (ip == 0)
			verdict = check_field(a, "ip",
				internal_refuse_as(a, PXE__VERDICT__VERDICT_POOL_FULL,
					ABOUT("host", host->name, CODE(pool_full__status)),
					"no pool has a free address for host %s", host->name));
	}
	Pxe__Put chosen = *put;
	chosen.host = host;
	if (verdict == OK)
		verdict = put_host(a, &chosen);
	pxe__host__free_unpacked(host, NULL);
	return verdict;
}
