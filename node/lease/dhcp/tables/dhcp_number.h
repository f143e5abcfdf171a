/* node/lease/dhcp/tables/dhcp_number.h: numbers the boots of machines [P10]. Pure.
 *
 * The number is part of the script's URL, and tells the cluster whether a request for the script is
 * a repetition or another start of the machine. It cannot come from the client: under UEFI, older
 * builds of iPXE send the same transaction id at every start.
 *
 * Each DISCOVER or SOLICIT gets a new number, and the REQUESTs that follow keep it. A new number
 * where the old one would do is harmless, because a client fetches only one of the URLs that it is
 * given. So the table may forget, and nodes need not agree.
 */
#ifndef NODE_LEASE_DHCP_DHCP_NUMBER_H
#define NODE_LEASE_DHCP_DHCP_NUMBER_H

#include "node/lease/dhcp/protocol/dhcp_request.h"

#define DHCP_NUMBER_BYTES   13 /* 48 bits in hexadecimal, and a NUL */
#define DHCP_NUMBER_SLOTS   1024
#define DHCP_NUMBER_KEEP_MS 20000

/* Zero-initialise. */
struct dhcp_numbers {
	uint64_t made;
	struct dhcp_number {
		uint64_t exchange; /* a hash of what stays the same while it lasts */
		uint64_t until_ms; /* by dhcp_view.boot_ms */
		char text[DHCP_NUMBER_BYTES];
	} slot[DHCP_NUMBER_SLOTS];
};

/* The number for a reply to this request, valid until the next call; "" if the client is not
 * booting. `host` may be NULL. */
const char *dhcp_number_of(struct dhcp_numbers *numbers, const struct dhcp_view *view,
	const struct dhcp_request *request, const Pxe__Host *host);

#endif
