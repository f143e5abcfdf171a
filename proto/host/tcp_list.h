/* proto/host/tcp_list.h: the open connections of a TCP server, as other threads see them.
 *
 * The server decides which connections it accepts and evicts; it does so under `lock`.
 */
#ifndef PROTO_HOST_TCP_LIST_H
#define PROTO_HOST_TCP_LIST_H

#include "proto/wire/packet/tcp_segment.h"

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Embedded in the server's own structure. */
struct tcp_list_entry {
	struct tcp_connection ends;
	size_t at; /* index in the list */
};

/* Is the connection at this local address? 0 matches all, and IP6_ANY all IPv6 connections. */
static inline bool tcp_list_is_at(const struct tcp_list_entry *entry, ipaddr local_ip)
{
	return local_ip == 0 || entry->ends.local_ip == local_ip ||
	       (local_ip == IP6_ANY && ip_is6(entry->ends.local_ip));
}

struct tcp_list {
	pthread_mutex_t lock; /* of the next three */
	struct tcp_list_entry **entry;
	size_t count, capacity;
	_Atomic uint64_t
		changes; /* grows with each connection that opens, closes or begins to send */
	/* Called under the lock when the list is no longer empty; may be NULL. */
	void (*on_first)(void *ctx);
	void *ctx;
};

void tcp_list_init(struct tcp_list *list);
void tcp_list_fini(struct tcp_list *list);

/* The caller of these three holds the lock. tcp_list_add() returns false if memory is short. */
bool tcp_list_add(struct tcp_list *list, struct tcp_list_entry *entry);
void tcp_list_remove(struct tcp_list *list, const struct tcp_list_entry *entry);
size_t tcp_list_count_of_client(const struct tcp_list *list, ipaddr client_ip);

/* These three take the lock. tcp_list_get() copies at most `max` and returns how many. */
size_t tcp_list_count(struct tcp_list *list);
size_t tcp_list_get(struct tcp_list *list, struct tcp_connection *ret_ends, size_t max);
void tcp_list_set_numbers(
	struct tcp_list *list, struct tcp_list_entry *entry, struct tcp_numbers numbers);

/* False: the socket is connected to nobody. */
bool tcp_ends_get(int fd, struct tcp_connection *ret_ends);

#endif
