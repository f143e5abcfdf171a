#include "store/model/lookup/lookup_erases.h"

#include "store/model/lookup/lookup_resolve.h"
#include "store/model/state_level.h"

static const Pxe__Profile *find_profile(void *model, const char *name)
{
	return model_profile(model, name);
}

struct erases_context model_erases_context(const struct model *model)
{
	return (struct erases_context){.items = {(void *)(uintptr_t)model, find_profile}};
}

static const char *variable_of(const void *levels, const Pxe__Profile *profile, const char *name)
{
	const struct model_level *level;

	return model_var_of_levels(levels, profile, name, &level);
}

static const char *more_args_of(const void *ctx, size_t index)
{
	const struct model_levels *levels = ctx;

	if (index >= levels->count)
		return NULL;
	return levels->level[index].more_args != NULL ? levels->level[index].more_args : "";
}

void model_erases_set_machine(struct erases_context *context, const struct model_levels *levels)
{
	context->machine.ctx = levels;
	context->machine.variable = variable_of;
	context->machine.more_args = more_args_of;
}

struct erases_answer model_erases(const struct model *model, struct erases_context context,
	const Pxe__Host *host, const Pxe__Profile *profile)
{
	struct erases_answer answer = erases_of(profile, &context);
	struct model_levels levels;

	if (host == NULL || (answer.erases == ERASES(NO) && profile->menu == NULL))
		return answer;
	for (size_t i = 0; answer.erases != ERASES(YES) && (i == 0 || i < host->n_mac); i++) {
		struct resolve_query query = {.host = host};

		query.mac = i < host->n_mac ? host->mac[i] : query.mac;
		(void)model_resolve(model, &query, &levels);
		model_erases_set_machine(&context, &levels);
		answer = erases_of(profile, &context);
	}
	return answer;
}

bool model_may_erase(const struct model *model, const Pxe__Host *host, const Pxe__Profile *profile)
{
	return profile != NULL &&
	       model_erases(model, model_erases_context(model), host, profile).erases ==
		       ERASES(YES);
}

bool model_is_undeclared(
	const struct model *model, const Pxe__Host *host, const Pxe__Profile *profile)
{
	return profile != NULL && state_level_is(model, STATE_LEVEL_FIRM_LOCKS) &&
	       model_erases(model, model_erases_context(model), host, profile).erases ==
		       ERASES(UNKNOWN);
}
