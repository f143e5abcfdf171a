/* ctl/import/common/import_option.h: DHCP options of other servers' configurations: their names there, and
 * their values as bytes and as texts of the site file. Pure. */
#ifndef CTL_IMPORT_COMMON_IMPORT_OPTION_H
#define CTL_IMPORT_COMMON_IMPORT_OPTION_H

#include "ctl/import/common/import.h"
#include "proto/base/ip.h"

#define IMPORT_OPTION_BYTES 4096
#define IMPORT_CONTAINERS   "container options (their sub-options are imported individually)"

enum import_type {
	IMPORT_HEX, /* pairs of digits, with or without ':' or "0x" */
	IMPORT_FLAG,
	IMPORT_U8, /* one or several */
	IMPORT_U16,
	IMPORT_U32,
	IMPORT_IP,   /* one or several */
	IMPORT_IP6,  /* one or several */
	IMPORT_NTP6, /* RFC 5908: addresses and names */
	IMPORT_STRING,
	IMPORT_DOMAINS, /* RFC 1035 names, RFC 3397 without compression */
	IMPORT_ROUTES,  /* RFC 3442: NET/LEN, ROUTER, NET/LEN, ROUTER ... */
	IMPORT_SIP,     /* RFC 3361: addresses, or names */
	/* By the looks of the words, as dnsmasq does for options that it does not know. */
	IMPORT_GUESS,
};

enum import_space { IMPORT_DHCP, IMPORT_VENDOR, IMPORT_VIVSO, IMPORT_DHCP6, IMPORT_VENDOR6 };

struct import_option {
	unsigned code;
	enum import_space space;
	uint32_t enterprise; /* IMPORT_VIVSO, IMPORT_VENDOR6 */
	bool always;         /* also to machines that do not ask for it */
};

struct import_bytes {
	size_t size;
	uint8_t data[IMPORT_OPTION_BYTES];
};

/* The code of a name that dnsmasq, dhcpd, Kea or this project uses; 0: none of them. */
unsigned import_option_code(const char *name, enum import_type *ret_type);
enum import_type import_option_type(unsigned code);
/* The same for DHCPv6. */
unsigned import_option6_code(const char *name, enum import_type *ret_type);
enum import_type import_option6_type(unsigned code);
/* The Ethernet address in a DUID-LL or DUID-LLT; NULL: it is another kind. */
const uint8_t *import_duid_mac(const uint8_t *duid, size_t size);
/* An IPv6 address with or without brackets; 0: it is none. */
ipaddr import_ip6(struct import *im, const char *word);

/* What dhcpd and Kea call types where options are defined: "ip-address", "uint8"; false: no type. */
bool import_type_by_name(const char *name, enum import_type *ret_type);

/* The words as bytes of that type at the end of *bytes. 0; -EINVAL (*ret_why: which word and why),
 * -E2BIG. */
int import_encode(struct import *im, enum import_type type, const char *const *words, size_t count,
	struct import_bytes *bytes, const char **ret_why);

/* Appends the data. Returns false if it is too long. */
bool import_put_bytes(struct import_bytes *bytes, const void *data, size_t size);
/* Returns true for "1:a0:ff": groups of one or two hexadecimal digits. */
bool import_is_octets(const char *word);
/* Appends a sub-option. Returns false if it is too long. */
bool import_put_part(struct import_bytes *bytes, unsigned code, const struct import_bytes *part);

/* Put an option into the `options` of a subnet, pool, group, host or of the cluster; the node that
 * it became. Where the object has a field of its own for it (a subnet's gateway), there. */
struct yaml_node *import_put_option(struct import *im, struct yaml_node *object,
	const struct import_option *option, const struct import_bytes *bytes);

#endif
