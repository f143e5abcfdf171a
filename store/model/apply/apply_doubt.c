/* store/model/apply/apply_doubt.c: what the log of a survivor says, and nobody knows to be committed.
 * Pure.
 *
 * The newest entries of a log may have been in that log alone. Those who are lost may then have
 * decided otherwise: given the free addresses that the survivor gave to a node, leased what it
 * reserved or bound for one client to another. So what only such entries say is nobody's until no
 * promise that is not known can run any more:
 *
 *   | new there     | becomes
 *   | a block       | one whose owner is gone: free from then on
 *   | a reservation | held, as one that is made in that time (put_host.c)
 *   | a lease       | an old offer, which binds nobody (lease_is_passed_on()): its client is
 *   |               | offered another address, and keeps this one if it has it and renews it
 *
 * A lease that runs by what is certainly committed, and was renewed since, is its client's whatever
 * else was decided [R4].
 */
#include "store/model/state/lease_order.h"
#include "store/model/update/mutate.h"
#include "store/model/update/put.h"

#include <stdlib.h>
#include <string.h>

static void doubt_blocks(struct apply *a, const struct model *known)
{
	const Pxe__Block *block;
	for (size_t i = 0; (block = internal_at(a->model, RECORD_BLOCK, i)) != NULL; i++) {
		if (model_block(known, block->serial) != NULL)
			continue;
		Pxe__Block *copy = msg_copy(&block->base);
		copy->free_at_ms = internal_max(copy->free_at_ms, a->model->unknown_until_ms);
		mutate_put(a, RECORD_BLOCK, &copy->base);
	}
}

static void doubt_reservations(struct apply *a, const struct model *known)
{
	const Pxe__Host *host;
	for (size_t i = 0; (host = internal_at(a->model, RECORD_HOST, i)) != NULL; i++)
		put_host_doubt(a, model_host(known, host->name), host);
}

static bool doubt_is_same_client(const struct lease_record *a, const struct lease_record *b)
{
	return a->client_bytes == b->client_bytes &&
	       memcmp(lease_record_client(a), lease_record_client(b), a->client_bytes) == 0;
}

/* old: what is certain of the address; NULL: nothing. */
static bool doubt_is_certain(
	const struct apply *a, const struct lease_record *old, const struct lease_record *record)
{
	if (old == NULL || !doubt_is_same_client(old, record))
		return false;
	if (old->state == record->state && old->started_ms == record->started_ms &&
		old->expires_ms == record->expires_ms && old->released_ms == record->released_ms)
		return true;
	return old->since_ms != 0 && a->now_ms < old->free_at_ms && record->state == BOUND &&
	       record->released_ms == 0;
}

/* Whoever had it last may have it still: it is kept from all others. */
static void doubt_lease(struct apply *a, struct lease_record *old, struct lease_record *record)
{
	uint8_t ip_bytes[IP_BYTES_MAX], old_ip_bytes[IP_BYTES_MAX];
	Pxe__Lease lease = lease_record_view(record, ip_bytes);
	if (lease.client.len == 0 && old != NULL) {
		Pxe__Lease before = lease_record_view(old, old_ip_bytes);
		lease.client = before.client;
		lease.mac = before.mac;
	}
	lease.state = OFFERED;
	lease.since_ms = lease.released_ms = 0;
	lease.returning = false;
	lease.promised_ms = internal_max(lease.promised_ms, a->model->unknown_until_ms);
	lease.expires_ms = lease.promised_ms;
	mutate_put_lease(a, &lease);
}

static void doubt_leases(struct apply *a, const struct model *known)
{
	struct lease_record **sorted = lease_table_sorted(&a->model->leases);
	size_t count = a->model->leases.count;
	for (size_t i = 0; i < count; i++) {
		struct lease_record *old = lease_table_find(&known->leases, sorted[i]->ip);
		if (!doubt_is_certain(a, old, sorted[i]))
			doubt_lease(a, old, sorted[i]);
	}
	free(sorted);
}

void model_doubt(struct model *model, const struct model *known, const struct model_sink *sink)
{
	struct apply a = {.model = model, .sink = sink, .now_ms = model->stamp_ms};
	if (model->unknown_until_ms <= model->stamp_ms)
		return;
	doubt_blocks(&a, known);
	doubt_reservations(&a, known);
	doubt_leases(&a, known);
}
