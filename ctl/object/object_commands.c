/* The commands that ctl/object/objects.h implements for every kind of object. */
#include "ctl/client/select.h"
#include "ctl/object/hosts_change.h"
#include "ctl/object/objects.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"

static int cmd_host_remove(struct ctl *ctl, const struct invocation *in)
{
	return hosts_change_run(ctl, in, HOSTS_ACTION(REMOVE));
}

static const struct command_option profile_show_options[] = {
	{"template", "NAME", false, "print this template as it is stored"},
};

/* Those that have more to say than the generic rows below. */
const struct command object_commands[] = {
	{"subnet", "add", "NAME CIDR", 2, 2, "add a subnet",
		"In an IPv6 /64 without a pool, each machine gets an address that is derived from its MAC address.",
		"  pxectl subnet add lab 10.20.0.0/22 --gateway 10.20.0.1 \\\n"
		"      --dns 10.20.0.2 --lease 1h\n"
		"  pxectl subnet add lab6 2001:db8:20::/64 --dns 2001:db8:20::2",
		FIELDS(OF(SUBNET)), objects_add},
	{"subnet", "set", "NAME", 1, 1, "change the given settings, keep all others", NULL,
		"  pxectl subnet set lab --lease 2h --option root-path=/srv/nfs \\\n"
		"      --quirk broadcast=yes",
		FIELDS(OF(SUBNET)), objects_set},
	{"pool", "add", "NAME", 1, 1, "add a range of addresses for machines without a reservation",
		NULL,
		"  pxectl pool add lab --subnet lab --range 10.20.2.0-10.20.3.199 \\\n"
		"      --exclude 10.20.2.7\n"
		"  pxectl pool add guests --subnet lab \\\n"
		"      --range 10.20.3.200-10.20.3.254 --only unknown",
		FIELDS(OF(POOL)), objects_add},
	{"group", "add", "NAME", 1, 1, "add a group of machines that share settings",
		"A machine belongs to the group if it matches every KEY of --match; if a KEY has "
		"several values, one of them must match. Patterns may contain * and ?. Without "
		"--match, only hosts that name the group belong to it. Later scopes override "
		"earlier ones: cluster, subnet, pool, groups in their order, host. Pools can "
		"name the groups 'known' and 'unknown' even if you have not added them. To give "
		"their machines settings, add these groups with --match known=yes or known=no.",
		"  pxectl group add unknown-clients --match known=no \\\n"
		"      --profile discover --lease 5m\n"
		"  pxectl group add dell --match 'mac=d4:be:d9:*' --match arch=uefi-x64 \\\n"
		"      --option mtu=9000\n"
		"  pxectl group add phones --match 'vendor-class=Cisco*' \\\n"
		"      --option 150=ip:10.20.0.11",
		FIELDS(OF(GROUP)), objects_add},
	{"group", "set", "NAME", 1, 1, "change the given settings, keep all others",
		"New values of a KEY replace its old ones; other keys stay.",
		"  pxectl group set dell --match arch=none --order 20", FIELDS(OF(GROUP)),
		objects_set},
	{"host", "add", "NAME", 1, 1, "declare a machine as a host", NULL,
		"  pxectl host add n20 --mac 52:54:00:aa:00:20 --ip auto --profile debian12\n"
		"  pxectl host add db1 --mac d4:be:d9:00:10:01 --ip 10.20.0.50,2001:db8:20::50",
		FIELDS(OF(HOST)), objects_add},
	{"host", "remove", "NAME ...", 1, COMMAND_ARGS_MAX,
		"remove unlocked hosts with their secrets",
		SELECT_HELP
		" If several are selected, pxectl lists them and asks for confirmation.",
		"  pxectl host remove 'n[01-16]'", OPTIONS(command_force_options), cmd_host_remove},
	{"profile", "show", "NAME", 1, 1, "show one profile, or one of its templates", NULL, NULL,
		OPTIONS(profile_show_options), objects_show},
	{0},
};

static bool has_command(const struct command_table *table, const struct command *wanted)
{
	for (size_t i = 0; i < table->count; i++)
		if (strcmp(table->commands[i].noun, wanted->noun) == 0 &&
			strcmp(table->commands[i].verb, wanted->verb) == 0)
			return true;
	return false;
}

void objects_add_commands(struct command_table *table)
{
	for (const struct kind *kind = NULL; (kind = kind_next(kind)) != NULL;) {
		const char *noun = kind->noun, *plural = kind_plural(kind);
		unsigned of = field_of_type(kind->type);
		const struct command rows[] = {
			{noun, "list", "[PATTERN]", 0, 1, mem_printf("list %s", plural), NULL, NULL,
				NO_OPTIONS, objects_list},
			{noun, "show", "NAME", 1, 1, mem_printf("show one %s", noun), NULL, NULL,
				NO_OPTIONS, objects_show},
			{noun, "add", "NAME", 1, 1, mem_printf("add one %s", noun), NULL, NULL,
				FIELDS(of), objects_add},
			{noun, "set", "NAME", 1, 1,
				mem_strdup("change the given settings, keep all others"), NULL,
				NULL, FIELDS(of), objects_set},
			{noun, "remove", "NAME ...", 1, COMMAND_ARGS_MAX,
				mem_printf("remove %s; asks if they are in use", plural), NULL,
				NULL, OPTIONS(command_force_options), objects_remove},
		};

		for (size_t i = 0; i < ARRAY_COUNT(rows); i++)
			if (kind->columns != NULL && !has_command(table, &rows[i]))
				ARRAY_PUSH(table->commands, table->count, rows[i]);
			else
				free((void *)(uintptr_t)rows[i].help);
	}
}
