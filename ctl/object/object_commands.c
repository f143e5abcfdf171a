/* The commands that ctl/object/objects.h implements for every kind of object. */
#include "ctl/client/select.h"
#include "ctl/object/objects.h"

#define LIST(noun)                                                                                 \
	{                                                                                          \
		noun, "list", "[PATTERN]", 0, 1, "list " noun "s", NULL, NULL, NO_OPTIONS,         \
			objects_list                                                               \
	}
#define SHOW(noun)                                                                                 \
	{                                                                                          \
		noun, "show", "NAME", 1, 1, "show one " noun, NULL, NULL, NO_OPTIONS, objects_show \
	}
#define REMOVE(noun)                                                                               \
	{                                                                                          \
		noun, "remove", "NAME ...", 1, COMMAND_ARGS_MAX,                                   \
			"remove " noun "s; asks if they are in use", NULL, NULL,                   \
			OPTIONS(command_force_options), objects_remove                             \
	}

static const struct command_option profile_show_options[] = {
	{"template", "NAME", false, "print this template as it is stored"},
};

const struct command object_commands[] = {
	LIST("subnet"),
	SHOW("subnet"),
	{"subnet", "add", "NAME CIDR", 2, 2, "add a subnet", NULL,
		"  pxectl subnet add lab 10.20.0.0/22 --gateway 10.20.0.1 "
		"--dns 10.20.0.2 --lease 1h",
		FIELDS(OF_SUBNET), objects_add},
	{"subnet", "set", "NAME", 1, 1, "change the given settings, keep all others", NULL,
		"  pxectl subnet set lab --lease 2h --option root-path=/srv/nfs --quirk "
		"broadcast=yes",
		FIELDS(OF_SUBNET), objects_set},
	REMOVE("subnet"),
	LIST("pool"),
	SHOW("pool"),
	{"pool", "add", "NAME", 1, 1, "add a range of addresses for machines without a reservation",
		NULL,
		"  pxectl pool add lab --subnet lab --range 10.20.2.0-10.20.3.199 "
		"--exclude 10.20.2.7\n"
		"  pxectl pool add guests --subnet lab "
		"--range 10.20.3.200-10.20.3.254 --only unknown",
		FIELDS(OF_POOL), objects_add},
	{"pool", "set", "NAME", 1, 1, "change the given settings, keep all others", NULL, NULL,
		FIELDS(OF_POOL), objects_set},
	REMOVE("pool"),
	LIST("group"),
	{"group", "add", "NAME", 1, 1, "add a group of machines that share settings",
		"A machine belongs to the group if it matches every KEY of --match; if a KEY has "
		"several values, one of them must match. Patterns may contain * and ?. Without "
		"--match, only hosts that name the group belong to it. Later scopes override "
		"earlier ones: cluster, subnet, pool, groups in their order, host. Pools can "
		"name the groups 'known' and 'unknown' even if you have not added them. To give "
		"their machines settings, add these groups with --match known=yes or known=no.",
		"  pxectl group add unknown --match known=no --profile discover --lease 5m\n"
		"  pxectl group add dell --match 'mac=d4:be:d9:*' --match arch=uefi-x64 "
		"--option mtu=9000\n"
		"  pxectl group add phones --match 'vendor-class=Cisco*' "
		"--option 150=ip:10.20.0.11",
		FIELDS(OF_GROUP), objects_add},
	{"group", "set", "NAME", 1, 1, "change the given settings, keep all others",
		"New values of a KEY replace its old ones; other keys stay.",
		"  pxectl group set dell --match arch=none --order 20", FIELDS(OF_GROUP),
		objects_set},
	REMOVE("group"),
	SHOW("host"),
	{"host", "add", "NAME", 1, 1, "declare a machine as a host", NULL,
		"  pxectl host add n20 --mac 52:54:00:aa:00:20 --ip auto --profile debian12",
		FIELDS(OF_HOST), objects_add},
	{"host", "remove", "NAME ...", 1, COMMAND_ARGS_MAX, "remove hosts; asks if they are in use",
		SELECT_HELP
		" If several are selected, pxectl lists them and asks for confirmation.",
		"  pxectl host remove 'n[01-16]'", OPTIONS(command_force_options), objects_remove},
	LIST("profile"),
	{"profile", "show", "NAME", 1, 1, "show one profile, or one of its templates", NULL, NULL,
		OPTIONS(profile_show_options), objects_show},
	REMOVE("profile"),
	{0},
};
