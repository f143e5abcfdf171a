/* Answer files that early releases have generated. An upgrade does not change stored profiles, and these
 * files choose the disks to erase without asking. */
#include "ctl/doctor/doctor.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/system.h"

#include <string.h>

/* The faulty lines themselves, so that an edited copy is found as long as it has them. */
static const struct {
	const char *lines, *fault;
} old_answers[] = {
	{"ignoredisk --only-use={{vars.disk}}\n{{/vars.disk}}\nzerombr\nclearpart --all",
		"erases every disk unless the variable disk is set"},
	{"disk=$(list-devices disk | head -n 1); debconf-set partman-auto/disk",
		"erases the first disk that it finds unless the variable disk is set"},
	{"root-password-crypted password {{#vars.root_password_hash}}{{vars.root_password_hash}}"
	 "{{/vars.root_password_hash}}{{^vars.root_password_hash}}!{{/",
		"stops to ask for the root password unless root_password_hash is set"},
	{"      name: direct\n{{#vars.disk}}\n      match: {path: {{vars.disk}} }\n",
		"erases the largest disk unless the variable disk is set"},
	{"if [ -n \"$pxe_disk\" ]; then\n\t\tcase $pxe_disk in /*)",
		"may choose a SAN volume, and may let the installer erase RAID and LVM members on other disks"},
	{"if defined usb if not defined disk exit /b",
		"may erase a SAN volume unless the variable disk is set"},
};

bool doctor_answers(
	struct doctor *doctor, const Pxe__Profile *profile, const Pxe__Template *template)
{
	char faults[300];
	struct strbuf list = strbuf_over(faults, sizeof faults);

	for (size_t i = 0; i < ARRAY_COUNT(old_answers); i++)
		if (strstr(template->text, old_answers[i].lines) != NULL)
			strbuf_item(&list, ", and ", "%s", old_answers[i].fault);
	if (faults[0] == '\0')
		return false;
	finding_add(&doctor->list, FINDING_WARN, "profiles", CODE(answers_outdated),
		"%s of profile %s comes from an earlier pxectl: it %s. Replace the profile%s; its "
		"variables are kept, edits to its scripts and arguments are not. An answer file that "
		"you wrote or edited is kept too; to correct it, add --answers FILE: pxectl profile "
		"add-os %s --replace",
		template->name, profile->name, faults,
		profile->owner[0] != '\0' ? " and then update its site file" : "", profile->name);
	return true;
}
