/* deploy/pages/reference.c: prints the manual's reference pages from the product's own tables: settings,
 * node.yaml, commands, template values, metrics and ports. It also prints the files of deploy/firewall.
 * tests/checks/docs.py checks that all of them are current.
 * With the argument "fields", it prints the field table as GET /fields does. */
#include "ctl/commands.h"
#include "ctl/preflight/port_table.h"
#include "node/manage/admin/status/admin_metrics.h"
#include "node/manage/api/route/api_form.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/cred/node_conf.h"
#include "proto/template/template_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A form feed and a line with the file's name precede each page. */
static void begin_page(const char *name, const char *title)
{
	printf("\f%s.md\n# %s\n\n"
	       "<!-- tests/checks/docs.py --write generates this page with deploy/pages/reference.c. -->\n",
		name, title);
}

/* Text of a table's cell: '|' would end it, "<" begin HTML. */
static void put_cell(const char *text)
{
	for (const char *c = text; *c != '\0'; c++)
		if (*c == '|')
			fputs("\\|", stdout);
		else if (*c == '<')
			fputs("&lt;", stdout);
		else
			putchar(*c == '\n' ? ' ' : *c);
}

static void put_option(const struct command_option *option)
{
	printf("| `--%s%s", option->name, option->value == NULL ? "" : " ");
	put_cell(option->value == NULL ? "" : option->value);
	printf("`%s | ", option->many ? " ..." : "");
	put_cell(option->help);
	puts(" |");
}

/* ---- settings */

static const struct {
	unsigned of;
	const char *title; /* "Hosts" */
	const char *place; /* in a site file */
	const char *given; /* in a command, and what stands there before a name */
	const char *before;
} objects[] = {{OF(SETTINGS), "Cluster", "`cluster:`", "`cluster set`", ""},
	{OF(SUBNET), "Subnets", "`subnets:`", "option", "--"},
	{OF(POOL), "Pools", "`pools:` of a subnet", "option", "--"},
	{OF(GROUP), "Groups", "`groups:`", "option", "--"},
	{OF(HOST), "Hosts", "`hosts:`", "option", "--"},
	{OF(PROFILE), "Profiles", "`profiles:`", "option", "--"},
	{OF_MENU, "Menus of profiles", "`menu:` of a profile", "option", "--"},
	{OF_QUIRKS, "Quirks", "`quirks:` of the cluster, a subnet, a group or a host",
		"`--quirk`, `quirk.`", ""}};
#define OBJECTS (sizeof objects / sizeof objects[0])

static void put_field(const struct field *field, const char *before)
{
	const char *between = before[0] != '\0' ? " " : field_is_map(field) ? "." : "=";
	char buffer[FIELD_DEFAULT_BYTES];
	const char *value = field_default(field, buffer);

	printf("| `%s%s%s", before, field->option, between);
	put_cell(field_syntax(field));
	fputs("` | ", stdout);
	if (field->key != NULL)
		printf("`%s`", field->key);
	fputs(" | ", stdout);
	if (value == NULL && field->usual != NULL && strcmp(field->usual, "default") != 0)
		value = field->usual;
	put_cell(value != NULL ? value : "");
	fputs(" | ", stdout);
	put_cell(field->help);
	puts(" |");
}

static void put_settings(void)
{
	begin_page("settings", "Settings");
	puts("\nThe settings that `add`, `set` and `cluster set` accept, with their keys in a "
	     "[site file](site-file.md).\n`pxectl option list` shows the DHCP options.");
	for (size_t i = 0; i < OBJECTS; i++) {
		const struct field *field = NULL;
		printf("\n## %s\n\nIn a site file: %s.\n\n| %s | site file | default | description |\n"
		       "|---|---|---|---|\n",
			objects[i].title, objects[i].place, objects[i].given);
		while ((field = field_next(objects[i].of, field)) != NULL)
			if (field->option != NULL)
				put_field(field, objects[i].before);
	}
}

/* ---- node.yaml */

#define TEXT_OF(number)   #number
#define ON_SERVE_IP(port) "`serve_ip`:" TEXT_OF(port)

