#include "node/lease/reserve/reserve_impl.h"

#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_interface.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define SWEEP_MS 1000

_Static_assert((RESERVE_OFFERS_MAX & (RESERVE_OFFERS_MAX - 1)) == 0 &&
		       RESERVE_OFFERS_MAX < RESERVE_SLOT_NONE,
	"buckets are found by a mask");

uint64_t reserve_hash(const uint8_t *bytes, size_t count)
{
	uint64_t hash = hash_fnv64(HASH_FNV64_START, bytes, count);
	hash = (hash ^ hash >> 30) * 0xbf58476d1ce4e5b9u; /* splitmix64's finish */
	return hash ^ hash >> 31;
}

static uint64_t hash_ip(ipaddr ip)
{
	uint8_t bytes[IP_BYTES_MAX];
	return reserve_hash(bytes, ip_write(ip, bytes));
}

static uint64_t hash_client(const struct reserve_client *client)
{
	return reserve_hash(client->bytes, client->count);
}

bool reserve_same_client(const struct reserve_client *a, const struct reserve_client *b)
{
	return a->count == b->count && memcmp(a->bytes, b->bytes, a->count) == 0;
}

bool reserve_client_of(const Pxe__ClientInfo *who, struct reserve_client *ret_client)
{
	if (who->client.len == 0 || who->client.len > MODEL_CLIENT_MAX)
		return false;
	ret_client->count = (uint8_t)who->client.len;
	memcpy(ret_client->bytes, who->client.data, who->client.len);
	return true;
}

/* ---- chains */

static void index_init(struct reserve_index *index)
{
	memset(index->bucket, 0xff, sizeof index->bucket); /* RESERVE_SLOT_NONE */
}

static uint16_t index_first(const struct reserve_index *index, uint64_t hash)
{
	return index->bucket[hash & (RESERVE_OFFERS_MAX - 1)];
}

static void index_add(struct reserve_index *index, uint64_t hash, uint16_t slot)
{
	uint16_t *bucket = &index->bucket[hash & (RESERVE_OFFERS_MAX - 1)];
	index->next[slot] = *bucket;
	*bucket = slot;
}

static void index_remove(struct reserve_index *index, uint64_t hash, uint16_t slot)
{
	uint16_t *link = &index->bucket[hash & (RESERVE_OFFERS_MAX - 1)];
	while (*link != slot) {
		assert(*link != RESERVE_SLOT_NONE);
		link = &index->next[*link];
	}
	*link = index->next[slot];
}

void reserve_table_init(struct reserve_table *table)
{
	TAILQ_INIT(&table->entries);
	index_init(&table->offered_by_ip);
	index_init(&table->offered_by_client);
	for (uint16_t i = 0; i < RESERVE_OFFERS_MAX; i++)
		table->offered_free[i] = (uint16_t)(RESERVE_OFFERS_MAX - 1 - i);
}

void reserve_table_fini(struct reserve_table *table)
{
	struct reserve_entry *entry = TAILQ_FIRST(&table->entries);
	while (entry != NULL) {
		struct reserve_entry *next = TAILQ_NEXT(entry, link);
		free(entry);
		entry = next;
	}
	hash_table_fini(&table->entry_by_ip);
	hash_table_fini(&table->entry_by_client);
}

/* ---- entries */

struct reserve_entry *reserve_table_entry(const struct reserve_table *table, ipaddr ip)
{
	const uint32_t hash = (uint32_t)hash_ip(ip);
	struct reserve_entry *entry;
	size_t cursor = 0;
	while ((entry = hash_table_next(&table->entry_by_ip, hash, &cursor)) != NULL)
		if (entry->ip == ip)
			return entry;
	return NULL;
}

struct reserve_entry *reserve_table_entry_of(const struct reserve_table *table,
	const struct reserve_client *client, const struct reserve_entry *before)
{
	const uint32_t hash = (uint32_t)hash_client(client);
	struct reserve_entry *entry;
	size_t cursor = 0;
	while ((entry = hash_table_next(&table->entry_by_client, hash, &cursor)) != NULL) {
		if (before == NULL && reserve_same_client(&entry->client, client))
			return entry;
		if (entry == before)
			before = NULL;
	}
	return NULL;
}

struct reserve_entry *reserve_table_add(
	struct reserve_table *table, ipaddr ip, const struct reserve_client *client)
{
	struct reserve_entry *entry = mem_calloc(1, sizeof *entry);
	entry->ip = ip;
	entry->client = *client;
	TAILQ_INSERT_TAIL(&table->entries, entry, link);
	table->entry_count++;
	hash_table_put(&table->entry_by_ip, (uint32_t)hash_ip(ip), entry);
	hash_table_put(&table->entry_by_client, (uint32_t)hash_client(client), entry);
	return entry;
}

void reserve_table_set_client(struct reserve_table *table, struct reserve_entry *entry,
	const struct reserve_client *client)
{
	hash_table_remove(&table->entry_by_client, (uint32_t)hash_client(&entry->client), entry);
	entry->client = *client;
	hash_table_put(&table->entry_by_client, (uint32_t)hash_client(client), entry);
}

