/* host power status, on, off, cycle, login. */
#include "ctl/boot/power_run.h"
#include "ctl/cli/command.h"
#include "ctl/cli/hidden_line.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define PASSWORD_BYTES 258 /* with line end */

static int run(struct ctl *ctl, const struct invocation *in, struct power_order *order,
	const char *question)
{
	struct select_names names;
	int result = select_ask(ctl, in->args, in->arg_count, &names);

	if (result != CTL_OK)
		return result;
	if (question != NULL)
		result = select_confirm(ctl, &names, question);
	if (result == CTL_OK)
		result = power_run(ctl, &names, order);
	select_names_fini(&names);
	return result;
}

static int cmd_power_status(struct ctl *ctl, const struct invocation *in)
{
	struct power_order order = {.action = PXE__POWER_ACTION__POWER_STATUS};

	return run(ctl, in, &order, NULL);
}

static int start(
	struct ctl *ctl, const struct invocation *in, Pxe__PowerAction action, const char *question)
{
	struct power_order order = {.action = action, .pxe = command_flag(in, "pxe")};
	int result = power_run_options(ctl, in, &order);

	order.again = action == PXE__POWER_ACTION__POWER_CYCLE && command_flag(in, "again");
	return result == CTL_OK ? run(ctl, in, &order, question) : result;
}

static int cmd_power_on(struct ctl *ctl, const struct invocation *in)
{
	return start(ctl, in, PXE__POWER_ACTION__POWER_ON, NULL);
}

static int cmd_power_cycle(struct ctl *ctl, const struct invocation *in)
{
	return start(ctl, in, PXE__POWER_ACTION__POWER_CYCLE, "power-cycled");
}

static int cmd_power_off(struct ctl *ctl, const struct invocation *in)
{
	struct power_order order = {.action = PXE__POWER_ACTION__POWER_OFF};

	return run(ctl, in, &order, "powered off");
}

/* ---- login */

static int ask_password(const struct ctl *ctl, char ret_line[PASSWORD_BYTES])
{
	FILE *terminal = fopen("/dev/tty", "r+e");

	if (terminal == NULL)
		return ctl_fail(ctl, CTL_USAGE,
			"there is no terminal to ask for the password: give --password-file FILE");
	(void)hidden_line(terminal, "BMC password", ret_line, PASSWORD_BYTES);
	fclose(terminal);
	return CTL_OK;
}

/* Its first line; never from an argument, which everybody on the machine can read. */
static int get_password(
	const struct ctl *ctl, const struct invocation *in, char ret_line[PASSWORD_BYTES])
{
	const char *file = command_text(in, "password-file");
	char *text;
	int result = CTL_OK;

	ret_line[0] = '\0';
	if (file == NULL) {
		result = ask_password(ctl, ret_line);
	} else if (strcmp(file, "-") == 0) {
		if (fgets(ret_line, PASSWORD_BYTES, stdin) == NULL)
			ret_line[0] = '\0';
	} else {
		result = hidden_file(ctl, file, &text);
		if (result != CTL_OK)
			return result;
		snprintf(ret_line, PASSWORD_BYTES, "%s", text);
		sodium_memzero(text, strlen(text));
		free(text);
	}
	ret_line[strcspn(ret_line, "\r\n")] = '\0';
	if (result == CTL_OK && ret_line[0] == '\0')
		result = ctl_fail(ctl, CTL_USAGE, "the password is empty");
	return result;
}

static int cmd_power_login(struct ctl *ctl, const struct invocation *in)
{
	Pxe__PowerLogin login = PXE__POWER_LOGIN__INIT;
	struct power_order order = {.login = &login};
	const char *user = command_text(in, "user");
	char password[PASSWORD_BYTES] = "";
	int result = CTL_OK;

	if ((user == NULL || user[0] == '\0') != command_flag(in, "remove"))
		return ctl_fail(ctl, CTL_USAGE,
			"give either --user NAME to store a login, or --remove to remove it");
	ctl->reads_newest = true; /* the controller may just have been set */
	if (user != NULL) {
		login.user = (char *)(uintptr_t)user; /* only read */
		login.password = password;
		result = get_password(ctl, in, password);
	}
	if (result == CTL_OK)
		result = run(ctl, in, &order, NULL);
	sodium_memzero(password, sizeof password);
	return result;
}

#define PXE_OPTION                                                                                 \
	{                                                                                          \
		"pxe", NULL, false,                                                                \
			"boot from the network this time, regardless of the firmware's boot order" \
	}

static const struct command_option power_cycle_options[] = {
	PXE_OPTION,
	POWER_BOOT_MODE_OPTION,
	POWER_BATCH_OPTION,
	{"again", NULL, false, "also reset the hosts that may be writing a disk"},
};

static const struct command_option power_start_options[] = {
	PXE_OPTION,
	POWER_BOOT_MODE_OPTION,
	POWER_BATCH_OPTION,
};

static const struct command_option power_login_options[] = {
	{"user", "NAME", false, "user name on the BMCs"},
	{"password-file", "FILE", false,
		"file whose first line is the password, or - for standard input (default: a "
		"prompt)"},
	{"remove", NULL, false, "remove the stored login instead"},
};

const struct command power_commands[] = {
	{"host", "power status", "HOST ...", 1, COMMAND_ARGS_MAX, "show whether machines are on",
		"Queries their BMCs. To set one up: host set NAME --bmc URL, then host power "
		"login NAME.",
		"  pxectl host power status 'n[01-40]'", NO_OPTIONS, cmd_power_status},
	{"host", "power on", "HOST ...", 1, COMMAND_ARGS_MAX, "power machines on",
		"Uses their BMCs. Machines without a BMC are powered on by Wake-on-LAN, which "
		"works only on the nodes' own segment.",
		"  pxectl host power on 'n[01-40]' --batch 5", OPTIONS(power_start_options),
		cmd_power_on},
	{"host", "power off", "HOST ...", 1, COMMAND_ARGS_MAX,
		"power machines off immediately; asks first",
		"This cuts the power: operating systems are not shut down.",
		"  pxectl host power off n07", NO_OPTIONS, cmd_power_off},
	{"host", "power cycle", "HOST ...", 1, COMMAND_ARGS_MAX,
		"power machines off and on again; asks first",
		"Machines that are off are powered on. Operating systems are not shut down.",
		"  pxectl host power cycle n07 --pxe", OPTIONS(power_cycle_options),
		cmd_power_cycle},
	{"host", "power login", "HOST ...", 1, COMMAND_ARGS_MAX,
		"store the login that the nodes use for machines' BMCs",
		"The login is tested before it is stored. The nodes store it encrypted and never "
		"reveal it. With Redfish, they also pin the BMC's public key: if its certificate "
		"changes, set the login again.",
		"  pxectl host set n07 --bmc redfish://10.0.9.7\n"
		"  pxectl host power login n07 --user admin",
		OPTIONS(power_login_options), cmd_power_login},
	{0},
};
