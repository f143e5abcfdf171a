/* node/outbound/dns/dns_order.h: the addresses of one name, so that the first of them by rank, then address, is
 * known at once, however many they are. Pure.
 *
 * A pairing heap: each address has all that come after it below itself. What is put in or taken out
 * costs some comparisons, which are counted, and more only where much was put in before.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_ORDER_H
#define NODE_OUTBOUND_DNS_DNS_ORDER_H

#include <stddef.h>
#include <stdint.h>

struct dns_address;

/* Of struct dns_address. */
struct dns_place {
	struct dns_address *below;  /* the first of them */
	struct dns_address *beside; /* the next below the same one */
	struct dns_address *before; /* that it is beside, or below */
};

struct dns_order {
	struct dns_address *first; /* NULL: none */
	uint64_t compared;
};

void dns_order_add(struct dns_order *order, struct dns_address *address);
/* It is there, and its rank is still the one that it was put in with. */
void dns_order_remove(struct dns_order *order, struct dns_address *address);

#endif
