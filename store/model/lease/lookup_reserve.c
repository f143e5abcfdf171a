/* store/model/lease/lookup_reserve.c: reading of reserves, and of what a node may do without the quorum.
 * Pure. */
#include "store/model/state/internal.h"
#include "store/model/state/levels.h"

const Pxe__Block *model_block(const struct model *model, uint64_t serial)
{
	uint8_t key[RECORD_KEY_MAX];
	size_t bytes = record_key_u64(RECORD_BLOCK, serial, key);
	return internal_find(model, RECORD_BLOCK, key + 1, bytes - 1);
}

uint64_t model_block_usable(
	const struct model *model, const Pxe__Block *block, uint64_t *ret_leased)
{
	const struct pool_map *pools = &model->pools;
	ipaddr window_ip = msg_ip_get(block->first_ip);
	*ret_leased = 0;
	uint64_t kept = pool_map_window_of(pools, block->subnet, window_ip, POOL_KEPT);
	uint64_t leased = pool_map_window_of(pools, block->subnet, window_ip, POOL_LEASED);
	leased &= block->mask;
	const Pxe__Subnet *subnet = leased != 0 ? model_subnet(model, block->subnet) : NULL;
	for (; leased != 0; leased &= leased - 1) {
		ipaddr ip = window_ip + (uint32_t)__builtin_ctzll(leased);
		if (!internal_pool_excludes(pool_map_span_of(pools, ip)->pool, ip) &&
			!internal_never_leased(model, subnet, ip))
			*ret_leased |= leased & -leased;
	}
	return (kept & block->mask) | *ret_leased;
}

void model_each_block(const struct model *model, uint64_t owner,
	bool (*visit)(void *ctx, const Pxe__Block *block), void *ctx)
{
	const Pxe__Block *block;
	for (size_t i = 0; (block = internal_at(model, RECORD_BLOCK, i)) != NULL; i++)
		if ((owner == 0 || block->owner == owner) && !visit(ctx, block))
			return;
}

uint64_t model_reserve_held(const struct model *model, uint64_t owner)
{
	return held_count_of(&model->reserves.held, owner);
}

bool lease_is_client(const struct lease_record *record, ProtobufCBinaryData client)
{
	return record->client_bytes == client.len && client.len > 0 &&
	       memcmp(lease_record_client(record), client.data, client.len) == 0;
}

bool internal_lease_is_of(
	const struct model *model, const struct lease_record *record, struct model_client client)
{
	if (lease_is_client(record, client.who->client))
		return true;
	return client.machine != NULL && !ip_is6(record->ip) &&
	       internal_machine_of_lease(model, record) == client.machine;
}

/* A circuit is a port: who is at it may be another machine by now. */
static bool lookup_hold_lists(const Pxe__Hold *hold, const Pxe__ClientInfo *who)
{
	return internal_has_bytes(hold->mac, hold->n_mac, who->mac) ||
	       (who->client_id.len > 0 &&
		       internal_has_bytes(hold->client_id, hold->n_client_id, who->client_id)) ||
	       (who->uuid.len == 16 && internal_same_bytes(hold->uuid, who->uuid));
}

bool internal_hold_admits(const struct model *model, ipaddr ip, const Pxe__ClientInfo *who)
{
	size_t cursor = 0;
	const Pxe__Hold *hold;
	while ((hold = reserve_map_next_hold(&model->reserves, ip, &cursor)) != NULL)
		if (!lookup_hold_lists(hold, who))
			return false;
	return true;
}

/* Can no other port of the machine claim the host's reservation? A MAC address that is not the
 * client's identity comes from its DUID, which all ports share. */
static bool lookup_is_only_port(const Pxe__Host *host, const Pxe__ClientInfo *who)
{
	return host->n_mac + host->n_client_id == 1 &&
	       (host->n_mac == 0 || who->client.len == 1 + who->mac.len);
}

bool model_is_fixed_to(
	const struct model *model, const Pxe__Subnet *subnet, struct model_client client, ipaddr ip)
{
	const char *name;
	if (ip == 0 || client.machine == NULL ||
		internal_ignored_by(model, subnet, client, &name) != NULL ||
		model_reserved_ip(model, subnet, client) != ip ||
		(ip_is6(ip) && !lookup_is_only_port(client.machine, client.who)))
		return false;
	/* An offer or a lease that was there before the reservation may go on: who does not know
	 * better leaves it alone, whatever its own clock says. */
	const struct lease_record *record = internal_lease_at(model, ip);
	if (record != NULL && (!ended_is_record(record) || ended_is_retained(record)) &&
		!internal_lease_is_of(model, record, client))
		return false;
	return model_block_of(model, ip) == NULL && internal_hold_admits(model, ip, client.who);
}

uint64_t model_settled_ms(const struct model *model)
{
	return model->settled_ms;
}

uint64_t model_settle_after_ms(const struct model *model)
{
	return model->settle_after_ms;
}

uint64_t model_unknown_until_ms(const struct model *model)
{
	return model->unknown_until_ms;
}

uint64_t model_restored_ms(const struct model *model)
{
	if (model->stamp_ms >= model->unknown_until_ms)
		return 0;
	return model->restored_ms;
}

uint64_t model_merge_conflicts(const struct model *model)
{
	return model->merge_conflicts;
}

uint64_t model_mclt_ms(const struct model *model)
{
	const Pxe__Settings *settings = model_settings(model);
	uint32_t mclt_s = settings != NULL ? settings->mclt_s : 0;
	return (uint64_t)(mclt_s != 0 ? mclt_s : DEFAULT_MCLT_S) * 1000;
}

uint64_t model_mclt_bound_ms(const struct model *model)
{
	uint64_t now_ms = model_mclt_ms(model), was_ms = (uint64_t)model->mclt_was_s * 1000;
	return now_ms > was_ms ? now_ms : was_ms;
}

uint64_t internal_off_at_ms(const struct model *model, uint64_t now_ms)
{
	uint64_t mclt_ms = model_mclt_bound_ms(model);
	return internal_after(now_ms, mclt_ms + MODEL_REST_MS);
}

bool model_is_on_hold(const struct model *model, ipaddr ip)
{
	return reserve_map_has_hold(&model->reserves, ip);
}

uint64_t model_quarantine_ms(const struct model *model)
{
	const Pxe__Settings *settings = model_settings(model);
	uint32_t set_s = settings != NULL ? settings->decline_s : 0;
	uint64_t time_ms = (uint64_t)(set_s != 0 ? set_s : INTERNAL_DECLINE_S) * 1000;
	return time_ms > MODEL_REST_MS ? time_ms : MODEL_REST_MS;
}

uint64_t model_epoch(const struct model *model)
{
	const Pxe__Settings *settings = model_settings(model);
	return settings != NULL ? settings->epoch : 0;
}
