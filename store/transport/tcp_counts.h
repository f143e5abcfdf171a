/* store/transport/tcp_counts.h: the kernel's counters of a TCP connection.
 *
 * This is a file of its own because they need linux/tcp.h, which conflicts with libuv's headers.
 */
#ifndef STORE_TRANSPORT_TCP_COUNTS_H
#define STORE_TRANSPORT_TCP_COUNTS_H

#include <stdbool.h>
#include <stdint.h>

struct tcp_counts {
	uint32_t sent, retransmitted; /* segments with data */
	uint64_t acked_bytes;
	uint32_t unanswered_ms; /* since the last acknowledgement; 0 if none is due */
	bool is_held_up;        /* by a loss, or by its window */
};

/* Returns false unless `fd` is an established TCP connection. */
bool tcp_counts_get(int fd, struct tcp_counts *ret_counts);

#endif
