#include "ctl/site/apply/site_confirm.h"

#include "ctl/client/select.h"
#include "ctl/site/plan/site_lock.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/site.h"
#include "proto/rule/profile/erases.h"
#include "proto/value/edit_message.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EMPTY_FILE_TEXT "%s has no object, so apply refuses to prune"

void site_agreed_fini(struct site_agreed *agreed)
{
	free(agreed->removals);
	text_set_fini(&agreed->unlocks);
	free(agreed->armings);
}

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

static int confirm_removals(const struct ctl *ctl, const struct site *site,
	const struct site_plan *plan, struct site_agreed *agreed)
{
	char question[400];

	if (is_agreed(plan, agreed->removals))
		return CTL_OK;
	if (agreed->removals != NULL) {
		fputs("The configuration has changed meanwhile:\n", ctl->err);
		site_plan_show(plan, true, ctl->err);
	}
	free(agreed->removals);
	agreed->removals = removals_of(plan);
	snprintf(question, sizeof question,
		"%zu object%s that the file '%s' created %s no longer in it and will be removed%s",
		plan->removed, plan->removed == 1 ? "" : "s", site_owner(site),
		plan->removed == 1 ? "is" : "are",
		removes_host(plan)
			? ". A host loses its power login and its secrets; to keep them under a new name, first run pxectl host rename"
			: "");
	return (int)ctl_confirm(ctl, question);
}

/* ---- locks */

/* A file may be older than a lock, so a script must confirm its `locked: no`. `agreed` NULL: only the
 * warnings. */
static int confirm_unlocks(
	const struct ctl *ctl, const struct site_plan *plan, struct site_agreed *agreed)
{
	bool asks = false;

	for (size_t i = 0; i < plan->count; i++) {
		const struct site_step *step = &plan->steps[i];

		if (!site_lock_is_ended(step))
			continue;
		const char *noun = kind_noun(step->kind);
		Pxe__Diagnostic *warning = diagnostic_new(ABOUT(noun, step->name, CODE(unlock)),
			"%s %s loses its lock", noun, step->name);

		edit_set_text(&warning->kind, CODE_NAME(unlock));
		(void)review_print(
			ctl, &(struct review_item){warning, REVIEW_RISK, step->object->node}, 1);
		asks |= agreed != NULL && text_set_add(&agreed->unlocks, warning->text);
		pxe__diagnostic__free_unpacked(warning, NULL);
	}
	return asks ? (int)ctl_confirm(
			      ctl, "This may allow the disks of these machines to be erased.")
		    : CTL_OK;
}

/* ---- one-time boots that erase */

/* Returns all their hosts and profiles as one text, on the heap. */
static char *armings_of(const struct site_plan *plan, char ret_hosts[SELECT_TEXT_BYTES])
{
	struct select_names hosts = {0}; /* the names are borrowed */
	struct strbuf all = {0};

	for (size_t i = 0; i < plan->count; i++) {
		const struct site_step *step = &plan->steps[i];

		if (step->step != SITE_ARM || step->erases != ERASES(YES))
			continue;
		ARRAY_PUSH(hosts.name, hosts.count, (char *)(uintptr_t)step->name);
		strbuf_printf(&all, "%s %s\n", step->name, step->object->once_profile);
	}
	select_names_text(&hosts, ret_hosts);
	free(hosts.name);
	return strbuf_take(&all);
}

/* `agreed` NULL: only the warning. */
static int confirm_armings(
	const struct ctl *ctl, const struct site_plan *plan, struct site_agreed *agreed)
{
	char hosts[SELECT_TEXT_BYTES];

	if (plan->erasing == 0)
		return CTL_OK;
	char *all = armings_of(plan, hosts);
	const bool is_new =
		agreed == NULL || agreed->armings == NULL || strcmp(agreed->armings, all) != 0;

	if (is_new)
		ctl_warn(ctl, "arms_erasure", CODE(arms_erasure),
			"the file arms %zu host%s with a profile that erases a disk at the next network boot: %s",
			plan->erasing, plan->erasing == 1 ? "" : "s", hosts);
	if (agreed == NULL) {
		free(all);
		return CTL_OK;
	}
	free(agreed->armings);
	agreed->armings = all;
	return is_new && isatty(STDIN_FILENO)
		       ? (int)ctl_confirm(ctl, "A disk of each of these hosts will be erased.")
		       : CTL_OK;
}

/* ---- all questions */

void site_confirm_warn(struct ctl *ctl, const struct site_plan *plan, struct site_effects effects)
{
	if (plan->empty_file != NULL)
		ctl_warn(ctl, "empty_file", CODE(empty_file), EMPTY_FILE_TEXT, plan->empty_file);
	(void)confirm_unlocks(ctl, plan, NULL);
	(void)confirm_armings(ctl, plan, NULL);
	(void)review_print(ctl, effects.items, effects.count);
}

int site_confirm(struct ctl *ctl, const struct site *site, const struct site_plan *plan,
	struct site_effects effects, struct site_agreed *agreed)
{
	if (plan->empty_file != NULL)
		return ctl_fail_as(
			ctl, CTL_USAGE, CODE(empty_file), EMPTY_FILE_TEXT, plan->empty_file);
	int result = confirm_unlocks(ctl, plan, agreed);

	if (result == CTL_OK)
		result = confirm_armings(ctl, plan, agreed);
	const char *question = review_print(ctl, effects.items, effects.count);

	if (result == CTL_OK && question != NULL && isatty(STDIN_FILENO))
		result = (int)ctl_confirm(ctl, question);
	return result == CTL_OK ? confirm_removals(ctl, site, plan, agreed) : result;
}
