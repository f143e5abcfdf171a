#include "node/tracking/timeline/timeline_service.h"

#include "node/events/event_stored.h"
#include "node/log/log.h"
#include "node/tracking/machines/machines_end.h"
#include "node/tracking/machines/machines_who.h"
#include "node/tracking/timeline/timeline_history.h"
#include "node/tracking/timeline/timeline_once.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/rule.h"
#include "store/model/host/apply_finding.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/once/once.h"
#include "store/model/state/census.h"
#include "store/model/state/levels.h"
#include "store/transport/timer_grid.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define TICK_MS        1000
#define UNSAVED_MAX    HISTORY_SEGMENT_BYTES /* about the events of one storm */
#define SEARCHES_MAX   32
#define TELL_MS        120000 /* a stall that is older is no news */
#define JUST_SILENT_MS 250    /* two status messages are overdue */
#define LONG_SILENT_MS 10000  /* the daemon has noted the gap by then */

static_assert(TIMELINE_LATE_FAILURE_MS == ONCE_SAME_BOOT_MS, "history and boot show agree");

struct search {
	STAILQ_ENTRY(search) link;
	const struct timeline_filter *filter;
	size_t limit;
	uint64_t before, fitting; /* `fitting` counts the lines so far, up to `before` */
	timeline_log_cb *done;
	void *ctx;
	Pxe__Event **found; /* a ring of `limit` once it is full */
	size_t count, at;
};

struct timeline_service {
	struct timeline_service_config config;
	char node[64];
	struct timeline *timeline;
	struct timeline_history *history; /* NULL: cannot be used */
	uint64_t watch;
	uv_timer_t tick;
	uv_work_t work;
	bool busy, closing, timer_open;
	struct event_bytes unsaved, writing;
	int write_result;
	bool write_failed; /* and it was told */
	STAILQ_HEAD(, search) searches;
	struct search *running;
	size_t search_count;
	uint64_t lost;
	uint64_t loaded_ms;   /* of the newest event in the files that has no context */
	uint64_t loaded_gaps; /* the last count in the files, which that of this run continues */
	uint64_t propose_cursor;
	struct timeline_counts counts;
};

/* ---- the findings of one-time boots */

/* Proposes the findings that one-time boots lack. Loop thread.
 *
 * It compares the history with the records again and again, so a lost proposal needs no retry. */

#define LOOKUPS_MAX 2048 /* in one call */

struct batch {
	const struct timeline *timeline;
	const struct model *model;
	uint64_t now_ms;
	uint64_t before; /* the serial of the last boot that was examined */
	size_t lookups, count;
	struct timeline_once_finding findings[ONCE_FINDINGS_MAX];
	Pxe__SeenBoot boots[ONCE_FINDINGS_MAX], *list[ONCE_FINDINGS_MAX];
};

static bool is_full(const struct batch *batch)
{
	return batch->lookups == LOOKUPS_MAX || batch->count == ONCE_FINDINGS_MAX;
}

static bool examine(void *ctx, const struct timeline_boot *boot)
{
	struct batch *batch = ctx;

	if (boot->serial >= batch->before || boot->has_successor)
		return true;
	const ProtobufCBinaryData mac = {boot->mac_bytes, (uint8_t *)(uintptr_t)boot->mac};
	const Pxe__Host *host = model_once_host(batch->model, mac, boot->host);
	const Pxe__Once *once = host != NULL ? model_once(batch->model, host->name) : NULL;
	struct timeline_once_finding *finding = &batch->findings[batch->count];

	batch->before = boot->serial;
	batch->lookups++;
	if (once == NULL || !once_is_open(once) ||
		!timeline_once_find(batch->timeline, boot, once, batch->now_ms, finding))
		return !is_full(batch);

	Pxe__SeenBoot *seen = &batch->boots[batch->count];

	pxe__seen_boot__init(seen);
	seen->host = once->host;
	seen->armed_ms = once->armed_ms;
	seen->tries = once->tries;
	seen->finding = &finding->message;
	batch->list[batch->count++] = seen;
	return !is_full(batch);
}

static bool has_open_boots(const struct model *model)
{
	size_t cursor = 0;

	return tally_next(&model_census(model)->open_profiles, &cursor) != NULL;
}

