#include "store/model/host/put_choose.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/address.h"
#include "proto/msg/msg_address.h"
#include "proto/rule/machine/derived_ip.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/update/put.h"
#include <stdlib.h>
#include <string.h>

#define CHOOSE_HTYPE_ETHERNET 1

/* What all hosts of one command share. */
struct put_choice {
	/* For each pool, how many addresses at its end the search in the fallback pools has passed. */
	uint32_t passed[MODEL_POOLS_MAX];
	size_t used_count;
	ipaddr used[]; /* sorted */
};

/* Where the address of one host may lie. */
struct choose_scope {
	const struct model *model;
	const Pxe__Host *host;
	Pxe__ClientInfo who;
	bool is6, ignores_groups;
	const Pxe__Subnet *subnet, *link; /* NULL: any */
};

/* One Put of a set has the used addresses for all. */
static struct put_choice *choose_begin(const Pxe__Command *command, const Pxe__Put *put)
{
	const Pxe__ChangeSet *set =
		command->op_case == PXE__COMMAND__OP_CHANGE_SET ? command->change_set : NULL;
	for (size_t i = 0; set != NULL && i < set->n_parts && put->n_used_ip == 0; i++)
		if (set->parts[i]->change_case == PXE__CHANGE_SET__PART__CHANGE_PUT)
			put = set->parts[i]->put;
	struct put_choice *choice = mem_calloc(1, sizeof *choice + put->n_used_ip * sizeof(ipaddr));
	for (size_t i = 0; i < put->n_used_ip; i++)
		choice->used[choice->used_count++] = msg_ip_get(put->used_ip[i]);
	qsort(choice->used, choice->used_count, sizeof(ipaddr), ip_compare);
	return choice;
}

static bool choose_is_used(const struct put_choice *choice, ipaddr ip)
{
	return bsearch(&ip, choice->used, choice->used_count, sizeof ip, ip_compare) != NULL;
}

static bool choose_may_have(const struct apply *a, ipaddr ip)
{
	const Pxe__Subnet *subnet = model_subnet_of(a->model, ip);
	return subnet != NULL && internal_reservation(a->model, ip) == NULL &&
	       !internal_never_leased(a->model, subnet, ip) && !choose_is_used(a->choice, ip);
}

/* ---- the scope */

/* `subnet` is the one that the operator has named, or NULL. */
static struct choose_scope choose_scope_of(
	const struct model *model, const Pxe__Host *host, const Pxe__Subnet *subnet, bool is6)
{
	struct choose_scope scope = {.model = model, .host = host, .is6 = is6, .subnet = subnet};
	scope.who = model_resolve(model, &(struct resolve_query){.host = host}, NULL).who;
	ipaddr seen = model_seen_link_ip(model, scope.who.mac, is6);
	for (size_t i = 0; seen == 0 && i < host->n_mac; i++)
		seen = model_seen_link_ip(model, host->mac[i], is6);
	scope.link = subnet == NULL && seen != 0 ? model_subnet_of(model, seen) : NULL;
	return scope;
}

/* `pool` is the one that has the address, or NULL. */
static bool choose_admits(const struct choose_scope *scope, ipaddr ip, const Pxe__Pool *pool)
{
	const Pxe__Subnet *subnet = model_subnet_of(scope->model, ip);
	const struct model_client client = {.who = &scope->who, .host = scope->host};
	return ip_is6(ip) == scope->is6 && (scope->subnet == NULL || subnet == scope->subnet) &&
	       (scope->link == NULL || model_is_same_link(scope->link, subnet)) &&
	       (pool == NULL || scope->ignores_groups ||
		       internal_pool_admits(scope->model, subnet, client, pool));
}

/* Returns the first pool of the scope at or after *index, in the order of their names, or NULL. */
static const struct pool_span *choose_next_pool(const struct choose_scope *scope, size_t *index)
{
	const Pxe__Pool *pool;
	for (; (pool = internal_at(scope->model, RECORD_POOL, *index)) != NULL; ++*index) {
		const struct pool_span *span =
			pool_map_span_of(&scope->model->pools, msg_ip_get(pool->first_ip));
		if (span != NULL && choose_admits(scope, span->first, pool))
			return span;
	}
	return NULL;
}

