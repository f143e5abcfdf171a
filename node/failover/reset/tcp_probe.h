/* node/failover/reset/tcp_probe.h: a raw socket that sends single TCP segments from a service
 * address, and receives a copy of those that arrive there. Edge; nothing blocks. */
#ifndef NODE_FAILOVER_RESET_TCP_PROBE_H
#define NODE_FAILOVER_RESET_TCP_PROBE_H

#include "node/failover/reset/tcp_search.h"

#define TCP_PROBE_PORTS_MAX 250u

/* The socket, or a negative errno. */
int tcp_probe_open(ipaddr local_ip);
/* Receives only from these ports, because running downloads would flood the socket. With a count above
 * TCP_PROBE_PORTS_MAX it receives everything, and `ports` is not read. */
void tcp_probe_select(int fd, ipaddr local_ip, const uint16_t *ports, size_t count);
/* Sends the probes of tcp_search_step(), and returns their number. */
size_t tcp_probe_search(int fd, struct tcp_search *search, const struct tcp_connection *ends,
	uint32_t reach, int64_t now_ms);
/* Answers a segment of a client with a reset. */
void tcp_probe_reset(int fd, const struct tcp_segment *reply);
/* Sends from an address that this host does not have, on the route to `via_ip`. Any reply goes to the
 * address's owner. */
void tcp_probe_send_unowned(const struct tcp_segment *segment, ipaddr via_ip);
/* 0; -EBADMSG for a malformed segment; another negative errno if there is none. */
int tcp_probe_receive(int fd, ipaddr local_ip, struct tcp_segment *ret_segment);

#endif
