#include "store/model/state/shelf.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void shelf_record_let_go(struct shelf_record *record)
{
	if (record == NULL || --record->holders > 0)
		return;
	protobuf_c_message_free_unpacked(record->message, NULL);
	free(record->value);
	free(record);
}

size_t shelf_fini_some(struct shelf *shelf, size_t max)
{
	size_t dropped = 0;
	for (; dropped < max && shelf->count > 0; dropped++)
		shelf_record_let_go(shelf->records[--shelf->count]);
	return dropped;
}

static struct shelf_record **allocation_of(const struct shelf *shelf)
{
	return shelf->spare > 0 ? shelf->records - shelf->spare : shelf->records;
}

void shelf_fini(struct shelf *shelf)
{
	(void)shelf_fini_some(shelf, SIZE_MAX);
	free(allocation_of(shelf));
	*shelf = (struct shelf){0};
}

int shelf_compare_keys(const uint8_t *a, size_t a_bytes, const uint8_t *b, size_t b_bytes)
{
	int order = memcmp(a, b, a_bytes < b_bytes ? a_bytes : b_bytes);
	return order != 0 ? order : (a_bytes > b_bytes) - (a_bytes < b_bytes);
}

int shelf_compare(const struct shelf_record *record, const uint8_t *key, size_t key_bytes)
{
	return shelf_compare_keys(record->key, record->key_bytes, key, key_bytes);
}

size_t shelf_lower_bound(const struct shelf *shelf, const uint8_t *key, size_t key_bytes)
{
	size_t low = 0, high = shelf->count;
	/* Loading goes in key order, so look at the end first. */
	if (high > 0 && shelf_compare(shelf->records[high - 1], key, key_bytes) < 0)
		return high;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (shelf_compare(shelf->records[middle], key, key_bytes) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct shelf_record *shelf_find(const struct shelf *shelf, const uint8_t *key, size_t key_bytes)
{
	size_t low = 0, high = shelf->count;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		int order = shelf_compare(shelf->records[middle], key, key_bytes);
		if (order == 0)
			return shelf->records[middle];
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

struct shelf_record *shelf_record_new(const uint8_t *key, size_t key_bytes)
{
	assert(key != NULL && key_bytes > 0 && key_bytes <= UINT16_MAX);
	struct shelf_record *record = mem_calloc(1, sizeof(*record) + key_bytes);
	memcpy(record->key, key, key_bytes);
	record->key_bytes = (uint16_t)key_bytes;
	record->holders = 1;
	return record;
}

static void move_slots(struct shelf_record **to, struct shelf_record **from, size_t count)
{
	memmove(to, from, count * sizeof(struct shelf_record *));
}

static void open_slot(struct shelf *shelf, size_t at)
{
	struct shelf_record **all = allocation_of(shelf);

	if (shelf->spare > 0 && at <= shelf->count / 2) {
		move_slots(shelf->records - 1, shelf->records, at);
		shelf->spare--;
	} else {
		/* A shelf that is used as a queue would otherwise grow without limit. */
		if (shelf->spare > shelf->count) {
			move_slots(all, shelf->records, shelf->count);
			shelf->spare = 0;
		}
		all = array_insert(all, shelf->spare + shelf->count, shelf->spare + at,
			sizeof(struct shelf_record *));
	}
	shelf->records = all + shelf->spare;
	shelf->count++;
}

/* The shorter side moves, so removing all records in the order of their keys takes linear time. */
static void close_slot(struct shelf *shelf, size_t at)
{
	if (at < shelf->count / 2) {
		move_slots(shelf->records + 1, shelf->records, at);
		shelf->records++;
		shelf->spare++;
	} else {
		move_slots(shelf->records + at, shelf->records + at + 1, shelf->count - at - 1);
	}
	shelf->count--;
}

struct shelf_record *shelf_put(struct shelf *shelf, struct shelf_record *record)
{
	size_t at = shelf_lower_bound(shelf, record->key, record->key_bytes);
	struct shelf_record *old = NULL;
	if (at < shelf->count &&
		shelf_compare(shelf->records[at], record->key, record->key_bytes) == 0)
		old = shelf->records[at];
	else
		open_slot(shelf, at);
	shelf->records[at] = record;
	return old;
}

struct shelf_record *shelf_take(struct shelf *shelf, const uint8_t *key, size_t key_bytes)
{
	size_t at = shelf_lower_bound(shelf, key, key_bytes);
	if (at == shelf->count || shelf_compare(shelf->records[at], key, key_bytes) != 0)
		return NULL;
	struct shelf_record *record = shelf->records[at];
	close_slot(shelf, at);
	return record;
}

void shelf_set_key(struct shelf *shelf, const uint8_t *key, size_t key_bytes, bool is_member)
{
	shelf_record_let_go(is_member ? shelf_put(shelf, shelf_record_new(key, key_bytes))
				      : shelf_take(shelf, key, key_bytes));
}
