/* deploy/pages/reference.c: prints deploy/docs/reference.md, made of the tables that pxectl and the nodes
 * go by: commands, fields, template variables. tests/docs.py holds the page against it. */
#include "ctl/commands.h"
#include "proto/template/template_names.h"

#include <stdio.h>
#include <string.h>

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
} objects[] = {{OF_CLUSTER, "Cluster", "`cluster:`", "`cluster set`", ""},
	{OF_SUBNET, "Subnets", "`subnets:`", "option", "--"},
	{OF_POOL, "Pools", "`pools:` of a subnet", "option", "--"},
	{OF_GROUP, "Groups", "`groups:`", "option", "--"},
	{OF_HOST, "Hosts", "`hosts:`", "option", "--"},
	{OF_PROFILE, "Profiles", "`profiles:`", "option", "--"},
	{OF_MENU, "Menus of profiles", "`menu:` of a profile", "option", "--"},
	{OF_QUIRKS, "Quirks", "`quirks:` of all but pools and profiles", "`--quirk`, `quirk.`",
		""}};
#define OBJECTS (sizeof objects / sizeof objects[0])

static void put_field(const struct field *field, const char *before)
{
	const char *between = before[0] != '\0' ? " " : field_is_map(field) ? "." : "=";

	printf("| `%s%s%s", before, field->option, between);
	put_cell(command_value(field));
	fputs("` | ", stdout);
	if (field->key != NULL)
		printf("`%s`", field->key);
	fputs(" | ", stdout);
	put_cell(field->help);
	puts(" |");
}

static void put_settings(void)
{
	puts("## Settings\n\n"
	     "What `add` and `set` take, and `cluster set`; the second column is the key in a "
	     "[site file](site-file.md).");
	for (size_t i = 0; i < OBJECTS; i++) {
		const struct field *field = NULL;
		printf("\n### %s\n\nIn a site file: %s.\n\n| %s | site file | what |\n|---|---|---|\n",
			objects[i].title, objects[i].place, objects[i].given);
		while ((field = field_next(objects[i].of, field)) != NULL)
			if (field->option != NULL)
				put_field(field, objects[i].before);
	}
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
		printf("%s[%s](#%s)", any ? ", " : "\nSettings: ", objects[i].title, anchor);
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
	printf("\n### %s%s%s\n\n`pxectl %s%s%s%s%s`\n\n", command->noun,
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
			puts("\n| option | what |\n|---|---|");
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

static void put_commands(void)
{
	puts("\n## Commands");
	for (size_t i = 0; i < commands_table()->count; i++)
		put_command(&commands_table()->commands[i]);
	puts("\n## Options of all commands\n\n| option | what |\n|---|---|");
	for (size_t i = 0; i < command_global_count; i++)
		put_option(&command_globals[i]);
}

/* ---- the rest */

static const struct {
	enum ctl_exit code;
	const char *means;
} exits[] = {{CTL_OK, "done"},
	{CTL_NO, "the answer is no: not healthy, files differ, nothing came"},
	{CTL_USAGE, "wrong usage or value, or a dangerous command that was not confirmed"},
	{CTL_UNREACHABLE, "no node answers"}, {CTL_NO_QUORUM, "no majority of the nodes"},
	{CTL_NOT_ALLOWED, "not allowed"}, {CTL_NOT_FOUND, "there is no such thing"},
	{CTL_CONFLICT, "it exists already, is in use, or was changed meanwhile"},
	{CTL_UNKNOWN,
		"timed out, perhaps done: run it again, it is safe; only if it switches power, look first"},
	{CTL_REFUSED, "refused, or an error of this machine"}};

static void put_rest(void)
{
	const struct template_name *name;

	puts("\n## Exit codes\n\n| code | meaning |\n|---|---|");
	for (size_t i = 0; i < sizeof exits / sizeof exits[0]; i++)
		printf("| %d | %s |\n", exits[i].code, exits[i].means);
	puts("\n## Variables of templates\n\n"
	     "In kernel arguments, scripts and files, with `{{vars.NAME}}` for variables of your "
	     "own:\n\n| name | value |\n|---|---|");
	for (size_t i = 0; (name = template_name_at(i)) != NULL; i++) {
		printf("| `{{%s}}` | ", name->name);
		put_cell(name->help);
		puts(" |");
	}
}

int main(void)
{
	puts("# Reference\n\n"
	     "Printed by `deploy/pages/reference.c` from the program's own tables; "
	     "`pxectl help COMMAND` shows the same. DHCP options: `pxectl option list`.\n");
	put_settings();
	put_commands();
	put_rest();
	return fflush(stdout) == 0 ? 0 : 1;
}
