/* node/failover/reset/tcp_search.h: the probes that make a silent client report its position, also through
 * a firewall that checks TCP windows. Pure. README.md explains the three kinds. */
#ifndef NODE_FAILOVER_RESET_TCP_SEARCH_H
#define NODE_FAILOVER_RESET_TCP_SEARCH_H

#include "proto/wire/packet/tcp_segment.h"

#define TCP_SEARCH_BURST 64u

/* All zero at first. */
struct tcp_search {
	int64_t due_ms; /* of the next round */
	unsigned rounds, sweeps;
	uint32_t next, count; /* probes of the present sweep */
};

/* One probe that lies behind the client's position. */
struct tcp_segment tcp_search_probe(const struct tcp_connection *ends, bool has_syn);
/* Returns the number of probes to send now. The client is at most `reach` bytes ahead of ends->numbers;
 * 0 suspends the sweeps. Call it about every 20 ms. */
size_t tcp_search_step(struct tcp_search *search, const struct tcp_connection *ends, uint32_t reach,
	int64_t now_ms, struct tcp_segment ret_probes[TCP_SEARCH_BURST]);

#endif
