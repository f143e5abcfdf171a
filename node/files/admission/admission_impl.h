/* node/files/admission/admission_impl.h: what the files of this folder share. The functions below
 * require the lock. */
#ifndef NODE_FILES_ADMISSION_ADMISSION_IMPL_H
#define NODE_FILES_ADMISSION_ADMISSION_IMPL_H

#include "node/files/admission/admission.h"

#include <sys/queue.h>

/* ---- admission_slots.c: the downloads, and the machines that are about to start one */

struct admission_slots {
	LIST_HEAD(, admission_flow) flows; /* with bytes that are not acknowledged yet */
	struct admission_reservation *reservations;
	size_t reservation_count;
	/* Each flow that is not between two files of its machine is in one of these. */
	uint32_t admitted, unasked, slow;
	uint32_t silent;          /* slow flows that acknowledge nothing */
	uint32_t overtaking;      /* admitted flows and reservations that have passed the queue */
	uint32_t lasting;         /* flows of the first two kinds that have run for a second */
	uint64_t left_bytes;      /* of flows of the first two kinds */
	uint64_t slow_left_bytes; /* of the slow downloads that are not silent */
	uint64_t round_trips_us;  /* their sum, likewise */
	uint64_t reserved_bytes;
	uint64_t begun, ticks;                    /* flows and ticks so far */
	uint64_t pace_bytes_per_s;                /* of each flow; 0: no limit */
	uint64_t sent_bytes, retransmitted_bytes; /* they grow until the caller clears them */
};

void admission_slots_reserve(struct admission_slots *slots, const struct admission_request *request,
	bool overtakes, uint64_t now_ms);
bool admission_slots_is_reserved(
	const struct admission_slots *slots, const struct admission_request *request);
bool admission_slots_serve_subnet(
	const struct admission_slots *slots, ipaddr network_ip, unsigned prefix_len);
/* The shortest round trip that any flow has had; UINT32_MAX if there is none. */
uint32_t admission_slots_least_round_trip_us(const struct admission_slots *slots);
void admission_slots_begin(struct admission_slots *slots, struct admission_flow **kept, int fd,
	ipaddr client_ip, uint64_t bytes);
void admission_slots_sent(
	struct admission_slots *slots, struct admission_flow *flow, uint64_t now_ms);
void admission_slots_close(struct admission_slots *slots, struct admission_flow *flow);
void admission_slots_pace(struct admission_slots *slots, uint64_t bytes_per_s);
/* Queries the kernel about each flow. Several hundred flows take turns, also in changing their pace. */
void admission_slots_tick(struct admission_slots *slots, uint64_t elapsed_ms, uint64_t now_ms);

/* ---- admission_queue.c: the machines that wait. Pure, except for `wake`. */

enum admission_state {
	ADMISSION_AWAY,   /* between two requests */
	ADMISSION_HELD,   /* its request sleeps */
	ADMISSION_CALLED, /* its request was woken, and a slot is kept for it */
	ADMISSION_STATES
};

struct admission_waiter {
	uint64_t key, bytes;
	int64_t rank; /* the lowest is first */
	enum admission_state state;
	uint64_t until_ms; /* of that state */
	uint64_t news_due_ms;
	uint32_t bypasses; /* consecutive requests that the downloads' queue has not delayed */
	void (*wake)(void *ctx);
	void *ctx;
	struct admission_host host;
};

struct admission_queue {
	struct admission_waiter *waiters; /* by rank */
	size_t count;
	uint32_t in_state[ADMISSION_STATES];
	uint64_t bytes;
};

/* A waiter is valid until the next one enters or leaves. Returns NULL if there is none. */
struct admission_waiter *admission_queue_find(const struct admission_queue *queue, uint64_t key);
/* Finds or adds the machine. Returns NULL if the queue is full. */
struct admission_waiter *admission_queue_enter(
	struct admission_queue *queue, const struct admission_request *request, uint64_t now_ms);
void admission_queue_leave(struct admission_queue *queue, struct admission_waiter *waiter);
/* Does not call `wake`. */
void admission_queue_set_state(
	struct admission_queue *queue, struct admission_waiter *waiter, enum admission_state state);
uint64_t admission_queue_bytes_ahead(
	const struct admission_queue *queue, const struct admission_waiter *waiter);
/* Wakes the first `count` requests that are held. */
void admission_queue_call(struct admission_queue *queue, uint32_t count);
/* Wakes the requests that were held long enough, and forgets the machines that have not returned. */
void admission_queue_tick(struct admission_queue *queue, uint64_t now_ms);

#endif
