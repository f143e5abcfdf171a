/* node/lease/dhcp/tables/dhcp_copies.h: remembers which DHCPv6 messages have arrived with the client's MAC address
 * (originals), and how often others have arrived only without it (copies).
 *
 * Pure; no heap. A relay on the nodes' own link forwards each message that the nodes also receive
 * directly. Unless the relay adds option 79, its copy would look like another client's message.
 *
 * A slot holds one exchange: a message and its retransmissions. An exchange that loses its slot to
 * another one is counted from zero again.
 */
#ifndef NODE_LEASE_DHCP_DHCP_COPIES_H
#define NODE_LEASE_DHCP_DHCP_COPIES_H

#include "node/lease/dhcp/protocol/dhcp_request.h"

#define DHCP_COPIES_SLOTS  8192
#define DHCP_COPIES_GAP_MS 200 /* copies that are closer together are one transmission */

struct dhcp_exchange {
	uint64_t key;
	uint64_t first_ms, counted_ms; /* CLOCK_BOOTTIME */
	uint32_t xid;
	uint8_t transmissions; /* that arrived as copies */
	bool has_original;
};

/* All zero is an empty table. */
struct dhcp_copies {
	struct dhcp_exchange slot[DHCP_COPIES_SLOTS];
};

/* `sender_ip` is the source address of the client's own packet. */
void dhcp_copies_note_original(struct dhcp_copies *copies, const struct dhcp_request *request,
	ipaddr sender_ip, uint64_t boot_ms);
/* Returns how many transmissions have arrived as copies, this one included; 0 if an original has
 * arrived. */
unsigned dhcp_copies_note_copy(struct dhcp_copies *copies, const struct dhcp_request *request,
	ipaddr sender_ip, uint64_t boot_ms);

#endif
