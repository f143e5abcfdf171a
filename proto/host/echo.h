/* proto/host/echo.h: ICMP echo requests of a given size to one IPv4 host. They are never fragmented.
 *
 * Edge; nothing blocks. It requires CAP_NET_RAW.
 */
#ifndef PROTO_HOST_ECHO_H
#define PROTO_HOST_ECHO_H

#include "proto/base/ip.h"

#include <stdint.h>

/* Sizes include the IP header. */
#define ECHO_BYTES_MIN 64u
#define ECHO_BYTES_MAX 9216u

/* Returns a descriptor, which the caller closes, or -1. */
int echo_open(const char *interface, ipaddr ip);
void echo_send(int fd, uint16_t bytes);
/* Reads the replies that have arrived. Returns the size of the largest, or 0. */
uint16_t echo_receive(int fd);

#endif
