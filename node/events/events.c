/* Events come from the loop and from the TFTP and HTTP threads. They are copied into a ring under a
 * lock; an async wakes the loop, which stamps, numbers and delivers them:
 *
 *   events_post() -> events_downloads.c -> ring (bounded; full: counted) -> uv_async, or a timer
 *                 -> deliver: watchers, log, other nodes
 *
 * The first event after a pause wakes the loop at once; those that follow it closely are gathered for
 * EVENTS_GATHER_MS, or until a turn's worth waits. When more wait than one turn delivers, the loop is
 * woken again: a timer that is due at once would let nobody else have a turn.
 *
 * Under load a node makes thousands of events a second. Watchers and events_peers.c get all of them.
 * The log gets at most EVENTS_LOGGED_PER_S, except the notable ones, and a line says how many were
 * left out. A dropped event uses up its number, so that the other nodes notice the gap.
 */
#include "node/events/events.h"

#include "node/events/event_facts.h"
#include "node/events/events_downloads.h"
#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/wording/event_text.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <assert.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EVENTS_RING         EVENTS_QUEUED_MAX
#define EVENTS_PER_TURN     128 /* then other handles of the loop have their turn */
#define EVENTS_GATHER_MS    2
#define EVENTS_WATCHERS     80
#define EVENTS_LOGGED_PER_S 200
#define EVENTS_FIELD_BYTES  192

struct watcher {
	uint64_t handle; /* 0: free */
	events_watch_cb *on_event;
	void *ctx;
};

/* At most EVENTS_LOGGED_PER_S in each second of the loop's time. */
struct budget {
	uint64_t second;
	unsigned used;
	uint64_t left_out;
};

struct events {
	struct events_config config;
	char node[64];
	uv_async_t wake;
	uv_timer_t gathered, period;
	pthread_mutex_t lock; /* of the next eight; `count` events from `head` on are the loop's */
	struct events_downloads downloads;
	struct event ring[EVENTS_RING];
	uint32_t dropped_after[EVENTS_RING];
	size_t head, count;
	bool gathers;    /* the timer runs */
	bool needs_wake; /* as soon as the lock is released */
	uint64_t dropped;
	uint64_t number, next_handle, gaps;
	struct watcher watchers[EVENTS_WATCHERS];
	struct budget log_budget;
};

/* Everything that is not routine traffic: always logged. */
static bool is_notable(Pxe__EventKind kind)
{
	return kind >= PXE__EVENT_KIND__EVENT_NODE_LEADER;
}

static enum log_level level_of(Pxe__EventKind kind)
{
	if (kind == PXE__EVENT_KIND__EVENT_DHCP_REFUSED ||
		kind == PXE__EVENT_KIND__EVENT_ADDRESS_TAKEN ||
		kind == PXE__EVENT_KIND__EVENT_TFTP_FAILED ||
		kind == PXE__EVENT_KIND__EVENT_HTTP_FAILED ||
		kind == PXE__EVENT_KIND__EVENT_NODE_DOWN ||
		kind == PXE__EVENT_KIND__EVENT_QUORUM_LOST ||
		kind == PXE__EVENT_KIND__EVENT_ISOLATED ||
		kind == PXE__EVENT_KIND__EVENT_BOOT_STALLED ||
		kind == PXE__EVENT_KIND__EVENT_TEMPLATE_FAILED ||
		kind == PXE__EVENT_KIND__EVENT_DHCP_NAK ||
		kind == PXE__EVENT_KIND__EVENT_DHCP_DECLINE)
		return LOG_LEVEL_WARN;
	if (kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER ||
		kind == PXE__EVENT_KIND__EVENT_DHCP_OFFER ||
		kind == PXE__EVENT_KIND__EVENT_DHCP_REQUEST ||
		kind == PXE__EVENT_KIND__EVENT_DHCP_INFORM ||
		kind == PXE__EVENT_KIND__EVENT_DHCP_FOREIGN || /* the server has said it louder */
		kind == PXE__EVENT_KIND__EVENT_MACHINE_NEW ||  /* anybody can make machines up */
		kind == PXE__EVENT_KIND__EVENT_SYSLOG ||       /* in the history of its machine */
		kind == PXE__EVENT_KIND__EVENT_QUEUED || kind == PXE__EVENT_KIND__EVENT_PROGRESS ||
		kind == PXE__EVENT_KIND__EVENT_NFS_READ ||
		kind == PXE__EVENT_KIND__EVENT_DHCP_IGNORED ||
		kind == PXE__EVENT_KIND__EVENT_FILE_MISSING || /* boot loaders probe for many */
		kind == PXE__EVENT_KIND__EVENT_TFTP_START ||
		kind == PXE__EVENT_KIND__EVENT_HTTP_START)
		return LOG_LEVEL_DEBUG;
	return kind == PXE__EVENT_KIND__EVENT_ALARM ? LOG_LEVEL_ERROR : LOG_LEVEL_INFO;
}

