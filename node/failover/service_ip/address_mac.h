/* node/failover/service_ip/address_mac.h: service addresses with hardware addresses of their own.
 *
 * Some boot programs (GRUB 2.06) resolve the address once and send to that hardware address ever after.
 * Where the cluster's setting service-mac says so, it therefore moves with the service address: the
 * next holder's announcement teaches the switches where it is now, and those machines go on.
 *
 *   setting, trial passed (address_trial.h) --> nftables: shown
 *   held here --> the interface takes frames for it, until it is left or this process ends
 *
 * Where anything of this does not work, service addresses have the interface's own, as without the
 * setting. A machine that knows the other one is heard still, as long as this process lives.
 *
 * Edge, on the loop, without callbacks.
 */
#ifndef NODE_FAILOVER_SERVICE_IP_ADDRESS_MAC_H
#define NODE_FAILOVER_SERVICE_IP_ADDRESS_MAC_H

#include "proto/base/ip.h"
#include "store/replica/replica.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct address_macs;

struct address_macs_input {
	uint64_t now_ms;
	const char *additional; /* as in address_config */
	int interface_index;
	bool has_link;
	const ipaddr *ips; /* service addresses; at most HOLD_SLOTS_MAX */
	size_t count;
};

/* What an earlier life of this node left in the kernel is gone when it returns. table, data_dir
 * and replica are borrowed. */
struct address_macs *address_macs_new(const char *interface, const char *table,
	const char *data_dir, const struct replica *replica);
/* Call every 50 ms. true: service addresses have other hardware addresses than before: those that
 * are held are to be announced. */
bool address_macs_step(struct address_macs *macs, const struct address_macs_input *input);
/* This machine is about to have the address, or has it: frames to its hardware address are taken
 * in. Cheap when they are already. Here and below NULL is allowed, and `ip` may be 0. */
void address_macs_take(struct address_macs *macs, ipaddr ip);
void address_macs_leave(struct address_macs *macs, ipaddr ip);
Pxe__ServiceMacLack address_macs_lack(const struct address_macs *macs);
/* The table goes, too. */
void address_macs_free(struct address_macs *macs);

#endif
