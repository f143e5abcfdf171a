/* proto/msg/service_mac.h: the hardware address of a service address, which moves with it.
 *
 * Pure. Made of the cluster's id and the address, so each node makes the same one and nothing keeps
 * it. Not of VRRP's range (00:00:5e:00:01:ID): its 256 addresses are the site's own to share out,
 * and a router or another cluster that has the same one would be cut off. These are locally
 * administered, 02 and 40 bits of a hash: on a segment with a hundred clusters of 16 addresses two
 * are alike with a chance of one in a million.
 */
#ifndef PROTO_MSG_SERVICE_MAC_H
#define PROTO_MSG_SERVICE_MAC_H

#include "proto/base/ip.h"
#include "proto/msg/records.pb-c.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SERVICE_MAC_BYTES 6

void service_mac(const uint8_t *cluster_id, size_t cluster_id_bytes, ipaddr ip,
	uint8_t ret_mac[SERVICE_MAC_BYTES]);
/* Has one of the cluster's service addresses this hardware address, whether it is used or not? */
bool service_mac_is_one(const Pxe__Settings *settings, const uint8_t mac[SERVICE_MAC_BYTES]);

#endif
