/* One lock for all relays: what is done under it is short, and the bytes themselves are read and
 * written outside. */
#include "node/files/images/relay/relay_impl.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <curl/curl.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct relays *relays_new(const struct relays_config *config)
{
	struct relays *relays = mem_calloc(1, sizeof *relays);

	assert(config != NULL && config->blobs != NULL);
	pthread_mutex_init(&relays->lock, NULL);
	pthread_cond_init(&relays->changed, NULL);
	relays->config = *config;
	blob_store_share(config->blobs);
	curl_global_init(CURL_GLOBAL_DEFAULT); /* counted: each owner may */
	atomic_init(&relays->stop, false);
	return relays;
}

void relays_get_stats(struct relays *relays, struct relays_stats *ret_stats)
{
	pthread_mutex_lock(&relays->lock);
	*ret_stats = relays->stats;
	pthread_mutex_unlock(&relays->lock);
}

/* ---- for relay_fetch.c */

/* Under the lock. */
static uint64_t ready_of(const struct relay *relay)
{
	if (relay->state == RELAY_DONE || relay->have < relay->want.bytes)
		return relay->have;
	return relay->want.bytes > 0 ? relay->want.bytes - 1 : 0;
}

void relay_wake(struct relay *relay)
{
	bool is_over = relay->state != RELAY_RUNNING || atomic_load(&relay->relays->stop);
	uint64_t ready = ready_of(relay);

	for (struct relay_waiter *waiter = LIST_FIRST(&relay->waiters), *next; waiter != NULL;
		waiter = next) {
		next = LIST_NEXT(waiter, link);
		if (!is_over && waiter->offset >= ready)
			continue;
		LIST_REMOVE(waiter, link);
		waiter->waiting = false;
		waiter->on_ready(waiter->ctx);
	}
}

struct relay *relay_add(struct relays *relays, const struct relay_want *want, bool is_unkept)
{
	struct relay *relay = mem_calloc(1, sizeof *relay);

	relay->relays = relays;
	relay->want = *want;
	relay->fd = -1;
	relay->is_unkept = is_unkept;
	relays->memory_bytes += is_unkept ? want->bytes : 0;
	relay->users = 1;
	LIST_INSERT_HEAD(&relays->all, relay, link);
	relays->stats.running++;
	return relay;
}

struct relay *relay_find(struct relays *relays, const struct relay_want *want, bool is_unkept)
{
	for (struct relay *relay = LIST_FIRST(&relays->all); relay != NULL;
		relay = LIST_NEXT(relay, link)) {
		if (relay->is_unkept == is_unkept && relay->want.bytes == want->bytes &&
			memcmp(relay->want.sha256, want->sha256, 32) == 0) {
			relay->users++;
			return relay;
		}
	}
	return NULL;
}

void relay_end(struct relay *relay, int err, const char *text)
{
	struct relays *relays = relay->relays;

	relay->state = err == 0 ? RELAY_DONE : RELAY_FAILED;
	relay->error = err;
	relay->have = err == 0 ? relay->want.bytes : relay->have;
	snprintf(relay->text, sizeof relay->text, "%s", text);
	relays->stats.failed += err != 0 && err != -ECANCELED;
	relays->stats.wrong += err == -EBADMSG;
	relays->stats.running--;
	if (err != 0 || !relay->is_unkept) /* else there is no other copy for the next client */
		LIST_REMOVE(relay, link);
	relay_wake(relay);
	pthread_cond_broadcast(&relays->changed);
}

struct relay *relay_share(struct relay *relay)
{
	pthread_mutex_lock(&relay->relays->lock);
	relay->users++;
	pthread_mutex_unlock(&relay->relays->lock);
	return relay;
}

void relay_close(struct relay *relay)
{
	bool last;

	if (relay == NULL)
		return;
	pthread_mutex_lock(&relay->relays->lock);
	last = --relay->users == 0;
	if (last && relay->is_unkept) {
		if (relay->state == RELAY_DONE) /* one that failed has left the list */
			LIST_REMOVE(relay, link);
		relay->relays->memory_bytes -= relay->want.bytes;
	}
	pthread_mutex_unlock(&relay->relays->lock);
	if (last) {
		assert(relay->state != RELAY_RUNNING && LIST_EMPTY(&relay->waiters));
		if (relay->fd >= 0)
			close(relay->fd);
		free(relay);
	}
}

/* ---- readers */

uint64_t relay_bytes(const struct relay *relay)
{
	return relay->want.bytes;
}

int relay_ready(struct relay *relay, uint64_t *ret_ready)
{
	int err;

	pthread_mutex_lock(&relay->relays->lock);
	err = relay->state == RELAY_FAILED                                         ? relay->error
	      : relay->state == RELAY_RUNNING && atomic_load(&relay->relays->stop) ? -ECANCELED
										   : 0;
	*ret_ready = relay->fd >= 0 ? ready_of(relay) : 0;
	pthread_mutex_unlock(&relay->relays->lock);
	return err;
}

int relay_fd(struct relay *relay)
{
	int fd;

	pthread_mutex_lock(&relay->relays->lock);
	fd = relay->fd;
	pthread_mutex_unlock(&relay->relays->lock);
	return fd;
}

bool relay_wait(struct relay *relay, struct relay_waiter *waiter)
{
	bool waits = false;

	assert(waiter->on_ready != NULL && !waiter->waiting);
	pthread_mutex_lock(&relay->relays->lock);
	if (relay->state == RELAY_RUNNING && !atomic_load(&relay->relays->stop) &&
		waiter->offset >= ready_of(relay)) {
		waiter->waiting = waits = true;
		LIST_INSERT_HEAD(&relay->waiters, waiter, link);
	}
	pthread_mutex_unlock(&relay->relays->lock);
	return waits;
}

void relay_withdraw(struct relay *relay, struct relay_waiter *waiter)
{
	pthread_mutex_lock(&relay->relays->lock);
	if (waiter->waiting)
		LIST_REMOVE(waiter, link);
	waiter->waiting = false;
	pthread_mutex_unlock(&relay->relays->lock);
}

/* ---- the end */

void relays_stop(struct relays *relays)
{
	assert(relays != NULL);
	pthread_mutex_lock(&relays->lock);
	atomic_store(&relays->stop, true);
	/* Readers fail now, not when the network lets go of a fetch. */
	for (struct relay *relay = LIST_FIRST(&relays->all); relay != NULL;
		relay = LIST_NEXT(relay, link))
		relay_wake(relay);
	pthread_mutex_unlock(&relays->lock);
}

void relays_free(struct relays *relays)
{
	if (relays == NULL)
		return;
	pthread_mutex_lock(&relays->lock);
	while (relays->threads > 0)
		pthread_cond_wait(&relays->changed, &relays->lock);
	pthread_mutex_unlock(&relays->lock);
	assert(LIST_EMPTY(&relays->all));
	blob_store_close(relays->config.blobs);
	curl_global_cleanup();
	pthread_cond_destroy(&relays->changed);
	pthread_mutex_destroy(&relays->lock);
	free(relays);
}
