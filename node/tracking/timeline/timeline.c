#include "node/tracking/timeline/timeline.h"

#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_ip.h"
#include "proto/wording/event_text.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define HASHES     4096
#define STEPS_KEPT 8 /* of a boot's steps, for how it ends */

static_assert(TIMELINE_BOOTS >= STORM_MACHINES, "no boot of a storm is forgotten");

struct timeline {
	struct timeline_boot boot[TIMELINE_BOOTS]; /* a ring: `newest` was begun last */
	struct timeline_step step[TIMELINE_POOL];
	uint32_t free_step;  /* 1 + index of the first free one */
	uint32_t used_steps; /* from the start of the pool, that were ever used */
	size_t newest, oldest, count;
	uint64_t serial;                           /* of the newest boot */
	uint32_t by_mac[HASHES], by_ip[2][HASHES]; /* 1 + index; IPv4, IPv6 */
	/* The reverse of each boot's ip_next. Behind NAT or a proxy, all boots are in one chain. */
	uint32_t ip_previous[TIMELINE_BOOTS][2];
	char node[TIMELINE_NODES][64];
	unsigned node_count;
	timeline_news_cb *news; /* NULL: nobody is told */
	void *news_ctx;
	uint64_t gaps, forgotten;
};

struct timeline *timeline_new(void)
{
	return mem_calloc(1, sizeof(struct timeline));
}

void timeline_free(struct timeline *timeline)
{
	free(timeline);
}

/* ---- who is told */

void timeline_watch(struct timeline *timeline, timeline_news_cb *news, void *ctx)
{
	timeline->news = news;
	timeline->news_ctx = ctx;
}

const char *timeline_rank_name(unsigned rank)
{
	static const char *const names[TIMELINE_RANKS] = {
		"address", "loader", "script", "kernel", "initrd", "system", "report"};

	assert(rank < TIMELINE_RANKS);
	return names[rank];
}

static void tell_once(
	struct timeline *timeline, struct timeline_boot *boot, enum timeline_news news)
{
	if ((boot->told & 1u << news) != 0)
		return;
	boot->told |= 1u << news;
	if (timeline->news != NULL)
		timeline->news(timeline->news_ctx, boot, news);
}

static void tell(struct timeline *timeline, struct timeline_boot *boot, enum timeline_news news)
{
	tell_once(timeline, boot, TIMELINE_BEGUN);
	tell_once(timeline, boot, news);
}

/* ---- finding boots */

static size_t hash_mac(const uint8_t *mac, size_t bytes)
{
	uint32_t hash = hash_fnv32(HASH_FNV32_START, mac, bytes);

	return (hash ^ hash >> 15) % HASHES;
}

static size_t hash_ip(ipaddr ip)
{
	return (ip_hash(ip) * 2654435761u >> 16) % HASHES;
}

/* Follows a chain of by_mac from `at`. Returns 1 + the index of the machine's next boot, or 0. */
static uint32_t find_mac(
	const struct timeline *timeline, uint32_t at, const uint8_t *mac, size_t bytes)
{
	while (at != 0 && (timeline->boot[at - 1].mac_bytes != bytes ||
				  memcmp(timeline->boot[at - 1].mac, mac, bytes) != 0))
		at = timeline->boot[at - 1].mac_next;
	return at;
}

static struct timeline_boot *boot_of_mac(
	struct timeline *timeline, const uint8_t *mac, size_t bytes)
{
	const uint32_t at = find_mac(timeline, timeline->by_mac[hash_mac(mac, bytes)], mac, bytes);

	return at != 0 ? &timeline->boot[at - 1] : NULL;
}

const struct timeline_boot *timeline_previous(
	const struct timeline *timeline, const struct timeline_boot *boot)
{
	const uint32_t at = find_mac(timeline, boot->mac_next, boot->mac, boot->mac_bytes);

	return at != 0 ? &timeline->boot[at - 1] : NULL;
}

static ipaddr *ip_of(struct timeline_boot *boot, bool is6)
{
	return is6 ? &boot->ip6 : &boot->ip;
}

