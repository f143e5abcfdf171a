/* store/model/apply/put_subnet.c: subnets and their pools. Pure. */
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "store/model/host/host_machines.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/update/check_installer.h"
#include "store/model/update/put.h"
#include <stdio.h>
#include <string.h>

static Pxe__Verdict put_check_overlap(
	struct apply *a, const Pxe__Subnet *subnet, ipaddr first, ipaddr last)
{
	const Pxe__Subnet *other;
	for (size_t i = 0; (other = internal_at(a->model, RECORD_SUBNET, i)) != NULL; i++) {
		ipaddr other_first, other_last;
		internal_subnet_range(other, &other_first, &other_last);
		if (strcmp(other->name, subnet->name) == 0 || other_last < first ||
			other_first > last)
			continue;
		return check_cause(a, REFUSAL(CLASH), KIND(SUBNET), other->name,
			internal_refuse_as(a, CONFLICT, CODE(subnet_overlap),
				"subnet %s (%s) overlaps subnet %s (%s)", subnet->name,
				TEXT_CIDR(first, subnet->prefix_len), other->name,
				TEXT_CIDR(other_first, other->prefix_len)));
	}
	return OK;
}

static Pxe__Verdict put_check_pools_stay(
	struct apply *a, const Pxe__Subnet *subnet, ipaddr first, ipaddr last)
{
	const Pxe__Pool *pool;
	for (size_t i = 0; (pool = internal_at(a->model, RECORD_POOL, i)) != NULL; i++) {
		if (strcmp(pool->subnet, subnet->name) != 0 ||
			(msg_ip_get(pool->first_ip) >= first && msg_ip_get(pool->last_ip) <= last))
			continue;
		return check_field(a, "network_ip",
			check_cause(a, REFUSAL(CLASH), KIND(POOL), pool->name,
				internal_refuse_as(a, CONFLICT, CODE(pool_outside),
					"pool %s would lie outside of subnet %s", pool->name,
					subnet->name)));
	}
	return OK;
}

static Pxe__Verdict put_check_hosts_stay(struct apply *a, const Pxe__Subnet *old,
	const Pxe__Subnet *subnet, ipaddr first, ipaddr last)
{
	ipaddr old_first, old_last;
	internal_subnet_range(old, &old_first, &old_last);
	if (!(old_first < first && internal_has_reservation(a->model, subnet, old_first,
					   first <= old_last ? first - 1 : old_last)) &&
		!(old_last > last && internal_has_reservation(a->model, subnet,
					     last >= old_first ? last + 1 : old_first, old_last)))
		return OK;
	const Pxe__Host *host;
	for (size_t i = 0; (host = internal_at(a->model, RECORD_HOST, i)) != NULL; i++) {
		ipaddr ip = internal_host_ip_in(host, old_first, old_last);
		if (ip == 0 || (ip >= first && ip <= last) ||
			internal_is_elsewhere(a->model, ip, subnet))
			continue;
		return check_field(a, "network_ip",
			check_cause(a, REFUSAL(CLASH), KIND(HOST), host->name,
				internal_refuse_as(a, CONFLICT, CODE(address_outside),
					"the reserved address %s of host %s would lie outside of subnet %s",
					TEXT_IP(ip), host->name, subnet->name)));
	}
	return OK;
}

static Pxe__Verdict put_check_leases_stay(
	struct apply *a, const Pxe__Subnet *subnet, ipaddr first, ipaddr last)
{
	size_t count = 0;
	ipaddr lowest = ~(ipaddr)0;
	const struct tally_entry *leases =
		tally_find(&a->model->leases.subnets, subnet->name, strlen(subnet->name));
	if (leases == NULL || (leases->lowest >= first && leases->highest <= last))
		return OK;
	for (size_t i = 0; i < a->model->leases.count; i++) {
		const struct lease_record *record = lease_table_at(&a->model->leases, i);
		if (strcmp(lease_record_subnet(record), subnet->name) != 0 ||
			(record->ip >= first && record->ip <= last) ||
			internal_lease_has_ended(a->model, record, a->now_ms))
			continue;
		count++;
		lowest = record->ip < lowest ? record->ip : lowest;
	}
	if (count == 0)
		return OK;
	return check_field(a, "network_ip",
		internal_refuse_as(a, CONFLICT,
			ABOUT("subnet", subnet->name, CODE(subnet_has_leases__outside)),
			"%zu leases of subnet %s would lie outside of it (%s is one)", count,
			subnet->name, TEXT_IP(lowest)));
}

