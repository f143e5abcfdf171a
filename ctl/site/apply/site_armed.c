#include "ctl/site/apply/site_armed.h"

#include "ctl/client/client.h"
#include "ctl/client/rollout_copy.h"
#include "ctl/site/read/site_impl.h"
#include "proto/base/array.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/profile/erases.h"
#include "store/model/model.h"

#include <stdlib.h>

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
	const char **armed = NULL;
	size_t count = 0;

	for (size_t i = 0; i < plan->count; i++)
		if (is_announced(survey, &plan->steps[i]))
			ARRAY_PUSH(armed, count, plan->steps[i].name);
	ARRAY_SORT(armed, count, site_compare_texts);
	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *object = site_at(site, i);
		const enum danger danger =
			object->kind == KIND(HOST)
				? danger_of(survey, (const void *)object->message)
				: NO_DANGER;

		if (danger == NO_DANGER ||
			(danger != WAITS && count > 0 &&
				bsearch(&object->name, armed, count, sizeof(char *),
					site_compare_texts) != NULL))
			continue;
		strbuf_item(&names[danger], " ", "%s", object->name);
		if (names[danger].bytes >= NAMES_BYTES)
			flush(ctl, danger, &names[danger]);
	}
	for (enum danger danger = WILL_ERASE; danger < DANGERS; danger++)
		flush(ctl, danger, &names[danger]);
	free(armed);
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
