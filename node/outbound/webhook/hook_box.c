#include "node/outbound/webhook/hook_box.h"

#include "node/outbound/webhook/hook_kind.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <stdio.h>
#include <string.h>

struct hook_box *hook_box_new(void)
{
	return mem_calloc(1, sizeof(struct hook_box));
}

static void free_event(struct hook_event *event)
{
	free(event->data);
	free(event);
}

void hook_box_free(struct hook_box *box)
{
	if (box == NULL)
		return;
	for (size_t i = 0; i < box->count; i++)
		free_event(box->event[i]);
	free(box);
}

static uint32_t bit_of(const struct hook_box *box, const struct hook *hook)
{
	return UINT32_C(1) << (hook - box->hook);
}

/* ---- webhooks */

struct hook *hook_box_find(struct hook_box *box, const char *name)
{
	return name[0] != '\0' ? ARRAY_FIND(box->hook, HOOK_BOX_HOOKS, name, name) : NULL;
}

static void forget(struct hook_box *box, struct hook *hook)
{
	for (size_t i = 0; i < box->count; i++) {
		box->event[i]->waits &= ~bit_of(box, hook);
		box->event[i]->done &= ~bit_of(box, hook);
		box->event[i]->refused &= ~bit_of(box, hook);
	}
	*hook = (struct hook){.groups = 0};
}

void hook_box_set(struct hook_box *box, const struct hook_wish *wishes, size_t count)
{
	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++)
		if (box->hook[i].name[0] != '\0' &&
			ARRAY_FIND(wishes, count, name, box->hook[i].name) == NULL)
			forget(box, &box->hook[i]);
	for (size_t i = 0; i < count; i++) {
		struct hook *hook = hook_box_find(box, wishes[i].name);
		if (hook == NULL)
			hook = ARRAY_FIND(box->hook, HOOK_BOX_HOOKS, name, "");
		if (hook == NULL)
			return;
		snprintf(hook->name, sizeof hook->name, "%s", wishes[i].name);
		hook->groups = wishes[i].groups;
		hook->is_gone =
			wishes[i].is_gone || (hook->is_gone && hook->target == wishes[i].target);
		if (hook->target != wishes[i].target)
			hook_box_reached(hook);
		hook->target = wishes[i].target;
	}
}

/* ---- events */

struct hook_event *hook_box_get(
	struct hook_box *box, const char *node, uint64_t at_ms, uint64_t number)
{
	for (struct hook_event *event = box->chain[number % HOOK_BOX_CHAINS]; event != NULL;
		event = event->chain_next)
		if (event->at_ms == at_ms && event->number == number &&
			strcmp(event->node, node) == 0)
			return event;
	return NULL;
}

static void drop(struct hook_box *box, size_t at)
{
	struct hook_event *event = box->event[at];
	struct hook_event **link = &box->chain[event->number % HOOK_BOX_CHAINS];

	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++) {
		struct hook *hook = &box->hook[i];
		if ((event->waits & bit_of(box, hook)) != 0) {
			hook->dropped++;
			hook->waiting--;
		}
		if (hook->sent == event)
			hook->sent = NULL;
	}
	while (*link != event)
		link = &(*link)->chain_next;
	*link = event->chain_next;
	free_event(event);
	ARRAY_REMOVE(box->event, box->count, at);
	box->sent -= at < box->sent;
}

/* The oldest that nobody waits for; if all are waited for, the oldest. False: then that is newer than
 * at_ms. Else nodes with different boxes would push out each other's events for ever. */
static bool make_room(struct hook_box *box, uint64_t at_ms)
{
	size_t at = 0;

	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++)
		if (box->hook[i].waiting == box->count)
			at = box->count;
	while (at < box->count && box->event[at]->waits != 0)
		at++;
	if (at == box->count && box->event[0]->at_ms > at_ms)
		return false;
	drop(box, at == box->count ? 0 : at);
	return true;
}

