#include "store/model/update/mutate.h"

#include "proto/base/array.h"
#include "proto/base/array_value.h"
#include "proto/base/mem.h"
#include "proto/msg/rollout_names.h"
#include "store/model/lookup/lookup_bmc.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/lookup/waiting_hosts.h"
#include "store/model/state/secret_map.h"
#include "store/model/update/pool_fill.h"
#include "store/model/update/undo.h"
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

ProtobufCBinaryData mutate_pack(struct model *model, const ProtobufCMessage *message)
{
	size_t bytes = protobuf_c_message_get_packed_size(message);
	if (bytes > model->packed_capacity) {
		free(model->packed);
		model->packed_capacity = bytes < 1024 ? 1024 : 2 * bytes;
		model->packed = mem_alloc(model->packed_capacity);
	}
	if (bytes > 0)
		protobuf_c_message_pack(message, model->packed);
	return (ProtobufCBinaryData){.len = bytes, .data = model->packed};
}

/* ---- derived indexes ---- */

static void mutate_on_ip_field(
	struct model *model, const ProtobufCBinaryData *old, const ProtobufCBinaryData *now)
{
	if (old != NULL)
		pool_fill_on_ip(model, msg_ip_get(*old));
	if (now != NULL)
		pool_fill_on_ip(model, msg_ip_get(*now));
}

static void mutate_on_member(struct model *model, const Pxe__Member *member)
{
	if (member == NULL)
		return;
	pool_fill_on_ip(model, msg_ip_get(member->serve_ip));
	pool_fill_on_ip(model, msg_ip_get(member->serve_ip6));
	for (size_t i = 0; i < member->n_interface_addresses; i++)
		pool_fill_on_ip(model, msg_ip_get(member->interface_addresses[i]->ip));
}

static void mutate_on_host(struct model *model, const Pxe__Host *old, const Pxe__Host *now)
{
	if (old != NULL)
		hash_table_remove(
			&model->hosts_by_folded_name, internal_folded_hash(old->name), old);
	if (now != NULL)
		hash_table_put(&model->hosts_by_folded_name, internal_folded_hash(now->name),
			(void *)(uintptr_t)now);
	model->pools.host_changes++;
	model_bmc_on_host(model, old, now);
	recent_on_host(&model->recent, old, now);
}

static void mutate_on_group(struct model *model, const Pxe__Group *old, const Pxe__Group *now)
{
	size_t index = internal_index_of(model, RECORD_GROUP, (now != NULL ? now : old)->name);
	group_index_on_group(&model->groups, index, old, now);
}

static void mutate_on_block(struct model *model, const Pxe__Block *old, const Pxe__Block *now)
{
	ipaddr first_ip = msg_ip_get(now != NULL ? now->first_ip : old->first_ip);
	uint64_t changed = (old != NULL ? old->mask : 0) ^ (now != NULL ? now->mask : 0);
	reserve_map_on_block(&model->reserves, old, now);
	held_count_on_block(model, old, now);
	for (; changed != 0; changed &= changed - 1)
		pool_fill_on_ip(model, first_ip + (uint32_t)__builtin_ctzll(changed));
}

static void mutate_on_request(
	struct model *model, const Pxe__RequestOutcome *old, const Pxe__RequestOutcome *now)
{
	if (old != NULL && model->request_ring[old->number % MODEL_REQUESTS_MAX] == old)
		model->request_ring[old->number % MODEL_REQUESTS_MAX] = NULL;
	if (now == NULL)
		return;
	model->request_ring[now->number % MODEL_REQUESTS_MAX] = now;
	if (now->number >= model->request_next && now->number < UINT64_MAX)
		model->request_next = now->number + 1;
}

/* A list of one-time boots shows whether their hosts wait in a rollout. */
static void mutate_on_rollout_host(struct model *model, const Pxe__RolloutHost *host)
{
	if (host != NULL &&
		(host->state == ROLLOUT_HOST(WAITING) || host->state == ROLLOUT_HOST(FAILED)))
		recent_touch(model, RECORD_ONCE, host->host, strnlen(host->host, MODEL_NAME_MAX));
}

