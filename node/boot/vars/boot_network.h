/* node/boot/vars/boot_network.h: the network that the configuration gives a machine's installed system
 * (installed/network.h). Pure, but uses the heap. */
#ifndef NODE_BOOT_BOOT_NETWORK_H
#define NODE_BOOT_BOOT_NETWORK_H

#include "node/boot/installed/network.h"
#include "node/boot/installed/system_files.h"
#include "node/boot/vars/boot_vars.h"
#include "proto/rule/variable/own_network.h"

/* Is the host bonded, or has one of its subnets a setting for installed systems? This is cheap, and
 * false if BOOT_NETWORK_OWN is set. */
bool boot_network_is_wanted(const struct boot_vars *vars);

/* Never NULL; release it with free(). It borrows from the source. */
struct network *boot_network_new(const struct boot_vars *vars);

/* Adds lines for a network that is wanted. */
void boot_network_explain(const struct boot_vars *vars, Pxe__BootExplanation *explanation);

/* The host's first reservation in an untagged subnet, which is where it presumably boots; 0: none. */
ipaddr boot_network_untagged_ip(const struct boot_source *source, const Pxe__Host *host);

/* Adds the files for a diskless system's further cards, for NetworkManager and for systemd-networkd. Its initrd
 * has configured the card that booted. */
bool boot_network_add_devices(
	const struct boot_vars *vars, struct system_files *files, struct diag *ret_problem);

#endif
