/* ctl/image/root/root_network.h: files that are added to a root file system with systemd, so that its
 * network manager does not remove the address that an NFS root is read through. A machine without
 * that address hangs at its next read from the root, at the latest when it shuts down. Pure.
 *
 *   ifupdown          runs ifdown at shutdown, also for the "manual" stanza that live-boot writes
 *   dhclient          gives the address a lifetime when it renews, and removes it with the lease
 *   systemd-networkd  removes the initrd's address when it starts and its own when it stops; it
 *                     does not recognise an NFS root below an overlay
 *   NetworkManager    needs nothing: it leaves an externally configured device alone
 *
 * The files have no effect on a machine whose root is in memory.
 */
#ifndef CTL_IMAGE_ROOT_ROOT_NETWORK_H
#define CTL_IMAGE_ROOT_ROOT_NETWORK_H

#include <stddef.h>

/* In etc/, which systemd searches whether or not /usr is merged. */
#define ROOT_NETWORK_GENERATOR "etc/systemd/system-generators/pxecluster-root-network"

struct root_network_file {
	const char *path; /* as in root_path.h */
	unsigned mode;
	const char *text;
};

/* NULL after the last one. */
const struct root_network_file *root_network_file(size_t index);

#endif
