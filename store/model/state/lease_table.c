#include "store/model/state/lease_table.h"

#include "proto/base/mem.h"
#include "store/model/state/internal.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define LEASE_FETCH_AHEAD 32 /* records, of all that are looked at: they lie all over memory */

/* Neighbours are leased one after the other: their buckets share a line of the cache. */
static uint32_t lease_ip_hash(ipaddr ip)
{
	uint32_t folded = ip_hash(ip), hash = (folded >> 4) * 0x9e3779b1u;
	return (hash ^ (hash >> 15)) + (folded & 15);
}

static uint32_t lease_client_hash(const char *subnet, const uint8_t *client, size_t client_bytes)
{
	uint64_t seed = hash_mixed(subnet, strlen(subnet), 0);
	return (uint32_t)hash_mixed(client, client_bytes, seed);
}

const uint8_t *lease_record_client(const struct lease_record *record)
{
	return record->bytes;
}

const uint8_t *lease_record_mac(const struct lease_record *record)
{
	return record->bytes + record->client_bytes;
}

const uint8_t *lease_record_client_id(const struct lease_record *record)
{
	return lease_record_mac(record) + record->mac_bytes;
}

const uint8_t *lease_record_uuid(const struct lease_record *record)
{
	return lease_record_client_id(record) + record->client_id_bytes;
}

static size_t lease_hostname_at(const struct lease_record *record)
{
	return (size_t)record->client_bytes + record->mac_bytes + record->client_id_bytes +
	       record->uuid_bytes;
}

const char *lease_record_hostname(const struct lease_record *record)
{
	return (const char *)record->bytes + lease_hostname_at(record);
}

const char *lease_record_subnet(const struct lease_record *record)
{
	return (const char *)record->bytes + lease_hostname_at(record) + record->hostname_bytes + 1;
}

Pxe__Lease lease_record_view(struct lease_record *record, uint8_t ip_bytes[IP_BYTES_MAX])
{
	Pxe__Lease lease = PXE__LEASE__INIT;
	uint8_t *at = record->bytes;
	lease.ip = msg_ip_field(record->ip, ip_bytes);
	lease.state = (Pxe__LeaseState)record->state;
	lease.client = (ProtobufCBinaryData){.len = record->client_bytes, .data = at};
	at += record->client_bytes;
	lease.mac = (ProtobufCBinaryData){.len = record->mac_bytes, .data = at};
	at += record->mac_bytes;
	lease.client_id = (ProtobufCBinaryData){.len = record->client_id_bytes, .data = at};
	at += record->client_id_bytes;
	lease.uuid = (ProtobufCBinaryData){.len = record->uuid_bytes, .data = at};
	at += record->uuid_bytes;
	lease.hostname = (char *)at;
	at += record->hostname_bytes + 1;
	lease.subnet = (char *)at;
	at += record->subnet_bytes + 1;
	lease.previous_client = (ProtobufCBinaryData){.len = record->previous_bytes, .data = at};
	lease.previous_ms = record->previous_ms;
	lease.expires_ms = record->expires_ms;
	lease.promised_ms = record->promised_ms;
	lease.started_ms = record->started_ms;
	lease.since_ms = record->since_ms;
	lease.node = record->node;
	lease.released_ms = record->released_ms;
	lease.tenure_ms = record->tenure_ms;
	lease.returning = record->is_returning;
	lease.resident = record->is_resident;
	return lease;
}

static uint8_t *lease_append(uint8_t *at, const void *data, size_t data_bytes)
{
	if (data_bytes > 0)
		memcpy(at, data, data_bytes);
	return at + data_bytes;
}

static uint8_t lease_length(size_t bytes)
{
	assert(bytes <= UINT8_MAX);
	return (uint8_t)bytes;
}

/* What was only offered is bound by no promise; what is in quarantine, by the promise to the client
 * that had it before, if there was one. Ended leases are in the order in which they are forgotten. */
static uint64_t lease_free_at(const Pxe__Lease *lease)
{
	if (lease->state == PXE__LEASE_STATE__LEASE_FREE)
		return internal_after(
			lease->expires_ms, lease->promised_ms != 0 ? UINT64_MAX / 2 : 0);
	if (lease->state == OFFERED && lease->since_ms == 0 && lease->released_ms == 0)
		return lease->expires_ms;
	uint64_t rested_ms = internal_after(lease->promised_ms, MODEL_REST_MS);
	if (lease->state == PXE__LEASE_STATE__LEASE_DECLINED && lease->expires_ms > rested_ms)
		return lease->expires_ms;
	if (lease->state == PXE__LEASE_STATE__LEASE_DECLINED && lease->promised_ms == 0)
		return lease->expires_ms;
	return rested_ms;
}

