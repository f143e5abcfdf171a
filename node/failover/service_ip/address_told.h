/* node/failover/service_ip/address_told.h: the connections of HTTP and NFS on service addresses that the other
 * nodes told of.
 *
 * Each node tells its own. Who was away for a moment may have missed what a node told before that
 * was lost; so at each placement the others relay what they were told, and both count: to end a
 * connection twice, or one that is closed, harms nobody. Pure: no clock, no sockets.
 */
#ifndef NODE_FAILOVER_SERVICE_IP_ADDRESS_TOLD_H
#define NODE_FAILOVER_SERVICE_IP_ADDRESS_TOLD_H

#include "proto/msg/peer.pb-c.h"
#include "proto/wire/packet/tcp_segment.h"
#include "store/model/model.h"
#include <stddef.h>
#include <stdint.h>

/* Bytes of a connection in a message, in network order: local address, client's address, local
 * port, client's port. */
#define ADDRESS_TOLD_BYTES         12
#define ADDRESS_TOLD6_BYTES        36
#define ADDRESS_TOLD_MAX           4096u /* connections of one node */
#define ADDRESS_TOLD_NUMBERS_BYTES 12
#define ADDRESS_TOLD_STORAGE_BYTES (ADDRESS_TOLD6_BYTES + ADDRESS_TOLD_NUMBERS_BYTES)

struct address_told_list {
	struct tcp_connection *list; /* on the heap; NULL: none */
	size_t count;
	unsigned age_s;
};

struct address_told_member {
	uint64_t id;      /* 0: unused */
	uint64_t process; /* that sent `own` */
	struct address_told_list own, relayed;
};

/* All zero: nothing was told. */
struct address_told {
	struct address_told_member member[MODEL_MEMBERS_MAX];
};

void address_told_fini(struct address_told *told);
/* All connections of `id`, as it says itself: replaces whatever was known of it. Entries of who is
 * no member in `model` make room; without room or memory it is forgotten. */
void address_told_put(struct address_told *told, const struct model *model, uint64_t id,
	const Pxe__Connections *message);
/* The same as another node was told, not taken back by what `id` itself said before. */
void address_told_relay(struct address_told *told, const struct model *model, uint64_t id,
	const Pxe__Connections *message);

/* Call it every second. It clears the windows of a list that is older than `max_s`. */
void address_told_age(struct address_told *told, unsigned max_s);

/* What is told of a node's own connections: those on service addresses, and of these the first
 * ADDRESS_TOLD_MAX. They move to the front of the list; returns how many. */
size_t address_told_choose(const struct model *model, struct tcp_connection *list, size_t count);

/* Sets ip4, ip6 and numbers of the message. They borrow `storage`, which has
 * ADDRESS_TOLD_STORAGE_BYTES for each connection. */
void address_told_pack(const struct tcp_connection *list, size_t count, uint8_t *storage,
	Pxe__Connections *message);
/* And back. Returns how many. Left out are those past `max`, a last one that is cut short, and IPv6
 * connections with an invalid address. */
size_t address_told_unpack(
	const Pxe__Connections *message, struct tcp_connection *ret_list, size_t max);

#endif
