#include "ctl/commands.h"

#include "ctl/cli/command.h"
#include "ctl/object/objects.h"
#include "proto/base/mem.h"
#include "proto/base/version.h"

#include <string.h>

static int cmd_version(struct ctl *ctl, const struct invocation *in)
{
	(void)in;
	if (ctl->format == CTL_JSON)
		fprintf(ctl->out, "{\"version\": \"%s\"}\n", PXE_VERSION);
	else
		fprintf(ctl->out, "pxectl %s\n", PXE_VERSION);
	return CTL_OK;
}

void commands_help(const struct ctl *ctl, const char *noun, const struct command *command)
{
	if (ctl->format == CTL_JSON)
		(void)ctl_print_document(ctl, command_json(commands_table(), noun, command));
	else
		command_help(ctl->out, commands_table(), noun, command);
}

static int cmd_help(struct ctl *ctl, const struct invocation *in)
{
	commands_help(ctl, in->arg_count > 0 ? in->args[0] : NULL, NULL);
	return CTL_OK;
}

static const struct command own_commands[] = {
	{"version", NULL, "", 0, 0, "print the version, as --version does", NULL, NULL, NO_OPTIONS,
		cmd_version},
	{"help", NULL, "[NOUN [VERB]]", 0, 2, "show this help", NULL, NULL, NO_OPTIONS, cmd_help},
	{0},
};

/* One array for each file that implements commands. */
#define GROUPS                                                                                     \
	add_os_commands, agent_commands, audit_commands, authority_commands, backup_commands,      \
		backup_list_commands, boot_commands, cluster_commands, cluster_set_commands,       \
		context_commands, create_commands, dns_commands, doctor_commands, drain_commands,  \
		group_commands, health_commands, host_commands, host_replace_commands,             \
		image_add_commands, image_commands, image_version_commands, import_commands,       \
		init_commands, join_commands, key_commands, lease_commands, lease_import_commands, \
		loaders_commands, machine_commands, node_commands, object_commands, once_commands, \
		option_commands, page_commands, power_commands, profile_commands,                  \
		profile_vars_commands, pull_commands, push_commands, recover_commands,             \
		remove_commands, restore_commands, rollout_commands, secret_commands,              \
		serve_commands, site_commands, status_commands, system_add_commands,               \
		system_commands, top_commands, upgrade_commands, webhook_commands
typedef const struct command command_group[];
extern command_group GROUPS;
static const struct command *const groups[] = {own_commands, GROUPS};

#define OBJECT_VERBS "list, show, add, set, remove"

/* The order of the help and the reference. A verb or a kind of object that is not listed comes last, and such a kind gets a topic of its own. */
static const struct {
	const char *noun, *verbs;
} order[] = {
	{"serve", ""},
	{"status", ""},
	{"health", ""},
	{"watch", ""},
	{"top", ""},
	{"doctor", ""},
	{"cluster",
		"create, init, adopt, token create, join, page, info, ca, set, upgrade, rotate-key, "
		"recover, known"},
	{"node", "list, remove, drain, undrain, set, step-down, promote, demote"},
	{"subnet", OBJECT_VERBS},
	{"pool", OBJECT_VERBS},
	{"group", OBJECT_VERBS},
	{"host",
		"list, show, add, adopt, set, rename, remove, known-hosts, power status, power on, "
		"power off, power cycle, power login"},
	{"profile", "list, show, vars, add, set, add-os, remove"},
	{"secret", "list, set, remove"},
	{"lease", "list, show, release, import"},
	{"validate", ""},
	{"diff", ""},
	{"apply", ""},
	{"export", ""},
	{"import", "dnsmasq, dhcpd, kea"},
	{"system", "add, list, check"},
	{"image", "push, add, list, show, tag, diff, pull, verify, gc, add-loaders, "
		  "add-agent, remove"},
	{"machine", "list, show, remove"},
	{"boot", "once, cancel, show, history, log, explain"},
	{"rollout", "list, show, pause, resume, cancel"},
	{"backup", "create, list, inspect, restore"},
	{"key", "list, show, add, set, confirm, revoke"},
	{"context", "list, add, use, remove, key"},
	{"audit", "list"},
	{"dns", "status, key set, key remove"},
	{"webhook", "list, show, add, remove, test"},
	{"option", "list"},
	{"version", ""},
	{"help", ""},
};

