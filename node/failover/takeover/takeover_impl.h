/* node/failover/takeover/takeover_impl.h: the state that the files of this folder share. */
#ifndef NODE_FAILOVER_TAKEOVER_TAKEOVER_IMPL_H
#define NODE_FAILOVER_TAKEOVER_TAKEOVER_IMPL_H

#include "node/failover/reset/tcp_search.h"
#include "node/failover/takeover/takeover.h"
#include "node/failover/takeover/takeover_record.h"
#include "node/failover/takeover/takeover_stale.h"
#include "proto/base/clock.h"
#include "proto/base/hash_table.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/queue.h>

/* What the event loop reports to the thread of a download, which reads it without the lock. */
struct takeover_sender {
	_Atomic uint64_t limit;  /* as in the record */
	atomic_bool has_heir;    /* some node could continue it */
	atomic_bool is_covered;  /* every running node could */
	atomic_bool is_released; /* it is another node's now */
};

/*   IDLE ----> RESERVING ----> PROBING ----> FOUND ----> IDLE, with a sender
 *     ^            |              |            |
 *     '------------'--------------'------------'  reset, no reply, or the address has left */
enum takeover_phase { TAKEOVER_IDLE, TAKEOVER_RESERVING, TAKEOVER_PROBING, TAKEOVER_FOUND };

/* A record of a connection that another node may still trust, although it may have been replaced here. */
struct takeover_trace {
	uint32_t client_sequence;
	int64_t until_ms;
	struct takeover_trace *older;
};

/* The newest download of one connection, at any node. */
struct takeover_entry {
	struct takeover_record record;
	struct event event;
	int64_t updated_ms;
	LIST_ENTRY(takeover_entry) all;
	LIST_ENTRY(takeover_entry) changed; /* while is_changed */
	bool is_changed;                    /* the peers have yet to be sent the record */
	bool is_shared;                     /* a peer may have a record of this connection */
	struct takeover_trace *traces;
	uint32_t knows_end; /* the peers that have confirmed the end of the record */

	/* While this node sends it. The bits and indexes are those of takeover.peer. */
	struct takeover_sender *sender;
	uint32_t confirmed;
	uint64_t limit[MODEL_MEMBERS_MAX]; /* what each peer's record allows */
	int64_t attached_ms;
	int64_t inherited_until_ms; /* any member may trust an earlier record until then */

	/* While this node takes it over. */
	enum takeover_phase phase;
	LIST_ENTRY(takeover_entry) adopting;
	int placeholder; /* of takeover_socket_reserve(); negative: none */
	int64_t since_ms;
	struct tcp_search search;
	bool is_reported; /* as not taken over */
	struct tcp_segment reply;
};

LIST_HEAD(takeover_list, takeover_entry);

/* Another member that serves files. */
struct takeover_peer {
	uint64_t id; /* 0: unused */
	uint64_t process, stamp_ms;
	int64_t connected_until_ms; /* messages pass in both directions; 0: they never did */
	bool is_running, is_stopping, is_able;
	uint32_t held_slots;                /* as it last reported them */
	int64_t took_ms[MODEL_SERVICE_MAX]; /* it was last seen to acquire that slot's address */
	int64_t unobserved_ms;              /* it may have acquired any address until then */
};

/* A service address that this node has, or is about to add. */
struct takeover_address {
	ipaddr ip; /* 0: unused */
	bool is_held;
	int64_t prepared_ms;
	int probe;          /* of tcp_probe_open(); negative: none */
	uint64_t selection; /* a hash of the ports from which it receives */
	struct takeover_list adopting;
	size_t visited; /* entries at the head of that list that have had their turn */
};

#define TAKEOVER_BUCKETS 16384u

struct takeover {
	struct takeover_config config;
	uv_timer_t timer;
	uv_async_t wake; /* the table is no longer empty */
	uint64_t process;
	bool can_repair;
	atomic_bool is_able; /* also by the setting */
	atomic_bool has_had_address;
	int64_t swept_ms;
	size_t turn;                      /* selects the address that is served next */
	struct takeover_orphans *orphans; /* NULL: none */
	/* The number of entries by their hash, so that most new connections need no lock. */
	_Atomic uint32_t bucket[TAKEOVER_BUCKETS];

