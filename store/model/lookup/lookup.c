/* store/model/lookup/lookup.c: reading the state. Pure. */
#include "proto/base/mem.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/state/internal.h"
#include "store/model/state/lease_order.h"
#include "store/model/state/levels.h"
#include <assert.h>
#include <string.h>

const void *internal_find(
	const struct model *model, enum record_kind kind, const void *name, size_t name_bytes)
{
	uint8_t key[RECORD_KEY_MAX];
	if (model->shelf[kind].count == 0 || name_bytes + 1 > RECORD_KEY_MAX)
		return NULL;
	size_t key_bytes = record_key(kind, name, name_bytes, key);
	const struct shelf_record *record = shelf_find(&model->shelf[kind], key, key_bytes);
	return record == NULL ? NULL : record->message;
}

size_t internal_index_of(const struct model *model, enum record_kind kind, const char *name)
{
	uint8_t key[RECORD_KEY_MAX];
	size_t key_bytes = record_key(kind, name, strnlen(name, RECORD_KEY_MAX - 1), key);
	return shelf_lower_bound(&model->shelf[kind], key, key_bytes);
}

const void *internal_find_same(
	const struct model *model, enum record_kind kind, const ProtobufCMessage *message)
{
	uint8_t key[RECORD_KEY_MAX];
	size_t key_bytes = record_key_of(kind, message, key);
	return key_bytes == 0 ? NULL : internal_find(model, kind, key + 1, key_bytes - 1);
}

static const void *lookup_named(const struct model *model, enum record_kind kind, const char *name)
{
	return internal_find(model, kind, name, strlen(name));
}

const ProtobufCMessage *model_object(
	const struct model *model, Pxe__ObjectKind object, const char *name)
{
	enum record_kind kind = record_kind_of_object(object);
	if (record_type_of(kind).form == RECORD_KEY_EMPTY)
		return internal_find(model, kind, NULL, 0);
	return record_type_of(kind).form == RECORD_KEY_NAME ? lookup_named(model, kind, name)
							    : NULL;
}

uint32_t model_state_level(const struct model *model)
{
	return model->level == 0 ? 1 : model->level;
}

/* Each lease needs the settings dozens of times. Their key has no name, so it sorts first. */
const Pxe__Settings *model_settings(const struct model *model)
{
	const struct shelf *shelf = &model->shelf[RECORD_SETTINGS];
	if (shelf->count == 0 || shelf->records[0]->key_bytes != 1)
		return NULL;
	return (const void *)shelf->records[0]->message;
}

const Pxe__Place *model_place(const struct model *model, const uint8_t *ip, size_t ip_bytes)
{
	return internal_find(model, RECORD_PLACE, ip, ip_bytes);
}

size_t model_places(const struct model *model, const Pxe__Place *ret_places[MODEL_SERVICE_MAX])
{
	const Pxe__Settings *settings = model_settings(model);
	size_t count = 0;
	for (size_t i = 0; settings != NULL && i < settings->n_service_ip; i++) {
		const Pxe__Place *place = model_place(
			model, settings->service_ip[i].data, settings->service_ip[i].len);
		if (place != NULL && count < MODEL_SERVICE_MAX)
			ret_places[count++] = place;
	}
	return count;
}

uint64_t model_place_serial(const struct model *model)
{
	return model->place_serial;
}

