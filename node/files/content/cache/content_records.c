#include "node/files/content/cache/content_records.h"

#include "proto/base/hash_table.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define RECORD_OVERHEAD_BYTES 512 /* so that small and absent records count too */

struct content_record {
	atomic_uint shares;        /* the cache has one */
	ProtobufCMessage *message; /* NULL: absent */
	struct kv_stamp stamp;     /* under the lock, like `order` */
	TAILQ_ENTRY(content_record) order;
	size_t cost_bytes, key_bytes;
	uint32_t hash;
	uint8_t key[];
};

struct content_records {
	struct kv *kv;
	size_t max_bytes;
	pthread_mutex_t lock; /* of the rest; never held while reading the disk */
	struct hash_table by_key;
	TAILQ_HEAD(record_order, content_record) order; /* the most recently used first */
	size_t bytes;
};

/* ---- one record */

static struct content_record *record_alloc(size_t key_bytes)
{
	struct content_record *record = mem_calloc(1, sizeof *record + key_bytes);

	atomic_init(&record->shares, 1);
	record->key_bytes = key_bytes;
	record->cost_bytes = RECORD_OVERHEAD_BYTES;
	return record;
}

struct content_record *content_record_new(ProtobufCMessage *message)
{
	struct content_record *record = record_alloc(0);

	record->message = message;
	return record;
}

const ProtobufCMessage *content_record_message(const struct content_record *record)
{
	return record->message;
}

void content_record_release(struct content_record *record)
{
	if (record == NULL || atomic_fetch_sub(&record->shares, 1) > 1)
		return;
	protobuf_c_message_free_unpacked(record->message, NULL);
	free(record);
}

/* ---- under the lock */

static struct content_record *records_find(
	const struct content_records *records, uint32_t hash, const uint8_t *key, size_t key_bytes)
{
	struct content_record *record;
	size_t cursor = 0;

	while ((record = hash_table_next(&records->by_key, hash, &cursor)) != NULL)
		if (record->key_bytes == key_bytes && memcmp(record->key, key, key_bytes) == 0)
			break;
	return record;
}

static void records_drop(struct content_records *records, struct content_record *record)
{
	hash_table_remove(&records->by_key, record->hash, record);
	TAILQ_REMOVE(&records->order, record, order);
	records->bytes -= record->cost_bytes;
	content_record_release(record);
}

/* If it replaces a newer copy that another thread has read meanwhile, its stamp shows that. */
static void records_put(struct content_records *records, struct content_record *record)
{
	struct content_record *old =
		records_find(records, record->hash, record->key, record->key_bytes);

	if (old != NULL)
		records_drop(records, old);
	while (records->bytes + record->cost_bytes > records->max_bytes &&
		!TAILQ_EMPTY(&records->order))
		records_drop(records, TAILQ_LAST(&records->order, record_order));
	record->shares++;
	hash_table_put(&records->by_key, record->hash, record);
	TAILQ_INSERT_HEAD(&records->order, record, order);
	records->bytes += record->cost_bytes;
}

/* ---- the cache */

struct content_records *content_records_new(struct kv *kv, size_t max_bytes)
{
	struct content_records *records = mem_calloc(1, sizeof *records);

	records->kv = kv;
	records->max_bytes = max_bytes;
	pthread_mutex_init(&records->lock, NULL);
	TAILQ_INIT(&records->order);
	return records;
}

void content_records_free(struct content_records *records)
{
	while (!TAILQ_EMPTY(&records->order))
		records_drop(records, TAILQ_FIRST(&records->order));
	hash_table_fini(&records->by_key);
	pthread_mutex_destroy(&records->lock);
	free(records);
}

/* Takes over the share of `known`, which has this stamp or is NULL, and returns one of the current record. */
static struct content_record *records_refresh(struct content_records *records,
	const ProtobufCMessageDescriptor *type, const uint8_t *key, size_t key_bytes,
	struct content_record *known, struct kv_stamp stamp)
{
	struct content_record *record = known;
	uint8_t *value = NULL;
	size_t bytes = 0;
	const int err = kv_state_get_changed(records->kv, key, key_bytes, &stamp, &value, &bytes);

	if (err != -EALREADY) {
		content_record_release(known);
		record = record_alloc(key_bytes);
		memcpy(record->key, key, key_bytes);
		record->hash = hash_fnv32(HASH_FNV32_START, key, key_bytes);
		record->cost_bytes += bytes;
		if (err == 0)
			record->message = protobuf_c_message_unpack(type, NULL, bytes, value);
		free(value);
	}
	pthread_mutex_lock(&records->lock);
	record->stamp = stamp;
	if (err != -EALREADY)
		records_put(records, record);
	pthread_mutex_unlock(&records->lock);
	return record;
}

struct content_record *content_records_get(struct content_records *records,
	const ProtobufCMessageDescriptor *type, const uint8_t *key, size_t key_bytes)
{
	const uint32_t hash = hash_fnv32(HASH_FNV32_START, key, key_bytes);
	struct kv_stamp stamp = {0};

	pthread_mutex_lock(&records->lock);
	struct content_record *record = records_find(records, hash, key, key_bytes);

	if (record != NULL) {
		record->shares++;
		stamp = record->stamp;
		TAILQ_REMOVE(&records->order, record, order);
		TAILQ_INSERT_HEAD(&records->order, record, order);
	}
	pthread_mutex_unlock(&records->lock);
	if (record == NULL || !kv_stamp_is_current(records->kv, &stamp))
		record = records_refresh(records, type, key, key_bytes, record, stamp);
	if (record->message != NULL)
		return record;
	content_record_release(record);
	return NULL;
}
