/* ctl/lease/lease_send.h: gives the leases of a list to the cluster: many in a request, several
 * requests under way.
 *
 *   waiting --sent--> under way --> taken, known, refused
 *      ^                  |  the node is gone, is busy, or has no quorum
 *      '------------------'
 *
 * A node skips what the cluster knows already, so what was broken off is begun anew at little cost.
 */
#ifndef CTL_LEASE_LEASE_SEND_H
#define CTL_LEASE_LEASE_SEND_H

#include "ctl/cli/ctl.h"
#include "ctl/lease/lease_import.h"

#define LEASE_TOLD_MAX 20 /* refused ones, and lines, that are told one by one */

struct lease_sent {
	size_t taken, known, refused;
	/* Among the refused, as far as the nodes say: their address is in no subnet, or another
	 * machine's. */
	size_t no_subnet, in_use;
	size_t remembered; /* ended leases, whose machines get those addresses again */
	size_t older;      /* leases of machines that have a newer one; not sent */
	size_t left; /* not asked for, since nobody would have answered, or it was broken off */
};

/* Sends what runs at `now_s` and then what has ended, and tells of each running lease that is left out on err, in the order of the
 * file. is_trial: only asks what would become of them. CTL_OK, whatever was refused; else why it
 * stopped, which is told. Blocks, and stops early when ctl_is_ending(). */
int lease_send(struct ctl *ctl, struct import *im, struct lease_list *list, uint64_t now_s,
	bool is_trial, struct lease_sent *ret_sent);

#endif