static const struct {
	const char *key;
	const char *fallback; /* NULL: the value that node_conf_init() sets */
	const char *help;
} node_keys[] = {
	{"name", "required", "the node's name; do not change"},
	{"id", "required", "the node's number, assigned by the cluster; do not change"},
	{"cluster_id", "required", "the cluster's identifier; do not change"},
	{"interface", "required", "the boot interface, on which the node answers DHCP"},
	{"serve_ip", "required",
		"the node's address on the boot interface; with an IPv6 address, it serves only IPv6"},
	{"peer", ON_SERVE_IP(NODE_CONF_PEER_PORT), "ADDRESS:PORT for replication between nodes"},
	{"api", ON_SERVE_IP(NODE_CONF_API_PORT), "ADDRESS:PORT for remote pxectl"},
	{"join", ON_SERVE_IP(NODE_CONF_JOIN_PORT), "ADDRESS:PORT for nodes that join"},
	{"http_port", NULL, "HTTP port for boot files and metrics"},
	{"tftp_port", NULL, "TFTP port; PXE ROMs support only the default"},
	{"tftp_single_port", NULL, "yes: also send data from that port, for clients behind NAT"},
	{"data", NULL, "directory for the Raft log, the state and images"},
	{"keys", NULL, "directory for the node's keys"},
	{"socket", NULL, "unix socket for local pxectl"},
	{"log_level", NULL, "error, warn, info, or debug, which also logs each DISCOVER and OFFER"},
};

static void put_node_key(const char *key, const char *value)
{
	for (size_t i = 0; i < ARRAY_COUNT(node_keys); i++) {
		if (strcmp(node_keys[i].key, key) != 0)
			continue;
		printf("| `%s` | %s | %s |\n", key,
			node_keys[i].fallback != NULL ? node_keys[i].fallback : value,
			node_keys[i].help);
		return;
	}
	fprintf(stderr, "reference: the key '%s' of node.yaml is missing from node_keys\n", key);
	exit(1);
}

/* The keys and defaults come from a formatted node.yaml, so a new key cannot be overlooked. */
static void put_node_conf(void)
{
	char text[NODE_CONF_TEXT_MAX], key[32], value[256], *rest;
	struct node_conf conf;

	node_conf_init(NODE_CONF_DIRECTORY, &conf);
	/* Empty values would be omitted. */
	conf.name[0] = conf.interface[0] = 'x';
	conf.peer_address[0] = conf.api_address[0] = conf.join_address[0] = 'x';
	if (node_conf_format(&conf, text, sizeof text) < 0)
		abort();
	puts("\n## node.yaml\n\n"
	     "`" NODE_CONF_DIRECTORY "/" NODE_CONF_FILE "` has the local settings of one node. "
	     "`cluster init` and `cluster join` write it.\n"
	     "After editing it, run `pxed --check` and restart the node. After changing an address, "
	     "also run `pxectl node set NAME --address IP` on another node.\n\n"
	     "| key | default | description |\n|---|---|---|");
	for (char *line = strtok_r(text, "\n", &rest); line != NULL;
		line = strtok_r(NULL, "\n", &rest))
		if (sscanf(line, "%31[a-z0-9_]: %255s", key, value) == 2)
			put_node_key(key, value);
}

/* ---- metrics */

/* The metrics of a cluster that has one of everything. The caller frees the text. */
static char *sample_metrics(void)
{
	static const struct timeline_counts boots = {.count = 1};
	static const Pxe__Once arming = PXE__ONCE__INIT;
	static const struct admin_installations installations = {
		.forgotten = {&arming}, .forgotten_count = 1};
	Pxe__Status status = PXE__STATUS__INIT;
	Pxe__NodeStatus node = PXE__NODE_STATUS__INIT;
	Pxe__PoolStatus pool = PXE__POOL_STATUS__INIT;
	Pxe__Limit limit = PXE__LIMIT__INIT;
	Pxe__ServiceAddress service = PXE__SERVICE_ADDRESS__INIT;
	Pxe__Problem problem = PXE__PROBLEM__INIT;
	Pxe__Outage outage = PXE__OUTAGE__INIT;
	Pxe__NodeCondition condition = PXE__NODE_CONDITION__INIT;

	node.n_conditions = 1;
	node.conditions = (Pxe__NodeCondition *[]){&condition};
	status.n_nodes = status.n_pools = status.n_service = status.n_limits = 1;
	problem.outage = &outage;
	status.n_problems = 1;
	status.problems = (Pxe__Problem *[]){&problem};
	status.limits = (Pxe__Limit *[]){&limit};
	status.nodes = (Pxe__NodeStatus *[]){&node};
	status.pools = (Pxe__PoolStatus *[]){&pool};
	status.service = (Pxe__ServiceAddress *[]){&service};
	while (admin_metrics_counter_at(status.n_counters) != NULL)
		status.n_counters++;
	Pxe__Counter *counters = mem_calloc(status.n_counters, sizeof *counters);
	status.counters = mem_calloc(status.n_counters, sizeof(Pxe__Counter *));
	for (size_t i = 0; i < status.n_counters; i++) {
		pxe__counter__init(&counters[i]);
		counters[i].name = mem_strdup(admin_metrics_counter_at(i));
		status.counters[i] = &counters[i];
	}
	char *text = admin_metrics_format(&status, 0, &boots, &installations);
	if (text == NULL)
		abort();
	for (size_t i = 0; i < status.n_counters; i++)
		free(counters[i].name);
	free(status.counters);
	free(counters);
	return text;
}

