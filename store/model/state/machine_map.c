#include "store/model/state/machine_map.h"

#include "proto/rule/machine/hardware.h"
#include "store/model/state/internal.h"
#include "store/model/state/levels.h"
#include <assert.h>
#include <string.h>

#define MAP_KEY_MAX (8 + 16)

void machine_map_fini(struct machine_map *map)
{
	shelf_fini(&map->unknown);
	hash_table_fini(&map->by_uuid);
	hash_table_fini(&map->by_trait);
	shelf_fini(&map->contradicting);
	tally_fini(&map->shared_uuids);
	*map = (struct machine_map){.unrequested = 0};
}

const Pxe__Machine *model_machine_at(const struct model *model, size_t index)
{
	return internal_at(model, RECORD_MACHINE, index);
}

/* ---- by UUID ---- */

static uint32_t uuid_hash(const uint8_t uuid[16])
{
	return hash_fnv32(HASH_FNV32_START, uuid, 16);
}

static bool is_indexed(const Pxe__Machine *machine)
{
	return machine->uuid.len == 16 && !msg_uuid_is_common(machine->uuid.data);
}

void machine_map_each_of_uuid(const struct model *model, const uint8_t uuid[16],
	void (*visit)(void *ctx, const Pxe__Machine *machine), void *ctx)
{
	const bool is_common = msg_uuid_is_common(uuid);
	const Pxe__Machine *machine;
	size_t cursor = 0;

	while ((machine = is_common ? internal_at(model, RECORD_MACHINE, cursor++)
				    : hash_table_next(&model->machines.by_uuid, uuid_hash(uuid),
					      &cursor)) != NULL)
		if (machine->uuid.len == 16 && memcmp(machine->uuid.data, uuid, 16) == 0)
			visit(ctx, machine);
}

/* ---- by other identifiers ---- */

static void trait_set(
	struct machine_map *map, const Pxe__Machine *machine, ProtobufCBinaryData id, bool is_added)
{
	if (id.len == 0)
		return;
	const uint32_t hash = hash_fnv32(HASH_FNV32_START, id.data, id.len);

	if (is_added)
		hash_table_put(&map->by_trait, hash, (void *)(uintptr_t)machine);
	else
		hash_table_remove(&map->by_trait, hash, machine);
}

static void binding_traits_set(struct machine_map *map, const Pxe__Machine *machine,
	const Pxe__Binding *binding, bool is_added)
{
	if (msg_uuid_is_distinct(binding->uuid))
		trait_set(map, machine, binding->uuid, is_added);
	trait_set(map, machine, binding->client_id, is_added);
	if (binding->port != NULL)
		trait_set(map, machine, binding->port->circuit_id, is_added);
	if (binding->port6 != NULL)
		trait_set(map, machine, binding->port6->circuit_id, is_added);
}

static void traits_set(struct machine_map *map, const Pxe__Machine *machine, bool is_added)
{
	for (size_t i = 0; i < machine->n_former; i++)
		binding_traits_set(map, machine, machine->former[i], is_added);
	for (size_t i = 0; machine->hardware != NULL && i < machine->hardware->n_nics; i++)
		if (!internal_same_bytes(machine->hardware->nics[i]->mac, machine->mac))
			trait_set(map, machine, machine->hardware->nics[i]->mac, is_added);
	if (machine->binding == NULL)
		return;
	binding_traits_set(map, machine, machine->binding, is_added);
	if (machine->binding->contradicts)
		shelf_set_key(&map->contradicting, machine->mac.data, machine->mac.len, is_added);
}

const Pxe__Machine *machine_map_next_of_uuid(
	const struct model *model, const uint8_t uuid[16], size_t *cursor)
{
	const Pxe__Machine *machine;

	do
		machine = hash_table_next(&model->machines.by_uuid, uuid_hash(uuid), cursor);
	while (machine != NULL && memcmp(machine->uuid.data, uuid, 16) != 0);
	return machine;
}

const Pxe__Machine *machine_map_next_of_trait(
	const struct model *model, ProtobufCBinaryData id, size_t *cursor)
{
	return hash_table_next(
		&model->machines.by_trait, hash_fnv32(HASH_FNV32_START, id.data, id.len), cursor);
}

bool machine_map_precedes(
	const struct model *model, ProtobufCBinaryData mac, const ProtobufCBinaryData *found)
{
	return found == NULL ||
	       (state_level_is(model, STATE_LEVEL_ORDERED_BARS) &&
		       shelf_compare_keys(mac.data, mac.len, found->data, found->len) < 0);
}

const Pxe__Machine *model_contradicting_machine_at(const struct model *model, size_t index)
{
	const struct shelf *shelf = &model->machines.contradicting;

	return index < shelf->count ? model_machine_seen(model, shelf->records[index]->key,
					      shelf->records[index]->key_bytes)
				    : NULL;
}

/* ---- by age ---- */