static struct timeline_boot *boot_of_ip(const struct timeline *timeline, ipaddr ip)
{
	bool is6 = ip_is6(ip);
	uint32_t at = timeline->by_ip[is6][hash_ip(ip)];

	for (; at != 0 && ip != 0; at = timeline->boot[at - 1].ip_next[is6])
		if (timeline->boot[at - 1].ip == ip || timeline->boot[at - 1].ip6 == ip)
			return (struct timeline_boot *)(uintptr_t)&timeline->boot[at - 1];
	return NULL;
}

const struct timeline_boot *timeline_boot_of_ip(const struct timeline *timeline, ipaddr ip)
{
	return boot_of_ip(timeline, ip);
}

static uint32_t index_of(const struct timeline *timeline, const struct timeline_boot *boot)
{
	return (uint32_t)(boot - timeline->boot) + 1;
}

static void forget_ip(struct timeline *timeline, struct timeline_boot *boot, bool is6)
{
	ipaddr *ip = ip_of(boot, is6);
	const uint32_t previous = timeline->ip_previous[index_of(timeline, boot) - 1][is6];
	const uint32_t next = boot->ip_next[is6];

	if (*ip == 0)
		return;
	if (previous != 0)
		timeline->boot[previous - 1].ip_next[is6] = next;
	else
		timeline->by_ip[is6][hash_ip(*ip)] = next;
	if (next != 0)
		timeline->ip_previous[next - 1][is6] = previous;
	*ip = 0;
}

static void learn_ip(struct timeline *timeline, struct timeline_boot *boot, ipaddr ip)
{
	bool is6 = ip_is6(ip);
	uint32_t *head = &timeline->by_ip[is6][hash_ip(ip)];

	if (ip == 0 || *ip_of(boot, is6) == ip || (is6 && boot->ip6 != 0 && ip_is_link_local(ip)))
		return;
	forget_ip(timeline, boot, is6);
	*ip_of(boot, is6) = ip;
	boot->ip_next[is6] = *head;
	timeline->ip_previous[index_of(timeline, boot) - 1][is6] = 0;
	if (*head != 0)
		timeline->ip_previous[*head - 1][is6] = index_of(timeline, boot);
	*head = index_of(timeline, boot);
}

static void forget_mac(struct timeline *timeline, const struct timeline_boot *boot)
{
	uint32_t *link = &timeline->by_mac[hash_mac(boot->mac, boot->mac_bytes)];

	for (; *link != 0; link = &timeline->boot[*link - 1].mac_next) {
		if (*link == index_of(timeline, boot)) {
			*link = boot->mac_next;
			return;
		}
	}
}

/* ---- room */

static bool is_in_progress(const struct timeline_boot *boot)
{
	return boot->verdict.state == BOOT_STATE(RUNNING) &&
	       boot->verdict.cause == BOOT_CAUSE(NONE);
}

uint64_t timeline_forgotten(const struct timeline *timeline)
{
	return timeline->forgotten;
}

static void drop_oldest(struct timeline *timeline)
{
	struct timeline_boot *boot = &timeline->boot[timeline->oldest];
	uint32_t next;

	assert(timeline->count > 0);
	timeline->forgotten += is_in_progress(boot);
	for (uint32_t at = boot->first; at != 0; at = next) {
		next = timeline->step[at - 1].next;
		timeline->step[at - 1].next = timeline->free_step;
		timeline->free_step = at;
	}
	forget_mac(timeline, boot);
	forget_ip(timeline, boot, false);
	forget_ip(timeline, boot, true);
	memset(boot, 0, sizeof *boot);
	timeline->oldest = (timeline->oldest + 1) % TIMELINE_BOOTS;
	timeline->count--;
}

/* 0: there is none but by dropping `boot` itself. */
static uint32_t take_step(struct timeline *timeline, const struct timeline_boot *boot)
{
	uint32_t at;

	while (timeline->free_step == 0 && timeline->used_steps == TIMELINE_POOL) {
		if (&timeline->boot[timeline->oldest] == boot)
			return 0;
		drop_oldest(timeline);
	}
	if (timeline->free_step == 0)
		return ++timeline->used_steps;
	at = timeline->free_step;
	timeline->free_step = timeline->step[at - 1].next;
	return at;
}

