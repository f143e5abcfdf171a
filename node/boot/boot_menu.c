#include "node/boot/boot_menu.h"

#include "node/boot/boot_choice.h"
#include "proto/rule/erasing.h"

#include <stdio.h>

struct boot_menu boot_menu_of(const struct boot_source *source, const Pxe__Settings *settings)
{
	struct boot_menu menu = {.preselected = "local"};
	const Pxe__Profile *profile = NULL;

	if (settings == NULL)
		return menu;
	menu.timeout_s = settings->menu_timeout_s;
	if (boot_is_set(settings->menu_default))
		profile = source->profile(source->ctx, settings->menu_default);
	/* A profile's own menu may start an installation in turn. */
	if (profile != NULL && !erasing_profile(profile) && profile->menu == NULL)
		menu.preselected = profile->name;
	return menu;
}

char *boot_menu_label(const Pxe__Profile *profile, char ret_label[BOOT_MENU_LABEL_BYTES])
{
	const bool installs = profile->ends == PXE__ENDS__ENDS_REPORT;
	const bool has_answers = profile->n_templates > 0;

	/* Boot loaders cut long lines off, so the warning precedes a title. */
	if (boot_is_set(profile->title))
		snprintf(ret_label, BOOT_MENU_LABEL_BYTES, "%s%s",
			installs      ? "ERASES A DISK: "
			: has_answers ? "May erase a disk: "
				      : "",
			profile->title);
	else
		snprintf(ret_label, BOOT_MENU_LABEL_BYTES, "%s%s", profile->name,
			installs      ? " (unattended installation: ERASES A DISK)"
			: has_answers ? " (has answer files: may erase a disk)"
				      : "");
	return ret_label;
}
