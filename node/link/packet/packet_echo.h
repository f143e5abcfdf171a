/* node/link/packet/packet_echo.h: small ICMP and ICMPv6 echo requests to any number of hosts, from one
 * socket.
 *
 * Edge; nothing blocks. It requires CAP_NET_RAW.
 */
#ifndef NODE_LINK_PACKET_PACKET_ECHO_H
#define NODE_LINK_PACKET_PACKET_ECHO_H

#include "proto/base/ip.h"

/* Requests leave by the interface, and replies are accepted from any. Returns a descriptor, which the
 * caller closes, or a negative errno. */
__attribute__((warn_unused_result)) int packet_echo_open(const char *interface, bool is6);
/* Selects the outgoing interface again, which may have been recreated. 0 or negative errno. */
int packet_echo_route(int fd, bool is6, int interface_index);
/* 0 or negative errno. */
int packet_echo_send(int fd, ipaddr ip);
/* Reads at most `max` packets, and reports the sender of each reply to such a request. */
void packet_echo_receive(int fd, unsigned max, void (*on_reply)(void *ctx, ipaddr ip), void *ctx);

#endif