struct hook_event *hook_box_add(struct hook_box *box, const Pxe__Event *from, uint64_t now_ms)
{
	uint32_t group = hook_kind_group(from->kind), waits = 0;
	struct hook_event *event;

	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++)
		if ((box->hook[i].groups & group) != 0)
			waits |= bit_of(box, &box->hook[i]);
	if (waits == 0)
		return NULL;
	event = hook_box_get(box, from->node, from->at_ms, from->number);
	if (event != NULL)
		return event;
	if (box->sent > HOOK_BOX_SENT)
		drop(box, 0);
	if (box->count == HOOK_BOX_EVENTS && !make_room(box, from->at_ms))
		return NULL;
	event = mem_calloc(1, sizeof *event);
	event->bytes = pxe__event__get_packed_size(from);
	event->data = mem_alloc(event->bytes);
	pxe__event__pack(from, event->data);
	snprintf(event->node, sizeof event->node, "%s", from->node);
	event->at_ms = from->at_ms;
	event->number = from->number;
	event->waits = waits;
	event->tell_ms = now_ms + HOOK_TOLD_MS;
	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++)
		box->hook[i].waiting += (waits >> i) & 1;
	box->event[box->count++] = event;
	event->chain_next = box->chain[event->number % HOOK_BOX_CHAINS];
	box->chain[event->number % HOOK_BOX_CHAINS] = event;
	return event;
}

void hook_box_done(struct hook_box *box, struct hook_event *event, const char *name)
{
	struct hook *hook = hook_box_find(box, name);

	if (hook == NULL || (event->waits & bit_of(box, hook)) == 0)
		return;
	event->waits &= ~bit_of(box, hook);
	event->done |= bit_of(box, hook);
	hook->waiting--;
	while (box->sent < box->count && box->event[box->sent]->waits == 0)
		box->sent++;
}

/* ---- the leader sends */

uint64_t hook_box_pause_ms(unsigned failures)
{
	uint64_t ms = failures > 10 ? HOOK_PAUSE_MAX_MS : UINT64_C(500) << failures;

	return ms > HOOK_PAUSE_MAX_MS ? HOOK_PAUSE_MAX_MS : ms;
}

static struct hook_event *oldest_for(struct hook_box *box, uint32_t bit)
{
	for (size_t i = box->sent; i < box->count; i++)
		if ((box->event[i]->waits & ~box->event[i]->refused & bit) != 0)
			return box->event[i];
	return NULL;
}

const struct hook_event *hook_box_next(struct hook_box *box, struct hook *hook, uint64_t now_ms)
{
	if (hook->name[0] == '\0' || hook->is_gone || hook->is_busy || hook->waiting == 0 ||
		now_ms < hook->next_ms)
		return NULL;
	hook->sent = oldest_for(box, bit_of(box, hook));
	if (hook->sent == NULL) { /* all that are left were refused: from the first again */
		for (size_t i = 0; i < box->count; i++)
			box->event[i]->refused &= ~bit_of(box, hook);
		hook->sent = oldest_for(box, bit_of(box, hook));
	}
	hook->is_busy = hook->sent != NULL;
	return hook->sent;
}

void hook_box_refused(struct hook_box *box, const struct hook *hook)
{
	struct hook_event *event = (struct hook_event *)(uintptr_t)hook->sent;

	if (event != NULL)
		event->refused |= bit_of(box, hook);
}

void hook_box_reached(struct hook *hook)
{
	hook->failures = 0;
	hook->next_ms = 0;
	hook->problem[0] = '\0';
}

static uint64_t pause_of(
	const struct hook_box *box, const struct hook *hook, const struct hook_event *event)
{
	uint64_t ms = hook_box_pause_ms(hook->failures);
	bool is_refusal = event != NULL && (event->refused & bit_of(box, hook)) != 0;

	return is_refusal && ms > HOOK_REFUSED_MS ? HOOK_REFUSED_MS : ms;
}

struct hook_event *hook_box_answered(
	struct hook_box *box, struct hook *hook, const char *problem, uint64_t now_ms)
{
	struct hook_event *event = (struct hook_event *)(uintptr_t)hook->sent;