/* Examines the next part of the history, which keeps one call short. *cursor is 0 at first. */
static void timeline_propose(
	const struct timeline *timeline, struct replica *replica, uint64_t *cursor)
{
	const struct model *model = replica_model(replica);
	Pxe__Seen seen = PXE__SEEN__INIT;
	struct replica_view view;

	replica_get_view(replica, &view);
	if (!view.has_quorum || !has_open_boots(model))
		return;
	struct batch *batch = mem_calloc(1, sizeof *batch);

	batch->timeline = timeline;
	batch->model = model;
	batch->now_ms = replica_now_ms(replica);
	batch->before = *cursor != 0 ? *cursor : UINT64_MAX;
	timeline_each(timeline, examine, batch);
	*cursor = is_full(batch) ? batch->before : 0;
	seen.boots = batch->list;
	seen.n_boots = batch->count;
	if (batch->count > 0)
		(void)replica_propose_op(replica, &seen.base, NULL, NULL);
	free(batch);
}

/* ---- what is kept, and what becomes of it */

static bool is_kept(const Pxe__Event *event)
{
	return event->kind == PXE__EVENT_KIND__EVENT_SYSLOG ||
	       event->kind == EVENT_KIND(HTTP_START) || event->kind == EVENT_KIND(HTTP_DONE) ||
	       event->kind == EVENT_KIND(HTTP_FAILED) || event->kind == EVENT_KIND(FILE_MISSING) ||
	       ((event->kind == EVENT_KIND(DHCP_REFUSED) ||
			event->kind == EVENT_KIND(TFTP_FAILED)) &&
		       event->stage == EVENT_STAGE(SYSTEM)) ||
	       event->kind == PXE__EVENT_KIND__EVENT_MACHINE_NEW ||
	       event->kind == PXE__EVENT_KIND__EVENT_BOOT_ONCE ||
	       event->kind == PXE__EVENT_KIND__EVENT_BOOT_STALLED ||
	       event->kind == PXE__EVENT_KIND__EVENT_PHONE_HOME ||
	       event->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP ||
	       event->kind == EVENT_KIND(SYSTEM_REPORT) ||
	       event->kind == PXE__EVENT_KIND__EVENT_POWER;
}

static unsigned traits_of(const struct timeline_service *service, const Pxe__Event *event)
{
	const struct model *model = replica_model(service->config.replica);
	const ipaddr ip = msg_ip_get(event->ip);
	const bool is_unheard =
		ip != 0 && !timeline_event_is_dhcp(event->kind) &&
		model_dhcp_mode(model, model_subnet_of(model, ip)) == PXE__DHCP_MODE__DHCP_OFF;
	const Pxe__Profile *profile = model_profile(model, event->profile);
	struct served_root root;

	machines_root_of(model, event->host, profile, &root);
	return timeline_event_traits(event, profile, &root) | (is_unheard ? TIMELINE_UNHEARD : 0);
}

/* Passes the number of gaps to the timeline, and returns it. */
static uint64_t update_gaps(struct timeline_service *service)
{
	const uint64_t gaps = service->loaded_gaps + events_gaps(service->config.events);

	timeline_set_gaps(service->timeline, gaps);
	return gaps;
}

static void keep(struct timeline_service *service, Pxe__Event event, unsigned traits)
{
	Pxe__EventContext context = PXE__EVENT_CONTEXT__INIT;

	if (service->history == NULL)
		return;
	context.traits = traits;
	context.gaps = update_gaps(service);
	event.context = &context;
	if (service->unsaved.bytes > UNSAVED_MAX || !event_bytes_add(&service->unsaved, &event))
		service->lost++;
}

/* A member that has just died may have served the last steps of the boot that a DISCOVER replaces. */
static void suspect_silent_members(const struct timeline_service *service)
{
	struct replica_view view;

	replica_get_view(service->config.replica, &view);
	for (unsigned i = 0; i < view.member_count; i++)
		if (view.member[i].id != view.self &&
			view.member[i].heard_ms_ago >= JUST_SILENT_MS &&
			view.member[i].heard_ms_ago < LONG_SILENT_MS)
			events_note_gap(service->config.events);
}

bool timeline_service_mac_of_ip(const struct timeline_service *service, ipaddr ip,
	uint8_t ret_mac[16], uint8_t *ret_mac_bytes)
{
	const struct timeline_boot *boot = timeline_boot_of_ip(service->timeline, ip);
	struct replica *replica = service->config.replica;

	/* The address of an old boot may belong to another machine by now. */
	if ((boot == NULL || boot->verdict.ended) &&
		machines_mac_of_ip(replica_model(replica), service->config.observed, ip,
			replica_now_ms(replica), ret_mac, ret_mac_bytes))
		return true;
	if (boot == NULL)
		return false;
	memcpy(ret_mac, boot->mac, sizeof boot->mac);
	*ret_mac_bytes = boot->mac_bytes;
	return true;
}

