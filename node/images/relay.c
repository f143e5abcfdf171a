/* One lock for all relays: what is done under it is short, and the bytes themselves are read and
 * written outside. */
#include "node/images/relay.h"

#include "node/images/sources.h"
#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"

#include <assert.h>
#include <curl/curl.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define RELAY_BUSY_MS      15000 /* how long somebody else may be writing the blob */
#define RELAY_BUSY_STEP_MS 50
#define RELAY_FULL_MS      10000  /* after it was full, clients' blobs stay off the disk so long */
#define RELAY_NARROW_MS    600000 /* after wrong bytes of several sources, one at a time */

enum relay_state { RELAY_RUNNING, RELAY_DONE, RELAY_FAILED };

struct relay {
	struct relays *relays;
	struct relay *next;
	unsigned users; /* whoever fetches is one */
	struct relay_want want;
	enum relay_state state;
	int error; /* of FAILED */
	char text[160];
	uint64_t have;
	int fd;
	bool is_unkept; /* in memory, counted in memory_bytes */
	struct relay_waiter *waiters;
};

struct relays {
	struct relays_config config;
	pthread_mutex_t lock;
	pthread_cond_t changed; /* a relay ended, or a thread */
	struct relay *first;    /* those that run; in memory: that somebody reads */
	struct sources sources;
	uint64_t wrong_ms; /* when several sources sent wrong bytes; 0: never */
	unsigned threads;
	uint64_t full_ms; /* when the disk was full; 0: never */
	uint64_t memory_bytes, ahead_bytes;
	atomic_bool stop;
	struct relays_stats stats;
};

/* One fetch, on its thread. */
struct relay_run {
	struct relay *relay; /* the newest */
	const atomic_bool *stop;
	uint64_t received;
	uint64_t have;                /* bytes there are */
	char source[FETCH_URL_BYTES]; /* the newest that was asked; "" none */
	uint64_t asked_from;          /* bytes there were then */
	unsigned wrong;               /* times that what came was not the blob */
	bool is_wide;                 /* several sources are asked at once; not after wrong bytes */
	bool asked[RELAY_SOURCES_MAX]; /* those of relay->want */
};

static uint64_t clock_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

struct relays *relays_new(const struct relays_config *config)
{
	struct relays *relays = calloc(1, sizeof *relays);

	assert(config != NULL && config->blobs != NULL);
	if (relays == NULL || pthread_mutex_init(&relays->lock, NULL) != 0 ||
		pthread_cond_init(&relays->changed, NULL) != 0)
		abort();
	relays->config = *config;
	blob_store_share(config->blobs);
	curl_global_init(CURL_GLOBAL_DEFAULT); /* counted: each owner may */
	atomic_init(&relays->stop, false);
	return relays;
}

static void lock(struct relays *relays)
{
	pthread_mutex_lock(&relays->lock);
}

static void unlock(struct relays *relays)
{
	pthread_mutex_unlock(&relays->lock);
}

void relays_get_stats(struct relays *relays, struct relays_stats *ret_stats)
{
	lock(relays);
	*ret_stats = relays->stats;
	unlock(relays);
}

/* ---- what a fetch tells */

/* Under the lock. */
static uint64_t ready_of(const struct relay *relay)
{
	if (relay->state == RELAY_DONE || relay->have < relay->want.bytes)
		return relay->have;
	return relay->want.bytes > 0 ? relay->want.bytes - 1 : 0;
}

static void wake(struct relay *relay)
{
	uint64_t ready = ready_of(relay);
	struct relay_waiter **at = &relay->waiters;

	while (*at != NULL) {
		struct relay_waiter *waiter = *at;
		if (relay->state == RELAY_RUNNING && waiter->offset >= ready) {
			at = &waiter->next;
			continue;
		}
		*at = waiter->next;
		waiter->next = NULL;
		waiter->waiting = false;
		waiter->on_ready(waiter->ctx);
	}
}

static void on_file(void *ctx, const struct blob_writer *writer)
{
	struct relay *relay = ((struct relay_run *)ctx)->relay;
	int fd = blob_writer_reader(writer);

	lock(relay->relays);
	/* Another file than before means that what was told of the old one counts no more; that
	 * ends the relay instead (fetch_run() returns -EBADMSG). */
	assert(relay->fd < 0);
	relay->fd = fd;
	unlock(relay->relays);
}

static void on_bytes(void *ctx, uint64_t have)
{
	struct relay_run *run = ctx;
	struct relay *relay = run->relay;

	run->have = have;
	lock(relay->relays);
	relay->have = relay->fd >= 0 ? have : 0;
	wake(relay);
	unlock(relay->relays);
}

