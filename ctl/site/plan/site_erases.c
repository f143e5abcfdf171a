#include "ctl/site/plan/site_erases.h"

#include "proto/base/array.h"
#include "proto/msg/msg_variable.h"
#include "proto/rule/profile/erases.h"

#include <stdlib.h>
#include <string.h>

struct judge {
	const struct site *site;
	const struct site_have *have;
	const Pxe__Profile **written; /* the profiles that the plan adds or changes */
	size_t written_count;
	const Pxe__Host *host;
};

static const Pxe__Profile *find_profile(void *ctx, const char *name)
{
	const struct judge *judge = ctx;

	for (size_t i = 0; i < judge->written_count; i++)
		if (strcmp(judge->written[i]->name, name) == 0)
			return judge->written[i];
	return (const void *)site_plan_find(judge->have, KIND(PROFILE), name);
}

/* Only a node can read the answer files in images. */
static bool erases_as_stored(const struct judge *judge, const Pxe__Profile *profile)
{
	const Pxe__ObjectList *list = judge->have->effects;

	if (list == NULL ||
		&profile->base != site_plan_find(judge->have, KIND(PROFILE), profile->name))
		return false;
	for (size_t i = 0; i < list->n_effects; i++)
		if (strcmp(list->effects[i]->profile, profile->name) == 0)
			return list->effects[i]->erases == ERASES(YES);
	return false;
}

/* ---- what the host and its groups add */

static const Pxe__Group *group_at(const struct judge *judge, size_t index)
{
	const char *name = judge->host->groups[index];
	const struct site_object *object = site_find(judge->site, KIND(GROUP), name);

	return object != NULL ? (const void *)object->message
			      : (const void *)site_plan_find(judge->have, KIND(GROUP), name);
}

static const char *variable_of(const void *ctx, const Pxe__Profile *profile, const char *name)
{
	const struct judge *judge = ctx;
	const char *value = msg_variable_value(judge->host->vars, judge->host->n_vars, name);

	(void)profile;
	for (size_t i = 0; value == NULL && i < judge->host->n_groups; i++) {
		const Pxe__Group *group = group_at(judge, i);

		value = group != NULL ? msg_variable_value(group->vars, group->n_vars, name) : NULL;
	}
	return value;
}

static const char *more_args_of(const void *ctx, size_t index)
{
	const struct judge *judge = ctx;

	if (index >= judge->host->n_groups)
		return index == judge->host->n_groups ? judge->host->more_args : NULL;
	return group_at(judge, index) != NULL ? group_at(judge, index)->more_args : "";
}

/* ---- the plan */

static Pxe__Erases judge_profile(struct judge *judge, const char *name, const Pxe__Host *host)
{
	const Pxe__Profile *profile = find_profile(judge, name);
	struct erases_context context = {.items = {judge, find_profile}};

	if (profile == NULL)
		return ERASES(NO); /* a built-in profile */
	if (host == NULL && erases_as_stored(judge, profile))
		return ERASES(YES);
	judge->host = host;
	if (host != NULL) {
		context.machine.ctx = judge;
		context.machine.variable = variable_of;
		context.machine.more_args = more_args_of;
	}
	return erases_of(profile, &context).erases;
}

void site_erases_mark(const struct site *site, const struct site_have *have, struct site_plan *plan)
{
	struct judge judge = {.site = site, .have = have};
	Pxe__Erases by_itself = ERASES(UNKNOWN);
	const char *judged = "";

	for (size_t i = 0; i < plan->count; i++)
		if (plan->steps[i].kind == KIND(PROFILE) && plan->steps[i].after != NULL)
			ARRAY_PUSH(judge.written, judge.written_count,
				(const void *)plan->steps[i].after);
	for (size_t i = 0; i < plan->count; i++) {
		struct site_step *step = &plan->steps[i];

		if (step->step != SITE_ARM || step->only_records)
			continue;
		if (strcmp(judged, step->object->once_profile) != 0) {
			judged = step->object->once_profile;
			by_itself = judge_profile(&judge, judged, NULL);
		}
		step->erases = by_itself == ERASES(YES)
				       ? by_itself
				       : judge_profile(&judge, judged,
						 (const void *)step->object->message);
		plan->erasing += step->erases == ERASES(YES);
	}
	free(judge.written);
}
