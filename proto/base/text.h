/* proto/base/text.h: the texts that people write and read: addresses, hexadecimal, UUIDs,
 * durations, sizes.
 *
 * Pure. Parsers are strict: the whole string must be of the form, so blanks and trailing junk are
 * refused; they return 0 or -EINVAL (not of the form) or -ERANGE (of the form, but too large),
 * outputs untouched on failure. Formatters fill a buffer of the stated size and return it, so that
 * they can stand among printf arguments. IPv4 addresses are in host order.
 */
#ifndef PROTO_BASE_TEXT_H
#define PROTO_BASE_TEXT_H

#include "proto/base/ip.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TEXT_IP4_BYTES      16 /* "255.255.255.255" and NUL; likewise below */
#define TEXT_CIDR4_BYTES    19
#define TEXT_IP_BYTES       40 /* of either family */
#define TEXT_IP_HOST_BYTES  42
#define TEXT_CIDR_BYTES     44
#define TEXT_MAC_BYTES      18
#define TEXT_HWADDR_BYTES   48 /* 16 bytes with colons */
#define TEXT_UUID_BYTES     37
#define TEXT_DURATION_BYTES 32
#define TEXT_SIZE_BYTES     24

#define TEXT_CHECK __attribute__((warn_unused_result))

/* An address of either family. IPv6 is read as RFC 4291 writes it, without brackets or zone, and
 * written as in RFC 5952. "::" is IP6_ANY; an IPv4-mapped address is refused. */
TEXT_CHECK int text_ip_parse(const char *text, ipaddr *ret_address);
char *text_ip_format(ipaddr address, char buffer[TEXT_IP_BYTES]);
/* As the host of a URL, or before a port: an IPv6 address is in brackets. */
char *text_ip_host_format(ipaddr address, char buffer[TEXT_IP_HOST_BYTES]);
/* "10.20.0.0/22", "2001:db8:20::/64". Host bits are returned as written. */
TEXT_CHECK int text_cidr_parse(const char *text, ipaddr *ret_address, unsigned *ret_prefix);
char *text_cidr_format(ipaddr address, unsigned prefix, char buffer[TEXT_CIDR_BYTES]);

/* IPv4 only. Four decimal numbers, no leading zeros ("010.0.0.1" is octal to some). */
TEXT_CHECK int text_ip4_parse(const char *text, uint32_t *ret_address);
char *text_ip4_format(uint32_t address, char buffer[TEXT_IP4_BYTES]);

/* "10.20.0.0/22". The address is returned as written; text_ip4_mask() tells whether host bits are
 * set. */
TEXT_CHECK int text_cidr4_parse(const char *text, uint32_t *ret_address, unsigned *ret_prefix);
char *text_cidr4_format(uint32_t address, unsigned prefix, char buffer[TEXT_CIDR4_BYTES]);

/* 22 -> 0xfffffc00; 0 -> 0. The prefix is at most 32 (asserted). */
uint32_t text_ip4_mask(unsigned prefix);

/* "52:54:00:aa:00:01", "52-54-00-AA-00-01", "5254.00aa.0001" or "525400aa0001". */
TEXT_CHECK int text_mac_parse(const char *text, uint8_t ret_mac[6]);
char *text_mac_format(const uint8_t mac[6], char buffer[TEXT_MAC_BYTES]);

/* A hardware address of any length up to 16 bytes: pairs of digits with ':' or '-' between all of
 * them, or none. */
TEXT_CHECK int text_hwaddr_parse(const char *text, uint8_t ret_address[16], size_t *ret_size);
char *text_hwaddr_format(const uint8_t *address, size_t size, char buffer[TEXT_HWADDR_BYTES]);

/* Lower-case pairs. text_hex_format needs 2 * size + 1 bytes (asserted). An empty string is no
 * bytes. */
TEXT_CHECK int text_hex_parse(
	const char *text, uint8_t *ret_data, size_t capacity, size_t *ret_size);
char *text_hex_format(const uint8_t *data, size_t size, char *buffer, size_t capacity);

/* Bytes of the UTF-8 character at `text` (RFC 3629 §4), 1 for a NUL; 0: malformed, overlong, a
 * surrogate or above U+10FFFF. Reads nothing behind a NUL. */