static void on_ask(void *ctx, const char *base_url)
{
	struct relay_run *run = ctx;
	struct relays *relays = run->relay->relays;

	run->asked_from = run->have;
	snprintf(run->source, sizeof run->source, "%s", base_url);
	lock(relays);
	sources_begin(&relays->sources, base_url);
	unlock(relays);
}

static const char *on_choose(void *ctx, bool must)
{
	struct relay_run *run = ctx;
	const struct relay_want *want = &run->relay->want;
	struct relays *relays = run->relay->relays;
	size_t i;

	lock(relays);
	i = sources_choose(&relays->sources, want->base_urls, want->base_url_count, run->asked,
		must, clock_ms());
	if (i < want->base_url_count) {
		run->asked[i] = true;
		run->source[0] = '\0'; /* it is not one that all bytes come from */
		sources_begin(&relays->sources, want->base_urls[i]);
	}
	unlock(relays);
	return i < want->base_url_count ? want->base_urls[i] : NULL;
}

static void on_source(
	void *ctx, const char *base_url, uint64_t bytes, uint64_t took_ms, bool failed)
{
	struct relay_run *run = ctx;
	const struct relay_want *want = &run->relay->want;
	struct relays *relays = run->relay->relays;

	for (size_t i = 0; i < want->base_url_count; i++)
		if (strcmp(want->base_urls[i], base_url) == 0)
			run->asked[i] = false;
	lock(relays);
	sources_end(&relays->sources, base_url, bytes, took_ms, failed, clock_ms());
	unlock(relays);
}

/* ---- running */

static bool is_stopped(const struct relay_run *run)
{
	return atomic_load(&run->relay->relays->stop) ||
	       (run->stop != NULL && atomic_load(run->stop));
}

/* Under the lock. A file that came wrong is held twice for a moment, so there may be more than the
 * limit. */
static bool has_memory(const struct relays *relays, uint64_t bytes)
{
	uint64_t used = relays->memory_bytes + relays->ahead_bytes;

	return used < RELAY_MEMORY_MAX && bytes <= RELAY_MEMORY_MAX - used;
}

/* Under the lock: may it ask several sources at once? */
static bool may_go_wide(const struct relay_run *run)
{
	const struct relay *relay = run->relay;
	const struct relays *relays = relay->relays;

	return relay->want.bytes >= FETCH_WIDE_MIN && relay->want.base_url_count > 1 &&
	       !relay->is_unkept && run->wrong == 0 &&
	       (relays->wrong_ms == 0 || clock_ms() - relays->wrong_ms > RELAY_NARROW_MS) &&
	       relays->ahead_bytes + FETCH_WIDE_MEMORY <= RELAY_AHEAD_MAX &&
	       has_memory(relays, FETCH_WIDE_MEMORY);
}

static void fill_fetch(struct relay_run *run, char (*urls)[FETCH_URL_BYTES], struct fetch *fetch)
{
	struct relay *relay = run->relay;
	struct relays *relays = relay->relays;

	*fetch = (struct fetch){
		.blobs = relays->config.blobs,
		.bytes = relay->want.bytes,
		.is_unkept = relay->is_unkept,
		.base_urls = (const char(*)[FETCH_URL_BYTES])urls,
		.base_url_count = relay->want.base_url_count,
		.stop = run->stop != NULL ? run->stop : &relays->stop,
		.silence_s = relays->config.silence_s,
		.connect_ms = relays->config.connect_ms,
		.prove = relays->config.prove,
		.prove_ctx = relays->config.prove_ctx,
		.on_file = on_file,
		.on_bytes = on_bytes,
		.on_ask = on_ask,
		.on_source = on_source,
		.ctx = run,
	};
	memcpy(fetch->sha256, relay->want.sha256, 32);
	lock(relays);
	run->is_wide = may_go_wide(run);
	if (run->is_wide) {
		relays->ahead_bytes += FETCH_WIDE_MEMORY;
		fetch->choose = on_choose;
	}
	sources_sort(&relays->sources, (const char(*)[FETCH_URL_BYTES])relay->want.base_urls,
		relay->want.base_url_count, clock_ms(), urls);
	if (fetch->base_url_count > 0) {
		/* With another one to go to, a slow source is not borne; if all are slow, the first
		 * is. */
		memcpy(urls[fetch->base_url_count++], urls[0], FETCH_URL_BYTES);
		fetch->slow_bytes = sources_slow_bytes(&relays->sources);
	}
	unlock(relays);
}