static bool put_is_on_interface(const Pxe__Subnet *subnet, ipaddr ip)
{
	return msg_subnet_interface(subnet)[0] != '\0' &&
	       ip_in(ip, msg_ip_get(subnet->network_ip), subnet->prefix_len);
}

Pxe__Verdict put_subnet_keeps_service(
	struct apply *a, const Pxe__Subnet *old, const Pxe__Subnet *subnet)
{
	const Pxe__Place *place;
	for (size_t i = 0; (place = internal_at(a->model, RECORD_PLACE, i)) != NULL; i++) {
		ipaddr ip = msg_ip_get(place->ip);
		/* In a set of changes, another subnet may have replaced it. */
		const Pxe__Subnet *now = model_subnet_of(a->model, ip);
		if (put_is_on_interface(old, ip) &&
			!put_is_on_interface(now == old ? subnet : now, ip))
			return internal_refuse_as(a, CONFLICT,
				ABOUT("subnet", old->name, CODE(service_in_subnet)),
				"service address %s of subnet %s would move to the boot segment",
				TEXT_IP(ip), old->name);
	}
	return OK;
}

Pxe__Verdict put_subnet_stays(struct apply *a, const Pxe__Subnet *old, const Pxe__Subnet *subnet)
{
	ipaddr first, last, old_first, old_last;
	internal_subnet_range(subnet, &first, &last);
	internal_subnet_range(old, &old_first, &old_last);
	if (put_subnet_keeps_service(a, old, subnet) != OK)
		return CONFLICT;
	if (first == old_first && last == old_last)
		return OK;
	Pxe__Verdict verdict = put_check_pools_stay(a, subnet, first, last);
	if (verdict == OK)
		verdict = put_check_hosts_stay(a, old, subnet, first, last);
	return verdict == OK ? put_check_leases_stay(a, subnet, first, last) : verdict;
}

/* What the nodes share must stay an address of a host. */
static Pxe__Verdict put_check_service(
	struct apply *a, const Pxe__Subnet *subnet, ipaddr first, ipaddr last)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	size_t count = model_places(a->model, places);
	for (size_t i = 0; i < count; i++) {
		ipaddr ip = msg_ip_get(places[i]->ip);
		if (ip != first && (ip != last || ip_is6(ip)) && !internal_is_gateway(subnet, ip))
			continue;
		internal_refuse_as(a, CONFLICT,
			ABOUT("subnet", subnet->name, CODE(service_in_subnet__special)),
			"%s is a service address, and would be the %s address of subnet %s",
			TEXT_IP(ip),
			ip == first  ? "network"
			: ip == last ? "broadcast"
				     : "gateway",
			subnet->name);
		return check_item(
			a, ip == first || ip == last ? "network_ip" : "gateway_ip", 0, CONFLICT);
	}
	return OK;
}

/* How many additional interfaces there would be with this subnet. */
static size_t put_count_interfaces(const struct model *model, const Pxe__Subnet *subnet)
{
	struct model_interfaces all = model_interfaces(model);
	const Pxe__Subnet *other;
	size_t count = 1;
	for (size_t i = 0; i < all.count; i++) {
		bool is_used = false;
		for (size_t j = 0;
			!is_used && (other = internal_at(model, RECORD_SUBNET, j)) != NULL; j++)
			is_used = strcmp(other->interface, all.name[i]) == 0 &&
				  strcmp(other->name, subnet->name) != 0;
		count += is_used && strcmp(all.name[i], subnet->interface) != 0;
	}
	return count;
}

