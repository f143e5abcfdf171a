#include "node/tracking/timeline/timeline_service.h"

#include "node/boot/boot_choice.h"
#include "node/log/log.h"
#include "node/tracking/machines/machines_who.h"
#include "node/tracking/timeline/timeline_history.h"
#include "proto/base/mem.h"
#include "proto/msg/event_text.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/nbp.h"
#include "proto/rule/profile/profile_job.h"

#include <assert.h>
#include <errno.h>
#include <fnmatch.h>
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
	struct timeline_filter filter;
	size_t limit;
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
	uint64_t loaded_ms; /* of the newest event that the files had at the start */
	struct timeline_counts counts;
};

/* ---- what is kept, and what becomes of it */

bool timeline_filter_takes(const struct timeline_filter *filter, const Pxe__Event *event)
{
	for (size_t i = 0; i < filter->mac_count; i++)
		if (event->mac.len == filter->mac_bytes[i] &&
			memcmp(event->mac.data, filter->mac[i], event->mac.len) == 0)
			return true;
	if (filter->pattern[0] == '\0')
		return filter->mac_count == 0;
	return event->host[0] != '\0' && fnmatch(filter->pattern, event->host, 0) == 0;
}

/* Of a machine that is known, besides the steps of its boots. */
static bool is_kept(const Pxe__Event *event)
{
	return event->kind == PXE__EVENT_KIND__EVENT_SYSLOG ||
	       event->kind == PXE__EVENT_KIND__EVENT_MACHINE_NEW ||
	       event->kind == PXE__EVENT_KIND__EVENT_BOOT_ONCE ||
	       event->kind == PXE__EVENT_KIND__EVENT_BOOT_STALLED ||
	       event->kind == PXE__EVENT_KIND__EVENT_PHONE_HOME ||
	       event->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP ||
	       event->kind == PXE__EVENT_KIND__EVENT_POWER;
}

/* It got its script, or an address and no program to load. */
static bool is_told(const Pxe__Event *event)
{
	if (event->kind == PXE__EVENT_KIND__EVENT_DHCP_ACK)
		return event->text[0] == '\0' && event->stage != PXE__BOOT_STAGE__STAGE_SYSTEM;
	if (event->kind == PXE__EVENT_KIND__EVENT_DHCP_PROXY)
		return strcmp(event->text, EVENT_TEXT_NO_OFFER) == 0;
	return event->kind == PXE__EVENT_KIND__EVENT_SCRIPT ||
	       (event->stage == PXE__BOOT_STAGE__STAGE_SCRIPT &&
		       (event->kind == PXE__EVENT_KIND__EVENT_TFTP_DONE ||
			       event->kind == PXE__EVENT_KIND__EVENT_HTTP_DONE));
}

/* Has the machine got all that it will ask the cluster for? It was sent to another server, or has
 * fetched a file that is for any client, such as the configuration of a switch. */
static bool leaves_cluster(const Pxe__Profile *profile, const Pxe__Event *event, bool is_answer)
{
	size_t bytes = strlen(event->text); /* a long name is cut off */

	if (!is_answer)
		return event->kind == PXE__EVENT_KIND__EVENT_TFTP_DONE &&
		       nbp_find(profile, NBP_ANY) != NULL && !boot_profile_has_script(profile);
	for (size_t i = 0; i < profile->n_loaders; i++)
		if (nbp_is_remote(profile, profile->loaders[i]->path) &&
			strncmp(profile->loaders[i]->path, event->text, bytes) == 0)
			return true;
	return profile->n_loaders == 0 && nbp_names_server(profile) &&
	       !boot_profile_has_script(profile);
}

/* Has the machine fetched a kernel that needs nothing else, such as a memory test, or begun to read a
 * plain ISO? Such a program need not use the network. */
static bool is_self_contained(const Pxe__Profile *profile, const Pxe__Event *event)
{
	return event->stage == PXE__BOOT_STAGE__STAGE_KERNEL &&
	       (event->kind == PXE__EVENT_KIND__EVENT_HTTP_DONE ||
		       event->kind == PXE__EVENT_KIND__EVENT_TFTP_DONE) &&
	       profile->n_initrd == 0 && profile->n_seed == 0 && !profile->uki &&
	       profile->chain != PXE__CHAIN__CHAIN_WIMBOOT;
}

static enum timeline_ahead ahead_of(const struct timeline_service *service, const Pxe__Event *event)
{
	bool answer = event->kind == PXE__EVENT_KIND__EVENT_DHCP_OFFER ||
		      event->kind == PXE__EVENT_KIND__EVENT_DHCP_ACK ||
		      event->kind == PXE__EVENT_KIND__EVENT_DHCP_PROXY ||
		      event->kind == PXE__EVENT_KIND__EVENT_DHCP_REFUSED;
	const Pxe__Profile *profile;

