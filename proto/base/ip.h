/* proto/base/ip.h: one type for IPv4 and IPv6 addresses. Pure.
 *
 * An address is a 128-bit number in host order, so addresses of both families compare, sort and
 * count with the usual operators. An IPv4 address is its 32-bit value, and 0 is "none".
 *
 * The IPv6 addresses in ::/96, such as ::1, would collide with IPv4. They are kept in the place of
 * ::ffff:0:0/96 instead; an IPv4-mapped address is not an address here.
 *
 * -Wconversion rejects an address that is put into a narrower type. It cannot see a cast, or a
 * narrower mask as in `ip & ~63u`: use ip_v4(), ip_hash() and ip_network() instead.
 */
#ifndef PROTO_BASE_IP_H
#define PROTO_BASE_IP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

__extension__ typedef unsigned __int128 ipaddr;

#define IP_BYTES_MAX 16

/* IP6(0x20010db800200000, 5) is 2001:db8:20::5. Not for addresses in ::/96. */
#define IP6(high, low) ((ipaddr)(high) << 64 | (ipaddr)(low))
#define IP6_ANY        IP6(0, 0xffff00000000) /* "::", to bind a socket to */
#define IP6_LOOPBACK   (IP6_ANY + 1)
#define IP6_ALL_NODES  IP6(0xff02000000000000, 1)

static inline bool ip_is6(ipaddr ip)
{
	return ip > UINT32_MAX;
}

static inline bool ip_same_family(ipaddr a, ipaddr b)
{
	return ip_is6(a) == ip_is6(b);
}

/* Compares two ipaddr, for qsort() and bsearch(). */
static inline int ip_compare(const void *a, const void *b)
{
	const ipaddr one = *(const ipaddr *)a, other = *(const ipaddr *)b;

	return (one > other) - (one < other);
}

/* For code that handles IPv4 only. 0 for an IPv6 address. */
static inline uint32_t ip_v4(ipaddr ip)
{
	return ip_is6(ip) ? 0 : (uint32_t)ip;
}

/* 32 or 128. */
static inline unsigned ip_bits(ipaddr ip)
{
	return ip_is6(ip) ? 128 : 32;
}

/* The hash of an IPv4 address is its value, so mix it before use. The values must never change:
 * nodes of different versions compute them. */
static inline uint32_t ip_hash(ipaddr ip)
{
	uint64_t high = (uint64_t)(ip >> 64), low = (uint64_t)ip;
	uint64_t upper = (high * UINT64_C(0x9e3779b97f4a7c15)) ^ (low >> 32);

	return (uint32_t)low ^ (uint32_t)((upper * UINT64_C(0xbf58476d1ce4e5b9)) >> 32);
}

/* From 4 or 16 bytes in network order. 0 for any other size, for "::", and for an IPv4-mapped
 * address: 16 bytes never give an IPv4 address. */
ipaddr ip_read(const uint8_t *bytes, size_t size);
/* In network order. Returns 4 or 16, and writes only that many bytes. */
size_t ip_write(ipaddr ip, uint8_t *ret_bytes);

/* The first and the last address of the prefix that contains `ip`. A prefix length above
 * ip_bits() counts as ip_bits(). */
ipaddr ip_network(ipaddr ip, unsigned prefix);
ipaddr ip_last(ipaddr ip, unsigned prefix);
/* False if the families differ. */
bool ip_in(ipaddr ip, ipaddr network, unsigned prefix);

bool ip_is_loopback(ipaddr ip);
bool ip_is_multicast(ipaddr ip);
bool ip_is_link_local(ipaddr ip); /* 169.254.0.0/16, fe80::/10 */

#endif
