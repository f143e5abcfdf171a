#include "node/tracking/timeline/timeline_tries.h"

#include "proto/msg/msg_ip.h"

#include <string.h>

#define COPY_MS       1000  /* within this time, several nodes may report the same exchange */
#define RETRANSMIT_MS 3000  /* DHCP messages that follow each other faster are one try */
#define PATIENCE_MS   10000 /* after this time, the newest try has failed too */

/* After such a script, the machine need not load a kernel from the cluster. */
#define NEEDS_NO_KERNEL                                                                            \
	(TIMELINE_LOCAL | TIMELINE_MENU | TIMELINE_WAITS | TIMELINE_CUSTOM | TIMELINE_HANDS_OVER)

static struct tries_family *family_of(struct timeline_tries *tries, const Pxe__Event *event)
{
	return &tries->family[event->ip.len == IP_BYTES_MAX];
}

static void forget_up_to(struct tries_family *family, enum tries_step step)
{
	memset(family->tried_ms, 0, (step + 1u) * sizeof family->tried_ms[0]);
	if (family->awaited <= step)
		family->awaited = TRIES_OFFER;
}

/* Returns false if the event only repeats an earlier one. */
static bool begin_try(struct tries_family *family, enum tries_step step, uint64_t at_ms)
{
	uint64_t *tried_ms = family->tried_ms[step];

	if (at_ms < family->passed_ms[step] ||
		at_ms < tried_ms[0] + (step < TRIES_LOADER ? RETRANSMIT_MS : COPY_MS))
		return false;
	if (at_ms > tried_ms[0] + TRIES_KEPT_MS)
		memset(tried_ms, 0, sizeof family->tried_ms[step]);
	memmove(&tried_ms[1], &tried_ms[0], TRIES_NEEDED * sizeof *tried_ms);
	tried_ms[0] = at_ms;
	if (step >= TRIES_LOADER)
		family->awaited = step;
	return true;
}

/* A machine may send DHCP requests in both families, but needs each file only once. */
static void pass_step(struct timeline_tries *tries, const Pxe__Event *event, enum tries_step step)
{
	struct tries_family *family = family_of(tries, event);

	if (event->at_ms > family->passed_ms[step])
		family->passed_ms[step] = event->at_ms;
	for (size_t i = 0; i < 2; i++)
		if (&tries->family[i] == family || step >= TRIES_LOADER)
			forget_up_to(&tries->family[i], step);
}

/* A machine that ignores a proxy offer may be booting from the other server. Its silence therefore
 * counts only if it has loaded that file from the cluster before. */
static bool is_known_to_follow(const struct tries_family *family)
{
	return family->passed_ms[family->proposed] != 0;
}

/* This function and the next three return the step that is due now, or TRIES_STEPS. */
static enum tries_step follow_reply(struct timeline_tries *tries, const Pxe__Event *event)
{
	struct tries_family *family = family_of(tries, event);
	const bool is_proxy_offer = event->kind == EVENT_KIND(DHCP_PROXY) && event->ip.len == 0;
	const bool is_offer = event->kind == EVENT_KIND(DHCP_OFFER);
	const enum tries_step file =
		event->boot_stage == EVENT_STAGE(SCRIPT) ? TRIES_SCRIPT : TRIES_LOADER;

	pass_step(tries, event, TRIES_OFFER);
	if (!is_offer)
		pass_step(tries, event, TRIES_REQUEST);
	family->proposed = is_proxy_offer && event->boot_node_id != 0 ? file : TRIES_OFFER;
	if (event->facts->file[0] == '\0') {
		if (event->arch != 0)
			forget_up_to(family, TRIES_KERNEL);
		return TRIES_STEPS;
	}
	if (is_offer)
		return event->facts->link_ip.len > 0 ? TRIES_REQUEST : TRIES_STEPS;
	return is_proxy_offer || event->boot_node_id == 0 ? TRIES_STEPS : file;
}

static enum tries_step follow_dhcp(struct timeline_tries *tries, const Pxe__Event *event)
{
	struct tries_family *family = family_of(tries, event);
	const ipaddr link_ip = msg_ip_get(event->facts->link_ip);

