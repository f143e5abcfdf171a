/* tests/storm/storm_dhcp.h: the DHCP messages of a machine that boots: those of UEFI's PXE ROM, of
 * iPXE, and of the booted system; and what the answers say.
 *
 * Pure. Addresses in host order.
 */
#ifndef TESTS_STORM_STORM_DHCP_H
#define TESTS_STORM_STORM_DHCP_H

#include "proto/wire/dhcp/dhcp4.h"

#define STORM_DHCP_BYTES 1024
#define STORM_DHCP_TRIES 4 /* DISCOVERs, and REQUESTs: after 1, 2, 4 and 8 s it gives up */

enum storm_dhcp_who { STORM_DHCP_ROM, STORM_DHCP_IPXE, STORM_DHCP_SYSTEM };

struct storm_dhcp_client {
	uint8_t mac[6];
	enum storm_dhcp_who who;
	uint32_t xid;
	uint16_t secs;
	uint32_t lease_s; /* to request; 0: any */
	/* REQUEST, from the OFFER */
	uint32_t ip;
	uint32_t server;
};

/* What an OFFER or an ACK says. */
struct storm_dhcp_answer {
	enum dhcp4_type type; /* DHCP4_OFFER, DHCP4_ACK, DHCP4_NAK */
	uint32_t ip;
	uint32_t server;  /* option 54 */
	uint32_t next;    /* siaddr: the TFTP server */
	uint32_t lease_s; /* option 51 */
	char file[512];   /* option 67, else the BOOTP field; "" none */
};

/* DISCOVER or REQUEST; returns its size in bytes. */
size_t storm_dhcp_encode(const struct storm_dhcp_client *client, enum dhcp4_type type,
	uint8_t ret_message[STORM_DHCP_BYTES]);

/* false: no answer to this client and xid. */
bool storm_dhcp_read(const struct storm_dhcp_client *client, const struct dhcp4_message *message,
	struct storm_dhcp_answer *ret_answer);

#endif