static struct lease_record *lease_record_new(const Pxe__Lease *lease)
{
	size_t hostname_bytes = strlen(lease->hostname), subnet_bytes = strlen(lease->subnet);
	size_t bytes = lease->client.len + lease->mac.len + lease->client_id.len + lease->uuid.len +
		       hostname_bytes + subnet_bytes + 2 + lease->previous_client.len;
	struct lease_record *record = mem_calloc(1, sizeof(*record) + bytes);
	record->ip = msg_ip_get(lease->ip);
	record->state = (uint8_t)lease->state;
	record->client_bytes = lease_length(lease->client.len);
	record->mac_bytes = lease_length(lease->mac.len);
	record->client_id_bytes = lease_length(lease->client_id.len);
	record->uuid_bytes = lease_length(lease->uuid.len);
	record->hostname_bytes = lease_length(hostname_bytes);
	record->subnet_bytes = lease_length(subnet_bytes);
	uint8_t *at = lease_append(record->bytes, lease->client.data, lease->client.len);
	at = lease_append(at, lease->mac.data, lease->mac.len);
	at = lease_append(at, lease->client_id.data, lease->client_id.len);
	at = lease_append(at, lease->uuid.data, lease->uuid.len);
	at = lease_append(at, lease->hostname, hostname_bytes + 1);
	at = lease_append(at, lease->subnet, subnet_bytes + 1);
	lease_append(at, lease->previous_client.data, lease->previous_client.len);
	record->previous_bytes = lease_length(lease->previous_client.len);
	record->previous_ms = lease->previous_ms;
	record->expires_ms = lease->expires_ms;
	record->promised_ms = lease->promised_ms;
	record->started_ms = lease->started_ms;
	record->since_ms = lease->since_ms;
	record->node = lease->node;
	record->released_ms = lease->released_ms;
	record->tenure_ms = lease->tenure_ms;
	record->is_returning = lease->returning;
	record->is_resident = lease->resident;
	record->free_at_ms = lease_free_at(lease);
	record->holders = 1;
	return record;
}

void lease_record_let_go(struct lease_record *record)
{
	assert(record->holders > 0);
	if (--record->holders == 0)
		free(record);
}

static uint32_t lease_record_hash(const struct lease_record *record)
{
	return lease_client_hash(
		lease_record_subnet(record), lease_record_client(record), record->client_bytes);
}

static uint32_t lease_mac_hash(const uint8_t *mac, size_t mac_bytes)
{
	return (uint32_t)hash_mixed(mac, mac_bytes, 0);
}

struct lease_record *lease_table_find(const struct lease_table *leases, ipaddr ip)
{
	size_t cursor = 0;
	struct lease_record *record;
	while ((record = hash_table_next(&leases->by_ip, lease_ip_hash(ip), &cursor)) != NULL)
		if (record->ip == ip)
			return record;
	return NULL;
}

struct lease_record *lease_table_set(struct lease_table *leases, const Pxe__Lease *lease)
{
	struct lease_record *record = lease_record_new(lease);
	struct lease_record *old = lease_table_find(leases, record->ip);
	struct tally_entry *subnet =
		tally_add(&leases->subnets, lease_record_subnet(record), record->subnet_bytes);
	subnet->lowest = record->ip < subnet->lowest ? record->ip : subnet->lowest;
	subnet->highest = record->ip > subnet->highest ? record->ip : subnet->highest;
	if (old != NULL)
		lease_table_remove(leases, old);
	if (record->mac_bytes > 0)
		hash_table_put(&leases->by_mac,
			lease_mac_hash(lease_record_mac(record), record->mac_bytes), record);
	hash_table_put(&leases->by_ip, lease_ip_hash(record->ip), record);
	hash_table_put(&leases->by_client, lease_record_hash(record), record);
	leases->count++;
	leases->count6 += ip_is6(record->ip);
	record->freeing = (struct heap_node){.at_ms = record->free_at_ms, .ip = record->ip};
	heap_put(&leases->freeing, &record->freeing);
	record->released = (struct heap_node){.at_ms = record->released_ms, .ip = record->ip};
	if (record->released_ms != 0)
		heap_put(&leases->released, &record->released);
	return record;
}

