/* store/model/lookup/lookup_resolve.h: the host, subnet, groups, variables and lock of a machine. Pure.
 *
 * DHCP stores what a machine sends (lookup_binding.h). Scripts, templates, checks, plans, permits and
 * inventories all resolve the machine from that record with model_resolve(), and so agree. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_RESOLVE_H
#define STORE_MODEL_LOOKUP_LOOKUP_RESOLVE_H

#include "store/model/state/levels.h"

/* Every member is optional. */
struct resolve_query {
	const Pxe__Host *host;     /* NULL: the one that the identifiers select */
	ProtobufCBinaryData mac;   /* empty: the host's card that booted last */
	const Pxe__Subnet *subnet; /* NULL: that of `ip`, or else the one in which the card boots */
	ipaddr ip;
	/* What a request says, in place of `mac`. Nothing is assumed or looked up then: the caller passes
	 * the record, because the model of the file servers has none. */
	const Pxe__ClientInfo *sent;
	const Pxe__Machine *machine;
	bool is6; /* the request came by IPv6 */
};

/* It borrows from the model and the query. */
struct resolved {
	const Pxe__Machine *machine; /* NULL: the card was never seen */
	const Pxe__Subnet *subnet;   /* NULL: not known */
	Pxe__ClientInfo who;
};

/* ret_levels may be NULL if only the facts are needed. */
struct resolved model_resolve(const struct model *model, const struct resolve_query *query,
	struct model_levels *ret_levels);
/* The same as the file servers resolve a request of this card from this address. If either is empty,
 * the likely one is assumed. */
struct resolved model_resolve_request(const struct model *model, const Pxe__Host *host,
	ProtobufCBinaryData mac, ProtobufCBinaryData ip, struct model_levels *ret_levels);

/* Does the card, or another one of its host, have a running lease of the address? `host` may be NULL. */
bool model_is_leased_to(const struct model *model, ProtobufCBinaryData ip, const Pxe__Host *host,
	const Pxe__Machine *machine, uint64_t now_ms);

#endif