/* A site may have pools only for unknown machines, and reserve an address for each host. */
static struct choose_scope choose_widen(struct choose_scope scope)
{
	size_t index = 0;
	scope.ignores_groups = scope.ignores_groups || choose_next_pool(&scope, &index) == NULL;
	return scope;
}

const Pxe__Pool *put_choose_excluding_pool(
	const struct model *model, const Pxe__Host *host, ipaddr ip)
{
	const Pxe__Pool *pool = model_pool_of(model, ip);
	const struct choose_scope scope =
		choose_scope_of(model, host, model_subnet_of(model, ip), ip_is6(ip));
	return choose_admits(&scope, ip, pool) ? NULL : pool;
}

const Pxe__Subnet *put_choose_missed_link(const struct model *model, const Pxe__Host *host)
{
	const ipaddr ip = msg_ip_get(host->ip);
	const struct choose_scope scope = choose_scope_of(model, host, NULL, ip_is6(ip));
	return choose_admits(&scope, ip, NULL) ? NULL : scope.link;
}

const Pxe__Subnet *put_choose_other_subnet(const struct model *model, const Pxe__Host *host)
{
	const ipaddr ip = msg_ip_get(host->ip);
	const struct choose_scope scope =
		choose_widen(choose_scope_of(model, host, NULL, ip_is6(ip)));
	const Pxe__Subnet *own = model_subnet_of(model, ip), *other;
	const struct pool_span *span;
	if (scope.link != NULL)
		return NULL;
	for (size_t i = 0; (span = choose_next_pool(&scope, &i)) != NULL; i++)
		if (!model_is_same_link(own, model_subnet_of(model, span->first)))
			return model_subnet_of(model, span->first);
	for (size_t i = 0; scope.is6 && (other = internal_at(model, RECORD_SUBNET, i)) != NULL; i++)
		if (model_subnet_derives(model, other) && !model_is_same_link(own, other))
			return other;
	return NULL;
}

/* ---- the machine's lease */

/* The newest running lease; of equal ones, that of the lowest address. 0: none. */
static ipaddr choose_lease_of(
	const struct apply *a, const struct choose_scope *scope, ProtobufCBinaryData mac)
{
	const struct lease_record *lease, *best = NULL;
	size_t cursor = 0;
	while ((lease = lease_table_next_of_mac(&a->model->leases, mac, &cursor)) != NULL) {
		if (internal_lease_has_ended(a->model, lease, a->now_ms) ||
			lease->state == PXE__LEASE_STATE__LEASE_DECLINED ||
			!choose_may_have(a, lease->ip) ||
			!choose_admits(scope, lease->ip, model_pool_of(a->model, lease->ip)))
			continue;
		if (best == NULL || lease->started_ms > best->started_ms ||
			(lease->started_ms == best->started_ms && lease->ip < best->ip))
			best = lease;
	}
	return best != NULL ? best->ip : 0;
}

static ipaddr choose_lease(const struct apply *a, const struct choose_scope *scope)
{
	ipaddr ip = 0;
	for (size_t i = 0; ip == 0 && i < scope->host->n_mac; i++)
		ip = choose_lease_of(a, scope, scope->host->mac[i]);
	/* A host without MAC addresses has the card of its binding. */
	return ip == 0 && scope->who.mac.len > 0 ? choose_lease_of(a, scope, scope->who.mac) : ip;
}

/* ---- a new address */

/* From the ends of the pools, in the order of their names: clients without a reservation are spread
 * over all of a pool, and people look for reserved addresses in one place. */
static ipaddr choose_free_as(
	const struct apply *a, const struct choose_scope *scope, enum pool_use use)
{
	const struct pool_span *span;
	for (size_t i = 0; (span = choose_next_pool(scope, &i)) != NULL; i++)
		for (ipaddr ip = span->last; (ip = pool_map_previous(span, use, ip)) != 0; ip--)
			if (!choose_is_used(a->choice, ip))
				return ip;
	return 0;
}

