/* store/model/lookup/lookup_ip6.h: where the cluster serves IPv6, and which address a client gets there.
 * Pure; results are borrowed from the model.
 *
 * DHCPv6 has no NAK, so its Bind sets `choose`: Bind.ip is a hint, and the result holds the address
 * that an Offer would choose. A lease that the client has besides is left to expire. Without
 * Bind.create (RENEW, REBIND) the hint is renewed if it can be, and the verdict is RESERVE if the
 * client may have it from an isolated node: send no reply then [P4]. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_IP6_H
#define STORE_MODEL_LOOKUP_LOOKUP_IP6_H

#include "store/model/model.h"

/* Is an IPv6 subnet configured? Until one is, a node sends nothing to clients over IPv6. */
bool model_has_ip6(const struct model *model);
/* How many of model_lease_count() are IPv6. */
size_t model_lease_count6(const struct model *model);
/* Does the member serve files over IPv6? An IPv6-only one does without a subnet, too. */
bool model_serves_ip6(const struct model *model, const Pxe__Member *member);
/* The IPv6 subnet of the member's own segment: that of its IPv6 address, else that of the first
 * IPv6 service address, else the first one in the shared network of its IPv4 subnet. On an additional
 * interface it is the first one that names it. NULL: none. */
const Pxe__Subnet *model_own_subnet6(
	const struct model *model, const Pxe__Member *member, const char *interface);

/* The identity (Lease.client) of a DHCPv6 client that is not identified by a MAC address: `type`, then
 * its client identifier (ff, IAID, DUID), or the hash of one that does not fit. `type` is
 * MODEL_BY_CLIENT_ID if the subnet identifies clients so, else 0. Returns its size. */
size_t model_client_of_duid(
	uint8_t type, ProtobufCBinaryData client_id, uint8_t ret_client[MODEL_CLIENT_MAX]);
/* The lease of the address, if it was last granted to this client identifier. */
bool model_lease_of_client_id(const struct model *model, ipaddr ip, ProtobufCBinaryData client_id,
	struct lease *ret_lease);

/* Do the subnet's clients get derived addresses (proto/rule/machine/derived_ip.h)? They do in an IPv6 /64
 * without a pool. */
bool model_subnet_derives(const struct model *model, const Pxe__Subnet *subnet);
/* Is `ip` a derived address of the client in this subnet, and neither reserved nor the cluster's own?
 * Leases and quarantine are not looked at. */
bool model_is_derived_for(const struct model *model, const Pxe__Subnet *subnet,
	const Pxe__ClientInfo *who, ipaddr ip);
/* The address that an Offer would choose, if it need not be held for the client: its reservation, its
 * running lease or a derived address. 0: propose an Offer, which takes a pool address or says why
 * there is none. In apply_choose.c. */
ipaddr model_address_without_offer(
	const struct model *model, struct model_client client, uint64_t now_ms);

#endif