static Pxe__Verdict put_check_interface(
	struct apply *a, const Pxe__Subnet *subnet, ipaddr first, ipaddr last)
{
	const Pxe__Member *member;
	for (size_t i = 0; (member = internal_at(a->model, RECORD_MEMBER, i)) != NULL; i++) {
		ipaddr ip = msg_member_ip(member, ip_is6(first));
		if (member->role == PXE__MEMBER_ROLE__MEMBER_FULL && ip >= first && ip <= last)
			return internal_refuse_as(a, CONFLICT,
				ABOUT("subnet", subnet->name, CODE(subnet_on_boot_interface)),
				"subnet %s is on the boot interface of node %s (%s)", subnet->name,
				member->name, TEXT_IP(ip));
	}
	/* A node has one IPv4 address there, which the clients of a second subnet could not reach. */
	const Pxe__Subnet *other = model_subnet_on(a->model, subnet->interface, false);
	if (!ip_is6(first) && other != NULL && strcmp(other->name, subnet->name) != 0)
		return check_cause(a, REFUSAL(CLASH), KIND(SUBNET), other->name,
			internal_refuse_as(a, CONFLICT, CODE(interface_has_subnet),
				"interface %s already has the IPv4 subnet %s, and can have only one",
				subnet->interface, other->name));
	if (put_count_interfaces(a->model, subnet) > MSG_INTERFACES_MAX)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT,
			CODE(limit_reached__interfaces, subnet->name),
			"the cluster has reached its limit of %d additional interfaces",
			MSG_INTERFACES_MAX);
	return OK;
}

Pxe__Verdict put_subnet(struct apply *a, const Pxe__Put *put)
{
	const Pxe__Subnet *subnet = put->subnet;
	struct rule rule = check_rule(a);
	const Pxe__Subnet *old = model_subnet(a->model, subnet->name);
	Pxe__Subnet checked = *subnet;
	/* A malformed domain that an earlier level accepted does not block other changes. */
	if (old != NULL && strcmp(old->domain, subnet->domain) == 0)
		checked.domain = (char *)(uintptr_t)protobuf_c_empty_string;
	if (!rule_subnet(&rule, &checked))
		return INVALID;
	Pxe__Verdict verdict = put_admit(a, put, MODEL_SUBNETS_MAX, "subnet", subnet->name);
	if (verdict != OK)
		return verdict;
	if (!check_boot_refs(a, "profile of the subnet", subnet->profile, subnet->profiles,
		    subnet->n_profiles) ||
		!check_installer_scope(a, (const void *)old, &subnet->base))
		return INVALID;
	ipaddr first, last;
	internal_subnet_range(subnet, &first, &last);
	verdict = check_field(a, "network_ip", put_check_overlap(a, subnet, first, last));
	if (verdict == OK && old != NULL)
		verdict = put_subnet_stays(a, old, subnet);
	if (verdict == OK)
		verdict = put_check_service(a, subnet, first, last);
	if (verdict == OK && subnet->interface[0] != '\0')
		verdict =
			check_item(a, "interface", 0, put_check_interface(a, subnet, first, last));
	if (verdict != OK)
		return verdict;
	if (strcmp(old != NULL ? old->shared_network : "", subnet->shared_network) != 0)
		host_machines_on_link_change(a);
	mutate_put(a, RECORD_SUBNET, msg_copy(&subnet->base));
	return OK;
}

/* ---- pools ---- */

