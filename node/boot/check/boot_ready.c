#include "node/boot/check/boot_ready.h"

#include "node/boot/boot_memory.h"
#include "node/boot/check/boot_nfs.h"
#include "node/boot/check/boot_ready_network.h"
#include "node/boot/check/boot_review.h"
#include "node/boot/script/boot_menu.h"
#include "node/boot/script/boot_script.h"
#include "node/boot/script/boot_wimboot.h"
#include "node/boot/vars/boot_accept.h"
#include "node/boot/vars/boot_first.h"
#include "node/boot/vars/boot_installed.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/once.h"
#include "proto/diag/codes/variable.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/profile/args.h"
#include "proto/rule/profile/profile_job.h"
#include "proto/rule/variable/accept.h"
#include "proto/rule/variable/login.h"
#include "proto/rule/warning/warning.h"
#include "proto/template/template_names.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/lookup/lookup_secret.h"
#include "store/model/target/boot_variable.h"

#include <stdio.h>
#include <string.h>

/* Stands for any value that is known only at boot time. */
#define READY_UNKNOWN "unknown"

struct ready {
	const struct model *model;
	struct boot_source source;
	struct boot_client client;
	struct boot_script_work work;
	struct template_values guesses;
};

struct search {
	const char *name;
	bool is_found;
};

static bool search_vars(struct search *search, Pxe__Variable *const *vars, size_t count)
{
	for (size_t i = 0; i < count && !search->is_found; i++)
		search->is_found = strcmp(vars[i]->name, search->name) == 0;
	return !search->is_found;
}

static bool search_subnet(void *search, const void *object)
{
	const Pxe__Subnet *subnet = object;

	return search_vars(search, subnet->vars, subnet->n_vars);
}

static bool search_group(void *search, const void *object)
{
	const Pxe__Group *group = object;

	return group->match == NULL || search_vars(search, group->vars, group->n_vars);
}

/* The value of a name that is undefined now but may be defined when the machine boots. */
static const char *guess(void *ctx, const char *name)
{
	static const char *const from_machine[] = {
		"mac", "mac_dash", "ip", "ip4", "ip6", "uuid", "phone_home", "permit_url", "once"};
	const struct ready *ready = ctx;
	const Pxe__Host *host = ready->work.choice.host;
	struct search search = {template_name_variable(name), false};
	const char *secret = template_name_secret(name);

	if (secret != NULL)
		return model_var_secret(ready->model, secret, host->name) != NULL ? READY_UNKNOWN
										  : NULL;
	/* Whether the network can work depends on where the machine boots. */
	if (template_name_is_of_system(name))
		return READY_UNKNOWN;
	for (size_t i = 0; i < ARRAY_COUNT(from_machine); i++)
		if (strcmp(name, from_machine[i]) == 0)
			return READY_UNKNOWN;
	/* The inventory belongs to the card that boots, which is not known yet. */
	if (template_name_fact(name) != NULL && host->n_mac != 1)
		return READY_UNKNOWN;
	/* The machine may boot on an additional interface that has a service address. */
	if (strcmp(name, "root_server") == 0 && (host->ip.len == 0 || host->n_more_ip > 0) &&
		model_settings(ready->model)->n_service_ip > 0 &&
		model_slots_on(ready->model, "") == 0)
		return READY_UNKNOWN;
	if (search.name == NULL)
		return NULL;
	model_each(ready->model, PXE__OBJECT_KIND__OBJECT_GROUP, search_group, &search);
	if (!search.is_found && (host->ip.len == 0 || host->n_more_ip > 0))
		model_each(ready->model, PXE__OBJECT_KIND__OBJECT_SUBNET, search_subnet, &search);
	return search.is_found ? READY_UNKNOWN : NULL;
}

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

static bool check_text(
	const struct boot_vars *vars, const char *what, const char *text, struct diag *ret_error)
{
	char *rendered = NULL;
	int err = boot_vars_render(vars, what, text, &rendered, NULL, ret_error);

	free(rendered);
	return err == 0;
}

static bool check_texts(const struct boot_vars *vars, struct diag *ret_error)
{
	const Pxe__Profile *profile = vars->choice->profile;
	bool is_good = check_text(vars, "script", profile->script, ret_error) &&
		       check_text(vars, "grub script", profile->grub_script, ret_error) &&
		       check_text(vars, "pxelinux script", profile->pxelinux_script, ret_error);

	for (size_t i = 0; is_good && i < profile->n_templates; i++) {
		char *rendered = NULL;
		const int err = boot_vars_render_template(
			vars, profile->templates[i], &rendered, ret_error);

		free(rendered);
		is_good = err == 0;
	}
	return is_good;
}

