#include "proto/rule/variable/variable_need.h"

#include "proto/template/template.h"
#include "proto/template/template_names.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct trial {
	const struct variable_scope *scope;
	void (*visit)(void *ctx, const char *name);
	void *ctx;
};

/* Other unset variables are "": their sections are left out, and they cause no error. */
static const char *value_of(void *ctx, const char *name)
{
	const struct trial *trial = ctx;
	const Pxe__Profile *profile = trial->scope->profile;
	const char *variable = template_name_variable(name);

	if (variable == NULL)
		return "x";
	for (size_t i = 0; profile != NULL && i < profile->n_vars; i++)
		if (strcmp(profile->vars[i]->name, variable) == 0)
			return profile->vars[i]->value;
	return trial->scope->is_set(trial->scope->ctx, variable) ? "x" : "";
}

static void on_shown(void *ctx, const char *name)
{
	const struct trial *trial = ctx;
	const char *variable = template_name_variable(name);

	if (variable != NULL)
		trial->visit(trial->ctx, variable);
}

void variable_need_each(const char *text, const struct variable_scope *scope,
	void (*visit)(void *ctx, const char *name), void *ctx)
{
	struct trial trial = {.scope = scope, .visit = visit, .ctx = ctx};

	template_each_shown(text, &(struct template_values){&trial, value_of}, on_shown);
}
