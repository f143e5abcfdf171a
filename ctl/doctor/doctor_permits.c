/* Erasing profiles whose installer asks for no permit, so that a cancel or a lock cannot stop it once
 * it has started [P10]. The templates are searched, not executed. */
#include "ctl/doctor/doctor.h"
#include "proto/base/array.h"
#include "proto/rule/erasing.h"

#include <string.h>

/* The recipes' scripts that do nothing unless the answer file uses them. */
static const char *const libraries[] = {"install.sh", "debian.sh", "agama-disk.sh"};

/* Comment lines do not count. */
static bool has_command(const char *text, const char *command)
{
	for (const char *line = text; *line != '\0'; line += strcspn(line, "\n")) {
		line += strspn(line, " \t\r\n");
		if (*line != '#' &&
			memmem(line, strcspn(line, "\n"), command, strlen(command)) != NULL)
			return true;
	}
	return false;
}

static bool is_library(const Pxe__Template *template)
{
	for (size_t i = 0; i < ARRAY_COUNT(libraries); i++)
		if (strcmp(template->name, libraries[i]) == 0)
			return true;
	return false;
}

static bool is_in(const Pxe__Profile *profile, bool in_libraries, const char *command)
{
	for (size_t i = 0; i < profile->n_templates; i++)
		if (is_library(profile->templates[i]) == in_libraries &&
			has_command(profile->templates[i]->text, command))
			return true;
	return !in_libraries &&
	       (has_command(profile->args, command) || has_command(profile->script, command));
}

static bool calls_one_disk(const Pxe__Profile *profile)
{
	static const char *const calls[] = {
		"one_disk", "debian.sh disk", "/tmp/pxe-one-disk", "/tmp/pxe-wiped-disk"};

	for (size_t i = 0; i < ARRAY_COUNT(calls); i++)
		if (is_in(profile, false, calls[i]))
			return true;
	return false;
}

static bool asks(const Pxe__Profile *profile)
{
	return profile->disk_image[0] != '\0' || is_in(profile, false, "permit_url") ||
	       is_in(profile, false, "status=permit") ||
	       (calls_one_disk(profile) && is_in(profile, true, "status=permit"));
}

void doctor_permits(struct doctor *doctor, const Pxe__Profile *profile)
{
	if (!erasing_profile(profile) || asks(profile))
		return;
	if (strstr(profile->args, "proxmox-start-auto-installer") != NULL) {
		finding_add(&doctor->list, FINDING_NOTE, "permits",
			"profile %s cannot ask for a permit, because Proxmox's installer runs no "
			"script before it erases. To stop an installer that has started, switch the "
			"machine off",
			profile->name);
		return;
	}
	finding_add(&doctor->list, FINDING_WARN, "permits",
		"profile %s asks for no permit before it erases a disk, so a cancel or a lock does "
		"not stop an installer that has started. In your own answer file, call one_disk of "
		"install.sh, or request {{permit_url}} and stop if that fails. If add-os made the "
		"profile, renew its scripts%s: pxectl profile add-os %s --replace",
		profile->name, profile->owner[0] != '\0' ? " and then update its site file" : "",
		profile->name);
}