static void mutate_on_rollout(struct model *model, const Pxe__Rollout *old, const Pxe__Rollout *now)
{
	if (old == NULL || now == NULL ||
		(rollout_is_open(old) == rollout_is_open(now) && old->retry_run == now->retry_run))
		return;
	struct model_rollout_hosts hosts = model_rollout_hosts(model, now->number, NULL);

	for (const Pxe__RolloutHost *host; (host = model_rollout_next(&hosts)) != NULL;)
		mutate_on_rollout_host(model, host);
}

/* The record changed from one message to another; NULL: was not, or is no more. */
static void mutate_reindex(struct model *model, enum record_kind kind, const ProtobufCMessage *old,
	const ProtobufCMessage *now)
{
	census_on_record(&model->census, kind, old, now);
	if (kind == RECORD_SUBNET) {
		pool_fill_on_subnet(model, (const Pxe__Subnet *)old, (const Pxe__Subnet *)now);
	} else if (kind == RECORD_POOL) {
		pool_fill_on_pool(model, (const Pxe__Pool *)old, (const Pxe__Pool *)now);
	} else if (kind == RECORD_HOST) {
		mutate_on_host(model, (const Pxe__Host *)old, (const Pxe__Host *)now);
	} else if (kind == RECORD_GROUP) {
		mutate_on_group(model, (const Pxe__Group *)old, (const Pxe__Group *)now);
	} else if (kind == RECORD_MEMBER) {
		mutate_on_member(model, (const Pxe__Member *)old);
		mutate_on_member(model, (const Pxe__Member *)now);
	} else if (kind == RECORD_SETTINGS) {
		mutate_on_ip_field(model,
			old != NULL ? &((const Pxe__Settings *)old)->server_ip : NULL,
			now != NULL ? &((const Pxe__Settings *)now)->server_ip : NULL);
	} else if (kind == RECORD_PLACE) {
		mutate_on_ip_field(model, old != NULL ? &((const Pxe__Place *)old)->ip : NULL,
			now != NULL ? &((const Pxe__Place *)now)->ip : NULL);
	} else if (kind == RECORD_BLOCK) {
		mutate_on_block(model, (const Pxe__Block *)old, (const Pxe__Block *)now);
	} else if (kind == RECORD_HOLD) {
		reserve_map_on_hold(
			&model->reserves, (const Pxe__Hold *)old, (const Pxe__Hold *)now);
		pool_fill_on_ip(
			model, msg_ip_get(((const Pxe__Hold *)(now != NULL ? now : old))->ip));
	} else if (kind == RECORD_MACHINE) {
		machine_map_on_machine(model, (const Pxe__Machine *)old, (const Pxe__Machine *)now);
	} else if (kind == RECORD_ROLLOUT) {
		mutate_on_rollout(model, (const Pxe__Rollout *)old, (const Pxe__Rollout *)now);
	} else if (kind == RECORD_ROLLOUT_HOST) {
		mutate_on_rollout_host(model, (const Pxe__RolloutHost *)old);
		mutate_on_rollout_host(model, (const Pxe__RolloutHost *)now);
	} else if (kind == RECORD_SECRET) {
		secret_map_on_secret(model, (const Pxe__Secret *)old, (const Pxe__Secret *)now);
	} else if (kind == RECORD_REQUEST) {
		mutate_on_request(
			model, (const Pxe__RequestOutcome *)old, (const Pxe__RequestOutcome *)now);
	}
}

static void mutate_reindex_key(struct model *model, const uint8_t *key, size_t key_bytes)
{
	if (key[0] == RECORD_HOST_IP)
		pool_fill_on_ip(model, ip_read(key + 1, key_bytes - 1));
	else
		machine_map_on_identity(model, key, key_bytes);
	if (key[0] == RECORD_HOST_MAC)
		recent_touch(model, RECORD_MACHINE, key + 1, key_bytes - 1);
}

/* ---- changes ---- */

static void mutate_notify(const struct model_sink *sink, const uint8_t *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes)
{
	if (sink != NULL && sink->put != NULL)
		sink->put(sink->ctx, key, key_bytes, value, value_bytes);
}

static void mutate_notify_removed(
	const struct model_sink *sink, const uint8_t *key, size_t key_bytes)
{
	if (sink != NULL && sink->remove != NULL)
		sink->remove(sink->ctx, key, key_bytes);
}

