#include "node/boot/check/boot_check.h"

#include "node/boot/check/boot_preview.h"
#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/hash_table.h"
#include "proto/diag/codes/review.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/state/census.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK_ANY_ARCH (-1)

static const char user_host[] = "host ", user_once[] = "the next boot of host ";

/* A profile that something names. The strings belong to the model. */
struct use {
	const char *profile;
	const char *user_kind,
		*user_name; /* the first object that names it; no name: a host or a boot */
	int32_t arch;       /* or CHECK_ANY_ARCH */
};

struct check {
	const struct model *model;
	struct boot_source source;
	struct use *use; /* each pair of profile and architecture once */
	size_t use_count;
	struct hash_table known; /* 1 + the index of each in `use`, by profile name */
	struct boot_report *report;
	/* The use of each fault whose user has not been named yet; NULL: it has. */
	const struct use *unnamed[BOOT_CHECK_FAULTS_MAX];
};

/* ---- profiles in use */

static void use_add(struct check *check, struct use use)
{
	uint32_t hash = hash_string(use.profile);
	uintptr_t number;
	size_t cursor = 0;

	if (use.profile[0] == '\0')
		return;
	while ((number = (uintptr_t)hash_table_next(&check->known, hash, &cursor)) != 0)
		if (check->use[number - 1].arch == use.arch &&
			strcmp(check->use[number - 1].profile, use.profile) == 0)
			return;
	ARRAY_PUSH(check->use, check->use_count, use);
	hash_table_put(&check->known, hash, (void *)(uintptr_t)check->use_count);
}

static void use_level(struct check *check, const char *kind, const char *name, const char *profile,
	Pxe__ArchProfile *const *by_arch, size_t count)
{
	use_add(check, (struct use){profile, kind, name, CHECK_ANY_ARCH});
	for (size_t i = 0; i < count; i++) {
		use_add(check, (struct use){by_arch[i]->profile, kind, name,
				       dhcp4_arch_parse(by_arch[i]->arch)});
	}
}

static int compare_uses(const void *a, const void *b)
{
	const struct use *one = a, *other = b;
	int order = strcmp(one->profile, other->profile);

	return order != 0 ? order : one->arch - other->arch;
}

/* Those of hosts or one-time boots, in an order that is the same on every node. */
static void use_tally(struct check *check, const char *kind, const struct tally *tally)
{
	const struct tally_entry *entry;
	struct use *uses = NULL;
	size_t count = 0, cursor = 0;

	while ((entry = tally_next(tally, &cursor)) != NULL) {
		const size_t bytes = strlen(entry->key);

		ARRAY_PUSH(uses, count,
			(struct use){entry->key, kind, NULL,
				bytes < entry->key_bytes ? dhcp4_arch_parse(entry->key + bytes + 1)
							 : CHECK_ANY_ARCH});
	}
	ARRAY_SORT(uses, count, compare_uses);
	for (size_t i = 0; i < count; i++)
		use_add(check, uses[i]);
	free(uses);
}

static void use_all(struct check *check)
{
	const Pxe__Settings *settings = model_settings(check->model);
	const Pxe__Subnet *subnet;
	const Pxe__Group *group;

	if (settings != NULL) {
		use_level(check, "the cluster", "", settings->profile, settings->profiles,
			settings->n_profiles);
		use_level(check, "the built-in menu", "", settings->menu_default, NULL, 0);
	}
	for (size_t i = 0; (subnet = model_at(check->model, RECORD_SUBNET, i)) != NULL; i++)
		use_level(check, "subnet ", subnet->name, subnet->profile, subnet->profiles,
			subnet->n_profiles);
	for (size_t i = 0; (group = model_at(check->model, RECORD_GROUP, i)) != NULL; i++)
		if (!group->ignore)
			use_level(check, "group ", group->name, group->profile, group->profiles,
				group->n_profiles);
	use_tally(check, user_host, &model_census(check->model)->host_boots);
	use_tally(check, user_once, &model_census(check->model)->open_profiles);
	/* The list grows during this loop, so menus inside menus are followed too. */
	for (size_t i = 0; i < check->use_count; i++) {
		const Pxe__Profile *profile = model_profile(check->model, check->use[i].profile);
		size_t count =
			profile != NULL && profile->menu != NULL ? profile->menu->n_items : 0;

		if (count > 1 && !boot_profile_has_menu(profile))
			count = 1; /* the menu is not shown; its first item boots */
		for (size_t item = 0; item < count; item++) {
			use_add(check,
				(struct use){profile->menu->items[item]->profile,
					"the menu of profile ", profile->name, check->use[i].arch});
		}
	}
}

/* ---- the report */

static void report_add(struct check *check, const struct use *use, const struct diag *cause)
{
	struct boot_report *report = check->report;
	struct boot_fault *fault;

	for (size_t i = 0; i < report->fault_count; i++)
		if (strcmp(report->fault[i].cause.text, cause->text) == 0)
			return;
	if (report->fault_count == BOOT_CHECK_FAULTS_MAX) {
		report->has_more = true;
		return;
	}
	check->unnamed[report->fault_count] = use->user_name == NULL ? use : NULL;
	fault = &report->fault[report->fault_count++];
	snprintf(fault->profile, sizeof fault->profile, "%s", use->profile);
	snprintf(fault->user, sizeof fault->user, "%s%s", use->user_kind,
		use->user_name != NULL ? use->user_name : "");
	fault->cause = *cause;
}

static bool lacks_name(const struct check *check, const char *kind)
{
	for (size_t i = 0; i < BOOT_CHECK_FAULTS_MAX; i++)
		if (check->unnamed[i] != NULL && check->unnamed[i]->user_kind == kind)
			return true;
	return false;
}

