/* Assembles a machine's kernel command line. boot_vars.h declares these functions. */

#include "node/boot/vars/boot_root.h"
#include "node/boot/vars/boot_vars.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/boot.h"
#include "proto/rule/profile/args_copied.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* The unrendered arguments of the profile and the levels. Heap. */
static char *args_text(const struct boot_vars *vars)
{
	struct strbuf all = {0};

	if (boot_is_set(vars->choice->profile->args))
		strbuf_add(&all, vars->choice->profile->args);
	for (size_t i = 0; i < boot_args_level_count(vars); i++)
		if (boot_is_set(vars->levels.level[i].more_args))
			strbuf_item(&all, " ", "%s", vars->levels.level[i].more_args);
	return strbuf_take(&all);
}

bool boot_args_check(enum args_program program, const char *args, struct diag *ret_error)
{
	char text[DIAG_TEXT_BYTES];

	return args_check(program, args, text, sizeof text) ||
	       diag_fail(false, ret_error, CODE(args_invalid), "%s", text);
}

/* The initrds of Debian, Ubuntu, Arch and Alpine configure only IPv4 for these, and dracut waits for
 * an IPv4 lease. */
const char *boot_ip4_argument(const char *args)
{
	static const char *const known[] = {"ip=dhcp", "ip={{ip}}:", "boot=live", "boot=casper"};

	for (size_t i = 0; i < ARRAY_COUNT(known); i++) {
		size_t bytes = strlen(known[i]);

		for (const char *at = args; (at = strstr(at, known[i])) != NULL; at += bytes)
			if ((at == args || at[-1] == ' ') &&
				(at[bytes - 1] == ':' || at[bytes] == ' ' || at[bytes] == '\0'))
				return known[i];
	}
	return NULL;
}

/* For a cluster without IPv4. Returns -EINVAL with a message if the arguments require IPv4. */
static int boot_ip4_refuse(const char *args, struct diag *ret_error)
{
	const char *argument = boot_ip4_argument(args);

	/* A system that loads nothing from the network may start anyway. */
	if (argument == NULL || (strstr(args, "_url") == NULL && strstr(args, "server") == NULL &&
					strstr(args, "://") == NULL))
		return 0;
	return diag_fail(-EINVAL, ret_error, CODE(args_need_ip4),
		"the kernel argument %s requires IPv4, but the nodes and subnets have only IPv6. With a dracut "
		"initrd, use ip=dhcp6. If another server assigns IPv4 addresses, add its subnet "
		"with --dhcp off",
		argument);
}

int boot_vars_check_ip4(const struct boot_vars *vars, struct diag *ret_error)
{
	char *text = args_text(vars);
	int err = vars->is_ip6_only ? boot_ip4_refuse(text, ret_error) : 0;

	free(text);
	return err;
}

int boot_vars_render_args(const struct boot_vars *vars, char **ret_args, struct diag *ret_error)
{
	char *stored = args_text(vars), *text = boot_root_complete(vars, stored, ret_error);
	int err = text == NULL ? -EINVAL
			       : boot_vars_render(vars, "args", text + strspn(text, " "), ret_args,
					 NULL, ret_error);

	free(stored);
	free(text);
	if (err != 0)
		return err;
	const struct args_boot boot = {
		vars->choice->profile, vars->is_for_ipxe, vars->mac, vars->mac_dash, vars->ip};
	char *line = *ret_args;

	for (char *c = line; *c != '\0'; c++)
		*c = (unsigned char)*c < ' ' || *c == 0x7f ? ' ' : *c;
	*ret_args = args_copied_translate(&boot, line);
	free(line);
	return 0;
}
