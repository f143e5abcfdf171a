/* proto/wire/dhcp/dhcp6.h: a DHCPv6 message (RFC 9915) as it arrives, from a client, a server or a
 * relay: decoding, and typed access to its options.
 *
 * Pure: no heap, no I/O, no policy. A message borrows the packet's bytes, which must outlive it.
 * Options nest, so every accessor takes a run of options: those of the message, of a relay, of an
 * IA or of an address. If an option occurs twice, the accessors that return one return the first.
 * Building a message: dhcp6_build.h.
 */
#ifndef PROTO_WIRE_DHCP6_H
#define PROTO_WIRE_DHCP6_H

#include "proto/wire/dhcp/dhcp4_domain.h"
#include "proto/wire/packet/ip6.h"

#define DHCP6_CLIENT_PORT 546
#define DHCP6_SERVER_PORT 547
#define DHCP6_ALL_AGENTS  IP6(0xff02000000000000, 0x10002) /* relays and servers on the link */
#define DHCP6_ALL_SERVERS IP6(0xff05000000000000, 0x10003)

#define DHCP6_PACKET_MAX 4096 /* longer packets are refused */
#define DHCP6_RELAYS_MAX 8
#define DHCP6_DUID_MIN   3
#define DHCP6_DUID_MAX   130
#define DHCP6_UUID_BYTES 16
#define DHCP6_INFINITY   UINT32_MAX

#define DHCP6_ENTERPRISE_UEFI 343 /* of the vendor classes PXEClient and HTTPClient */

enum dhcp6_type {
	DHCP6_SOLICIT = 1,
	DHCP6_ADVERTISE = 2,
	DHCP6_REQUEST = 3,
	DHCP6_CONFIRM = 4,
	DHCP6_RENEW = 5,
	DHCP6_REBIND = 6,
	DHCP6_REPLY = 7,
	DHCP6_RELEASE = 8,
	DHCP6_DECLINE = 9,
	DHCP6_RECONFIGURE = 10,
	DHCP6_INFORMATION_REQUEST = 11,
	DHCP6_RELAY_FORW = 12,
	DHCP6_RELAY_REPL = 13,
};

enum dhcp6_code {
	DHCP6_CLIENT_ID = 1,
	DHCP6_SERVER_ID = 2,
	DHCP6_IA_NA = 3,
	DHCP6_IA_TA = 4,
	DHCP6_IA_ADDRESS = 5,
	DHCP6_OPTION_REQUEST = 6,
	DHCP6_PREFERENCE = 7,
	DHCP6_ELAPSED_TIME = 8, /* hundredths of a second */
	DHCP6_RELAY_MESSAGE = 9,
	DHCP6_STATUS_CODE = 13,
	DHCP6_RAPID_COMMIT = 14,
	DHCP6_USER_CLASS = 15,
	DHCP6_VENDOR_CLASS = 16,
	DHCP6_VENDOR_OPTIONS = 17,
	DHCP6_INTERFACE_ID = 18,
	DHCP6_DNS_SERVERS = 23,
	DHCP6_DOMAIN_SEARCH = 24,
	DHCP6_IA_PD = 25,
	DHCP6_IA_PREFIX = 26,
	DHCP6_SNTP_SERVERS = 31,
	DHCP6_REFRESH_SECONDS = 32,
	DHCP6_REMOTE_ID = 37,
	DHCP6_CLIENT_FQDN = 39,
	DHCP6_ECHO_REQUEST = 43,
	DHCP6_NTP_SERVER = 56,
	DHCP6_BOOT_URL = 59,
	DHCP6_BOOT_PARAMETERS = 60,
	DHCP6_CLIENT_ARCH = 61,
	DHCP6_CLIENT_NII = 62,
	DHCP6_CLIENT_MAC = 79,
	DHCP6_SOL_MAX_RT = 82,
	DHCP6_INF_MAX_RT = 83,
	DHCP6_RELAY_PORT = 135,
};

enum dhcp6_status {
	DHCP6_SUCCESS = 0,
	DHCP6_UNSPEC_FAIL = 1,
	DHCP6_NO_ADDRS_AVAIL = 2,
	DHCP6_NO_BINDING = 3,
	DHCP6_NOT_ON_LINK = 4,
	DHCP6_NO_PREFIX_AVAIL = 6,
};

enum dhcp6_duid_type { DHCP6_DUID_LLT = 1, DHCP6_DUID_EN, DHCP6_DUID_LL, DHCP6_DUID_UUID };

/* RFC 4704 §4.1 */
enum dhcp6_fqdn_flag { DHCP6_FQDN_S = 1, DHCP6_FQDN_O = 2, DHCP6_FQDN_N = 4 };

