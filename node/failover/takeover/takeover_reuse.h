/* node/failover/takeover/takeover_reuse.h: keeps the record of an earlier connection from matching a new
 * one with the same addresses and ports [P7]. Any thread. */
#ifndef NODE_FAILOVER_TAKEOVER_TAKEOVER_REUSE_H
#define NODE_FAILOVER_TAKEOVER_TAKEOVER_REUSE_H

#include "proto/wire/packet/tcp_segment.h"

struct takeover;

/* Has a recent download had the ends of this new connection? */
bool takeover_reuse_is_found(struct takeover *takeover, const struct tcp_connection *ends);
/* May the request that such a connection has just received be answered? If not, the other nodes are
 * asked to discard their records, and a later call may succeed. */
bool takeover_reuse_clear(struct takeover *takeover, int fd, const struct tcp_connection *ends);

#endif