const Pxe__Member *model_member(const struct model *model, uint64_t id)
{
	/* There are few, and each view of the cluster looks them all up. */
	const Pxe__Member *member;
	for (size_t i = 0; (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		if (member->id == id)
			break;
	return member;
}

bool model_member_votes(const struct model *model, const Pxe__Member *member)
{
	if (member->standby || !member->draining)
		return !member->standby;
	const Pxe__Member *other, *partner = NULL;
	for (size_t i = 0; (other = internal_at(model, RECORD_MEMBER, i)) != NULL; i++) {
		if (other->id == member->id || other->removing || other->standby)
			continue;
		if (partner != NULL)
			return true;
		partner = other;
	}
	return partner == NULL || partner->draining ||
	       partner->role != PXE__MEMBER_ROLE__MEMBER_FULL;
}

const Pxe__Member *model_member_named(const struct model *model, const char *name)
{
	const Pxe__Member *member;
	for (size_t i = 0; (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		if (strcmp(member->name, name) == 0)
			return member;
	return NULL;
}

size_t model_members(const struct model *model, const Pxe__Member **ret_members, size_t max)
{
	const struct shelf *members = &model->shelf[RECORD_MEMBER];
	size_t count = members->count < max ? members->count : max;
	for (size_t i = 0; i < count; i++)
		ret_members[i] = (const Pxe__Member *)members->records[i]->message;
	return count;
}

const Pxe__Subnet *model_subnet(const struct model *model, const char *name)
{
	return lookup_named(model, RECORD_SUBNET, name);
}

void internal_subnet_range(const Pxe__Subnet *subnet, ipaddr *ret_first, ipaddr *ret_last)
{
	*ret_first = ip_network(msg_ip_get(subnet->network_ip), subnet->prefix_len);
	*ret_last = ip_last(*ret_first, subnet->prefix_len);
}

const Pxe__Subnet *model_subnet_of(const struct model *model, ipaddr ip)
{
	const struct pool_subnet *found = pool_map_subnet_of(&model->pools, ip);
	return found == NULL ? NULL : found->subnet;
}

const Pxe__Pool *model_pool(const struct model *model, const char *name)
{
	return lookup_named(model, RECORD_POOL, name);
}

const Pxe__Group *model_group(const struct model *model, const char *name)
{
	return lookup_named(model, RECORD_GROUP, name);
}

const Pxe__Host *model_host(const struct model *model, const char *name)
{
	return lookup_named(model, RECORD_HOST, name);
}

/* The host that an index record names. */
static const Pxe__Host *lookup_host_by(
	const struct model *model, enum record_kind kind, const void *key_name, size_t name_bytes)
{
	uint8_t key[RECORD_KEY_MAX];
	if (name_bytes == 0 || name_bytes >= RECORD_KEY_MAX)
		return NULL;
	size_t key_bytes = record_key(kind, key_name, name_bytes, key);
	const struct shelf_record *record = shelf_find(&model->shelf[kind], key, key_bytes);
	if (record == NULL)
		return NULL;
	return internal_find(model, RECORD_HOST, record->value, record->value_bytes);
}

const Pxe__Host *model_host_of_mac(const struct model *model, const uint8_t *mac, size_t mac_bytes)
{
	return lookup_host_by(model, RECORD_HOST_MAC, mac, mac_bytes);
}

const Pxe__Host *model_host_of_uuid(const struct model *model, const uint8_t uuid[16])
{
	if (msg_uuid_is_common(uuid))
		return NULL;
	return lookup_host_by(model, RECORD_HOST_UUID, uuid, 16);
}

const Pxe__Host *internal_host_by(
	const struct model *model, enum record_kind kind, ProtobufCBinaryData identity)
{
	return lookup_host_by(model, kind, identity.data, identity.len);
}

const Pxe__Host *model_host_of_ip(const struct model *model, ipaddr ip)
{
	uint8_t bytes[IP_BYTES_MAX];
	return internal_host_by(model, RECORD_HOST_IP, msg_ip_field(ip, bytes));
}

const Pxe__Profile *model_profile(const struct model *model, const char *name)
{
	return lookup_named(model, RECORD_PROFILE, name);
}

const Pxe__Image *model_image(const struct model *model, const char *name)
{
	return lookup_named(model, RECORD_IMAGE, name);
}

const Pxe__ImageVersion *model_image_version(
	const struct model *model, const char *image, const uint8_t digest[32])
{
	uint8_t key[RECORD_KEY_MAX];
	if (strlen(image) > MODEL_NAME_MAX)
		return NULL;
	size_t bytes = record_key_version(image, digest, key);
	return internal_find(model, RECORD_IMAGE_VERSION, key + 1, bytes - 1);
}

const Pxe__Operator *model_operator_of_key(const struct model *model, const uint8_t key[32])
{
	const Pxe__Operator *operator_;
	for (size_t i = 0; (operator_ = internal_at(model, RECORD_OPERATOR, i)) != NULL; i++)
		if (operator_->public_key.len == 32 &&
			memcmp(operator_->public_key.data, key, 32) == 0)
			return operator_;
	return NULL;
}

const Pxe__RequestOutcome *model_request(const struct model *model, const uint8_t request_id[16])
{
	return internal_find(model, RECORD_REQUEST, request_id, 16);
}

const Pxe__RequestOutcome *model_request_newest(const struct model *model, size_t index)
{
	return index >= MODEL_REQUESTS_MAX || index >= model->request_next
		       ? NULL
		       : model->request_ring[(model->request_next - 1 - index) %
					     MODEL_REQUESTS_MAX];
}

/* ---- leases ---- */

void internal_lease_copy(const struct lease_record *record, struct lease *ret_lease)
{
	assert(record->client_bytes <= MODEL_CLIENT_MAX &&
		record->hostname_bytes <= MODEL_NAME_MAX);
	*ret_lease = (struct lease){
		.ip = record->ip,
		.state = (Pxe__LeaseState)record->state,
		.expires_ms = record->expires_ms,
		.promised_ms = record->promised_ms,
		.started_ms = record->started_ms,
		.since_ms = record->since_ms,
		.released_ms = record->released_ms,
		.tenure_ms = record->tenure_ms,
		.is_returning = record->is_returning,
		.client_len = record->client_bytes,
	};
	if (record->mac_bytes <= sizeof(ret_lease->mac)) {
		ret_lease->mac_len = record->mac_bytes;
		memcpy(ret_lease->mac, lease_record_mac(record), record->mac_bytes);
	}
	memcpy(ret_lease->client, lease_record_client(record), record->client_bytes);
	memcpy(ret_lease->hostname, lease_record_hostname(record), record->hostname_bytes);
	memcpy(ret_lease->subnet, lease_record_subnet(record), record->subnet_bytes);
}

Pxe__LeaseState lease_state_at(const struct lease *lease, uint64_t now_ms)
{
	bool is_declined = lease->state == PXE__LEASE_STATE__LEASE_DECLINED;
	if (now_ms < lease->expires_ms && lease->state != PXE__LEASE_STATE__LEASE_FREE)
		return lease->state;
	/* Out of quarantine, but promised to the client that had it before. */
	if (is_declined && lease->promised_ms > lease->expires_ms &&
		now_ms < internal_after(lease->promised_ms, MODEL_MAX_SKEW_MS))
		return lease->state;
	if (lease->state == PXE__LEASE_STATE__LEASE_FREE || is_declined)
		return PXE__LEASE_STATE__LEASE_FREE;
	if (lease->state == OFFERED && lease->since_ms == 0 && lease->released_ms == 0)
		return PXE__LEASE_STATE__LEASE_FREE;
	return now_ms < internal_after(lease->promised_ms, MODEL_MAX_SKEW_MS)
		       ? PXE__LEASE_STATE__LEASE_GRACE
		       : PXE__LEASE_STATE__LEASE_FREE;
}

Pxe__LeaseState model_lease_state(
	const struct model *model, const struct lease *lease, uint64_t now_ms)
{
	const Pxe__LeaseState state = lease_state_at(lease, now_ms);
	if (state != PXE__LEASE_STATE__LEASE_FREE || lease->since_ms == 0)
		return state;
	return lease->state != state && agreement_is_shared(&model->agreement, lease->tenure_ms)
		       ? PXE__LEASE_STATE__LEASE_GRACE
		       : state;
}

bool model_lease_is_extendable(const struct model *model, const struct lease *lease)
{
	if (lease->state == OFFERED) {
		if (lease->promised_ms <= lease->expires_ms)
			return false;
		/* After a recovery, the lost nodes may have given the address to another client. */
		if (lease->since_ms == 0)
			return model->stamp_ms < lease->released_ms &&
			       model->stamp_ms >= model->unknown_until_ms;
	}
	/* The promise of a released lease may be cut short, counting on the nodes that know of it. */
	return lease->state != PXE__LEASE_STATE__LEASE_DECLINED && lease->released_ms == 0;
}

bool model_lease_of_ip(const struct model *model, ipaddr ip, struct lease *ret_lease)
{
	const struct lease_record *record = lease_table_find(&model->leases, ip);
	if (record == NULL)
		return false;
	internal_lease_copy(record, ret_lease);
	return true;
}

struct lease_record *internal_lease_of_client(const struct lease_table *table, const char *subnet,
	const uint8_t *client, size_t client_bytes)
{
	struct lease_record *best = NULL, *next;
	size_t cursor = 0;
	while ((next = lease_table_next_of_client(table, subnet, client, client_bytes, &cursor)) !=
		NULL) {
		if (next->state == PXE__LEASE_STATE__LEASE_DECLINED)
			continue;
		if (best == NULL || next->started_ms > best->started_ms ||
			(next->started_ms == best->started_ms && next->ip < best->ip))
			best = next;
	}
	return best;
}

bool model_lease_of_client(const struct model *model, const char *subnet, const uint8_t *client,
	size_t client_bytes, struct lease *ret_lease)
{
	const struct lease_record *record =
		internal_lease_of_client(&model->leases, subnet, client, client_bytes);
	if (record == NULL)
		return false;
	internal_lease_copy(record, ret_lease);
	return true;
}

bool model_binding_of_client(const struct model *model, const char *subnet, const uint8_t *client,
	size_t client_bytes, uint64_t now_ms, struct lease *ret_lease)
{
	const struct lease_record *best = NULL, *next;
	size_t cursor = 0;
	while ((next = lease_table_next_of_client(
			&model->leases, subnet, client, client_bytes, &cursor)) != NULL)
		if (next->state == BOUND && now_ms < next->expires_ms && next->released_ms == 0 &&
			(best == NULL || next->started_ms > best->started_ms))
			best = next;
	if (best != NULL)
		internal_lease_copy(best, ret_lease);
	return best != NULL;
}

ipaddr internal_host_ip_in(const Pxe__Host *host, ipaddr first, ipaddr last)
{
	for (size_t i = 0; i < internal_host_ips(host); i++) {
		ipaddr ip = msg_ip_get(internal_host_ip(host, i));
		if (ip != 0 && ip >= first && ip <= last)
			return ip;
	}
	return 0;
}

/* Leases that ran out and are not swept yet, by the span of their pool: heap memory. A lease is over
 * at most MODEL_REST_MS before others may get its address. */
static uint64_t *lookup_count_over(const struct model *model, uint64_t now_ms)
{
	const struct pool_map *pools = &model->pools;
	uint64_t *over = mem_calloc(pools->span_count + 1, sizeof(*over));
	uint64_t until_ms = internal_after(now_ms, MODEL_REST_MS);
	const struct lease_record *record;
	size_t cursor = 0;
	while ((record = lease_table_next_free(&model->leases, until_ms, &cursor)) != NULL) {
		const struct pool_span *span = pool_map_span_of(pools, record->ip);
		if (span == NULL || !pool_map_is(span, record->ip, POOL_LEASED) ||
			internal_lease_is_shared(model, record))
			continue;
		struct lease lease;
		bool is_over = record->free_at_ms <= now_ms;
		if (!is_over) {
			internal_lease_copy(record, &lease);
			is_over = lease_state_at(&lease, now_ms) == PXE__LEASE_STATE__LEASE_FREE;
		}
		over[span - pools->spans] += is_over ? 1 : 0;
	}
	return over;
}

size_t model_pool_uses(
	const struct model *model, uint64_t now_ms, struct model_pool_use *ret_uses, size_t max)
{
	const struct shelf *shelf = &model->shelf[RECORD_POOL];
	size_t count = shelf->count < max ? shelf->count : max;
	uint64_t *over = lookup_count_over(model, now_ms);
	for (size_t i = 0; i < count; i++) {
		const Pxe__Pool *pool = (const Pxe__Pool *)shelf->records[i]->message;
		const struct pool_span *span =
			pool_map_span_of(&model->pools, msg_ip_get(pool->first_ip));
		ret_uses[i] = (struct model_pool_use){.pool = pool};
		if (span == NULL || model_subnet(model, pool->subnet) == NULL)
			continue;
		for (size_t use = 0; use < POOL_USES; use++)
			ret_uses[i].size += span->count[use];
		ret_uses[i].used = span->count[POOL_RESERVED] + span->count[POOL_LEASED] -
				   over[span - model->pools.spans];
		ret_uses[i].reserve = span->in_blocks;
		ret_uses[i].retained = span->ended.count[ENDED_QUEUE_BLOCKED];
	}
	free(over);
	return count;
}

const Pxe__Pool *model_pool_of(const struct model *model, ipaddr ip)
{
	const struct pool_span *span = pool_map_span_of(&model->pools, ip);
	return span != NULL ? span->pool : NULL;
}

const Pxe__Once *model_once(const struct model *model, const char *host)
{
	return internal_find(model, RECORD_ONCE, host, strlen(host));
}

const Pxe__Machine *model_machine_seen(
	const struct model *model, const uint8_t *mac, size_t mac_bytes)
{
	return internal_find(model, RECORD_MACHINE, mac, mac_bytes);
}

/* ---- visits ---- */

static void lookup_each_lease(
	const struct model *model, bool (*visit)(void *ctx, const void *object), void *ctx)
{
	struct lease_record **sorted = lease_table_sorted(&model->leases);
	bool is_going = true;
	for (size_t i = 0; is_going && i < model->leases.count; i++) {
		uint8_t ip_bytes[IP_BYTES_MAX];
		Pxe__Lease lease = lease_record_view(sorted[i], ip_bytes);
		is_going = visit(ctx, &lease);
	}
	free(sorted);
}

void model_each_of_ip(const struct model *model, ipaddr ip,
	bool (*visit)(void *ctx, const void *object), void *ctx)
{
	struct lease_record *record = lease_table_find(&model->leases, ip);
	if (record == NULL)
		return;
	uint8_t ip_bytes[IP_BYTES_MAX];
	Pxe__Lease lease = lease_record_view(record, ip_bytes);
	(void)visit(ctx, &lease);
}

size_t model_count(const struct model *model, enum record_kind kind)
{
	return model->shelf[kind].count;
}

const void *model_at(const struct model *model, enum record_kind kind, size_t index)
{
	return internal_at(model, kind, index);
}

void model_each(const struct model *model, Pxe__ObjectKind kind,
	bool (*visit)(void *ctx, const void *object), void *ctx)
{
	enum record_kind record_kind = record_kind_of_object(kind); /* 0 has no records */
	if (record_kind == RECORD_LEASE) {
		lookup_each_lease(model, visit, ctx);
		return;
	}
	const struct shelf *shelf = &model->shelf[record_kind];
	for (size_t i = 0; i < shelf->count; i++) {
		const size_t ahead = i + SHELF_FETCH_AHEAD / 2;
		/* That is what the searches of all hosts compare. */
		if (record_kind == RECORD_HOST && ahead < shelf->count)
			__builtin_prefetch(
				((const Pxe__Host *)shelf->records[ahead]->message)->profile);
		if (!visit(ctx, shelf_message_at(shelf, i)))
			return;
	}
}

void internal_visit_lease(struct lease_record *record, const struct model_sink *visitor)
{
	uint8_t packed[2048]; /* a lease has at most 255 bytes in each of its six variable fields */
	uint8_t ip_bytes[IP_BYTES_MAX], key[RECORD_KEY_MAX];
	Pxe__Lease lease = lease_record_view(record, ip_bytes);
	size_t key_bytes = record_key(RECORD_LEASE, lease.ip.data, lease.ip.len, key);
	size_t bytes = pxe__lease__pack(&lease, packed);
	visitor->put(visitor->ctx, key, key_bytes, packed, bytes);
}

static void lookup_visit_leases(const struct model *model, const struct model_sink *visitor)
{
	struct lease_order *order = lease_order_new(&model->leases, &model->ended.table);
	while (lease_order_step(order))
		;
	for (struct lease_record *record; (record = lease_order_take(order)) != NULL;) {
		internal_visit_lease(record, visitor);
		lease_record_let_go(record);
	}
	lease_order_free(order);
}

void model_each_record(const struct model *model, const struct model_sink *visitor)
{
	for (size_t kind = 0; kind < RECORD_KINDS; kind++) {
		if (kind == RECORD_LEASE)
			lookup_visit_leases(model, visitor);
		const struct shelf *shelf = &model->shelf[kind];
		for (size_t i = 0; i < shelf->count; i++) {
			const struct shelf_record *record = shelf->records[i];
			visitor->put(visitor->ctx, record->key, record->key_bytes, record->value,
				record->value_bytes);
		}
	}
}

uint32_t internal_folded_hash(const char *name)
{
	uint8_t folded[MODEL_NAME_MAX];
	size_t bytes = strnlen(name, sizeof folded);
	for (size_t i = 0; i < bytes; i++)
		folded[i] = (uint8_t)name[i] | 0x20;
	return (uint32_t)hash_mixed(folded, bytes, 0);
}