/* Under the lock. Nobody else finds it. */
static void unlist(struct relay *relay)
{
	struct relay **at = &relay->relays->first;

	while (*at != NULL && *at != relay)
		at = &(*at)->next;
	if (*at != NULL)
		*at = relay->next;
}

/* Under the lock. */
static void leave(struct relay *relay, int err, const char *text)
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
		unlist(relay);
	wake(relay);
	pthread_cond_broadcast(&relays->changed);
}

static void end(struct relay_run *run, int err, const char *text)
{
	struct relays *relays = run->relay->relays;

	lock(relays);
	relays->full_ms = err == -ENOSPC && !run->relay->is_unkept ? clock_ms() : relays->full_ms;
	leave(run->relay, err, text);
	unlock(relays);
}

/* Under the lock. */
static struct relay *add(struct relays *relays, const struct relay_want *want, bool is_unkept)
{
	struct relay *relay = mem_calloc(1, sizeof *relay);

	relay->relays = relays;
	relay->want = *want;
	relay->fd = -1;
	relay->is_unkept = is_unkept;
	relays->memory_bytes += is_unkept ? want->bytes : 0;
	relay->users = 1;
	relay->next = relays->first;
	relays->first = relay;
	relays->stats.running++;
	return relay;
}

static void want_without(struct relay_want *want, const char *base_url)
{
	size_t kept = 0;

	for (size_t i = 0; i < want->base_url_count; i++)
		if (strcmp(want->base_urls[i], base_url) != 0)
			memmove(want->base_urls[kept++], want->base_urls[i], FETCH_URL_BYTES);
	want->base_url_count = kept;
}

/* What came was not the blob. Who has bytes of it is broken off; the fetch goes on in another
 * relay, from the beginning. Who sent all of it is asked no more; of bytes that several sent (or an
 * earlier try left) nobody can tell whose were wrong. False: nobody is left to be asked. */
static bool begin_anew(struct relay_run *run, const char *text)
{
	struct relay *wrong = run->relay;
	struct relays *relays = wrong->relays;
	struct relay_want want = wrong->want;
	bool more;

	lock(relays);
	if (run->asked_from == 0 && run->source[0] != '\0') {
		want_without(&want, run->source);
		sources_blame(&relays->sources, run->source, clock_ms());
	}
	relays->wrong_ms = run->is_wide ? clock_ms() : relays->wrong_ms;
	more = want.base_url_count > 0 && run->wrong++ < RELAY_SOURCES_MAX;
	if (more) {
		leave(wrong, -EBADMSG, text);
		run->relay = add(relays, &want, wrong->is_unkept);
		run->have = run->asked_from = 0;
		run->source[0] = '\0';
	}
	unlock(relays);
	if (more)
		relay_close(wrong);
	return more;
}

/* The file may have been here all along, or have come another way. */
static void take_whole(struct relay *relay)
{
	int fd = blob_open(relay->relays->config.blobs, relay->want.sha256, NULL);

	lock(relay->relays);
	if (relay->fd < 0) {
		relay->fd = fd;
		fd = -1;
	}
	unlock(relay->relays);
	if (fd >= 0)
		close(fd);
}

/* One try; somebody else's push may write the blob just now: it comes, or its writer lets go. */
static int fetch_once(struct relay_run *run, char *ret_error, size_t error_bytes)
{
	const struct timespec step = {.tv_nsec = RELAY_BUSY_STEP_MS * 1000000};
	struct relays *relays = run->relay->relays;
	char urls[RELAY_SOURCES_MAX + 1][FETCH_URL_BYTES];
	uint64_t start_ms = clock_ms(), received;
	struct fetch fetch;
	int err;

	for (;;) {
		fill_fetch(run, urls, &fetch);
		err = fetch_run(&fetch, &received, ret_error, error_bytes);
		run->received += received;
		lock(relays);
		relays->ahead_bytes -= run->is_wide ? FETCH_WIDE_MEMORY : 0;
		unlock(relays);
		if (err != -EBUSY || is_stopped(run) || clock_ms() - start_ms > RELAY_BUSY_MS)
			return err;
		nanosleep(&step, NULL);
	}
}

