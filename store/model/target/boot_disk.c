#include "store/model/target/boot_disk.h"

#include "proto/base/array.h"
#include "proto/diag/codes/erasure.h"
#include "proto/rule/machine/disk_rule.h"
#include "proto/rule/profile/agent.h"
#include "proto/template/template.h"
#include "store/model/lookup/lookup_erases.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/target/boot_variable.h"
#include "store/model/target/last_disk.h"

#include <string.h>

/* ---- the installer. It is recognised by the lines that use the variable, so that an edited copy
 * counts as long as it has them. */

static const char *template_text(const Pxe__Profile *profile, const char *name)
{
	const Pxe__Template *template =
		ARRAY_FIND_POINTER(profile->templates, profile->n_templates, name, name);

	return template != NULL ? template->text : "";
}

static bool has_text(const Pxe__Profile *profile, const char *name, const char *text)
{
	return strstr(template_text(profile, name), text) != NULL;
}

/* An answer file can replace the rule by assigning to the shell's variable, or request more disks. */
static bool uses_one_disk(const Pxe__Profile *profile)
{
	for (size_t i = 0; i < profile->n_templates; i++)
		if (strcmp(profile->templates[i]->name, "install.sh") != 0 &&
			(strstr(profile->templates[i]->text, "pxe_disk=") != NULL ||
				strstr(profile->templates[i]->text, "pxe_permit ") != NULL ||
				strstr(profile->templates[i]->text, "{{permit_url") != NULL))
			return false;
	return has_text(profile, "install.sh",
		       "\npxe_disk={{#vars.disk}}{{vars.disk|sh}}{{/vars.disk}}\n") &&
	       has_text(profile, "install.sh", "pxe_choose_disk \"$pxe_disk\"") &&
	       erasing_calls_one_disk(profile);
}

/* Returns false for custom answers, and for the install.sh of releases that had no disk rules. */
static bool find_installer(const Pxe__Profile *profile, enum boot_disk_installer *ret_installer)
{
	if (profile->disk_image[0] != '\0') {
		*ret_installer = BOOT_DISK_AGENT;
		return has_text(profile, AGENT_JOB, AGENT_JOB_DISK);
	}
	if (has_text(profile, "answer.toml", "\ndisk-list = [{{vars.disk|json}}]"))
		*ret_installer = BOOT_DISK_PROXMOX;
	else if (has_text(profile, "ks.cfg", "\ninstall --disk={{vars.disk|sh}} "))
		*ret_installer = BOOT_DISK_ESXI;
	else if (has_text(profile, "install.ini",
			 "\ndisk={{#vars.disk}}{{vars.disk}}{{/vars.disk}}") &&
		 has_text(profile, "install.cmd",
			 "if defined removable if not defined disk exit /b"))
		*ret_installer = BOOT_DISK_WINDOWS;
	else if (uses_one_disk(profile))
		*ret_installer = BOOT_DISK_ONE_DISK;
	else
		return false;
	return true;
}

/* ---- the host */

/* The step that chooses the disk also requests the permit. A section may leave it out for this host. */
static bool skips_disk_step(
	const struct model *model, const Pxe__Host *host, const Pxe__Profile *profile)
{
	struct model_levels levels;

	(void)model_resolve(model, &(struct resolve_query){.host = host}, &levels);
	return model_asks_permit(&levels, profile) != erasing_permit_forecast(profile);
}

static bool follows_rules(enum boot_disk_installer installer)
{
	return installer == BOOT_DISK_AGENT || installer == BOOT_DISK_ONE_DISK;
}

static void choose(const struct model *model, const Pxe__Host *host,
	enum boot_disk_installer installer, const struct boot_disk_machine *machine,
	struct boot_disk *ret)
{
	const Pxe__LastDisk *last =
		follows_rules(installer) ? last_disk_for_rule(model, host, machine->rule) : NULL;
	const Pxe__Disk *kept = last != NULL ? last_disk_plan(last, machine->hardware) : NULL;

