/* Warnings about what a profile boots, and about its answer files. */
#include "proto/rule/warning/warning_impl.h"

#include "proto/base/array.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/secure_boot.h"
#include "proto/diag/codes/variable.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/agent.h"
#include "proto/rule/profile/answer_report.h"
#include "proto/rule/profile/user_data.h"

#include <string.h>

void warning_check_kernel(const struct warning_check *check, const Pxe__Profile *profile)
{
	if (warning_is_iso(profile->kernel))
		warning_add(check, WARNING_KERNEL_IS_ISO, "kernel", 0,
			CODE(kernel_is_iso, profile->image[0] != '\0' ? profile->image : "IMAGE",
				profile->kernel),
			"%.80s is an ISO, not a kernel", profile->kernel);
}

static void check_iso(const struct warning_check *check, const Pxe__Profile *profile)
{
	const Pxe__Profile *before = (const void *)check->before;

	if (profile->iso[0] == '\0' || (before != NULL && strcmp(before->iso, profile->iso) == 0))
		return;
	if (profile->kernel[0] != '\0' || profile->script[0] != '\0')
		warning_add(check, WARNING_ISO_LIMITS, "iso", 0, CODE_ONLY(iso_limits),
			"the profile boots its %s; the ISO only defines {{iso_url}}",
			profile->kernel[0] != '\0' ? "kernel" : "script");
	else
		warning_add(check, WARNING_ISO_LIMITS, "iso", 0, CODE(iso_limits),
			"under iPXE the ISO disappears when its kernel starts, so this suits only ISOs "
			"that run from memory (firmware updaters, memory tests, network installers). UEFI "
			"HTTP Boot loads the whole ISO into memory, where Linux may find it");
}

static void check_report(const struct warning_check *check, const Pxe__Profile *profile)
{
	const Pxe__Template *bare = answer_report_find_bare(profile);

	for (size_t i = 0; i < profile->n_templates; i++)
		if (profile->templates[i] == bare)
			warning_add(check, WARNING_REPORT_MISSING, "templates", i,
				CODE(report_missing, profile->name), "%s reports without status=ok",
				bare->name);
}

static void check_grub_script(const struct warning_check *check, const Pxe__Profile *profile)
{
	const char *script = profile->grub_script;

	if (profile->ends != PXE__ENDS__ENDS_REPORT && strstr(script, "linux") != NULL &&
		strstr(script, "exit") != NULL && strstr(script, "status=failed") == NULL)
		warning_add(check, WARNING_REPORT_MISSING, "grub_script", 0,
			CODE(report_missing__grub),
			"if the GRUB script exits because its kernel did not start, a one-time boot counts "
			"as done");
}

static void check_script_shim(const struct warning_check *check, const Pxe__Profile *profile)
{
	if (profile->shim[0] != '\0' && profile->chain != PXE__CHAIN__CHAIN_SHIM &&
		strstr(profile->script, "kernel") != NULL &&
		strstr(profile->script, "shim ") == NULL)
		warning_add(check, WARNING_SHIM_UNUSED, "script", 0,
			CODE(shim_unused, profile->shim),
			"the script does not load the profile's shim, so Secure Boot may refuse its "
			"kernel");
}

/* ---- the seed and its secrets */

static void check_seed(const struct warning_check *check, const Pxe__Profile *profile)
{
	const Pxe__Profile *before = (const void *)check->before;

	for (size_t i = 0; before != NULL && profile->n_seed > 0 && i < profile->n_templates; i++) {
		const char *name = profile->templates[i]->name;

		if (rule_profile_seeds(before, name) && !rule_profile_seeds(profile, name))
			warning_add(check, WARNING_SEED_INCOMPLETE, "seed", 0,
				CODE(seed_incomplete),
				"the system no longer gets /%s, because the new seed replaces the whole "
				"list",
				name);
	}
}

/* A live system may use secrets without a report, so this is said only once. */
static void check_secrets_end(const struct warning_check *check, const Pxe__Profile *profile)
{
	const Pxe__Profile *before = (const void *)check->before;

	if (profile->ends == PXE__ENDS__ENDS_ADDRESS && rule_profile_uses_secrets(profile) &&
		(before == NULL || before->ends != profile->ends ||
			!rule_profile_uses_secrets(before)))
		warning_add(check, WARNING_REPORT_MISSING, "seed", 0, CODE(report_missing__secrets),
			"the profile uses secrets, but any DHCP exchange with the host's MAC address ends "
			"its boot as a success");
}

