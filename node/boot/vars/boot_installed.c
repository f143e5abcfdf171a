#include "node/boot/vars/boot_installed.h"

#include "node/boot/installed/network_files.h"
#include "node/boot/vars/boot_first.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/installed.h"
#include "proto/rule/field/field.h"
#include "proto/rule/profile/agent.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/initrd.h"
#include "proto/rule/profile/profile_job.h"
#include "proto/template/template.h"

#include <stdlib.h>
#include <string.h>

/* ---- what a profile uses */

/* "" unless the agent passes such a template to cloud-init. */
static const char *cloud_file(const Pxe__Profile *profile, const char *name)
{
	const Pxe__Template *template = initrd_template(profile, name);

	return template != NULL && rule_profile_seeds(profile, name) ? template->text : "";
}

/* ---- the files */

static void add_network(const struct network *network, struct system_files *files)
{
	network_netplan_add(network, files);
	network_keyfiles_add(network, files);
	network_networkd_add(network, files);
}

/* Every file of the installed system. The network may have a problem unless it is wanted. */
static void add_files(
	const struct boot_vars *vars, const struct network *network, struct system_files *files)
{
	if (boot_network_is_wanted(vars))
		add_network(network, files);
	boot_first_add(vars, network, files);
}

/* ---- the values */

static char *installed_value(
	const struct boot_vars *vars, const struct network *network, const char *name)
{
	struct system_files files = {0};
	char *value = NULL;

	if (strcmp(name, "network") == 0)
		return boot_network_is_wanted(vars) ? mem_strdup("yes") : NULL;
	add_files(vars, network, &files);
	if (files.count > 0)
		value = strcmp(name, "script") == 0 ? system_files_script(&files)
						    : system_files_ignition(&files);
	system_files_fini(&files);
	return value;
}

static char *show_files(const struct network *network, enum system_use use)
{
	struct system_files files = {0};

	add_network(network, &files);
	char *text = system_files_show(&files, use);

	system_files_fini(&files);
	return text;
}

/* The subnet with the default route, else the first of the family; NULL: none. */
static const struct network_subnet *main_subnet(const struct network *network, bool is6)
{
	for (size_t i = 0; network->routed[is6] == NULL && i < network->subnet_count; i++)
		if (network->subnets[i].is6 == is6)
			return &network->subnets[i];
	return network->routed[is6];
}

/* A value that does not apply is empty. */
static void add_plain_value(const struct network *network, const char *name, struct strbuf *out)
{
	const struct network_subnet *subnet = main_subnet(network, strchr(name, '6') != NULL);
	const struct network_link *link =
		network_link_of(network, subnet != NULL ? subnet : &network->subnets[0]);
	char word[FIELD_WORD_BYTES];

	if (strcmp(name, "bond") == 0 && network_is_bonded(network))
		strbuf_add(
			out, field_word(field_by_json(OF(HOST), name), (int)network->bond, word));
	for (size_t i = 0; strcmp(name, "macs") == 0 && i < network->mac_count; i++)
		strbuf_item(out, " ", "%s", network->macs[i]);
	for (size_t i = 0; strcmp(name, "dns") == 0 && i < network->resolver.server_count; i++)
		strbuf_item(out, " ", "%s", TEXT_IP(network->resolver.servers[i]));
	if (strcmp(name, "vlan") == 0 && link->vlan != 0)
		strbuf_printf(out, "%u", link->vlan);
	if (strcmp(name, "mtu") == 0)
		strbuf_printf(out, "%u", link->mtu != 0 ? link->mtu : NETWORK_USUAL_MTU);
	if (subnet == NULL)
		return;
	if (strncmp(name, "ip", strlen("ip")) == 0 && subnet->ip != 0)
		strbuf_add(out, TEXT_IP(subnet->ip));
	if (strncmp(name, "prefix", strlen("prefix")) == 0 && subnet->record->prefix_len != 0)
		strbuf_printf(out, "%u", subnet->record->prefix_len);
	if (strcmp(name, "gateway") == 0 && subnet->gateway != 0)
		strbuf_add(out, TEXT_IP(subnet->gateway));
}

