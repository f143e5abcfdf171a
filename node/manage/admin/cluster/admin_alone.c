/* What this node leased without the quorum, for lists: read from its durable journal, in the order
 * of addresses. */
#include "node/manage/admin/server/admin_impl.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/journal.pb-c.h"
#include "proto/msg/msg_ip.h"

#include <stdlib.h>

struct admin_alone {
	struct alone_item {
		ipaddr ip;
		Pxe__JournalEntry *entry;
		Pxe__Lease lease; /* points into entry */
	} * item;
	size_t count;
	const struct model *model;
	uint64_t now_ms;
};

/* Does it run, and longer than what the cluster knows of it? */
static bool is_news(const struct admin_alone *alone, const Pxe__JournalEntry *entry, ipaddr ip)
{
	struct lease known;

	if (entry->kind != PXE__JOURNAL_KIND__JOURNAL_LEASE || entry->merging ||
		entry->who == NULL || entry->expires_ms <= alone->now_ms)
		return false;
	return !model_lease_of_ip(alone->model, ip, &known) || known.expires_ms < entry->expires_ms;
}

static void fill(struct alone_item *item)
{
	const Pxe__JournalEntry *entry = item->entry;

	pxe__lease__init(&item->lease);
	item->lease.ip = entry->ip;
	item->lease.client = entry->who->client;
	item->lease.mac = entry->who->mac;
	item->lease.uuid = entry->who->uuid;
	item->lease.hostname = entry->who->hostname;
	item->lease.subnet = entry->subnet;
	item->lease.state = PXE__LEASE_STATE__LEASE_BOUND;
	item->lease.expires_ms = entry->expires_ms;
	item->lease.promised_ms = entry->expires_ms;
}

static bool on_entry(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct admin_alone *alone = ctx;
	Pxe__JournalEntry *entry = key_bytes != REPLICA_RESULT_KEY_BYTES
					   ? pxe__journal_entry__unpack(NULL, value_bytes, value)
					   : NULL;
	ipaddr ip = entry != NULL ? msg_ip_get(entry->ip) : 0;

	(void)key;
	if (ip == 0 || !is_news(alone, entry, ip)) {
		if (entry != NULL)
			pxe__journal_entry__free_unpacked(entry, NULL);
		return true;
	}
	ARRAY_PUSH(alone->item, alone->count, (struct alone_item){.ip = ip, .entry = entry});
	fill(&alone->item[alone->count - 1]);
	return true;
}

static int compare(const void *a, const void *b)
{
	ipaddr x = ((const struct alone_item *)a)->ip, y = ((const struct alone_item *)b)->ip;

	return x < y ? -1 : x > y;
}

struct admin_alone *admin_alone_new(const struct admin *admin, uint64_t now_ms)
{
	struct admin_alone *alone = mem_calloc(1, sizeof *alone);

	alone->model = admin_model(admin);
	alone->now_ms = now_ms;
	if (replica_journal_each(admin->config.replica, on_entry, alone) != 0 ||
		alone->count == 0) {
		admin_alone_free(alone);
		return NULL;
	}
	qsort(alone->item, alone->count, sizeof alone->item[0], compare);
	return alone;
}

void admin_alone_free(struct admin_alone *alone)
{
	if (alone == NULL)
		return;
	for (size_t i = 0; i < alone->count; i++)
		pxe__journal_entry__free_unpacked(alone->item[i].entry, NULL);
	free(alone->item);
	free(alone);
}

size_t admin_alone_count(const struct admin_alone *alone)
{
	return alone == NULL ? 0 : alone->count;
}

const Pxe__Lease *admin_alone_at(const struct admin_alone *alone, size_t i)
{
	return &alone->item[i].lease;
}

bool admin_alone_has(const struct admin_alone *alone, ipaddr ip)
{
	struct alone_item wanted = {.ip = ip};

	return alone != NULL &&
	       bsearch(&wanted, alone->item, alone->count, sizeof wanted, compare) != NULL;
}