static struct timeline_boot *begin(struct timeline *timeline, const Pxe__Event *event)
{
	struct timeline_boot *boot;
	uint32_t *head = &timeline->by_mac[hash_mac(event->mac.data, event->mac.len)];

	if (timeline->count == TIMELINE_BOOTS)
		drop_oldest(timeline);
	timeline->newest = (timeline->oldest + timeline->count) % TIMELINE_BOOTS;
	timeline->count++;
	boot = &timeline->boot[timeline->newest];
	memset(boot, 0, sizeof *boot);
	boot->serial = ++timeline->serial;
	boot->mac_bytes = (uint8_t)event->mac.len;
	memcpy(boot->mac, event->mac.data, event->mac.len);
	boot->started_ms = boot->newest_ms = event->at_ms;
	timeline_verdict_init(&boot->verdict);
	boot->gaps = timeline->gaps;
	boot->mac_next = *head;
	*head = index_of(timeline, boot);
	return boot;
}

/* ---- steps */

static unsigned node_of(struct timeline *timeline, const char *name)
{
	unsigned i;

	for (i = 0; i < timeline->node_count; i++)
		if (strncmp(timeline->node[i], name, sizeof timeline->node[i] - 1) == 0)
			return i;
	if (i < TIMELINE_NODES) {
		snprintf(timeline->node[i], sizeof timeline->node[i], "%s", name);
		timeline->node_count++;
	}
	return i;
}

const char *timeline_node_name(const struct timeline *timeline, unsigned node)
{
	return node < timeline->node_count ? timeline->node[node] : "";
}

/* Where in order of time it goes: 1 + index of the step before it; 0: it comes first. */
static uint32_t place_of(
	const struct timeline *timeline, const struct timeline_boot *boot, uint64_t at_ms)
{
	uint32_t before = 0;

	if (boot->last != 0 && timeline->step[boot->last - 1].at_ms <= at_ms)
		return boot->last;
	for (uint32_t at = boot->first; at != 0 && timeline->step[at - 1].at_ms <= at_ms;
		at = timeline->step[at - 1].next)
		before = at;
	return before;
}

static void add_step(struct timeline *timeline, struct timeline_boot *boot, const Pxe__Event *event)
{
	unsigned most = timeline_event_is_system(event->kind) ? TIMELINE_STEPS
							      : TIMELINE_STEPS - STEPS_KEPT;
	uint32_t at = boot->step_count < most ? take_step(timeline, boot) : 0, before;
	struct timeline_step *step;

	if (at == 0)
		return;
	step = &timeline->step[at - 1];
	*step = (struct timeline_step){.at_ms = event->at_ms,
		.bytes = event->bytes,
		.took_ms = event->took_ms,
		.kind = event->kind,
		.stage = event->stage,
		.by_ipxe = event->facts->by_ipxe,
		.number = event->number};
	step->node = (uint8_t)node_of(timeline, event->node);
	event_text_clean(event->text, step->text, sizeof step->text);
	if (step->node < TIMELINE_NODES)
		boot->nodes |= 1u << step->node;
	before = place_of(timeline, boot, event->at_ms);
	step->next = before == 0 ? boot->first : timeline->step[before - 1].next;
	*(before == 0 ? &boot->first : &timeline->step[before - 1].next) = at;
	if (step->next == 0)
		boot->last = at;
	boot->step_count++;
	if (event->at_ms < boot->started_ms)
		boot->started_ms = event->at_ms;
}

const struct timeline_step *timeline_first(
	const struct timeline *timeline, const struct timeline_boot *boot)
{
	return boot->first == 0 ? NULL : &timeline->step[boot->first - 1];
}

const struct timeline_step *timeline_next(
	const struct timeline *timeline, const struct timeline_step *step)
{
	return step->next == 0 ? NULL : &timeline->step[step->next - 1];
}

