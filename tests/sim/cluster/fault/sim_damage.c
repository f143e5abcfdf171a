#include "tests/sim/cluster/fault/sim_damage.h"

#include "store/replica/replica_impl.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/sim_trace.h"

#include <stdlib.h>
#include <string.h>

#define ENTRY_HEAD_BYTES 12 /* term and type, as in the real log */
#define AHEAD_MAX_MS     (MODEL_MAX_SKEW_MS + 1000)

enum damage_kind { DAMAGE_FLIPPED, DAMAGE_OLDER, DAMAGE_LOST, DAMAGE_UNREADABLE };

struct sim_damage {
	enum damage_kind kind;
	enum kv_table table;
	bool is_overwritten; /* only the sums still show it */
	struct kv_sums stored, found;
	size_t key_bytes, value_bytes;
	uint8_t sound_key[512];
	uint8_t byte[]; /* key, value and checksum, as on the disk */
};

static struct kv_record damage_record(const struct sim_damage *damage)
{
	return (struct kv_record){damage->byte, damage->byte + damage->key_bytes, damage->key_bytes,
		damage->value_bytes};
}

static uint64_t damage_seal(struct sim_damage *damage)
{
	return kv_checksum_append(damage->table, damage->byte, damage->key_bytes,
		damage->byte + damage->key_bytes, damage->value_bytes);
}

static bool damage_fails_checksum(const struct sim_node *node)
{
	struct kv_record record = damage_record(node->damage);

	record.value_bytes += KV_CHECKSUM_BYTES;
	return node->disk.has_checksums && !kv_checksum_verify(node->damage->table, &record);
}

void sim_damage_forget(struct sim_node *node)
{
	free(node->damage);
	node->damage = NULL;
}

/* ---- what the node reads */

static bool damage_hits(
	const struct sim_damage *damage, enum kv_table table, const void *key, size_t key_bytes)
{
	return damage != NULL && damage->table == table && !damage->is_overwritten &&
	       damage->key_bytes == key_bytes && memcmp(damage->sound_key, key, key_bytes) == 0;
}

bool sim_damage_read(struct sim_node *node, enum kv_table table, struct kv_record *record)
{
	if (!damage_hits(node->damage, table, record->key, record->key_bytes))
		return true;
	if (damage_fails_checksum(node))
		node->has_found_damage = true;
	else
		*record = damage_record(node->damage);
	return node->damage->kind != DAMAGE_LOST;
}

bool sim_damage_read_entry(struct sim_node *node, struct kv_entry *entry)
{
	struct kv_record record = {
		.key = (uint8_t *)&entry->index, .key_bytes = sizeof entry->index};

	if (!sim_damage_read(node, KV_LOG, &record) ||
		memcmp(record.key, &entry->index, sizeof entry->index) != 0)
		return false;
	if (record.value == NULL)
		return true;
	memcpy(&entry->term, record.value, sizeof entry->term);
	memcpy(&entry->type, record.value + sizeof entry->term, sizeof entry->type);
	memcpy(entry->payload, record.value + ENTRY_HEAD_BYTES, entry->payload_bytes);
	return true;
}

bool sim_damage_is_visible(const struct sim_node *node)
{
	const struct sim_damage *damage = node->damage;

	return damage != NULL &&
	       (damage->kind == DAMAGE_UNREADABLE || damage_fails_checksum(node) ||
		       (node->disk.has_checksums &&
			       kv_sums_compare(&damage->stored, &damage->found) != KV_NO_TABLE));
}

void sim_damage_on_write(
	struct sim_node *node, enum kv_table table, const void *key, size_t key_bytes)
{
	struct sim_damage *damage = node->damage;

	if (damage == NULL || damage->table != table || damage->kind == DAMAGE_UNREADABLE ||
		(key != NULL && !damage_hits(damage, table, key, key_bytes)))
		return;
	if (key == NULL || !sim_damage_is_visible(node)) {
		sim_damage_forget(node);
		return;
	}
	damage->is_overwritten = true;
	node->has_found_damage |= damage_fails_checksum(node);
}

void sim_damage_on_conversion(struct sim_node *node)
{
	if (node->damage == NULL)
		return;
	(void)damage_seal(node->damage);
	node->damage->stored = node->damage->found;
}

