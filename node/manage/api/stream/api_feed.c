#include "node/manage/api/stream/api_feed.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/codec/msg_json.h"
#include "proto/msg/msg_copy.h"

#include <assert.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define FEED_RETRY_MS 1000 /* a client that lost its node waits so long before it asks another */

struct told_event {
	struct api_point point;
	Pxe__EventKind kind;
	char host[64];
	uint8_t mac[16];
	size_t mac_bytes;
	ProtobufCBinaryData packed; /* Pxe__Event; its data is NULL once it is text */
	char *json;                 /* made when the first one wants it */
};

struct api_watcher {
	struct api_feed *feed;
	LIST_ENTRY(api_watcher) link;
	void (*on_ready)(void *ctx);
	bool (*has_left)(void *ctx);
	void *ctx;
	uint8_t key[32];
	char filter[64];
	uint8_t mac[16];
	size_t mac_bytes; /* 0: the filter is no hardware address */
	struct api_mark mark;
	uint64_t at; /* number of the next event */
	uint64_t told_ms;
	bool has_place; /* it is one of watcher_count */
	bool begun, asleep, over, is_alive_due, missed;
	char *rest; /* what a small buffer had no room for yet; NULL: all were large */
	size_t rest_at, rest_end;
};

struct api_feed {
	struct api_keys *keys;
	uint64_t start_ms;

	/* The loop puts in, api_feed_turn() takes out; neither waits for the other. */
	struct told_event box[API_FEED_BOX];
	atomic_size_t put, taken; /* so many so far */
	atomic_bool lost;         /* some did not fit */
	atomic_bool closed;

	pthread_mutex_t lock; /* of all below */
	struct told_event ring[API_FEED_EVENTS];
	uint64_t first, next;          /* numbers of events: those that are kept */
	struct api_mark told, dropped; /* newest of each node: in the ring, and out of it */
	LIST_HEAD(, api_watcher) watchers;
	size_t watcher_count;
};

/* ---- a watcher's position */

static bool is_later(const struct api_point *a, const struct api_point *b)
{
	return a->at_ms != b->at_ms ? a->at_ms > b->at_ms : a->number > b->number;
}

static struct api_point point_of(const struct api_mark *mark, uint64_t node)
{
	for (size_t i = 0; i < mark->count; i++)
		if (mark->point[i].node == node)
			return mark->point[i];
	return (struct api_point){.node = node};
}

/* Was it told? */
static bool api_mark_has(const struct api_mark *mark, const struct api_point *point)
{
	const struct api_point told = point_of(mark, point->node);

	return !is_later(point, &told);
}

static void api_mark_add(struct api_mark *mark, const struct api_point *point)
{
	size_t at = 0, oldest = 0;

	while (at < mark->count && mark->point[at].node != point->node) {
		if (is_later(&mark->point[oldest], &mark->point[at]))
			oldest = at;
		at++;
	}
	if (at == API_MARK_NODES)
		at = oldest;
	else if (at == mark->count)
		mark->count++;
	else if (!is_later(point, &mark->point[at]))
		return;
	mark->point[at] = *point;
}

/* Cluster time of the newest one; 0: there is none. */
static uint64_t api_mark_newest_ms(const struct api_mark *mark)
{
	uint64_t newest_ms = 0;

	for (size_t i = 0; i < mark->count; i++)
		if (mark->point[i].at_ms > newest_ms)
			newest_ms = mark->point[i].at_ms;
	return newest_ms;
}

static char *api_mark_format(const struct api_mark *mark, char ret_text[API_MARK_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, API_MARK_BYTES);

	for (size_t i = 0; i < mark->count; i++)
		strbuf_item(&text, ".", "%" PRIu64 "-%" PRIu64 "-%" PRIu64, mark->point[i].node,
			mark->point[i].at_ms, mark->point[i].number);
	return ret_text;
}

