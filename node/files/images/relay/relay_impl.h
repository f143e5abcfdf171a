/* node/files/images/relay/relay_impl.h: what relay.c, which keeps the relays and their readers, shares with
 * relay_fetch.c, which fills them. */
#ifndef NODE_FILES_IMAGES_RELAY_IMPL_H
#define NODE_FILES_IMAGES_RELAY_IMPL_H

#include "node/files/images/fetch/sources.h"
#include "node/files/images/relay/relay.h"

#include <pthread.h>

enum relay_state { RELAY_RUNNING, RELAY_DONE, RELAY_FAILED };

struct relay {
	struct relays *relays;
	LIST_ENTRY(relay) link;
	unsigned users; /* whoever fetches is one */
	struct relay_want want;
	enum relay_state state;
	int error; /* of FAILED */
	char text[160];
	uint64_t have;
	int fd;
	bool is_unkept; /* in memory, counted in memory_bytes */
	LIST_HEAD(, relay_waiter) waiters;
};

struct relays {
	struct relays_config config;
	pthread_mutex_t lock;
	pthread_cond_t changed; /* a relay ended, or a thread */
	LIST_HEAD(, relay) all; /* those that run; in memory: that somebody reads */
	struct sources sources;
	uint64_t wrong_ms; /* when several sources sent wrong bytes; 0: never */
	unsigned threads;
	uint64_t full_ms; /* when the disk was full; 0: never */
	bool disk_fails;  /* a download could not be stored, and none has been since */
	uint64_t memory_bytes, ahead_bytes;
	atomic_bool stop;
	struct relays_stats stats;
};

/* The caller of all these holds the lock. */
struct relay *relay_add(struct relays *relays, const struct relay_want *want, bool is_unkept);
/* A share of the blob's relay, on disk or in memory; NULL: there is none. */
struct relay *relay_find(struct relays *relays, const struct relay_want *want, bool is_unkept);
/* Calls the readers that need not wait any longer. */
void relay_wake(struct relay *relay);
/* The fetch has ended, with 0 or a negative errno. */
void relay_end(struct relay *relay, int err, const char *text);

#endif