static void on_event(void *ctx, const Pxe__Event *event)
{
	struct timeline_service *service = ctx;
	const unsigned traits = traits_of(service, event);
	const ipaddr ip = msg_ip_get(event->ip);
	Pxe__Event known = *event;
	uint8_t mac[16], mac_bytes;

	if (known.mac.len == 0 && ip != 0 &&
		timeline_service_mac_of_ip(service, ip, mac, &mac_bytes))
		known.mac = (ProtobufCBinaryData){mac_bytes, mac};
	if (known.kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER &&
		known.stage != PXE__BOOT_STAGE__STAGE_SYSTEM)
		suspect_silent_members(service);
	(void)update_gaps(service);
	if (timeline_step(service->timeline, &known, traits) != NULL ||
		(known.mac.len > 0 && is_kept(&known)))
		keep(service, known, traits);
}

/* An event without a kind records that the time has changed the machine's boot. */
static void on_changed(void *ctx, const struct timeline_boot *boot, uint64_t now_ms)
{
	Pxe__Event mark = PXE__EVENT__INIT;

	mark.at_ms = now_ms;
	mark.mac = (ProtobufCBinaryData){boot->mac_bytes, (uint8_t *)(uintptr_t)boot->mac};
	keep(ctx, mark, 0);
}

/* Repeats what the node did before its restart. Versions before 0.5.0 stored neither a context nor
 * the effects of time. */
static bool on_kept(void *ctx, const Pxe__Event *event)
{
	struct timeline_service *service = ctx;
	const Pxe__EventContext *context = event->context;
	struct event_facts facts;
	const Pxe__Event current = event_stored_convert(event, &facts);

	if (context != NULL)
		timeline_set_gaps(service->timeline, service->loaded_gaps = context->gaps);
	if (context == NULL || event->kind == EVENT_KIND(NONE))
		timeline_advance(service->timeline, &event->mac, event->at_ms);
	(void)timeline_step(service->timeline, &current,
		context != NULL ? context->traits : traits_of(service, &current));
	if (context == NULL && event->at_ms > service->loaded_ms)
		service->loaded_ms = event->at_ms;
	return true;
}

/* A machine may ask for a profile by any name: only those that there are get a row. */
static void on_news(void *ctx, const struct timeline_boot *boot, enum timeline_news news)
{
	struct timeline_service *service = ctx;
	bool exists = rule_is_builtin_profile(boot->profile) ||
		      model_profile(replica_model(service->config.replica), boot->profile) != NULL;

	timeline_counts_add(&service->counts, exists ? boot->profile : "none", news, boot->rank);
}

/* The sentence, and the next step if both fit. */
static void describe(const struct timeline_boot *boot, struct event *event)
{
	struct strbuf text = strbuf_over(event->text, sizeof event->text);

	timeline_verdict_why(&boot->verdict, &text);
	const size_t why_bytes = text.bytes;
	strbuf_add(&text, "; ");
	timeline_verdict_advice(&boot->verdict,
		boot->host[0] != '\0' ? boot->host : TEXT_HWADDR(boot->mac, boot->mac_bytes),
		&text);
	if (text.overflowed)
		event->text[why_bytes] = '\0';
}

/* The node that served the last step; "" if there is none. All nodes must choose the same one, but
 * each keeps only the first of several EVENT_SYSTEM_UP, and simultaneous steps in any order. */
static const char *announcer_of(const struct timeline *timeline, const struct timeline_boot *boot)
{
	const char *announcer = "";
	uint64_t at_ms = 0;

	for (const struct timeline_step *step = timeline_first(timeline, boot); step != NULL;
		step = timeline_next(timeline, step)) {
		const char *node = timeline_node_name(timeline, step->node);

		if (step->kind != EVENT_KIND(SYSTEM_UP) &&
			(step->at_ms > at_ms || strcmp(node, announcer) > 0)) {
			announcer = node;
			at_ms = step->at_ms;
		}
	}
	return announcer;
}