static Pxe__Verdict put_check_pool_range(struct apply *a, const Pxe__Pool *pool)
{
	char first_text[TEXT_IP_BYTES], last_text[TEXT_IP_BYTES];
	ipaddr first = msg_ip_get(pool->first_ip), last = msg_ip_get(pool->last_ip);
	text_ip_format(first, first_text);
	text_ip_format(last, last_text);
	const Pxe__Subnet *subnet = model_subnet(a->model, pool->subnet);
	ipaddr subnet_first, subnet_last;
	internal_subnet_range(subnet, &subnet_first, &subnet_last);
	if (first < subnet_first || last > subnet_last)
		return check_cause(a, REFUSAL(CLASH), KIND(SUBNET), subnet->name,
			internal_refuse_as(a, INVALID, CODE_ONLY(pool_outside),
				"pool %s (%s-%s) is not inside subnet %s (%s)", pool->name,
				first_text, last_text, subnet->name,
				TEXT_CIDR(subnet_first, subnet->prefix_len)));
	if (last - first >= MODEL_POOL_ADDRESSES_MAX && ip_is6(first))
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT,
			ABOUT("pool", pool->name, CODE(pool_too_large__ip6)),
			"pool %s has more than %u addresses", pool->name, MODEL_POOL_ADDRESSES_MAX);
	if (last - first >= MODEL_POOL_ADDRESSES_MAX)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT,
			ABOUT("pool", pool->name, CODE(pool_too_large, MODEL_POOL_ADDRESSES_MAX)),
			"pool %s has %llu addresses", pool->name,
			(unsigned long long)(last - first) + 1);
	return OK;
}

static Pxe__Verdict put_check_pool_fits(
	struct apply *a, const Pxe__Pool *pool, const Pxe__Pool *old)
{
	const struct pool_map *map = &a->model->pools;
	ipaddr first = msg_ip_get(pool->first_ip), last = msg_ip_get(pool->last_ip);
	uint64_t total = map->address_count + (uint64_t)(last - first) + 1;
	for (size_t i = 0; i < map->span_count; i++) {
		const struct pool_span *span = &map->spans[i];
		if (span->pool == old) {
			total -= (uint64_t)(span->last - span->first) + 1;
			continue;
		}
		if (span->last < first || span->first > last)
			continue;
		return check_cause(a, REFUSAL(CLASH), KIND(POOL), span->pool->name,
			internal_refuse_as(a, CONFLICT, CODE(pool_overlap),
				"pool %s overlaps pool %s (%s-%s) of subnet %s", pool->name,
				span->pool->name, TEXT_IP(span->first), TEXT_IP(span->last),
				span->pool->subnet));
	}
	if (total > MODEL_POOLS_ADDRESSES_MAX)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT,
			CODE(pool_too_large, MODEL_POOLS_ADDRESSES_MAX),
			"all pools together would have %llu addresses", (unsigned long long)total);
	return OK;
}

Pxe__Verdict put_pool(struct apply *a, const Pxe__Put *put)
{
	const Pxe__Pool *pool = put->pool;
	struct rule rule = check_rule(a);
	char what[MODEL_NAME_MAX + 8];
	if (!rule_pool(&rule, pool))
		return INVALID;
	const Pxe__Pool *old = model_pool(a->model, pool->name);
	Pxe__Verdict verdict = put_admit(a, put, MODEL_POOLS_MAX, "pool", pool->name);
	if (verdict != OK)
		return verdict;
	if (model_subnet(a->model, pool->subnet) == NULL)
		return check_field(a, "subnet",
			check_cause(a, REFUSAL(MISSING), KIND(SUBNET), pool->subnet,
				internal_refuse_as(a, INVALID, CODE(reference_missing__subnet),
					"pool %s: subnet %s does not exist", pool->name,
					pool->subnet)));
	verdict = put_check_pool_range(a, pool);
	if (verdict == OK)
		verdict = put_check_pool_fits(a, pool, old);
	if (verdict != OK)
		return check_field(a, "first_ip", verdict);
	snprintf(what, sizeof(what), "pool %s", pool->name);
	if (!check_group_refs(a, "only", what, pool->only, pool->n_only) ||
		!check_group_refs(a, "except", what, pool->except, pool->n_except))
		return INVALID;
	mutate_put(a, RECORD_POOL, msg_copy(&pool->base));
	return OK;
}
