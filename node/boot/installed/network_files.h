/* node/boot/installed/network_files.h: a network as the files of three network managers. Pure, but uses
 * the heap. The network must have no problem.
 *
 * The cluster identifies a client by the MAC address of its frames. The DHCP identifiers and the
 * link-local address are derived from that address too, because a relay may pass on nothing else.
 */
#ifndef NODE_BOOT_INSTALLED_NETWORK_FILES_H
#define NODE_BOOT_INSTALLED_NETWORK_FILES_H

#include "node/boot/installed/network.h"
#include "node/boot/installed/system_files.h"
#include "proto/base/strbuf.h"

#define NETWORK_MONITOR_MS  100 /* how often a bond checks the carrier of its cards */
#define NETWORK_HASH_POLICY "layer3+4"

/* Version 2, which cloud-init also accepts as network-config. Heap. */
char *network_netplan_text(const struct network *network);
void network_netplan_add(const struct network *network, struct system_files *files);

void network_keyfiles_add(const struct network *network, struct system_files *files);
void network_keyfiles_add_link(
	const struct network *network, const struct network_link *link, struct system_files *files);

/* Also adds resolv.conf, which netplan needs as well. */
void network_networkd_add(const struct network *network, struct system_files *files);
void network_networkd_add_link(
	const struct network *network, const struct network_link *link, struct system_files *files);
/* The sections of a .network file for DHCPv6 and router advertisements. */
void network_networkd_add_ip6(const struct network_link *link, struct strbuf *out);

/* DHCP on a link does not supply the default route if another link or a static route does. */
static inline bool network_takes_router(const struct network_link *link, bool is6)
{
	const struct network_family *family = &link->family[is6];

	return !family->is_used || (family->has_default_route && family->gateway == 0);
}

#endif
