#include "node/files/tftp/tftp_peers.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>

void tftp_peers_init(struct tftp_peers *peers, void *ctx, tftp_tell_cb *tell)
{
	*peers = (struct tftp_peers){
		.ctx = ctx, .tell = tell, .number = 1, .text_room = TFTP_PEERS_TEXT_BURST};
	peers->table = tftp_handovers_new();
	pthread_mutex_init(&peers->lock, NULL);
}

void tftp_peers_fini(struct tftp_peers *peers)
{
	pthread_mutex_destroy(&peers->lock);
	tftp_handovers_free(peers->table);
	free(peers->batch.bytes);
}

/* ---- addresses */

void tftp_peers_change(struct tftp_peers *peers, ipaddr ip, bool held)
{
	struct tftp_peers_change *change = NULL;
	assert(ip != 0);
	pthread_mutex_lock(&peers->lock);
	for (unsigned i = 0; i < TFTP_PEERS_ADDRESSES_MAX; i++) {
		struct tftp_peers_change *at = &peers->change[i];
		if (at->ip == ip || (at->ip == 0 && (change == NULL || change->ip == 0)))
			change = at;
	}
	if (change != NULL) {
		change->ip = ip;
		change->left = change->left || !held;
		change->held = held;
	}
	pthread_mutex_unlock(&peers->lock);
}

static ipaddr *find_held(struct tftp_peers *peers, ipaddr ip)
{
	for (unsigned i = 0; i < TFTP_PEERS_ADDRESSES_MAX; i++)
		if (peers->held[i] == ip)
			return &peers->held[i];
	return NULL;
}

/* Is it here from now on? */
static void set_held(struct tftp_peers *peers, ipaddr ip, bool held)
{
	ipaddr *at = find_held(peers, ip);
	if (at == NULL && held)
		at = find_held(peers, 0);
	if (at != NULL)
		*at = held ? ip : 0;
}

size_t tftp_peers_take_changes(
	struct tftp_peers *peers, struct tftp_peers_change ret_changes[TFTP_PEERS_ADDRESSES_MAX])
{
	size_t count = 0;
	pthread_mutex_lock(&peers->lock);
	for (unsigned i = 0; i < TFTP_PEERS_ADDRESSES_MAX; i++) {
		struct tftp_peers_change *change = &peers->change[i];
		if (change->ip == 0)
			continue;
		ret_changes[count++] = *change;
		set_held(peers, change->ip, change->held);
		if (change->left)
			tftp_handovers_open(peers->table, change->ip);
		*change = (struct tftp_peers_change){0};
	}
	pthread_mutex_unlock(&peers->lock);
	return count;
}

bool tftp_peers_is_held(struct tftp_peers *peers, ipaddr ip)
{
	pthread_mutex_lock(&peers->lock);
	bool held = ip != 0 && find_held(peers, ip) != NULL;
	pthread_mutex_unlock(&peers->lock);
	return held;
}

/* ---- messages */

/* A message of one transfer and a message of another, one behind the other, are a message of both. */
static void batch_add(
	struct tftp_peers_batch *batch, const struct tftp_handover *handover, uint64_t age_ms)
{
	struct tftp_handover_message message;
	Pxe__Transfer *transfer = &message.transfer;
	Pxe__Transfers transfers = PXE__TRANSFERS__INIT;
	tftp_handover_encode(handover, age_ms, &message);
	transfers.n_transfer = 1;
	transfers.transfer = &transfer;
	size_t more = pxe__transfers__get_packed_size(&transfers);
	batch->bytes = array_reserve(batch->bytes, batch->size + more, 1);
	batch->size += pxe__transfers__pack(&transfers, batch->bytes + batch->size);
	batch->count++;
}

static bool batch_is_full(const struct tftp_peers_batch *batch)
{
	return batch->count >= TFTP_PEERS_BATCH_MAX || batch->size >= TFTP_PEERS_BATCH_BYTES;
}

void tftp_peers_flush_now(struct tftp_peers *peers, uint64_t now_ms)
{
	struct tftp_peers_batch *batch = &peers->batch;
	if (batch->count == 0)
		return;
	peers->tell(peers->ctx, peers->number++, batch->bytes, batch->size);
	peers->flushed_ms = now_ms;
	batch->count = 0;
	batch->size = 0;
}

unsigned tftp_peers_flush(struct tftp_peers *peers, uint64_t now_ms)
{
	uint64_t due_ms = peers->flushed_ms + TFTP_PEERS_PAUSE_MS;
	if (peers->batch.count > 0 && now_ms < due_ms)
		return (unsigned)(due_ms - now_ms);
	tftp_peers_flush_now(peers, now_ms);
	return 0;
}

