/* proto/rule/machine/derived_ip.h: the address of a client in an IPv6 /64 that has no pool. Pure.
 *
 * The interface identifier is derived from the client's identity (Lease.client), so two clients
 * never get the same address, whichever node answers and whatever it knows [P1].
 *
 *   Ethernet:   `number` (16 bits), then the MAC address: 2001:db8:20::5254:aa:2
 *   any other:  the digit 1, then 60 bits of the SHA-256 of the identity and `number`
 *
 * `number` starts at 0 and skips addresses that cannot be used. The values must never change.
 */
#ifndef PROTO_RULE_DERIVED_IP_H
#define PROTO_RULE_DERIVED_IP_H

#include "proto/base/ip.h"

#define DERIVED_IP_PREFIX  64
#define DERIVED_IP_NUMBERS 16
#define DERIVED_IP_LOWEST  (UINT64_C(1) << 32) /* interface identifier */

/* `network` is any address of the /64. Returns 0 for an address below ::1:0:0, which is left to
 * routers, services and reservations: use the next number. */
ipaddr derived_ip(ipaddr network, const uint8_t *client, size_t client_bytes, unsigned number);
/* Is `ip` one of the client's derived addresses? */
bool derived_ip_is_of(ipaddr ip, const uint8_t *client, size_t client_bytes);
/* The MAC address that `ip` would be derived from. False if it has not that form. */
bool derived_ip_mac(ipaddr ip, uint8_t ret_mac[6]);

#endif
