/* What this node leased without the quorum, for lists: a copy of its durable journal, in the order of
 * addresses. The journal of a pair can be as long as the lease table, so an entry is decoded only when
 * the list reaches it. */
#include "node/manage/admin/server/admin_impl.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/journal.pb-c.h"
#include "proto/msg/msg_ip.h"

#include <stdlib.h>
#include <string.h>

struct admin_alone {
	struct alone_item {
		ipaddr ip; /* first, for ip_compare() */
		uint8_t *value;
		uint32_t value_bytes;
		bool is_listed; /* the list has the state's lease instead */
	} * item;
	size_t count;
	ipaddr only_ip;
	uint64_t now_ms;
};

static bool on_entry(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct admin_alone *alone = ctx;
	const ipaddr ip = key_bytes != REPLICA_RESULT_KEY_BYTES ? ip_read(key, key_bytes) : 0;

	if (ip != 0 && (alone->only_ip == 0 || ip == alone->only_ip))
		ARRAY_PUSH(alone->item, alone->count,
			(struct alone_item){.ip = ip,
				.value = memcpy(mem_alloc(value_bytes), value, value_bytes),
				.value_bytes = (uint32_t)value_bytes});
	return true;
}

static bool is_sorted(const struct admin_alone *alone)
{
	for (size_t i = 1; i < alone->count; i++)
		if (alone->item[i - 1].ip > alone->item[i].ip)
			return false;
	return true;
}

struct admin_alone *admin_alone_new(const struct admin *admin, ipaddr only_ip, uint64_t now_ms)
{
	struct admin_alone *alone = mem_calloc(1, sizeof *alone);

	alone->only_ip = only_ip;
	alone->now_ms = now_ms;
	replica_journal_each(admin->config.replica, on_entry, alone);
	if (alone->count == 0) {
		admin_alone_free(alone);
		return NULL;
	}
	if (!is_sorted(alone)) /* the keys of the two families may be interleaved */
		qsort(alone->item, alone->count, sizeof alone->item[0], ip_compare);
	return alone;
}

void admin_alone_free(struct admin_alone *alone)
{
	if (alone == NULL)
		return;
	for (size_t i = 0; i < alone->count; i++)
		free(alone->item[i].value);
	free(alone->item);
	free(alone);
}

size_t admin_alone_count(const struct admin_alone *alone)
{
	return alone == NULL ? 0 : alone->count;
}

ipaddr admin_alone_ip(const struct admin_alone *alone, size_t i)
{
	return alone->item[i].ip;
}

/* Returns the entry, to be freed, if it is a lease that may still run; else NULL. */
static Pxe__JournalEntry *decode_lease(
	const struct admin_alone *alone, const struct alone_item *item)
{
	Pxe__JournalEntry *entry = pxe__journal_entry__unpack(NULL, item->value_bytes, item->value);

	if (entry != NULL && entry->kind == PXE__JOURNAL_KIND__JOURNAL_LEASE && !entry->merging &&
		entry->who != NULL && (entry->expires_ms == 0 || entry->expires_ms > alone->now_ms))
		return entry;
	pxe__journal_entry__free_unpacked(entry, NULL);
	return NULL;
}

bool admin_alone_replaces(struct admin_alone *alone, const Pxe__Lease *stored)
{
	const struct alone_item wanted = {.ip = msg_ip_get(stored->ip)};
	struct alone_item *item = alone != NULL ? bsearch(&wanted, alone->item, alone->count,
							  sizeof wanted, ip_compare)
						: NULL;
	Pxe__JournalEntry *entry = item != NULL ? decode_lease(alone, item) : NULL;

	if (entry == NULL)
		return false;
	item->is_listed = entry->expires_ms != 0 && entry->expires_ms <= stored->expires_ms;
	pxe__journal_entry__free_unpacked(entry, NULL);
	return !item->is_listed;
}

/* If the node did not know the time at the grant, or does not know it now, this is the latest end. */
static uint64_t find_end_ms(const struct admin_alone *alone, const Pxe__JournalEntry *entry)
{
	const uint64_t latest_ms = alone->now_ms + (uint64_t)entry->lease_s * 1000;

	return entry->expires_ms != 0 && entry->expires_ms < latest_ms ? entry->expires_ms
								       : latest_ms;
}

void admin_alone_visit(const struct admin_alone *alone, size_t i,
	void (*visit)(void *ctx, Pxe__Lease *lease), void *ctx)
{
	const struct alone_item *item = &alone->item[i];
	Pxe__JournalEntry *entry = item->is_listed ? NULL : decode_lease(alone, item);
	Pxe__Lease lease = PXE__LEASE__INIT;

	if (entry == NULL)
		return;
	lease.ip = entry->ip;
	lease.client = entry->who->client;
	lease.mac = entry->who->mac;
	lease.uuid = entry->who->uuid;
	lease.hostname = entry->who->hostname;
	lease.subnet = entry->subnet;
	lease.state = PXE__LEASE_STATE__LEASE_BOUND;
	lease.expires_ms = lease.promised_ms = find_end_ms(alone, entry);
	visit(ctx, &lease);
	pxe__journal_entry__free_unpacked(entry, NULL);
}
