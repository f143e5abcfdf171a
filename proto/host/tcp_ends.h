/* proto/host/tcp_ends.h: between whom an accepted TCP connection is. */
#ifndef PROTO_HOST_TCP_ENDS_H
#define PROTO_HOST_TCP_ENDS_H

#include "proto/wire/packet/tcp_segment.h"

#include <stdbool.h>

/* False: the socket is connected to nobody. */
bool tcp_ends_get(int fd, struct tcp_connection *ret_ends);

#endif
