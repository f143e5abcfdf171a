/* node/dhcp6/dhcp6_request.h: reads a DHCPv6 message into the engine's request.
 *
 * Pure; no heap. Borrows the packet.
 *
 * A client is its MAC address, as in DHCPv4 [P6]: DUID and IAID change between firmware, boot
 * loader and operating system (FIELD6 1, 2). The address comes from the first of these that exists:
 *
 *   1. option 79 of the relay next to the client (RFC 6939)
 *   2. the source of the frame, unless a router relayed the message
 *   3. the EUI-64 in the client's link-local address
 *
 * Without any, and in a subnet with `identify: client-id`, DUID and IAID are the identity. The MAC
 * address in a DUID never is, because all ports of a machine share it [P1] (FIELD6 16).
 */
#ifndef NODE_DHCP6_DHCP6_REQUEST_H
#define NODE_DHCP6_DHCP6_REQUEST_H

#include "node/dhcp/dhcp_count.h"
#include "node/dhcp/dhcp_request.h"
#include "proto/wire/dhcp6.h"

#define DHCP6_CLIENT_ID_MAX (5 + DHCP6_DUID_MAX)

struct dhcp6_request {
	struct dhcp_request common;
	struct dhcp6_message message;
	/* The one IA_NA that gets an address: the first that lists one, else the first. */
	bool has_ia;
	struct dhcp6_ia ia;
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