/* The label names of one sample: NAME{a="",b=""} 0 */
static void put_labels(const char *sample)
{
	for (const char *at = strchr(sample, '{'); at != NULL; at = strchr(at + 1, ','))
		printf("%s`%.*s`", *at == ',' ? ", " : "", (int)strcspn(at + 1, "="), at + 1);
}

static void put_metrics(void)
{
	char *text = sample_metrics();
	char name[128], help[512], type[16], sample[512];

	begin_page("metrics", "Metrics");
	puts("\nEach node exports these at `http://NODE/metrics`; see "
	     "[Monitoring](monitoring.md#metrics).\n\n"
	     "| metric | type | labels | description |\n|---|---|---|---|");
	for (const char *at = text; (at = strstr(at, "# HELP ")) != NULL; at++) {
		if (sscanf(at, "# HELP %127s %511[^\n] # TYPE %*s %15s %511[^\n]", name, help, type,
			    sample) != 4)
			abort();
		printf("| `%s` | %s | ", name, type);
		put_labels(sample);
		fputs(" | ", stdout);
		put_cell(help);
		puts(" |");
	}
	free(text);
}

/* ---- commands */

/* Where the settings are that a command takes besides its options. */
static void put_fields_of(const struct command *command)
{
	bool any = false;

	for (size_t i = 0; i < OBJECTS; i++) {
		char anchor[32];
		if ((command->fields & objects[i].of) == 0)
			continue;
		snprintf(anchor, sizeof anchor, "%s", objects[i].title);
		for (char *c = anchor; *c != '\0'; c++)
			*c = *c == ' ' ? '-' : (char)(*c >= 'A' && *c <= 'Z' ? *c + 32 : *c);
		printf("%s[%s](settings.md#%s)", any ? ", " : "\nSettings: ", objects[i].title,
			anchor);
		any = true;
	}
	if (any)
		puts("");
}

/* "Add a subnet." */
static void put_sentence(const char *text)
{
	putchar(text[0] >= 'a' && text[0] <= 'z' ? text[0] - 32 : text[0]);
	printf("%s.\n", text + 1);
}

static void put_command(const struct command *command)
{
	printf("\n## %s%s%s\n\n`pxectl %s%s%s%s%s`\n\n", command->noun,
		command->verb == NULL ? "" : " ", command->verb == NULL ? "" : command->verb,
		command->noun, command->verb == NULL ? "" : " ",
		command->verb == NULL ? "" : command->verb, command->args[0] == '\0' ? "" : " ",
		command->args);
	put_sentence(command->help);
	if (command->more != NULL)
		printf("%s\n", command->more);
	put_fields_of(command);
	for (size_t i = 0; i < command->option_count; i++) {
		if (i == 0)
			puts("\n| option | description |\n|---|---|");
		put_option(&command->options[i]);
	}
	if (command->example != NULL) {
		puts("");
		for (const char *line = command->example; *line != '\0';) {
			size_t length = strcspn(line, "\n");
			printf("  %.*s\n", (int)length, line);
			line += length + (line[length] == '\n');
		}
	}
}

/* Returns true for the first command of each noun that has verbs. */
static bool begins_noun(const struct command *command)
{
	for (const struct command *other = commands_table()->commands; other < command; other++)
		if (other->verb != NULL && strcmp(other->noun, command->noun) == 0)
			return false;
	return command->verb != NULL;
}

static void put_noun(const char *noun)
{
	char name[64], title[64];

	snprintf(name, sizeof name, "pxectl-%s", noun);
	snprintf(title, sizeof title, "pxectl %s", noun);
	begin_page(name, title);
	puts("\nSee also the [global options](pxectl.md#global-options) and the "
	     "[exit codes](pxectl.md#exit-codes).");
	for (size_t i = 0; i < commands_table()->count; i++)
		if (strcmp(commands_table()->commands[i].noun, noun) == 0)
			put_command(&commands_table()->commands[i]);
}

static const struct {
	enum ctl_exit code;
	const char *means;
} exits[] = {
	{CTL_OK, "success"},
	{CTL_NO, "negative result: the cluster is unhealthy, files differ, or no event occurred"},
	{CTL_USAGE, "invalid usage or value, or a dangerous command was not confirmed"},
	{CTL_UNREACHABLE, "no node is reachable"},
	{CTL_NO_QUORUM, "the cluster has no quorum"},
	{CTL_NOT_ALLOWED, "permission denied"},
	{CTL_NOT_FOUND, "the object does not exist"},
	{CTL_CONFLICT, "the object already exists, is in use, or was changed concurrently"},
	{CTL_UNKNOWN,
		"timed out with an unknown outcome; a retry is safe, but check the power state "
		"before you repeat a power command"},
	{CTL_REFUSED, "the request was refused, or an error occurred on this host"},
	{CTL_NO_RESULT,
		"an erasing one-time boot has ended with an [unknown result](boot-status.md#unknown-results); "
		"a retry erases the machine again"},
};