/* ---- which boot an event belongs to */

/* A system that renews its lease or tries an upload is not part of a boot. */
static bool concerns_boots(const Pxe__Event *event)
{
	if (timeline_event_is_dhcp(event->kind) || event->kind == EVENT_KIND(TFTP_FAILED))
		return event->stage != EVENT_STAGE(SYSTEM);
	if (event->kind == EVENT_KIND(BOOT_ONCE))
		return !event->by_command;
	if (event->kind == EVENT_KIND(SYSTEM_REPORT))
		return event->stage == EVENT_STAGE(SYSTEM);
	return timeline_event_is_start(event->kind) || timeline_event_is_done(event->kind) ||
	       timeline_event_is_failure(event->kind) || timeline_event_is_system(event->kind) ||
	       event->kind == EVENT_KIND(FILE_MISSING) || event->kind == EVENT_KIND(QUEUED) ||
	       event->kind == EVENT_KIND(PROGRESS) || event->kind == EVENT_KIND(NFS_READ);
}

static bool is_by_ip6(const Pxe__Event *event)
{
	return event->ip.len == IP_BYTES_MAX;
}

static bool is_firmware_start(const Pxe__Event *event)
{
	return timeline_event_opens_exchange(event) && event->arch != 0 && !event->facts->by_ipxe;
}

/* UEFI tries PXEv6 when PXEv4 has failed or its boot loader has exited, or the other way round. */
static bool tries_other_family(const struct timeline_boot *boot, const Pxe__Event *event)
{
	return is_firmware_start(event) && boot->rank < TIMELINE_RANK_KERNEL &&
	       boot->firmware_tried[!is_by_ip6(event)] && !boot->firmware_tried[is_by_ip6(event)];
}

/* The timestamps of two nodes cannot order events that are close together. A DISCOVER that the boot
 * still lacks is then taken to precede the other node's step. */
static bool was_overtaken(const struct timeline *timeline, const struct timeline_boot *boot,
	const Pxe__Event *discover, bool is_ipxe)
{
	const struct timeline_step *step = timeline_first(timeline, boot), *last = NULL;

	if (discover->at_ms > boot->newest_ms + TIMELINE_SKEW_MS)
		return false;
	for (; step != NULL; last = step, step = timeline_next(timeline, step))
		if (step->kind == discover->kind && step->by_ipxe == is_ipxe)
			return false;
	return last != NULL &&
	       strcmp(timeline_node_name(timeline, last->node), discover->node) != 0;
}

/* Does firmware, or an iPXE in the card's ROM, begin here? */
static bool restarts(const struct timeline *timeline, const struct timeline_boot *boot,
	const Pxe__Event *discover)
{
	const bool is_ipxe = discover->facts->by_ipxe;
	/* An iPXE that firmware has loaded may configure the network from its script. */
	const unsigned ipxe_rank = boot->firmware_tried[0] || boot->firmware_tried[1]
					   ? TIMELINE_RANK_SCRIPT
					   : TIMELINE_RANK_LOADER;

	/* UEFI's own IPv6 driver may solicit an address at any moment (FIELD6 4). */
	if (tries_other_family(boot, discover) ||
		(is_by_ip6(discover) && discover->arch == 0 && !is_ipxe))
		return false;
	/* A slow node may handle a DISCOVER after another node has served the machine. */
	return timeline_event_began_ms(discover) >= boot->newest_ms &&
	       boot->rank > (is_ipxe && !boot->verdict.ended ? ipxe_rank
				    : is_ipxe                ? (unsigned)TIMELINE_RANK_LOADER
							     : (unsigned)TIMELINE_RANK_ADDRESS) &&
	       !was_overtaken(timeline, boot, discover, is_ipxe);
}

/* No further request of firmware or a boot loader belongs to this boot. */
static bool is_over(const struct timeline_boot *boot)
{
	return boot->verdict.ended || timeline_verdict_is_up(&boot->verdict);
}

