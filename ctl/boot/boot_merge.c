#include "ctl/boot/boot_merge.h"

#include "proto/base/array.h"

#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define SAME_MS 2000 /* a node that did not hear the beginning has the boot begin later */

static bool is_replaced_by(const Pxe__Boot *first, const Pxe__Boot *next)
{
	bool came_up = first->state == PXE__BOOT_STATE__BOOT_UP ||
		       first->state == PXE__BOOT_STATE__BOOT_REPORTED ||
		       first->state == PXE__BOOT_STATE__BOOT_INSTALLED ||
		       first->cause == PXE__BOOT_CAUSE__BOOT_CAUSE_NO_RESULT;
	bool starts_anew =
		next->n_steps > 0 && next->steps[0]->kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER;

	return (first->ended || first->state == PXE__BOOT_STATE__BOOT_REPLACED ||
		       (came_up && starts_anew)) &&
	       first->newest_ms < next->started_ms;
}

static bool is_same_boot(const Pxe__Boot *a, const Pxe__Boot *b)
{
	if (is_replaced_by(a, b) || is_replaced_by(b, a))
		return false;
	return a->mac.len == b->mac.len && memcmp(a->mac.data, b->mac.data, a->mac.len) == 0 &&
	       a->started_ms <= b->newest_ms + SAME_MS && b->started_ms <= a->newest_ms + SAME_MS;
}

static bool has_step(const Pxe__Boot *boot, const Pxe__BootStep *step)
{
	for (size_t i = 0; i < boot->n_steps; i++)
		if (boot->steps[i]->number == step->number &&
			boot->steps[i]->at_ms == step->at_ms &&
			strcmp(boot->steps[i]->node, step->node) == 0)
			return true;
	return false;
}

static int compare_steps(const void *a, const void *b)
{
	const Pxe__BootStep *x = *(Pxe__BootStep *const *)a, *y = *(Pxe__BootStep *const *)b;

	if (x->at_ms != y->at_ms)
		return x->at_ms < y->at_ms ? -1 : 1;
	return x->number < y->number ? -1 : x->number > y->number;
}

static int compare_boots(const void *a, const void *b)
{
	const Pxe__Boot *x = *(Pxe__Boot *const *)a, *y = *(Pxe__Boot *const *)b;

	return x->started_ms > y->started_ms ? -1 : x->started_ms < y->started_ms;
}

/* Steps and nodes that are new go over; what remains is the caller's to free. */
static void join(Pxe__Boot *into, Pxe__Boot *from)
{
	size_t kept = 0;

	for (size_t i = 0; i < from->n_steps; i++)
		if (has_step(into, from->steps[i]))
			from->steps[kept++] = from->steps[i];
		else
			ARRAY_PUSH(into->steps, into->n_steps, from->steps[i]);
	from->n_steps = kept;
	kept = 0;
	for (size_t i = 0; i < from->n_nodes; i++)
		if (ARRAY_HAS_TEXT(into->nodes, into->n_nodes, from->nodes[i]))
			from->nodes[kept++] = from->nodes[i];
		else
			ARRAY_PUSH(into->nodes, into->n_nodes, from->nodes[i]);
	from->n_nodes = kept;
	ARRAY_SORT(into->steps, into->n_steps, compare_steps);
	into->started_ms =
		from->started_ms < into->started_ms ? from->started_ms : into->started_ms;
}

/* Orders the states that two nodes derive from the same newest step. */
static int knowledge_of(const Pxe__Boot *boot)
{
	if (boot->cause == PXE__BOOT_CAUSE__BOOT_CAUSE_FIRST_BOOT_FAILED)
		return INT_MAX;
	return boot->cause == PXE__BOOT_CAUSE__BOOT_CAUSE_EVENTS_MISSED ? 0 : (int)boot->state;
}

/* The one that heard the newest step knows how it stands. */
static void swap_if_newer(Pxe__Boot **into, Pxe__Boot **from)
{
	Pxe__Boot *newer = *from;

	if (newer->newest_ms > (*into)->newest_ms ||
		(newer->newest_ms == (*into)->newest_ms &&
			knowledge_of(newer) > knowledge_of(*into))) {
		*from = *into;
		*into = newer;
	}
}

void boot_merge(Pxe__BootHistory *into, Pxe__BootHistory *from)
{
	for (size_t i = 0; i < from->n_boots; i++) {
		Pxe__Boot *boot = from->boots[i];
		size_t at = 0;
		while (at < into->n_boots && !is_same_boot(into->boots[at], boot))
			at++;
		if (at == into->n_boots) {
			ARRAY_PUSH(into->boots, into->n_boots, boot);
			continue;
		}
		swap_if_newer(&into->boots[at], &boot);
		join(into->boots[at], boot);
		pxe__boot__free_unpacked(boot, NULL);
	}
	from->n_boots = 0;
	ARRAY_SORT(into->boots, into->n_boots, compare_boots);
}

void boot_merge_add(struct boot_merge_events *events, Pxe__Event *event)
{
	ARRAY_PUSH(events->event, events->count, event);
}

static int compare_events(const void *a, const void *b)
{
	const Pxe__Event *x = *(Pxe__Event *const *)a, *y = *(Pxe__Event *const *)b;
	int node;

	if (x->at_ms != y->at_ms)
		return x->at_ms < y->at_ms ? -1 : 1;
	node = strcmp(x->node, y->node);
	return node != 0 ? node : x->number < y->number ? -1 : x->number > y->number;
}

void boot_merge_sort(struct boot_merge_events *events)
{
	size_t kept = 0;

	if (events->count == 0)
		return;
	ARRAY_SORT(events->event, events->count, compare_events);
	for (size_t i = 1; i < events->count; i++)
		if (compare_events(&events->event[kept], &events->event[i]) == 0)
			pxe__event__free_unpacked(events->event[i], NULL);
		else
			events->event[++kept] = events->event[i];
	events->count = kept + 1;
}

void boot_merge_events_fini(struct boot_merge_events *events)
{
	for (size_t i = 0; i < events->count; i++)
		pxe__event__free_unpacked(events->event[i], NULL);
	free(events->event);
	*events = (struct boot_merge_events){0};
}