/* A number, and where it ends. */
static bool read_number(const char **at, uint64_t *ret_value)
{
	char *rest;

	if (**at < '0' || **at > '9')
		return false;
	*ret_value = strtoull(*at, &rest, 10);
	*at = rest;
	return true;
}

static bool read_point(const char **at, struct api_point *ret_point)
{
	return read_number(at, &ret_point->node) && *(*at)++ == '-' &&
	       read_number(at, &ret_point->at_ms) && *(*at)++ == '-' &&
	       read_number(at, &ret_point->number);
}

/* False: malformed. */
static bool api_mark_parse(const char *text, struct api_mark *ret_mark)
{
	struct api_mark mark = {0};
	struct api_point point;

	do {
		if (mark.count == API_MARK_NODES || !read_point(&text, &point))
			return false;
		api_mark_add(&mark, &point);
	} while (*text++ == '.');
	if (text[-1] != '\0')
		return false;
	*ret_mark = mark;
	return true;
}

/* ---- the feed */

struct api_feed *api_feed_new(struct api_keys *keys, uint64_t start_ms)
{
	struct api_feed *feed = mem_calloc(1, sizeof *feed);

	if (pthread_mutex_init(&feed->lock, NULL) != 0)
		abort();
	feed->keys = keys;
	feed->start_ms = start_ms;
	return feed;
}

static void event_fini(struct told_event *event)
{
	free(event->packed.data);
	free(event->json);
}

void api_feed_free(struct api_feed *feed)
{
	if (feed == NULL)
		return;
	assert(LIST_EMPTY(&feed->watchers));
	for (size_t i = feed->taken; i != feed->put; i++)
		event_fini(&feed->box[i % API_FEED_BOX]);
	for (size_t i = 0; i < API_FEED_EVENTS; i++)
		event_fini(&feed->ring[i]);
	pthread_mutex_destroy(&feed->lock);
	free(feed);
}

/* ---- from the loop into the box */

static void fill(
	struct told_event *told, const Pxe__Event *event, struct api_point point, const char *host)
{
	*told = (struct told_event){.point = point, .kind = event->kind};
	snprintf(told->host, sizeof told->host, "%s", event->host[0] != '\0' ? event->host : host);
	if (event->mac.len > 0 && event->mac.len <= sizeof told->mac) {
		memcpy(told->mac, event->mac.data, event->mac.len);
		told->mac_bytes = event->mac.len;
	}
	told->packed = msg_pack(&event->base);
}

bool api_feed_post(struct api_feed *feed, const Pxe__Event *event, uint64_t real_ms, uint64_t node,
	const char *host)
{
	size_t put = atomic_load(&feed->put), taken = atomic_load(&feed->taken);
	Pxe__Event shown = *event;

	/* Event ids keep cluster time, because they must grow. */
	shown.at_ms = real_ms;
	if (put - taken == API_FEED_BOX) {
		atomic_store(&feed->lost, true);
	} else {
		fill(&feed->box[put % API_FEED_BOX], &shown,
			(struct api_point){node, event->at_ms, event->number}, host);
		atomic_store(&feed->put, put + 1);
	}
	return put == taken;
}

/* ---- out of the box into the ring */

static void keep(struct api_feed *feed, const struct told_event *event)
{
	struct told_event *slot = &feed->ring[feed->next % API_FEED_EVENTS];

	if (feed->next - feed->first == API_FEED_EVENTS) {
		api_mark_add(&feed->dropped, &slot->point);
		event_fini(slot);
		feed->first++;
	}
	*slot = *event;
	feed->next++;
	api_mark_add(&feed->told, &event->point);
}