static char *network_value(const struct network *network, const char *name)
{
	struct strbuf out = {0};

	if (strcmp(name, "netplan") == 0)
		return network_netplan_text(network);
	if (strcmp(name, "keyfiles") == 0)
		return show_files(network, SYSTEM_NETWORK_MANAGER);
	if (strcmp(name, "networkd") == 0)
		return show_files(network, SYSTEM_NETWORKD);
	add_plain_value(network, name, &out);
	return strbuf_take(&out);
}

char *boot_installed_value(const struct boot_vars *vars, const char *name, struct diag *ret_problem)
{
	const bool is_of_network = strncmp(name, "network.", strlen("network.")) == 0;
	struct network *network = boot_network_new(vars);
	char *value = NULL;

	name = strchr(name, '.') + 1;
	if (network->problem.text[0] != '\0' && (is_of_network || boot_network_is_wanted(vars)))
		*ret_problem = network->problem;
	else
		value = is_of_network ? network_value(network, name)
				      : installed_value(vars, network, name);
	free(network);
	return value;
}

/* ---- profiles that would ignore the settings */

static bool installs(const Pxe__Profile *profile)
{
	return !profile->local && profile->erases != ERASES(NO) &&
	       (profile_job_of(profile)->installs ||
		       erases_guess(profile, &(struct erases_context){0}) != NULL);
}

static bool is_shell_script(const Pxe__Template *template)
{
	return text_ends_with(template->name, ".sh");
}

/* A recipe's script does nothing unless the arguments or an answer file name it. */
static bool takes_effect(const Pxe__Profile *profile, const Pxe__Template *template)
{
	if (!is_shell_script(template) || strstr(profile->args, template->name) != NULL ||
		strstr(profile->script, template->name) != NULL)
		return true;
	for (size_t i = 0; i < profile->n_templates; i++)
		if (!is_shell_script(profile->templates[i]) &&
			erasing_has_command(profile->templates[i]->text, template->name))
			return true;
	return false;
}

static bool uses_files(const char *text)
{
	return template_has_name(text, "installed.script", false) ||
	       template_has_name(text, "installed.ignition", false);
}

static bool uses_settings(const char *text)
{
	return uses_files(text) || template_has_name(text, "network.", false);
}

static bool check_installer(const struct boot_vars *vars, struct diag *ret_error)
{
	const Pxe__Profile *profile = vars->choice->profile;

	for (size_t i = 0; i < profile->n_templates; i++)
		if (uses_settings(profile->templates[i]->text) &&
			takes_effect(profile, profile->templates[i]))
			return true;
	return uses_settings(profile->args) || uses_settings(profile->script) ||
	       diag_fail(false, ret_error, CODE(network_ignored),
		       "the profile would ignore the host's bond, VLAN or static address. To install without "
		       "them, set the variable " BOOT_NETWORK_OWN "=yes");
}

/* cloud-init skips white space and ignores case. A part of a MIME message or an archive has a type. */
static bool has_include(const char *user_data)
{
	return strncasecmp(user_data + strspn(user_data, " \t\r\n"), "#include",
		       strlen("#include")) == 0 ||
	       strcasestr(user_data, "text/x-include") != NULL;
}

/* Returns true if cloud-init might not run the script of a disk image. */
static bool vendor_data_flaw(const Pxe__Profile *profile, struct diag *ret_flaw)
{
	if (!template_has_name(cloud_file(profile, "vendor-data"), "installed.script", false))
		return diag_fail(true, ret_flaw, CODE(installed_script_missing__vendor_data),
			"its vendor-data lacks {{installed.script}}");
	return erasing_has_command(cloud_file(profile, "user-data"), "vendor_data") &&
	       diag_fail(true, ret_flaw, CODE_ONLY(installed_script_missing),
		       "its user-data can disable the vendor-data. Remove the key vendor_data");
}

