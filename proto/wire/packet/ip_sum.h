/* proto/wire/packet/ip_sum.h: the checksum of IPv4, ICMPv6, UDP and TCP (RFC 1071). Pure. */
#ifndef PROTO_WIRE_IP_SUM_H
#define PROTO_WIRE_IP_SUM_H

#include <stddef.h>
#include <stdint.h>

#include "proto/base/ip.h"

/* `sum` and the 16-bit words of `data`, not folded; an odd last byte is padded with zero. */
uint64_t ip_sum(uint64_t sum, const uint8_t *data, size_t size);

/* The pseudo header of either family (RFC 768, RFC 8200 §8.1), not folded. `bytes` includes the
 * header of `protocol`. */
uint64_t ip_sum_pseudo(ipaddr source, ipaddr destination, uint8_t protocol, size_t bytes);

/* Folded to 16 bits: 0xffff over data whose checksum is right; its complement is the checksum. */
uint16_t ip_sum_fold(uint64_t sum);

/* Write a checksum in network order. */
void ip_sum_put(uint8_t place[2], uint16_t checksum);

#endif
