#include "node/boot/boot_accept.h"

#include "proto/rule/accept.h"

#include <stdio.h>

bool boot_accept_check(const struct boot_vars *vars, const Pxe__Template *only, char *ret_error,
	size_t error_bytes)
{
	const Pxe__Profile *profile = vars->choice->profile;
	const Pxe__Host *host = vars->choice->host;
	Pxe__Template *template = (Pxe__Template *)(uintptr_t)only;
	Pxe__Profile part = PXE__PROFILE__INIT;
	char name[128];

	part.templates = &template;
	part.n_templates = 1;
	for (size_t i = 0; i < profile->n_accepts; i++) {
		const Pxe__Variable *rule = profile->accepts[i];

		snprintf(name, sizeof name, "vars.%s", rule->name);
		const char *value = boot_vars_value(vars, name, NULL);

		if (value != NULL && accept_refuses(only != NULL ? &part : profile, rule, value)) {
			accept_explain(
				rule, host != NULL ? host->name : "HOST", ret_error, error_bytes);
			return false;
		}
	}
	return true;
}