/* The few records that change with every command are left out of model->digest, and added when
 * somebody asks for it. */
static const enum record_kind mutate_restless[] = {RECORD_CLOCK, RECORD_WINDOW};

static bool mutate_is_restless(uint8_t kind)
{
	return ARRAY_HAS(mutate_restless, ARRAY_COUNT(mutate_restless), kind);
}

void model_digest(const struct model *model, uint8_t ret_digest[DIGEST_BYTES])
{
	struct digest digest = model->digest;
	for (size_t i = 0; i < ARRAY_COUNT(mutate_restless); i++) {
		const struct shelf *shelf = &model->shelf[mutate_restless[i]];
		for (size_t at = 0; at < shelf->count; at++) {
			const struct shelf_record *record = shelf->records[at];
			digest_add(&digest, record->key, record->key_bytes, record->value,
				record->value_bytes);
		}
	}
	digest_bytes(&digest, ret_digest);
}

static void mutate_add(struct model *model, const uint8_t *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes)
{
	if (!model->skips_digest)
		digest_add(&model->digest, key, key_bytes, value, value_bytes);
	model->record_bytes += key_bytes + value_bytes;
}

static void mutate_subtract(struct model *model, const uint8_t *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes)
{
	if (!model->skips_digest)
		digest_remove(&model->digest, key, key_bytes, value, value_bytes);
	model->record_bytes -= key_bytes + value_bytes;
}

/* The shelf becomes a holder of the record in place of the caller. */
static void mutate_shelve(struct model *model, struct shelf_record *record)
{
	const uint8_t *key = record->key;
	const size_t key_bytes = record->key_bytes;
	struct shelf_record *old = shelf_put(&model->shelf[key[0]], record);
	undo_note(model->undo, old != NULL ? old : record, old != NULL);
	if (old != NULL && !mutate_is_restless(key[0]))
		mutate_subtract(model, key, key_bytes, old->value, old->value_bytes);
	if (!mutate_is_restless(key[0]))
		mutate_add(model, key, key_bytes, record->value, record->value_bytes);
	if (record->message != NULL)
		mutate_reindex(model, (enum record_kind)key[0], old != NULL ? old->message : NULL,
			record->message);
	else
		mutate_reindex_key(model, key, key_bytes);
	shelf_record_let_go(old);
}

/* Set key -> value; takes the message over. */
static void mutate_record(struct model *model, const uint8_t *key, size_t key_bytes,
	ProtobufCBinaryData value, ProtobufCMessage *message)
{
	struct shelf_record *record = shelf_record_new(key, key_bytes);
	record->value = mem_dup(value.data, value.len);
	record->value_bytes = value.len;
	record->message = message;
	record->version = model->shelf[key[0]].version = ++model->recent.version;
	mutate_shelve(model, record);
}

/* Before a record is replaced or removed. A change that is only reverted has no command. */
static void mutate_note_boot(struct apply *a, const uint8_t *key, size_t key_bytes)
{
	if (key[0] != RECORD_ONCE || a->command == NULL)
		return;
	const struct shelf_record *record = shelf_find(&a->model->shelf[key[0]], key, key_bytes);
	const Pxe__Once *once = record != NULL ? (const Pxe__Once *)record->message : NULL;
	if (once == NULL || once->rollout == 0)
		return;
	struct changed_boot changed = {
		.rollout = once->rollout, .position = once->rollout_position};
	memcpy(changed.host, key + 1, key_bytes - 1);
	ARRAY_PUSH(a->changed_boots, a->changed_boot_count, changed);
}

void mutate_put(struct apply *a, enum record_kind kind, ProtobufCMessage *message)
{
	uint8_t key[RECORD_KEY_MAX];
	size_t key_bytes = record_key_of(kind, message, key);
	assert(key_bytes > 0);
	mutate_note_boot(a, key, key_bytes);
	ProtobufCBinaryData value = mutate_pack(a->model, message);
	mutate_notify(a->sink, key, key_bytes, value.data, value.len);
	mutate_record(a->model, key, key_bytes, value, message);
}

