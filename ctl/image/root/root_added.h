/* ctl/image/root/root_added.h: the files that a push adds to a root file system with systemd. Pure.
 *
 * The client (root-client.sh) fetches the machine's own files. The others keep the network manager from removing
 * the address through which an NFS root is read, because the machine would hang at its next read:
 *
 *   ifupdown          runs ifdown at shutdown, also for the "manual" stanza that live-boot writes
 *   dhclient          gives the address a lifetime when it renews, and removes it with the lease
 *   systemd-networkd  removes the initrd's address when it starts and its own when it stops; it
 *                     does not recognise an NFS root below an overlay
 *   NetworkManager    needs nothing: it leaves an externally configured device alone
 *
 * These have no effect on a machine whose root is in memory.
 */
#ifndef CTL_IMAGE_ROOT_ROOT_ADDED_H
#define CTL_IMAGE_ROOT_ROOT_ADDED_H

#include <stddef.h>

/* In etc/, which systemd searches whether or not /usr is merged. */
#define ROOT_NETWORK_GENERATOR "etc/systemd/system-generators/pxecluster-root-network"

struct root_added_file {
	const char *path; /* as in root_path.h */
	unsigned mode;    /* 0: it is a link to `text` */
	const char *text;
	enum { ROOT_ADDED_ALWAYS, ROOT_ADDED_FOR_SSH, ROOT_ADDED_FOR_CLIENT } when;
};

/* NULL after the last one. */
const struct root_added_file *root_added_file(size_t index);

#endif
