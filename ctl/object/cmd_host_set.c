/* host set */
#include "ctl/client/select.h"
#include "ctl/object/hosts_change.h"
#include "ctl/object/objects.h"

static void note_group_lock(struct ctl *ctl, const char *name)
{
	const Pxe__ObjectList *list;

	if (client_try_objects_with(ctl, KIND(HOST), name, CLIENT_LOCKS, &list) != CTL_OK ||
		list->n_hosts != 1 || list->hosts[0]->locked)
		return;
	const char *lock = client_list_lock(list, list->hosts[0]->name);

	if (lock != NULL)
		ctl_hint(ctl, "host %s is still locked by %s", name, lock);
}

static int cmd_host_set(struct ctl *ctl, const struct invocation *in)
{
	if (in->given_count == 0)
		return objects_fail_unchanged(ctl, in);
	const int result = hosts_change_run(ctl, in, HOSTS_ACTION(SET));

	if (result == CTL_OK && command_text(in, "locked") != NULL && in->arg_count == 1 &&
		select_is_plain(in->args[0]))
		note_group_lock(ctl, in->args[0]);
	return result;
}

static const struct command_option options[] = {
	{"add-group", "GROUP,GROUP", true, "join these groups, and stay in the others"},
	{"remove-group", "GROUP,GROUP", true, "leave these groups, and stay in the others"},
};

const struct command host_set_commands[] = {
	{"host", "set", "NAME ...", 1, COMMAND_ARGS_MAX,
		"change the given settings, keep all others",
		SELECT_MATCHING_HELP
		" Several hosts are changed in one step: all of them, or none. An option that takes a list, such as --group, replaces the whole list.",
		"  pxectl host set n07 --ip 10.20.0.117\n"
		"  pxectl host set n07 --add-group gpu\n"
		"  pxectl host set 'n[01-16]' --profile debian12",
		options, ARRAY_COUNT(options), OF(HOST), NULL, cmd_host_set},
	{0},
};
