/* node/failover/service_ip/address_traffic.h: does the switch forward frames to this interface?
 *
 * A port that spanning tree blocks has a link, and so has one that receives nothing. A quiet segment
 * looks the same, so the hosts that were heard last are probed, one at a time. They include the
 * machines that have looked up a service address. Unicast IP counts too, but it is read only after a
 * silence, because a download would fill the socket.
 *
 * Edge: packet sockets; nothing blocks.
 */
#ifndef NODE_FAILOVER_SERVICE_IP_ADDRESS_TRAFFIC_H
#define NODE_FAILOVER_SERVICE_IP_ADDRESS_TRAFFIC_H

#include "proto/host/address_netlink.h"
#include "store/model/model.h"

#define ADDRESS_TRAFFIC_HOSTS 24u /* more than the other nodes */

struct address_traffic {
	int fd, interface_index; /* fd is negative at the start */
	uint64_t heard_ms;       /* 0: nothing since the link came up */
	uint64_t probed_ms;
	bool reads_unicast;
	unsigned next; /* the host to probe */
	struct address_traffic_host {
		ipaddr ip;
		uint8_t mac[6];
	} host[ADDRESS_TRAFFIC_HOSTS]; /* the one that was heard last comes first */
};

/* Call it regularly. Returns the time since the last frame, or UINT64_MAX if there was none since the
 * link came up; 0 if the socket cannot be opened. */
uint64_t address_traffic_step(
	struct address_traffic *traffic, const struct address_link *link, uint64_t now_ms);
/* Sends a request to the next host, if the link is silent and one is due. */
void address_traffic_ask(struct address_traffic *traffic, const struct address_link *link,
	ipaddr own_ip, const struct model *model, uint64_t now_ms);
void address_traffic_fini(struct address_traffic *traffic);

#endif
