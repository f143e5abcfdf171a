/* store/model/lookup/lookup_ended.h: ended leases (store/model/state/ended.h), and which of them the
 * pools need back. Pure. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_ENDED_H
#define STORE_MODEL_LOOKUP_LOOKUP_ENDED_H

#include "store/model/model.h"

struct lease_record;

/* The state of these is FREE, and promised_ms is 0 unless the address is retained for the client. They
 * return false if there is no such ended lease. */
bool model_ended_lease_of_ip(const struct model *model, ipaddr ip, struct lease *ret_lease);
bool model_ended_lease_of_client(const struct model *model, const char *subnet,
	const uint8_t *client, size_t client_bytes, struct lease *ret_lease);
/* The same for a retained address that a pool could still lease. */
bool model_retained_lease_of_ip(const struct model *model, ipaddr ip, struct lease *ret_lease);

/* The free addresses of a subnet outside the fallback pools. */
struct model_free {
	uint64_t unused, remembered;
};

struct model_free model_free_of(const struct model *model, const Pxe__Subnet *subnet);

/* A position in the order of remembered addresses. All zero is the beginning. */
struct model_age {
	uint64_t expires_ms;
	ipaddr ip;
};

/* Stores up to `max` remembered addresses of the subnet that follow *after, those that have been free
 * the longest first, and advances *after. Returns their number. It also visits all earlier ones. */
size_t model_oldest_remembered(const struct model *model, const Pxe__Subnet *subnet,
	struct model_age *after, ipaddr *ret_ips, size_t max);

/* A forecast for the failure of one server: how many new machines a pool could take, and would have to. */
struct model_outage {
	uint64_t room, need;
};

struct model_outage model_outage_of(const struct model *model, const Pxe__Pool *pool);

/* Returns true if a new machine would get another's previous address, although fallback pools have unused
 * ones. Their owners then return those. */
bool model_withholds_unused(const struct model *model, const Pxe__Subnet *subnet);
uint64_t model_block_unused(const struct model *model, const Pxe__Block *block);
/* Returns true if a visitor's lease of the address is to be AGREEMENT_BY_CLOCK, so that it is never blocked.
 * `old` is the record that it replaces, or NULL. */
bool model_visit_ends_by_clock(
	const struct model *model, ipaddr ip, const struct lease_record *old);
/* Stores up to `max` retained addresses whose end is to be proposed now. Returns their number. */
size_t model_due_ends(const struct model *model, ipaddr *ret_ips, size_t max);
/* When the oldest unconfirmed end was proposed; UINT64_MAX: there is none. */
uint64_t model_first_ending_ms(const struct model *model);
/* Returns true if the running servers are about to free an address of the subnet's pools. */
bool model_frees_soon(const struct model *model, const Pxe__Subnet *subnet);
/* The same for a reserved address that is retained for a client other than `who`. */
bool model_frees_reserved_soon(const struct model *model, ipaddr ip, struct model_client client);

#endif
