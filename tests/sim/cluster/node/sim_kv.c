/* sim_kv.c: store/kv/kv.h on a disk of memory, in simulated time.
 *
 * As the real one: writes are queued in order, sealed by tickets, and made durable by a writer that
 * takes all that is sealed into one transaction; an urgent ticket starts it at once, others wait
 * for company. A transaction ends after the disk's time. The process that dies keeps what was
 * durable; the transaction in flight is there wholly or not at all. Reads see what is durable.
 *
 * kv_config.ctx is the struct sim_node; on_durable gets it. A disk that fails ends the process
 * between two events: on_fatal, which must not return, is not called.
 */
#include "proto/base/strbuf.h"
#include "tests/sim/cluster/fault/sim_damage.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define LINGER_US     (50 * SIM_MS)
#define STALL_STEP_US (100 * SIM_MS)
#define PLENTY        (UINT64_C(1) << 30)
#define SCARCE        (UINT64_C(64) << 10)

enum op_kind {
	OP_APPEND,
	OP_TRUNCATE,
	OP_COMPACT,
	OP_LOG_CLEAR,
	OP_STATE_PUT,
	OP_STATE_REMOVE,
	OP_STATE_CLEAR,
	OP_META_PUT,
	OP_JOURNAL_PUT,
	OP_CHECKSUMS,
	OP_RESCUE,
	OP_NOTHING, /* a ticket for what was queued before */
};

struct op {
	enum op_kind kind;
	uint64_t index, term;
	uint32_t type;
	size_t key_bytes, value_bytes;
	uint8_t *bytes; /* key, value */
};

struct kv {
	bool by_hand; /* opened while no process runs: what is written is there at once */
	struct sim_node *node;
	struct sim_disk *disk;
	void (*on_durable)(void *ctx, uint64_t ticket);
	struct op *op; /* oldest first */
	size_t op_count, op_capacity;
	size_t sealed;                /* ops covered by a ticket */
	uint64_t ticket;              /* newest */
	size_t writing;               /* ops of the transaction in flight */
	uint64_t writing_to;          /* its newest ticket; 0: none is in flight */
	bool urgent, linger;          /* a ticket waits for the writer; a timer runs */
	uint64_t log_first, log_last; /* as queued; log_last 0: empty */
	size_t backlog;
	uint64_t durable, clears;
};

/* ---- what is durable */

static void log_drop_tail(struct sim_disk *disk, size_t count)
{
	while (disk->log_count > count)
		free(disk->log[--disk->log_count].payload);
}

static void log_drop_head(struct sim_disk *disk, uint64_t to)
{
	size_t gone = 0;

	while (gone < disk->log_count && disk->log[gone].index <= to)
		free(disk->log[gone++].payload);
	disk->log_count -= gone;
	memmove(disk->log, disk->log + gone, disk->log_count * sizeof *disk->log);
}

static void log_append(struct sim_disk *disk, struct op *op)
{
	if (disk->log_count == disk->log_capacity) {
		disk->log_capacity = disk->log_capacity == 0 ? 256 : disk->log_capacity * 2;
		disk->log = realloc(disk->log, disk->log_capacity * sizeof *disk->log);
		if (disk->log == NULL)
			abort();
	}
	assert(disk->log_count == 0 || disk->log[disk->log_count - 1].index + 1 == op->index);
	disk->log[disk->log_count++] = (struct sim_log_entry){
		.index = op->index,
		.term = op->term,
		.type = op->type,
		.payload = op->bytes,
		.payload_bytes = op->value_bytes,
	};
	op->bytes = NULL;
}

static void log_truncate(struct sim_disk *disk, uint64_t from)
{
	size_t keep = disk->log_count;

	while (keep > 0 && disk->log[keep - 1].index >= from)
		keep--;
	log_drop_tail(disk, keep);
}

void sim_disk_clear(struct sim_disk *disk)
{
	log_drop_tail(disk, 0);
	free(disk->log);
	sim_map_clear(&disk->state);
	sim_map_clear(&disk->meta);
	sim_map_clear(&disk->journal);
	sim_map_clear(&disk->rescue);
	*disk = (struct sim_disk){.log = NULL};
}