enum dhcp6_reason {
	DHCP6_OK = 0,
	DHCP6_SHORT,            /* fewer bytes than the header of a message */
	DHCP6_LONG,             /* more than DHCP6_PACKET_MAX */
	DHCP6_OPTION_TRUNCATED, /* an option's length points past the end of what contains it */
	DHCP6_BAD_DUID,         /* a client or server identifier of a wrong size, or two of them */
	DHCP6_BAD_IA,           /* an IA or address that is too short, or has truncated options */
	DHCP6_BAD_RELAY,        /* not exactly one relayed message, or both directions mixed */
	DHCP6_RELAYS_DEEP,      /* more than DHCP6_RELAYS_MAX */
	DHCP6_REASON_COUNT,
};

struct dhcp6_bytes {
	const uint8_t *data;
	size_t size;
};

struct dhcp6_option {
	uint16_t code;
	struct dhcp6_bytes value;
};

struct dhcp6_relay {
	uint8_t hops;
	ipaddr link; /* 0 from a lightweight relay (RFC 6221) */
	ipaddr peer;
	struct dhcp6_bytes options;
};

/* The innermost message, and the relay messages around it. */
struct dhcp6_message {
	enum dhcp6_type type; /* never a relay type; may be a number that the enum does not name */
	uint32_t xid;         /* 24 bits */
	struct dhcp6_bytes options;
	struct dhcp6_bytes client_id; /* a DUID; size 0 if absent */
	struct dhcp6_bytes server_id;
	enum dhcp6_type relay_type; /* 0 if the message was not relayed */
	size_t relay_count;
	struct dhcp6_relay relays[DHCP6_RELAYS_MAX]; /* the last one is next to the client */
};

/* IA_NA or IA_PD. */
struct dhcp6_ia {
	uint32_t iaid;
	uint32_t t1_seconds;
	uint32_t t2_seconds;
	struct dhcp6_bytes options;
};

struct dhcp6_address {
	ipaddr ip; /* 0 for "::" */
	uint32_t preferred_seconds;
	uint32_t valid_seconds;
	struct dhcp6_bytes options;
};

/* Total: every input gets a verdict. The message has a meaning only after DHCP6_OK. Whether its
 * type allows or requires an option (RFC 9915 §16) is for the receiver to check. */
__attribute__((warn_unused_result)) enum dhcp6_reason dhcp6_decode(
	const void *packet, size_t size, struct dhcp6_message *ret_message);

/* Iterators: each call takes the next match off the front of *rest, a copy of a run of options.
 * `code` is DHCP6_IA_NA or DHCP6_IA_PD. Addresses are in the options of an IA_NA. */
bool dhcp6_next(struct dhcp6_bytes *rest, struct dhcp6_option *ret_option);
bool dhcp6_next_ia(struct dhcp6_bytes *rest, uint16_t code, struct dhcp6_ia *ret_ia);
bool dhcp6_next_address(struct dhcp6_bytes *rest, struct dhcp6_address *ret_address);
/* DHCP6_VENDOR_CLASS or DHCP6_VENDOR_OPTIONS. *ret_data gets what follows the enterprise number:
 * items or options, respectively. */
bool dhcp6_next_vendor(struct dhcp6_bytes *rest, uint16_t code, uint32_t *ret_enterprise,
	struct dhcp6_bytes *ret_data);
/* Over the items of a user class, a vendor class or boot parameters, each with a 16-bit length. */
bool dhcp6_next_item(struct dhcp6_bytes *rest, struct dhcp6_bytes *ret_item);

/* The functions below return false, and leave their outputs untouched, if the option is absent or
 * malformed. `ret_value` may be NULL. */
bool dhcp6_find(struct dhcp6_bytes options, uint16_t code, struct dhcp6_bytes *ret_value);
bool dhcp6_u16(struct dhcp6_bytes options, uint16_t code, uint16_t *ret);

/* The first `capacity` entries of a list such as option 6 or 61. Returns how many were stored. */
size_t dhcp6_u16_list(struct dhcp6_bytes options, uint16_t code, uint16_t *ret, size_t capacity);
/* Does the option request option list `code`? False if there is none. */
bool dhcp6_wants(struct dhcp6_bytes options, uint16_t code);

/* An enum dhcp6_status. An absent option means success; a malformed one, DHCP6_UNSPEC_FAIL. */
uint16_t dhcp6_status(struct dhcp6_bytes options);

bool dhcp6_has_user_class(struct dhcp6_bytes options, const char *name);

/* Option 39. The name is fully qualified or partial, without a final dot. It is empty if the
 * client sent none, or one that is not a host name. */
bool dhcp6_fqdn(struct dhcp6_bytes options, uint8_t *ret_flags, char ret_name[DHCP4_DOMAIN_BYTES]);

/* Option 79 of a relay (RFC 6939), if it holds an Ethernet address. */
bool dhcp6_client_mac(struct dhcp6_bytes relay_options, uint8_t ret_mac[IP6_MAC_BYTES]);

/* The Ethernet address in a DUID-LLT or DUID-LL; the UUID in a DUID-UUID, as sent (FIELD6 1). */
bool dhcp6_duid_mac(struct dhcp6_bytes duid, uint8_t ret_mac[IP6_MAC_BYTES]);
bool dhcp6_duid_uuid(struct dhcp6_bytes duid, uint8_t ret_uuid[DHCP6_UUID_BYTES]);

#endif