/* ---- the fault */

static struct sim_damage *damage_new(
	enum kv_table table, const void *key, size_t key_bytes, size_t value_bytes)
{
	struct sim_damage *damage =
		mem_calloc(1, sizeof *damage + key_bytes + value_bytes + KV_CHECKSUM_BYTES);

	damage->table = table;
	damage->key_bytes = key_bytes;
	damage->value_bytes = value_bytes;
	memcpy(damage->sound_key, key, key_bytes);
	memcpy(damage->byte, key, key_bytes);
	return damage;
}

static struct sim_damage *damage_copy(enum kv_table table, const struct sim_record *record)
{
	struct sim_damage *damage =
		damage_new(table, record->byte, record->key_bytes, record->value_bytes);

	memcpy(damage->byte, record->byte, record->key_bytes + record->value_bytes);
	return damage;
}

/* Returns a sound copy of some record of the table; NULL if it is empty. */
static struct sim_damage *damage_pick(struct sim_node *node, enum kv_table table)
{
	if (table != KV_LOG) {
		const struct sim_map *map = sim_disk_table(&node->disk, table);

		return map->count == 0
			       ? NULL
			       : damage_copy(table,
					 map->record[sim_random(node->sim, (unsigned)map->count)]);
	}
	if (node->disk.log_count == 0)
		return NULL;
	const struct sim_log_entry *entry =
		&node->disk.log[sim_random(node->sim, (unsigned)node->disk.log_count)];
	struct sim_damage *damage = damage_new(
		table, &entry->index, sizeof entry->index, ENTRY_HEAD_BYTES + entry->payload_bytes);
	uint8_t *value = damage->byte + damage->key_bytes;

	memcpy(value, &entry->term, sizeof entry->term);
	memcpy(value + sizeof entry->term, &entry->type, sizeof entry->type);
	memcpy(value + ENTRY_HEAD_BYTES, entry->payload, entry->payload_bytes);
	return damage;
}

/* The record's value in an earlier copy of the disk, if it has changed since. */
static const struct sim_record *damage_older(struct sim_node *node, const struct sim_damage *sound)
{
	if (sound->table == KV_LOG)
		return NULL;
	const struct sim_record *older = sim_map_get(
		sim_disk_table(&node->older, sound->table), sound->byte, sound->key_bytes);

	return older != NULL && (older->value_bytes != sound->value_bytes ||
					memcmp(older->byte, sound->byte,
						sound->key_bytes + sound->value_bytes) != 0)
		       ? older
		       : NULL;
}

static struct sim_damage *damage_spoil(struct sim_node *node, struct sim_damage *damage)
{
	const struct sim_record *older = damage_older(node, damage);
	const enum kv_table table = damage->table;
	const uint64_t sound = damage_seal(damage);
	const unsigned draw = sim_random(node->sim, 10);

	if (older != NULL && draw >= 5) {
		free(damage);
		damage = damage_copy(table, older);
		damage->kind = DAMAGE_OLDER;
		damage->found.of[table] = damage_seal(damage);
	} else if (draw < 3) {
		damage->kind = draw == 0 ? DAMAGE_UNREADABLE : DAMAGE_LOST;
	} else {
		const unsigned bit = sim_random(
			node->sim, 8 * (unsigned)(damage->key_bytes + damage->value_bytes));

		damage->byte[bit / 8] ^= (uint8_t)(1u << bit % 8);
		damage->found.of[table] = sound;
	}
	damage->stored.of[table] = sound;
	return damage;
}

static bool damage_is_healing(const struct sim_node *node)
{
	static const char name[] = "healing";
	const struct sim_record *fact =
		sim_map_get(&node->disk.meta, (const uint8_t *)name, strlen(name));

	return fact != NULL && little_endian_64(fact->byte + fact->key_bytes) != REPLICA_HEAL_SOUND;
}

struct sim_node *sim_damage_victim(struct sim *sim)
{
	for (unsigned i = 0; i < sim->node_count && sim->counts.damages > 0; i++) {
		struct sim_node *node = &sim->node[i];

		if (!node->gone && (node->damage != NULL || damage_is_healing(node)))
			return node;
	}
	return NULL;
}

