#include "proto/rule/profile/installer.h"

#include "proto/rule/profile/nbp.h"
#include "proto/rule/profile/profile_job.h"

#include <string.h>

static bool has_twice(const char *text, const char *word)
{
	const char *first = strcasestr(text, word);

	return first != NULL && strcasestr(first + 1, word) != NULL;
}

static bool has_scripted_menu(const Pxe__Profile *profile)
{
	return erasing_has_command(profile->script, "choose ") ||
	       has_twice(profile->grub_script, "menuentry ") ||
	       has_twice(profile->pxelinux_script, "label ");
}

static bool has_only_loaders(const Pxe__Profile *profile)
{
	return profile->n_loaders > 0 && profile->kernel[0] == '\0' && profile->iso[0] == '\0' &&
	       profile->script[0] == '\0' && profile->grub_script[0] == '\0' &&
	       profile->pxelinux_script[0] == '\0';
}

bool installer_may_need_arming(const Pxe__Profile *profile)
{
	if (profile->every_boot || profile->local || profile->menu != NULL ||
		profile->erases == ERASES(NO))
		return false;
	if (profile_job_of(profile)->installs)
		return true;
	if (has_only_loaders(profile))
		return profile->erases == ERASES(YES) && !nbp_has_local(profile);
	return !has_scripted_menu(profile);
}

bool installer_needs_arming(const Pxe__Profile *profile, const struct erases_context *context)
{
	struct erases_context own = context != NULL ? *context : (struct erases_context){0};

	own.files.sign_in_tree = NULL;
	return installer_may_need_arming(profile) && erases_of(profile, &own).erases == ERASES(YES);
}

bool installer_is_chained_by(const Pxe__Profile *profile)
{
	return has_only_loaders(profile) || strstr(profile->script, "profile=") != NULL ||
	       strstr(profile->grub_script, "profile=") != NULL ||
	       strstr(profile->pxelinux_script, "profile=") != NULL;
}