/* The DISCOVER may be missing: it looked like a retransmission, or another server answered it. */
static bool begins_without_discover(
	const struct timeline_boot *boot, const Pxe__Event *event, unsigned traits)
{
	const bool is_up = timeline_verdict_is_up(&boot->verdict);
	const bool is_soon = event->at_ms <= boot->newest_ms + TIMELINE_AGAIN_MS;

	if (timeline_event_is_refusal(event->kind) && !is_soon)
		return true;
	if (!is_over(boot) ||
		timeline_event_began_ms(event) <= boot->newest_ms + (is_up ? TIMELINE_GRACE_MS : 0))
		return false;
	if (timeline_event_is_reply(event->kind) || timeline_event_is_refusal(event->kind))
		return !is_soon || is_up ||
		       timeline_finding_is_superseded(&boot->verdict.finding, event, traits);
	if (is_soon && boot->verdict.state == BOOT_STATE(TO_DISK) && (traits & TIMELINE_LOCAL) != 0)
		return false;
	return event->stage == EVENT_STAGE(LOADER) || event->stage == EVENT_STAGE(SCRIPT) ||
	       (event->stage == EVENT_STAGE(KERNEL) && boot->verdict.cause == BOOT_CAUSE(MENU));
}

static bool begins(const struct timeline *timeline, const struct timeline_boot *boot,
	const Pxe__Event *event, unsigned traits)
{
	if (event->kind == EVENT_KIND(DHCP_DISCOVER))
		return boot == NULL || event->at_ms > boot->newest_ms + TIMELINE_AGAIN_MS ||
		       restarts(timeline, boot, event);
	/* While DHCP is off, the event may be a REQUEST, which a transfer follows at once. */
	if (boot != NULL && timeline_event_opens_exchange(event) &&
		event->at_ms > boot->newest_ms + TIMELINE_SKEW_MS &&
		((boot->verdict.ended && event->facts->to_other_server) ||
			restarts(timeline, boot, event)))
		return true;
	if (boot != NULL)
		return begins_without_discover(boot, event, traits);
	if (timeline_event_is_dhcp(event->kind))
		return timeline_event_opens_exchange(event) ||
		       (event->kind != EVENT_KIND(DHCP_OBSERVED) && !event->facts->to_other_server);
	/* A template may be a custom script, or the answers of an installer. */
	if (timeline_event_is_download(event))
		return event->stage == EVENT_STAGE(TEMPLATE);
	return timeline_event_rank(event) > TIMELINE_RANK_ADDRESS
		       ? !timeline_event_is_system(event->kind)
		       : event->stage == EVENT_STAGE(SCRIPT);
}

/* Told before: by another node's history, or twice. */
static bool is_known(
	const struct timeline *timeline, const struct timeline_boot *boot, const Pxe__Event *event)
{
	const struct timeline_step *step = timeline_first(timeline, boot);

	for (; step != NULL && event->number != 0; step = timeline_next(timeline, step))
		if (step->number == event->number && step->at_ms == event->at_ms &&
			strcmp(timeline_node_name(timeline, step->node), event->node) == 0)
			return true;
	return false;
}

/* The newest boot of a host, whichever of its network cards it used. With `has_result`, only one that
 * has a result counts. */
static struct timeline_boot *boot_of_host(
	struct timeline *timeline, const char *host, bool has_result)
{
	for (size_t i = timeline->count; i-- > 0 && host[0] != '\0';) {
		struct timeline_boot *boot =
			&timeline->boot[(timeline->oldest + i) % TIMELINE_BOOTS];
		if (strcmp(boot->host, host) == 0 && (!has_result || boot->verdict.has_result))
			return boot;
	}
	return NULL;
}

static struct timeline_boot *boot_of_event(struct timeline *timeline, const Pxe__Event *event)
{
	struct timeline_boot *boot =
		event->kind == PXE__EVENT_KIND__EVENT_BOOT_ONCE &&
				(event->failed || event->cause == BOOT_CAUSE(NO_RESULT))
			? boot_of_host(timeline, event->host, false)
			: NULL;

