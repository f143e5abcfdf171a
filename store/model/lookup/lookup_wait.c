#include "store/model/lookup/lookup_wait.h"

#include "proto/msg/msg_address.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/state/internal.h"

/* A card keeps an address for which it has a lease. An operating system sends no UUID, so that
 * counts only for a host without cards and client identifiers. */
static bool wait_hold_admits(
	const Pxe__Hold *hold, const Pxe__Host *host, ProtobufCBinaryData lessee)
{
	for (size_t i = 0; i < host->n_mac; i++)
		if (!internal_has_bytes(hold->mac, hold->n_mac, host->mac[i]) &&
			!internal_same_bytes(lessee, host->mac[i]))
			return false;
	for (size_t i = 0; host->n_mac == 0 && i < host->n_client_id; i++)
		if (!internal_has_bytes(hold->client_id, hold->n_client_id, host->client_id[i]))
			return false;
	return host->n_mac + host->n_client_id > 0 ||
	       (host->uuid.len > 0 && internal_same_bytes(hold->uuid, host->uuid));
}

static void wait_add_retained(
	const struct model *model, const Pxe__Host *host, ipaddr ip, struct model_wait *wait)
{
	const struct lease_record *record = lease_table_find(&model->ended.table, ip);
	const struct agreement_member *blocker =
		ended_is_retained(record) ? agreement_blocker(&model->agreement, record->tenure_ms)
					  : NULL;

	if (blocker == NULL || internal_machine_of_lease(model, record) == host)
		return;
	wait->absent = blocker->id;
	wait->until_ms = internal_max(wait->until_ms, blocker->until_ms);
}

/* A running lease will be retained when it ends, unless the absent member has returned or was removed. */
static void wait_add_running(const struct model *model, const Pxe__Host *host,
	const struct lease *lease, struct model_wait *wait)
{
	const struct agreement_member *blocker =
		agreement_blocker(&model->agreement, lease->tenure_ms);

	if ((lease->state == PXE__LEASE_STATE__LEASE_BOUND ||
		    lease->state == PXE__LEASE_STATE__LEASE_GRACE) &&
		blocker != NULL && blocker->until_ms == 0 && host->n_mac > 0 &&
		!msg_host_has_mac(host,
			&(ProtobufCBinaryData){lease->mac_len, (uint8_t *)(uintptr_t)lease->mac}))
		wait->absent = blocker->id;
}

static void wait_each_unwanted(const struct model *model, const struct heap *heap,
	void (*visit)(void *ctx, const Pxe__Host *host, ipaddr ip), void *ctx)
{
	for (size_t i = 0; i < heap->count; i++) {
		const ipaddr ip = heap->nodes[i]->ip;
		const Pxe__Host *host = model_host_of_ip(model, ip);

		if (host != NULL && !model_is_on_hold(model, ip))
			visit(ctx, host, ip);
	}
}

struct model_wait model_wait_of(const struct model *model, const Pxe__Host *host, ipaddr ip)
{
	const Pxe__Block *block = model_block_of(model, ip);
	struct model_wait wait = {.until_ms = block != NULL ? block->free_at_ms : 0};
	struct lease lease = {.mac_len = 0};
	const Pxe__Hold *hold;
	size_t cursor = 0;

	if (block != NULL && block->free_at_ms == 0)
		wait.owner = block->owner;
	wait_add_retained(model, host, ip, &wait);
	if (model_lease_of_ip(model, ip, &lease))
		wait_add_running(model, host, &lease, &wait);
	while ((hold = reserve_map_next_hold(&model->reserves, ip, &cursor)) != NULL) {
		if (wait_hold_admits(hold, host, (ProtobufCBinaryData){lease.mac_len, lease.mac}))
			continue;
		wait.for_all = true;
		wait.until_ms = internal_max(wait.until_ms, model->settle_after_ms);
		if (hold->since_ms > model->stamp_ms) /* after a recovery */
			wait.until_ms = internal_max(wait.until_ms, hold->since_ms);
	}
	return wait;
}

void model_each_waiting(const struct model *model,
	void (*visit)(void *ctx, const Pxe__Host *host, ipaddr ip), void *ctx)
{
	const Pxe__Hold *hold;
	const Pxe__Block *block;
	ipaddr previous_ip = 0;
	uint64_t leased;

	for (size_t i = 0; (hold = internal_at(model, RECORD_HOLD, i)) != NULL; i++) {
		const ipaddr ip = msg_ip_get(hold->ip);
		const Pxe__Host *host = model_host_of_ip(model, ip);

		/* The holds of one address are adjacent. */
		if (ip != previous_ip &&
			(host != NULL || pool_map_span_of(&model->pools, ip) != NULL))
			visit(ctx, host, ip);
		previous_ip = ip;
	}
	wait_each_unwanted(model, &model->ended.unwanted_blocked, visit, ctx);
	for (size_t i = 0; (block = internal_at(model, RECORD_BLOCK, i)) != NULL; i++) {
		uint64_t unusable = block->mask & ~model_block_usable(model, block, &leased);

		for (; unusable != 0; unusable &= unusable - 1) {
			const ipaddr ip =
				msg_ip_get(block->first_ip) + (uint32_t)__builtin_ctzll(unusable);
			const Pxe__Host *host = model_host_of_ip(model, ip);

			if (host != NULL && !model_is_on_hold(model, ip))
				visit(ctx, host, ip);
		}
	}
}

/* An isolated member leases reserved and derived addresses again and again. */
static bool wait_is_from_pool(const struct model *model, ipaddr ip)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);

	return subnet != NULL && !model_subnet_derives(model, subnet) &&
	       model_host_of_ip(model, ip) == NULL;
}

struct model_promises model_pool_promises(const struct model *model, uint64_t member)
{
	const struct agreement_member *listed = agreement_find(&model->agreement, member);
	const bool retains = listed != NULL && listed->until_ms == 0;
	struct model_promises promises = {0, 0};

	for (size_t i = 0; i < model->leases.count; i++) {
		const struct lease_record *record = lease_table_at(&model->leases, i);
		const bool is_first =
			promises.first_ms == 0 || record->promised_ms < promises.first_ms;

		if ((!is_first && record->promised_ms <= promises.last_ms) ||
			record->state != PXE__LEASE_STATE__LEASE_BOUND ||
			record->released_ms != 0 || record->expires_ms <= model->stamp_ms ||
			(retains && agreement_member_shares(listed, record->tenure_ms)) ||
			record->promised_ms == UINT64_MAX || !wait_is_from_pool(model, record->ip))
			continue;
		promises.first_ms = is_first ? record->promised_ms : promises.first_ms;
		promises.last_ms = internal_max(promises.last_ms, record->promised_ms);
	}
	return promises;
}
