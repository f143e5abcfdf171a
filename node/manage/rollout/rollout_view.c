#include "node/manage/rollout/rollout_view.h"

#include "proto/base/mem.h"
#include "proto/wording/once_text.h"
#include "store/model/state/census.h"

#include <stdlib.h>

static void *borrowed(const void *object)
{
	return (void *)(uintptr_t)object; /* only read while packing */
}

static uint32_t count_of(const struct tally *tally, uint64_t number)
{
	const struct tally_entry *entry = tally_find(tally, &number, sizeof number);

	return entry != NULL ? (uint32_t)entry->count : 0;
}

Pxe__Rollout rollout_view_counted(const struct model *model, const Pxe__Rollout *stored)
{
	const struct census *census = model_census(model);
	const uint32_t failed_late = count_of(&census->failed_first_boots, stored->number);
	Pxe__Rollout shown = *stored;

	shown.stalled = count_of(&census->stalled_boots, stored->number);
	shown.unknown = count_of(&census->unknown_results, stored->number);
	shown.done -= failed_late + shown.unknown;
	shown.failed += failed_late;
	if (shown.state == ROLLOUT_STATE(DONE) && shown.done < shown.total)
		shown.state = failed_late > 0 ? ROLLOUT_STATE(FAILED) : ROLLOUT_STATE(UNKNOWN);
	return shown;
}

static void add_host(struct rollout_view *view, const struct model *model,
	const Pxe__Rollout *rollout, const Pxe__RolloutHost *stored)
{
	Pxe__RolloutHost *host = &view->hosts[view->list.n_hosts];
	struct timeline_once_shown *boot = &view->boots[view->list.n_hosts];

	view->host_list[view->list.n_hosts++] = host;
	*host = *stored;
	host->state = model_rollout_state_of(rollout, stored);
	if (rollout_host_is_active(host->state))
		host->boot = borrowed(model_rollout_boot_of(model, stored));
	if (host->boot == NULL)
		return;
	const bool has_finding = host->boot->finding != NULL && host->boot->finding->why[0] != '\0';

	host->boot = timeline_once_show(host->boot, boot);
	if (host->state == ROLLOUT_HOST(DONE) && once_first_boot_failed(host->boot)) {
		host->state = ROLLOUT_HOST(FAILED);
		host->cause = ROLLOUT_CAUSE(FIRST_BOOT);
		host->is_final = true;
	} else if (host->state == ROLLOUT_HOST(DONE) && once_lacks_result(host->boot)) {
		host->state = ROLLOUT_HOST(UNKNOWN);
	}
	/* The rollout's own text lacks the stall that has made the host run out of time. */
	if (host->state == ROLLOUT_HOST(FAILED) &&
		(host->text[0] == '\0' ||
			(has_finding && host->cause == ROLLOUT_CAUSE(TIME_LIMIT))))
		host->text = host->boot->summary->reason;
	else if (host->text[0] == '\0')
		host->text = host->state == ROLLOUT_HOST(RUNNING)
				     ? host->boot->progress
				     : borrowed(once_text_reason(host->boot));
}

static void add_hosts(struct rollout_view *view, const struct model *model,
	const Pxe__Rollout *rollout, const Pxe__RolloutQuery *query)
{
	const Pxe__RolloutHost **wanted = mem_calloc(rollout->total, sizeof(Pxe__RolloutHost *));
	struct model_rollout_hosts hosts = model_rollout_hosts(model, rollout->number, NULL);
	const Pxe__RolloutHost *host;

	/* A host that is to be repeated has changed without being written. */
	while ((host = model_rollout_next(&hosts)) != NULL)
		if (host->position < rollout->total &&
			(host->changed_ms >= query->since_ms ||
				rollout_host_is_active(host->state) ||
				model_rollout_state_of(rollout, host) != host->state))
			wanted[host->position] = host;
	for (uint32_t i = query->first; i < rollout->total && view->list.next == 0; i++)
		if (wanted[i] != NULL && view->list.n_hosts == ROLLOUT_VIEW_HOSTS)
			view->list.next = i;
		else if (wanted[i] != NULL)
			add_host(view, model, rollout, wanted[i]);
	free(wanted);
}

struct rollout_view *rollout_view_new(
	const struct model *model, const Pxe__RolloutQuery *query, uint64_t now_ms)
{
	struct rollout_view *view = mem_alloc(sizeof *view);
	Pxe__RolloutList *list = &view->list;
	const Pxe__Rollout *rollout;

	pxe__rollout_list__init(list);
	list->rollouts = view->rollout_list;
	list->hosts = view->host_list;
	list->now_ms = now_ms;
	list->stamp_ms = model_stamp_ms(model);
	for (size_t i = 0;
		i < MODEL_ROLLOUTS_ALL_MAX && (rollout = model_rollout_at(model, i)) != NULL; i++)
		if (rollout_is_listed(rollout) &&
			(query->number == 0 || query->number == rollout->number)) {
			view->rollouts[list->n_rollouts] = rollout_view_counted(model, rollout);
			view->rollout_list[list->n_rollouts] = &view->rollouts[list->n_rollouts];
			list->n_rollouts++;
		}
	if (query->number == 0)
		return view;
	if (list->n_rollouts == 0) {
		free(view);
		return NULL;
	}
	rollout = model_rollout(model, query->number);
	list->profile_changed = model_rollout_is_outdated(model, rollout);
	add_hosts(view, model, rollout, query);
	return view;
}