static uint8_t *copy_payload(const struct sim_log_entry *entry)
{
	uint8_t *copy = malloc(entry->payload_bytes + 1);

	if (copy == NULL)
		abort();
	memcpy(copy, entry->payload, entry->payload_bytes);
	return copy;
}

static void copy_map(struct sim_map *to, const struct sim_map *from)
{
	for (size_t i = 0; i < from->count; i++) {
		const struct sim_record *record = from->record[i];

		sim_map_put(to, record->byte, record->key_bytes, record->byte + record->key_bytes,
			record->value_bytes);
	}
}

void sim_disk_copy(struct sim_disk *to, const struct sim_disk *from)
{
	sim_disk_clear(to);
	copy_map(&to->state, &from->state);
	copy_map(&to->meta, &from->meta);
	copy_map(&to->journal, &from->journal);
	copy_map(&to->rescue, &from->rescue);
	to->has_checksums = from->has_checksums;
	to->log = calloc(from->log_count + 1, sizeof *to->log);
	if (to->log == NULL)
		abort();
	to->log_count = from->log_count;
	to->log_capacity = from->log_count + 1;
	for (size_t i = 0; i < from->log_count; i++) {
		to->log[i] = from->log[i];
		to->log[i].payload = copy_payload(&from->log[i]);
	}
}

struct sim_map *sim_disk_table(struct sim_disk *disk, enum kv_table table)
{
	assert(table != KV_LOG);
	if (table == KV_STATE)
		return &disk->state;
	return table == KV_META ? &disk->meta : &disk->journal;
}

static void begin_from_rescue(struct sim_node *node)
{
	struct sim_disk empty = {.has_checksums = true};

	copy_map(&empty.meta, &node->disk.rescue);
	copy_map(&empty.rescue, &node->disk.rescue);
	sim_disk_clear(&node->disk);
	sim_damage_forget(node);
	node->disk = empty;
	node->emptied_us = node->sim->now_us;
	for (unsigned i = 0; i < node->sim->client_count; i++)
		node->sim->client[i].known_by &= ~(UINT32_C(1) << node->at);
}

int kv_open(const struct kv_config *config, struct kv **ret_kv, char *ret_error, size_t error_bytes)
{
	struct sim_node *node = config->ctx;

	if (config->rescues && node->disk.rescue.count == 0)
		return -ENOENT;
	if (config->rescues)
		begin_from_rescue(node);
	if (sim_damage_is_visible(node))
		return error_set(-EBADMSG, ret_error, error_bytes, "the file is corrupt");
	struct kv *kv = calloc(1, sizeof *kv);

	if (kv == NULL)
		abort();
	node->has_found_damage = false;
	kv->node = node;
	kv->by_hand = !node->up;
	kv->disk = &node->disk;
	kv->on_durable = config->on_durable;
	kv_log_range(kv, &kv->log_first, &kv->log_last);
	*ret_kv = kv;
	return 0;
}

static void put(struct sim_map *map, const struct op *op)
{
	sim_map_put(map, op->bytes, op->key_bytes, op->bytes + op->key_bytes, op->value_bytes);
}

static void put_rescue(struct sim_disk *disk, const struct op *op)
{
	const struct kv_records records = {.block = op->bytes, .used_bytes = op->value_bytes};
	struct kv_record record;
	size_t cursor = 0;

	sim_map_clear(&disk->rescue);
	while (kv_records_next(&records, &cursor, &record))
		sim_map_put(&disk->rescue, record.key, record.key_bytes, record.value,
			record.value_bytes);
}

static void op_do(struct sim_disk *disk, struct op *op)
{
	switch (op->kind) {
	case OP_APPEND: log_append(disk, op); break;
	case OP_TRUNCATE: log_truncate(disk, op->index); break;
	case OP_COMPACT: log_drop_head(disk, op->index); break;
	case OP_LOG_CLEAR: log_drop_tail(disk, 0); break;
	case OP_STATE_PUT: put(&disk->state, op); break;
	case OP_STATE_REMOVE: sim_map_remove(&disk->state, op->bytes, op->key_bytes); break;
	case OP_STATE_CLEAR: sim_map_clear(&disk->state); break;
	case OP_META_PUT: put(&disk->meta, op); break;
	case OP_JOURNAL_PUT:
		if (op->value_bytes > 0)
			put(&disk->journal, op);
		else
			sim_map_remove(&disk->journal, op->bytes, op->key_bytes);
		break;
	case OP_CHECKSUMS: disk->has_checksums = true; break;
	case OP_RESCUE: put_rescue(disk, op); break;
	case OP_NOTHING: break;
	}
}