/* A node that is being removed may hold the only other copy of a committed entry. */
static bool damage_meets_removal(const struct sim *sim)
{
	for (unsigned i = 0; i < sim->node_count; i++)
		for (unsigned k = 0; k < sim->node_count && sim->node[i].leaving; k++) {
			const struct sim_node *other = &sim->node[k];

			if (!other->leaving &&
				(!other->up || model_member(replica_model(other->replica),
						       sim->node[i].id) != NULL))
				return true;
		}
	return false;
}

/* Until a second voter knows that it is one, the first may have committed entries alone. */
static bool damage_meets_second_voter(const struct sim_node *node)
{
	for (unsigned i = 0; i < node->sim->node_count; i++) {
		const struct sim_node *other = &node->sim->node[i];

		if (other == node || other->gone)
			continue;
		if (!other->up && node->sim->options.nodes == 1)
			return true;
		if (!other->up)
			continue;
		const struct raft_conf *committed = sim_fault_committed_conf(other);

		if (raft_conf_majority(committed) == 1 && raft_conf_is_voter(committed, node->id))
			return true;
	}
	return false;
}

static void damage_strike(struct sim_node *node)
{
	static const char *const kinds[] = {
		"a flipped bit", "an older value", "a lost record", "an unreadable file"};
	struct sim *sim = node->sim;
	const enum kv_table table = (enum kv_table)sim_random(sim, KV_TABLES);
	struct sim_damage *sound = damage_pick(node, table);
	char text[80];

	if (sound == NULL)
		return;
	node->damage = damage_spoil(node, sound);
	node->was_damaged = true;
	sim->counts.damages++;
	snprintf(text, sizeof text, "damage: %s, table %s", kinds[node->damage->kind],
		kv_table_name(table));
	sim_trace(sim, SIM_TRACE_PHASE, (int)node->at, -1, 0, 0, text);
}

void sim_damage_make_unreadable(struct sim_node *node)
{
	sim_damage_forget(node);
	node->damage = damage_pick(node, KV_META);
	node->damage->kind = DAMAGE_UNREADABLE;
	(void)damage_seal(node->damage);
	node->was_damaged = true;
	node->sim->counts.damages++;
}

void sim_damage_draw(struct sim *sim)
{
	struct sim_node *node = sim_damage_victim(sim);

	if (node != NULL) {
		const uint64_t away_us = sim_between(sim, 100, 800) * (uint64_t)SIM_MS;

		sim_node_crash(node, sim_chance(sim, 300), away_us, "a crash while it is damaged");
		return;
	}
	node = sim_chance(sim, 300) ? sim_node_leader(sim) : NULL;
	if (node == NULL)
		node = &sim->node[sim_random(sim, sim->node_count)];
	/* The second damage within an hour would fence it, as it should. */
	if (node->gone || node->leaving || node->was_damaged || damage_meets_removal(sim) ||
		damage_meets_second_voter(node))
		return;
	if (node->older.meta.count == 0 && sim_chance(sim, 500))
		sim_disk_copy(&node->older, &node->disk);
	else
		damage_strike(node);
	if (node->damage != NULL && sim_chance(sim, 400))
		sim_node_crash(node, false, 500 * SIM_MS, "a restart");
}

void sim_damage_check(struct sim *sim)
{
	const uint64_t true_ms = sim->epoch_ms + sim->now_us / SIM_MS;

	for (unsigned i = 0; i < sim->node_count && sim->counts.damages > 0; i++) {
		const struct sim_node *node = &sim->node[i];

		if (!node->up)
			continue;
		const struct replica *r = node->replica;

		if (replica_repair_is_odd(r) || r->sunk.torn ||
			(!node->was_damaged && replica_rollback_owed(r) != 0))
			sim_fail(sim, SIM_DAMAGE, "node %u is fenced or blamed", i + 1);
		if (model_stamp_ms(r->model) > true_ms + AHEAD_MAX_MS)
			sim_fail(sim, SIM_DAMAGE, "the time of node %u is %llu ms ahead", i + 1,
				(unsigned long long)(model_stamp_ms(r->model) - true_ms));
	}
}
