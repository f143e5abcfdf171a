/* node/failover/segment/segment_probe.h: finds out by ARP or neighbour discovery whether some hosts are on
 * an interface's segment.
 *
 * A node is probed by unicast to its hardware address, so neither a router with proxy ARP nor
 * another interface of that node can answer in its place. Its kernel answers, whatever the version
 * of its daemon. Silence is counted in probes, not in time: a stall of this process loses nothing.
 *
 * Edge: packet sockets; nothing blocks. Without CAP_NET_RAW every host stays SEGMENT_UNKNOWN.
 */
#ifndef NODE_FAILOVER_SEGMENT_SEGMENT_PROBE_H
#define NODE_FAILOVER_SEGMENT_SEGMENT_PROBE_H

#include "node/failover/segment/segment_verdict.h"
#include "node/link/packet/packet_neighbour.h"
#include "proto/host/address_netlink.h"

#define SEGMENT_PROBE_HOSTS_MAX (MODEL_MEMBERS_MAX + MODEL_SERVICE_MAX)

struct segment_host {
	ipaddr ip;
	bool has_mac, is_in_own_subnet;
	bool sends_beacons; /* they arrive, so it is probed rarely while it answers */
	uint8_t mac[ARP_MAC_BYTES];
};

struct segment_target {
	struct segment_host host;
	unsigned unanswered; /* probes since the last answer */
	bool has_answered;
	bool needs_no_sender; /* its last reply was to 0.0.0.0, or came from another MAC address */
	uint64_t probed_ms;
	uint64_t due_since_ms; /* a probe has been postponed since then; 0: none */
};

struct segment_probe {
	struct packet_neighbour socket[2]; /* by ip_is6(); fd is negative until it is needed */
	struct segment_target target[SEGMENT_PROBE_HOSTS_MAX];
	size_t count;
};

void segment_probe_init(struct segment_probe *probe);
void segment_probe_fini(struct segment_probe *probe);
/* Probes these hosts from now on, and forgets all others. */
void segment_probe_set_hosts(
	struct segment_probe *probe, const struct segment_host *hosts, size_t count);
/* Reads the answers and sends the probes that are due. */
void segment_probe_step(struct segment_probe *probe, const struct address_link *link, ipaddr own_ip,
	uint64_t now_ms);
enum segment_contact segment_probe_contact(const struct segment_probe *probe, ipaddr ip);
/* Has a host failed to answer more than one probe? It may be SEGMENT_SILENT soon. */
bool segment_probe_is_missing(const struct segment_probe *probe, ipaddr ip);

#endif