	hook->is_busy = false;
	hook->sent = NULL;
	if (problem != NULL) {
		if (hook->failures++ == 0)
			hook->failing_ms = now_ms;
		hook->next_ms = now_ms + pause_of(box, hook, event);
		snprintf(hook->problem, sizeof hook->problem, "%s", problem);
		return NULL;
	}
	hook_box_reached(hook);
	if (event == NULL)
		return NULL;
	hook->delivered++;
	hook_box_done(box, event, hook->name);
	return event;
}

void hook_box_defer(struct hook *hook, uint64_t pause_ms, uint64_t now_ms)
{
	uint64_t until_ms = now_ms + (pause_ms < HOOK_DEFER_MAX_MS ? pause_ms : HOOK_DEFER_MAX_MS);

	if (until_ms > hook->next_ms)
		hook->next_ms = until_ms;
}

static void describe_failing(const struct hook_box *box, uint64_t now_ms, struct strbuf *text)
{
	const struct hook *worst = NULL, *slowest = NULL;
	char since[TEXT_DURATION_BYTES];
	unsigned more = 0;

	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++) {
		const struct hook *hook = &box->hook[i];
		if (hook->is_gone)
			continue;
		if (hook->waiting > HOOK_MANY &&
			(slowest == NULL || hook->waiting > slowest->waiting))
			slowest = hook;
		if (hook->failures == 0 || hook->waiting == 0 ||
			now_ms - hook->failing_ms < HOOK_LONG_MS)
			continue;
		more += worst != NULL;
		if (worst == NULL || hook->failing_ms < worst->failing_ms)
			worst = hook;
	}
	if (worst != NULL) {
		text_duration_short((now_ms - worst->failing_ms) / 1000 * 1000, since);
		strbuf_printf(text, "webhook %s has been failing for %s: %s; %u event%s queued",
			worst->name, since, worst->problem, worst->waiting,
			worst->waiting == 1 ? " is" : "s are");
	} else if (slowest != NULL) {
		worst = slowest;
		strbuf_printf(text, "webhook %s responds too slowly: %u events are queued",
			worst->name, worst->waiting);
	} else {
		return;
	}
	if (worst->dropped > 0)
		strbuf_printf(text, ", %llu %s dropped", (unsigned long long)worst->dropped,
			worst->dropped == 1 ? "was" : "were");
	if (more > 0)
		strbuf_printf(text, "; %u more failing: pxectl webhook list", more);
}

void hook_box_trouble(const struct hook_box *box, uint64_t now_ms, char *ret_text, size_t bytes)
{
	struct strbuf text = strbuf_over(ret_text, bytes);

	describe_failing(box, now_ms, &text);
	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++) {
		if (box->hook[i].is_gone) {
			strbuf_item(&text, "; ",
				"webhook %s is disabled: " HOOK_GONE_TEXT
				"; remove it, or set it again with pxectl webhook add --replace",
				box->hook[i].name);
			return;
		}
	}
}

/* ---- nodes tell the leader */

void hook_box_new_leader(struct hook_box *box, uint64_t now_ms)
{
	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++) {
		struct hook *hook = &box->hook[i];
		hook->is_busy = false;
		hook->sent = NULL;
		hook_box_reached(hook);
	}
	hook_box_tell_again(box, now_ms);
}

void hook_box_tell_again(struct hook_box *box, uint64_t now_ms)
{
	for (size_t i = 0; i < box->count; i++)
		box->event[i]->tell_ms = now_ms;
}

size_t hook_box_untold(
	struct hook_box *box, uint64_t now_ms, struct hook_event **ret_events, size_t max)
{
	size_t count = 0;

	for (size_t i = box->sent; i < box->count && count < max; i++) {
		struct hook_event *event = box->event[i];
		if (event->waits == 0 || event->tell_ms > now_ms)
			continue;
		event->tell_ms = now_ms + HOOK_TOLD_MS;
		ret_events[count++] = event;
	}
	return count;
}