static void carry_out(struct relay_run *run, char *ret_error, size_t error_bytes, int *ret_result)
{
	char digits[65];
	int err;

	do {
		err = fetch_once(run, ret_error, error_bytes);
		if (err == -EBADMSG) {
			text_hex_format(run->relay->want.sha256, 32, digits, sizeof digits);
			log_warn("file %.12s came wrong from %s: thrown away", digits, ret_error);
		}
	} while (err == -EBADMSG && !is_stopped(run) && begin_anew(run, ret_error));
	if (err == 0)
		take_whole(run->relay);
	*ret_result = err;
	end(run, err, err == 0 ? "" : ret_error);
}

/* Under the lock: the relay of this blob, on disk or in memory; NULL: none. */
static struct relay *find(struct relays *relays, const struct relay_want *want, bool is_unkept)
{
	for (struct relay *relay = relays->first; relay != NULL; relay = relay->next) {
		if (relay->is_unkept == is_unkept && relay->want.bytes == want->bytes &&
			memcmp(relay->want.sha256, want->sha256, 32) == 0) {
			relay->users++;
			return relay;
		}
	}
	return NULL;
}

/* Until somebody else's fetch ends. Returns the relay that it ended in, instead of the given one.
 */
static struct relay *wait_for(struct relay *relay)
{
	struct relays *relays = relay->relays;
	struct relay *next;

	do {
		lock(relays);
		while (relay->state == RELAY_RUNNING)
			pthread_cond_wait(&relays->changed, &relays->lock);
		next = relay->error == -EBADMSG ? find(relays, &relay->want, false) : NULL;
		unlock(relays);
		if (next != NULL) {
			relay_close(relay);
			relay = next;
		}
	} while (next != NULL);
	return relay;
}

int relays_fetch(struct relays *relays, const struct relay_want *want, const atomic_bool *stop,
	uint64_t *ret_received, char *ret_error, size_t error_bytes)
{
	struct relay_run mine = {.stop = stop};
	struct relay *relay;
	int err;

	assert(relays != NULL && want != NULL && ret_received != NULL && ret_error != NULL);
	assert(want->base_url_count <= RELAY_SOURCES_MAX);
	lock(relays);
	relay = find(relays, want, false);
	if (relay == NULL)
		mine.relay = relay = add(relays, want, false);
	unlock(relays);
	if (mine.relay == NULL)
		relay = wait_for(relay);
	if (mine.relay != NULL) {
		carry_out(&mine, ret_error, error_bytes, &err);
		relay = mine.relay;
	} else {
		err = relay->error;
		snprintf(ret_error, error_bytes, "%s", relay->text);
	}
	*ret_received = mine.received;
	relay_close(relay);
	return err;
}

static void *on_thread(void *ctx)
{
	struct relay_run *mine = ctx;
	struct relays *relays = mine->relay->relays;
	char error[160], digits[65];
	int err;

	carry_out(mine, error, sizeof error, &err);
	if (err != 0 && err != -ECANCELED) {
		text_hex_format(mine->relay->want.sha256, 32, digits, sizeof digits);
		log_warn("cannot relay %.12s to clients: %s", digits, error);
	}
	relay_close(mine->relay);
	free(mine);
	lock(relays);
	relays->threads--;
	pthread_cond_broadcast(&relays->changed);
	unlock(relays);
	return NULL;
}

static bool start_thread(struct relay *relay)
{
	struct relay_run *mine = calloc(1, sizeof *mine);
	pthread_attr_t attributes;
	pthread_t thread;
	int err;

	if (mine == NULL)
		abort();
	mine->relay = relay;
	pthread_attr_init(&attributes);
	pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
	err = pthread_create(&thread, &attributes, on_thread, mine);
	pthread_attr_destroy(&attributes);
	if (err != 0)
		free(mine);
	return err == 0;
}

/* Under the lock. */
static bool has_room(const struct relays *relays, uint64_t bytes)
{
	uint64_t room;

	return (relays->full_ms == 0 || clock_ms() - relays->full_ms > RELAY_FULL_MS) &&
	       blob_room(relays->config.blobs, &room) == 0 && bytes <= room;
}

/* Under the lock. NULL: it may not, or cannot, begin. */
static struct relay *begin_for_client(
	struct relays *relays, const struct relay_want *want, bool is_unkept)
{
	struct relay *relay;

	if (relays->threads >= RELAY_THREADS_MAX || (is_unkept && !has_memory(relays, want->bytes)))
		return NULL;
	relay = add(relays, want, is_unkept);
	relay->users++;
	if (start_thread(relay)) {
		relays->threads++;
		relays->stats.unkept += is_unkept;
		return relay;
	}
	relays->first = relay->next; /* it was put first, under this lock */
	relays->stats.running--;
	relays->memory_bytes -= is_unkept ? want->bytes : 0;
	free(relay);
	return NULL;
}