	if (event->profile[0] == '\0')
		return answer ? TIMELINE_SETTLED : TIMELINE_GOES_ON;
	profile = model_profile(replica_model(service->config.replica), event->profile);
	if (profile != NULL ? profile->local : strcmp(event->profile, "local") == 0)
		return is_told(event) ? TIMELINE_TO_DISK : TIMELINE_SETTLED;
	if (profile_job_of(profile)->installs)
		return TIMELINE_INSTALLS;
	if (profile != NULL &&
		(leaves_cluster(profile, event, answer) || is_self_contained(profile, event)))
		return TIMELINE_SETTLED;
	/* A machine waits at the built-in menu only when it has received it. */
	if (strcmp(event->profile, "menu") == 0 && !is_told(event) &&
		(event->stage == PXE__BOOT_STAGE__STAGE_LOADER ||
			(answer && event->text[0] != '\0' &&
				event->kind != PXE__EVENT_KIND__EVENT_DHCP_REFUSED)))
		return TIMELINE_GOES_ON;
	return rule_is_builtin_profile(event->profile) || (profile != NULL && profile->menu != NULL)
		       ? TIMELINE_SETTLED
		       : TIMELINE_GOES_ON;
}

static void keep(struct timeline_service *service, const Pxe__Event *event)
{
	if (service->history == NULL)
		return;
	if (service->unsaved.bytes > UNSAVED_MAX || !event_bytes_add(&service->unsaved, event))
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

static void on_event(void *ctx, const Pxe__Event *event)
{
	struct timeline_service *service = ctx;
	const struct timeline_boot *boot;
	Pxe__Event known = *event;
	uint8_t mac[16], mac_bytes;
	ipaddr ip = msg_ip_get(event->ip);

	if (known.mac.len == 0 && ip != 0) {
		boot = timeline_boot_of_ip(service->timeline, ip);
		if (boot != NULL) {
			memcpy(mac, boot->mac, sizeof mac);
			known.mac = (ProtobufCBinaryData){boot->mac_bytes, mac};
		} else if (machines_mac_of_ip(replica_model(service->config.replica),
				   service->config.observed, ip, event->at_ms, mac, &mac_bytes)) {
			known.mac = (ProtobufCBinaryData){mac_bytes, mac};
		}
	}
	if (known.kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER &&
		known.stage != PXE__BOOT_STAGE__STAGE_SYSTEM)
		suspect_silent_members(service);
	timeline_set_gaps(service->timeline, events_gaps(service->config.events));
	boot = timeline_step(service->timeline, &known, ahead_of(service, &known));
	if (boot != NULL || (known.mac.len > 0 && is_kept(&known)))
		keep(service, &known);
}

/* At start; what was settled then is not known any more, and tells nobody. */
static bool on_kept(void *ctx, const Pxe__Event *event)
{
	struct timeline_service *service = ctx;

	(void)timeline_step(service->timeline, event, ahead_of(service, event));
	if (event->at_ms > service->loaded_ms)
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

static void on_stalled(void *ctx, const struct timeline_boot *boot, const char *node)
{
	struct timeline_service *service = ctx;
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_BOOT_STALLED};
	uint64_t now_ms = replica_now_ms(service->config.replica);

	/* One node tells it: the one that served the last step. */
	if (strcmp(node, service->node) != 0 ||
		now_ms > boot->newest_ms + TIMELINE_LATE_MS + TELL_MS)
		return;
	event.mac_bytes = boot->mac_bytes;
	memcpy(event.mac, boot->mac, sizeof event.mac);
	event.ip = boot->ip != 0 ? boot->ip : boot->ip6;
	snprintf(event.host, sizeof event.host, "%s", boot->host);
	snprintf(event.text, sizeof event.text, "%s", boot->text);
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

static bool on_found(void *ctx, const Pxe__Event *event)
{
	struct search *search = ctx;
	Pxe__Event *copy;

	if (!timeline_filter_takes(&search->filter, event))
		return true;
	copy = msg_copy(&event->base);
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
		(void)timeline_history_each(service->history, on_found, service->running);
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
	(void)event_bytes_each(service->unsaved.data, service->unsaved.bytes, on_found, search);
	row = mem_calloc(search->count, sizeof *row);
	for (size_t i = 0; i < search->count; i++)
		row[i] = search->found[(search->at + i) % search->count];
	search->done(search->ctx, row, search->count);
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

	timeline_set_gaps(service->timeline, events_gaps(service->config.events));
	timeline_tick(
		service->timeline, replica_now_ms(service->config.replica), on_stalled, service);
	if (!service->busy && service->history != NULL && service->unsaved.bytes > 0)
		begin_write(service);
	kick(service);
}

int timeline_service_log(struct timeline_service *service, const struct timeline_filter *filter,
	size_t limit, timeline_log_cb *done, void *ctx)
{
	struct search *search;

	assert(filter != NULL && done != NULL && limit > 0 && limit <= TIMELINE_LOG_MAX);
	if (service->search_count >= SEARCHES_MAX)
		return -EBUSY;
	search = mem_calloc(1, sizeof *search);
	search->found = mem_calloc(limit, sizeof *search->found);
	search->filter = *filter;
	search->limit = limit;
	search->done = done;
	search->ctx = ctx;
	STAILQ_INSERT_TAIL(&service->searches, search, link);
	service->search_count++;
	uv_timer_start(&service->tick, on_tick, 0, TICK_MS); /* at once, but not from in here */
	return 0;
}

/* ---- open and close */

int timeline_service_open(
	const struct timeline_service_config *config, struct timeline_service **ret_service)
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
		(void)timeline_history_each(service->history, on_kept, service);
		timeline_tick(service->timeline, service->loaded_ms, NULL, NULL);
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
	*ret_service = service;
	return 0;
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
