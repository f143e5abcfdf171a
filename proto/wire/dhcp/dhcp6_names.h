/* proto/wire/dhcp/dhcp6_names.h: DHCPv6 options by number and by name. Pure tables.
 *
 * Values are read and written by dhcp4_value.h, like those of DHCPv4. The name in a row is the one
 * that users write, with its prefix: "v6.dns-servers".
 */
#ifndef PROTO_WIRE_DHCP6_NAMES_H
#define PROTO_WIRE_DHCP6_NAMES_H

#include "proto/wire/dhcp/dhcp4_names.h"

#define DHCP6_NAME_PREFIX "v6."

/* NULL if the table does not have it. */
const struct dhcp4_option_info *dhcp6_option_info(uint16_t code);

/* By a name without the prefix, in either case: the table's, or that of dnsmasq, ISC dhcpd or Kea.
 * NULL for any other text. */
const struct dhcp4_option_info *dhcp6_option_info_by_name(const char *name);

/* The table in the order of codes, and the other names of an option: NULL past the last one. */
const struct dhcp4_option_info *dhcp6_option_at(size_t index);
const char *dhcp6_option_synonym_at(uint16_t code, size_t index);

/* Is it an option that cannot be configured, because the server sets it or never sends it? */
bool dhcp6_option_is_reserved(uint16_t code);

#endif