/* ret_left_out: how many the last second kept back, told once. */
static bool budget_allows(struct budget *budget, uint64_t now_ms, uint64_t *ret_left_out)
{
	*ret_left_out = 0;
	if (budget->second != now_ms / 1000) {
		*ret_left_out = budget->left_out;
		*budget = (struct budget){.second = now_ms / 1000};
	}
	if (budget->used == EVENTS_LOGGED_PER_S) {
		budget->left_out++;
		return false;
	}
	budget->used++;
	return true;
}

static void write_log(struct events *events, const Pxe__Event *event)
{
	char line[EVENT_TEXT_BYTES], fields[EVENTS_FIELD_BYTES];
	enum log_level level = level_of(event->kind);
	uint64_t left_out;
	struct strbuf list = strbuf_over(fields, sizeof fields);

	if (!log_wants(level))
		return;
	if (level != LOG_LEVEL_DEBUG && !is_notable(event->kind)) {
		bool allowed =
			budget_allows(&events->log_budget, uv_now(events->config.loop), &left_out);
		if (left_out > 0)
			log_info("%llu more events were not logged", (unsigned long long)left_out);
		if (!allowed)
			return;
	}
	if (event->mac.len > 0)
		strbuf_printf(&list, "PXE_MAC=%s ", TEXT_HWADDR(event->mac.data, event->mac.len));
	if (msg_ip_get(event->ip) != 0)
		strbuf_printf(&list, "PXE_IP=%s ", TEXT_IP(msg_ip_get(event->ip)));
	if (event->host[0] != '\0' && strpbrk(event->host, " \t\n") == NULL)
		strbuf_printf(&list, "PXE_HOST=%s", event->host);
	if (strcmp(event->node, events->node) == 0) {
		log_write(level, fields, "%s", event_text_line(event, line));
	} else {
		log_write(level, fields, "%s  [reported by %.63s]", event_text_line(event, line),
			event->node);
	}
}

/* What every node's log should say, whoever did it: who belongs, who changed what. */
static bool concerns_all(Pxe__EventKind kind)
{
	return kind == PXE__EVENT_KIND__EVENT_NODE_JOINED ||
	       kind == PXE__EVENT_KIND__EVENT_NODE_REMOVED ||
	       kind == PXE__EVENT_KIND__EVENT_BOOT_ONCE ||
	       kind == PXE__EVENT_KIND__EVENT_CONFIG_CHANGED;
}

static void tell_watchers(struct events *events, const Pxe__Event *event)
{
	for (size_t i = 0; i < EVENTS_WATCHERS && i < events->next_handle; i++)
		if (events->watchers[i].handle != 0)
			events->watchers[i].on_event(events->watchers[i].ctx, event);
}

struct message_storage {
	uint8_t ip[IP_BYTES_MAX];
	char fact[sizeof((struct event *)NULL)->text];
};

/* The message borrows from `from` and `storage`. */
static void fill_message(struct events *events, struct event *from, uint64_t now_ms,
	struct message_storage *storage, Pxe__Event *message)
{
	pxe__event__init(message);
	message->at_ms = now_ms;
	message->node = events->node;
	message->kind = from->kind;
	message->mac = (ProtobufCBinaryData){from->mac_bytes, from->mac};
	if (from->ip != 0)
		message->ip = msg_ip_field(from->ip, storage->ip);
	message->host = from->host;
	message->text = from->text;
	if (from->code != NULL)
		message->code = (char *)(uintptr_t)from->code; /* only read */
	if (from->tail_bytes > 0 && from->tail_bytes < strlen(from->text)) {
		const size_t fact_bytes = strlen(from->text) - from->tail_bytes;

		text_copy(storage->fact, fact_bytes + 1, from->text);
		message->fact = storage->fact;
		message->remedy = (char *)(uintptr_t)diag_remedy(from->text + fact_bytes);
	}
	message->bytes = from->bytes;
	message->took_ms = from->took_ms;
	message->stage = from->stage;
	message->cause = from->cause;
	message->boot_node_id = from->boot_node_id;
	message->boot_stage = from->boot_stage;
	message->xid = from->xid;
	message->profile = from->profile;
	message->arch = from->arch;
	message->failed = from->failed;
	message->interim = from->interim;
	message->by_command = from->by_command;
	message->number = ++events->number;
}

