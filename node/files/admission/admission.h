/* node/files/admission/admission.h: which machines may start their downloads from this node now, which
 * wait, and which are better off at another node. README.md has the design.
 *
 * Any thread may call these functions. now_ms is CLOCK_MONOTONIC.
 */
#ifndef NODE_FILES_ADMISSION_ADMISSION_H
#define NODE_FILES_ADMISSION_ADMISSION_H

#include "proto/base/ip.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ADMISSION_PEERS_MAX   16
#define ADMISSION_HOST_BYTES  64
#define ADMISSION_FLOW_BYTES  (64u << 10) /* a smaller response is not a download */
#define ADMISSION_LIGHT_LOAD  24u /* downloads that start at once, unless the port looks full */
#define ADMISSION_LIGHT_FIRST 6u  /* the same, while the port may be far slower than a peer's */

struct admission;
struct admission_flow;

struct admission *admission_new(void);
/* All flows must be closed. */
void admission_free(struct admission *admission);

/* ---- machines */

struct admission_request {
	uint64_t key; /* identifies the machine; not 0 */
	ipaddr ip;    /* from which it will download */
	uint64_t bytes;
	uint64_t waited_ms;     /* at any node, as the machine says; it decides only the order */
	uint32_t round_trip_us; /* of its connection; 0: not known */
	bool has_begun;         /* it continues a job, and goes before those that would begin one */
	bool was_moved;         /* another node has just sent it here */
	bool was_held;          /* this request was woken after admission_hold() */
	const char *host;       /* its name, or "" */
	ipaddr network_ip;      /* of its subnet; 0: not known */
	unsigned prefix_len;
	uint64_t peers[ADMISSION_PEERS_MAX]; /* the members to which it can be sent; 0: unused */
};

enum admission_verdict {
	ADMISSION_START,
	ADMISSION_WAIT, /* it is to repeat its request after pause_s */
	ADMISSION_MOVE, /* it is to repeat its request at `peer` */
};

struct admission_answer {
	enum admission_verdict verdict;
	unsigned pause_s; /* 0: its turn is near, so its request may be held */
	size_t ahead;     /* machines */
	bool is_news;     /* its waiting has not been reported recently */
	uint64_t peer;
};

/* Returns 0 unless `fd` is a TCP socket. */
uint32_t admission_round_trip_us(int fd);
struct admission_answer admission_ask(
	struct admission *admission, const struct admission_request *request, uint64_t now_ms);
/* Calls `wake` once, when the machine's turn has come or after about two seconds. That may happen
 * before this function returns. `wake` runs on any thread, and must not call this module. */
void admission_hold(struct admission *admission, uint64_t key, void (*wake)(void *ctx), void *ctx,
	uint64_t now_ms);
/* The request that was held has ended. `wake` is not called afterwards. */
void admission_release(struct admission *admission, uint64_t key, const void *ctx);

/* ---- connections, whether or not their machines have asked */

/* A response of `bytes` begins on a TCP socket. *flow is NULL at the connection's first one. */
void admission_flow_begin(struct admission *admission, struct admission_flow **flow, int fd,
	ipaddr client_ip, uint64_t bytes);
/* The kernel has the whole response. `flow` may be NULL, here and below. */
void admission_flow_sent(struct admission *admission, struct admission_flow *flow, uint64_t now_ms);
/* Must precede the closing of the socket. */
void admission_flow_close(struct admission *admission, struct admission_flow *flow);

/* ---- the node */

struct admission_peer {
	uint64_t id; /* 0: unused */
	uint64_t backlog_bytes, capacity_bytes_per_s;
};

struct admission_cluster {
	uint32_t fixed_slots;      /* Settings.downloads */
	uint64_t retransmitted;    /* segments of replication so far */
	bool has_lagging_follower; /* only on the leader */
	struct admission_peer peers[ADMISSION_PEERS_MAX];
};

/* The fields of PeerStatus, and two for the metrics. */
struct admission_load {
	uint32_t downloads, waiting, slots;
	bool is_saturated;
	uint64_t backlog_bytes, capacity_bytes_per_s, moved;
};

/* Four times a second. No machine has to wait before the first call. */
void admission_tick(
	struct admission *admission, const struct admission_cluster *cluster, uint64_t now_ms);
struct admission_load admission_get_load(struct admission *admission);

struct admission_host {
	char name[ADMISSION_HOST_BYTES];
};

/* The named hosts that wait. The caller frees the list. */
struct admission_host *admission_get_hosts(struct admission *admission, size_t *ret_count);

#endif