static ipaddr choose_free(const struct apply *a, const struct choose_scope *scope)
{
	const ipaddr ip = choose_free_as(a, scope, POOL_FREE);
	return ip != 0 ? ip : choose_free_as(a, scope, POOL_REMEMBERED);
}

/* The node returns the address from its fallback pool, as it does for any new reservation. */
static ipaddr choose_fallback(const struct apply *a, const struct choose_scope *scope)
{
	const struct pool_span *span;
	for (size_t i = 0; (span = choose_next_pool(scope, &i)) != NULL && i < MODEL_POOLS_MAX; i++)
		while (a->choice->passed[i] < pool_span_size(span)) {
			const ipaddr ip = span->last - a->choice->passed[i]++;
			if (!internal_pool_excludes(span->pool, ip) &&
				lease_table_find(&a->model->leases, ip) == NULL &&
				!reserve_map_has_hold(&a->model->reserves, ip) &&
				choose_may_have(a, ip))
				return ip;
		}
	return 0;
}

/* In the first subnet that derives addresses. */
static ipaddr choose_derived(const struct apply *a, const struct choose_scope *scope)
{
	const struct model *model = a->model;
	const Pxe__Host *host = scope->host;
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
			if (choose_admits(scope, ip, NULL) && choose_may_have(a, ip) &&
				lease_table_find(&model->leases, ip) == NULL)
				return ip;
		}
	return 0;
}

/* The subnet of the first pool is preferred even if that pool is for other machines, so that the
 * groups of a pool do not move new hosts to another link. */
static ipaddr choose_new(const struct apply *a, const struct choose_scope *scope)
{
	struct choose_scope any = *scope, first = *scope;
	any.ignores_groups = true;
	first.subnet = model_subnet_of(a->model, choose_free(a, &any));
	ipaddr ip = first.subnet != NULL ? choose_free(a, &first) : 0;
	ip = ip != 0 ? ip : choose_free(a, scope);
	ip = ip != 0 ? ip : choose_fallback(a, scope);
	return ip == 0 && scope->is6 ? choose_derived(a, scope) : ip;
}

/* Scripts rely on plain `auto` to succeed while any pool has a free address. The pools for other machines
 * on the link come first, because their addresses work there. The review warns of either choice. */
static ipaddr choose_elsewhere(const struct apply *a, const struct choose_scope *scope)
{
	struct choose_scope wider[] = {*scope, *scope, *scope};
	ipaddr ip = 0;
	wider[0].ignores_groups = wider[2].ignores_groups = true;
	wider[1].ignores_groups = false;
	wider[1].link = wider[2].link = NULL;
	for (size_t i = 0; ip == 0 && i < ARRAY_COUNT(wider); i++) {
		ip = choose_lease(a, &wider[i]);
		ip = ip != 0 ? ip : choose_new(a, &wider[i]);
	}
	return ip;
}

static void choose_append(Pxe__Host *host, ipaddr ip)
{
	uint8_t bytes[IP_BYTES_MAX];
	if (host->ip.len == 0) {
		edit_set_bytes(&host->ip, bytes, ip_write(ip, bytes));
		return;
	}
	host->more_ip = mem_realloc(host->more_ip, host->n_more_ip + 1, sizeof *host->more_ip);
	host->more_ip[host->n_more_ip++] = message_data(bytes, ip_write(ip, bytes));
}

/* Appends the stored host's addresses of this family, unless the same change removes their subnets. */
static void choose_keep_family(const struct model *model, Pxe__Host *host, bool is6)
{
	const Pxe__Host *old = model_host(model, host->name);
	ipaddr ip;
	for (size_t i = 0; old != NULL && (ip = msg_host_ip(old, i)) != 0; i++)
		if (ip_is6(ip) == is6 && model_subnet_of(model, ip) != NULL)
			choose_append(host, ip);
}

