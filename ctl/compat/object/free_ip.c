#include "ctl/compat/object/free_ip.h"

#include "ctl/object/objects.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/address.h"
#include "proto/msg/msg_ip.h"
#include "proto/value/edit_message.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

struct taken {
	ipaddr *ips;
	size_t count;
};

static void take(struct taken *taken, ipaddr ip)
{
	ARRAY_PUSH(taken->ips, taken->count, ip);
}

static void take_host(struct taken *taken, const Pxe__Host *host)
{
	if (host->ip.len > 0)
		take(taken, msg_ip_get(host->ip));
	for (size_t i = 0; i < host->n_more_ip; i++)
		take(taken, msg_ip_get(host->more_ip[i]));
}

/* Of the cluster, but one: what it has itself is in nobody's way. */
static void take_hosts(struct taken *taken, const struct free_ip_from *from)
{
	for (size_t i = 0; i < from->hosts->n_hosts; i++)
		if (from->except == NULL || strcmp(from->hosts->hosts[i]->name, from->except) != 0)
			take_host(taken, from->hosts->hosts[i]);
	for (size_t i = 0; i < from->planned_count; i++)
		if (from->planned[i]->descriptor == &pxe__host__descriptor)
			take_host(taken, (const Pxe__Host *)(const void *)from->planned[i]);
}

static bool is_taken(const struct taken *taken, ipaddr ip)
{
	return taken->count > 0 &&
	       bsearch(&ip, taken->ips, taken->count, sizeof ip, ip_compare) != NULL;
}

static void take_cluster(struct taken *taken, const Pxe__Settings *settings)
{
	take(taken, msg_ip_get(settings->server_ip));
	for (size_t i = 0; i < settings->n_service_ip; i++)
		take(taken, msg_ip_get(settings->service_ip[i]));
}

static void take_gateway(struct taken *taken, const Pxe__Subnet *subnet)
{
	take(taken, msg_ip_get(subnet->gateway_ip));
	for (size_t i = 0; i < subnet->n_more_gateway_ip; i++)
		take(taken, msg_ip_get(subnet->more_gateway_ip[i]));
}

/* All that no host may be given, sorted. */
static void collect(const struct free_ip_from *from, struct taken *taken)
{
	take_cluster(taken, from->settings->settings);
	for (size_t i = 0; i < from->leases->n_leases; i++)
		take(taken, msg_ip_get(from->leases->leases[i]->ip));
	for (size_t i = 0; i < from->members->n_members; i++) {
		const Pxe__Member *member = from->members->members[i];
		take(taken, msg_ip_get(member->serve_ip));
		take(taken, msg_ip_get(member->serve_ip6));
		for (size_t j = 0; j < member->n_interface_addresses; j++)
			take(taken, msg_ip_get(member->interface_addresses[j]->ip));
	}
	take_hosts(taken, from);
	for (size_t i = 0; i < from->subnets->n_subnets; i++)
		take_gateway(taken, from->subnets->subnets[i]);
	for (size_t i = 0; i < from->planned_count; i++) {
		const ProtobufCMessage *object = from->planned[i];
		if (object->descriptor == &pxe__settings__descriptor)
			take_cluster(taken, (const Pxe__Settings *)(const void *)object);
		else if (object->descriptor == &pxe__subnet__descriptor)
			take_gateway(taken, (const Pxe__Subnet *)(const void *)object);
	}
	ARRAY_SORT(taken->ips, taken->count, ip_compare);
}

/* Where the search for the next free address goes on: pools as they will be, from their ends. */
struct cursor {
	const Pxe__Pool **pools;
	size_t count, at;
	ipaddr next;  /* of pools[at]; 0: begin at its end */
	bool has_ip4; /* then IPv6 addresses are not chosen */
};

static bool is_planned(const struct free_ip_from *from, const Pxe__Pool *pool)
{
	for (size_t i = 0; i < from->planned_count; i++)
		if (from->planned[i]->descriptor == &pxe__pool__descriptor &&
			strcmp(((const Pxe__Pool *)(const void *)from->planned[i])->name,
				pool->name) == 0)
			return true;
	return false;
}

static void collect_pools(const struct free_ip_from *from, struct cursor *cursor)
{
	cursor->pools =
		mem_calloc(from->pools->n_pools + from->planned_count + 1, sizeof *cursor->pools);
	for (size_t i = 0; i < from->planned_count; i++)
		if (from->planned[i]->descriptor == &pxe__pool__descriptor)
			cursor->pools[cursor->count++] =
				(const Pxe__Pool *)(const void *)from->planned[i];
	for (size_t i = 0; i < from->pools->n_pools; i++)
		if (!is_planned(from, from->pools->pools[i]))
			cursor->pools[cursor->count++] = from->pools->pools[i];
	for (size_t i = 0; i < cursor->count; i++)
		cursor->has_ip4 |= !ip_is6(msg_ip_get(cursor->pools[i]->first_ip));
}

/* 0: all pools are full. */
static ipaddr next_free(struct cursor *cursor, const struct taken *taken)
{
	for (; cursor->at < cursor->count; cursor->at++, cursor->next = 0) {
		const Pxe__Pool *pool = cursor->pools[cursor->at];
		ipaddr first = msg_ip_get(pool->first_ip);

		if (ip_is6(first) && cursor->has_ip4)
			continue;
		cursor->next = cursor->next == 0 ? msg_ip_get(pool->last_ip) : cursor->next;
		for (; cursor->next >= first && cursor->next != 0; cursor->next--)
			if (!is_taken(taken, cursor->next) &&
				!msg_pool_excludes(pool, cursor->next))
				return cursor->next--;
	}
	return 0;
}

