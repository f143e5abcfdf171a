/* node/lease/dhcp6/dhcp6_socket.h: the kernel's side of the DHCPv6 server: port 547 of one interface,
 * packets in batches.
 *
 * Edge: system calls, no decisions. Nothing blocks. Each packet arrives once:
 *
 *   packet socket   to ff02::1:2, and from clients to our link-local address, with the sender's MAC
 *                   address; sends the replies to these
 *   UDP socket      all else that is sent to one of our addresses or to ff05::1:3; sends all other replies
 *   a third socket  only joins ff02::1:2, so that cards and switches let it through
 */
#ifndef NODE_LEASE_DHCP6_DHCP6_SOCKET_H
#define NODE_LEASE_DHCP6_DHCP6_SOCKET_H

#include "node/lease/dhcp/protocol/dhcp_reply.h"
#include "node/lease/dhcp/protocol/dhcp_view.h"
#include <uv.h>

struct dhcp6_socket;

struct dhcp6_socket_config {
	uv_loop_t *loop;
	int interface_index;
	void *ctx;
	void (*on_packets)(void *ctx, struct dhcp_input *input, size_t count);
	/* After each reply was given to the kernel; `error` is 0 or an errno. */
	void (*on_sent)(void *ctx, const struct dhcp_reply *reply, int error);
};

/* 0, or a negative errno: -EAFNOSUPPORT on a host without IPv6, -EADDRINUSE. */
__attribute__((warn_unused_result)) int dhcp6_socket_open(
	const struct dhcp6_socket_config *config, struct dhcp6_socket **ret_socket);
/* Sends the queue. The port is free on return; memory goes when the loop has run once more. NULL is
 * allowed. */
void dhcp6_socket_close(struct dhcp6_socket *socket);

/* Looks up the link-local address that frames are sent from; call it now and then. Until there is
 * one, replies leave by UDP. */
void dhcp6_socket_refresh(struct dhcp6_socket *socket);

/* Queues a copy; sends the queue first if it is full. */
void dhcp6_socket_queue(struct dhcp6_socket *socket, const struct dhcp_reply *reply);
/* Sends the queue. What the kernel does not take is lost: clients retransmit. */
void dhcp6_socket_flush(struct dhcp6_socket *socket);

#endif
