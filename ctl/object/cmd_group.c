/* group show: the group's settings, and the machines that belong to it. */
#include "ctl/cli/command.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/select.h"
#include "ctl/object/objects.h"
#include "proto/msg/msg_host.h"

#include <string.h>

#define GROUP_LINE_BYTES 86

struct members {
	struct ctl *ctl;
	const Pxe__ObjectList *hosts;
	const char *group;
	const char *key; /* of the line that is being filled */
	char line[GROUP_LINE_BYTES + 80];
};

/* ---- lines of names */

static void begin_names(struct members *members, const char *key)
{
	members->key = key;
	members->line[0] = '\0';
}

static void add_name(struct members *members, const char *name)
{
	size_t used = strlen(members->line);

	if (used > 0 && used + strlen(name) >= GROUP_LINE_BYTES) {
		show_pair(members->ctl, members->key, members->line);
		members->key = "";
		used = 0;
	}
	snprintf(members->line + used, sizeof members->line - used, "%s%.63s", used > 0 ? " " : "",
		name);
}

static void end_names(const struct members *members)
{
	show_pair(members->ctl, members->key, members->line[0] != '\0' ? members->line : "none");
}

/* ---- the command */

/* Hosts by their name, other machines by their hardware address. */
static int print_matching(struct members *members)
{
	const Pxe__ObjectList *hosts = members->hosts, *unknown;
	char mac[SHOW_BYTES];
	const int result = select_unknown_members(members->ctl, members->group, &unknown);

	if (result != CTL_OK)
		return result;
	begin_names(members, "matching");
	for (size_t i = 0; i < hosts->n_hosts; i++)
		if (!msg_host_names_group(hosts->hosts[i], members->group))
			add_name(members, hosts->hosts[i]->name);
	for (size_t i = 0; i < unknown->n_machines; i++)
		add_name(members, show_mac(&unknown->machines[i]->mac, mac));
	end_names(members);
	return CTL_OK;
}

static int print_members(struct ctl *ctl, const Pxe__Group *group)
{
	struct members members = {.ctl = ctl, .group = group->name};
	char word[RULE_NAME_MAX + 2];

	snprintf(word, sizeof word, "@%s", group->name);
	const int result = select_list(ctl, KIND(HOST), (const char *[]){word}, 1, &members.hosts);

	if (result != CTL_OK)
		return result;
	begin_names(&members, "members");
	for (size_t i = 0; i < members.hosts->n_hosts; i++)
		if (msg_host_names_group(members.hosts->hosts[i], group->name))
			add_name(&members, members.hosts->hosts[i]->name);
	end_names(&members);
	return group->match != NULL ? print_matching(&members) : CTL_OK;
}

static int cmd_group_show(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *list;
	int result = objects_show(ctl, in);

	if (result != CTL_OK || ctl->format == CTL_JSON)
		return result;
	result = client_objects(ctl, KIND(GROUP), in->args[0], &list);
	return result == CTL_OK && list->n_groups == 1 ? print_members(ctl, list->groups[0])
						       : result;
}

const struct command group_commands[] = {
	{"group", "show", "NAME", 1, 1, "show one group and its members",
		"\"members\" are the hosts that name the group. \"matching\" are other hosts and "
		"machines that satisfy --match, based on their declaration and their last "
		"request.",
		NULL, NO_OPTIONS, cmd_group_show},
	{0},
};
