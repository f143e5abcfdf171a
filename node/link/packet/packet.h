/* node/link/packet/packet.h: packet sockets of one interface: frames that no UDP socket would see, or
 * that have no port at all (ARP).
 *
 * Edge: system calls, no decisions; nothing blocks. The kernel passes only what the filter lets
 * through, and never a frame that this machine sent itself. Bodies are those after the Ethernet
 * header.
 */
#ifndef NODE_LINK_PACKET_PACKET_H
#define NODE_LINK_PACKET_PACKET_H

#include <linux/filter.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <uv.h>

#define PACKET_FILTER_MAX 32
#define PACKET_BATCH      64
#define PACKET_PORTS_MAX  4

struct packet_filter {
	struct sock_filter code[PACKET_FILTER_MAX];
	unsigned short count; /* 0: everything of the ethertype; not for IP */
};

struct packet_frame {
	size_t bytes;
	uint8_t mac[6];    /* who sent it */
	bool has_mac;      /* the link is Ethernet */
	bool to_us;        /* to our hardware address, not to everybody */
	bool has_checksum; /* the UDP checksum is filled in already */
	uint64_t age_ms;   /* since the kernel had it */
};

/* IPv4 datagrams of UDP, no fragments, that go to one of `ports` (and come from `source_port`; 0:
 * any). At most PACKET_PORTS_MAX ports. Pure. */
void packet_filter_udp(uint16_t source_port, const uint16_t *ports, size_t count,
	struct packet_filter *ret_filter);

/* IPv6 datagrams of UDP, without extension headers, to this port of a multicast group or of an address
 * in fe00::/8, which holds the link-local ones. Pure. */
void packet_filter_udp6_on_link(uint16_t port, struct packet_filter *ret_filter);

/* ARP of machines that have an address, not the questions of those that look for one. Pure. */
void packet_filter_arp_holders(struct packet_filter *ret_filter);

/* Signs that the switch port forwards: ARP, the nodes' own frames, IPv4 broadcasts, and IPv6 packets
 * with which hosts look for each other. A blocked port still delivers spanning tree, LLDP, and what a
 * Linux bridge's port sends for itself. For a socket of ETHERTYPE_IP. Pure. */
void packet_filter_forwarded(struct packet_filter *ret_filter);

/* The nodes' own frames of one kind (proto/wire/packet/node_frame.h). Pure. */
void packet_filter_node_frames(uint8_t kind, struct packet_filter *ret_filter);

/* A socket that receives, and may send, frames of the ethertype. Descriptor or negative errno. */
__attribute__((warn_unused_result)) int packet_open(
	int interface_index, uint16_t ethertype, const struct packet_filter *filter);

/* The destination of a frame for a MAC address or, if `to` is NULL, for all. Pure. */
struct sockaddr_ll packet_address(int interface_index, uint16_t ethertype, const uint8_t *to);

/* Sends a frame to a MAC address or, if `to` is NULL, to all. 0 or negative errno. */
int packet_send(int fd, int interface_index, uint16_t ethertype, const uint8_t *to,
	const void *body, size_t bytes);

/* To another interface, or the same one that was made anew. 0 or negative errno. */
int packet_bind(int fd, int interface_index, uint16_t ethertype);

/* For a callback of libuv with a negative status: an interface that goes down leaves an error on
 * its sockets, at which libuv stops watching them. Takes that error away and watches on, so that
 * the socket hears again when the interface is back. */
void packet_watch_on(uv_poll_t *poll, uv_poll_cb on_readable);

/* One frame's body. 1; 0: nothing there, or not for us (then there may be more: see *ret_more);
 * negative errno. A body longer than capacity is cut. */
int packet_receive(
	int fd, uint8_t *ret_body, size_t capacity, struct packet_frame *ret_frame, bool *ret_more);

/* The same for many frames in one system call; returns how many. Body i is at ret_bodies + i *
 * capacity. A frame that is not for us has 0 bytes. */
size_t packet_receive_batch(int fd, int interface_index, uint8_t *ret_bodies, size_t capacity,
	struct packet_frame ret_frames[PACKET_BATCH]);

/* Since the kernel had a message of any socket with SO_TIMESTAMPNS. */
uint64_t packet_age_ms(struct msghdr *message);

/* The interface's hardware address. 0 or negative errno: none, or not Ethernet. */
int packet_mac(const char *interface, uint8_t ret_mac[6]);

/* A worker takes `fd` and closes it: the kernel needs some 10 ms for that, which a loop that serves
 * does not have. Without memory it is closed here, and that blocks. */
void packet_close_soon(uv_loop_t *loop, int fd);

/* Makes room in a socket for a storm of some thousand clients. A failure is harmless. */
void packet_buffer_enlarge(int fd);

/* Lets DHCP and probes overtake the downloads that fill a port.
 * For any socket. It sets the priority in this host's queue and, where the kernel writes the IP header,
 * the same TOS as replication has. A failure is harmless. */
void packet_priority_raise(int fd);

#endif
