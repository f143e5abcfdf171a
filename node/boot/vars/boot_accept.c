#include "node/boot/vars/boot_accept.h"

#include "node/boot/vars/boot_installed.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/variable.h"
#include "proto/rule/variable/accept.h"
#include "proto/rule/variable/login.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *host_of(const struct boot_vars *vars)
{
	return vars->choice->host != NULL ? vars->choice->host->name : "HOST";
}

/* ---- trial renderings, in which an undefined name is empty */

struct trial {
	const struct boot_vars *vars;
	bool shows_host_name;
};

static const char *trial_value(void *ctx, const char *name)
{
	const struct trial *trial = ctx;
	const struct template_values *fallback = trial->vars->fallback;
	const char *value = boot_vars_value(trial->vars, name, NULL);

	if (value == NULL && fallback != NULL)
		value = fallback->value(fallback->ctx, name);
	return value != NULL ? value : "";
}

static void note_host_name(void *ctx, const char *name)
{
	struct trial *trial = ctx;

	trial->shows_host_name = trial->shows_host_name || strcmp(name, "hostname") == 0;
}

/* A section may replace the host name, as with Windows' variable computer_name. */
static bool shows_host_name(const struct boot_vars *vars, const Pxe__Profile *part)
{
	struct trial trial = {.vars = vars};
	const struct template_values values = {&trial, trial_value};

	template_each_shown(part->args, &values, note_host_name);
	for (size_t i = 0; i < part->n_templates; i++)
		template_each_shown(part->templates[i]->text, &values, note_host_name);
	return trial.shows_host_name;
}

/* ---- the checks. `part` is the profile, or the part of it that counts. */

static bool check_host_name(
	const struct boot_vars *vars, const Pxe__Profile *part, struct diag *ret_error)
{
	const Pxe__Variable *rule = NULL;

	for (size_t i = 0; i < part->n_accepts; i++)
		if (strcmp(part->accepts[i]->name, HOST_NAME_RULE) == 0)
			rule = part->accepts[i];
	if (rule == NULL || vars->hostname[0] == '\0' || accept_matches(rule, vars->hostname) ||
		!shows_host_name(vars, part))
		return true;
	return diag_fail(false, ret_error, CODE(hostname_rejected, host_of(vars)),
		"the system cannot use the host name %s. Expected: %.150s", vars->hostname,
		accept_description(rule));
}

static bool check_syntax(
	const struct boot_vars *vars, const Pxe__Profile *part, struct diag *ret_error)
{
	const struct template_values values = {&(struct trial){.vars = vars}, trial_value};

	for (size_t i = 0; i < part->n_templates; i++) {
		struct template_place place;
		char *text, reason[256];
		size_t bytes;
		const int err = template_render_for(boot_vars_use_of(vars, part->templates[i]),
			part->templates[i]->text, &values, &text, &bytes, &place, reason,
			sizeof reason);

		free(text);
		if (err == -EDOM) {
			boot_vars_explain_error(
				vars, part->templates[i], err, &place, reason, ret_error);
			return false;
		}
	}
	return true;
}

static bool check_variables(
	const struct boot_vars *vars, const Pxe__Profile *part, struct diag *ret_error)
{
	char name[128];

	for (size_t i = 0; i < part->n_accepts; i++) {
		const Pxe__Variable *rule = part->accepts[i];

		snprintf(name, sizeof name, "vars.%s", rule->name);
		const char *value = boot_vars_value(vars, name, NULL);

		if (value != NULL && accept_refuses(part, rule, value)) {
			accept_explain(rule, value, host_of(vars), ret_error);
			return false;
		}
	}
	return true;
}

static bool check_login(const struct boot_vars *vars, struct diag *ret_error)
{
	const struct template_values values = {&(struct trial){.vars = vars}, trial_value};
	struct diag diag;

	if (login_check(vars->choice->profile, &values, host_of(vars), &diag) != LOGIN_UNUSABLE)
		return true;
	return diag_fail(false, ret_error, DIAG_AS(&diag));
}

bool boot_accept_check_texts(const struct boot_vars *vars, struct diag *ret_error)
{
	return check_host_name(vars, vars->choice->profile, ret_error) &&
	       check_syntax(vars, vars->choice->profile, ret_error);
}

bool boot_accept_check(
	const struct boot_vars *vars, const Pxe__Template *only, struct diag *ret_error)
{
	const Pxe__Profile *profile = vars->choice->profile;
	Pxe__Template *template = (Pxe__Template *)(uintptr_t)only;
	Pxe__Profile one = PXE__PROFILE__INIT;
	const Pxe__Profile *part = only != NULL ? &one : profile;

	one.templates = &template;
	one.n_templates = 1;
	one.accepts = profile->accepts;
	one.n_accepts = profile->n_accepts;
	return check_variables(vars, part, ret_error) && check_host_name(vars, part, ret_error) &&
	       check_syntax(vars, part, ret_error) && check_login(vars, ret_error) &&
	       (only != NULL || boot_installed_check(vars, ret_error));
}