static void on_stopped(void *ctx, const struct timeline_boot *boot)
{
	struct timeline_service *service = ctx;
	struct event event = {.kind = EVENT_KIND(BOOT_STALLED), .cause = boot->verdict.cause};
	uint64_t now_ms = replica_now_ms(service->config.replica);

	/* Only one node posts it. The boot may have gone on since. */
	if (strcmp(announcer_of(service->timeline, boot), service->node) != 0 ||
		now_ms > boot->newest_ms + TIMELINE_LATE_MS + TELL_MS ||
		(boot->verdict.state != BOOT_STATE(STALLED) && !boot->verdict.ended))
		return;
	event.mac_bytes = boot->mac_bytes;
	memcpy(event.mac, boot->mac, sizeof event.mac);
	event.ip = boot->ip != 0 ? boot->ip : boot->ip6;
	snprintf(event.host, sizeof event.host, "%s", boot->host);
	describe(boot, &event);
	snprintf(event.profile, sizeof event.profile, "%s", boot->profile);
	events_post(service->config.events, &event);
}

/* ---- the worker */

static void kick(struct timeline_service *service);

static void free_search(struct search *search)
{
	for (size_t i = 0; i < search->count; i++)
		pxe__event__free_unpacked(search->found[i], NULL);
	free(search->found);
	free(search);
}

static void free_service(struct timeline_service *service)
{
	timeline_history_close(service->history);
	event_bytes_fini(&service->unsaved);
	event_bytes_fini(&service->writing);
	timeline_free(service->timeline);
	free(service);
}

static bool may_be_found(void *ctx, const uint8_t *packed, size_t bytes)
{
	const struct search *search = ctx;

	return timeline_filter_may_take(search->filter, packed, bytes);
}

static bool on_found(void *ctx, const Pxe__Event *event)
{
	struct search *search = ctx;
	Pxe__Event line = *event, *copy;

	if (event->kind == EVENT_KIND(NONE) || search->fitting == search->before ||
		!timeline_filter_takes(search->filter, event->mac, event->host))
		return true;
	search->fitting++;
	line.context = NULL;
	copy = msg_copy(&line.base);
	if (search->count < search->limit) {
		search->found[search->count++] = copy;
	} else {
		pxe__event__free_unpacked(search->found[search->at], NULL);
		search->found[search->at] = copy;
		search->at = (search->at + 1) % search->limit;
	}
	return true;
}

static void do_work(uv_work_t *work)
{
	struct timeline_service *service = work->data;

	if (service->running != NULL) {
		(void)timeline_history_each(
			service->history, may_be_found, on_found, service->running);
	} else {
		service->write_result = timeline_history_write(
			service->history, service->writing.data, service->writing.bytes);
	}
}

/* The ring as a row. */
static void end_search(struct timeline_service *service, struct search *search)
{
	Pxe__Event **row;

	/* What came while the worker searched. */
	(void)event_bytes_each(
		service->unsaved.data, service->unsaved.bytes, NULL, on_found, search);
	row = mem_calloc(search->count, sizeof *row);
	for (size_t i = 0; i < search->count; i++)
		row[i] = search->found[(search->at + i) % search->count];
	search->done(search->ctx, row, search->count, search->fitting - search->count);
	free(row);
	free_search(search);
	service->search_count--;
}

static void note_write(struct timeline_service *service)
{
	if (service->write_result < 0 && !service->write_failed) {
		log_warn("cannot write the boot history: %s; machines still boot",
			strerror(-service->write_result));
	}
	service->write_failed = service->write_result < 0;
	service->lost += service->write_failed;
	service->writing.bytes = 0;
}

/* The last second; the process is about to end, so it may wait for the page cache. */
static void write_rest(struct timeline_service *service)
{
	if (service->history != NULL && service->unsaved.bytes > 0) {
		(void)timeline_history_write(
			service->history, service->unsaved.data, service->unsaved.bytes);
		service->unsaved.bytes = 0;
	}
}

static void after_work(uv_work_t *work, int status)
{
	struct timeline_service *service = work->data;
	struct search *search = service->running;
	(void)status;

	service->busy = false;
	service->running = NULL;
	if (search == NULL)
		note_write(service);
	else if (service->closing)
		free_search(search);
	else
		end_search(service, search);
	if (!service->closing) {
		kick(service);
		return;
	}
	write_rest(service);
	if (!service->timer_open)
		free_service(service);
}

static void start_work(struct timeline_service *service)
{
	service->busy = true;
	service->work.data = service;
	(void)uv_queue_work(service->config.loop, &service->work, do_work, after_work);
}