void mutate_put_text(
	struct apply *a, enum record_kind kind, ProtobufCBinaryData name, const char *text)
{
	uint8_t key[RECORD_KEY_MAX];
	size_t key_bytes = record_key(kind, name.data, name.len, key);
	ProtobufCBinaryData value = {.len = strlen(text), .data = (uint8_t *)(uintptr_t)text};
	mutate_notify(a->sink, key, key_bytes, value.data, value.len);
	mutate_record(a->model, key, key_bytes, value, NULL);
}

void mutate_remove(struct apply *a, enum record_kind kind, const void *name, size_t name_bytes)
{
	struct model *model = a->model;
	uint8_t key[RECORD_KEY_MAX];
	size_t key_bytes = record_key(kind, name, name_bytes, key);
	mutate_note_boot(a, key, key_bytes);
	struct shelf_record *record = shelf_take(&model->shelf[kind], key, key_bytes);
	if (record == NULL)
		return;
	undo_note(model->undo, record, true);
	if (!mutate_is_restless(key[0]))
		mutate_subtract(model, key, key_bytes, record->value, record->value_bytes);
	mutate_notify_removed(a->sink, key, key_bytes);
	recent_on_removal(&model->recent, key, key_bytes);
	if (record->message != NULL)
		mutate_reindex(model, kind, record->message, NULL);
	else
		mutate_reindex_key(model, key, key_bytes);
	shelf_record_let_go(record);
}

static void mutate_digest_lease(
	struct model *model, const Pxe__Lease *lease, bool is_added, const struct model_sink *sink)
{
	uint8_t key[RECORD_KEY_MAX];
	size_t key_bytes = record_key(RECORD_LEASE, lease->ip.data, lease->ip.len, key);
	ProtobufCBinaryData value = mutate_pack(model, &lease->base);
	if (!is_added) {
		mutate_subtract(model, key, key_bytes, value.data, value.len);
		return;
	}
	mutate_add(model, key, key_bytes, value.data, value.len);
	mutate_notify(sink, key, key_bytes, value.data, value.len);
}

/* Takes the record out of its table. The caller becomes its holder. */
static void mutate_take_lease(struct model *model, struct lease_record *record)
{
	record->holders++;
	if (ended_is_record(record))
		pool_fill_dequeue(model, record);
	lease_table_remove(ended_is_record(record) ? &model->ended.table : &model->leases, record);
}

struct lease_record *mutate_put_lease(struct apply *a, const Pxe__Lease *lease)
{
	struct model *model = a->model;
	uint8_t ip_bytes[IP_BYTES_MAX];
	assert(model->undo == NULL);
	const bool has_ended = lease->state == PXE__LEASE_STATE__LEASE_FREE;
	Pxe__Lease taken;
	if (lease->previous_client.len > 0 && lease->state != OFFERED) {
		taken = *lease;
		taken.previous_client.len = taken.previous_ms = 0;
		lease = &taken;
	}
	struct lease_record *old = internal_lease_at(model, msg_ip_get(lease->ip));
	const bool stays_leased = old != NULL && !ended_is_record(old) && !has_ended;
	Pxe__Lease before;
	waiting_hosts_before_lease(model, lease);
	if (old != NULL) {
		before = lease_record_view(old, ip_bytes);
		mutate_digest_lease(model, &before, false, NULL);
		pool_fill_count_lease(model, old, -1);
		if (stays_leased)
			old->holders++;
		else
			mutate_take_lease(model, old);
	}
	mutate_digest_lease(model, lease, true, a->sink);
	struct lease_record *record =
		lease_table_set(has_ended ? &model->ended.table : &model->leases, lease);
	pool_fill_count_lease(model, record, 1);
	if (old != NULL) {
		waiting_hosts_after_lease(model, &before);
		lease_record_let_go(old);
	}
	if (!stays_leased)
		pool_fill_on_ip(model, record->ip);
	return record;
}

void mutate_remove_lease(struct apply *a, struct lease_record *record)
{
	struct model *model = a->model;
	uint8_t ip_bytes[IP_BYTES_MAX], key[RECORD_KEY_MAX];
	ipaddr ip = record->ip;
	assert(model->undo == NULL);
	Pxe__Lease lease = lease_record_view(record, ip_bytes);
	mutate_digest_lease(model, &lease, false, NULL);
	size_t key_bytes = record_key(RECORD_LEASE, lease.ip.data, lease.ip.len, key);
	mutate_notify_removed(a->sink, key, key_bytes);
	pool_fill_count_lease(model, record, -1);
	mutate_take_lease(model, record);
	waiting_hosts_after_lease(model, &lease);
	lease_record_let_go(record);
	pool_fill_on_ip(model, ip);
}

