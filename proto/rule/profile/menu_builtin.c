#include "proto/rule/profile/menu_builtin.h"

#include "proto/rule/profile/erases.h"

#include <stdio.h>

char *menu_builtin_label(const Pxe__Profile *profile, char ret_label[MENU_BUILTIN_LABEL_BYTES])
{
	const Pxe__Erases erases = erases_of(profile, NULL).erases;
	const bool installs = erases == ERASES(YES);
	const bool has_answers = erases == ERASES(UNKNOWN) && profile->n_templates > 0;

	/* Boot loaders cut long lines off, so the warning precedes a title. */
	if (profile->title[0] != '\0')
		snprintf(ret_label, MENU_BUILTIN_LABEL_BYTES, "%s%s",
			installs      ? "ERASES A DISK: "
			: has_answers ? "May erase a disk: "
				      : "",
			profile->title);
	else
		snprintf(ret_label, MENU_BUILTIN_LABEL_BYTES, "%s%s", profile->name,
			installs      ? " (unattended installation: ERASES A DISK)"
			: has_answers ? " (has answer files: may erase a disk)"
				      : "");
	return ret_label;
}

bool menu_builtin_may_preselect(const Pxe__Profile *profile)
{
	return !erases_for_certain(profile) && profile->menu == NULL;
}
