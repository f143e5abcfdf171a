#include "node/boot/check/boot_ready.h"

#include "node/boot/boot_memory.h"
#include "node/boot/check/boot_review.h"
#include "node/boot/script/boot_config.h"
#include "node/boot/vars/boot_installed.h"
#include "proto/diag/codes/once.h"
#include "proto/diag/codes/variable.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/profile/profile_job.h"
#include "proto/rule/warning/warning.h"
#include "store/model/lookup/lookup_resolve.h"

#include <stdio.h>
#include <string.h>

/* Returns the subnet in which the host boots, or NULL if that is not known. */
static const Pxe__Subnet *client_of(const struct model *model, const Pxe__Host *host,
	const char *profile, struct boot_client *ret_client)
{
	const struct resolved card =
		model_resolve(model, &(struct resolve_query){.host = host}, NULL);
	const Pxe__ClientInfo *who = &card.who;

	*ret_client = (struct boot_client){
		.arch = UINT16_MAX, .is_pxe = true, .without_once = true, .machine = card.machine};
	if (who->mac.len > 0 && who->mac.len <= sizeof ret_client->mac) {
		ret_client->mac_bytes = (uint8_t)who->mac.len;
		memcpy(ret_client->mac, who->mac.data, who->mac.len);
	}
	if (who->uuid.len == sizeof ret_client->uuid) {
		ret_client->has_uuid = true;
		memcpy(ret_client->uuid, who->uuid.data, sizeof ret_client->uuid);
	}
	ret_client->client_id = who->client_id;
	if (card.machine == NULL)
		ret_client->circuit_id = who->circuit_id;
	ret_client->host = host->name;
	ret_client->ip = ret_client->subnet_ip = msg_ip_get(host->ip);
	snprintf(ret_client->profile, sizeof ret_client->profile, "%s", profile);
	return card.subnet;
}

/* Returns NULL if there is nothing to check. `has_arch`: assumes the architecture of the last boot. */
static struct boot_preview *preview_new(const struct model *model, struct boot_lists lists,
	const char *host, const char *profile, bool has_arch)
{
	const Pxe__Host *record = model_host(model, host);
	struct boot_source source;
	struct boot_client client;

	if (record == NULL || model_profile(model, profile) == NULL)
		return NULL;
	boot_source_of_model(model, &source);
	source.lists = lists;
	client_of(model, record, profile, &client);
	if (has_arch && client.machine != NULL && client.machine->has_arch)
		client.arch = (uint16_t)client.machine->arch;
	struct boot_preview *preview = boot_preview_new(&source, &client, model);
	const struct boot_choice *choice = &preview->work->choice;

	if (choice->host == record && choice->profile != NULL && !choice->local)
		return preview;
	boot_preview_free(preview);
	return NULL;
}

bool boot_ready_parts(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, unsigned parts, struct diag *ret_error)
{
	struct boot_preview *preview =
		preview_new(model, lists, host, profile, parts == BOOT_PART_LOADER);
	const bool is_good = preview == NULL || boot_preview_check(preview, parts, ret_error);

	boot_preview_free(preview);
	return is_good;
}

bool boot_ready(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct diag *ret_error)
{
	return boot_memory_check(model, lists, host, profile, ret_error) !=
		       BOOT_MEMORY_IMPOSSIBLE &&
	       boot_ready_parts(model, lists, host, profile,
		       ~(unsigned)(BOOT_PART_LOADER | BOOT_PART_COPIES), ret_error);
}

bool boot_ready_warn(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct boot_review *review, const struct warning_check *check)
{
	struct boot_preview *preview = preview_new(model, lists, host, profile, false);
	struct diag diag;

	if (preview == NULL)
		return false;
	const enum login_verdict login = boot_preview_login(preview, &diag);
	struct warning_check of_login = *check;

	of_login.tolerates =
		boot_installed_runs_script(&preview->work->vars); /* which may add a login */
	if (login == LOGIN_UNSET || login == LOGIN_CONSOLE)
		warning_add(&of_login, WARNING_SSH_KEY_MISSING, "profile", 0, DIAG_AS(&diag));
	if (login == LOGIN_UNDECLARED)
		warning_add(check, WARNING_VARIABLE_UNDECLARED, "profile", 0,
			CODE_FOR(variable_undeclared, ADVICE_OF(&diag)), "%.*s", DIAG_FACT(&diag));
	const bool ignores_script = !boot_installed_check_script(&preview->work->vars, &diag);

	if (ignores_script)
		warning_add(check, WARNING_VARIABLE_UNDECLARED, "profile", 0,
			CODE_FOR(variable_undeclared, ADVICE_OF(&diag)), "%.*s", DIAG_FACT(&diag));
	boot_review_host(review, model, &preview->work->vars, check);
	boot_preview_free(preview);
	return login == LOGIN_UNDECLARED || ignores_script;
}

/* ---- boots that do not start the disk */

/* The profile that `name` leads to without a key press, unless that is the disk. What a script or
 * another server starts is not known, so they count as network boots. */
static const char *netboot_of(const struct boot_source *source, const char *name)
{
	const Pxe__Profile *profile = source->profile(source->ctx, name);

	if (profile != NULL && profile->menu != NULL && profile->menu->n_items > 0) {
		name = profile->menu->items[0]->profile;
		if (!boot_is_set(name))
			return profile->name;
		profile = source->profile(source->ctx, name);
	}
	if (profile == NULL && strcmp(name, "menu") == 0)
		profile = source->profile(source->ctx,
			boot_menu_of(source, source->settings(source->ctx)).preselected);
	return profile != NULL && !profile->local ? profile->name : NULL;
}

/* The usual profile of the host, if it starts a system from the network without a key press; else NULL. */
static const char *usual_netboot(const struct model *model, const char *host)
{
	const Pxe__Host *record = model_host(model, host);
	struct boot_source source;
	struct boot_client client;
	struct boot_choice choice;

	if (record == NULL)
		return NULL;
	boot_source_of_model(model, &source);
	const Pxe__Subnet *subnet = client_of(model, record, "", &client);

	if (client.subnet_ip == 0 && subnet != NULL)
		client.subnet_ip = msg_ip_get(subnet->network_ip);
	if (client.machine != NULL && client.machine->has_arch)
		client.arch = (uint16_t)client.machine->arch;
	boot_choose(&source, &client, &choice);
	return choice.profile_name != NULL ? netboot_of(&source, choice.profile_name) : NULL;
}

bool boot_ready_is_confirmable(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct diag *ret_error)
{
	const Pxe__Profile *record = model_profile(model, profile);
	const char *usual = usual_netboot(model, host);
	struct diag flaw;

	if (record == NULL || !profile_job_of(record)->installs)
		return diag_fail(false, ret_error, CODE(rollout_cannot_confirm__report),
			"profile %s is no installation, so no installed system will report its boot",
			profile);
	struct boot_preview *preview = preview_new(model, lists, host, profile, false);
	const bool reports =
		preview == NULL || boot_installed_check_report(&preview->work->vars, &flaw);

	boot_preview_free(preview);
	if (!reports)
		return diag_fail(false, ret_error, CODE(rollout_cannot_confirm__report),
			"the system of profile %s cannot report that host %s has booted, because %.*s",
			profile, host, DIAG_FACT(&flaw));
	return usual == NULL ||
	       diag_fail(false, ret_error, CODE(rollout_cannot_confirm, host),
		       "after its installation, host %s would boot profile %s instead of its disk",
		       host, usual);
}
