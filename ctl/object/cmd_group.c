/* group show: the group's settings, and the machines that belong to it. */
#include "ctl/cli/command.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/matching.h"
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
	size_t count;
};

/* ---- lines of names */

static void begin_names(struct members *members, const char *key)
{
	members->key = key;
	members->line[0] = '\0';
	members->count = 0;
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
	members->count++;
}

static void end_names(const struct members *members)
{
	show_pair(members->ctl, members->key, members->count > 0 ? members->line : "none");
}

/* ---- the command */

/* Hosts by their name, other machines by their hardware address. */
static void print_matching(struct members *members, struct matching *matching)
{
	const Pxe__ObjectList *hosts = members->hosts, *seen = matching->machines;
	char mac[SHOW_BYTES];

	begin_names(members, "matching");
	for (size_t i = 0; i < hosts->n_hosts; i++)
		if (matching_has_host(matching, hosts->hosts[i]) &&
			!msg_host_names_group(hosts->hosts[i], members->group))
			add_name(members, hosts->hosts[i]->name);
	for (size_t i = 0; i < seen->n_machines; i++)
		if (matching_has_machine(matching, i))
			add_name(members, show_mac(&seen->machines[i]->mac, mac));
	end_names(members);
	matching_note_limits(members->ctl, matching);
}

static int print_members(struct members *members)
{
	const Pxe__ObjectList *hosts = members->hosts;
	struct matching matching;
	int result = matching_init(members->ctl, members->group, &matching);

	begin_names(members, "members");
	for (size_t i = 0; i < hosts->n_hosts; i++)
		if (msg_host_names_group(hosts->hosts[i], members->group))
			add_name(members, hosts->hosts[i]->name);
	end_names(members);
	if (matching.match != NULL)
		print_matching(members, &matching);
	matching_fini(&matching);
	return result;
}

static int cmd_group_show(struct ctl *ctl, const struct invocation *in)
{
	struct members members = {.ctl = ctl, .group = in->args[0]};
	int result = objects_show(ctl, in);

	if (result != CTL_OK || ctl->format == CTL_JSON)
		return result;
	result = client_objects(ctl, KIND(HOST), "", &members.hosts);
	return result != CTL_OK ? result : print_members(&members);
}

const struct command group_commands[] = {
	{"group", "show", "NAME", 1, 1, "show one group and its members",
		"\"members\" are the hosts that name the group. \"matching\" are other hosts and "
		"machines that satisfy --match, based on their declaration and their last "
		"request.",
		NULL, NO_OPTIONS, cmd_group_show},
	{0},
};
