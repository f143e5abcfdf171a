/* Sends records to the other nodes, and stores and confirms theirs. A lost message is made up for by
 * the next renewal. */
#include "node/failover/takeover/takeover_impl.h"

#include "node/failover/takeover/takeover_message.h"
#include "proto/base/array_value.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_ip.h"

#include <sys/param.h>

#define BATCH_MAX 64u

/* Records or confirmations on their way to one peer. */
struct batch {
	const struct takeover *takeover;
	const struct takeover_peer *peer;
	bool confirms;
	size_t count;
	struct takeover_message *item; /* BATCH_MAX, allocated for the first */
};

static void send_batch(struct batch *batch)
{
	Pxe__Continuations message = PXE__CONTINUATIONS__INIT;
	Pxe__Continuation *list[BATCH_MAX];

	for (size_t i = 0; i < batch->count; i++)
		list[i] = &batch->item[i].message;
	message.record = message.confirmed = list;
	message.n_record = batch->confirms ? 0 : batch->count;
	message.n_confirmed = batch->confirms ? batch->count : 0;
	message.process = batch->takeover->process;
	message.stamp_ms = (uint64_t)takeover_now_ms();
	message.echo_process = batch->peer->process;
	message.echo_ms = batch->peer->stamp_ms;
	message.able = batch->takeover->is_able;
	replica_send_continuations(batch->takeover->config.replica, batch->peer->id, &message);
	batch->count = 0;
}

static struct takeover_message *next_item(struct batch *batch)
{
	if (batch->item == NULL)
		batch->item = mem_alloc(BATCH_MAX * sizeof *batch->item);
	if (batch->count == BATCH_MAX)
		send_batch(batch);
	return &batch->item[batch->count++];
}

static void finish_batch(struct batch *batch)
{
	if (batch->count > 0)
		send_batch(batch);
	free(batch->item);
}

static uint32_t bit_of(const struct takeover *takeover, const struct takeover_peer *peer)
{
	return 1u << (peer - takeover->peer);
}

static void add_record(struct batch *batch, struct takeover_entry *entry, int64_t now_ms)
{
	bool has_event = (entry->confirmed & bit_of(batch->takeover, batch->peer)) != 0;

	if (!entry->record.is_ended)
		takeover_table_trace(entry, now_ms);
	takeover_message_encode(
		&entry->record, has_event ? NULL : &entry->event, now_ms, next_item(batch));
}

void takeover_peers_send_changes(struct takeover *takeover)
{
	int64_t now_ms = takeover_now_ms();
	struct takeover_entry *entry;

	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++) {
		struct batch batch = {.takeover = takeover, .peer = &takeover->peer[i]};
		if (now_ms >= batch.peer->connected_until_ms)
			continue;
		LIST_FOREACH(entry, &takeover->changed, changed)
		add_record(&batch, entry, now_ms);
		finish_batch(&batch);
	}
	LIST_FOREACH(entry, &takeover->changed, changed)
	entry->is_changed = false;
	LIST_INIT(&takeover->changed);
}

/* A peer that was away may get any address at any moment, including that of its previous process. It
 * may also still have the socket of a download that has ended elsewhere. */
static void send_all(struct takeover *takeover, const struct takeover_peer *peer, int64_t now_ms)
{
	struct batch batch = {.takeover = takeover, .peer = peer};
	struct takeover_entry *entry;

	LIST_FOREACH(entry, &takeover->all, all)
	{
		entry->confirmed &= ~bit_of(takeover, peer);
		entry->knows_end &= ~bit_of(takeover, peer);
		if (!entry->record.is_ended || entry->record.generation > 0)
			add_record(&batch, entry, now_ms);
	}
	finish_batch(&batch);
}

/* ---- the members */

static struct takeover_peer *find_peer(struct takeover *takeover, uint64_t id)
{
	return ARRAY_FIND_BY(takeover->peer, MODEL_MEMBERS_MAX, id, id);
}

static bool is_peer(const struct takeover *takeover, uint64_t id)
{
	const Pxe__Member *member = model_member(replica_model(takeover->config.replica), id);

	return id != takeover->config.self && member != NULL &&
	       member->role == PXE__MEMBER_ROLE__MEMBER_FULL;
}

static void greet(const struct takeover *takeover, const struct takeover_peer *peer)
{
	send_batch(&(struct batch){.takeover = takeover, .peer = peer});
}

static void follow_slots(struct takeover *takeover)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	size_t count = model_places(replica_model(takeover->config.replica), places);

	for (size_t i = 0; i < count; i++)
		takeover->slot_ip[places[i]->slot % MODEL_SERVICE_MAX] = msg_ip_get(places[i]->ip);
}