/* `arch` is NULL if the user names the profile for all architectures. */
static void name_user(struct check *check, const char *kind, const char *name, const char *profile,
	const char *arch)
{
	for (size_t i = 0; i < check->report->fault_count; i++) {
		const struct use *use = check->unnamed[i];
		struct boot_fault *fault = &check->report->fault[i];

		if (use == NULL || use->user_kind != kind || strcmp(use->profile, profile) != 0 ||
			use->arch != (arch != NULL ? dhcp4_arch_parse(arch) : CHECK_ANY_ARCH))
			continue;
		snprintf(fault->user, sizeof fault->user, "%s%s", kind, name);
		check->unnamed[i] = NULL;
	}
}

static bool name_host(void *check, const void *object)
{
	const Pxe__Host *host = object;

	if (host->ignore)
		return true;
	name_user(check, user_host, host->name, host->profile, NULL);
	for (size_t i = 0; i < host->n_profiles; i++)
		name_user(check, user_host, host->name, host->profiles[i]->profile,
			host->profiles[i]->arch);
	return lacks_name(check, user_host);
}

/* For a machine that has no settings of its own. */
static struct boot_preview *preview_use(
	struct check *check, const struct use *use, struct boot_client *ret_client)
{
	static const struct model_levels no_levels;

	*ret_client = (struct boot_client){.levels = &no_levels,
		.arch = use->arch != CHECK_ANY_ARCH ? (uint16_t)use->arch : UINT16_MAX};
	snprintf(ret_client->profile, sizeof ret_client->profile, "%s", use->profile);
	return boot_preview_new(&check->source, ret_client, NULL);
}

static void report_use(struct check *check, const struct use *use)
{
	struct boot_client client;
	const Pxe__Profile *profile = model_profile(check->model, use->profile);
	struct diag cause;

	/* Of a menu that is not shown, only the first item boots, which is a use of its own. */
	if (profile == NULL ? strcmp(use->profile, "none") == 0
			    : profile->menu != NULL && profile->menu->n_items > 0 &&
				      !boot_profile_has_menu(profile))
		return;
	struct boot_preview *preview = preview_use(check, use, &client);
	const struct boot_choice *choice = &preview->work->choice;

	if (choice->problem.text[0] != '\0') {
		report_add(check, use, &choice->problem);
	} else {
		if (!boot_preview_check(preview, BOOT_PART_LOADER, &cause))
			report_add(check, use, &cause);
		if (!boot_preview_check(preview, BOOT_PART_COPIES | BOOT_PART_FILES, &cause) ||
			!boot_preview_check(preview, BOOT_PART_NFS, &cause))
			report_add(check, use, &cause);
	}
	boot_preview_free(preview);
}

void boot_check(const struct model *model, struct boot_lists lists, struct boot_report *report)
{
	struct check check = {.model = model, .report = report};
	const size_t end = report->next_use + BOOT_CHECK_PIECE_USES;
	const Pxe__Once *once;

	boot_source_of_model(model, &check.source);
	check.source.lists = lists;
	use_all(&check);
	for (size_t i = report->next_use; i < end && i < check.use_count && !report->has_more; i++)
		report_use(&check, &check.use[i]);
	report->next_use = end < check.use_count && !report->has_more ? end : 0;
	if (lacks_name(&check, user_host))
		model_each(model, PXE__OBJECT_KIND__OBJECT_HOST, name_host, &check);
	for (size_t i = 0;
		lacks_name(&check, user_once) && (once = model_at(model, RECORD_ONCE, i)) != NULL;
		i++)
		if (once_is_open(once))
			name_user(&check, user_once, once->host, once->profile, NULL);
	hash_table_fini(&check.known);
	free(check.use);
}

/* ---- files that a change takes away */

/* Returns those of the parts that the profile has whole. *ret_cause says what another one lacks. */
static unsigned whole_parts(const struct model *model, struct boot_lists lists, const char *profile,
	unsigned parts, struct diag *ret_cause)
{
	static const unsigned checked[] = {BOOT_PART_FILES, BOOT_PART_LOADER};
	struct check check = {.model = model};
	struct boot_client client;

	boot_source_of_model(model, &check.source);
	check.source.lists = lists;
	struct boot_preview *preview = preview_use(
		&check, &(struct use){.profile = profile, .arch = CHECK_ANY_ARCH}, &client);

	for (size_t i = 0;
		i < ARRAY_COUNT(checked) && preview->work->choice.problem.text[0] == '\0'; i++) {
		struct diag cause;

		if ((parts & checked[i]) != 0 && !boot_preview_check(preview, checked[i], &cause)) {
			parts &= ~checked[i];
			*ret_cause = cause;
		}
	}
	boot_preview_free(preview);
	return parts;
}

unsigned boot_check_files(const struct model *model, struct boot_lists lists, const char *profile)
{
	struct diag cause;

	return whole_parts(model, lists, profile, BOOT_PART_LOADER | BOOT_PART_FILES, &cause);
}

void boot_check_lost_file(const struct model *model, struct boot_lists lists, const char *profile,
	unsigned whole, const struct warning_check *warnings)
{
	struct check check = {.model = model};
	bool is_used = false;
	struct diag cause;

	if (whole_parts(model, lists, profile, whole, &cause) == whole)
		return;
	use_all(&check);
	for (size_t i = 0; i < check.use_count; i++)
		is_used |= strcmp(check.use[i].profile, profile) == 0;
	if (is_used)
		warning_add(warnings, WARNING_FILE_MISSING, "image", 0, CODE(boot_file_lost),
			"the machines of profile %s will no longer boot: %.*s", profile,
			DIAG_FACT(&cause));
	hash_table_fini(&check.known);
	free(check.use);
}