void mutate_put_clock(struct apply *a)
{
	struct model *model = a->model;
	Pxe__Clock *clock = mem_alloc(sizeof(*clock));
	pxe__clock__init(clock);
	clock->stamp_ms = model->stamp_ms;
	clock->revision = model->revision;
	clock->serial = model->serial;
	clock->settled_ms = model->settled_ms;
	clock->settle_after_ms = model->settle_after_ms;
	clock->unknown_until_ms = model->unknown_until_ms;
	clock->merge_conflicts = model->merge_conflicts;
	clock->kept_ms = model->kept_ms;
	clock->mclt_was_s = model->mclt_was_s;
	clock->mclt_was_ms = model->mclt_was_ms;
	clock->place_serial = model->place_serial;
	clock->level = model->level;
	clock->restored_ms = model->restored_ms;
	clock->serials_lost_ms = model->serials_lost_ms;
	clock->last_rollout = model->last_rollout;
	real_time_store(&model->real_time, clock);
	agreement_store(&model->agreement, clock);
	pool_fill_on_agreement(model);
	mutate_put(a, RECORD_CLOCK, &clock->base);
}

void mutate_next_revision(struct apply *a)
{
	a->model->revision++;
	mutate_put_clock(a);
}

void mutate_remove_same(struct apply *a, enum record_kind kind, const ProtobufCMessage *message)
{
	uint8_t key[RECORD_KEY_MAX];
	size_t key_bytes = record_key_of(kind, message, key);
	assert(key_bytes > 0);
	mutate_remove(a, kind, key + 1, key_bytes - 1);
}

/* ---- loading ---- */

static bool mutate_lease_is_sound(const Pxe__Lease *lease)
{
	return lease->client.len <= MODEL_CLIENT_MAX &&
	       lease->previous_client.len <= MODEL_CLIENT_MAX && lease->mac.len <= 16 &&
	       lease->client_id.len <= UINT8_MAX && lease->uuid.len <= 16 &&
	       strlen(lease->hostname) <= MODEL_NAME_MAX &&
	       strlen(lease->subnet) <= MODEL_NAME_MAX &&
	       (lease->state == OFFERED || lease->state == BOUND ||
		       lease->state == PXE__LEASE_STATE__LEASE_DECLINED ||
		       lease->state == PXE__LEASE_STATE__LEASE_FREE);
}

static bool mutate_is_sound(enum record_kind kind, const ProtobufCMessage *message)
{
	if (kind == RECORD_LEASE)
		return mutate_lease_is_sound((const Pxe__Lease *)message);
	if (kind == RECORD_SUBNET) {
		const Pxe__Subnet *subnet = (const Pxe__Subnet *)message;
		return record_is_ip(subnet->network_ip) &&
		       subnet->prefix_len <= ip_bits(msg_ip_get(subnet->network_ip));
	}
	if (kind == RECORD_BLOCK) {
		const Pxe__Block *block = (const Pxe__Block *)message;
		return record_is_ip(block->first_ip) &&
		       msg_ip_get(block->first_ip) % MODEL_BLOCK_IPS == 0 && block->mask != 0 &&
		       strlen(block->subnet) <= MODEL_NAME_MAX;
	}
	if (kind == RECORD_ROLLOUT)
		return ((const Pxe__Rollout *)message)->options != NULL &&
		       ((const Pxe__Rollout *)message)->total <= ROLLOUT_HOSTS_MAX;
	if (kind == RECORD_PLACE)
		return ((const Pxe__Place *)message)->slot < MODEL_SERVICE_MAX;
	if (kind == RECORD_POOL) {
		const Pxe__Pool *pool = (const Pxe__Pool *)message;
		ipaddr first = msg_ip_get(pool->first_ip), last = msg_ip_get(pool->last_ip);
		return record_is_ip(pool->first_ip) && pool->last_ip.len == pool->first_ip.len &&
		       first <= last && last - first < MODEL_POOL_ADDRESSES_MAX;
	}
	return true;
}

