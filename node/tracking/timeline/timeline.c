#include "node/tracking/timeline/timeline.h"

#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/msg/event_text.h"
#include "proto/msg/msg_ip.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HASHES     4096
#define STEPS_KEPT 8 /* of a boot's steps, for how it ends */

/* How far a boot came. */
enum rank {
	RANK_ADDRESS,
	RANK_LOADER,
	RANK_SCRIPT,
	RANK_KERNEL,
	RANK_INITRD,
	RANK_SYSTEM,
	RANK_REPORT,
};

static_assert(TIMELINE_BOOTS >= STORM_MACHINES, "no boot of a storm is forgotten");
static_assert(RANK_REPORT + 1 == TIMELINE_RANKS, "each rank has a name");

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

static struct timeline_boot *boot_of_mac(
	struct timeline *timeline, const uint8_t *mac, size_t bytes)
{
	uint32_t at = timeline->by_mac[hash_mac(mac, bytes)];

	for (; at != 0; at = timeline->boot[at - 1].mac_next) {
		struct timeline_boot *boot = &timeline->boot[at - 1];
		if (boot->mac_bytes == bytes && memcmp(boot->mac, mac, bytes) == 0)
			return boot;
	}
	return NULL;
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
	return boot->state == PXE__BOOT_STATE__BOOT_RUNNING && !boot->settled;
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
	boot->state = PXE__BOOT_STATE__BOOT_RUNNING;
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

static bool is_end(Pxe__EventKind kind)
{
	return kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP ||
	       kind == PXE__EVENT_KIND__EVENT_PHONE_HOME;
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
	unsigned most = is_end(event->kind) ? TIMELINE_STEPS : TIMELINE_STEPS - STEPS_KEPT;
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

/* ---- what a boot makes of an event */

static bool is_transfer(Pxe__EventKind kind)
{
	return kind == PXE__EVENT_KIND__EVENT_TFTP_START ||
	       kind == PXE__EVENT_KIND__EVENT_TFTP_DONE ||
	       kind == PXE__EVENT_KIND__EVENT_HTTP_START ||
	       kind == PXE__EVENT_KIND__EVENT_HTTP_DONE;
}

static bool is_failure(Pxe__EventKind kind)
{
	return kind == PXE__EVENT_KIND__EVENT_TFTP_FAILED ||
	       kind == PXE__EVENT_KIND__EVENT_HTTP_FAILED ||
	       kind == PXE__EVENT_KIND__EVENT_TEMPLATE_FAILED;
}

static bool is_dhcp(Pxe__EventKind kind)
{
	return (kind >= PXE__EVENT_KIND__EVENT_DHCP_DISCOVER &&
		       kind <= PXE__EVENT_KIND__EVENT_DHCP_REFUSED) ||
	       kind == PXE__EVENT_KIND__EVENT_DHCP_PROXY ||
	       kind == PXE__EVENT_KIND__EVENT_DHCP_OBSERVED;
}

/* Part of a boot at all, if the machine has one under way. A system that renews its lease is not.
 */
static bool concerns_boots(const Pxe__Event *event)
{
	if (is_dhcp(event->kind))
		return event->stage != PXE__BOOT_STAGE__STAGE_SYSTEM;
	return is_transfer(event->kind) || is_failure(event->kind) || is_end(event->kind) ||
	       event->kind == PXE__EVENT_KIND__EVENT_SCRIPT ||
	       event->kind == PXE__EVENT_KIND__EVENT_BOOT_ONCE;
}

static enum rank rank_of_stage(const Pxe__Event *event)
{
	switch (event->stage) {
	case PXE__BOOT_STAGE__STAGE_SCRIPT: return RANK_SCRIPT;
	case PXE__BOOT_STAGE__STAGE_KERNEL: return RANK_KERNEL;
	case PXE__BOOT_STAGE__STAGE_INITRD: return RANK_INITRD;
	case PXE__BOOT_STAGE__STAGE_NONE:
	case PXE__BOOT_STAGE__STAGE_LOADER:
	case PXE__BOOT_STAGE__STAGE_TEMPLATE:
	case PXE__BOOT_STAGE__STAGE_FILE:
	case PXE__BOOT_STAGE__STAGE_SYSTEM:
	case _PXE__BOOT_STAGE_IS_INT_SIZE: break;
	}
	return is_transfer(event->kind) ? RANK_LOADER : RANK_ADDRESS;
}

static enum rank rank_of(const Pxe__Event *event)
{
	if (event->kind == PXE__EVENT_KIND__EVENT_PHONE_HOME)
		return RANK_REPORT;
	if (event->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP)
		return RANK_SYSTEM;
	if (event->kind == PXE__EVENT_KIND__EVENT_SCRIPT)
		return RANK_SCRIPT;
	return is_failure(event->kind) ? RANK_ADDRESS : rank_of_stage(event);
}

static bool is_by_ip6(const Pxe__Event *event)
{
	return event->ip.len == IP_BYTES_MAX;
}

/* The text of a DHCP event or step names the client's program. */
static bool names_ipxe(const char *text)
{
	return strcmp(text, "iPXE") == 0;
}

static bool is_firmware_start(const Pxe__Event *event)
{
	return event->kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER && event->arch != 0 &&
	       !names_ipxe(event->text);
}

/* UEFI tries PXEv6 when PXEv4 has failed or its boot loader has exited, or the other way round. */
static bool tries_other_family(const struct timeline_boot *boot, const Pxe__Event *event)
{
	return is_firmware_start(event) && boot->rank < RANK_KERNEL &&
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
		if (step->kind == discover->kind && names_ipxe(step->text) == is_ipxe)
			return false;
	return last != NULL &&
	       strcmp(timeline_node_name(timeline, last->node), discover->node) != 0;
}

/* Does firmware, or an iPXE that it has loaded, begin here? */
static bool begins(
	const struct timeline *timeline, const struct timeline_boot *boot, const Pxe__Event *event)
{
	bool is_ipxe = names_ipxe(event->text);

	if (event->kind != PXE__EVENT_KIND__EVENT_DHCP_DISCOVER) {
		/* Of a machine whose beginning nobody has told us. */
		return boot == NULL && !is_end(event->kind) && !is_failure(event->kind) &&
		       event->kind != PXE__EVENT_KIND__EVENT_BOOT_ONCE &&
		       event->kind != PXE__EVENT_KIND__EVENT_DHCP_OBSERVED;
	}
	if (boot == NULL || event->at_ms > boot->newest_ms + TIMELINE_AGAIN_MS)
		return true;
	/* UEFI's own IPv6 driver may solicit an address at any moment (FIELD6 4). */
	if (tries_other_family(boot, event) || (is_by_ip6(event) && event->arch == 0 && !is_ipxe))
		return false;
	return event->at_ms >= boot->newest_ms &&
	       boot->rank > (is_ipxe ? (unsigned)RANK_LOADER : (unsigned)RANK_ADDRESS) &&
	       !was_overtaken(timeline, boot, event, is_ipxe);
}

/* A transfer's path without the reason behind it. */
static void describe(const Pxe__Event *event, char text[160])
{
	const char *stage = event_text_stage(event->stage);

	if (is_failure(event->kind)) {
		snprintf(text, 160, "%s %.120s", event_text_word(event->kind), event->text);
	} else if (is_transfer(event->kind)) {
		snprintf(text, 160, "after %s%s%.120s", stage, stage[0] != '\0' ? " " : "",
			event->text);
	} else {
		snprintf(text, 160, "after %s", event_text_word(event->kind));
	}
	event_text_clean(text, text, 160);
}

static void follow_transfers(struct timeline_boot *boot, Pxe__EventKind kind)
{
	if (kind == PXE__EVENT_KIND__EVENT_TFTP_START || kind == PXE__EVENT_KIND__EVENT_HTTP_START)
		boot->transfers++;
	else if ((is_transfer(kind) || is_failure(kind)) && boot->transfers > 0)
		boot->transfers--;
}

/* The same rules as for the one-time boot's record (store/model/host/apply_boot.c). Returns false if
 * the event is an ordinary step of the boot. */
static bool follow_installation(struct timeline_boot *boot, const Pxe__Event *event)
{
	bool is_report = event->kind == PXE__EVENT_KIND__EVENT_PHONE_HOME;
	bool is_given_up = event->kind == PXE__EVENT_KIND__EVENT_BOOT_ONCE && event->failed;

	if (boot->has_result &&
		!(is_report && event->failed && boot->state == PXE__BOOT_STATE__BOOT_INSTALLED &&
			event->at_ms < boot->newest_ms + TIMELINE_LATE_FAILURE_MS))
		return true;
	if (!is_end(event->kind) && !is_given_up)
		return false;
	boot->has_result = is_given_up || (is_report && !event->interim);
	boot->state = !boot->has_result ? PXE__BOOT_STATE__BOOT_INSTALLING
		      : event->failed   ? PXE__BOOT_STATE__BOOT_FAILED
					: PXE__BOOT_STATE__BOOT_INSTALLED;
	event_text_clean(
		is_report || is_given_up ? event->text : "", boot->text, sizeof boot->text);
	return true;
}

static void follow_state(struct timeline_boot *boot, const Pxe__Event *event)
{
	if (boot->installs && follow_installation(boot, event))
		return;
	if (event->kind == PXE__EVENT_KIND__EVENT_PHONE_HOME) {
		boot->state = event->failed ? PXE__BOOT_STATE__BOOT_FAILED
					    : PXE__BOOT_STATE__BOOT_REPORTED;
		event_text_clean(event->text, boot->text, sizeof boot->text);
	} else if (event->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP) {
		if (boot->state != PXE__BOOT_STATE__BOOT_REPORTED) {
			boot->state = PXE__BOOT_STATE__BOOT_UP;
			boot->text[0] = '\0';
		}
	} else if (boot->rank < RANK_SYSTEM) {
		boot->state = PXE__BOOT_STATE__BOOT_RUNNING;
		describe(event, boot->text);
	}
}

/* What a system fetches and reports is told with the profile that its next boot would get: a
 * one-shot boot may be over by then. */
static bool names_profile(const struct timeline_boot *boot, const Pxe__Event *event)
{
	if (event->profile[0] == '\0' || event->kind == PXE__EVENT_KIND__EVENT_BOOT_ONCE ||
		event->stage == PXE__BOOT_STAGE__STAGE_SYSTEM)
		return false;
	return boot->profile[0] == '\0' || event->kind == PXE__EVENT_KIND__EVENT_SCRIPT ||
	       event->kind == PXE__EVENT_KIND__EVENT_DHCP_ACK ||
	       event->kind == PXE__EVENT_KIND__EVENT_DHCP_PROXY ||
	       event->stage == PXE__BOOT_STAGE__STAGE_LOADER ||
	       event->stage == PXE__BOOT_STAGE__STAGE_SCRIPT ||
	       (event->stage == PXE__BOOT_STAGE__STAGE_KERNEL && !boot->has_script);
}

/* If its script could only print an error, and no kernel followed, the boot has failed for that
 * reason. A system that comes up afterwards is the one on the disk. */
static bool fail_if_unbootable(const struct timeline *timeline, struct timeline_boot *boot)
{
	const struct timeline_step *step = timeline_first(timeline, boot), *cause = NULL;

	for (; step != NULL; step = timeline_next(timeline, step))
		if (is_failure(step->kind) && strncmp(step->text, EVENT_TEXT_UNBOOTABLE,
						      strlen(EVENT_TEXT_UNBOOTABLE)) == 0)
			cause = step;
		else if (step->stage == PXE__BOOT_STAGE__STAGE_KERNEL)
			cause = NULL;
	if (cause == NULL)
		return false;
	boot->state = PXE__BOOT_STATE__BOOT_FAILED;
	event_text_clean(
		cause->text + strlen(EVENT_TEXT_UNBOOTABLE), boot->text, sizeof boot->text);
	return true;
}

static void tell_of_state(struct timeline *timeline, struct timeline_boot *boot)
{
	if (boot->state == PXE__BOOT_STATE__BOOT_UP ||
		boot->state == PXE__BOOT_STATE__BOOT_REPORTED ||
		boot->state == PXE__BOOT_STATE__BOOT_INSTALLED ||
		boot->state == PXE__BOOT_STATE__BOOT_TO_DISK)
		tell(timeline, boot, TIMELINE_FINISHED);
	else if (boot->state == PXE__BOOT_STATE__BOOT_FAILED)
		tell(timeline, boot, TIMELINE_FAILED);
	else if (boot->profile[0] != '\0')
		tell(timeline, boot, TIMELINE_BEGUN);
}

/* What a person has chosen in the menu may wait for that person, such as an interactive installer. */
static bool runs_attended(const struct timeline_boot *boot, const Pxe__Event *event)
{
	return boot->has_menu && !boot->installs && boot->rank >= RANK_KERNEL &&
	       boot->transfers == 0 && !is_failure(event->kind);
}

static void follow(struct timeline *timeline, struct timeline_boot *boot, const Pxe__Event *event,
	enum timeline_ahead ahead)
{
	bool late = event->at_ms < boot->newest_ms;

	if (!late && tries_other_family(boot, event))
		boot->rank = RANK_ADDRESS;
	if (is_firmware_start(event))
		boot->firmware_tried[is_by_ip6(event)] = true;
	follow_transfers(boot, event->kind);
	boot->has_script = boot->has_script || rank_of(event) == RANK_SCRIPT;
	boot->has_menu = boot->has_menu ||
			 (rank_of(event) == RANK_SCRIPT && strcmp(event->profile, "menu") == 0);
	boot->by_proxy = boot->by_proxy || event->kind == PXE__EVENT_KIND__EVENT_DHCP_PROXY;
	if (!late && (event->kind == PXE__EVENT_KIND__EVENT_DHCP_ACK ||
			     event->kind == PXE__EVENT_KIND__EVENT_DHCP_PROXY))
		boot->by_https = strncmp(event->text, "https://", 8) == 0;
	if (rank_of(event) > boot->rank)
		boot->rank = rank_of(event);
	if (names_profile(boot, event))
		boot->installs = ahead == TIMELINE_INSTALLS;
	if (!late || is_end(event->kind) || (boot->installs && event->failed)) {
		follow_state(boot, event);
		if (event->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP)
			(void)fail_if_unbootable(timeline, boot);
		boot->settled = ahead == TIMELINE_SETTLED || ahead == TIMELINE_TO_DISK ||
				runs_attended(boot, event);
		if (ahead == TIMELINE_TO_DISK && boot->state == PXE__BOOT_STATE__BOOT_RUNNING) {
			boot->state = PXE__BOOT_STATE__BOOT_TO_DISK;
			boot->text[0] = '\0';
		}
	}
	boot->newest_ms = late ? boot->newest_ms : event->at_ms;
	boot->started_ms = event->at_ms < boot->started_ms ? event->at_ms : boot->started_ms;
	if (event->host[0] != '\0')
		event_text_clean(event->host, boot->host, sizeof boot->host);
	if (names_profile(boot, event))
		event_text_clean(event->profile, boot->profile, sizeof boot->profile);
	if (event->arch != 0 && (boot->arch == 0 || !names_ipxe(event->text)))
		boot->arch = event->arch;
	/* What a DISCOVER or REQUEST asks for is a wish. */
	if (event->kind == PXE__EVENT_KIND__EVENT_DHCP_OFFER ||
		event->kind == PXE__EVENT_KIND__EVENT_DHCP_ACK ||
		event->kind == PXE__EVENT_KIND__EVENT_DHCP_PROXY || !is_dhcp(event->kind))
		learn_ip(timeline, boot, msg_ip_get(event->ip));
	tell_of_state(timeline, boot);
}

void timeline_set_gaps(struct timeline *timeline, uint64_t gaps)
{
	timeline->gaps = gaps;
}

static bool may_lack_steps(const struct timeline *timeline, const struct timeline_boot *boot)
{
	return boot->gaps != timeline->gaps;
}

static void replace(struct timeline *timeline, struct timeline_boot *boot)
{
	bool is_installing = boot->state == PXE__BOOT_STATE__BOOT_INSTALLING;

	if ((is_installing || is_in_progress(boot)) && !may_lack_steps(timeline, boot))
		tell(timeline, boot, TIMELINE_FAILED);
	if (is_installing || boot->state == PXE__BOOT_STATE__BOOT_RUNNING ||
		boot->state == PXE__BOOT_STATE__BOOT_STALLED)
		boot->state = PXE__BOOT_STATE__BOOT_REPLACED;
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

/* The newest boot of a host, whichever of its network cards it used. */
static struct timeline_boot *boot_of_host(struct timeline *timeline, const char *host)
{
	for (size_t i = timeline->count; i-- > 0 && host[0] != '\0';) {
		struct timeline_boot *boot =
			&timeline->boot[(timeline->oldest + i) % TIMELINE_BOOTS];
		if (strcmp(boot->host, host) == 0)
			return boot;
	}
	return NULL;
}

static struct timeline_boot *boot_of_event(struct timeline *timeline, const Pxe__Event *event)
{
	struct timeline_boot *boot =
		event->kind == PXE__EVENT_KIND__EVENT_BOOT_ONCE && event->failed
			? boot_of_host(timeline, event->host)
			: NULL;

	if (boot != NULL)
		return boot;
	return event->mac.len > 0 ? boot_of_mac(timeline, event->mac.data, event->mac.len)
				  : boot_of_ip(timeline, msg_ip_get(event->ip));
}

const struct timeline_boot *timeline_step(
	struct timeline *timeline, const Pxe__Event *event, enum timeline_ahead ahead)
{
	struct timeline_boot *boot = NULL;

	assert(timeline != NULL && event != NULL);
	if (!concerns_boots(event) || event->mac.len > sizeof boot->mac)
		return NULL;
	boot = boot_of_event(timeline, event);
	if (event->mac.len > 0 && begins(timeline, boot, event)) {
		if (boot != NULL)
			replace(timeline, boot);
		boot = begin(timeline, event);
	}
	if (boot == NULL || is_known(timeline, boot, event))
		return NULL;
	/* Later DHCP of a system that is up for long is not of its boot; its first address of the other
	 * family is. */
	if (event->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP && boot->rank >= RANK_SYSTEM &&
		(*ip_of(boot, is_by_ip6(event)) != 0 || *ip_of(boot, !is_by_ip6(event)) == 0))
		return NULL;
	/* The other server's address does not change what the proxy has decided, nor does a
 * system's second address change its state. */
	if (event->kind == PXE__EVENT_KIND__EVENT_DHCP_OBSERVED ||
		(event->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP && boot->rank >= RANK_SYSTEM))
		learn_ip(timeline, boot, msg_ip_get(event->ip));
	else
		follow(timeline, boot, event, ahead);
	add_step(timeline, boot, event);
	return boot;
}

/* ---- silence */

static const char *expected_after(const struct timeline_boot *boot)
{
	if (boot->by_proxy && boot->rank == RANK_LOADER && strstr(boot->text, "grub") != NULL)
		return "GRUB ignores proxy offers: name the cluster as next-server on the DHCP server";
	if (boot->by_https && boot->rank == RANK_ADDRESS)
		return "no boot file was requested by HTTPS; does the firmware trust the authority "
		       "(pxectl cluster ca --machines)?";
	switch ((enum rank)boot->rank) {
	case RANK_ADDRESS: return "no boot file was requested";
	case RANK_LOADER: return "no script or configuration was requested";
	case RANK_SCRIPT: return "no kernel was requested";
	case RANK_KERNEL: return "no initrd or address was requested (normal for memtest)";
	case RANK_INITRD: return "the system has not requested an address";
	case RANK_SYSTEM:
	case RANK_REPORT: break;
	}
	return "no further request";
}

static void stall(struct timeline *timeline, struct timeline_boot *boot,
	void (*told)(void *ctx, const struct timeline_boot *boot, const char *node), void *ctx)
{
	const struct timeline_step *last = boot->last == 0 ? NULL : &timeline->step[boot->last - 1];
	struct strbuf text = strbuf_resume(boot->text, sizeof boot->text);
	bool is_unbootable = fail_if_unbootable(timeline, boot);

	if (!is_unbootable && may_lack_steps(timeline, boot)) {
		strbuf_add(&text, ": nothing more is known; this node may have missed events");
		boot->settled = true;
		return;
	}
	if (is_unbootable || (last != NULL && is_failure(last->kind))) {
		boot->state = PXE__BOOT_STATE__BOOT_FAILED;
	} else {
		boot->state = PXE__BOOT_STATE__BOOT_STALLED;
		strbuf_printf(&text, ": %s",
			boot->transfers > 0 ? "the transfer has not finished"
					    : expected_after(boot));
	}
	tell(timeline, boot, TIMELINE_FAILED);
	if (told != NULL)
		told(ctx, boot, last != NULL ? timeline_node_name(timeline, last->node) : "");
}

void timeline_tick(struct timeline *timeline, uint64_t now_ms,
	void (*told)(void *ctx, const struct timeline_boot *boot, const char *node), void *ctx)
{
	assert(timeline != NULL);
	for (size_t i = 0; i < timeline->count; i++) {
		struct timeline_boot *boot =
			&timeline->boot[(timeline->oldest + i) % TIMELINE_BOOTS];
		uint64_t patience = boot->rank >= RANK_KERNEL || boot->transfers > 0
					    ? TIMELINE_LATE_MS
					    : TIMELINE_EARLY_MS;
		if (is_in_progress(boot) && now_ms > boot->newest_ms + patience)
			stall(timeline, boot, told, ctx);
	}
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