static void deliver_one(struct events *events, struct event *event, uint64_t now_ms)
{
	Pxe__Event message;
	struct event_facts facts;
	struct message_storage storage;

	fill_message(events, event, now_ms, &storage, &message);
	message.facts = event_facts_of(event, &facts);
	write_log(events, &message);
	if (events->config.on_own != NULL)
		events->config.on_own(events->config.ctx, event, &message);
	tell_watchers(events, &message);
	if (events->config.broadcast != NULL)
		events->config.broadcast(events->config.ctx, &message);
}

static void deliver(struct events *events, struct event *event, uint64_t now_ms)
{
	const Pxe__EventKind kind = event->kind;
	const uint32_t took_ms = event->took_ms;

	if (event->is_routine) {
		if (events->config.on_own != NULL)
			events->config.on_own(events->config.ctx, event, NULL);
		return;
	}
	if (events->config.annotate != NULL)
		events->config.annotate(events->config.ctx, event);
	if (event->at_once) {
		event->kind = PXE__EVENT_KIND__EVENT_HTTP_START;
		event->took_ms = 0;
		deliver_one(events, event, now_ms);
		event->kind = kind;
		event->took_ms = took_ms;
	}
	deliver_one(events, event, now_ms);
}

/* The next ones, as far as they lie side by side: nobody overwrites them until they are dropped. */
static size_t next_ones(struct events *events, struct event **ret_first)
{
	size_t count;

	pthread_mutex_lock(&events->lock);
	count = EVENTS_RING - events->head;
	count = count < events->count ? count : events->count;
	*ret_first = &events->ring[events->head];
	pthread_mutex_unlock(&events->lock);
	return count;
}

static void drop(struct events *events, size_t count)
{
	pthread_mutex_lock(&events->lock);
	events->head = (events->head + count) % EVENTS_RING;
	events->count -= count;
	if (events->count == 0)
		events->head = 0; /* the same few places stay in the processor's cache */
	pthread_mutex_unlock(&events->lock);
}

static void skip_dropped(struct events *events, const struct event *delivered)
{
	uint32_t *dropped = &events->dropped_after[delivered - events->ring];

	if (*dropped == 0)
		return;
	events->number += *dropped;
	*dropped = 0;
	events_note_gap(events);
}

static size_t deliver_some(struct events *events)
{
	uint64_t now_ms = events->config.now_ms(events->config.ctx);
	struct event *first;
	size_t told = 0, count;

	while (told < EVENTS_PER_TURN && (count = next_ones(events, &first)) > 0) {
		count = count < EVENTS_PER_TURN - told ? count : EVENTS_PER_TURN - told;
		for (size_t i = 0; i < count; i++) {
			deliver(events, &first[i], now_ms);
			skip_dropped(events, &first[i]);
		}
		told += count;
		drop(events, count);
	}
	return told;
}

static void on_gathered(uv_timer_t *timer);

static void turn(struct events *events)
{
	size_t told = deliver_some(events);
	bool gathers;

	pthread_mutex_lock(&events->lock);
	gathers = events->gathers = told > 0 || events->count > 0;
	pthread_mutex_unlock(&events->lock);
	if (gathers)
		uv_timer_start(&events->gathered, on_gathered, EVENTS_GATHER_MS, 0);
	if (told == EVENTS_PER_TURN)
		uv_async_send(&events->wake);
}

static void on_wake(uv_async_t *wake)
{
	turn(wake->data);
}

static void on_gathered(uv_timer_t *timer)
{
	turn(timer->data);
}

/* Under the lock. */
static void enqueue(void *ctx, const struct event *event)
{
	struct events *events = ctx;
	struct event *slot = &events->ring[(events->head + events->count) % EVENTS_RING];

	if (events->count == EVENTS_RING) {
		events->dropped++;
		events->dropped_after[(events->head + EVENTS_RING - 1) % EVENTS_RING]++;
		return;
	}
	*slot = *event;
	slot->host[sizeof slot->host - 1] = '\0';
	slot->text[sizeof slot->text - 1] = '\0';
	slot->profile[sizeof slot->profile - 1] = '\0';
	boot_ticket_redact(slot->text);
	if (++events->count == (events->gathers ? EVENTS_PER_TURN : 1))
		events->needs_wake = true;
}

