/* store/model/state/lease_table.h: all leases, compact, found by address, by (subnet, client), by
 * hardware address, and by when they become free.
 *
 * Pure, but for the heap memory it owns. A lease is replaced as a whole: take a view (a Pxe__Lease
 * that borrows from the record), change it, and set it.
 */
#ifndef STORE_MODEL_STATE_LEASE_TABLE_H
#define STORE_MODEL_STATE_LEASE_TABLE_H

#include "proto/base/hash_table.h"
#include "proto/base/heap.h"
#include "proto/base/ip.h"
#include "proto/msg/records.pb-c.h"
#include "store/model/state/tally.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* One lease as kept. `bytes` holds client, mac, client_id, uuid, hostname and NUL, subnet and NUL,
 * and previous_client, one after the other. */
struct lease_record {
	uint64_t expires_ms, promised_ms, started_ms, since_ms;
	/* Not 0: given up then, but promised_ms stands until that is settled. */
	uint64_t released_ms;
	uint64_t tenure_ms, previous_ms;
	uint64_t free_at_ms;      /* from then on another client may get the address [R4] [R9] */
	ipaddr ip;                /* host order */
	struct heap_node freeing; /* in the table's `freeing`, by free_at_ms */
	/* In `released` while released_ms is not 0. Otherwise, an ended lease may be in a queue. */
	struct heap_node released;
	uint32_t node;
	uint8_t state; /* Pxe__LeaseState */
	uint8_t client_bytes, mac_bytes, client_id_bytes, uuid_bytes, hostname_bytes, subnet_bytes;
	uint8_t previous_bytes;
	bool is_returning, is_resident;
	uint8_t queue;   /* enum ended_queue */
	uint8_t holders; /* the table, while it has it, and each lease_order */
	uint8_t bytes[];
};

/* All zero is an empty table. */
struct lease_table {
	struct hash_table by_ip, by_client, by_mac;
	struct tally subnets; /* by name; no lease of one lies outside `lowest` to `highest` */
	struct heap freeing;  /* all, by when they become free */
	struct heap released; /* those that were given up early, by when */
	size_t count;
	size_t count6; /* of these, IPv6 */
};

void lease_table_fini(struct lease_table *leases);
/* Begin that with `max` records; the table is good for nothing else then. True: none is left. */
bool lease_table_fini_some(struct lease_table *leases, size_t max);
struct lease_record *lease_table_find(const struct lease_table *leases, ipaddr ip);
/* Set the lease of an address. lease->ip is valid; client, mac, client_id, uuid, hostname and
 * subnet at most 255 bytes each (asserted). The lease may borrow from the record that it replaces.
 */
struct lease_record *lease_table_set(struct lease_table *leases, const Pxe__Lease *lease);
void lease_table_remove(struct lease_table *leases, struct lease_record *record);
/* The next lease of a client in a subnet, in no defined order; NULL at the end. *cursor is 0 at
 * first. */
struct lease_record *lease_table_next_of_client(const struct lease_table *leases,
	const char *subnet, const uint8_t *client, size_t client_bytes, size_t *cursor);
/* The same for a hardware address. An empty one has no leases. */
struct lease_record *lease_table_next_of_mac(
	const struct lease_table *leases, ProtobufCBinaryData mac, size_t *cursor);
/* Each record once, in no defined order: `at` counts up to leases->count. Holds until the next
 * change of the table. */
struct lease_record *lease_table_at(const struct lease_table *leases, size_t at);
/* The record that becomes free first; NULL: none. */
struct lease_record *lease_table_first(const struct lease_table *leases);
/* The next record that becomes free no later than until_ms, in no defined order; NULL at the end.
 * *cursor is 0 at first. */
struct lease_record *lease_table_next_free(
	const struct lease_table *leases, uint64_t until_ms, size_t *cursor);
/* The record that was given up first, of those that wait to be settled; NULL: none. */
struct lease_record *lease_table_first_released(const struct lease_table *leases);

/* The last holder's frees the record. */
void lease_record_let_go(struct lease_record *record);

/* The lease as a message that borrows from the record; ip_bytes is the caller's. */
Pxe__Lease lease_record_view(struct lease_record *record, uint8_t ip_bytes[IP_BYTES_MAX]);
const uint8_t *lease_record_client(const struct lease_record *record);
const uint8_t *lease_record_mac(const struct lease_record *record);
const uint8_t *lease_record_client_id(const struct lease_record *record);
const uint8_t *lease_record_uuid(const struct lease_record *record);
const char *lease_record_hostname(const struct lease_record *record);
const char *lease_record_subnet(const struct lease_record *record);

#endif