void takeover_peers_greet(struct takeover *takeover)
{
	struct replica_view view;

	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++)
		if (takeover->peer[i].id != 0 && !is_peer(takeover, takeover->peer[i].id))
			takeover->peer[i] = (struct takeover_peer){.id = 0};
	replica_get_view(takeover->config.replica, &view);
	for (unsigned i = 0; i < view.member_count; i++) {
		const struct replica_member_view *member = &view.member[i];
		struct takeover_peer *peer = find_peer(takeover, member->id);
		if (peer == NULL)
			peer = find_peer(takeover, 0);
		if (peer == NULL || !is_peer(takeover, member->id))
			continue;
		peer->id = member->id;
		peer->is_running = member->live;
		peer->is_stopping = member->status.stopping;
		/* A node that has withdrawn is not live, but its last records are needed. */
		if (member->live || takeover_now_ms() < peer->connected_until_ms)
			greet(takeover, peer);
	}
	follow_slots(takeover);
	takeover_owners_observe(takeover, &view, takeover_now_ms());
}

/* ---- what arrives */

/* Does another node serve a connection of which this node still has a socket? */
static bool supersedes(struct takeover *takeover, const struct takeover_record *own,
	const struct takeover_record *arrived, bool is_direct)
{
	if (arrived->id == own->id && arrived->generation != own->generation)
		return arrived->generation > own->generation;
	return is_direct && takeover_table_address(takeover, own->ends.local_ip) == NULL;
}

/* Returns the entry of the record's connection, which may have kept a newer record. */
static struct takeover_entry *store(struct takeover *takeover, const struct takeover_record *record,
	const Pxe__Continuation *message, bool is_direct)
{
	struct takeover_entry *entry = takeover_table_find(takeover, &record->ends);
	bool is_new = entry == NULL || entry->record.id != record->id;

	if (entry == NULL)
		entry = takeover_table_add(takeover, record);
	else if ((entry->sender != NULL &&
			 !supersedes(takeover, &entry->record, record, is_direct)) ||
		 !takeover_record_merge(&entry->record, record, is_direct))
		return entry;
	takeover_table_release(entry);
	entry->knows_end = 0;
	entry->is_reported = false;
	entry->updated_ms = takeover_now_ms();
	takeover_table_trace(entry, entry->updated_ms);
	if (is_new || message->event != NULL)
		entry->event = takeover_message_event(message);
	if (entry->phase == TAKEOVER_FOUND) /* the reply may be older than this record */
		entry->phase = TAKEOVER_PROBING;
	if (!record->is_ended)
		takeover_table_begin_adoption(takeover, entry);
	return entry;
}

static void on_records(struct takeover *takeover, const struct takeover_peer *peer,
	const Pxe__Continuations *message)
{
	struct batch batch = {.takeover = takeover, .peer = peer, .confirms = true};
	struct takeover_record record;

	for (size_t i = 0; i < message->n_record; i++) {
		if (!takeover_message_decode(
			    message->record[i], (int64_t)message->echo_ms, &record))
			continue;
		bool is_direct = record.owner == peer->id;
		record.is_relayed = !is_direct && record.owner != takeover->config.self;
		const struct takeover_entry *entry =
			store(takeover, &record, message->record[i], is_direct);
		if (is_direct)
			takeover_message_confirm(&entry->record, next_item(&batch));
	}
	finish_batch(&batch);
}

static void on_confirmed(struct takeover *takeover, const struct takeover_peer *peer,
	const Pxe__Continuation *message, int64_t now_ms)
{
	const struct tcp_connection ends = takeover_message_ends(message);
	struct takeover_entry *entry = takeover_table_find(takeover, &ends);

	if (entry == NULL || entry->record.id != message->id)
		return;
	if (message->ended && entry->record.is_ended)
		entry->knows_end |= bit_of(takeover, peer);
	if (message->ended || entry->sender == NULL)
		return;
	entry->confirmed |= bit_of(takeover, peer);
	entry->limit[peer - takeover->peer] = message->position + TAKEOVER_LEAD_BYTES;
	takeover_table_review(takeover, entry, now_ms);
}

void takeover_peers_on_message(
	struct takeover *takeover, uint64_t from, const Pxe__Continuations *message)
{
	struct takeover_peer *peer = find_peer(takeover, from);
	int64_t now_ms = takeover_now_ms();

	if (peer == NULL)
		return;
	bool has_started = peer->process != message->process;

	peer->process = message->process;
	peer->stamp_ms = message->stamp_ms;
	peer->is_able = message->able;
	if (has_started) {
		peer->connected_until_ms = MIN(peer->connected_until_ms, now_ms);
		greet(takeover, peer);
	}
	/* Only the echo tells how long the message was under way. */
	if (message->echo_process != takeover->process || message->echo_ms > (uint64_t)now_ms)
		return;
	bool was_connected = now_ms < peer->connected_until_ms;

	peer->connected_until_ms =
		MAX(peer->connected_until_ms, (int64_t)message->echo_ms + TAKEOVER_CONNECTED_MS);
	on_records(takeover, peer, message);
	for (size_t i = 0; i < message->n_confirmed; i++)
		on_confirmed(takeover, peer, message->confirmed[i], now_ms);
	if (!was_connected && now_ms < peer->connected_until_ms)
		send_all(takeover, peer, now_ms);
}