static void begin_write(struct timeline_service *service)
{
	struct event_bytes empty = service->writing;

	service->writing = service->unsaved;
	service->unsaved = empty;
	service->unsaved.bytes = 0;
	start_work(service);
}

/* Searches find what was written, so that goes first. */
static void kick(struct timeline_service *service)
{
	if (service->busy || STAILQ_EMPTY(&service->searches))
		return;
	if (service->history != NULL && service->unsaved.bytes > 0) {
		begin_write(service);
		return;
	}
	struct search *search = STAILQ_FIRST(&service->searches);
	STAILQ_REMOVE_HEAD(&service->searches, link);
	if (service->history == NULL) {
		end_search(service, search);
		return;
	}
	service->running = search;
	start_work(service);
}

static void on_tick(uv_timer_t *timer)
{
	struct timeline_service *service = timer->data;
	const struct timeline_ticker ticker = {on_changed, on_stopped, service};

	timer_grid_align(timer, on_tick);
	(void)update_gaps(service);
	timeline_tick(service->timeline, replica_now_ms(service->config.replica), &ticker);
	timeline_propose(service->timeline, service->config.replica, &service->propose_cursor);
	if (!service->busy && service->history != NULL && service->unsaved.bytes > 0)
		begin_write(service);
	kick(service);
}

int timeline_service_log(struct timeline_service *service, const struct timeline_filter *filter,
	size_t limit, uint64_t before, timeline_log_cb *done, void *ctx)
{
	struct search *search;

	assert(filter != NULL && done != NULL && limit > 0 && limit <= TIMELINE_LOG_MAX);
	if (service->search_count >= SEARCHES_MAX)
		return -EBUSY;
	search = mem_calloc(1, sizeof *search);
	search->found = mem_calloc(limit, sizeof *search->found);
	search->filter = filter;
	search->limit = limit;
	search->before = before != 0 ? before : UINT64_MAX;
	search->done = done;
	search->ctx = ctx;
	STAILQ_INSERT_TAIL(&service->searches, search, link);
	service->search_count++;
	uv_timer_start(&service->tick, on_tick, 0, TICK_MS); /* at once, but not from in here */
	return 0;
}

/* ---- open and close */

struct timeline_service *timeline_service_open(const struct timeline_service_config *config)
{
	struct timeline_service *service = mem_calloc(1, sizeof *service);
	char text[512];

	assert(config != NULL && config->loop != NULL && config->replica != NULL &&
		config->events != NULL && config->node != NULL && config->directory != NULL);
	service->timeline = timeline_new();
	service->config = *config;
	STAILQ_INIT(&service->searches);
	snprintf(service->node, sizeof service->node, "%s", config->node);
	if (timeline_history_open(config->directory, &service->history, text, sizeof text) == 0) {
		(void)timeline_history_each(service->history, NULL, on_kept, service);
		timeline_tick(service->timeline, service->loaded_ms,
			&(struct timeline_ticker){.on_changed = on_changed, .ctx = service});
		events_note_gap(config->events); /* while this node was not running */
	} else {
		log_warn("%s; boots from before this start are not shown", text);
	}
	timeline_watch(service->timeline, on_news, service);
	uv_timer_init(config->loop, &service->tick);
	service->tick.data = service;
	service->timer_open = true;
	uv_timer_start(&service->tick, on_tick, TICK_MS, TICK_MS);
	service->watch = events_watch(config->events, on_event, service);
	return service;
}

const struct timeline *timeline_service_timeline(const struct timeline_service *service)
{
	return service->timeline;
}

const struct timeline_counts *timeline_service_counts(const struct timeline_service *service)
{
	return &service->counts;
}

uint64_t timeline_service_lost(const struct timeline_service *service)
{
	return service->lost;
}

static void on_closed(uv_handle_t *handle)
{
	struct timeline_service *service = handle->data;

	service->timer_open = false;
	if (!service->busy)
		free_service(service);
}

void timeline_service_close(struct timeline_service *service)
{
	struct search *next;

	if (service == NULL)
		return;
	service->closing = true;
	events_unwatch(service->config.events, service->watch);
	for (struct search *search = STAILQ_FIRST(&service->searches); search != NULL;
		search = next) {
		next = STAILQ_NEXT(search, link);
		free_search(search);
	}
	if (!service->busy)
		write_rest(service);
	uv_close((uv_handle_t *)&service->tick, on_closed);
}