/* ---- profiles that write a disk image */

static void check_user_data(
	const struct warning_check *check, const Pxe__Template *template, size_t index)
{
	static const char *const remedies[] = {
		[USER_DATA_NO_HEADER] = "its first line must be #cloud-config, or #! for a script",
		[USER_DATA_INDENTED_HEADER] = "remove the spaces and empty lines at its beginning",
		[USER_DATA_JINJA_NO_HEADER] =
			"its second line must be #cloud-config, or #! for a script",
		[USER_DATA_NOT_A_MAP] =
			"a #cloud-config must consist of lines such as \"key: value\"",
		[USER_DATA_NOT_A_LIST] = "a #cloud-config-archive must be a list"};
	unsigned line;
	enum user_data_verdict verdict = user_data_check(template->text, &line);

	if (verdict == USER_DATA_INVALID_YAML)
		warning_add(check, WARNING_CLOUD_INIT, "templates", index,
			CODE(cloud_init__yaml, line), "cloud-init will ignore this %s",
			template->name);
	else if (remedies[verdict] != NULL)
		warning_add(check, WARNING_CLOUD_INIT, "templates", index,
			CODE(cloud_init, remedies[verdict]), "cloud-init will ignore this %s",
			template->name);
}

static bool is_read_by_agent(const char *template)
{
	static const char *const names[] = {AGENT_JOB, AGENT_ONCE, AGENT_CLOUD_FILES};

	for (size_t i = 0; i < ARRAY_COUNT(names); i++)
		if (strcmp(template, names[i]) == 0)
			return true;
	return false;
}

/* The operator's own user-data may provide another way to log in. */
static bool provides_login(const Pxe__Profile *profile)
{
	for (size_t i = 0; i < profile->n_vars; i++)
		if (strcmp(profile->vars[i]->name, "ssh_key") == 0 &&
			profile->vars[i]->value[0] != '\0')
			return true;
	for (size_t i = 0; i < profile->n_templates; i++)
		if (strcmp(profile->templates[i]->name, "user-data") == 0)
			return user_data_check(profile->templates[i]->text, &(unsigned){0}) ==
			       USER_DATA_USABLE;
	return false;
}

static void check_cloud_init(const struct warning_check *check, const Pxe__Profile *profile)
{
	const Pxe__Profile *before = (const void *)check->before;

	if ((before == NULL || before->disk_image[0] == '\0') && !provides_login(profile))
		warning_add(check, WARNING_SSH_KEY_MISSING, "vars", 0, CODE(ssh_key_unset),
			"the profile has no public key, and cloud images have no password");
	for (size_t i = 0; i < profile->n_templates; i++) {
		const Pxe__Template *template = profile->templates[i];

		if (!is_read_by_agent(template->name))
			warning_add(check, WARNING_CLOUD_INIT, "templates", i,
				CODE(template_unwritten),
				"template %s is not written to the disk: cloud-init gets only user-data, "
				"meta-data, vendor-data and network-config",
				template->name);
		else if (strcmp(template->name, AGENT_ONCE) != 0 && /* fetched from a node */
			 !rule_profile_seeds(profile, template->name))
			warning_add(check, WARNING_CLOUD_INIT, "templates", i,
				CODE(cloud_init__seed), "template %s is not written to the disk",
				template->name);
		if (strcmp(template->name, "user-data") == 0 ||
			strcmp(template->name, "vendor-data") == 0)
			check_user_data(check, template, i);
	}
}

void warning_check_profile(const struct warning_check *check, const Pxe__Profile *profile)
{
	warning_check_kernel(check, profile);
	warning_check_images(check, profile);
	warning_check_args(check, profile);
	check_iso(check, profile);
	check_grub_script(check, profile);
	check_script_shim(check, profile);
	if (check->is_set != NULL && warning_is_wanted(check, WARNING_VARIABLE_UNSET))
		warning_check_unset(check, profile);
	if (profile->disk_image[0] != '\0') {
		check_cloud_init(check, profile);
		return;
	}
	check_report(check, profile);
	check_seed(check, profile);
	check_secrets_end(check, profile);
}
