#include "node/boot/vars/boot_first.h"

#include "node/boot/boot_ticket.h"
#include "node/boot/installed/first_boot_bytes.h"
#include "node/boot/installed/system_files.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/word.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/profile/profile_job.h"
#include "proto/rule/variable/first_boot.h"
#include "proto/template/template_filter.h"

#include <stdlib.h>
#include <string.h>

#define DIRECTORY "/etc/pxecluster-first-boot"

/* ---- the variables */

static const char *variable(const struct boot_vars *vars, const char *name)
{
	const struct model_level *level;

	return model_var_of_levels(&vars->levels, vars->choice->profile, name, &level);
}

static bool is_off(const char *value)
{
	return word_is_no(value) || (value != NULL && word_is(value, "none"));
}

static bool names_script(const char *text)
{
	return template_has_name(text, "vars." FIRST_BOOT_SCRIPT, true);
}

/* Sites may have given the name to a variable of their own before it had a meaning. */
static bool has_own_use(const struct boot_vars *vars)
{
	const Pxe__Profile *profile = vars->choice->profile;

	for (size_t i = 0; i < vars->levels.count; i++)
		if (boot_is_set(vars->levels.level[i].more_args) &&
			names_script(vars->levels.level[i].more_args))
			return true;
	for (size_t i = 0; i < profile->n_templates; i++)
		if (names_script(profile->templates[i]->text))
			return true;
	return names_script(profile->args) || names_script(profile->script) ||
	       names_script(profile->grub_script) || names_script(profile->pxelinux_script);
}

bool boot_first_is_set(const struct boot_vars *vars)
{
	const char *value = variable(vars, FIRST_BOOT_SCRIPT);

	return boot_is_set(value) && !is_off(value) && vars->choice->profile != NULL &&
	       !has_own_use(vars);
}

const char *boot_first_script(const struct boot_vars *vars)
{
	const char *value = variable(vars, FIRST_BOOT_SCRIPT);

	return boot_first_is_set(vars) && !word_is_yes(value) ? value : NULL;
}

bool boot_first_may_report(const struct boot_vars *vars)
{
	return profile_job_of(vars->choice->profile)->installs &&
	       !is_off(variable(vars, FIRST_BOOT_REPORT));
}

bool boot_first_wants_report(const struct boot_vars *vars)
{
	return boot_first_may_report(vars) &&
	       (boot_first_is_set(vars) || boot_network_is_wanted(vars) ||
		       (vars->choice->is_once && once_wants_system(vars->choice->once)));
}

/* ---- the unit, which runs installed/first-boot.sh */

/* - cloud-final.service follows multi-user.target. Unless this unit says that it does so too, that target
 *   waits for it, and the three form a cycle.
 * - The timers of apt may fire in the first boot, and a script that installs packages would find it locked.
 * - With KillMode=mixed, a script that restarts the machine is not signalled, so its exit code counts.
 * - Without RemainAfterExit, systemd would kill the daemons that the script has started. */
static const char service[] =
	"[Unit]\n"
	"Description=First boot after the installation by pxecluster\n"
	"ConditionPathExists=" DIRECTORY "/settings\n"
	"Wants=network-online.target\n"
	"After=network-online.target multi-user.target cloud-final.service\n"
	"After=apt-daily.service apt-daily-upgrade.service\n"
	"\n"
	"[Service]\n"
	"ExecStart=/bin/sh " DIRECTORY "/run /var/log/pxecluster-first-boot.log\n"
	"Environment=HOME=/root\n"
	"KillMode=mixed\n"
	"RemainAfterExit=yes\n"
	"\n"
	"[Install]\n"
	"WantedBy=multi-user.target\n";

/* The kernel would not find the interpreter after a byte order mark or an empty line, or with a CR. */
static char *executable_text(const char *script)
{
	struct strbuf out = {0};

	script = first_boot_start(script);
	if (strncmp(script, "#!", 2) != 0)
		strbuf_add(&out, "#!/bin/sh\n");
	/* The shell's $(cat FILE) leaves the CR of the last line. */
	for (; *script != '\0'; script++)
		if (*script != '\r' || (script[1] != '\n' && script[1] != '\0'))
			strbuf_add_char(&out, *script);
	if (out.text[out.bytes - 1] != '\n')
		strbuf_add_char(&out, '\n');
	return strbuf_take(&out);
}