	if (boot != NULL)
		return boot;
	return event->mac.len > 0 ? boot_of_mac(timeline, event->mac.data, event->mac.len)
				  : boot_of_ip(timeline, msg_ip_get(event->ip));
}

/* ---- what a boot makes of an event */

/* What a system fetches and reports is told with the profile that its next boot would get: a
 * one-shot boot may be over by then. */
static bool names_profile(const struct timeline_boot *boot, const Pxe__Event *event)
{
	if (event->profile[0] == '\0' || event->kind == EVENT_KIND(BOOT_ONCE) ||
		event->stage == EVENT_STAGE(SYSTEM))
		return false;
	return boot->profile[0] == '\0' || event->kind == EVENT_KIND(SCRIPT) ||
	       event->kind == EVENT_KIND(DHCP_ACK) || event->kind == EVENT_KIND(DHCP_PROXY) ||
	       event->stage == EVENT_STAGE(LOADER) || event->stage == EVENT_STAGE(SCRIPT) ||
	       (event->stage == EVENT_STAGE(KERNEL) && !boot->has_script);
}

void timeline_set_gaps(struct timeline *timeline, uint64_t gaps)
{
	timeline->gaps = gaps;
}

uint64_t timeline_gaps(const struct timeline *timeline)
{
	return timeline->gaps;
}

static bool has_gap(const struct timeline *timeline, const struct timeline_boot *boot)
{
	return boot->gaps != timeline->gaps;
}

/* Notifies the watcher. `before` is the boot's state before the change. */
static void report_state(
	struct timeline *timeline, struct timeline_boot *boot, Pxe__BootState before)
{
	const struct timeline_verdict *verdict = &boot->verdict;

	if (timeline_verdict_is_up(verdict) || verdict->state == BOOT_STATE(TO_DISK)) {
		tell(timeline, boot, TIMELINE_FINISHED);
	} else if (verdict->state == BOOT_STATE(FAILED) || verdict->state == BOOT_STATE(STALLED) ||
		   (verdict->state == BOOT_STATE(REPLACED) &&
			   verdict->cause != BOOT_CAUSE(EVENTS_MISSED))) {
		tell(timeline, boot, TIMELINE_FAILED);
		/* A report is an event of its own, and so is the start of the next boot. */
		if (verdict->state != before && timeline->news != NULL && !verdict->has_result &&
			verdict->cause != BOOT_CAUSE(RESTARTED))
			boot->is_unannounced = true;
	} else if (boot->profile[0] != '\0') {
		tell(timeline, boot, TIMELINE_BEGUN);
	}
}

static void follow(struct timeline *timeline, struct timeline_boot *boot, const Pxe__Event *event,
	unsigned traits)
{
	const enum timeline_rank rank = timeline_event_rank(event);
	const Pxe__BootState before = boot->verdict.state;

	if (event->at_ms >= boot->newest_ms) {
		boot->newest_ms = event->at_ms;
		if (tries_other_family(boot, event))
			boot->rank = TIMELINE_RANK_ADDRESS;
	}
	if (is_firmware_start(event))
		boot->firmware_tried[is_by_ip6(event)] = true;
	boot->has_script = boot->has_script || rank == TIMELINE_RANK_SCRIPT;
	if (rank > boot->rank)
		boot->rank = rank;
	if (event->host[0] != '\0')
		event_text_clean(event->host, boot->host, sizeof boot->host);
	if (names_profile(boot, event)) {
		event_text_clean(event->profile, boot->profile, sizeof boot->profile);
		boot->verdict.traits = traits;
	}
	if (event->arch != 0 && (boot->arch == 0 || !event->facts->by_ipxe))
		boot->arch = event->arch;
	if (event->kind == EVENT_KIND(DHCP_REQUEST) && event->code[0] != '\0')
		event_text_clean(event->text, boot->obstacle, sizeof boot->obstacle);
	/* What a DISCOVER or REQUEST asks for is a wish, unless another server has offered it. */
	if (timeline_event_is_reply(event->kind) || event->kind == EVENT_KIND(DHCP_OBSERVED) ||
		(event->kind == EVENT_KIND(DHCP_IGNORED) && event->facts->to_other_server) ||
		!timeline_event_is_dhcp(event->kind))
		learn_ip(timeline, boot, msg_ip_get(event->ip));
	timeline_verdict_take(&boot->verdict, event, traits, has_gap(timeline, boot));
	report_state(timeline, boot, before);
}