	pthread_mutex_t lock; /* of all that follows; the functions below require it */
	struct hash_table table;
	struct takeover_list all, changed;
	uint64_t begun; /* downloads so far */
	struct takeover_peer peer[MODEL_MEMBERS_MAX];
	struct takeover_address address[MODEL_SERVICE_MAX];
	ipaddr slot_ip[MODEL_SERVICE_MAX];
	int64_t observed_ms; /* of takeover_owners_observe() */
	struct takeover_stale stale;
	struct takeover_stats stats;
};

static inline int64_t takeover_now_ms(void)
{
	return (int64_t)(clock_read_us(CLOCK_BOOTTIME) / 1000);
}

/* ---- takeover_owners.c */
/* Notes which peers have acquired an address, or could have done so unnoticed. */
void takeover_owners_observe(
	struct takeover *takeover, const struct replica_view *view, int64_t now_ms);
/* May a third node have accepted another connection that fits the record, after that time? */
bool takeover_owners_may_have_changed(
	const struct takeover *takeover, const struct takeover_record *record, int64_t since_ms);

/* ---- takeover_table.c */
/* False if there is no such entry. This function alone needs no lock. */
bool takeover_table_may_have(const struct takeover *takeover, const struct tcp_connection *ends);
struct takeover_entry *takeover_table_find(
	const struct takeover *takeover, const struct tcp_connection *ends);
struct takeover_entry *takeover_table_add(
	struct takeover *takeover, const struct takeover_record *record);
void takeover_table_remove(struct takeover *takeover, struct takeover_entry *entry);
/* The peers are sent its record with the next tick. */
void takeover_table_publish(struct takeover *takeover, struct takeover_entry *entry);
/* Ends the download in this node's name, whichever node has served it. */
void takeover_table_end(struct takeover *takeover, struct takeover_entry *entry);
/* Another node may have the entry's present record. */
void takeover_table_trace(struct takeover_entry *entry, int64_t now_ms);
void takeover_table_expire_traces(struct takeover_entry *entry, int64_t now_ms);
/* This node sends the download from now on. is_inherited: other nodes may have an earlier record. */
void takeover_table_attach(struct takeover *takeover, struct takeover_entry *entry,
	struct takeover_sender *sender, bool is_inherited);
/* Makes its sender, if there is one, drop the connection without a word to the client. */
void takeover_table_release(struct takeover_entry *entry);
/* Derives the sender's limit and coverage from what the peers have confirmed. */
void takeover_table_review(
	const struct takeover *takeover, struct takeover_entry *entry, int64_t now_ms);
/* NULL: this node neither has the address nor is adding it. 0 finds an unused one. */
struct takeover_address *takeover_table_address(struct takeover *takeover, ipaddr ip);
/* Leaves the phase IDLE if this node has the entry's address, and returns to it. */
void takeover_table_begin_adoption(struct takeover *takeover, struct takeover_entry *entry);
void takeover_table_end_adoption(struct takeover_entry *entry);

/* ---- takeover_download.c */
/* The download of a socket that was rebuilt from the entry's record. */
struct takeover_download *takeover_download_adopt(struct takeover *takeover,
	struct takeover_entry *entry, int fd, const struct takeover_resume *resume);
/* Publishes the present position of a download that this node sends. */
void takeover_download_hand_over(struct takeover *takeover, struct takeover_entry *entry);

/* ---- takeover_peers.c */
/* Follows the members and their addresses, and sends each a sign of life. */
void takeover_peers_greet(struct takeover *takeover);
void takeover_peers_send_changes(struct takeover *takeover);
void takeover_peers_on_message(
	struct takeover *takeover, uint64_t from, const Pxe__Continuations *message);

#endif
