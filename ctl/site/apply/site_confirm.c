#include "ctl/site/apply/site_confirm.h"

#include "ctl/client/client.h"
#include "ctl/client/rollout_copy.h"
#include "ctl/client/select.h"
#include "ctl/site/plan/site_lock.h"
#include "ctl/site/read/site_impl.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/once.h"
#include "proto/diag/codes/site.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/profile/erases.h"
#include "proto/value/edit_message.h"
#include "store/model/model.h"

#include <stdlib.h>
#include <string.h>

#define EMPTY_FILE_TEXT "%s has no object, so apply refuses to prune"

/* ---- removals */

/* "\nhost a\npool b\n", on the heap. */
static char *removals_of(const struct site_plan *plan)
{
	struct strbuf text = {0};

	strbuf_add_char(&text, '\n');
	for (size_t i = 0; i < plan->count; i++)
		if (plan->steps[i].step == SITE_REMOVE)
			strbuf_printf(&text, "%s %s\n", kind_noun(plan->steps[i].kind),
				plan->steps[i].name);
	return strbuf_take(&text);
}

static bool is_agreed(const struct site_plan *plan, const char *removals)
{
	char line[96], *now = removals_of(plan);
	const bool is_same = removals != NULL && strcmp(now, removals) == 0;

	free(now);
	for (size_t i = 0; i < plan->count && !is_same; i++) {
		const struct site_step *step = &plan->steps[i];
		snprintf(line, sizeof line, "\n%s %s\n", kind_noun(step->kind), step->name);
		/* Both plans have the same order, so the search continues at the last match. */
		if (step->step == SITE_REMOVE &&
			(removals == NULL || (removals = strstr(removals, line)) == NULL))
			return false;
	}
	return true;
}

static bool removes_host(const struct site_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++)
		if (plan->steps[i].step == SITE_REMOVE && plan->steps[i].kind == KIND(HOST))
			return true;
	return false;
}

static int confirm_removals(
	const struct ctl *ctl, const struct site *site, const struct site_plan *plan, char **agreed)
{
	char question[400];

	if (is_agreed(plan, *agreed))
		return CTL_OK;
	if (*agreed != NULL) {
		fputs("The configuration has changed meanwhile:\n", ctl->err);
		site_plan_show(plan, true, ctl->err);
	}
	free(*agreed);
	*agreed = removals_of(plan);
	snprintf(question, sizeof question,
		"%zu object%s that the file '%s' created %s no longer in it and will be removed%s",
		plan->removed, plan->removed == 1 ? "" : "s", site_owner(site),
		plan->removed == 1 ? "is" : "are",
		removes_host(plan)
			? ". A host loses its power login and its secrets; to keep them under a new name, first run pxectl host rename"
			: "");
	return (int)ctl_confirm(ctl, question);
}

/* ---- harms */

/* The plan's own harms, which come first and belong to this list, and then its effects. */
struct warnings {
	struct review_item *items;
	size_t own_count, count;
};

static void add_harm(struct warnings *all, Pxe__Diagnostic *harm, const struct yaml_node *place)
{
	edit_set_text(&harm->kind, harm->code);
	ARRAY_PUSH(all->items, all->count,
		(struct review_item){.warning = harm, .style = REVIEW_RISK, .place = place});
	all->own_count++;
}

/* The plan is reviewed again after the push. */
static bool depends_on_images(const Pxe__Diagnostic *warning)
{
	const enum warning_kind kind = review_kind_of(warning);

	return kind == WARNING_FILE_MISSING || kind == WARNING_ERASING_PROFILE ||
	       kind == WARNING_LOCK_UNCOVERED;
}

/* A file may be older than a lock, so its `locked: no` is not a consent. */
static struct warnings warnings_of(const struct site_plan *plan, struct site_effects effects)
{
	struct select_names erased = {0}; /* the names are borrowed */
	struct warnings all = {0};
	char hosts[SELECT_TEXT_BYTES];

	for (size_t i = 0; i < plan->count; i++) {
		const struct site_step *step = &plan->steps[i];
		const char *noun = kind_noun(step->kind);

		if (site_lock_is_ended(step))
			add_harm(&all,
				diagnostic_new(ABOUT(noun, step->name, CODE(unlock)),
					"%s %s loses its lock", noun, step->name),
				step->object->node);
		if (step->step == SITE_ARM && step->erases == ERASES(YES))
			ARRAY_PUSH(erased.name, erased.count, (char *)(uintptr_t)step->name);
	}
	if (plan->erasing > 0)
		add_harm(&all,
			diagnostic_new(CODE(arms_erasure),
				"the file arms %zu host%s with a profile that erases a disk at the next network boot: %s",
				plan->erasing, plan->erasing == 1 ? "" : "s",
				select_names_text(&erased, hosts)),
			NULL);
	free(erased.name);
	for (size_t i = 0; i < effects.count; i++)
		if (!effects.awaits_push || !depends_on_images(effects.items[i].warning))
			ARRAY_PUSH(all.items, all.count, effects.items[i]);
	return all;
}

static void warnings_fini(struct warnings *all)
{
	for (size_t i = 0; i < all->own_count; i++)
		pxe__diagnostic__free_unpacked((void *)(uintptr_t)all->items[i].warning, NULL);
	free(all->items);
}

bool site_confirm_has_harm(const struct site_plan *plan, struct site_effects effects)
{
	struct warnings all = warnings_of(plan, effects);
	bool has_harm = false;

	for (size_t i = 0; i < all.count; i++)
		has_harm |= diagnostic_is_harm(all.items[i].warning);
	warnings_fini(&all);
	return has_harm;
}

/* ---- all questions */

