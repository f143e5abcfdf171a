#include "ctl/image/profile/profile_agent.h"

#include "ctl/client/client.h"
#include "ctl/image/named/named.h"
#include "ctl/object/edit.h"
#include "ctl/object/image_ref.h"
#include "ctl/system/catalog.h"
#include "ctl/system/recipe_answers.h"
#include "ctl/system/recipe_profile.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/image.h"
#include "proto/rule/field/field.h"
#include "proto/rule/profile/agent.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/profile_job.h"
#include "proto/rule/variable/accept.h"
#include "proto/rule/variable/login.h"
#include "proto/rule/variable/private_key.h"
#include "proto/template/template_names.h"
#include "proto/wire/disk/disk_map.h"

#include <stdlib.h>
#include <string.h>

/* The members of AGENT_JOB that only one job has. */
static const char *const job_members[PROFILE_JOBS] = {
	[PROFILE_JOB_INSPECT] =
		" {{#vars.lldp_wait}}\"lldp_wait\": {{vars.lldp_wait|json}},{{/vars.lldp_wait}}\n"
		" \"once\": \"{{#once}}{{once}}{{/once}}\"",
	[PROFILE_JOB_WRITE_IMAGE] = AGENT_JOB_DISK
	"{{#planned_serial}} \"planned_serial\": {{planned_serial|json}},{{/planned_serial}}"
	" \"disk_image\": \"{{disk_image}}\", \"once\": \"{{once}}\"",
};

static const char meta_data[] = "instance-id: {{mac_dash}}-{{once}}\n"
				"local-hostname: {{hostname|json}}\n"
				"{{#vars.ssh_key}}\n"
				"public-keys: {{vars.ssh_key|list}}\n"
				"{{/vars.ssh_key}}\n"
				"{{#installed.network}}\n"
				"dsmode: local\n"
				"{{/installed.network}}\n";

/* With dsmode local, cloud-init runs this hook before the network starts. It does so in every boot. */
static const char vendor_data[] =
	"{{#installed.script}}\n"
	"#cloud-boothook\n"
	"#!/bin/sh\n"
	"marker=/var/lib/pxecluster/written-$INSTANCE_ID\n"
	"[ ! -e \"$marker\" ] || exit 0\n"
	"write_system_files() (\n"
	"{{installed.script}}"
	")\n"
	"write_system_files / && mkdir -p \"${marker%/*}\" && touch \"$marker\"\n"
	"{{/installed.script}}\n";

static bool has_file(const Pxe__ImageVersion *version, const char *path)
{
	return ARRAY_FIND_POINTER(version->files, version->n_files, path, path) != NULL;
}

/* NULL after printing the error. */
static const Pxe__ImageVersion *find_image(const struct ctl *ctl, const struct image_lists *lists,
	const char *name, const char *file, const char *mismatch, const char *remedy)
{
	const Pxe__ImageVersion *version = image_lists_version(lists, name);

	if (version != NULL && has_file(version, file))
		return version;
	ctl_fail_as(ctl, CTL_NOT_FOUND, CODE(image_missing__agent, remedy), "image %s %s", name,
		version == NULL ? "does not exist" : mismatch);
	return NULL;
}

static int use_images(struct ctl *ctl, Pxe__Profile *profile)
{
	struct image_lists lists;
	int result = image_lists_load(ctl, &lists);

	if (result != CTL_OK)
		return result;
	if (profile->image[0] == '\0')
		edit_set_text(&profile->image, PROFILE_AGENT_IMAGE);
	const Pxe__ImageVersion *agent = find_image(ctl, &lists, profile->image, "agent.img",
		"is not an agent image",
		strstr(profile->image, "arm64") != NULL ? "run pxectl image add-agent --arch arm64"
							: "run pxectl image add-agent");
	if (agent == NULL ||
		(profile->disk_image[0] != '\0' &&
			find_image(ctl, &lists, profile->disk_image, DISK_MAP_FILE,
				"is not a disk image",
				"push a disk image with pxectl image push NAME FILE --disk") ==
				NULL))
		return CTL_NOT_FOUND;
	edit_set_text(&profile->kernel, "vmlinuz");
	edit_clear_texts(&profile->initrd, &profile->n_initrd);
	edit_append_text(&profile->initrd, &profile->n_initrd, "agent.img", strlen("agent.img"));
	edit_set_text(&profile->shim, has_file(agent, "shimx64.efi")    ? "shimx64.efi"
				      : has_file(agent, "shimaa64.efi") ? "shimaa64.efi"
									: "");
	return CTL_OK;
}

static void add_template(Pxe__Profile *profile, const char *name, const char *text)
{
	if (recipe_profile_template(profile, name) != NULL)
		return;
	Pxe__Template *template = edit_new(&pxe__template__descriptor);
	edit_set_text(&template->name, name);
	edit_set_text(&template->text, text);
	edit_append_message(&profile->templates, &profile->n_templates, template);
}

