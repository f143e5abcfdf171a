/* Profiles whose files are missing from their image, or whose answer files have a fault. */
#include "ctl/cli/show.h"
#include "ctl/doctor/doctor.h"
#include "ctl/image/profile/profile_root.h"
#include "ctl/image/root/root_facts.h"
#include "ctl/image/transfer/image_needs.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/network.h"
#include "proto/diag/codes/review.h"
#include "proto/diag/codes/system.h"
#include "proto/diag/codes/variable.h"
#include "proto/rule/profile/answer_report.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/root_args.h"

#include <stdlib.h>
#include <string.h>

/* ---- answer files that early releases have generated. An upgrade does not change stored profiles, and these
 * files choose the disks to erase without asking. */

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

/* Returns true if it has reported the template. */
static bool doctor_answers(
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

/* ---- erasing profiles whose installer asks for no permit, so that a cancel or a lock cannot stop it once
 * it has started [P10]. */

static void doctor_permits(struct doctor *doctor, const Pxe__Profile *profile)
{
	if (erases_of(profile, NULL).erases != ERASES(YES) || erasing_asks_permit(profile))
		return;
	if (strstr(profile->args, "proxmox-start-auto-installer") != NULL) {
		finding_add(&doctor->list, FINDING_NOTE, "permits",
			ABOUT("profile", profile->name, CODE(permit_missing)),
			"profile %s cannot ask for a permit, because Proxmox's installer runs no "
			"script before it erases. To stop an installer that has started, switch the "
			"machine off",
			profile->name);
		return;
	}
	finding_add(&doctor->list, FINDING_WARN, "permits",
		ABOUT("profile", profile->name, CODE(permit_missing)),
		"profile %s asks for no permit before it erases a disk, so a cancel or a lock does "
		"not stop an installer that has started. In your own answer file, call one_disk of "
		"install.sh, or request {{permit_url}} and stop if that fails. If add-os made the "
		"profile, renew its scripts%s: pxectl profile add-os %s --replace",
		profile->name, profile->owner[0] != '\0' ? " and then update its site file" : "",
		profile->name);
}

/* ---- all profiles */

/* An outdated profile asks for no permit either, and the remedy is the same. */
static void check_templates(struct doctor *doctor, const Pxe__Profile *profile)
{
	bool is_outdated = false;

	for (size_t i = 0; i < profile->n_templates; i++)
		is_outdated |= doctor_answers(doctor, profile, profile->templates[i]);
	if (!is_outdated)
		doctor_permits(doctor, profile);
}

static void check_report(struct doctor *doctor, const Pxe__Profile *profile)
{
	const Pxe__Template *bare = answer_report_find_bare(profile);

	if (bare != NULL)
		finding_add(&doctor->list, FINDING_WARN, "profiles",
			ABOUT("profile", profile->name, CODE(report_missing, profile->name)),
			"%s of profile %s reports without status=ok", bare->name, profile->name);
}

/* A profile that is in use and cannot boot is one of the node's problems, which are printed already. */
static void on_missing_file(void *ctx, const char *user, const char *profile, const char *text)
{
	struct doctor *doctor = ctx;

	for (size_t i = 0; profile != NULL && i < doctor->status->n_problems; i++)
		if (strcmp(doctor->status->problems[i]->profile, profile) == 0)
			return;
	finding_add(&doctor->list, FINDING_WARN, "images", CODE_ONLY(file_missing), "%s: %s", user,
		text);
}

static bool uses_proxy_mode(const struct doctor *doctor)
{
	bool uses = strcmp(doctor->status->dhcp, "proxy") == 0;
	const Pxe__ObjectList *list = doctor->subnets;

	for (size_t i = 0; list != NULL && i < list->n_subnets; i++)
		uses = uses || list->subnets[i]->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY;
	return uses;
}

static bool starts_grub(const Pxe__Profile *profile)
{
	bool starts = profile->chain != PXE__CHAIN__CHAIN_DEFAULT &&
		      profile->chain != PXE__CHAIN__CHAIN_IPXE &&
		      profile->chain != PXE__CHAIN__CHAIN_WIMBOOT;

	for (size_t i = 0; i < profile->n_loaders; i++)
		starts = starts || strcasestr(profile->loaders[i]->path, "grub") != NULL ||
			 strcasestr(profile->loaders[i]->path, "shim") != NULL;
	return starts;
}

/* FIELD 46. The other server's configuration cannot be checked from here. */
static void check_grub(struct doctor *doctor, const Pxe__ObjectList *list)
{
	char names[200], server[SHOW_BYTES];
	struct strbuf text = strbuf_over(names, sizeof names);

	for (size_t i = 0; i < list->n_profiles; i++)
		if (starts_grub(list->profiles[i]))
			strbuf_item(&text, ", ", "%s", list->profiles[i]->name);
	if (names[0] != '\0' && uses_proxy_mode(doctor)) {
		finding_add(&doctor->list, FINDING_NOTE, "proxy mode", CODE(proxy_grub),
			"GRUB (profile %s) ignores proxy offers and stops at its prompt, unless the other DHCP server has %s as its next-server",
			names, show_ip(&doctor->status->server_ip, server));
	}
}

static void check_usual_profiles(struct doctor *doctor)
{
	for (size_t i = 0; i < doctor->status->n_diagnostics; i++) {
		const struct diag warning = diagnostic_of(doctor->status->diagnostics[i]);

		if (strcmp(warning.code, CODE_NAME(installers_held)) == 0 ||
			strcmp(warning.code, CODE_NAME(installer_needs_arming)) == 0 ||
			strcmp(warning.code, CODE_NAME(erasing_profile)) == 0)
			finding_add(&doctor->list, FINDING_WARN, "erasure", DIAG_AS(&warning));
		else if (strcmp(warning.code, CODE_NAME(group_tie)) == 0)
			finding_add(&doctor->list, FINDING_WARN, "groups", DIAG_AS(&warning));
	}
}

void doctor_profiles(struct doctor *doctor)
{
	const Pxe__ObjectList *list = doctor->profiles;

	if (list == NULL)
		return;
	for (size_t i = 0; i < list->n_profiles; i++)
		check_templates(doctor, list->profiles[i]);
	for (size_t i = 0; i < list->n_profiles; i++)
		check_report(doctor, list->profiles[i]);
	check_usual_profiles(doctor);
	check_grub(doctor, list);
	image_needs_check(doctor->ctl, on_missing_file, doctor);
}

/* ---- root images that must be pushed again */

static void check_root(struct doctor *doctor, const Pxe__Profile *profile)
{
	const struct image_lists *lists = &doctor->lists;
	const Pxe__ImageVersion *version = image_lists_version(lists, profile->image);
	struct root_facts facts;
	char what[48];

	if (version == NULL || root_facts_file(version) == NULL ||
		root_facts_fetch(doctor->ctl, lists, version, &facts) != CTL_OK)
		return;
	snprintf(what, sizeof what, "profile %.39s", profile->name);
	if (facts.is_outdated && profile_root_needs_nfs(profile))
		finding_add(&doctor->list, FINDING_WARN, what,
			ABOUT("image", profile->image, CODE(root_outdated)),
			"image %s: " ROOT_FACTS_OUTDATED, profile->image);
	else if (facts.breaks_ssh_socket)
		finding_add(&doctor->list, FINDING_NOTE, what,
			ABOUT("image", profile->image, CODE(root_outdated)),
			"image %s: " ROOT_FACTS_SSH_SOCKET, profile->image);
}

void doctor_root(struct doctor *doctor)
{
	const Pxe__ObjectList *list = doctor->profiles;

	if (list == NULL || doctor->lists.members == NULL)
		return;
	for (size_t i = 0; i < list->n_profiles; i++)
		if (root_args_read(list->profiles[i]->args).system != ROOT_SYSTEM_NONE)
			check_root(doctor, list->profiles[i]);
}
