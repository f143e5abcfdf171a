/* Runs the fetch behind a relay: chooses the sources, and starts again after corrupt data. */
#include "node/files/images/relay/relay_impl.h"

#include "node/log/log.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "store/blob/blob_writable.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define RELAY_BUSY_MS      15000 /* how long somebody else may be writing the blob */
#define RELAY_BUSY_STEP_MS 50
#define RELAY_FULL_MS      10000  /* after it was full, clients' blobs stay off the disk so long */
#define RELAY_NARROW_MS    600000 /* after wrong bytes of several sources, one at a time */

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

/* ---- callbacks of the fetch */

static void on_file(void *ctx, const struct blob_writer *writer)
{
	struct relay *relay = ((struct relay_run *)ctx)->relay;
	int fd = blob_writer_reader(writer);

	pthread_mutex_lock(&relay->relays->lock);
	/* Another file than before means that what was told of the old one counts no more; that
	 * ends the relay instead (fetch_run() returns -EBADMSG). */
	assert(relay->fd < 0);
	relay->fd = fd;
	pthread_mutex_unlock(&relay->relays->lock);
}

static void on_bytes(void *ctx, uint64_t have)
{
	struct relay_run *run = ctx;
	struct relay *relay = run->relay;

	run->have = have;
	pthread_mutex_lock(&relay->relays->lock);
	relay->have = relay->fd >= 0 ? have : 0;
	relay_wake(relay);
	pthread_mutex_unlock(&relay->relays->lock);
}

static void on_ask(void *ctx, const char *base_url)
{
	struct relay_run *run = ctx;
	struct relays *relays = run->relay->relays;

	run->asked_from = run->have;
	snprintf(run->source, sizeof run->source, "%s", base_url);
	pthread_mutex_lock(&relays->lock);
	sources_begin(&relays->sources, base_url);
	pthread_mutex_unlock(&relays->lock);
}

static const char *on_choose(void *ctx, bool must)
{
	struct relay_run *run = ctx;
	const struct relay_want *want = &run->relay->want;
	struct relays *relays = run->relay->relays;
	size_t i;

	pthread_mutex_lock(&relays->lock);
	i = sources_choose(&relays->sources, want->base_urls, want->base_url_count, run->asked,
		must, clock_now_ms());
	if (i < want->base_url_count) {
		run->asked[i] = true;
		run->source[0] = '\0'; /* it is not one that all bytes come from */
		sources_begin(&relays->sources, want->base_urls[i]);
	}
	pthread_mutex_unlock(&relays->lock);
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
	pthread_mutex_lock(&relays->lock);
	sources_end(&relays->sources, base_url, bytes, took_ms, failed, clock_now_ms());
	pthread_mutex_unlock(&relays->lock);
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
	       (relays->wrong_ms == 0 || clock_now_ms() - relays->wrong_ms > RELAY_NARROW_MS) &&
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
	pthread_mutex_lock(&relays->lock);
	run->is_wide = may_go_wide(run);
	if (run->is_wide) {
		relays->ahead_bytes += FETCH_WIDE_MEMORY;
		fetch->choose = on_choose;
	}
	sources_sort(&relays->sources, (const char(*)[FETCH_URL_BYTES])relay->want.base_urls,
		relay->want.base_url_count, clock_now_ms(), urls);
	if (fetch->base_url_count > 0) {
		/* With another one to go to, a slow source is not borne; if all are slow, the first
		 * is. */
		memcpy(urls[fetch->base_url_count++], urls[0], FETCH_URL_BYTES);
		fetch->slow_bytes = sources_slow_bytes(&relays->sources);
	}
	pthread_mutex_unlock(&relays->lock);
}

static void end(struct relay_run *run, int err, const char *text)
{
	struct relays *relays = run->relay->relays;

	pthread_mutex_lock(&relays->lock);
	relays->full_ms =
		err == -ENOSPC && !run->relay->is_unkept ? clock_now_ms() : relays->full_ms;
	if (!run->relay->is_unkept && (err == 0 || blob_writable_is_fault(err)))
		relays->disk_fails = err != 0;
	relay_end(run->relay, err, text);
	pthread_mutex_unlock(&relays->lock);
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

	pthread_mutex_lock(&relays->lock);
	if (run->asked_from == 0 && run->source[0] != '\0') {
		want_without(&want, run->source);
		sources_blame(&relays->sources, run->source, clock_now_ms());
	}
	relays->wrong_ms = run->is_wide ? clock_now_ms() : relays->wrong_ms;
	more = want.base_url_count > 0 && run->wrong++ < RELAY_SOURCES_MAX;
	if (more) {
		relay_end(wrong, -EBADMSG, text);
		run->relay = relay_add(relays, &want, wrong->is_unkept);
		run->have = run->asked_from = 0;
		run->source[0] = '\0';
	}
	pthread_mutex_unlock(&relays->lock);
	if (more)
		relay_close(wrong);
	return more;
}

/* The file may have been here all along, or have come another way. */
static void take_whole(struct relay *relay)
{
	int fd = blob_open(relay->relays->config.blobs, relay->want.sha256, NULL);

	pthread_mutex_lock(&relay->relays->lock);
	if (relay->fd < 0) {
		relay->fd = fd;
		fd = -1;
	}
	pthread_mutex_unlock(&relay->relays->lock);
	if (fd >= 0)
		close(fd);
}

