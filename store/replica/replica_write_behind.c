/* store/replica/replica_write_behind.c: the state goes to the disk behind the log.
 *
 * Only the log is synced with each commit. What the model changed is kept here and follows within
 * REPLICA_BEHIND_MS, the records of many entries in one unit with the index that they cover: leases
 * that lie next to each other then share the pages that are written. After a crash the entries
 * since are applied again.
 *
 * What is to be durable no earlier than the state (the end of an entry of the journal [R2], the
 * last write before we close) calls replica_write_behind_flush() first.
 */
#include "store/replica/replica_impl.h"

#include "proto/base/array.h"
#include "proto/base/hash.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* What stands before the key and the value. */
struct behind_head {
	uint32_t value_bytes;
	uint16_t key_bytes;
	bool remove;
	bool is_replaced; /* a later record has the same key */
};

/* Each command rewrites the window of its proposer, and a lease soon follows its offer. Only the last
 * version needs to be stored. A collision in the table only costs a write. */
static void behind_replace(
	struct replica_write_behind *behind, const uint8_t *key, size_t key_bytes)
{
	size_t *newest =
		&behind->newest[hash_mixed(key, key_bytes, 0) % ARRAY_COUNT(behind->newest)];
	struct behind_head head;
	if (*newest != 0) {
		uint8_t *at = behind->records + *newest - 1;
		memcpy(&head, at, sizeof head);
		head.is_replaced = head.key_bytes == key_bytes &&
				   memcmp(at + sizeof head, key, key_bytes) == 0;
		memcpy(at, &head, sizeof head);
	}
	*newest = behind->used + 1;
}

static void behind_clear(struct replica_write_behind *behind)
{
	behind->used = 0;
	memset(behind->newest, 0, sizeof behind->newest);
}

static void behind_push(
	struct replica *r, const struct behind_head *head, const uint8_t *key, const uint8_t *value)
{
	struct replica_write_behind *behind = &r->behind;
	size_t bytes = sizeof *head + head->key_bytes + head->value_bytes;
	behind_replace(behind, key, head->key_bytes);
	behind->records = array_reserve(behind->records, behind->used + bytes, 1);
	uint8_t *at = behind->records + behind->used;
	memcpy(at, head, sizeof *head);
	memcpy(at + sizeof *head, key, head->key_bytes);
	if (value != NULL)
		memcpy(at + sizeof *head + head->key_bytes, value, head->value_bytes);
	behind->used += bytes;
}

void replica_write_behind_put(struct replica *r, const uint8_t *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes)
{
	assert(key_bytes <= UINT16_MAX && value_bytes <= UINT32_MAX);
	behind_push(r,
		&(struct behind_head){(uint32_t)value_bytes, (uint16_t)key_bytes, .remove = false},
		key, value);
}

void replica_write_behind_remove(struct replica *r, const uint8_t *key, size_t key_bytes)
{
	assert(key_bytes <= UINT16_MAX);
	behind_push(r, &(struct behind_head){0, (uint16_t)key_bytes, .remove = true}, key, NULL);
}

void replica_write_behind_applied(struct replica *r)
{
	if (!r->behind.waits)
		r->behind.since_ms = r->now_ms;
	r->behind.waits = true;
}

static void behind_give(struct replica *r)
{
	struct replica_write_behind *behind = &r->behind;
	struct behind_head head;
	for (size_t at = 0; at < behind->used; at += head.key_bytes + head.value_bytes) {
		memcpy(&head, behind->records + at, sizeof head);
		at += sizeof head;
		const uint8_t *key = behind->records + at;
		if (head.is_replaced)
			continue;
		if (head.remove)
			kv_state_remove(r->kv, key, head.key_bytes);
		else
			kv_state_put(
				r->kv, key, head.key_bytes, key + head.key_bytes, head.value_bytes);
	}
	if (behind->used > REPLICA_BEHIND_BYTES / 2) /* its capacity may be twice that */
		replica_write_behind_fini(r);
	behind_clear(behind);
}

void replica_write_behind_flush(struct replica *r)
{
	uint8_t digest[DIGEST_BYTES];
	if (!r->behind.waits)
		return;
	r->behind.waits = false;
	behind_give(r);
	model_digest(r->model, digest);
	replica_disk_applied(r, model_state_level(r->model), digest);
	r->tickets.urgent = true; /* threads that read the state have waited long enough */
}

void replica_write_behind_turn_end(struct replica *r)
{
	if (r->behind.waits && (r->now_ms - r->behind.since_ms >= REPLICA_BEHIND_MS ||
				       r->behind.used > REPLICA_BEHIND_BYTES))
		replica_write_behind_flush(r);
}

void replica_write_behind_drop(struct replica *r)
{
	r->behind.waits = false;
	behind_clear(&r->behind);
}

void replica_write_behind_fini(struct replica *r)
{
	free(r->behind.records);
	r->behind.records = NULL;
	behind_clear(&r->behind);
}
