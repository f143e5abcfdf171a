/* node/lease/dhcp4/dhcp4_request.h: reads a DHCPv4 or BOOTP message into the engine's request, and keeps
 * what only the reply needs.
 *
 * Pure; no heap. Borrows the packet.
 */
#ifndef NODE_LEASE_DHCP4_DHCP4_REQUEST_H
#define NODE_LEASE_DHCP4_DHCP4_REQUEST_H

#include "node/lease/dhcp/protocol/dhcp_count.h"
#include "node/lease/dhcp/protocol/dhcp_request.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/dhcp/dhcp4_sub.h"

#define DHCP4_HTYPE_ETHERNET   1
#define DHCP4_SUBNET_SELECTION 118 /* RFC 3011 */
#define DHCP4_VIVSO            125 /* RFC 3925 */

struct dhcp4_request {
	struct dhcp_request common;
	struct dhcp4_message message;
	uint8_t padded[DHCP4_HEADER_BYTES]; /* of a BOOTP client without vendor information */
	uint32_t ciaddr;                    /* 0 where clients set it wrongly (FIELD 8) */
	uint32_t server_id;                 /* option 54; 0: none */
	uint32_t server_id_override;        /* RFC 5107, from a relay; 0: none */
	/* RFC 3011: the client asks for another subnet of its link than that of link_ip; a relay's
	 * word is in link_ip already; 0: no. */
	uint32_t selected_ip;
	bool is_selected; /* RFC 3011: a relayed request whose option 118 gave link_ip */
	uint32_t source_ip;
	uint16_t source_port; /* 0: not known */
	uint16_t port;        /* ours that it came to */
	uint32_t destination_ip;
	struct dhcp4_relay_info relay; /* option 82, borrowed */
	uint16_t relay_port;           /* that answers by the relay go to (RFC 8357) */
};

/* Decode and read one packet. DHCP_COUNT_NONE, or what to count it as; then nothing of
 * *ret_request has a meaning but message.type (DHCP4_BOOTP if the packet could not be decoded). */
__attribute__((warn_unused_result)) enum dhcp_count dhcp4_request_parse(
	const struct dhcp_input *input, struct dhcp4_request *ret_request);

/* Go by the client identifier, if there is one that fits into an identity: several clients may
 * share the hardware address (Subnet.identify). */
void dhcp4_request_by_client_id(struct dhcp4_request *request);

/* Is an option that we read not as its standard says: of another length, or with parts that point
 * past its end (82, 43, 125)? Such options are ignored; the request is not. */
bool dhcp4_request_is_odd(const struct dhcp4_request *request);

enum dhcp_count dhcp4_count_of_reason(enum dhcp4_reason reason);
/* Received or sent, as the type says. */
enum dhcp_count dhcp4_count_of_type(enum dhcp4_type type);

#endif