/* One try; somebody else's push may write the blob just now: it comes, or its writer lets go. */
static int fetch_once(struct relay_run *run, char *ret_error, size_t error_bytes)
{
	struct relays *relays = run->relay->relays;
	char urls[RELAY_SOURCES_MAX + 1][FETCH_URL_BYTES];
	uint64_t start_ms = clock_now_ms(), received;
	struct fetch fetch;
	int err;

	for (;;) {
		fill_fetch(run, urls, &fetch);
		err = fetch_run(&fetch, &received, ret_error, error_bytes);
		run->received += received;
		pthread_mutex_lock(&relays->lock);
		relays->ahead_bytes -= run->is_wide ? FETCH_WIDE_MEMORY : 0;
		pthread_mutex_unlock(&relays->lock);
		if (err != -EBUSY || is_stopped(run) || clock_now_ms() - start_ms > RELAY_BUSY_MS)
			return err;
		clock_sleep_ms(RELAY_BUSY_STEP_MS);
	}
}

static int carry_out(struct relay_run *run, char *ret_error, size_t error_bytes)
{
	char digits[65];
	int err;

	do {
		err = fetch_once(run, ret_error, error_bytes);
		if (err == -EBADMSG) {
			text_hex_format(run->relay->want.sha256, 32, digits, sizeof digits);
			log_warn("discarded a corrupt download of file %.12s from %s", digits,
				ret_error);
		}
	} while (err == -EBADMSG && !is_stopped(run) && begin_anew(run, ret_error));
	if (err == 0)
		take_whole(run->relay);
	end(run, err, err == 0 ? "" : ret_error);
	return err;
}

/* Until somebody else's fetch ends. Returns the relay that it ended in, instead of the given one.
 */
static struct relay *wait_for(struct relay *relay)
{
	struct relays *relays = relay->relays;
	struct relay *next;

	do {
		pthread_mutex_lock(&relays->lock);
		while (relay->state == RELAY_RUNNING)
			pthread_cond_wait(&relays->changed, &relays->lock);
		next = relay->error == -EBADMSG ? relay_find(relays, &relay->want, false) : NULL;
		pthread_mutex_unlock(&relays->lock);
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
	pthread_mutex_lock(&relays->lock);
	relay = relay_find(relays, want, false);
	if (relay == NULL)
		mine.relay = relay = relay_add(relays, want, false);
	pthread_mutex_unlock(&relays->lock);
	if (mine.relay != NULL) {
		err = carry_out(&mine, ret_error, error_bytes);
		relay = mine.relay;
	} else {
		relay = wait_for(relay);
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
	int err = carry_out(mine, error, sizeof error);

	if (err != 0 && err != -ECANCELED) {
		text_hex_format(mine->relay->want.sha256, 32, digits, sizeof digits);
		log_warn(
			"cannot fetch file %.12s from another node for clients: %s", digits, error);
	}
	relay_close(mine->relay);
	free(mine);
	pthread_mutex_lock(&relays->lock);
	relays->threads--;
	pthread_cond_broadcast(&relays->changed);
	pthread_mutex_unlock(&relays->lock);
	return NULL;
}

static bool start_thread(struct relay *relay)
{
	struct relay_run *mine = mem_calloc(1, sizeof *mine);
	pthread_attr_t attributes;
	pthread_t thread;
	int err;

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

	return (relays->full_ms == 0 || clock_now_ms() - relays->full_ms > RELAY_FULL_MS) &&
	       blob_room(relays->config.blobs, &room) == 0 && bytes <= room;
}

/* Under the lock. NULL: it may not, or cannot, begin. */
static struct relay *begin_for_client(
	struct relays *relays, const struct relay_want *want, bool is_unkept)
{
	struct relay *relay;

	if (relays->threads >= RELAY_THREADS_MAX || (is_unkept && !has_memory(relays, want->bytes)))
		return NULL;
	relay = relay_add(relays, want, is_unkept);
	relay->users++;
	if (start_thread(relay)) {
		relays->threads++;
		relays->stats.unkept += is_unkept;
		return relay;
	}
	LIST_REMOVE(relay, link);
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
	pthread_mutex_lock(&relays->lock);
	if (!atomic_load(&relays->stop)) {
		bool fails = relays->disk_fails || blob_writable_errno(relays->config.blobs) != 0;

		is_unkept = fails || !has_room(relays, want->bytes);
		/* One that has its file has its room, too; the others may find none. */
		relay = relay_find(relays, want, false);
		if (relay != NULL && is_unkept && (fails || relay->fd < 0)) {
			relay->users--;
			relay = NULL;
		}
		if (relay == NULL)
			relay = relay_find(relays, want, true);
		relays->stats.joined += relay != NULL;
		if (relay == NULL)
			relay = begin_for_client(relays, want, is_unkept);
		relays->stats.opened += relay != NULL;
		relays->stats.refused += relay == NULL;
	}
	pthread_mutex_unlock(&relays->lock);
	return relay;
}