static void end(struct timeline *timeline, struct timeline_boot *boot)
{
	const Pxe__BootState before = boot->verdict.state;

	boot->has_successor = true;
	timeline_verdict_end(&boot->verdict, has_gap(timeline, boot));
	report_state(timeline, boot, before);
}

/* Later DHCP of a system is not part of its boot, but its first address of the other family is. */
static bool adds_family(struct timeline_boot *boot, const Pxe__Event *event)
{
	return *ip_of(boot, is_by_ip6(event)) == 0 && *ip_of(boot, !is_by_ip6(event)) != 0;
}

/* After such a silence, the machine may have been reset, and have started the system on its disk. */
static bool is_unrelated_system(const struct timeline_boot *boot, const Pxe__Event *event)
{
	return event->kind == EVENT_KIND(SYSTEM_UP) &&
	       event->at_ms > boot->verdict.finding.since_ms + TIMELINE_LATE_MS;
}

/* An initrd requests an address, which may make the boot "up", before it downloads its system. */
static bool is_takeover_of(const struct timeline_boot *boot, const Pxe__Event *event)
{
	return !boot->verdict.ended && event->facts->taken_over;
}

/* A change of the one-time boot's record is no sign of a silent machine, but its failure ends the boot. */
static bool is_unrelated_change(const struct timeline_boot *boot, const Pxe__Event *event)
{
	return event->kind == EVENT_KIND(BOOT_ONCE) && !event->failed &&
	       boot->verdict.state == BOOT_STATE(STALLED);
}

/* A machine that stops at DHCP and is soon restarted looks as if it were retransmitting. */
static bool repeats_answer(const struct timeline_boot *boot, const Pxe__Event *event)
{
	return boot->rank == TIMELINE_RANK_ADDRESS &&
	       (timeline_event_is_reply(event->kind) ||
		       (timeline_event_is_refusal(event->kind) &&
			       event->cause == boot->verdict.finding.cause));
}

/* Once a boot is over, only its system's reports, takeovers, and earlier events that arrive late are steps. */
static void take(struct timeline *timeline, struct timeline_boot *boot, const Pxe__Event *event,
	unsigned traits)
{
	const bool is_open = !boot->verdict.ended;

	if (repeats_answer(boot, event))
		boot->answered_ms = MAX(boot->answered_ms, event->at_ms);
	if (event->kind == EVENT_KIND(PHONE_HOME))
		boot->reported_ms = MAX(boot->reported_ms, event->at_ms);
	if (event->cause == BOOT_CAUSE(NO_RESULT))
		boot->verdict.needs_result = true;
	if (is_unrelated_system(boot, event) || is_unrelated_change(boot, event))
		return;
	if (event->kind == EVENT_KIND(SYSTEM_UP) && boot->verdict.system_ms != 0) {
		if (!is_open || !adds_family(boot, event))
			return;
		learn_ip(timeline, boot, msg_ip_get(event->ip));
	} else if (!is_over(boot) || (is_open && timeline_event_is_system(event->kind))) {
		follow(timeline, boot, event, traits);
	} else if (event->at_ms > boot->newest_ms + (is_open ? TIMELINE_SKEW_MS : 0) &&
		   !is_takeover_of(boot, event)) {
		return;
	}
	add_step(timeline, boot, event);
}

/* Such an event only shows that a boot is alive, and is not worth a step. */
static bool is_sign_of_life(const struct timeline_boot *boot, const Pxe__Event *event)
{
	return event->kind == EVENT_KIND(PROGRESS) ||
	       (event->kind == EVENT_KIND(QUEUED) && boot != NULL &&
		       (boot->verdict.finding.cause == BOOT_CAUSE(QUEUED) ||
			       boot->rank >= TIMELINE_RANK_KERNEL));
}