/* Who sleeps is woken for news, for a sign of life, and for its end. */
static void look_after(struct api_feed *feed, uint64_t now_ms, bool lost)
{
	for (struct api_watcher *one = LIST_FIRST(&feed->watchers); one != NULL;
		one = LIST_NEXT(one, link)) {
		if (one->told_ms == 0)
			one->told_ms = now_ms;
		if (atomic_load(&feed->closed) ||
			api_keys_look(feed->keys, one->key) != API_KEY_GOOD)
			one->over = true;
		one->missed |= lost;
		if (now_ms - one->told_ms >= API_FEED_ALIVE_MS)
			one->is_alive_due = true;
		if (one->is_alive_due || one->at < feed->next)
			one->told_ms = now_ms;
		if (one->asleep &&
			(one->at < feed->next || one->is_alive_due || one->over || one->missed)) {
			one->asleep = false;
			one->on_ready(one->ctx);
		}
	}
}

void api_feed_turn(struct api_feed *feed, uint64_t now_ms)
{
	size_t taken = atomic_load(&feed->taken), put = atomic_load(&feed->put);
	bool lost = atomic_exchange(&feed->lost, false);

	pthread_mutex_lock(&feed->lock);
	for (; taken != put; taken++)
		keep(feed, &feed->box[taken % API_FEED_BOX]);
	atomic_store(&feed->taken, taken);
	look_after(feed, now_ms, lost);
	pthread_mutex_unlock(&feed->lock);
}

size_t api_feed_watchers(struct api_feed *feed)
{
	size_t count;

	pthread_mutex_lock(&feed->lock);
	count = feed->watcher_count;
	pthread_mutex_unlock(&feed->lock);
	return count;
}

void api_feed_close(struct api_feed *feed)
{
	atomic_store(&feed->closed, true);
}

/* ---- watchers */

/* Under the lock. Did it miss what is not known here any more? */
static bool has_missed(const struct api_feed *feed, const struct api_mark *mark)
{
	for (size_t i = 0; i < feed->dropped.count; i++)
		if (!api_mark_has(mark, &feed->dropped.point[i]))
			return true;
	return false;
}

/* Under the lock. A mark that ends before this node began may lack what nobody told here. */
static void begin_at(struct api_feed *feed, struct api_watcher *watcher, const char *last_id)
{
	watcher->at = feed->next;
	if (last_id == NULL) {
		watcher->mark = feed->told;
		return;
	}
	watcher->missed = !api_mark_parse(last_id, &watcher->mark) ||
			  api_mark_newest_ms(&watcher->mark) < feed->start_ms ||
			  has_missed(feed, &watcher->mark);
	if (!watcher->missed)
		watcher->at = feed->first;
}

/* Under the lock. */
static void give_up_place(struct api_watcher *watcher)
{
	if (watcher->has_place)
		watcher->feed->watcher_count--;
	watcher->has_place = false;
	watcher->over = true;
}

/* Under the lock. That the client of one who sleeps has left shows only when the second sign of life
 * is sent to it; who comes meanwhile must not be refused for that. */
static bool find_place(struct api_feed *feed)
{
	if (feed->watcher_count < API_WATCHERS_MAX)
		return true;
	for (struct api_watcher *one = LIST_FIRST(&feed->watchers); one != NULL;
		one = LIST_NEXT(one, link))
		if (one->has_place && one->has_left(one->ctx))
			give_up_place(one);
	return feed->watcher_count < API_WATCHERS_MAX;
}

struct api_watcher *api_watcher_new(struct api_feed *feed, const struct api_watch *watch)
{
	struct api_watcher *watcher = mem_calloc(1, sizeof *watcher);
	bool taken = false;

	watcher->feed = feed;
	watcher->on_ready = watch->on_ready;
	watcher->has_left = watch->has_left;
	watcher->ctx = watch->ctx;
	memcpy(watcher->key, watch->key, sizeof watcher->key);
	snprintf(watcher->filter, sizeof watcher->filter, "%s", watch->filter);
	if (text_hwaddr_parse(watcher->filter, watcher->mac, &watcher->mac_bytes) != 0)
		watcher->mac_bytes = 0;
	pthread_mutex_lock(&feed->lock);
	if (!atomic_load(&feed->closed) && find_place(feed)) {
		taken = watcher->has_place = true;
		begin_at(feed, watcher, watch->last_id);
		LIST_INSERT_HEAD(&feed->watchers, watcher, link);
		feed->watcher_count++;
	}
	pthread_mutex_unlock(&feed->lock);
	if (taken)
		return watcher;
	free(watcher);
	return NULL;
}

