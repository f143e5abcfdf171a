/* node/link/observed/observed.h: which machine has an address that another DHCP server assigned.
 *
 * In proxy mode the cluster has no leases, but boot loaders request files such as autoexec.ipxe and
 * grub.cfg without naming the machine. The table has three sources:
 *
 *   observed_note()      DHCP requests that this node received
 *   observed_on_event()  those that only another node received, such as a unicast to port 4011
 *   observed_refresh()   the replicated machine records, for addresses that were assigned while this
 *                        node was not running; the other two sources take precedence
 *
 * Bounded: the oldest entries are replaced. Any thread; a NULL table is empty.
 */
#ifndef NODE_LINK_OBSERVED_OBSERVED_H
#define NODE_LINK_OBSERVED_OBSERVED_H

#include "proto/msg/event.pb-c.h"
#include "store/model/model.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define OBSERVED_ENTRIES 262144
/* Leases of the other server end unseen, so an older entry yields to another host's reservation. */
#define OBSERVED_FRESH_MS 600000

struct observed;

enum observed_claim {
	OBSERVED_USES,
	OBSERVED_REMEMBERS, /* the server may have given it to another client since */
	OBSERVED_RELEASES,
	OBSERVED_DECLINES, /* because another machine uses it */
};

struct observed_address {
	ipaddr ip; /* host order; 0: none */
	uint8_t mac[16];
	uint8_t mac_bytes;
	enum observed_claim claim;
};

struct observed *observed_new(void);
void observed_free(struct observed *observed);

void observed_note(
	struct observed *observed, const struct observed_address *address, uint64_t now_ms);
void observed_on_event(
	struct observed *observed, const struct model *model, const Pxe__Event *event);
/* Reads the next machine records. True: the pass over them is not finished. */
bool observed_refresh(struct observed *observed, const struct model *model);

/* The MAC address that an IPv6 address contains, as a modified EUI-64 (SLAAC, link-local) or as a
 * derived address. Other addresses may look the same by chance, so use it only for a known machine,
 * after leases and reservations. Pure. */
bool observed_mac_in_ip(ipaddr ip, uint8_t ret_mac[6]);
/* The length of the hardware address; 0 if it is unknown or the subnet is not in proxy mode. */
size_t observed_mac_of_ip(struct observed *observed, const struct model *model, ipaddr ip,
	uint64_t now_ms, uint8_t ret_mac[16]);

#endif