/* Leases from the fallback pool are merged first, because the other nodes know nothing of them. */
void reserve_table_set_serial(
	struct reserve_table *table, struct reserve_entry *entry, uint64_t serial)
{
	if (serial != 0 && entry->serial == 0) {
		TAILQ_REMOVE(&table->entries, entry, link);
		TAILQ_INSERT_HEAD(&table->entries, entry, link);
	} else if (serial == 0 && entry->serial != 0) {
		TAILQ_REMOVE(&table->entries, entry, link);
		TAILQ_INSERT_TAIL(&table->entries, entry, link);
	}
	entry->serial = serial;
}

void reserve_table_set_stranger(
	struct reserve_table *table, struct reserve_entry *entry, bool is_stranger)
{
	table->stranger_count = table->stranger_count - entry->is_stranger + is_stranger;
	entry->is_stranger = is_stranger;
}

void reserve_table_remove(struct reserve_table *table, struct reserve_entry *entry)
{
	assert(table->entry_count > 0);
	hash_table_remove(&table->entry_by_ip, (uint32_t)hash_ip(entry->ip), entry);
	hash_table_remove(&table->entry_by_client, (uint32_t)hash_client(&entry->client), entry);
	reserve_table_set_stranger(table, entry, false);
	TAILQ_REMOVE(&table->entries, entry, link);
	table->entry_count--;
	free(entry);
}

/* ---- offers */

/* The caller may change what it finds if it may change the table. */
static struct reserve_offered *offered_at(const struct reserve_table *table, uint16_t slot)
{
	return (struct reserve_offered *)(uintptr_t)&table->offered[slot];
}

struct reserve_offered *reserve_table_offered(
	const struct reserve_table *table, ipaddr ip, uint64_t boot_ms)
{
	const struct reserve_index *index = &table->offered_by_ip;
	for (uint16_t i = index_first(index, hash_ip(ip)); i != RESERVE_SLOT_NONE;
		i = index->next[i])
		if (table->offered[i].ip == ip && boot_ms < table->offered[i].until_boot_ms)
			return offered_at(table, i);
	return NULL;
}

uint64_t reserve_link_of(const Pxe__Subnet *subnet)
{
	if (!msg_subnet_is_shared(subnet))
		return hash_mixed(subnet->network_ip.data, subnet->network_ip.len, 0);
	return hash_mixed(subnet->shared_network, strlen(subnet->shared_network),
		hash_mixed(subnet->interface, strlen(subnet->interface), subnet->network_ip.len));
}

static struct reserve_offered *offered_to(
	const struct reserve_table *table, const struct reserve_client *client, uint64_t link)
{
	const struct reserve_index *index = &table->offered_by_client;
	for (uint16_t i = index_first(index, hash_client(client)); i != RESERVE_SLOT_NONE;
		i = index->next[i])
		if (table->offered[i].link == link &&
			reserve_same_client(&table->offered[i].client, client))
			return offered_at(table, i);
	return NULL;
}

struct reserve_offered *reserve_table_offered_to(const struct reserve_table *table,
	const struct reserve_client *client, uint64_t link, uint64_t boot_ms)
{
	struct reserve_offered *offered = offered_to(table, client, link);
	return offered != NULL && boot_ms < offered->until_boot_ms ? offered : NULL;
}

void reserve_table_withdraw(struct reserve_table *table, struct reserve_offered *offered)
{
	uint16_t slot = (uint16_t)(offered - table->offered);
	assert(offered->is_used && table->offered_count > 0);
	index_remove(&table->offered_by_ip, hash_ip(offered->ip), slot);
	index_remove(&table->offered_by_client, hash_client(&offered->client), slot);
	offered->is_used = false;
	table->offered_count--;
	table->offered_free[RESERVE_OFFERS_MAX - 1 - table->offered_count] = slot;
}

/* A flood of made-up clients fills the table; looking through it for each of them costs more. */
static void sweep_offers(struct reserve_table *table, uint64_t boot_ms)
{
	if (boot_ms - table->swept_boot_ms < SWEEP_MS)
		return;
	table->swept_boot_ms = boot_ms;
	for (size_t i = 0; i < table->offered_end; i++) {
		struct reserve_offered *offered = &table->offered[i];
		if (offered->is_used && boot_ms >= offered->until_boot_ms)
			reserve_table_withdraw(table, offered);
	}
}

bool reserve_table_offer(struct reserve_table *table, ipaddr ip,
	const struct reserve_client *client, uint64_t link, uint64_t boot_ms)
{
	struct reserve_offered *before = offered_to(table, client, link);
	if (before != NULL)
		reserve_table_withdraw(table, before);
	if (table->offered_count == RESERVE_OFFERS_MAX)
		sweep_offers(table, boot_ms);
	if (table->offered_count == RESERVE_OFFERS_MAX)
		return false;
	uint16_t slot = table->offered_free[RESERVE_OFFERS_MAX - 1 - table->offered_count];
	struct reserve_offered *offered = &table->offered[slot];
	if (slot == table->offered_end)
		table->offered_end++;
	else
		assert(slot < table->offered_end && !offered->is_used);
	table->offered_count++;
	*offered = (struct reserve_offered){.ip = ip,
		.is_used = true,
		.until_boot_ms = boot_ms + RESERVE_OFFER_MS,
		.link = link,
		.client = *client};
	index_add(&table->offered_by_ip, hash_ip(ip), slot);
	index_add(&table->offered_by_client, hash_client(client), slot);
	return true;
}