/* Returns true if a profile that writes a disk image cannot configure the network. */
static bool disk_image_flaw(const Pxe__Profile *profile, struct diag *ret_flaw)
{
	const char *config = cloud_file(profile, "network-config");

	/* Even {{network.netplan}} is not safe there: without netplan, cloud-init drops bonds and VLANs. */
	if (config[0] != '\0' && strcmp(config, AGENT_NETWORK_CONFIG) != 0 &&
		strcmp(config, AGENT_NETWORK_CONFIG_UNNAMED) != 0)
		return diag_fail(true, ret_flaw, CODE(network_ignored__config, BOOT_NETWORK_OWN),
			"it has its own network-config");
	if (vendor_data_flaw(profile, ret_flaw))
		return true;
	if (!erasing_has_command(cloud_file(profile, "meta-data"), "dsmode: local"))
		return diag_fail(true, ret_flaw, CODE(network_ignored__meta_data),
			"its meta-data lacks the line dsmode: local. Add it");
	if (has_include(cloud_file(profile, "user-data")))
		return diag_fail(true, ret_flaw, CODE_ONLY(network_ignored),
			"its user-data has an #include, which would be read before the network is up. "
			"Put the included text there");
	return false;
}

static bool check_profile(const struct boot_vars *vars, struct diag *ret_error)
{
	if (!boot_is_set(vars->choice->profile->disk_image))
		return check_installer(vars, ret_error);
	struct diag flaw;

	return !disk_image_flaw(vars->choice->profile, &flaw) ||
	       diag_fail(false, ret_error, ADVICE_OF(&flaw),
		       "the profile cannot apply the host's bond, VLAN or static address, because %.*s",
		       DIAG_FACT(&flaw));
}

/* ---- profiles that would ignore the unit of the first boot */

/* Returns true if the system would not get the files. `ret_flaw` may be NULL. */
static bool unit_flaw(const Pxe__Profile *profile, struct diag *ret_flaw)
{
	if (boot_is_set(profile->disk_image))
		return vendor_data_flaw(profile, ret_flaw);
	for (size_t i = 0; i < profile->n_templates; i++)
		if (uses_files(profile->templates[i]->text) &&
			takes_effect(profile, profile->templates[i]))
			return false;
	return diag_fail(true, ret_flaw, CODE(installed_script_missing),
		"its answers lack {{installed.script}}. Add that to your own");
}

bool boot_installed_check_script(const struct boot_vars *vars, struct diag *ret_error)
{
	const Pxe__Profile *profile = vars->choice->profile;
	struct diag flaw;

	return !boot_first_is_set(vars) || !installs(profile) || !unit_flaw(profile, &flaw) ||
	       diag_fail(false, ret_error, ADVICE_OF(&flaw),
		       "the profile does not run the variable " FIRST_BOOT_SCRIPT
		       " as a script, because %.*s",
		       DIAG_FACT(&flaw));
}

bool boot_installed_runs_script(const struct boot_vars *vars)
{
	const Pxe__Profile *profile = vars->choice->profile;

	return boot_first_script(vars) != NULL && profile_job_of(profile)->installs &&
	       !unit_flaw(profile, NULL);
}

bool boot_installed_reports(const struct boot_vars *vars)
{
	return boot_first_wants_report(vars) && !unit_flaw(vars->choice->profile, NULL);
}

bool boot_installed_check_report(const struct boot_vars *vars, struct diag *ret_flaw)
{
	if (!boot_first_may_report(vars))
		return diag_fail(false, ret_flaw, CODE_ONLY(installed_script_missing),
			"the variable " FIRST_BOOT_REPORT " turns the report off");
	return !unit_flaw(vars->choice->profile, ret_flaw);
}

bool boot_installed_shows_script(const struct boot_vars *vars, const Pxe__Template *template)
{
	return boot_first_script(vars) != NULL && uses_files(template->text);
}

bool boot_installed_applies(const struct boot_vars *vars)
{
	return boot_network_is_wanted(vars) && installs(vars->choice->profile);
}

bool boot_installed_check(const struct boot_vars *vars, struct diag *ret_error)
{
	if (!boot_installed_applies(vars))
		return true;
	struct network *network = boot_network_new(vars);
	const bool is_possible = network->problem.text[0] == '\0' ||
				 diag_fail(false, ret_error, DIAG_AS(&network->problem));

	free(network);
	return is_possible && check_profile(vars, ret_error);
}