	if (link_ip != 0 && link_ip != family->link_ip)
		*family = (struct tries_family){.link_ip = link_ip};
	if (timeline_event_is_reply(event->kind) || event->kind == EVENT_KIND(DHCP_INFORM))
		return follow_reply(tries, event);
	if (event->facts->to_other_server || event->kind == EVENT_KIND(DHCP_IGNORED))
		forget_up_to(family, TRIES_KERNEL);
	if (event->kind == EVENT_KIND(DHCP_OBSERVED) && family->proposed != TRIES_OFFER) {
		family->awaited = family->proposed;
		return is_known_to_follow(family) ? family->proposed : TRIES_STEPS;
	}
	return event->kind == EVENT_KIND(DHCP_DISCOVER) && link_ip != 0 ? TRIES_OFFER : TRIES_STEPS;
}

/* A request for the proposed file shows that the machine has accepted the proxy offer. */
static enum tries_step follow_request(struct tries_family *family, const Pxe__Event *event)
{
	const enum tries_step step = family->proposed;

	if (step == TRIES_OFFER ||
		event->stage != (step == TRIES_SCRIPT ? EVENT_STAGE(SCRIPT) : EVENT_STAGE(LOADER)))
		return TRIES_STEPS;
	const bool is_counted = is_known_to_follow(family);

	family->proposed = TRIES_OFFER;
	return is_counted ? TRIES_STEPS : step;
}

/* A file that has no known part in the boot stands for the one that was awaited. */
static enum tries_step follow_file(
	struct timeline_tries *tries, const Pxe__Event *event, unsigned traits)
{
	enum tries_step step = family_of(tries, event)->awaited;

	if (event->kind == EVENT_KIND(QUEUED) || event->stage == EVENT_STAGE(SCRIPT))
		step = TRIES_SCRIPT;
	else if (event->stage == EVENT_STAGE(KERNEL) || event->stage == EVENT_STAGE(INITRD))
		step = TRIES_KERNEL;
	else if (event->stage == EVENT_STAGE(LOADER))
		step = TRIES_LOADER;
	if (step != TRIES_OFFER)
		pass_step(tries, event, step);
	if (event->stage != EVENT_STAGE(SCRIPT) || event->kind == EVENT_KIND(QUEUED))
		return TRIES_STEPS;
	if ((traits & NEEDS_NO_KERNEL) == 0)
		return TRIES_KERNEL;
	/* A machine whose kernel fails passes through its menu again on each try. */
	if ((traits & TIMELINE_MENU) == 0)
		forget_up_to(family_of(tries, event), TRIES_KERNEL);
	return TRIES_STEPS;
}

/* The system may be the one on the disk, so it does not show that a step was passed. After a proxy
 * offer, however, it may have come from the other server. */
static void follow_system(struct tries_family *family)
{
	forget_up_to(family, family->proposed);
	family->awaited = TRIES_OFFER;
}

void timeline_tries_take(
	struct timeline_tries *tries, const Pxe__Event *event, unsigned traits, uint64_t gaps)
{
	enum tries_step due = TRIES_STEPS;

	if (timeline_event_is_dhcp(event->kind))
		due = follow_dhcp(tries, event);
	else if (timeline_event_is_done(event->kind) || event->kind == EVENT_KIND(QUEUED))
		due = follow_file(tries, event, traits);
	else if (timeline_event_is_start(event->kind) || timeline_event_is_failure(event->kind))
		due = follow_request(family_of(tries, event), event);
	else if (timeline_event_is_system(event->kind))
		follow_system(family_of(tries, event));
	if (due != TRIES_STEPS && begin_try(family_of(tries, event), due, event->at_ms)) {
		tries->newest_ms = event->at_ms;
		tries->gaps = gaps;
	}
}

uint64_t timeline_tries_failing_since(
	const struct tries_family *family, enum tries_step step, uint64_t now_ms)
{
	const uint64_t *tried_ms = family->tried_ms[step];

	if (family->link_ip == 0 || now_ms > tried_ms[0] + TRIES_KEPT_MS)
		return 0;
	return tried_ms[now_ms >= tried_ms[0] + PATIENCE_MS ? TRIES_NEEDED - 1 : TRIES_NEEDED];
}