/* Notifies the damage of the records that the operation is about to replace. */
static void op_meet_damage(struct sim_node *node, const struct op *op)
{
	for (size_t i = 0; i < node->disk.log_count; i++) {
		const uint64_t index = node->disk.log[i].index;

		if (op->kind != OP_TRUNCATE && op->kind != OP_COMPACT)
			break;
		if (op->kind == OP_TRUNCATE ? index >= op->index : index <= op->index)
			sim_damage_on_write(node, KV_LOG, &index, sizeof index);
	}
	if (op->kind == OP_LOG_CLEAR || op->kind == OP_STATE_CLEAR)
		sim_damage_on_write(node, op->kind == OP_LOG_CLEAR ? KV_LOG : KV_STATE, NULL, 0);
	else if (op->kind == OP_STATE_PUT || op->kind == OP_STATE_REMOVE)
		sim_damage_on_write(node, KV_STATE, op->bytes, op->key_bytes);
	else if (op->kind == OP_META_PUT || op->kind == OP_JOURNAL_PUT)
		sim_damage_on_write(node, op->kind == OP_META_PUT ? KV_META : KV_JOURNAL, op->bytes,
			op->key_bytes);
	else if (op->kind == OP_CHECKSUMS && !node->disk.has_checksums)
		sim_damage_on_conversion(node);
}

static void ops_do(struct kv *kv, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		kv->backlog -= kv->op[i].key_bytes + kv->op[i].value_bytes;
		kv->clears += kv->op[i].kind == OP_STATE_CLEAR;
		if (kv->node->damage != NULL)
			op_meet_damage(kv->node, &kv->op[i]);
		op_do(kv->disk, &kv->op[i]);
		free(kv->op[i].bytes);
	}
	kv->op_count -= count;
	memmove(kv->op, kv->op + count, kv->op_count * sizeof *kv->op);
	kv->sealed -= count < kv->sealed ? count : kv->sealed;
}

/* ---- the writer */

static void write_start(struct kv *kv)
{
	struct sim_node *node = kv->node;
	struct sim *sim = node->sim;

	if (kv->writing_to != 0 || kv->sealed == 0 || !node->up)
		return;
	uint64_t takes_us = node->disk_us / 2 + sim_random(sim, node->disk_us) + kv->backlog / 200;
	if (!sim->calm_links && sim_chance(sim, 3))
		takes_us += sim_random(sim, 200 * SIM_MS);
	kv->writing = kv->sealed;
	kv->writing_to = kv->ticket;
	kv->urgent = false;
	sim_post(sim, takes_us,
		&(struct sim_event){
			.kind = SIM_EVENT_DISK, .node = (uint16_t)node->at, .life = node->life});
}

void sim_kv_on_sync(struct kv *kv)
{
	uint64_t ticket = kv->writing_to;

	if (kv->node->disk_stalled) {
		sim_post(kv->node->sim, STALL_STEP_US,
			&(struct sim_event){.kind = SIM_EVENT_DISK,
				.node = (uint16_t)kv->node->at,
				.life = kv->node->life});
		return;
	}
	if (kv->node->disk_fail) {
		kv->node->disk_fail = false;
		sim_node_crash(kv->node, false, 500 * SIM_MS + sim_random(kv->node->sim, 3 * SIM_S),
			"the disk failed");
		return;
	}
	assert(ticket != 0);
	ops_do(kv, kv->writing);
	kv->writing = 0;
	kv->writing_to = 0;
	kv->durable = ticket;
	kv->on_durable(kv->node, ticket);
	if (kv->urgent)
		write_start(kv);
}

void sim_kv_on_linger(struct kv *kv)
{
	kv->linger = false;
	if (kv->writing_to != 0)
		kv->urgent = true;
	else
		write_start(kv);
}

static void kv_free(struct kv *kv)
{
	for (size_t i = 0; i < kv->op_count; i++)
		free(kv->op[i].bytes);
	free(kv->op);
	free(kv);
}

