/* node/failover/segment/segment_neighbours.h: the size and the overflows of the kernel's neighbour tables.
 *
 * The kernel needs an entry for each machine on the segment that it sends a file to, and drops the
 * packet if the table is full. There is one table per address family for all network namespaces.
 * rtnetlink reports them everywhere; /proc does not, in a container or under the systemd unit. The
 * request may wait for a kernel lock, so a worker thread makes it, every few seconds.
 */
#ifndef NODE_FAILOVER_SEGMENT_SEGMENT_NEIGHBOURS_H
#define NODE_FAILOVER_SEGMENT_SEGMENT_NEIGHBOURS_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

struct nlmsghdr;
struct segment_neighbours;

struct segment_neighbour_table {
	uint32_t max; /* gc_thresh3; 0: not known */
	uint32_t entries;
	uint64_t overflows; /* entries that were refused */
};

/* Updates tables[is IPv6] from one message of an RTM_GETNEIGHTBL dump. Pure. */
void segment_neighbours_parse(
	const struct nlmsghdr *message, struct segment_neighbour_table tables[2]);

/* Loop thread, as the rest. */
struct segment_neighbours *segment_neighbours_open(uv_loop_t *loop);
/* The newest reading; the overflows are counted from the first one. */
struct segment_neighbour_table segment_neighbours_get(
	const struct segment_neighbours *neighbours, bool is6);
void segment_neighbours_close(struct segment_neighbours *neighbours);

#endif
