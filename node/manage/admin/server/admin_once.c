#include "node/manage/admin/server/admin_once.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/diag/codes/erasure.h"
#include "proto/filter/filter_notes.h"
#include "proto/wording/once_text.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/state/census.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- disarmed boots */

struct search {
	const struct model *model;
	admin_once_visit *visit;
	void *ctx;
	const Pxe__DetachedOnce **removed;
	size_t removed_count;
};

static void visit_disarmed(void *ctx, const void *record)
{
	const struct search *search = ctx;
	const Pxe__Once *once = record;

	if (once->disarmed_revision == 0)
		search->visit(search->ctx, once, once->target->replanned_revision, NULL);
	else
		search->visit(search->ctx, once, once->disarmed_revision,
			once_is_under_way(once) ? "the host was locked" : once_text_reason(once));
}

static void collect_removed(void *ctx, const void *record)
{
	struct search *search = ctx;
	const Pxe__DetachedOnce *detached = record;

	if (model_host(search->model, detached->once->host) == NULL)
		ARRAY_PUSH(search->removed, search->removed_count, detached);
}

static int by_host(const void *a, const void *b)
{
	return strcmp((*(const Pxe__DetachedOnce *const *)a)->once->host,
		(*(const Pxe__DetachedOnce *const *)b)->once->host);
}

/* A removed host leaves one record with each identity of its machine. */
static void visit_removed(const struct search *search)
{
	const Pxe__DetachedOnce **found = search->removed;
	const size_t count = search->removed_count;

	ARRAY_SORT(found, count, by_host);
	for (size_t i = 0; i < count; i++)
		if (i == 0 || by_host(&found[i - 1], &found[i]) != 0)
			search->visit(search->ctx, found[i]->once, found[i]->revision + 1,
				"the host was removed");
}

void admin_once_each_disarmed(const struct model *model, uint64_t first, uint64_t last,
	admin_once_visit *visit, void *ctx)
{
	struct search search = {.model = model, .visit = visit, .ctx = ctx};

	if (first == 0)
		return;
	model_each_disarmed(model, RECORD_ONCE, first, last, visit_disarmed, &search);
	model_each_disarmed(model, RECORD_DETACHED_ONCE, first, last, collect_removed, &search);
	visit_removed(&search);
	free(search.removed);
}

void admin_once_warn_of_plan(
	const Pxe__Once *once, bool is_trial, const struct warning_check *check)
{
	char disk[ONCE_TEXT_DISK_BYTES];

	warning_add(check, WARNING_DISARMED, "", 0, ABOUT("host", once->host, CODE(disk_replanned)),
		"host %s is armed with profile %s, and %s %s%s", once->host, once->profile,
		is_trial ? "would then erase" : "now erases",
		once->planned_disk != NULL ? once_text_disk(once->planned_disk, disk)
		: once->target->n_disks > 0
			? "what the new value of the variable disk selects, which its inventory does not show"
			: "the disk that the new value of the variable disk selects",
		once_is_under_way(once)
			? ". Its installer has started, and may have read the former value. To be sure, arm the host again and restart the machine"
			: "");
}

/* ---- armed boots */

char *admin_once_armed(
	const struct model *model, const char *host, char ret_text[ADMIN_ONCE_TEXT_BYTES])
{
	const Pxe__Once *once = model_once(model, host);
	const Pxe__OnceTry any_card = PXE__ONCE_TRY__INIT;
	struct once_load load = {0};

	if (once_is_open(once) && once->erases == ERASES(YES))
		load = model_once_load(model, model_host(model, host), once->profile,
			model_once_armed_profile(model, once), &any_card);
	return once_text_plan(
		once, load.asks_permit == PXE__TOGGLE__TOGGLE_YES || load.expects_permit, ret_text);
}

/* ---- cancelled boots */

static Pxe__Erases erases_now(const struct model *model, const Pxe__Once *once)
{
	return model_once_erases(model, model_host(model, once->host), once_loaded_profile(once),
		model_once_profile(model, once));
}

static Pxe__Cancelled judge(const struct model *model, const Pxe__Once *once)
{
	const Pxe__Cancelled verdict =
		once_judge_cancel(once, once != NULL && erases_now(model, once) != ERASES(NO));

	if (once == NULL || verdict != PXE__CANCELLED__CANCELLED_NO_PERMIT)
		return verdict;
	/* A try that began at an earlier feature level has recorded a guess as a certainty. */
	const char *name = once_last_try(once).profile;
	const Pxe__Profile *profile = strcmp(name, once->profile) == 0
					      ? model_once_armed_profile(model, once)
					      : model_profile(model, name);
	const struct once_load load = model_once_load(
		model, model_host(model, once->host), name, profile, once->last_try);

	return load.expects_permit ? PXE__CANCELLED__CANCELLED_MAY_ERASE : verdict;
}