void sim_kv_crash(struct kv *kv)
{
	/* What a scenario tells is the same each time: then it is lost. */
	if (kv->writing_to != 0 && kv->node->sim->scenario == NULL &&
		sim_chance(kv->node->sim, 500))
		ops_do(kv, kv->writing);
	kv->writing = 0;
	kv->writing_to = 0;
}

void sim_kv_free(struct kv *kv)
{
	kv_free(kv);
}

void kv_close(struct kv *kv)
{
	ops_do(kv, kv->op_count);
	kv_free(kv);
}

/* ---- queueing */

static struct op *op_add(struct kv *kv, enum op_kind kind, const void *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes)
{
	if (kv->op_count == kv->op_capacity) {
		kv->op_capacity = kv->op_capacity == 0 ? 64 : kv->op_capacity * 2;
		kv->op = realloc(kv->op, kv->op_capacity * sizeof *kv->op);
		if (kv->op == NULL)
			abort();
	}
	struct op *op = &kv->op[kv->op_count++];
	*op = (struct op){.kind = kind, .key_bytes = key_bytes, .value_bytes = value_bytes};
	op->bytes = malloc(key_bytes + value_bytes + 1);
	if (op->bytes == NULL)
		abort();
	if (key_bytes > 0)
		memcpy(op->bytes, key, key_bytes);
	if (value_bytes > 0)
		memcpy(op->bytes + key_bytes, value, value_bytes);
	kv->backlog += key_bytes + value_bytes;
	return op;
}

void kv_log_append(struct kv *kv, uint64_t index, uint64_t term, uint32_t type,
	const uint8_t *payload, size_t bytes)
{
	assert(index > 0 && (kv->log_last == 0 || index == kv->log_last + 1));
	struct op *op = op_add(kv, OP_APPEND, NULL, 0, payload, bytes);
	op->index = index;
	op->term = term;
	op->type = type;
	if (kv->log_last == 0)
		kv->log_first = index;
	kv->log_last = index;
}

void kv_log_truncate(struct kv *kv, uint64_t from)
{
	assert(from > 0);
	if (kv->log_last == 0 || from > kv->log_last)
		return;
	op_add(kv, OP_TRUNCATE, NULL, 0, NULL, 0)->index = from;
	kv->log_last = from <= kv->log_first ? 0 : from - 1;
}

void kv_log_compact(struct kv *kv, uint64_t to)
{
	if (kv->log_last == 0 || to < kv->log_first)
		return;
	op_add(kv, OP_COMPACT, NULL, 0, NULL, 0)->index = to;
	if (to >= kv->log_last)
		kv->log_last = 0;
	else
		kv->log_first = to + 1;
}

void kv_log_clear(struct kv *kv)
{
	op_add(kv, OP_LOG_CLEAR, NULL, 0, NULL, 0);
	kv->log_last = 0;
}

void kv_state_put(struct kv *kv, const uint8_t *key, size_t key_bytes, const uint8_t *value,
	size_t value_bytes)
{
	assert(key_bytes > 0 && key_bytes <= 511);
	op_add(kv, OP_STATE_PUT, key, key_bytes, value, value_bytes);
}

void kv_state_remove(struct kv *kv, const uint8_t *key, size_t key_bytes)
{
	op_add(kv, OP_STATE_REMOVE, key, key_bytes, NULL, 0);
}

void kv_state_clear(struct kv *kv)
{
	op_add(kv, OP_STATE_CLEAR, NULL, 0, NULL, 0);
}

void kv_state_replace(struct kv *kv, struct kv_records *records)
{
	struct kv_record record;
	size_t cursor = 0;

	kv_state_clear(kv);
	while (kv_records_next(records, &cursor, &record))
		kv_state_put(kv, record.key, record.key_bytes, record.value, record.value_bytes);
	assert(cursor == records->used_bytes);
	kv_records_fini(records);
}

void kv_meta_put(struct kv *kv, const char *name, const uint8_t *value, size_t bytes)
{
	op_add(kv, OP_META_PUT, name, strlen(name), value, bytes);
}