static const struct command_topic topics[] = {
	{"serve", "boot machines from an ISO, without a cluster"},
	{"status", "quorum, nodes, pools and what needs attention"},
	{"health, doctor", "find problems and suggest fixes"},
	{"top, watch", "the cluster and its boots as they happen"},
	{"cluster, node", "create a cluster, add nodes, open the web page"},
	{"subnet, pool", "networks, and the addresses that machines get"},
	{"host, group", "declared machines and their shared settings"},
	{"machine, lease", "machines that were seen, and their addresses"},
	{"system, image, profile", "add a system, its files, and how it boots"},
	{"boot, rollout", "what machines boot, and why; installations"},
	{"secret", "passwords and tokens for one-time boots"},
	{"apply, diff, validate, export", "keep the whole configuration in a file"},
	{"import", "migrate from dnsmasq, ISC dhcpd or Kea"},
	{"backup", "back up and restore the cluster"},
	{"key, context, audit", "remote access, and the audit log"},
	{"dns, webhook", "DNS updates; events for other programs"},
	{"option, version, help", "DHCP options by name; version and help"},
};

#define SUBNET  "subnet add, subnet set"
#define GROUP   "group add, group set"
#define HOST    "host add, host set"
#define PROFILE "profile add, profile set"

static const struct command_section sections[] = {
	{COMMAND_HELP_OPTIONS, "output", "output, report, quiet, no-header, color"},
	{COMMAND_HELP_OPTIONS, "connection",
		"node, dir, socket, context, endpoint, key, server-key, timeout"},
	{"serve", "network", "interface, range, gateway, dns, http-port"},
	{"serve", "boot", "args, no-menu, unattended, var, var-file, mirror"},
	{"cluster create", "cluster", "addresses, nodes, name, dhcp, gateway, dns"},
	{"cluster create", "boot", "args, var, var-file, mirror"},
	{"cluster create", "node", "interface, address, node-name, data, http-port"},
	{"cluster init", "cluster", "name, dhcp, server-id, service"},
	{"cluster init", "node",
		"interface, address, node-name, name-node, data, http-port, tftp-port"},
	{"cluster set", "DHCP", "dhcp, server-id, option, quirk, probe, unknown-per-s"},
	{"cluster set", "lease", "lease, lease-min, lease-max, offer, decline"},
	{"cluster set", "DNS", "domain, dns, dns-update"},
	{"cluster set", "boot", "profile, boot, var, files, menu-timeout, menu-default"},
	{"cluster set", "failover",
		"service, service-mac, http-takeover, mclt, reserve, known-percent"},
	{"cluster set", "server",
		"syslog, nfs, boot-interface-only, firewall-check, tftp-blksize, https, https-port, "
		"downloads, api, api-port"},
	{SUBNET, "network",
		"cidr, gateway, more-gateways, dns, domain, ntp, mtu, shared-network, interface"},
	{GROUP, "membership", "match, order"},
	{HOST, "identity", "mac, uuid, client-id, circuit, remote-id"},
	{HOST, "host", "ip, hostname, group, bmc"},
	{"host set", "membership", "add-group, remove-group"},
	{SUBNET ", " GROUP ", " HOST, "boot",
		"profile, boot, var, var-file, more-args, files, https-boot"},
	{SUBNET ", " GROUP ", " HOST, "installation",
		"vlan, device, addressing, default-route, bond, locked"},
	{SUBNET ", " GROUP ", " HOST, "DHCP",
		"dhcp, identify, lease, lease-min, lease-max, renew, rebind, option, quirk, ignore"},
	{SUBNET, "IPv6", "dhcpv6, adverts"},
	{PROFILE, "system",
		"title, image, kernel, initrd, args, iso, disk-image, mirror, local, uki, memory-mib"},
	{PROFILE, "diskless", "root, in-memory, by"},
	{PROFILE, "installation", "ends, erases, every-boot, time-limit"},
	{PROFILE, "template", "template, seed, var, var-file, accepts, secrets-by"},
	{PROFILE, "loader",
		"loader, next-server, server-name, chain, shim, own-ipxe, script, grub-script, "
		"pxelinux-script"},
	{PROFILE, "menu",
		"menu, menu-prompt, menu-timeout, menu-broadcast, menu-multicast, menu-item"},
	{"profile add-os", "system", "image, recipe, mirror, list"},
	{"profile add-os", "answer", "ask, answers, preseed, var, var-file, secret"},
	{"profile add-os", "boot", "args, chain, by, drivers, every-boot"},
	{"boot once", "power", "power-cycle, wake, boot-mode"},
	{"boot once", "rollout", "batch, parallel, canary, max-failures, skip-locked, again"},
	{"boot once", "result", "tries, within, time-limit, until, wait, detach"},
};