void lease_table_remove(struct lease_table *leases, struct lease_record *record)
{
	assert(leases->count > 0);
	leases->count6 -= ip_is6(record->ip);
	hash_table_remove(&leases->by_ip, lease_ip_hash(record->ip), record);
	hash_table_remove(&leases->by_client, lease_record_hash(record), record);
	if (record->mac_bytes > 0)
		hash_table_remove(&leases->by_mac,
			lease_mac_hash(lease_record_mac(record), record->mac_bytes), record);
	tally_remove(&leases->subnets, lease_record_subnet(record), record->subnet_bytes);
	heap_remove(&leases->freeing, &record->freeing);
	if (record->released_ms != 0)
		heap_remove(&leases->released, &record->released);
	leases->count--;
	lease_record_let_go(record);
}

struct lease_record *lease_table_next_of_client(const struct lease_table *leases,
	const char *subnet, const uint8_t *client, size_t client_bytes, size_t *cursor)
{
	uint32_t hash = lease_client_hash(subnet, client, client_bytes);
	struct lease_record *record;
	while ((record = hash_table_next(&leases->by_client, hash, cursor)) != NULL)
		if (record->client_bytes == client_bytes &&
			memcmp(lease_record_client(record), client, client_bytes) == 0 &&
			strcmp(lease_record_subnet(record), subnet) == 0)
			return record;
	return NULL;
}

struct lease_record *lease_table_next_of_mac(
	const struct lease_table *leases, ProtobufCBinaryData mac, size_t *cursor)
{
	uint32_t hash = lease_mac_hash(mac.data, mac.len);
	struct lease_record *record;
	while ((record = hash_table_next(&leases->by_mac, hash, cursor)) != NULL)
		if (record->mac_bytes == mac.len &&
			memcmp(lease_record_mac(record), mac.data, mac.len) == 0)
			return record;
	return NULL;
}

/* The record of a node at this offset in it. */
static struct lease_record *lease_of_node(struct heap_node *node, size_t offset)
{
	return node == NULL ? NULL : (struct lease_record *)(void *)((uint8_t *)node - offset);
}

/* The records of the nodes of their heaps. These return NULL for NULL. */
static struct lease_record *lease_record_of_freeing(struct heap_node *node)
{
	return lease_of_node(node, offsetof(struct lease_record, freeing));
}

static struct lease_record *lease_record_of_released(struct heap_node *node)
{
	return lease_of_node(node, offsetof(struct lease_record, released));
}

struct lease_record *lease_table_at(const struct lease_table *leases, size_t at)
{
	assert(at < leases->count);
	if (at + LEASE_FETCH_AHEAD < leases->count) {
		const struct lease_record *next =
			lease_of_node(leases->freeing.nodes[at + LEASE_FETCH_AHEAD],
				offsetof(struct lease_record, freeing));
		__builtin_prefetch(&next->free_at_ms);
		__builtin_prefetch(&next->holders);
	}
	return lease_of_node(leases->freeing.nodes[at], offsetof(struct lease_record, freeing));
}

struct lease_record *lease_table_first(const struct lease_table *leases)
{
	return lease_record_of_freeing(heap_first(&leases->freeing));
}

struct lease_record *lease_table_next_free(
	const struct lease_table *leases, uint64_t until_ms, size_t *cursor)
{
	return lease_record_of_freeing(heap_next_until(&leases->freeing, until_ms, cursor));
}

struct lease_record *lease_table_first_released(const struct lease_table *leases)
{
	return lease_record_of_released(heap_first(&leases->released));
}

bool lease_table_fini_some(struct lease_table *leases, size_t max)
{
	for (; max > 0 && leases->count > 0; max--, leases->count--)
		lease_record_let_go(lease_table_at(leases, leases->count - 1));
	return leases->count == 0;
}

void lease_table_fini(struct lease_table *leases)
{
	(void)lease_table_fini_some(leases, SIZE_MAX);
	heap_fini(&leases->freeing);
	heap_fini(&leases->released);
	hash_table_fini(&leases->by_ip);
	hash_table_fini(&leases->by_client);
	hash_table_fini(&leases->by_mac);
	tally_fini(&leases->subnets);
	*leases = (struct lease_table){0};
}
