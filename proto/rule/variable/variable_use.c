#include "proto/rule/variable/variable_use.h"

#include "proto/base/suggest.h"
#include "proto/rule/profile/profile_job.h"
#include "proto/rule/variable/accept.h"
#include "proto/rule/variable/first_boot.h"
#include "proto/rule/variable/login.h"
#include "proto/rule/variable/own_network.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

static bool add_name(void *names, const char *name, struct template_place place, bool section)
{
	const char *variable = template_name_variable(name);

	(void)place;
	(void)section;
	if (variable != NULL) {
		text_set_add(names, variable);
	} else if (strcmp(name, "installed.script") == 0 ||
		   strcmp(name, "installed.ignition") == 0) {
		text_set_add(names, FIRST_BOOT_SCRIPT);
		text_set_add(names, FIRST_BOOT_REPORT);
	}
	return true;
}

void variable_use_add_text(struct text_set *names, const char *text)
{
	struct template_place place;
	char error[256];

	if (text != NULL && template_check(text, &place, error, sizeof error) == 0)
		template_each_name(text, add_name, names);
}

void variable_use_add_profile(struct text_set *names, const Pxe__Profile *profile)
{
	variable_use_add_text(names, profile->args);
	variable_use_add_text(names, profile->script);
	variable_use_add_text(names, profile->grub_script);
	variable_use_add_text(names, profile->pxelinux_script);
	for (size_t i = 0; i < profile->n_templates; i++)
		variable_use_add_text(names, profile->templates[i]->text);
	for (size_t i = 0; i < profile->n_accepts; i++) {
		const char *name = profile->accepts[i]->name;

		if (strcmp(name, HOST_NAME_RULE) != 0 && strcmp(name, LOGIN_RULE) != 0)
			text_set_add(names, name);
	}
	if (profile_job_of(profile)->installs)
		text_set_add(names, BOOT_NETWORK_OWN);
}

const char *variable_use_near_miss(const struct text_set *names, const char *unused)
{
	const size_t bytes = strlen(unused);

	/* A short name is near to many others, and a numbered one such as disk2 is meant. */
	if (bytes < 3 || isdigit((unsigned char)unused[bytes - 1]))
		return NULL;
	for (size_t i = 0; i < names->count; i++)
		if (strcasecmp(unused, names->texts[i]) == 0 ||
			suggest_distance(unused, names->texts[i]) == 1)
			return names->texts[i];
	return NULL;
}

const char *variable_use_hint(
	const struct text_set *names, const char *unused, char buffer[VARIABLE_USE_HINT_BYTES])
{
	const char *nearest =
		suggest_nearest(unused, (const char *const *)names->texts, names->count);

	if (nearest == NULL)
		return "";
	snprintf(buffer, VARIABLE_USE_HINT_BYTES, " (did you mean %.63s?)", nearest);
	return buffer;
}