/* By hardware address, then by address. */
static int by_mac(const void *a, const void *b)
{
	const Pxe__Lease *one = *(Pxe__Lease *const *)a, *other = *(Pxe__Lease *const *)b;
	int order;

	if (one->mac.len != other->mac.len)
		return one->mac.len < other->mac.len ? -1 : 1;
	order = one->mac.len == 0 ? 0 : memcmp(one->mac.data, other->mac.data, one->mac.len);
	return order != 0 ? order
			  : (msg_ip_get(one->ip) > msg_ip_get(other->ip)) -
				    (msg_ip_get(one->ip) < msg_ip_get(other->ip));
}

/* Leases by machine, and what is reserved. */
struct leased {
	Pxe__Lease **leases;
	size_t count;
	struct taken reserved;
};

static void collect_leases(const struct free_ip_from *from, struct leased *leased)
{
	leased->count = from->leases->n_leases;
	leased->leases = mem_calloc(leased->count + 1, sizeof(Pxe__Lease *));
	for (size_t i = 0; i < leased->count; i++)
		leased->leases[i] = from->leases->leases[i];
	qsort(leased->leases, leased->count, sizeof(Pxe__Lease *), by_mac);
	take_hosts(&leased->reserved, from);
	ARRAY_SORT(leased->reserved.ips, leased->reserved.count, ip_compare);
}

/* What the machine has now, unless it is reserved for another one. */
static ipaddr lease_of(const struct leased *leased, const Pxe__Host *host)
{
	for (size_t i = 0; i < host->n_mac; i++) {
		size_t low = 0, high = leased->count;

		while (low < high) {
			size_t middle = low + (high - low) / 2;
			Pxe__Lease wanted = {.mac = host->mac[i]}, *at = &wanted;
			if (by_mac(&leased->leases[middle], &at) < 0)
				low = middle + 1;
			else
				high = middle;
		}
		if (low < leased->count && leased->leases[low]->mac.len == host->mac[i].len &&
			memcmp(leased->leases[low]->mac.data, host->mac[i].data,
				host->mac[i].len) == 0) {
			ipaddr ip = msg_ip_get(leased->leases[low]->ip);
			return is_taken(&leased->reserved, ip) ? 0 : ip;
		}
	}
	return 0;
}

struct free_ip {
	struct taken taken;
	struct cursor cursor;
	struct leased leased;
	bool has_subnet6;
};

static bool has_subnet6(const struct free_ip_from *from)
{
	bool has = false;

	for (size_t i = 0; i < from->subnets->n_subnets; i++)
		has |= msg_subnet_is6(from->subnets->subnets[i]);
	for (size_t i = 0; i < from->planned_count; i++)
		has |= from->planned[i]->descriptor == &pxe__subnet__descriptor &&
		       msg_subnet_is6((const Pxe__Subnet *)(const void *)from->planned[i]);
	return has;
}

struct free_ip *free_ip_open(const struct free_ip_from *from)
{
	struct free_ip *free_ip = mem_calloc(1, sizeof *free_ip);

	free_ip->has_subnet6 = has_subnet6(from);
	collect(from, &free_ip->taken);
	collect_pools(from, &free_ip->cursor);
	collect_leases(from, &free_ip->leased);
	return free_ip;
}

ipaddr free_ip_next(struct free_ip *free_ip, const Pxe__Host *host)
{
	ipaddr ip = lease_of(&free_ip->leased, host);

	if (ip != 0 && !(ip_is6(ip) && free_ip->cursor.has_ip4))
		return ip;
	return next_free(&free_ip->cursor, &free_ip->taken);
}

bool free_ip_may_derive(const struct free_ip *free_ip)
{
	return free_ip->has_subnet6 && !free_ip->cursor.has_ip4;
}

void free_ip_close(struct free_ip *free_ip)
{
	free(free_ip->cursor.pools);
	free(free_ip->leased.leases);
	free(free_ip->leased.reserved.ips);
	free(free_ip->taken.ips);
	free(free_ip);
}

int free_ip_choose(struct ctl *ctl, const Pxe__ObjectList *settings, Pxe__Host *host)
{
	static const Pxe__ObjectKind kinds[] = {
		KIND(SUBNET), KIND(POOL), KIND(HOST), KIND(MEMBER), KIND(LEASE)};
	struct free_ip_from from = {.settings = settings, .except = host->name};
	const Pxe__ObjectList **lists[] = {
		&from.subnets, &from.pools, &from.hosts, &from.members, &from.leases};
	struct free_ip *free_ip;
	ipaddr ip;

	for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
		int result = client_objects(ctl, kinds[i], "", lists[i]);
		if (result != CTL_OK)
			return result;
	}
	if (settings->settings == NULL)
		return ctl_fail(ctl, CTL_REFUSED, "the node has not received the settings yet");
	free_ip = free_ip_open(&from);
	ip = free_ip_next(free_ip, host);
	free_ip_close(free_ip);
	if (ip == 0)
		return ctl_fail_as(ctl, CTL_CONFLICT, CODE(pool_full__auto),
			"--ip auto: no pool has a free address");
	edit_set_ip(&host->ip, ip);
	return CTL_OK;
}