void api_watcher_free(struct api_watcher *watcher)
{
	struct api_feed *feed = watcher->feed;

	pthread_mutex_lock(&feed->lock);
	LIST_REMOVE(watcher, link);
	give_up_place(watcher);
	pthread_mutex_unlock(&feed->lock);
	free(watcher->rest);
	free(watcher);
}

static const char *name_of(Pxe__EventKind kind)
{
	if (kind == PXE__EVENT_KIND__EVENT_CONFIG_CHANGED ||
		(kind >= PXE__EVENT_KIND__EVENT_IMAGE_STAGED &&
			kind <= PXE__EVENT_KIND__EVENT_IMAGE_PUBLISHED))
		return "change";
	if (kind == PXE__EVENT_KIND__EVENT_POWER)
		return "power";
	if (kind == PXE__EVENT_KIND__EVENT_QUEUED || kind == PXE__EVENT_KIND__EVENT_PROGRESS ||
		kind == PXE__EVENT_KIND__EVENT_NFS_READ)
		return "machine";
	return kind >= PXE__EVENT_KIND__EVENT_NODE_LEADER ? "cluster" : "machine";
}

/* What concerns all is told whatever the filter. */
static bool wants(const struct api_watcher *watcher, const struct told_event *event)
{
	if (watcher->filter[0] == '\0' || strcmp(name_of(event->kind), "cluster") == 0)
		return true;
	if (watcher->mac_bytes > 0 && watcher->mac_bytes == event->mac_bytes &&
		memcmp(watcher->mac, event->mac, event->mac_bytes) == 0)
		return true;
	return event->host[0] != '\0' && fnmatch(watcher->filter, event->host, 0) == 0;
}

/* NULL: no memory. */
static const char *json_of(struct told_event *event)
{
	Pxe__Event *message;
	char *own_host;

	if (event->json != NULL)
		return event->json;
	message = pxe__event__unpack(NULL, event->packed.len, event->packed.data);
	if (message == NULL)
		return NULL;
	own_host = message->host;
	message->host = event->host;
	event->json = msg_json(&message->base, false);
	message->host = own_host;
	pxe__event__free_unpacked(message, NULL);
	if (event->json != NULL) {
		free(event->packed.data);
		event->packed.data = NULL;
	}
	return event->json;
}

/* Appends to what is there; false: it does not fit. */
static bool put(char *buffer, size_t max, size_t *used, const struct api_watcher *watcher,
	const char *name, const char *json)
{
	bool has_copy = strcmp(name, "power") == 0;
	char id[API_MARK_BYTES];
	/* The manual also promises power events under the name `cluster`. That copy comes
	 * first and has no id, so a client that is cut off in between loses neither. */
	int bytes = snprintf(buffer + *used, max - *used, "%s%s%sid: %s\nevent: %s\ndata: %s\n\n",
		has_copy ? "event: cluster\ndata: " : "", has_copy ? json : "",
		has_copy ? "\n\n" : "", api_mark_format(&watcher->mark, id), name, json);

	if (bytes < 0 || (size_t)bytes >= max - *used)
		return false;
	*used += (size_t)bytes;
	return true;
}

/* The id alone tells nobody anything, but the client keeps it. */
static void put_sign(char *buffer, size_t max, size_t *used, const struct api_watcher *watcher,
	const char *first_line)
{
	char id[API_MARK_BYTES];
	int bytes = snprintf(buffer + *used, max - *used, "%s\nid: %s\n\n", first_line,
		api_mark_format(&watcher->mark, id));

	assert(bytes > 0 && (size_t)bytes < max - *used);
	*used += (size_t)bytes;
}