/* `urls` take the report, and `addresses` must be up. The lists are separated by spaces, and may be empty. */
static char *settings_text(const char *urls, const char *addresses)
{
	template_filter_cb *add_quoted = template_filter_find("sh", strlen("sh"));
	struct strbuf out = {0};

	strbuf_add(&out, "urls=");
	add_quoted(urls, &out);
	strbuf_add(&out, "\naddresses=");
	add_quoted(addresses, &out);
	strbuf_add_char(&out, '\n');
	return strbuf_take(&out);
}

/* The settings enable the unit, so they come after the script. Both are for root only.
 * `script` is the site's, as its editor has saved it, or NULL. */
static void add_unit(
	const char *script, const char *urls, const char *addresses, struct system_files *files)
{
	system_files_add(files, SYSTEM_ALWAYS, DIRECTORY "/run", 0644,
		mem_strdup((const char *)first_boot_bytes));
	if (script != NULL)
		system_files_add(
			files, SYSTEM_ALWAYS, DIRECTORY "/script", 0700, executable_text(script));
	system_files_add(
		files, SYSTEM_ALWAYS, DIRECTORY "/settings", 0600, settings_text(urls, addresses));
	system_files_add(files, SYSTEM_UNIT, "/etc/systemd/system/pxecluster-first-boot.service",
		0644, mem_strdup(service));
}

/* A rollout waits for what the try has recorded, even if the configuration has changed since. */
static bool reports(const struct boot_vars *vars)
{
	const struct boot_choice *choice = vars->choice;

	return choice->is_once && (boot_first_wants_report(vars) ||
					  (once_phase(choice->once) != ONCE_PHASE(ARMED) &&
						  once_last_try(choice->once).reports_first_boot));
}

/* A node that has not yet applied the claim assumes the first try. An installer may also fetch its
 * answers after a stop, and still succeed. {{phone_home}} has no token in these cases. */
static void write_token(const struct boot_vars *vars, char ret_token[BOOT_TICKET_BYTES])
{
	const Pxe__Once *once = vars->choice->once;
	Pxe__OnceTry last = once_last_try(once);

	if (once_phase(once) == ONCE_PHASE(ARMED) && !once_awaits_medium(once)) {
		last.armed_ms = once->armed_ms;
		last.number = 1;
	}
	if (vars->ticket[0] != '\0')
		memcpy(ret_token, vars->ticket, BOOT_TICKET_BYTES);
	else
		boot_ticket_encode_try(&last, ret_token);
}

static char *list_urls(const struct boot_vars *vars)
{
	char token[BOOT_TICKET_BYTES];
	struct strbuf urls = {0};

	write_token(vars, token);
	for (const char *base = vars->base_urls; *base != '\0'; base += strspn(base, " ")) {
		const int bytes = (int)strcspn(base, " ");

		strbuf_item(
			&urls, " ", "%.*s/phone-home/%s/%s", bytes, base, vars->mac_dash, token);
		base += bytes;
	}
	return strbuf_take(&urls);
}

static char *list_addresses(const struct boot_vars *vars, const struct network *network)
{
	struct network_address addresses[NETWORK_SUBNETS_MAX];
	const size_t count = boot_network_is_wanted(vars) && network->problem.text[0] == '\0'
				     ? network_expected_addresses(network, addresses)
				     : 0;
	struct strbuf list = {0};

	for (size_t i = 0; i < count; i++)
		strbuf_item(&list, " ", "%s", TEXT_IP(addresses[i].ip));
	return strbuf_take(&list);
}

void boot_first_add(
	const struct boot_vars *vars, const struct network *network, struct system_files *files)
{
	const char *script = boot_first_script(vars);
	char *urls = reports(vars) ? list_urls(vars) : NULL;
	char *addresses = list_addresses(vars, network);

	if (script != NULL || urls != NULL)
		add_unit(script, urls != NULL ? urls : "", addresses, files);
	free(addresses);
	free(urls);
}