void kv_set_format(struct kv *kv, uint32_t format)
{
	if (format == KV_FORMAT_3 && !kv->disk->has_checksums)
		op_add(kv, OP_CHECKSUMS, NULL, 0, NULL, 0);
}

void kv_set_rescue(struct kv *kv, const struct kv_records *records, bool is_healing)
{
	(void)is_healing;
	op_add(kv, OP_RESCUE, NULL, 0, records->block, records->used_bytes);
}

void kv_journal_put(struct kv *kv, const uint8_t *key, size_t key_bytes, const uint8_t *value,
	size_t value_bytes)
{
	assert(key_bytes > 0 && key_bytes <= 511);
	op_add(kv, OP_JOURNAL_PUT, key, key_bytes, value, value_bytes);
}

uint64_t kv_submit(struct kv *kv, bool urgent)
{
	struct sim *sim = kv->node->sim;

	kv->ticket++;
	if (kv->op_count == kv->sealed)
		op_add(kv, OP_NOTHING, NULL, 0, NULL, 0);
	kv->sealed = kv->op_count;
	if (kv->by_hand) {
		ops_do(kv, kv->op_count);
		return kv->ticket;
	}
	if (urgent) {
		kv->urgent = true;
		write_start(kv);
	} else if (!kv->linger) {
		kv->linger = true;
		sim_post(sim, LINGER_US,
			&(struct sim_event){.kind = SIM_EVENT_LINGER,
				.node = (uint16_t)kv->node->at,
				.life = kv->node->life});
	}
	return kv->ticket;
}

uint64_t kv_durable(const struct kv *kv)
{
	return kv->durable;
}

uint64_t kv_state_clears(const struct kv *kv)
{
	return kv->clears;
}

size_t kv_backlog_bytes(const struct kv *kv)
{
	return kv->backlog;
}

uint64_t kv_room_bytes(const struct kv *kv)
{
	return kv->node->disk_short ? SCARCE : PLENTY;
}

bool kv_is_short(const struct kv *kv)
{
	return kv->node->disk_short;
}

/* ---- reading */

int kv_log_get(struct kv *kv, uint64_t index, struct kv_entry *ret_entry)
{
	const struct sim_disk *disk = kv->disk;

	if (disk->log_count == 0 || index < disk->log[0].index ||
		index > disk->log[disk->log_count - 1].index)
		return -ENOENT;
	const struct sim_log_entry *entry = &disk->log[index - disk->log[0].index];
	*ret_entry = (struct kv_entry){.index = index,
		.term = entry->term,
		.type = entry->type,
		.payload = copy_payload(entry),
		.payload_bytes = entry->payload_bytes};
	if (sim_damage_read_entry(kv->node, ret_entry))
		return 0;
	kv_entry_fini(ret_entry);
	return -ENOENT;
}

void kv_entry_fini(struct kv_entry *entry)
{
	free(entry->payload);
	entry->payload = NULL;
	entry->payload_bytes = 0;
}

void kv_log_range(struct kv *kv, uint64_t *ret_first, uint64_t *ret_last)
{
	const struct sim_disk *disk = kv->disk;

	*ret_first = disk->log_count == 0 ? 0 : disk->log[0].index;
	*ret_last = disk->log_count == 0 ? 0 : disk->log[disk->log_count - 1].index;
}

static bool read_record(struct kv *kv, enum kv_table table, const struct sim_record *stored,
	struct kv_record *ret_record)
{
	*ret_record = (struct kv_record){stored->byte, stored->byte + stored->key_bytes,
		stored->key_bytes, stored->value_bytes};
	return sim_damage_read(kv->node, table, ret_record);
}

static bool find_record(struct kv *kv, enum kv_table table, const void *key, size_t key_bytes,
	struct kv_record *ret_record)
{
	const struct sim_record *stored =
		sim_map_get(sim_disk_table(kv->disk, table), key, key_bytes);

	return stored != NULL && read_record(kv, table, stored, ret_record) &&
	       memcmp(ret_record->key, key, key_bytes) == 0;
}

int kv_meta_get(struct kv *kv, const char *name, uint8_t *ret_value, size_t max, size_t *ret_bytes)
{
	struct kv_record record;

	if (!find_record(kv, KV_META, name, strlen(name), &record))
		return -ENOENT;
	if (record.value_bytes > max)
		return -EMSGSIZE;
	memcpy(ret_value, record.value, record.value_bytes);
	*ret_bytes = record.value_bytes;
	return 0;
}

