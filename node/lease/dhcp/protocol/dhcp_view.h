/* node/lease/dhcp/protocol/dhcp_view.h: the engine's input: one packet, and the current state of the cluster.
 *
 * Plain data, no functions. Two times are used: cluster time (leases) and CLOCK_BOOTTIME (how long
 * something has waited); both in milliseconds.
 */
#ifndef NODE_LEASE_DHCP_DHCP_VIEW_H
#define NODE_LEASE_DHCP_DHCP_VIEW_H

#include "node/boot/boot.h"
#include "node/boot/boot_tls.h"
#include "node/lease/dhcp/protocol/dhcp_count.h"
#include "node/lease/reserve/reserve.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/model.h"

#define DHCP_INPUT_MAX 2048 /* bytes of one request; longer ones are counted and dropped */

#define DHCP_FAMILIES 2 /* arrays are indexed by "is IPv6" */

struct dhcp_protocol;
struct replica_interfaces;
struct sightings;

/* One datagram that arrived on port 67, 4011 or 547. */
struct dhcp_input {
	const struct dhcp_protocol *protocol;
	const uint8_t *packet; /* borrowed for the call */
	size_t packet_bytes;
	uint64_t received_ms; /* CLOCK_BOOTTIME at which the kernel had it */
	ipaddr link_ip;       /* DHCPv4: our address on the interface that it came in by */
	ipaddr source_ip;
	ipaddr destination_ip; /* as in the IP header */
	uint16_t source_port;  /* 0: not known; counts as the client port of `port` */
	uint16_t port;         /* DHCPv4: ours that it came to, 67 or 4011; 0 counts as 67 */
	bool unicast;          /* it was sent to an address of ours, not to everybody */
	bool has_mac;          /* DHCPv6: the source of the frame is known, */
	uint8_t mac[6];        /* and is this */
	char interface[MSG_INTERFACE_BYTES]; /* the additional one that it arrived on, or "" */
};

/* The state that answers are made from. Refreshed by the edge for each turn of the loop. */
struct dhcp_view {
	const struct model *model; /* borrowed for the call */
	uint64_t now_ms;           /* cluster time */
	uint64_t boot_ms;          /* CLOCK_BOOTTIME */
	bool has_quorum;           /* the log accepts proposals */
	bool fresh;                /* [R9] the model is as new as the leader's, by less than 1 s */
	uint64_t word_ms;          /* and was so at this time of boot_ms, as others say [R9] */
	bool refusing;             /* the log takes no new leases: disks are nearly full */
	bool isolated;             /* no quorum for so long that we serve by ourselves */
	bool writes_stall;         /* this node's disk confirms writes late or never */
	bool others_suffice;       /* the other voters can form a quorum without this node */
	bool waiting;              /* no quorum, and not isolated yet: requests are held [P3] */
	enum dhcp_count silence; /* not DHCP_COUNT_NONE: all requests are dropped for this reason */
	uint64_t self;           /* member id */
	uint64_t leader;         /* member id; 0: unknown */
	uint32_t serve_ip;       /* our IPv4 address for TFTP, HTTP and raw answers */
	uint16_t http_port;
	const struct boot_inspector *inspector; /* borrowed; may be NULL */
	const struct boot_tls *tls;             /* borrowed; NULL: no HTTPS */
	struct steer *steer;                    /* borrowed; may be NULL */
	bool last; /* every other live member comes before us: we are draining, or isolated from
		    * those that we hear */
	struct sightings *sightings; /* borrowed; NULL: none */
	struct reserve *reserve;     /* borrowed; NULL: none */
	struct reserve_view reserve_view;
	size_t live_count;
	/* Full members that answer DHCP now; with ourselves, if we do. */
	uint64_t live[MODEL_MEMBERS_MAX];
	bool lacks_dhcp6
		[MODEL_MEMBERS_MAX]; /* live[i] is another member that cannot serve DHCPv6 */
	/* What live[i] reports on its additional interfaces; borrowed; may be NULL. */
	const struct replica_interfaces *interfaces[MODEL_MEMBERS_MAX];
};

#endif