static void unlock_and_wake(struct events *events)
{
	bool needs_wake = events->needs_wake;

	events->needs_wake = false;
	pthread_mutex_unlock(&events->lock);
	if (needs_wake)
		uv_async_send(&events->wake);
}

static void on_period(uv_timer_t *timer)
{
	struct events *events = timer->data;

	timer_grid_align(timer, on_period);
	pthread_mutex_lock(&events->lock);
	events_downloads_end_period(&events->downloads);
	unlock_and_wake(events);
}

struct events *events_open(const struct events_config *config)
{
	struct events *events;

	assert(config != NULL && config->loop != NULL && config->node != NULL &&
		config->now_ms != NULL);
	events = mem_calloc(1, sizeof *events);
	events->config = *config;
	snprintf(events->node, sizeof events->node, "%s", config->node);
	uv_async_init(config->loop, &events->wake, on_wake);
	pthread_mutex_init(&events->lock, NULL);
	uv_timer_init(config->loop, &events->gathered);
	uv_timer_init(config->loop, &events->period);
	uv_unref((uv_handle_t *)&events->gathered);
	uv_unref((uv_handle_t *)&events->period);
	events->wake.data = events->gathered.data = events->period.data = events;
	events->downloads.report = enqueue;
	events->downloads.ctx = events;
	uv_timer_start(
		&events->period, on_period, EVENTS_DOWNLOADS_PERIOD_MS, EVENTS_DOWNLOADS_PERIOD_MS);
	return events;
}

void events_post(struct events *events, const struct event *event)
{
	assert(events != NULL && event != NULL && event->mac_bytes <= sizeof event->mac);
	pthread_mutex_lock(&events->lock);
	events_downloads_add(&events->downloads, event);
	unlock_and_wake(events);
}

void events_deliver_foreign(struct events *events, const Pxe__Event *event)
{
	assert(events != NULL && event != NULL && event->facts != NULL);
	if (concerns_all(event->kind))
		write_log(events, event);
	tell_watchers(events, event);
}

uint64_t events_watch(struct events *events, events_watch_cb *on_event, void *ctx)
{
	assert(events != NULL && on_event != NULL);
	for (size_t i = 0; i < EVENTS_WATCHERS; i++) {
		if (events->watchers[i].handle == 0) {
			events->watchers[i] =
				(struct watcher){++events->next_handle, on_event, ctx};
			return events->watchers[i].handle;
		}
	}
	return 0;
}

void events_unwatch(struct events *events, uint64_t handle)
{
	for (size_t i = 0; i < EVENTS_WATCHERS; i++)
		if (handle != 0 && events->watchers[i].handle == handle)
			events->watchers[i] = (struct watcher){0};
}

uint64_t events_dropped(const struct events *events)
{
	struct events *unlocked = (struct events *)(uintptr_t)events;
	uint64_t dropped;

	pthread_mutex_lock(&unlocked->lock);
	dropped = events->dropped;
	pthread_mutex_unlock(&unlocked->lock);
	return dropped;
}

uint64_t events_newest(const struct events *events)
{
	return events->number;
}

void events_note_gap(struct events *events)
{
	events->gaps++;
}

uint64_t events_gaps(const struct events *events)
{
	return events->gaps;
}

static void free_events(void *ctx)
{
	struct events *events = ctx;

	pthread_mutex_destroy(&events->lock);
	free(events);
}

void events_close(struct events *events)
{
	if (events == NULL)
		return;
	handles_close(free_events, events, &events->wake, &events->gathered, &events->period, NULL);
}

/* ---- events that consist of a text */

__attribute__((format(printf, 3, 0))) static void post(
	struct events *events, struct event *event, const char *format, va_list args)
{
	struct strbuf text = strbuf_over(event->text, sizeof event->text);

	strbuf_vprintf(&text, format, args);
	if (events != NULL)
		events_post(events, event);
}

void events_printf(struct events *events, Pxe__EventKind kind, ipaddr ip, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	post(events, &(struct event){.kind = kind, .ip = ip}, format, args);
	va_end(args);
}

void events_alarm(struct events *events, const char *code, ipaddr ip, const char *format, ...)
{
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_ALARM, .code = code, .ip = ip};
	va_list args;

	va_start(args, format);
	post(events, &event, format, args);
	va_end(args);
}