/* The value that "vars.NAME" will have: NULL if it is not set, or login_uncertain. */
static const char *predict(void *ctx, const char *name)
{
	const struct ready *ready = ctx;
	const struct boot_choice *choice = &ready->work.choice;
	const char *variable = template_name_variable(name);
	const char *value = boot_vars_value(&ready->work.vars, name, NULL);

	/* Without a MAC address, only the host's own variables are certain to apply. */
	if (variable == NULL ||
		(choice->host->n_mac == 0 ? !boot_vars_is_hosts(&ready->work.vars, variable)
					  : !boot_variable_predict(ready->model, choice->host,
						    choice->profile, variable, &value)))
		return login_uncertain;
	return value;
}

static bool check_value(struct ready *ready, const Pxe__Variable *rule, struct diag *ret_error)
{
	const struct boot_choice *choice = &ready->work.choice;
	char name[128];

	snprintf(name, sizeof name, "vars.%s", rule->name);
	const char *value = predict(ready, name);

	if (value == NULL || value == login_uncertain ||
		!accept_refuses(choice->profile, rule, value))
		return true;
	accept_explain(rule, value, choice->host->name, ret_error);
	return false;
}

static enum login_verdict check_login(struct ready *ready, struct diag *ret_error)
{
	const struct boot_choice *choice = &ready->work.choice;

	return login_check(choice->profile, &(struct template_values){ready, predict},
		choice->host->name, ret_error);
}

/* The nodes send a script only to the host's own address, which they otherwise learn from DHCP. */
static bool check_script_address(const struct ready *ready, struct diag *ret_error)
{
	const Pxe__Host *host = ready->work.choice.host;

	return model_dhcp_mode(ready->model, NULL) != PXE__DHCP_MODE__DHCP_OFF ||
	       !boot_installed_runs_script(&ready->work.vars) ||
	       model_host_why_no_ip(ready->model, host) == NULL ||
	       diag_fail(false, ret_error, CODE(first_boot_needs_address, host->name),
		       "the script " FIRST_BOOT_SCRIPT
		       " is sent only to the host's own address, which "
		       "the cluster does not know");
}

static bool check_report(struct ready *ready, struct diag *ret_error)
{
	return boot_installed_check_report(&ready->work.vars, ret_error);
}

static bool check_values(struct ready *ready, struct diag *ret_error)
{
	const Pxe__Profile *profile = ready->work.choice.profile;

	for (size_t i = 0; i < profile->n_accepts; i++)
		if (!check_value(ready, profile->accepts[i], ret_error))
			return false;
	if (!boot_accept_check_texts(&ready->work.vars, ret_error))
		return false;
	const enum login_verdict login = check_login(ready, ret_error);

	return login != LOGIN_MISTAKEN && login != LOGIN_UNUSABLE &&
	       check_script_address(ready, ret_error) &&
	       boot_ready_network(ready->model, &ready->work.vars, ret_error);
}

static bool check_files(const struct boot_script_work *work, struct diag *ret_error)
{
	struct boot_image image;

	return boot_image_open(work->source, work->choice.image, &image, ret_error) &&
	       boot_script_files_check(work, &image, ret_error);
}

static bool check_kernel(const struct boot_script_work *work, struct diag *ret_error)
{
	enum args_program program = args_program_of(work->choice.profile->chain);
	char *args = NULL;
	bool is_good;

	if (boot_wimboot_is_used(work->choice.profile))
		return boot_wimboot_check(work, ret_error);
	is_good = check_files(work, ret_error) &&
		  (program != ARGS_IPXE || boot_vars_check_args(&work->vars, ret_error) == 0) &&
		  boot_vars_check_ip4(&work->vars, ret_error) == 0 &&
		  boot_vars_render_args(&work->vars, &args, ret_error) == 0 &&
		  boot_args_check(program, args, ret_error);
	free(args);
	return is_good;
}

static bool check_all(struct ready *ready, struct diag *ret_error)
{
	const struct boot_script_work *work = &ready->work;

	return check_values(ready, ret_error) &&
	       (work->choice.profile->kernel[0] == '\0' || check_kernel(work, ret_error)) &&
	       (!boot_profile_boots_iso(work->choice.profile) || check_files(work, ret_error)) &&
	       check_texts(&work->vars, ret_error);
}