size_t text_utf8_bytes(const char *text);
/* Is all of it UTF-8? If not, where it is not: line and character on it, from 1. */
TEXT_CHECK bool text_is_utf8(const char *text, unsigned *ret_line, unsigned *ret_column);
/* Is the UTF-8 character at `text` a control (U+0000-1F, 7F, 80-9F)? Terminals obey these. */
bool text_is_control(const char *text);
/* Is it UTF-8 without other control characters than line feeds and tabs? A NUL must follow the bytes. */
bool text_is_plain(const char *text, size_t bytes);

/* "8-4-4-4-12" digits, bytes in the order written. */
TEXT_CHECK int text_uuid_parse(const char *text, uint8_t ret_uuid[16]);
char *text_uuid_format(const uint8_t uuid[16], char buffer[TEXT_UUID_BYTES]);

/* PXE and SMBIOS send the first three fields of a UUID little-endian; people write it big-endian.
 * This turns one order into the other. */
void text_uuid_swap(const uint8_t uuid[16], uint8_t ret_swapped[16]);

bool text_begins_with(const char *text, const char *prefix);
bool text_ends_with(const char *text, const char *suffix);
/* What follows the prefix; NULL if the text does not begin with it, or is NULL. */
const char *text_after(const char *text, const char *prefix);
/* Does the text begin with one of the words, or contain one? */
bool text_begins_with_any(const char *text, const char *const *words, size_t count);
bool text_contains_any(const char *text, const char *const *words, size_t count);
/* Compares two `char *`, for qsort(). */
int text_compare(const void *a, const void *b);

/* A whole number in decimal, no sign, at most `max`. */
TEXT_CHECK int text_u64_parse(const char *text, uint64_t max, uint64_t *ret_value);

/* "90s", "10m", "1h", "2d", "1w", "500ms", and sums from large to small such as "1h30m"; a number
 * alone means seconds. Formatting is exact and parses back to the same value; 0 is "0s". */
TEXT_CHECK int text_duration_parse(const char *text, uint64_t *ret_ms);
char *text_duration_format(uint64_t ms, char buffer[TEXT_DURATION_BYTES]);

/* For people, the two largest units: "41m", "1h 12m", "3d 4h". */
char *text_duration_short(uint64_t ms, char buffer[TEXT_DURATION_BYTES]);

/* "4096", "64K" and "64KiB" (1024), "64KB" (1000); likewise M, G, T. */
TEXT_CHECK int text_size_parse(const char *text, uint64_t *ret_bytes);

/* For people, decimal units: "412 MB", "1.5 GB", "37 B". */
char *text_size_format(uint64_t bytes, char buffer[TEXT_SIZE_BYTES]);

/* The same with a temporary buffer, for printf arguments. The text lives until the end of the enclosing block. */
#define TEXT_IP(address)           text_ip_format((address), (char[TEXT_IP_BYTES]){0})
#define TEXT_IP_HOST(address)      text_ip_host_format((address), (char[TEXT_IP_HOST_BYTES]){0})
#define TEXT_CIDR(address, prefix) text_cidr_format((address), (prefix), (char[TEXT_CIDR_BYTES]){0})
#define TEXT_IP4(address)          text_ip4_format((address), (char[TEXT_IP4_BYTES]){0})
#define TEXT_CIDR4(address, prefix)                                                                \
	text_cidr4_format((address), (prefix), (char[TEXT_CIDR4_BYTES]){0})
#define TEXT_MAC(mac) text_mac_format((mac), (char[TEXT_MAC_BYTES]){0})
#define TEXT_HWADDR(address, size)                                                                 \
	text_hwaddr_format((address), (size), (char[TEXT_HWADDR_BYTES]){0})
#define TEXT_DURATION(ms)       text_duration_format((ms), (char[TEXT_DURATION_BYTES]){0})
#define TEXT_DURATION_SHORT(ms) text_duration_short((ms), (char[TEXT_DURATION_BYTES]){0})
#define TEXT_SIZE(bytes)        text_size_format((bytes), (char[TEXT_SIZE_BYTES]){0})

#endif
