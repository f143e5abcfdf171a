/* node/lease/dhcp/protocol/dhcp_count.h: everything that the DHCP server counts for each family, by name.
 *
 * Pure. A packet that is not answered is counted under exactly one reason.
 */
#ifndef NODE_LEASE_DHCP_DHCP_COUNT_H
#define NODE_LEASE_DHCP_DHCP_COUNT_H

#include <stdbool.h>
#include <stdint.h>

enum dhcp_count {
	DHCP_COUNT_NONE = 0, /* nothing to count; as a verdict: go on */

	DHCP_COUNT_DISCOVER, /* received, by type */
	DHCP_COUNT_REQUEST,
	DHCP_COUNT_RENEW, /* these three: DHCPv6 */
	DHCP_COUNT_REBIND,
	DHCP_COUNT_CONFIRM,
	DHCP_COUNT_RELEASE,
	DHCP_COUNT_DECLINE,
	DHCP_COUNT_INFORM,
	DHCP_COUNT_OFFER_SENT,
	DHCP_COUNT_ACK_SENT,
	DHCP_COUNT_NAK_SENT,
	DHCP_COUNT_STATUS_SENT,    /* DHCPv6: Success for a CONFIRM, RELEASE or DECLINE */
	DHCP_COUNT_ISOLATED_OFFER, /* of those above, the ones without the quorum */
	DHCP_COUNT_ISOLATED_ACK,
	DHCP_COUNT_MALFORMED, /* all reasons together */

	DHCP_COUNT_MALFORMED_NONE, /* never counted; the metric keeps its name */
	DHCP_COUNT_MALFORMED_SHORT,
	DHCP_COUNT_MALFORMED_LONG,
	DHCP_COUNT_MALFORMED_OP,
	DHCP_COUNT_MALFORMED_HLEN,
	DHCP_COUNT_MALFORMED_COOKIE,
	DHCP_COUNT_MALFORMED_OPTION,
	DHCP_COUNT_MALFORMED_OVERLOAD,
	DHCP_COUNT_MALFORMED_TYPE,
	DHCP_COUNT_MALFORMED_JOINED,
	DHCP_COUNT_MALFORMED_RELAY,     /* DHCPv6: nested too deep, or without a message */
	DHCP_COUNT_MALFORMED_SERVER_ID, /* DHCPv6: missing, or in a message for all servers */
	DHCP_COUNT_MALFORMED_IDENTITY,  /* no hardware address and no usable client identifier */
	DHCP_COUNT_MALFORMED_ADDRESS,   /* RELEASE, DECLINE of no address; giaddr of no host */
	DHCP_COUNT_MALFORMED_SIZE,      /* longer than DHCP_INPUT_MAX */

