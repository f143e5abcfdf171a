/* node/lease/dhcp/tables/dhcp_chainload.h: ends the loop of an iPXE that is sent to itself. Pure.
 *
 * An iPXE that lacks a feature gets the cluster's iPXE. If the operator's build lacks it too, that
 * one must not get itself again, and neither must a profile's own iPXE that has no script built in.
 * A chainloaded iPXE inherits its address, and therefore sets the
 * broadcast flag. gPXE and UEFI builds before 2021 do not, so their requests are the same as a
 * ROM's, and only the repetition shows the loop.
 *
 * A client's DHCP exchanges are usually answered by the same node. If they are not, the loop takes
 * a few more rounds.
 */
#ifndef NODE_LEASE_DHCP_DHCP_CHAINLOAD_H
#define NODE_LEASE_DHCP_DHCP_CHAINLOAD_H

#include "node/lease/dhcp/protocol/dhcp_request.h"

#define DHCP_CHAINLOAD_SLOTS 1024
/* Exchanges in a row that get the loader. The second is for a ROM whose boot was interrupted. */
#define DHCP_CHAINLOAD_ROUNDS 2
/* gPXE, and iPXE under UEFI, may use the same transaction id at every start. An exchange therefore
 * also ends after this time, or when iPXE's count of transmissions in `secs` begins again. */
#define DHCP_CHAINLOAD_EXCHANGE_MS 20000
#define DHCP_CHAINLOAD_KEEP_MS     60000 /* from one exchange to the next of a loop */

/* Zero-initialise. */
struct dhcp_chainloads {
	struct dhcp_chainload {
		uint64_t key;         /* a hash of the client and its profile */
		uint64_t began_ms;    /* of the last exchange, by dhcp_view.boot_ms */
		uint64_t discover_ms; /* of its last DISCOVER, */
		uint16_t waited_s;    /* which had this in `secs` */
		uint32_t xid;
		unsigned rounds;
	} slot[DHCP_CHAINLOAD_SLOTS];
};

/* Records a decision. Returns true if it would continue a loop, so that the client must be treated
 * as chainloaded. */
bool dhcp_chainload_loops(struct dhcp_chainloads *chainloads, const struct dhcp_request *request,
	const struct boot_decision *decision, uint64_t boot_ms);

#endif