/* If the machine has never booted, a loader for any common firmware is enough. */
static bool check_loader(struct ready *ready, struct diag *ret_error)
{
	static const uint16_t archs[] = {
		DHCP4_ARCH_UEFI_ARM64, DHCP4_ARCH_BIOS, DHCP4_ARCH_UEFI_X64};
	const struct boot_choice *choice = &ready->work.choice;
	const Pxe__Machine *machine = ready->client.machine;
	struct boot_loader loader;

	if (machine != NULL && machine->has_arch)
		return boot_loader_find(
			&ready->source, choice, (uint16_t)machine->arch, &loader, ret_error);
	for (size_t i = 0; i < ARRAY_COUNT(archs); i++)
		if (boot_loader_find(&ready->source, choice, archs[i], &loader, ret_error))
			return true;
	return false;
}

/* Returns false if the host would not boot a profile that can be checked. */
static bool prepare(struct ready *ready, const Pxe__Host *host)
{
	static const char *const base_urls[] = {"http://" READY_UNKNOWN};
	struct boot_script_work *work = &ready->work;

	work->source = &ready->source;
	work->client = &ready->client;
	boot_choose(work->source, work->client, &work->choice);
	if (work->choice.host != host || work->choice.profile == NULL || work->choice.local)
		return false;
	boot_vars_init(&work->vars, work->source, work->client, &work->choice, base_urls, 1);
	snprintf(work->vars.node, sizeof work->vars.node, READY_UNKNOWN);
	ready->guesses = (struct template_values){ready, guess};
	work->vars.fallback = &ready->guesses;
	return true;
}

/* Release the result with free(). NULL: there is nothing to check. */
static struct ready *ready_new(
	const struct model *model, struct boot_lists lists, const char *host, const char *profile)
{
	const Pxe__Host *record = model_host(model, host);

	if (record == NULL || model_profile(model, profile) == NULL)
		return NULL;
	struct ready *ready = mem_calloc(1, sizeof *ready);

	ready->model = model;
	boot_source_of_model(model, &ready->source);
	ready->source.lists = lists;
	client_of(model, record, profile, &ready->client);
	if (prepare(ready, record))
		return ready;
	free(ready);
	return NULL;
}

static bool run(bool (*check)(struct ready *ready, struct diag *ret_error),
	const struct model *model, struct boot_lists lists, const char *host, const char *profile,
	struct diag *ret_error)
{
	struct ready *ready = ready_new(model, lists, host, profile);
	const bool is_good = ready == NULL || check(ready, ret_error);

	free(ready);
	return is_good;
}

bool boot_ready(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct diag *ret_error)
{
	if (model_host(model, host) == NULL || model_profile(model, profile) == NULL)
		return true;
	return boot_memory_check(model, lists, host, profile, ret_error) !=
		       BOOT_MEMORY_IMPOSSIBLE &&
	       boot_nfs_check(model_settings(model), model_profile(model, profile), ret_error) &&
	       run(check_all, model, lists, host, profile, ret_error);
}

bool boot_ready_values(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct diag *ret_error)
{
	return run(check_values, model, lists, host, profile, ret_error);
}

bool boot_ready_warn(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct boot_review *review, const struct warning_check *check)
{
	struct ready *ready = ready_new(model, lists, host, profile);
	struct diag diag;

	if (ready == NULL)
		return false;
	const enum login_verdict login = check_login(ready, &diag);

	if (login == LOGIN_UNSET || login == LOGIN_CONSOLE)
		warning_add(check, WARNING_SSH_KEY_MISSING, "profile", 0, DIAG_AS(&diag));
	if (login == LOGIN_UNDECLARED)
		warning_add(check, WARNING_VARIABLE_UNDECLARED, "profile", 0,
			CODE_FOR(variable_undeclared, ADVICE_OF(&diag)), "%.*s", DIAG_FACT(&diag));
	const bool ignores_script = !boot_installed_check_script(&ready->work.vars, &diag);

	if (ignores_script)
		warning_add(check, WARNING_VARIABLE_UNDECLARED, "profile", 0,
			CODE_FOR(variable_undeclared, ADVICE_OF(&diag)), "%.*s", DIAG_FACT(&diag));
	boot_review_host(review, model, &ready->work.vars, check);
	free(ready);
	return login == LOGIN_UNDECLARED || ignores_script;
}

bool boot_ready_has_loader(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct diag *ret_error)
{
	return run(check_loader, model, lists, host, profile, ret_error);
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
	if (!run(check_report, model, lists, host, profile, &flaw))
		return diag_fail(false, ret_error, CODE(rollout_cannot_confirm__report),
			"the system of profile %s cannot report that host %s has booted, because %.*s",
			profile, host, DIAG_FACT(&flaw));
	return usual == NULL ||
	       diag_fail(false, ret_error, CODE(rollout_cannot_confirm, host),
		       "after its installation, host %s would boot profile %s instead of its disk",
		       host, usual);
}