void site_confirm_warn(struct ctl *ctl, const struct site_plan *plan, struct site_effects effects)
{
	struct warnings all = warnings_of(plan, effects);

	if (plan->empty_file != NULL)
		ctl_warn(ctl, "empty_file", CODE(empty_file), EMPTY_FILE_TEXT, plan->empty_file);
	review_print(ctl, all.items, all.count);
	warnings_fini(&all);
}

int site_confirm(struct ctl *ctl, const struct site *site, const struct site_plan *plan,
	struct site_effects effects, char **agreed)
{
	if (plan->empty_file != NULL)
		return ctl_fail_as(
			ctl, CTL_USAGE, CODE(empty_file), EMPTY_FILE_TEXT, plan->empty_file);
	struct warnings all = warnings_of(plan, effects);

	review_print(ctl, all.items, all.count);
	/* If the commit succeeds after all, the node checks its own harms again. */
	const int result =
		review_confirm(ctl, all.items, effects.is_refused ? all.own_count : all.count);

	warnings_fini(&all);
	return result == CTL_OK ? confirm_removals(ctl, site, plan, agreed) : result;
}

/* ---- hosts that remain armed */

#define NAMES_BYTES 400 /* in one warning; further hosts get another one */

enum danger { WILL_ERASE, MAY_ERASE, WAITS, DANGERS, NO_DANGER = DANGERS };

static const char *const danger_words[DANGERS] = {
	[WILL_ERASE] = "still armed to erase a disk",
	[MAY_ERASE] = "still armed with a profile that may erase a disk",
	[WAITS] = "still waiting in a rollout that erases a disk",
};

struct survey {
	const Pxe__ObjectList *boots;
	const struct model
		*planned; /* the state after the plan; NULL: `boots` is from after the plan */
	struct text_set waiting; /* in rollouts that erase disks */
};

/* A host that the plan renames keeps its boot. */
static const Pxe__Once *find_open_boot(const struct survey *survey, const Pxe__Host *host)
{
	const Pxe__Once *own = (const void *)kind_find(survey->boots, KIND(ONCE), host->name);

	if (own == NULL && survey->planned != NULL)
		own = model_once(survey->planned, host->name);
	return once_is_open(own) ? own : NULL;
}

static enum danger danger_of(const struct survey *survey, const Pxe__Host *host)
{
	const Pxe__Once *once = find_open_boot(survey, host);

	if (once != NULL && once->erases != ERASES(NO))
		return once->erases == ERASES(YES) || once_is_installation(once) ? WILL_ERASE
										 : MAY_ERASE;
	return text_set_has(&survey->waiting, host->name) ? WAITS : NO_DANGER;
}

static void flush(const struct ctl *ctl, enum danger danger, struct strbuf *names)
{
	if (names->bytes > 0)
		ctl_warn(ctl, "still_armed", CODE(still_armed), "%s: %s", danger_words[danger],
			names->text);
	free(names->text);
	*names = (struct strbuf){0};
}

/* An erasure that the trial has not shown is visible only after the arming. */
static bool is_announced(const struct survey *survey, const struct site_step *step)
{
	if (step->step == SITE_DISARM)
		return survey->planned != NULL;
	if (step->step != SITE_ARM || step->only_records)
		return false;
	const Pxe__Once *once = (const void *)kind_find(survey->boots, KIND(ONCE), step->name);

	return survey->planned != NULL || step->erases == ERASES(YES) || once == NULL ||
	       once->erases != ERASES(YES);
}

static bool arms_unknown(const struct site_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++)
		if (plan->steps[i].step == SITE_ARM && plan->steps[i].erases == ERASES(UNKNOWN))
			return true;
	return false;
}

static void warn_of_hosts(const struct ctl *ctl, const struct site *site,
	const struct site_plan *plan, const struct survey *survey)
{
	struct strbuf names[DANGERS] = {{0}};
	struct text_set armed = {0};

	for (size_t i = 0; i < plan->count; i++)
		if (is_announced(survey, &plan->steps[i]))
			text_set_add(&armed, plan->steps[i].name);
	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *object = site_at(site, i);
		const enum danger danger =
			object->kind == KIND(HOST)
				? danger_of(survey, (const void *)object->message)
				: NO_DANGER;

		if (danger == NO_DANGER || (danger != WAITS && text_set_has(&armed, object->name)))
			continue;
		strbuf_item(&names[danger], " ", "%s", object->name);
		if (names[danger].bytes >= NAMES_BYTES)
			flush(ctl, danger, &names[danger]);
	}
	for (enum danger danger = WILL_ERASE; danger < DANGERS; danger++)
		flush(ctl, danger, &names[danger]);
	text_set_fini(&armed);
}

static bool has_open_boot(const Pxe__ObjectList *boots)
{
	for (size_t i = 0; i < boots->n_once; i++)
		if (once_is_open(boots->once[i]))
			return true;
	return false;
}

void site_armed_warn(struct ctl *ctl, const struct site *site, const struct site_have *have,
	const struct site_plan *plan, bool is_applied)
{
	struct survey survey = {.boots = have->once, .planned = plan->state};
	const Pxe__ObjectList *after;

	if (have->once == NULL)
		return;
	if (rollout_read_waiting(ctl, &survey.waiting) != CTL_OK)
		ctl_warn(ctl, "still_armed", CODE(not_checked),
			"the rollouts could not be read, so hosts of the file may be waiting in one: %s",
			client_error(ctl));
	/* The changes may have disarmed some hosts. */
	if (is_applied && (has_open_boot(have->once) || arms_unknown(plan)) &&
		client_try_objects(ctl, KIND(ONCE), "", &after) == CTL_OK) {
		survey.boots = after;
		survey.planned = NULL;
	}
	warn_of_hosts(ctl, site, plan, &survey);
	text_set_fini(&survey.waiting);
}