static Pxe__Verdict choose_refuse(struct apply *a, const struct choose_scope *scope)
{
	const Pxe__Subnet *where = scope->subnet;
	const char *name = scope->host->name;
	if (where != NULL)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_POOL_FULL,
			ABOUT("host", name, CODE(pool_full__status)),
			"no pool has a free address for host %s in subnet %s", name, where->name);
	return internal_refuse_as(a, PXE__VERDICT__VERDICT_POOL_FULL,
		ABOUT("host", name, CODE(pool_full__status)),
		"no pool has a free address for host %s", name);
}

/* Unless a subnet is named, the address is IPv6 only if the machine has no IPv4 lease, and the cluster
 * no IPv4 pool. */
static Pxe__Verdict choose_address(struct apply *a, const Pxe__Subnet *subnet, Pxe__Host *host)
{
	const struct pool_map *pools = &a->model->pools;
	const bool is6 = subnet != NULL ? msg_subnet_is6(subnet)
					: pools->span_count == 0 || ip_is6(pools->spans[0].first);
	struct choose_scope scope = choose_widen(choose_scope_of(a->model, host, subnet, false));
	ipaddr ip = choose_lease(a, &scope);
	if (ip == 0 && is6) {
		scope = choose_widen(choose_scope_of(a->model, host, subnet, true));
		ip = choose_lease(a, &scope);
	}
	ip = ip != 0 ? ip : choose_new(a, &scope);
	if (ip == 0 && subnet == NULL)
		ip = choose_elsewhere(a, &scope);
	if (ip == 0)
		return check_field(a, "ip", choose_refuse(a, &scope));
	/* A host lists its IPv4 addresses first. */
	if (subnet != NULL && is6)
		choose_keep_family(a->model, host, false);
	choose_append(host, ip);
	if (subnet != NULL && !is6)
		choose_keep_family(a->model, host, true);
	return OK;
}

/* A host keeps its addresses, unless none of them is in the named subnet. */
static bool choose_as_it_is(const struct apply *a, const Pxe__Subnet *subnet, Pxe__Host *host)
{
	const Pxe__Host *old = model_host(a->model, host->name);
	if (old == NULL || old->ip.len == 0 ||
		model_subnet_of(a->model, msg_ip_get(old->ip)) == NULL ||
		(subnet != NULL && !msg_host_is_in(old, subnet)))
		return false;
	edit_set_bytes(&host->ip, old->ip.data, old->ip.len);
	host->more_ip = mem_calloc(old->n_more_ip + 1, sizeof *host->more_ip);
	for (size_t i = 0; i < old->n_more_ip; i++)
		host->more_ip[host->n_more_ip++] =
			message_data(old->more_ip[i].data, old->more_ip[i].len);
	return true;
}

Pxe__Verdict put_host_choose(struct apply *a, const Pxe__Put *put)
{
	struct rule rule = check_rule(a);
	if (!put->choose_ip || put->host->ip.len != 0 || put->host->n_more_ip != 0)
		return put_host(a, put);
	if (!rule_host(&rule, put->host)) /* before any of it is believed */
		return INVALID;
	const Pxe__Subnet *subnet = model_subnet(a->model, put->choose_subnet);
	if (subnet == NULL && put->choose_subnet[0] != '\0')
		return check_field(a, "ip",
			check_cause(a, REFUSAL(MISSING), KIND(SUBNET), put->choose_subnet,
				internal_refuse_as(a, INVALID, CODE(subnet_missing),
					"there is no subnet %.63s for the address of host %s",
					rule_is_name(put->choose_subnet) ? put->choose_subnet
									 : "of that name",
					put->host->name)));
	if (a->choice == NULL)
		a->choice = choose_begin(a->command, put);
	Pxe__Put chosen = *put;
	chosen.host = msg_copy(&put->host->base);
	Pxe__Verdict verdict = choose_as_it_is(a, subnet, chosen.host)
				       ? OK
				       : choose_address(a, subnet, chosen.host);
	if (verdict == OK)
		verdict = put_host(a, &chosen);
	pxe__host__free_unpacked(chosen.host, NULL);
	return verdict;
}