typedef bool visit_cb(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes);

static void map_each(struct kv *kv, enum kv_table table, const uint8_t *prefix, size_t prefix_bytes,
	visit_cb *visit, void *ctx)
{
	const struct sim_map *map = sim_disk_table(kv->disk, table);
	struct kv_record record;

	for (size_t i = sim_map_find(map, prefix, prefix_bytes); i < map->count; i++)
		if (read_record(kv, table, map->record[i], &record) &&
			(record.key_bytes < prefix_bytes ||
				memcmp(record.key, prefix, prefix_bytes) != 0 ||
				!visit(ctx, record.key, record.key_bytes, record.value,
					record.value_bytes)))
			break;
}

void kv_state_each(struct kv *kv, visit_cb *visit, void *ctx)
{
	map_each(kv, KV_STATE, (const uint8_t *)"", 0, visit, ctx);
}

void kv_journal_each(struct kv *kv, visit_cb *visit, void *ctx)
{
	map_each(kv, KV_JOURNAL, (const uint8_t *)"", 0, visit, ctx);
}

void kv_state_each_prefix(
	struct kv *kv, const uint8_t *prefix, size_t prefix_bytes, visit_cb *visit, void *ctx)
{
	map_each(kv, KV_STATE, prefix, prefix_bytes, visit, ctx);
}

void kv_state_each_kind(
	struct kv *kv, const uint8_t *kinds, size_t count, visit_cb *visit, void *ctx)
{
	for (size_t i = 0; i < count; i++)
		map_each(kv, KV_STATE, &kinds[i], 1, visit, ctx);
}

int kv_state_get(
	struct kv *kv, const uint8_t *key, size_t key_bytes, uint8_t **ret_value, size_t *ret_bytes)
{
	struct kv_record record;

	if (!find_record(kv, KV_STATE, key, key_bytes, &record))
		return -ENOENT;
	*ret_value = malloc(record.value_bytes + 1);
	if (*ret_value == NULL)
		abort();
	memcpy(*ret_value, record.value, record.value_bytes);
	*ret_bytes = record.value_bytes;
	return 0;
}

bool kv_stamp_is_current(const struct kv *kv, const struct kv_stamp *stamp)
{
	(void)kv, (void)stamp;
	return false;
}

int kv_state_get_changed(struct kv *kv, const uint8_t *key, size_t key_bytes,
	struct kv_stamp *stamp, uint8_t **ret_value, size_t *ret_bytes)
{
	(void)stamp;
	return kv_state_get(kv, key, key_bytes, ret_value, ret_bytes);
}

struct key_visit {
	bool (*visit)(void *ctx, const uint8_t *key, size_t key_bytes);
	void *ctx;
};

static bool visit_key(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	const struct key_visit *keys = ctx;

	(void)value, (void)value_bytes;
	return keys->visit(keys->ctx, key, key_bytes);
}

void kv_state_each_key(struct kv *kv, const uint8_t *prefix, size_t prefix_bytes,
	bool (*visit)(void *ctx, const uint8_t *key, size_t key_bytes), void *ctx)
{
	(void)map_each(
		kv, KV_STATE, prefix, prefix_bytes, visit_key, &(struct key_visit){visit, ctx});
}

/* The log is not visited, because the replica only counts its bytes. */
void kv_scan(struct kv *kv, const struct kv_visitor *visitor)
{
	kv->node->has_found_damage |= sim_damage_is_visible(kv->node);
	for (enum kv_table table = KV_STATE; table < KV_TABLES; table++) {
		const struct sim_map *map = sim_disk_table(kv->disk, table);
		struct kv_record record;

		for (size_t i = 0; i < map->count; i++)
			if (read_record(kv, table, map->record[i], &record))
				visitor->visit(visitor->ctx, table, &record);
	}
}

void kv_report_damage(struct kv *kv, const char *why)
{
	if (kv->node->damage == NULL)
		sim_fail(kv->node->sim, SIM_DAMAGE, "node %u blames its sound disk: %s",
			kv->node->at + 1, why);
	kv->node->has_found_damage = true;
}
