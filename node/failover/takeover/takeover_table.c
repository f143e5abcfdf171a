/* The downloads of all nodes, by connection. */
#include "node/failover/takeover/takeover_impl.h"

#include "proto/base/array_value.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <sys/param.h>
#include <unistd.h>

/* A peer dates a record earlier than its owner does, and may notice a change later. */
#define PEER_LAG_MS 1000

static uint32_t hash_of(const struct takeover *takeover, const struct tcp_connection *ends)
{
	return tcp_connection_hash(ends, takeover->process);
}

bool takeover_table_may_have(const struct takeover *takeover, const struct tcp_connection *ends)
{
	return takeover->bucket[hash_of(takeover, ends) % TAKEOVER_BUCKETS] != 0;
}

struct takeover_entry *takeover_table_find(
	const struct takeover *takeover, const struct tcp_connection *ends)
{
	uint32_t hash = hash_of(takeover, ends);
	struct takeover_entry *entry;
	size_t cursor = 0;

	while ((entry = hash_table_next(&takeover->table, hash, &cursor)) != NULL)
		if (tcp_connection_is_same(&entry->record.ends, ends))
			break;
	return entry;
}

struct takeover_entry *takeover_table_add(
	struct takeover *takeover, const struct takeover_record *record)
{
	struct takeover_entry *entry = mem_calloc(1, sizeof *entry);

	entry->record = *record;
	entry->placeholder = -1;
	takeover->bucket[hash_of(takeover, &record->ends) % TAKEOVER_BUCKETS]++;
	hash_table_put(&takeover->table, hash_of(takeover, &record->ends), entry);
	if (LIST_EMPTY(&takeover->all))
		(void)uv_async_send(&takeover->wake);
	LIST_INSERT_HEAD(&takeover->all, entry, all);
	return entry;
}

void takeover_table_remove(struct takeover *takeover, struct takeover_entry *entry)
{
	assert(entry->sender == NULL && entry->phase == TAKEOVER_IDLE);
	if (entry->is_changed)
		LIST_REMOVE(entry, changed);
	LIST_REMOVE(entry, all);
	takeover->bucket[hash_of(takeover, &entry->record.ends) % TAKEOVER_BUCKETS]--;
	hash_table_remove(&takeover->table, hash_of(takeover, &entry->record.ends), entry);
	takeover_table_expire_traces(entry, INT64_MAX);
	free(entry);
}

void takeover_table_publish(struct takeover *takeover, struct takeover_entry *entry)
{
	entry->updated_ms = takeover_now_ms();
	if (!entry->is_changed)
		LIST_INSERT_HEAD(&takeover->changed, entry, changed);
	entry->is_changed = true;
}

void takeover_table_end(struct takeover *takeover, struct takeover_entry *entry)
{
	entry->record.generation++;
	entry->record.owner = takeover->config.self;
	entry->record.is_ended = true;
	takeover_table_release(entry);
	takeover_table_end_adoption(entry);
	takeover_table_publish(takeover, entry);
}

void takeover_table_trace(struct takeover_entry *entry, int64_t now_ms)
{
	const struct takeover_trace trace = {
		.client_sequence = entry->record.client_sequence, .older = entry->traces};

	if (entry->traces == NULL || entry->traces->client_sequence != trace.client_sequence)
		entry->traces = mem_dup(&trace, sizeof trace);
	entry->traces->until_ms = now_ms + TAKEOVER_PROMISE_MS;
	entry->is_shared = true;
}

void takeover_table_expire_traces(struct takeover_entry *entry, int64_t now_ms)
{
	struct takeover_trace **link = &entry->traces;

	while (*link != NULL && now_ms < (*link)->until_ms)
		link = &(*link)->older;
	while (*link != NULL) {
		struct takeover_trace *expired = *link;
		*link = expired->older;
		free(expired);
	}
}

/* ---- downloads that this node sends */

void takeover_table_review(
	const struct takeover *takeover, struct takeover_entry *entry, int64_t now_ms)
{
	uint64_t limit = entry->record.position + TAKEOVER_LEAD_BYTES;
	bool has_heir = false, has_gap = false;

	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++) {
		const struct takeover_peer *peer = &takeover->peer[i];
		if (peer->id == 0)
			continue;
		/* A peer that fell silent before the download began was never sent its record. */
		bool trusts = peer->connected_until_ms >= entry->attached_ms &&
			      now_ms < peer->connected_until_ms + TAKEOVER_PROMISE_MS;
		bool is_heir = trusts && peer->is_able && (entry->confirmed >> i & 1) != 0;
		if (trusts || now_ms < entry->inherited_until_ms)
			limit = MIN(limit, entry->limit[i]);
		if (peer->is_stopping)
			continue;
		has_heir = has_heir || is_heir;
		has_gap = has_gap ||
			  (peer->is_running && !(is_heir && now_ms < peer->connected_until_ms));
	}
	/* A peer that connects later gets no record that would allow less. */
	entry->record.limit = MAX(entry->record.limit, limit);
	entry->sender->limit = entry->record.limit;
	entry->sender->has_heir = has_heir;
	entry->sender->is_covered = has_heir && !has_gap &&
				    !takeover_owners_may_have_changed(takeover, &entry->record,
					    entry->record.seen_ms - PEER_LAG_MS);
}

void takeover_table_attach(struct takeover *takeover, struct takeover_entry *entry,
	struct takeover_sender *sender, bool is_inherited)
{
	int64_t now_ms = takeover_now_ms();

	takeover_table_release(entry);
	takeover_table_end_adoption(entry);
	entry->sender = sender;
	entry->is_reported = false;
	entry->confirmed = entry->knows_end = 0;
	entry->attached_ms = now_ms;
	entry->inherited_until_ms = is_inherited ? now_ms + TAKEOVER_PROMISE_MS : 0;
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++)
		entry->limit[i] = entry->record.limit;
	takeover_table_review(takeover, entry, now_ms);
	takeover_table_publish(takeover, entry);
}

void takeover_table_release(struct takeover_entry *entry)
{
	if (entry->sender != NULL)
		entry->sender->is_released = true;
	entry->sender = NULL;
}

/* ---- downloads that this node takes over */

struct takeover_address *takeover_table_address(struct takeover *takeover, ipaddr ip)
{
	return ARRAY_FIND_BY(takeover->address, MODEL_SERVICE_MAX, ip, ip);
}

void takeover_table_begin_adoption(struct takeover *takeover, struct takeover_entry *entry)
{
	struct takeover_address *address =
		takeover_table_address(takeover, entry->record.ends.local_ip);

	if (address == NULL || entry->sender != NULL || entry->phase != TAKEOVER_IDLE)
		return;
	entry->phase = TAKEOVER_RESERVING;
	entry->since_ms = takeover_now_ms();
	entry->search = (struct tcp_search){.rounds = 0};
	takeover_table_trace(entry, entry->since_ms); /* others may have had later renewals */
	LIST_INSERT_HEAD(&address->adopting, entry, adopting);
}

void takeover_table_end_adoption(struct takeover_entry *entry)
{
	if (entry->phase == TAKEOVER_IDLE)
		return;
	if (entry->placeholder >= 0)
		close(entry->placeholder);
	entry->placeholder = -1;
	entry->phase = TAKEOVER_IDLE;
	LIST_REMOVE(entry, adopting);
}
