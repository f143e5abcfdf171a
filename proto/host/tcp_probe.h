/* proto/host/tcp_probe.h: does any of several TCP ports accept a connection?
 *
 * Edge: it connects to all of them at once, and closes the connections without sending. It blocks.
 */
#ifndef PROTO_HOST_TCP_PROBE_H
#define PROTO_HOST_TCP_PROBE_H

#include "proto/base/ip.h"

#include <stddef.h>
#include <stdint.h>

#define TCP_PROBE_MAX 32

struct tcp_probe_target {
	ipaddr ip;
	uint16_t port;
};

/* Returns the index of a target that has accepted. Otherwise it returns -ETIMEDOUT if all have refused
 * or wait_ms has passed, or another negative errno if a socket could not be created. */
int tcp_probe(const struct tcp_probe_target *targets, size_t count, unsigned wait_ms);

#endif
