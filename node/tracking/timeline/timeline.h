/* node/tracking/timeline/timeline.h: the boots of machines, put together from the events of all nodes.
 *
 * Pure; one allocation, stated limits: the oldest boots make room. Times are cluster time.
 *
 * timeline_verdict.h has the states of a boot. The result depends only on the sequence of calls, so a
 * node that repeats them from its files after a restart arrives at the same boots.
 *
 * A DISCOVER begins a boot when the machine was silent for TIMELINE_AGAIN_MS, or had got further
 * than its firmware goes: past the address for the firmware itself, past the loader for an iPXE
 * that was loaded. Firmware that goes on to the other address family before a kernel was fetched
 * continues its boot. Events may come late and out of order: steps stand in order of time.
 * What an operator or a rollout does is part of no boot.
 */
#ifndef NODE_TRACKING_TIMELINE_TIMELINE_H
#define NODE_TRACKING_TIMELINE_TIMELINE_H

#include "node/tracking/timeline/timeline_tries.h"
#include "node/tracking/timeline/timeline_verdict.h"
#include "proto/base/ip.h"
#include "proto/msg/admin.pb-c.h"
#include "proto/msg/event.pb-c.h"
#include "proto/rule/field/storm.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TIMELINE_BOOTS      8192 /* STORM_MACHINES, and room for those that boot twice */
#define TIMELINE_STEPS      200  /* of one boot; the rest is left out, but for its end */
#define TIMELINE_POOL       (32 * STORM_MACHINES) /* steps of all boots; one has about 20 */
#define TIMELINE_NODES      32                    /* names of nodes; of more, steps say none */
#define TIMELINE_TEXT_BYTES 112
#define TIMELINE_AGAIN_MS   60000

struct timeline;

struct timeline_step {
	uint64_t at_ms, bytes;
	uint32_t took_ms;
	uint32_t next; /* 1 + place in the pool; 0: the last */
	Pxe__EventKind kind;
	Pxe__BootStage stage;
	uint8_t node; /* see timeline_node_name() */
	bool by_ipxe;
	uint64_t number;
	char text[TIMELINE_TEXT_BYTES];
};

struct timeline_boot {
	uint64_t serial; /* counts the boots in the order in which they began, from 1 */
	uint8_t mac[16];
	uint8_t mac_bytes; /* 0: free */
	char host[64];     /* as the events say */
	ipaddr ip, ip6;    /* `ip` is IPv4; 0: not known */
	uint32_t arch;     /* 1 + option 93; 0: not known */
	uint64_t started_ms, newest_ms;
	/* These also advance after its end, and are 0 if there was no such event. */
	uint64_t answered_ms; /* the last DHCP answer before any file */
	uint64_t reported_ms; /* the last report of a system, or of a failed first boot */
	struct timeline_verdict verdict;
	char obstacle[TIMELINE_DETAIL_BYTES]; /* to the host's reserved address, with its remedy */
	char profile[64];
	uint32_t nodes;         /* bit i: node i took part */
	unsigned rank;          /* enum timeline_rank, in the address family that it tried last */
	unsigned told;          /* bit of each enum timeline_news */
	bool is_unannounced;    /* timeline_ticker.on_stopped is due */
	bool has_successor;     /* the machine has begun another boot */
	bool has_script;        /* a script has named its profile */
	bool firmware_tried[2]; /* IPv4, IPv6 */
	uint32_t first, last;   /* steps, 1 + place in the pool */
	unsigned step_count;
	uint64_t gaps;                 /* timeline_set_gaps() when it began */
	uint32_t mac_next, ip_next[2]; /* 1 + index: older boots of the same hash */
	struct timeline_tries tries;
};

/* What is told of a boot, each at most once: BEGUN when its profile is known, or with the next one;
 * FINISHED when the system is up or installed, or the machine was
 * told to boot from its disk; FAILED when it failed, stalled, or began anew before it was done. A
 * boot may go on after it stalled, and then finish, too. */
enum timeline_news { TIMELINE_BEGUN, TIMELINE_FINISHED, TIMELINE_FAILED };
typedef void timeline_news_cb(void *ctx, const struct timeline_boot *boot, enum timeline_news news);

struct timeline *timeline_new(void);
void timeline_free(struct timeline *timeline);
/* From now on `news` is called from within timeline_step() and timeline_tick(); it must not call the
 * timeline. */
void timeline_watch(struct timeline *timeline, timeline_news_cb *news, void *ctx);

/* Takes an event of any node, with its timeline_event_traits(). Returns the machine's newest boot, also
 * if that is over and the event is none of its steps; NULL if the event has no effect on any boot or is
 * a duplicate. The pointer is valid until the next call. */
const struct timeline_boot *timeline_step(
	struct timeline *timeline, const Pxe__Event *event, unsigned traits);

/* The number of occasions on which events were lost so far. Silence proves nothing about a boot that
 * was in progress on such an occasion: it neither stalls, nor fails when the machine begins again. */
void timeline_set_gaps(struct timeline *timeline, uint64_t gaps);
uint64_t timeline_gaps(const struct timeline *timeline);
/* Boots that were dropped for lack of room while they were in progress. */
uint64_t timeline_forgotten(const struct timeline *timeline);

/* Either function may be NULL. They must not change the timeline. */
struct timeline_ticker {
	/* The time has changed the boot. timeline_advance() with the same time repeats that change. */
	void (*on_changed)(void *ctx, const struct timeline_boot *boot, uint64_t now_ms);
	/* The boot has stalled or failed since the last tick, and no other event says so. */
	void (*on_stopped)(void *ctx, const struct timeline_boot *boot);
	void *ctx;
};
/* Applies the time to all boots. Call it about once a second. */
void timeline_tick(
	struct timeline *timeline, uint64_t now_ms, const struct timeline_ticker *ticker);
/* Applies the time to the newest boot of one machine. */
void timeline_advance(struct timeline *timeline, const ProtobufCBinaryData *mac, uint64_t now_ms);

/* Newest first; false stops. */
void timeline_each(const struct timeline *timeline,
	bool (*visit)(void *ctx, const struct timeline_boot *boot), void *ctx);
/* The same machine's boot before this one; NULL: none. */
const struct timeline_boot *timeline_previous(
	const struct timeline *timeline, const struct timeline_boot *boot);
/* The first step, and the next ones. NULL: no more. */
const struct timeline_step *timeline_first(
	const struct timeline *timeline, const struct timeline_boot *boot);
const struct timeline_step *timeline_next(
	const struct timeline *timeline, const struct timeline_step *step);
const struct timeline_step *timeline_last(
	const struct timeline *timeline, const struct timeline_boot *boot);
/* "address", "loader", "script", "kernel", "initrd", "system", "report". */
const char *timeline_rank_name(unsigned rank);
/* "" for a node that is not known any more. */
const char *timeline_node_name(const struct timeline *timeline, unsigned node);
/* The newest boot of the machine that has this address. NULL: none. ip: host order. */
const struct timeline_boot *timeline_boot_of_ip(const struct timeline *timeline, ipaddr ip);

#endif
