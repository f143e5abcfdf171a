/* node/failover/takeover/takeover_probe.h: a raw socket that sends single TCP segments from a service
 * address, and receives a copy of those that arrive there. Edge; nothing blocks. */
#ifndef NODE_FAILOVER_TAKEOVER_TAKEOVER_PROBE_H
#define NODE_FAILOVER_TAKEOVER_TAKEOVER_PROBE_H

#include "proto/wire/packet/tcp_segment.h"

#define TAKEOVER_PROBE_PORTS_MAX 250u

/* The socket, or a negative errno. */
int takeover_probe_open(ipaddr local_ip);
/* Receives only from these ports, because running downloads would flood the socket. With a count above
 * TAKEOVER_PROBE_PORTS_MAX it receives everything, and `ports` is not read. */
void takeover_probe_select(int fd, ipaddr local_ip, const uint16_t *ports, size_t count);
void takeover_probe_send(int fd, const struct tcp_segment *segment);
/* 0; -EBADMSG for a malformed segment; another negative errno if there is none. */
int takeover_probe_receive(int fd, ipaddr local_ip, struct tcp_segment *ret_segment);

#endif