static void begin_anew(
	struct api_feed *feed, struct api_watcher *watcher, char *buffer, size_t max, size_t *used)
{
	watcher->missed = false;
	watcher->mark = feed->told;
	watcher->at = feed->next;
	(void)put(buffer, max, used, watcher, "reset",
		"{\"error\": \"some events were missed and are no longer available on this node; reload the current state\"}");
}

/* False: it does not fit behind what is there; one that never fits is left out. */
static bool put_event(struct told_event *event, const struct api_watcher *watcher, char *buffer,
	size_t max, size_t *used)
{
	const char *json = wants(watcher, event) ? json_of(event) : NULL;

	return json == NULL || put(buffer, max, used, watcher, name_of(event->kind), json) ||
	       *used == 0;
}

static void put_events(
	struct api_feed *feed, struct api_watcher *watcher, char *buffer, size_t max, size_t *used)
{
	while (watcher->at < feed->next) {
		struct told_event *event = &feed->ring[watcher->at % API_FEED_EVENTS];
		const struct api_mark before = watcher->mark;
		bool is_new = !api_mark_has(&watcher->mark, &event->point);
		api_mark_add(&watcher->mark, &event->point);
		if (is_new && !put_event(event, watcher, buffer, max, used)) {
			watcher->mark = before;
			return;
		}
		watcher->at++;
	}
}

/* Whole events; max: at least API_FEED_READ_MIN. */
static ssize_t read_whole(struct api_watcher *watcher, char *buffer, size_t max)
{
	struct api_feed *feed = watcher->feed;
	char retry[40];
	size_t used = 0;

	assert(max >= API_FEED_READ_MIN);
	pthread_mutex_lock(&feed->lock);
	if (watcher->over || atomic_load(&feed->closed)) {
		pthread_mutex_unlock(&feed->lock);
		return -1;
	}
	if (!watcher->begun) {
		snprintf(retry, sizeof retry, "retry: %d", FEED_RETRY_MS);
		put_sign(buffer, max, &used, watcher, retry);
		watcher->begun = true;
	}
	if (watcher->at < feed->first) {
		watcher->missed |= has_missed(feed, &watcher->mark);
		watcher->at = feed->first;
	}
	if (watcher->missed)
		begin_anew(feed, watcher, buffer, max, &used);
	put_events(feed, watcher, buffer, max, &used);
	if (used == 0 && watcher->is_alive_due)
		put_sign(buffer, max, &used, watcher, ":");
	watcher->is_alive_due = false;
	pthread_mutex_unlock(&feed->lock);
	return (ssize_t)used;
}

static ssize_t read_piece(struct api_watcher *watcher, char *buffer, size_t max)
{
	size_t bytes;

	if (watcher->rest == NULL)
		watcher->rest = mem_alloc(API_FEED_READ_MIN);
	if (watcher->rest_at == watcher->rest_end) {
		ssize_t got = read_whole(watcher, watcher->rest, API_FEED_READ_MIN);
		if (got <= 0)
			return got;
		watcher->rest_at = 0;
		watcher->rest_end = (size_t)got;
	}
	bytes = watcher->rest_end - watcher->rest_at;
	if (bytes > max)
		bytes = max;
	memcpy(buffer, watcher->rest + watcher->rest_at, bytes);
	watcher->rest_at += bytes;
	return (ssize_t)bytes;
}

ssize_t api_watcher_read(struct api_watcher *watcher, char *buffer, size_t max)
{
	bool is_whole = max >= API_FEED_READ_MIN && watcher->rest_at == watcher->rest_end;

	return is_whole ? read_whole(watcher, buffer, max) : read_piece(watcher, buffer, max);
}

bool api_watcher_wait(struct api_watcher *watcher)
{
	struct api_feed *feed = watcher->feed;
	bool asleep;

	pthread_mutex_lock(&feed->lock);
	asleep = watcher->asleep = !watcher->over && !atomic_load(&feed->closed) &&
				   !watcher->missed && !watcher->is_alive_due &&
				   watcher->at >= feed->next;
	pthread_mutex_unlock(&feed->lock);
	return asleep;
}
