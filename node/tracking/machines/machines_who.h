/* node/tracking/machines/machines_who.h: which machine has an address. */
#ifndef NODE_TRACKING_MACHINES_MACHINES_WHO_H
#define NODE_TRACKING_MACHINES_MACHINES_WHO_H

#include "node/link/observed/observed.h"
#include "store/model/model.h"

/* The hardware address of the machine that has the address from another DHCP server, by lease or
 * by reservation. false: unknown; nothing is written. ip: host order. */
bool machines_mac_of_ip(const struct model *model, struct observed *observed, ipaddr ip,
	uint64_t now_ms, uint8_t ret_mac[16], uint8_t *ret_mac_bytes);

#endif
