/* store/model/lease/apply_ended.c: what becomes of a lease after it has expired [R11]. Pure.
 * store/model/state/ended.h has the phases, and agreement.h the servers that must confirm an end. */
#include "proto/base/mem.h"
#include "proto/rule/machine/derived_ip.h"
#include "store/model/lookup/lookup_agreement.h"
#include "store/model/lookup/lookup_ended.h"
#include "store/model/state_level.h"
#include "store/model/update/mutate.h"
#include "store/model/update/pool_fill.h"

#include <stdlib.h>

#define ENDED_COMMAND_MAX 4096 /* ends that one command proposes, and that it concludes */

/* ---- expiry */

struct lease_record *apply_ended_next(const struct model *model, uint64_t now_ms)
{
	struct lease_record *first = lease_table_first(&model->leases);
	return first != NULL && first->free_at_ms <= now_ms ? first : NULL;
}

struct lease_record *apply_ended_excess(const struct model *model)
{
	struct lease_record *first = lease_table_first(&model->ended.table);
	return model->ended.table.count > MODEL_LEASES_MAX && !ended_is_retained(first) ? first
											: NULL;
}

/* The machine may have been declared since its last renewal, or that renewal is from level 8. */
static bool ended_becomes_resident(const struct model *model, const struct lease_record *record)
{
	return state_level_is(model, STATE_LEVEL_RESIDENTS) && !record->is_resident &&
	       (internal_machine_of_lease(model, record) != NULL ||
		       (record->since_ms != 0 &&
			       record->started_ms >= record->since_ms + ENDED_RESIDENT_MS));
}

static void ended_write(
	struct apply *a, struct lease_record *record, bool is_retained, uint64_t ending_ms)
{
	uint8_t ip_bytes[IP_BYTES_MAX];
	Pxe__Lease lease = lease_record_view(record, ip_bytes);
	lease.state = PXE__LEASE_STATE__LEASE_FREE;
	lease.hostname = (char *)(uintptr_t)protobuf_c_empty_string;
	lease.promised_ms = is_retained ? internal_max(lease.promised_ms, 1) : 0;
	lease.tenure_ms = is_retained ? lease.tenure_ms : 0;
	lease.released_ms = ending_ms;
	lease.returning = false;
	lease.resident |= is_retained && ended_becomes_resident(a->model, record);
	mutate_put_lease(a, &lease);
}

/* Only an address from a pool needs to be remembered. */
static void ended_free(struct apply *a, struct lease_record *record)
{
	if (record->client_bytes > 0 && model_pool_of(a->model, record->ip) != NULL)
		ended_write(a, record, false, 0);
	else
		mutate_remove_lease(a, record);
}

/* An offer that nobody has taken leaves the memory of the previous client. */
static void ended_restore(struct apply *a, struct lease_record *record)
{
	uint8_t ip_bytes[IP_BYTES_MAX];
	const Pxe__Lease offer = lease_record_view(record, ip_bytes);
	Pxe__Lease lease = PXE__LEASE__INIT;
	lease.ip = offer.ip;
	lease.subnet = offer.subnet;
	lease.state = PXE__LEASE_STATE__LEASE_FREE;
	lease.client = offer.previous_client;
	lease.since_ms = lease.started_ms = lease.expires_ms = offer.previous_ms;
	mutate_put_lease(a, &lease);
}

/* No other client can get a derived address, so it is not retained. */
void apply_ended_retire(struct apply *a, struct lease_record *record)
{
	if (!internal_lease_binds(record) && record->previous_bytes > 0)
		ended_restore(a, record);
	else if (!internal_lease_binds(record))
		mutate_remove_lease(a, record);
	else if (internal_lease_is_shared(a->model, record) &&
		 (model_pool_of(a->model, record->ip) != NULL ||
			 !derived_ip_is_of(
				 record->ip, lease_record_client(record), record->client_bytes)))
		ended_write(a, record, true, 0);
	else
		ended_free(a, record);
}

/* ---- agreement */

/* An end that an absent server has not confirmed is cancelled, so that the other servers can again
 * extend that lease alone. */
static void ended_conclude(struct apply *a, uint64_t confirmed_ms)
{
	for (unsigned i = 0; i < ENDED_COMMAND_MAX; i++) {
		struct lease_record *record = lease_table_first_released(&a->model->ended.table);
		if (record == NULL || record->released_ms >= confirmed_ms)
			return;
		if (agreement_blocker(&a->model->agreement, record->tenure_ms) != NULL)
			ended_write(a, record, true, 0);
		else
			ended_free(a, record);
	}
}

static void ended_propose(struct apply *a)
{
	ipaddr *ips = mem_alloc(ENDED_COMMAND_MAX * sizeof *ips);
	const size_t count = model_due_ends(a->model, ips, ENDED_COMMAND_MAX);
	for (size_t i = 0; i < count; i++) {
		struct lease_record *record = lease_table_find(&a->model->ended.table, ips[i]);
		ended_write(
			a, record, true, ended_becomes_resident(a->model, record) ? 0 : a->now_ms);
	}
	free(ips);
}

Pxe__Verdict apply_agree(struct apply *a, const Pxe__Agree *agree)
{
	if (agree->n_pair != 0 || agree->agreed_ms > a->now_ms || a->now_ms == 0)
		return internal_refuse(
			a, INVALID, "the agreement has a pair, or a stamp in the future");
	a->model->agreement = model_agreement_after(a->model, agree, a->now_ms);
	pool_fill_on_agreement(a->model);
	ended_conclude(a, agree->agreed_ms);
	if (agree->proposes)
		ended_propose(a);
	mutate_put_clock(a);
	return OK;
}