/* A lease is kept by its fields: bytes that would not come out again the same (of a newer version)
 * are refused. */
static int mutate_load_lease(
	struct model *model, const Pxe__Lease *lease, ProtobufCBinaryData value)
{
	ProtobufCBinaryData again = mutate_pack(model, &lease->base);
	if (lease->base.n_unknown_fields > 0 || !internal_same_bytes(again, value))
		return -EBADMSG;
	mutate_put_lease(&(struct apply){.model = model}, lease);
	return 0;
}

static void mutate_load_clock(struct model *model, const ProtobufCMessage *message)
{
	const Pxe__Clock *clock = (const Pxe__Clock *)message;
	model->stamp_ms = clock->stamp_ms;
	model->revision = clock->revision;
	model->serial = clock->serial;
	model->settled_ms = clock->settled_ms;
	model->settle_after_ms = clock->settle_after_ms;
	model->unknown_until_ms = clock->unknown_until_ms;
	model->merge_conflicts = clock->merge_conflicts;
	model->kept_ms = clock->kept_ms;
	model->mclt_was_s = clock->mclt_was_s;
	model->mclt_was_ms = clock->mclt_was_ms;
	model->place_serial = clock->place_serial;
	model->level = clock->level;
	model->restored_ms = clock->restored_ms;
	model->serials_lost_ms = clock->serials_lost_ms;
	model->last_rollout = clock->last_rollout;
	real_time_load(&model->real_time, clock);
	agreement_load(&model->agreement, clock);
	pool_fill_on_agreement(model);
}

int model_load(struct model *model, const uint8_t *key, size_t key_bytes, const uint8_t *value,
	size_t value_bytes)
{
	assert(model != NULL && key != NULL && (value != NULL || value_bytes == 0));
	if (key_bytes == 0 || key_bytes > RECORD_KEY_MAX || key[0] >= RECORD_KINDS ||
		record_type_of(key[0]).form == RECORD_KEY_UNKNOWN)
		return -EBADMSG;
	enum record_kind kind = (enum record_kind)key[0];
	const ProtobufCMessageDescriptor *descriptor = record_type_of(kind).descriptor;
	ProtobufCBinaryData data = {.len = value_bytes, .data = (uint8_t *)(uintptr_t)value};
	if (descriptor == NULL) {
		if (key_bytes < 2 || value_bytes == 0 || value_bytes > MODEL_NAME_MAX)
			return -EBADMSG;
		mutate_record(model, key, key_bytes, data, NULL);
		return 0;
	}
	ProtobufCMessage *message = protobuf_c_message_unpack(descriptor, NULL, value_bytes, value);
	if (message == NULL)
		return -EBADMSG;
	uint8_t own_key[RECORD_KEY_MAX];
	size_t own_bytes = record_key_of(kind, message, own_key);
	int error = 0;
	if (own_bytes != key_bytes || memcmp(own_key, key, key_bytes) != 0 ||
		!mutate_is_sound(kind, message))
		error = -EBADMSG;
	else if (kind == RECORD_LEASE)
		error = mutate_load_lease(model, (const Pxe__Lease *)message, data);
	if (error != 0 || kind == RECORD_LEASE) {
		protobuf_c_message_free_unpacked(message, NULL);
		return error;
	}
	if (kind == RECORD_CLOCK)
		mutate_load_clock(model, message);
	mutate_record(model, key, key_bytes, data, message);
	return 0;
}

void mutate_revert(struct model *model, struct undo *undo)
{
	model->undo = undo->outer;
	for (size_t i = undo->count; i > 0; i--) {
		struct shelf_record *record = undo->entries[i - 1].record;
		const enum record_kind kind = (enum record_kind)record->key[0];
		if (!undo->entries[i - 1].was_there) {
			mutate_remove(&(struct apply){.model = model}, kind, record->key + 1,
				record->key_bytes - 1u);
			continue;
		}
		if (kind == RECORD_CLOCK)
			mutate_load_clock(model, record->message);
		record->holders++;
		mutate_shelve(model, record);
	}
	undo_fini(undo);
}