static void describe_permit(
	const struct model *model, const Pxe__Once *once, char ret_text[ADMIN_ONCE_TEXT_BYTES])
{
	const Pxe__Erasure *erasure = once->erasures[once->n_erasures - 1];
	const uint64_t age_s = (model_stamp_ms(model) - erasure->permitted_ms) / 1000;
	char disk[ONCE_TEXT_DISK_BYTES];

	snprintf(ret_text, ADMIN_ONCE_TEXT_BYTES,
		"too late, a permit to erase %s was given %s ago%s. To stop the installer, switch the machine off",
		once_text_erased(erasure, disk), TEXT_DURATION_SHORT((age_s + 1) * 1000),
		once->n_erasures > 1 ? ", after others that pxectl boot show lists" : "");
}

Pxe__Cancelled admin_once_cancelled(
	const struct model *model, const char *host, char ret_text[ADMIN_ONCE_TEXT_BYTES])
{
	static const char *const words[] = {
		[PXE__CANCELLED__CANCELLED_UNKNOWN] = "",
		[PXE__CANCELLED__CANCELLED_NOT_LOADED] = "in time, nothing was loaded",
		[PXE__CANCELLED__CANCELLED_HARMLESS] =
			"the profile was already loaded, but it erases no disk",
		[PXE__CANCELLED__CANCELLED_NO_PERMIT] =
			"in time, the installer is loaded but will get no permit to erase a disk",
		[PXE__CANCELLED__CANCELLED_MAY_ERASE] =
			"the installer is loaded and asks for no permit, so it may be erasing a disk",
	};
	const Pxe__Once *once = model_once(model, host);
	const Pxe__Cancelled cancelled = judge(model, once);

	if (cancelled == PXE__CANCELLED__CANCELLED_PERMITTED)
		describe_permit(model, once, ret_text);
	else if (cancelled == PXE__CANCELLED__CANCELLED_MAY_ERASE && once->served_ms != 0)
		snprintf(ret_text, ADMIN_ONCE_TEXT_BYTES,
			"its answers were served, so an installer from another medium may be erasing a disk");
	else if (cancelled == PXE__CANCELLED__CANCELLED_MAY_ERASE && once->tries == 0)
		snprintf(ret_text, ADMIN_ONCE_TEXT_BYTES,
			"nothing was loaded for this boot, but the installer of an earlier one has not "
			"reported a result and may be erasing a disk");
	else if (cancelled == PXE__CANCELLED__CANCELLED_MAY_ERASE &&
		 once_last_try(once).erases != ERASES(YES) &&
		 erases_now(model, once) != ERASES(YES))
		snprintf(ret_text, ADMIN_ONCE_TEXT_BYTES,
			"the profile was already loaded, and the cluster does not know whether it erases "
			"a disk. If it does, switch the machine off");
	else if (cancelled == PXE__CANCELLED__CANCELLED_MAY_ERASE &&
		 once_last_try(once).asks_permit == PXE__TOGGLE__TOGGLE_UNSET)
		snprintf(ret_text, ADMIN_ONCE_TEXT_BYTES,
			"the cluster does not know whether the loaded installer asks for a permit, so it "
			"may be erasing a disk");
	else
		snprintf(ret_text, ADMIN_ONCE_TEXT_BYTES, "%s", words[cancelled]);
	return cancelled;
}

/* A try that a stop has left under way has its permit, or is not expected to request one. */
static bool may_be_erasing(const Pxe__Once *once, uint64_t now_ms)
{
	return once_may_be_writing(once, now_ms) ||
	       (once_is_under_way(once) && once_last_try(once).erases != ERASES(NO)) ||
	       (once_is_withdrawn(once) && once_has_served(once) &&
		       now_ms < once->ended_ms + ONCE_TIME_LIMIT_MS);
}

Pxe__Cancelled admin_once_cancelled_rollout(
	const struct model *model, uint64_t number, char ret_text[ADMIN_ONCE_TEXT_BYTES])
{
	struct model_rollout_hosts hosts = model_rollout_hosts(model, number, NULL);
	char **names = NULL, list[FILTER_NAMES_BYTES];
	size_t count = 0;

	for (const Pxe__RolloutHost *host; (host = model_rollout_next(&hosts)) != NULL;)
		if (may_be_erasing(model_rollout_boot_of(model, host), model_stamp_ms(model)))
			ARRAY_PUSH(names, count, host->host);
	ret_text[0] = '\0';
	if (count > 0)
		snprintf(ret_text, ADMIN_ONCE_TEXT_BYTES,
			"rollout %" PRIu64
			" starts no further host, but the installer may be erasing "
			"a disk on %.300s. To stop an installer, switch its machine off",
			number, filter_notes_names(names, count, count, list));
	free(names);
	return count > 0 ? PXE__CANCELLED__CANCELLED_MAY_ERASE : PXE__CANCELLED__CANCELLED_UNKNOWN;
}