/* It does not look for the host's record, which may be loaded or written later. */
static bool has_identity(
	const struct model *model, enum record_kind kind, ProtobufCBinaryData identity)
{
	uint8_t key[RECORD_KEY_MAX];

	return identity.len > 0 && identity.len < RECORD_KEY_MAX &&
	       shelf_find(&model->shelf[kind], key,
		       record_key(kind, identity.data, identity.len, key)) != NULL;
}

bool internal_machine_is_declared(const struct model *model, const Pxe__Machine *machine)
{
	return hardware_trusted(machine, true) != NULL ||
	       (machine->binding != NULL && machine->binding->has_host) ||
	       has_identity(model, RECORD_HOST_MAC, machine->mac) ||
	       has_identity(model, RECORD_HOST_UUID, machine->uuid);
}

static void age_set(struct shelf *shelf, const Pxe__Machine *machine, bool is_member)
{
	uint8_t key[MAP_KEY_MAX];

	assert(machine->mac.len <= 16);
	for (unsigned i = 0; i < 8; i++)
		key[i] = (uint8_t)(machine->last_ms >> (56 - 8 * i));
	memcpy(key + 8, machine->mac.data, machine->mac.len);
	shelf_set_key(shelf, key, 8 + machine->mac.len, is_member);
}

static void classify(void *ctx, const Pxe__Machine *machine)
{
	struct model *model = ctx;

	age_set(&model->machines.unknown, machine, !internal_machine_is_declared(model, machine));
}

const Pxe__Machine *machine_map_oldest(const struct model *model)
{
	const struct shelf *shelf = &model->machines.unknown;

	if (shelf->count == 0)
		return NULL;
	const struct shelf_record *first = shelf->records[0];
	return model_machine_seen(model, first->key + 8, first->key_bytes - 8u);
}

size_t machine_map_unknown_count(const struct model *model)
{
	size_t count = model->machines.unknown.count;

	return count - (size_t)internal_min(count, model->shelf[RECORD_HOST_CLIENT_ID].count +
							   model->shelf[RECORD_HOST_CIRCUIT].count);
}

/* ---- shared UUIDs ---- */

struct sharers {
	const struct model *model;
	size_t count;
	bool has_stranger; /* no host has its MAC address */
};

static void count_sharer(void *ctx, const Pxe__Machine *machine)
{
	struct sharers *sharers = ctx;

	sharers->count++;
	sharers->has_stranger = sharers->has_stranger ||
				!has_identity(sharers->model, RECORD_HOST_MAC, machine->mac);
}

static void update_shared(struct model *model, ProtobufCBinaryData uuid)
{
	struct tally *shared = &model->machines.shared_uuids;
	struct sharers sharers = {.model = model};

	if (uuid.len != 16 || msg_uuid_is_common(uuid.data))
		return;
	if (tally_find(shared, uuid.data, 16) != NULL)
		tally_remove(shared, uuid.data, 16);
	if (has_identity(model, RECORD_HOST_UUID, uuid))
		machine_map_each_of_uuid(model, uuid.data, count_sharer, &sharers);
	if (sharers.count > 1 && sharers.has_stranger)
		(void)tally_add(shared, uuid.data, 16);
}

const struct tally *model_shared_uuids(const struct model *model)
{
	return &model->machines.shared_uuids;
}

/* ---- changes ---- */

static bool is_unrequested(const Pxe__Machine *machine)
{
	return machine->hardware != NULL && !machine->hardware->requested;
}

void machine_map_on_machine(struct model *model, const Pxe__Machine *old, const Pxe__Machine *now)
{
	struct machine_map *map = &model->machines;

	if (old != NULL) {
		age_set(&map->unknown, old, false);
		map->unrequested -= is_unrequested(old);
		if (is_indexed(old))
			hash_table_remove(&map->by_uuid, uuid_hash(old->uuid.data), old);
		traits_set(map, old, false);
		update_shared(model, old->uuid);
	}
	if (now != NULL) {
		classify(model, now);
		map->unrequested += is_unrequested(now);
		if (is_indexed(now))
			hash_table_put(
				&map->by_uuid, uuid_hash(now->uuid.data), (void *)(uintptr_t)now);
		traits_set(map, now, true);
		update_shared(model, now->uuid);
	}
}

void machine_map_on_identity(struct model *model, const uint8_t *key, size_t key_bytes)
{
	const Pxe__Machine *machine = key[0] == RECORD_HOST_MAC
					      ? model_machine_seen(model, key + 1, key_bytes - 1)
					      : NULL;

	if (machine != NULL) {
		classify(model, machine);
		update_shared(model, machine->uuid);
	} else if (key[0] == RECORD_HOST_UUID && key_bytes == 1 + 16) {
		machine_map_each_of_uuid(model, key + 1, classify, model);
		update_shared(model, (ProtobufCBinaryData){16, (uint8_t *)(uintptr_t)(key + 1)});
	}
}
