/* node/lease/dhcp6/dhcp6_request.h: reads a DHCPv6 message into the engine's request.
 *
 * Pure; no heap. Borrows the packet.
 */
#ifndef NODE_LEASE_DHCP6_DHCP6_REQUEST_H
#define NODE_LEASE_DHCP6_DHCP6_REQUEST_H

#include "node/lease/dhcp/protocol/dhcp_count.h"
#include "node/lease/dhcp/protocol/dhcp_request.h"
#include "proto/wire/dhcp/dhcp6.h"

#define DHCP6_CLIENT_ID_MAX  (5 + DHCP6_DUID_MAX)
#define DHCP6_CLIENT_BY_DUID 0 /* the first byte of an identity without a MAC address */

/* What a client is identified by; see dhcp6_request.c. */
enum dhcp6_evidence {
	DHCP6_BY_FRAME, /* or by option 79 */
	DHCP6_BY_EUI64,
	DHCP6_BY_LEASE,
	DHCP6_BY_DUID,
	DHCP6_BY_SETTING, /* by DUID and IAID, because the subnet says so */
	DHCP6_BY_NOTHING, /* a renewal from the leased address, whose lease does not match it */
};

struct dhcp6_request {
	struct dhcp_request common;
	struct dhcp6_message message;
	/* The one IA_NA that gets an address: the first that lists one, else the first. */
	bool has_ia;
	struct dhcp6_ia ia;
	ipaddr sender_ip; /* the source address of the client's own packet */
	enum dhcp6_evidence evidence;
	bool is_uefi;                           /* UEFI firmware that boots by PXE or HTTP */
	uint8_t client_id[DHCP6_CLIENT_ID_MAX]; /* 255, IAID, DUID, as in RFC 4361 */
};

/* DHCP_COUNT_NONE, or why the packet is dropped; then only common.type has a meaning (0 if the
 * packet could not be decoded). common.link_ip is IP6_ANY if the link is not known. */
__attribute__((warn_unused_result)) enum dhcp_count dhcp6_request_parse(
	const struct dhcp_view *view, const struct dhcp_input *input,
	struct dhcp6_request *ret_request);

/* The counter of received messages of this type; DHCP_COUNT_NONE: servers do not accept it. */
enum dhcp_count dhcp6_request_count(uint8_t type);

#endif