struct relay *relay_open(struct relays *relays, const struct relay_want *want)
{
	struct relay *relay = NULL;
	bool is_unkept;

	assert(relays != NULL && want != NULL && want->base_url_count <= RELAY_SOURCES_MAX);
	lock(relays);
	if (!atomic_load(&relays->stop)) {
		is_unkept = !has_room(relays, want->bytes);
		/* One that has its file has its room, too; the others may find none. */
		relay = find(relays, want, false);
		if (relay != NULL && is_unkept && relay->fd < 0) {
			relay->users--;
			relay = NULL;
		}
		if (relay == NULL)
			relay = find(relays, want, true);
		relays->stats.joined += relay != NULL;
		if (relay == NULL)
			relay = begin_for_client(relays, want, is_unkept);
		relays->stats.opened += relay != NULL;
		relays->stats.refused += relay == NULL;
	}
	unlock(relays);
	return relay;
}

struct relay *relay_share(struct relay *relay)
{
	lock(relay->relays);
	relay->users++;
	unlock(relay->relays);
	return relay;
}

void relay_close(struct relay *relay)
{
	bool last;

	if (relay == NULL)
		return;
	lock(relay->relays);
	last = --relay->users == 0;
	if (last && relay->is_unkept) {
		unlist(relay);
		relay->relays->memory_bytes -= relay->want.bytes;
	}
	unlock(relay->relays);
	if (last) {
		assert(relay->state != RELAY_RUNNING && relay->waiters == NULL);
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

	lock(relay->relays);
	err = relay->state == RELAY_FAILED                                         ? relay->error
	      : relay->state == RELAY_RUNNING && atomic_load(&relay->relays->stop) ? -ECANCELED
										   : 0;
	*ret_ready = relay->fd >= 0 ? ready_of(relay) : 0;
	unlock(relay->relays);
	return err;
}

int relay_fd(struct relay *relay)
{
	int fd;

	lock(relay->relays);
	fd = relay->fd;
	unlock(relay->relays);
	return fd;
}

ssize_t relay_read(struct relay *relay, uint64_t offset, void *buffer, size_t max)
{
	uint64_t ready;
	int err = relay_ready(relay, &ready);
	ssize_t got;

	assert(offset < relay->want.bytes && max > 0);
	if (err != 0)
		return err;
	if (offset >= ready)
		return 0;
	do {
		got = pread(relay_fd(relay), buffer,
			max < ready - offset ? max : (size_t)(ready - offset), (off_t)offset);
	} while (got < 0 && errno == EINTR);
	return got > 0 ? got : got < 0 ? -errno : -EIO;
}

bool relay_wait(struct relay *relay, struct relay_waiter *waiter)
{
	bool waits = false;

	assert(waiter->on_ready != NULL && !waiter->waiting);
	lock(relay->relays);
	if (relay->state == RELAY_RUNNING && !atomic_load(&relay->relays->stop) &&
		waiter->offset >= ready_of(relay)) {
		waiter->waiting = waits = true;
		waiter->next = relay->waiters;
		relay->waiters = waiter;
	}
	unlock(relay->relays);
	return waits;
}

void relay_withdraw(struct relay *relay, struct relay_waiter *waiter)
{
	lock(relay->relays);
	for (struct relay_waiter **at = &relay->waiters; *at != NULL; at = &(*at)->next) {
		if (*at == waiter) {
			*at = waiter->next;
			break;
		}
	}
	waiter->waiting = false;
	unlock(relay->relays);
}

/* ---- the end */

void relays_stop(struct relays *relays)
{
	assert(relays != NULL);
	lock(relays);
	atomic_store(&relays->stop, true);
	/* Readers fail now, not when the network lets go of a fetch. */
	for (struct relay *relay = relays->first; relay != NULL; relay = relay->next) {
		for (struct relay_waiter *waiter; (waiter = relay->waiters) != NULL;) {
			relay->waiters = waiter->next;
			waiter->waiting = false;
			waiter->on_ready(waiter->ctx);
		}
	}
	unlock(relays);
}

void relays_free(struct relays *relays)
{
	if (relays == NULL)
		return;
	lock(relays);
	while (relays->threads > 0)
		pthread_cond_wait(&relays->changed, &relays->lock);
	unlock(relays);
	assert(relays->first == NULL);
	blob_store_close(relays->config.blobs);
	curl_global_cleanup();
	pthread_cond_destroy(&relays->changed);
	pthread_mutex_destroy(&relays->lock);
	free(relays);
}