/* The commands that print something other than one report with -o json. NULL matches any word. */
static const struct {
	const char *noun, *verb;
	enum ctl_json json;
} json_forms[] = {
	/* Scripts may take any output of these for the answer, so a failure prints none. */
	{NULL, "list", CTL_JSON_OWN},
	{NULL, "show", CTL_JSON_OWN},
	{"status", NULL, CTL_JSON_OWN},
	{"health", NULL, CTL_JSON_OWN},
	{"doctor", NULL, CTL_JSON_OWN},
	{"watch", NULL, CTL_JSON_OWN},
	{"serve", NULL, CTL_JSON_OWN},
	{"top", NULL, CTL_JSON_OWN},
	{"validate", NULL, CTL_JSON_OWN},
	{"export", NULL, CTL_JSON_OWN},
	{"version", NULL, CTL_JSON_OWN},
	{"cluster", "info", CTL_JSON_OWN},
	{"cluster", "ca", CTL_JSON_OWN},
	{"profile", "vars", CTL_JSON_OWN},
	{"boot", "history", CTL_JSON_OWN},
	{"boot", "log", CTL_JSON_OWN},
	{"boot", "explain", CTL_JSON_OWN},
	{"backup", "inspect", CTL_JSON_OWN},
	{"dns", "status", CTL_JSON_OWN},
	{"host", "power status", CTL_JSON_OWN},
	/* These have always printed an object for each of several changes. */
	{NULL, "remove", CTL_JSON_SEQUENCE},
	{"boot", "once", CTL_JSON_SEQUENCE},
	{"image", "add-loaders", CTL_JSON_SEQUENCE},
};

static bool matches(const char *wanted, const char *word)
{
	return wanted == NULL || (word != NULL && strcmp(wanted, word) == 0);
}

enum ctl_json commands_json(const struct command *command)
{
	for (size_t i = 0; command != NULL && i < ARRAY_COUNT(json_forms); i++)
		if (matches(json_forms[i].noun, command->noun) &&
			matches(json_forms[i].verb, command->verb))
			return json_forms[i].json;
	return command != NULL ? CTL_JSON_REPORT : CTL_JSON_OWN;
}

static size_t noun_rank(const char *noun)
{
	size_t at = 0;

	while (at < ARRAY_COUNT(order) && strcmp(order[at].noun, noun) != 0)
		at++;
	return at;
}

static size_t rank(const struct command *command)
{
	const struct kind *kind = kind_of_noun(command->noun);
	size_t noun = noun_rank(command->noun), at = 0;
	const char *verbs = noun < ARRAY_COUNT(order) ? order[noun].verbs : OBJECT_VERBS;

	if (noun == ARRAY_COUNT(order) && kind != NULL)
		noun += kind->id;
	while (command->verb != NULL && verbs[at] != '\0') {
		size_t length = strcspn(verbs + at, ",");
		if (length == strlen(command->verb) &&
			strncmp(verbs + at, command->verb, length) == 0)
			break;
		at += length + strspn(verbs + at + length, ", ");
	}
	return noun << 16 | at;
}

static int compare(const void *a, const void *b)
{
	return (rank(a) > rank(b)) - (rank(a) < rank(b));
}

const struct command_table *commands_table(void)
{
	static struct command_topic all_topics[ARRAY_COUNT(topics) + KIND_MAX];
	static struct command_table table = {.topics = all_topics,
		.topic_count = ARRAY_COUNT(topics),
		.sections = sections,
		.section_count = ARRAY_COUNT(sections)};

	if (table.count > 0)
		return &table;
	for (size_t i = 0; i < ARRAY_COUNT(groups); i++)
		for (const struct command *command = groups[i]; command->noun != NULL; command++)
			ARRAY_PUSH(table.commands, table.count, *command);
	objects_add_commands(&table);
	ARRAY_SORT(table.commands, table.count, compare);
	memcpy(all_topics, topics, sizeof topics);
	for (const struct kind *kind = NULL; (kind = kind_next(kind)) != NULL;)
		if (kind->columns != NULL && noun_rank(kind->noun) == ARRAY_COUNT(order))
			all_topics[table.topic_count++] = (struct command_topic){
				kind->noun, mem_printf("manage %s", kind_plural(kind))};
	return &table;
}
