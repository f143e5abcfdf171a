/* Profiles whose files are missing from their image, or whose answer files have a fault. */
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/doctor/doctor.h"
#include "ctl/image/transfer/image_needs.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/network.h"
#include "proto/diag/codes/review.h"
#include "proto/diag/codes/variable.h"
#include "proto/rule/profile/answer_report.h"

#include <stdlib.h>
#include <string.h>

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

static bool uses_proxy_mode(struct doctor *doctor)
{
	bool uses = strcmp(doctor->status->dhcp, "proxy") == 0;
	const Pxe__ObjectList *list;

	if (uses ||
		client_objects(doctor->ctl, PXE__OBJECT_KIND__OBJECT_SUBNET, "", &list) != CTL_OK)
		return uses;
	for (size_t i = 0; i < list->n_subnets; i++)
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
	const Pxe__ObjectList *list;

	if (client_objects(doctor->ctl, PXE__OBJECT_KIND__OBJECT_PROFILE, "", &list) != CTL_OK)
		return;
	for (size_t i = 0; i < list->n_profiles; i++)
		check_templates(doctor, list->profiles[i]);
	for (size_t i = 0; i < list->n_profiles; i++)
		check_report(doctor, list->profiles[i]);
	check_usual_profiles(doctor);
	check_grub(doctor, list);
	image_needs_check(doctor->ctl, on_missing_file, doctor);
}