static bool is_in_rate(
	struct tftp_peers *peers, const struct tftp_handover *handover, uint64_t now_ms)
{
	if (handover->is_blob || handover->ended)
		return true;
	uint64_t room = peers->text_room + (now_ms - peers->text_ms) * TFTP_PEERS_TEXT_RATE;
	peers->text_room = room < TFTP_PEERS_TEXT_BURST ? room : TFTP_PEERS_TEXT_BURST;
	peers->text_ms = now_ms;
	if (handover->file_bytes > peers->text_room)
		return false;
	peers->text_room -= handover->file_bytes;
	return true;
}

uint64_t tftp_peers_tell(
	struct tftp_peers *peers, const struct tftp_handover *handover, uint64_t now_ms)
{
	assert(peers->tell != NULL);
	pthread_mutex_lock(&peers->lock);
	tftp_handovers_put(peers->table, handover, false, now_ms);
	pthread_mutex_unlock(&peers->lock);
	if (batch_is_full(&peers->batch))
		tftp_peers_flush_now(peers, now_ms);
	if (is_in_rate(peers, handover, now_ms))
		batch_add(&peers->batch, handover, 0);
	return peers->number;
}

bool tftp_peers_on_transfers(
	struct tftp_peers *peers, const Pxe__Transfers *transfers, uint64_t now_ms)
{
	bool here = false;
	struct tftp_handover handover;
	pthread_mutex_lock(&peers->lock);
	for (size_t i = 0; i < transfers->n_transfer; i++) {
		uint64_t age_ms = transfers->transfer[i]->age_ms;
		if (age_ms >= TFTP_HANDOVER_KEEP_MS || age_ms > now_ms ||
			!tftp_handover_decode(transfers->transfer[i], &handover))
			continue;
		tftp_handovers_put(peers->table, &handover, true, now_ms - age_ms);
		here = here || (!handover.ended && find_held(peers, handover.local_ip) != NULL);
	}
	pthread_mutex_unlock(&peers->lock);
	return here;
}

void tftp_peers_expire(struct tftp_peers *peers, uint64_t now_ms)
{
	pthread_mutex_lock(&peers->lock);
	tftp_handovers_expire(peers->table, now_ms);
	pthread_mutex_unlock(&peers->lock);
}

void tftp_peers_tell_all(struct tftp_peers *peers, uint64_t now_ms, void *ctx, tftp_tell_cb *tell)
{
	struct tftp_peers_batch batch = {0};
	const struct tftp_handover *handover;
	size_t iterator = 0;
	uint64_t age_ms;
	pthread_mutex_lock(&peers->lock);
	while ((handover = tftp_handovers_next(peers->table, &iterator, now_ms, &age_ms)) != NULL) {
		batch_add(&batch, handover, age_ms);
		if (batch_is_full(&batch)) {
			tell(ctx, 0, batch.bytes, batch.size);
			batch.count = 0;
			batch.size = 0;
		}
	}
	pthread_mutex_unlock(&peers->lock);
	if (batch.count > 0)
		tell(ctx, 0, batch.bytes, batch.size);
	free(batch.bytes);
}

/* ---- going on with them */

static struct tftp_taken copy_of(const struct tftp_handover *handover)
{
	struct tftp_taken taken = {.handover = *handover};
	if (handover->text != NULL)
		taken.handover.text = taken.text =
			mem_dup(handover->text, (size_t)handover->file_bytes);
	return taken;
}

size_t tftp_peers_take(struct tftp_peers *peers, uint64_t now_ms, struct tftp_taken **ret_taken)
{
	size_t count = 0;
	*ret_taken = NULL;
	pthread_mutex_lock(&peers->lock);
	for (unsigned i = 0; i < TFTP_PEERS_ADDRESSES_MAX; i++) {
		const struct tftp_handover *handover;
		size_t iterator = 0;
		while (peers->held[i] != 0 && (handover = tftp_handovers_take(peers->table,
						       peers->held[i], &iterator, now_ms)) != NULL)
			ARRAY_PUSH(*ret_taken, count, copy_of(handover));
	}
	pthread_mutex_unlock(&peers->lock);
	return count;
}

void tftp_peers_put_back(struct tftp_peers *peers, const struct tftp_handover *handover)
{
	pthread_mutex_lock(&peers->lock);
	tftp_handovers_put_back(peers->table, handover);
	pthread_mutex_unlock(&peers->lock);
}

void tftp_peers_free_taken(struct tftp_taken *taken, size_t count)
{
	for (size_t i = 0; i < count; i++)
		free(taken[i].text);
	free(taken);
}