/* With `renews`, the text also replaces its basic form, which an earlier release has generated. */
static void add_generated(Pxe__Profile *profile, const char *name, const char *text, bool renews)
{
	char *basic = recipe_basic_form(text);

	add_template(profile, name, text);
	for (size_t i = 0; renews && i < profile->n_templates; i++)
		if (strcmp(profile->templates[i]->text, basic) == 0)
			edit_set_text(&profile->templates[i]->text, text);
	free(basic);
}

static void add_job(Pxe__Profile *profile, bool renews)
{
	const struct profile_job *job = profile_job_of(profile);
	char *text = mem_printf("{\"" AGENT_JOB_KEY "\": \"%s\", \"mac\": \"{{mac}}\", "
				"\"nodes\": \"{{base_urls}}\",\n"
				" \"phone_home\": \"{{phone_home}}\",\n%s}\n",
		job->name, job_members[job->id]);

	add_generated(profile, AGENT_JOB, text, renews);
	free(text);
}

static void list_seed(Pxe__Profile *profile)
{
	static const char *const names[] = {AGENT_JOB, AGENT_CLOUD_FILES};

	edit_clear_texts(&profile->seed, &profile->n_seed);
	for (size_t i = 0; i < ARRAY_COUNT(names); i++)
		if (recipe_profile_template(profile, names[i]) != NULL)
			edit_append_text(
				&profile->seed, &profile->n_seed, names[i], strlen(names[i]));
}

/* Only the names of an image are known here, not its files. */
static int adapt_network_config(struct ctl *ctl, const char *file, Pxe__Profile *profile)
{
	const Pxe__ImageVersion *version = NULL;
	const int result = named_current_version(ctl, profile->disk_image, &version);
	const char *system =
		version != NULL && version->origin != NULL ? version->origin->name : NULL;
	struct catalog catalog;

	catalog_load_optional(ctl, &catalog);
	const bool keeps_name = catalog_has_early_dhcp(&catalog, system) ||
				catalog_has_early_dhcp(&catalog, file) ||
				catalog_has_early_dhcp(&catalog, profile->disk_image);

	catalog_fini(&catalog);
	for (size_t i = 0; keeps_name && i < profile->n_templates; i++)
		if (strcmp(profile->templates[i]->text, AGENT_NETWORK_CONFIG) == 0)
			edit_set_text(&profile->templates[i]->text, AGENT_NETWORK_CONFIG_UNNAMED);
	return result;
}

/* Stored templates are renewed only with the disk image, so that an unrelated change leaves them alone. */
static int add_disk_templates(struct ctl *ctl, const struct invocation *in, Pxe__Profile *profile)
{
	const bool names_image = command_text(in, "disk-image") != NULL;
	const bool had_meta_data = recipe_profile_template(profile, "meta-data") != NULL;
	const bool had_config = recipe_profile_template(profile, "network-config") != NULL;
	const bool renews = names_image || !had_meta_data;

	/* The rules belong to the generated meta-data, which passes the host name and the keys to cloud-init. */
	if (!had_meta_data) {
		recipe_rules_add(profile, HOST_NAME_RULE, HOST_NAME_DNS);
		recipe_rules_add(profile, LOGIN_RULE, LOGIN_RULE_TEXT);
	}
	add_job(profile, renews);
	add_template(profile, AGENT_ONCE, "{{#once}}{{once}}{{/once}}");
	add_generated(profile, "meta-data", meta_data, renews);
	if (renews)
		add_template(profile, "vendor-data", vendor_data);
	add_template(profile, "user-data", AGENT_EMPTY_USER_DATA);
	add_template(profile, "network-config", AGENT_NETWORK_CONFIG);
	if (names_image && command_text(in, "erases") == NULL)
		profile->erases = ERASES(YES);
	if (had_config && !names_image)
		return CTL_OK;
	return adapt_network_config(ctl, command_text(in, PROFILE_AGENT_DISK_FILE), profile);
}

int profile_agent_edit(struct ctl *ctl, const struct invocation *in, Pxe__Profile *profile)
{
	bool writes_disk = profile->disk_image[0] != '\0';

	if (!writes_disk && recipe_profile_template(profile, AGENT_ONCE) != NULL &&
		command_text(in, "disk-image") != NULL)
		return ctl_fail(ctl, CTL_USAGE,
			"this profile needs a disk image: name one, or remove the profile");
	if (!writes_disk && profile->ends != PXE__ENDS__ENDS_INVENTORY)
		return CTL_OK;
	if (writes_disk && profile->ends == PXE__ENDS__ENDS_INVENTORY)
		return ctl_fail(
			ctl, CTL_USAGE, "an inspection writes no disk image: add another profile");
	const char *refusal = writes_disk ? private_key_refuse_object(&profile->base) : NULL;
	if (refusal != NULL)
		return ctl_fail(ctl, CTL_USAGE, "%s", refusal);
	if (writes_disk) {
		profile->ends = PXE__ENDS__ENDS_REPORT;
		int result = add_disk_templates(ctl, in, profile);

		if (result != CTL_OK)
			return result;
	} else {
		add_job(profile, false);
	}
	list_seed(profile);
	return profile->kernel[0] == '\0' || command_text(in, "image") != NULL ||
			       command_text(in, "disk-image") != NULL
		       ? use_images(ctl, profile)
		       : CTL_OK;
}