	boot_disk_choose(installer, machine, ret);
	if (kept != NULL && kept != ret->disk) {
		boot_disk_set(ret, BOOT_DISK_CHOSEN, CODE(disk_caveat),
			"this is the disk of the last installation. To choose another one, change the variable disk");
		ret->disk = kept;
	}
	ret->last = last;
	ret->rule_hash = last_disk_hash_rule(machine->rule);
	if (follows_rules(installer))
		ret->rule = template_is_true(machine->rule) ? machine->rule : "";
}

void boot_disk_predict_among(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, const Pxe__Hardware *hardware, struct boot_disk *ret)
{
	struct boot_disk_machine machine = {.host = host->name, .hardware = hardware};
	enum boot_disk_installer installer;

	if (profile == NULL || profile->local || !model_may_erase(model, host, profile))
		*ret = (struct boot_disk){.verdict = BOOT_DISK_NONE};
	else if (profile->menu != NULL && profile->menu->n_items > 0)
		boot_disk_set(ret, BOOT_DISK_UNKNOWN, CODE(disk_unpredictable),
			"profile %s is a menu with an item that erases a disk. To see which disk, "
			"use that item's profile",
			profile->name);
	else if (!find_installer(profile, &installer) || skips_disk_step(model, host, profile))
		boot_disk_set(ret, BOOT_DISK_UNKNOWN,
			CODE(disk_unpredictable__answers, profile->name),
			"profile %s has custom answers or those of an earlier release. Read them to "
			"see which disk they erase",
			profile->name);
	else if (host->n_mac == 0)
		boot_disk_set(ret, BOOT_DISK_UNKNOWN, CODE(disk_unpredictable__mac),
			"inventories are stored by MAC address, and the host has none");
	else if (!boot_variable_predict(model, host, profile, "disk", &machine.rule))
		boot_disk_set(ret, BOOT_DISK_UNKNOWN, CODE(disk_unpredictable__variable),
			"the variable disk may depend on the network card, subnet or DHCP options with "
			"which the machine boots");
	else
		choose(model, host, installer, &machine, ret);
}

void boot_disk_predict(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, struct boot_disk *ret)
{
	boot_disk_predict_among(model, host, profile, model_host_inventory(model, host), ret);
}

uint64_t boot_disk_rule_hash(
	const struct model *model, const Pxe__Host *host, const Pxe__Profile *profile)
{
	const char *rule;

	return profile != NULL && host->n_mac > 0 &&
			       boot_variable_predict(model, host, profile, "disk", &rule)
		       ? last_disk_hash_rule(rule)
		       : 0;
}

bool boot_disk_is_malformed(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, struct boot_disk *ret)
{
	boot_disk_predict_among(model, host, profile, NULL, ret);
	return ret->verdict == BOOT_DISK_REFUSED;
}

bool boot_disk_of_request(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, const Pxe__BootPermit *permit, const Pxe__Hardware *hardware,
	struct boot_disk *ret)
{
	struct boot_disk_machine machine = {.host = host->name, .hardware = hardware};
	enum boot_disk_installer installer;
	const struct model_level *source;
	struct model_levels levels;

	*ret = (struct boot_disk){.verdict = BOOT_DISK_UNKNOWN};
	if (profile == NULL || !find_installer(profile, &installer))
		return false;
	(void)model_resolve_request(model, host, permit->mac, permit->ip, &levels);
	machine.rule = model_var_of_levels(&levels, profile, "disk", &source);
	choose(model, host, installer, &machine, ret);
	return true;
}

/* A request has only one of the disk's links, so a rule with another link cannot be checked. */
bool boot_disk_may_select(const char *rule, Pxe__Disk *disk)
{
	Pxe__Hardware alone = PXE__HARDWARE__INIT;
	struct disk_choice choice;

	alone.disks = &disk;
	alone.n_disks = 1;
	disk_rule_choose(rule, &alone, disk_rule_resolve_stored, &choice);
	return choice.disk != NULL || (strlen(choice.path) > strlen("/dev/") &&
					      strchr(choice.path + strlen("/dev/"), '/') != NULL);
}