	DHCP_COUNT_DROP_REPLY,        /* a BOOTREPLY on the server's port */
	DHCP_COUNT_DROP_BOOTP,        /* BOOTP, and no address is reserved for the machine */
	DHCP_COUNT_DROP_TYPE,         /* a type that servers do not take */
	DHCP_COUNT_DROP_OFF,          /* DHCP is switched off for the cluster */
	DHCP_COUNT_DROP_DIVERGED,     /* our state is not the others' */
	DHCP_COUNT_DROP_NO_SERVER_IP, /* the cluster has no server identifier yet */
	DHCP_COUNT_DROP_NO_QUORUM,    /* needs the log */
	DHCP_COUNT_DROP_ISOLATED,     /* without the quorum there is nothing for the client */
	/* The address stays its client's: only the log can tell all. */
	DHCP_COUNT_DROP_ISOLATED_RELEASE,
	DHCP_COUNT_DROP_NOT_SERVING, /* FITNESS_NO_DHCP */
	DHCP_COUNT_DROP_NO_SUBNET,
	DHCP_COUNT_DROP_IGNORED,      /* the host is set to be ignored */
	DHCP_COUNT_DROP_OTHER_SERVER, /* the client chose another server */
	DHCP_COUNT_DROP_UNKNOWN,      /* nothing is known against its address, and nothing for it */
	DHCP_COUNT_DROP_NOT_OURS,     /* another node's turn, and that node lives */
	DHCP_COUNT_DROP_PENDING_FULL,
	DHCP_COUNT_DROP_CLIENT_BUSY,   /* the client has another proposal under way */
	DHCP_COUNT_DROP_DEFERRED_FULL, /* the oldest deferred request gave way */
	DHCP_COUNT_DROP_REFUSED,       /* verdict of the log: silence */
	DHCP_COUNT_DROP_BUSY,          /* the replica has too many proposals outstanding */
	DHCP_COUNT_DROP_OUTCOME,       /* the outcome of the proposal stayed unknown */
	DHCP_COUNT_DROP_LATE,          /* the outcome came when nobody waited any more */
	DHCP_COUNT_DROP_REPLY_LONG,    /* the answer did not fit the client's limit */
	DHCP_COUNT_DROP_SEND,          /* the kernel did not take the answer */
	DHCP_COUNT_DROP_UNKNOWN_RATE,  /* too many machines at once that nobody declared */
	DHCP_COUNT_DROP_DECLINING,     /* the client has declined too many addresses */
	DHCP_COUNT_DROP_NOT_PXE,       /* proxy mode, port 4011: no machine that boots */
	DHCP_COUNT_DROP_NO_BOOT,       /* proxy mode, port 4011: nothing to boot for it */
	DHCP_COUNT_DROP_UNASKED,     /* since a restored backup: nobody can be asked whose it is */
	DHCP_COUNT_DROP_TAKEN,       /* one address after the other was found in use by a probe */
	DHCP_COUNT_DROP_INFORM_RATE, /* too many requests for options from beyond the link */
	DHCP_COUNT_DROP_COPY,        /* DHCPv6: a relay's copy of a client's message */
	DHCP_COUNT_DROP_UNICAST,     /* DHCPv6: a message for all servers, sent to one */

	DHCP_COUNT_RELAYED, /* DHCPv6: received through a router's relay */
	DHCP_COUNT_DEFERRED,
	DHCP_COUNT_TAKEN_OVER, /* deferred, and answered because the other node is gone */
	DHCP_COUNT_REPEATED,   /* answered out of turn because the client asked again */
	DHCP_COUNT_MERGED,     /* repeats of a request whose proposal is under way */
	DHCP_COUNT_PROPOSED,
	DHCP_COUNT_WAITED,       /* held until it is clear whether there is a quorum */
	DHCP_COUNT_FROM_RESERVE, /* OFFER or REQUEST met from the node's own reserve */
	DHCP_COUNT_FROM_STATE,   /* OFFER or ACK without a log entry [R9] */
	DHCP_COUNT_DELAYED,      /* answered later because the machine is to wait */
	DHCP_COUNT_ODD_OPTION,   /* an option of the request was not as its standard says */
	DHCP_COUNT_BOOTP,        /* received */
	DHCP_COUNT_BOOTP_SENT,
	DHCP_COUNT_PROXY,       /* answers about booting alone */
	DHCP_COUNT_PROBED,      /* addresses that were asked for before their first OFFER */
	DHCP_COUNT_PROBE_TAKEN, /* of those, the ones that another device answered */
	DHCP_COUNT_PROBE_LATE,  /* verdicts that nobody waited for any more */
	DHCP_COUNT_COUNT,
};

/* "dhcp_discover", "dhcp6_solicit"; a constant text. NULL: the family has no such counter. */
const char *dhcp_count_name(bool is6, enum dhcp_count count);

/* Is it one of the reasons that DHCP_COUNT_MALFORMED sums up? */
bool dhcp_count_is_malformed(enum dhcp_count count);

/* Is it shown even while it is 0? */
bool dhcp_count_is_main(enum dhcp_count count);

/* The last client for which an isolated node had no address. */
struct dhcp_turned_away {
	uint64_t boot_ms; /* 0: there was none */
	char subnet[64];
};

#endif