static void put_conventions(void)
{
	puts("\n## Global options\n\n| option | description |\n|---|---|");
	for (size_t i = 0; i < command_global_count; i++)
		put_option(&command_globals[i]);
	puts("\nOn a terminal, tables wrap long cells, and columns that do not fit go below their "
	     "row. In a pipe or with `-o wide`, each row is one line.");
	puts("\n## Exit codes\n\n| code | meaning |\n|---|---|");
	for (size_t i = 0; i < sizeof exits / sizeof exits[0]; i++)
		printf("| %d | %s |\n", exits[i].code, exits[i].means);
}

static void put_commands(void)
{
	const struct command *commands = commands_table()->commands;
	size_t count = commands_table()->count;

	begin_page("pxectl", "Commands");
	puts("\nThis page has the commands of one word, such as `pxectl status`, and what all "
	     "commands share. Each noun has its own page.\n\n## Further pages\n");
	for (size_t i = 0; i < count; i++)
		if (begins_noun(&commands[i]))
			printf("- [pxectl %s](pxectl-%s.md)\n", commands[i].noun, commands[i].noun);
	put_conventions();
	for (size_t i = 0; i < count; i++)
		if (commands[i].verb == NULL)
			put_command(&commands[i]);
	for (size_t i = 0; i < count; i++)
		if (begins_noun(&commands[i]))
			put_noun(commands[i].noun);
}

/* ---- templates */

static void put_template_values(void)
{
	const struct template_name *name;

	begin_page("template-values", "Template values");
	puts("\nThese are available in kernel arguments, scripts and templates. Your own variables are "
	     "`{{vars.NAME}}`.\n\n| name | value |\n|---|---|");
	for (size_t i = 0; (name = template_name_at(i)) != NULL; i++) {
		printf("| `{{%s}}` | ", name->name);
		put_cell(name->help);
		puts(" |");
	}
}

/* ---- ports */

#define FIREWALL_TITLE "pxecluster node"
#define FIREWALL_SUMMARY                                                                           \
	"Network boot server with DHCP, TFTP, HTTP, NFS, syslog, replication and management"
#define FIREWALL_ORIGIN "Generated from ctl/preflight/port_table.c by tests/checks/docs.py."

static void put_ports(void)
{
	begin_page("ports", "Ports");
	puts("\nThe firewalld service and the ufw profile `pxecluster` have all of these ports. "
	     "[Requirements](requirements.md#ports) says how to open them.\n\n"
	     "| port on the node | source | purpose |\n|---|---|---|");
	for (const struct port_row *row = port_table; row < port_table + PORT_COUNT; row++)
		printf("| %u/%s | %s | %s |\n", row->number, port_table_protocol(row->protocol),
			row->clients, row->purpose);
}

static void put_firewalld_service(void)
{
	puts("\f../firewall/pxecluster.xml\n<?xml version=\"1.0\" encoding=\"utf-8\"?>\n"
	     "<!-- " FIREWALL_ORIGIN " -->\n<service>\n  <short>" FIREWALL_TITLE "</short>\n"
	     "  <description>" FIREWALL_SUMMARY "</description>");
	for (const struct port_row *row = port_table; row < port_table + PORT_COUNT; row++)
		printf("  <port protocol=\"%s\" port=\"%u\"/>\n",
			port_table_protocol(row->protocol), row->number);
	puts("</service>");
}

static void put_ufw_profile(void)
{
	puts("\f../firewall/pxecluster\n# " FIREWALL_ORIGIN "\n[pxecluster]\ntitle=" FIREWALL_TITLE
	     "\ndescription=" FIREWALL_SUMMARY);
	for (const struct port_row *row = port_table; row < port_table + PORT_COUNT; row++)
		printf("%s%u/%s", row == port_table ? "ports=" : "|", row->number,
			port_table_protocol(row->protocol));
	putchar('\n');
}

int main(int argc, char **argv)
{
	if (argc == 2 && strcmp(argv[1], "fields") == 0)
		return json_dumpf(api_form_fields(), stdout, 0) == 0 && fflush(stdout) == 0 ? 0 : 1;
	put_settings();
	put_node_conf();
	put_commands();
	put_template_values();
	put_metrics();
	put_ports();
	put_firewalld_service();
	put_ufw_profile();
	return fflush(stdout) == 0 ? 0 : 1;
}