/* The machine has restarted since its installation, so that is seldom its newest boot. */
static const struct timeline_boot *fail_first_boot(
	struct timeline *timeline, const Pxe__Event *event)
{
	struct timeline_boot *boot = boot_of_host(timeline, event->host, true);

	if (boot == NULL || boot->verdict.state != BOOT_STATE(INSTALLED))
		return NULL;
	timeline_verdict_fail_first_boot(&boot->verdict, event);
	boot->reported_ms = event->at_ms;
	return boot;
}

const struct timeline_boot *timeline_step(
	struct timeline *timeline, const Pxe__Event *event, unsigned traits)
{
	struct timeline_boot *boot = NULL;

	assert(timeline != NULL && event != NULL && event->facts != NULL);
	if (!concerns_boots(event) || event->mac.len > sizeof boot->mac)
		return NULL;
	if (event->cause == BOOT_CAUSE(FIRST_BOOT_FAILED))
		return fail_first_boot(timeline, event);

	Pxe__Event current = *event;
	current.cause = timeline_event_cause(event, traits);
	boot = boot_of_event(timeline, &current);
	if (is_sign_of_life(boot, &current)) {
		if (boot == NULL || is_over(boot))
			return NULL;
		follow(timeline, boot, &current, traits);
		timeline_tries_take(&boot->tries, &current, traits, timeline->gaps);
		return boot;
	}
	if (current.mac.len > 0 && begins(timeline, boot, &current, traits)) {
		const struct timeline_tries tries =
			boot != NULL ? boot->tries : (struct timeline_tries){0};

		if (boot != NULL)
			end(timeline, boot);
		boot = begin(timeline, &current);
		boot->tries = tries;
	}
	if (boot == NULL || is_known(timeline, boot, &current))
		return NULL;
	take(timeline, boot, &current, traits);
	timeline_tries_take(&boot->tries, &current, traits, timeline->gaps);
	return boot;
}

/* ---- time */

static bool advance(struct timeline *timeline, struct timeline_boot *boot, uint64_t now_ms)
{
	const Pxe__BootState before = boot->verdict.state;

	if (!timeline_verdict_advance(&boot->verdict, now_ms, has_gap(timeline, boot)))
		return false;
	report_state(timeline, boot, before);
	return true;
}

void timeline_advance(struct timeline *timeline, const ProtobufCBinaryData *mac, uint64_t now_ms)
{
	struct timeline_boot *boot =
		mac->len > 0 ? boot_of_mac(timeline, mac->data, mac->len) : NULL;

	if (boot != NULL)
		(void)advance(timeline, boot, now_ms);
}

void timeline_tick(struct timeline *timeline, uint64_t now_ms, const struct timeline_ticker *ticker)
{
	assert(timeline != NULL && ticker != NULL);
	for (size_t i = 0; i < timeline->count; i++) {
		struct timeline_boot *boot =
			&timeline->boot[(timeline->oldest + i) % TIMELINE_BOOTS];
		if (advance(timeline, boot, now_ms) && ticker->on_changed != NULL)
			ticker->on_changed(ticker->ctx, boot, now_ms);
		if (boot->is_unannounced && ticker->on_stopped != NULL)
			ticker->on_stopped(ticker->ctx, boot);
		boot->is_unannounced = false;
	}
}

const struct timeline_step *timeline_last(
	const struct timeline *timeline, const struct timeline_boot *boot)
{
	return boot->last == 0 ? NULL : &timeline->step[boot->last - 1];
}

void timeline_each(const struct timeline *timeline,
	bool (*visit)(void *ctx, const struct timeline_boot *boot), void *ctx)
{
	assert(timeline != NULL && visit != NULL);
	for (size_t i = 0; i < timeline->count; i++)
		if (!visit(ctx, &timeline->boot[(timeline->newest + TIMELINE_BOOTS - i) %
						TIMELINE_BOOTS]))
			return;
}
