/* ctl/cluster/others_ask.h: does the cluster that a backup is of live still? Asked before the backup
 * becomes a second one.
 *
 * Edge: connects to the members' TCP doors and closes at once. Blocks.
 */
#ifndef CTL_CLUSTER_OTHERS_ASK_H
#define CTL_CLUSTER_OTHERS_ASK_H

#include "proto/base/ip.h"
#include "proto/msg/records.pb-c.h"

#include <stddef.h>
#include <stdint.h>

#define OTHERS_ASK_WAIT_MS 2000

/* The first member that takes a connection for its peers or for pxectl. Left out: witnesses, which
 * lease nothing, and who is at own_ip, this machine. Borrowed; NULL: nobody did in
 * wait_ms, or all refused. */
const Pxe__Member *others_ask(
	Pxe__Member *const *members, size_t count, ipaddr own_ip, unsigned wait_ms);

#endif
