/* deploy/pages/pages.c: what is made of pxectl's table of commands when the product is built.
 *
 *   pages man        the manual page pxectl(1)
 *   pages commands   a line for each command, for deploy/completion/pxectl.bash
 */
#include "ctl/commands.h"
#include "proto/base/version.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

/* ---- the manual page */

/* Text as troff takes it: nothing in it is a request, and '-' is the one that is typed. Line ends
 * begin a new line, or are filled. */
static void put_text(const char *text, bool filled)
{
	bool at_start = true;

	for (const char *c = text; *c != '\0'; c++) {
		if (at_start && (*c == '.' || *c == '\''))
			fputs("\\&", stdout);
		at_start = *c == '\n';
		if (*c == '\\')
			fputs("\\e", stdout);
		else if (*c == '-')
			fputs("\\-", stdout);
		else if (*c == '\n' && filled && c[1] == ' ')
			fputs("\n.br\n", stdout); /* a list keeps its lines */
		else
			putchar(*c);
	}
}

static void put_paragraph(const char *text)
{
	put_text(text, true);
	putchar('\n');
}

static void put_item(const char *name, const char *between, const char *value, const char *help)
{
	fputs(".TP\n\\fB", stdout);
	put_text(name, true);
	fputs("\\fR", stdout);
	if (value != NULL) {
		fputs(between, stdout);
		fputs("\\fI", stdout);
		put_text(value, true);
		fputs("\\fR", stdout);
	}
	putchar('\n');
	put_paragraph(help);
}

static void put_options(const struct command *command)
{
	struct command_option option;
	char name[64];

	for (size_t i = 0; command_option_at(command, i, &option); i++) {
		snprintf(name, sizeof name, "--%s", option.name);
		put_item(name, " ", option.value, option.help);
	}
}

/* KEY=VALUE of `cluster set`. */
static void put_keys(unsigned fields)
{
	const struct field *field = NULL;

	while ((field = field_next(fields, field)) != NULL)
		if (field->option != NULL)
			put_item(field->option, field_is_map(field) ? "." : "=",
				field_syntax(field), field->help);
}

static void put_command(const struct command *command)
{
	fputs(".SS \"", stdout);
	put_text(command->noun, true);
	if (command->verb != NULL) {
		putchar(' ');
		put_text(command->verb, true);
	}
	if (command->args[0] != '\0') {
		putchar(' ');
		put_text(command->args, true);
	}
	fputs("\"\n", stdout);
	put_paragraph(command->help);
	if (command->more != NULL) {
		puts(".PP");
		put_paragraph(command->more);
	}
	put_options(command);
	if (command->fields == OF(SETTINGS))
		put_keys(command->fields);
	if (command->example != NULL) {
		puts(".PP\n.nf");
		put_text(command->example, false);
		puts("\n.fi");
	}
}

static const char page_begin[] =
	".TH PXECTL 1 \"\" \"pxecluster " PXE_VERSION "\" \"User Commands\"\n"
	".SH NAME\npxectl \\- operate a cluster of PXE boot servers\n"
	".SH SYNOPSIS\n.B pxectl\n.I COMMAND\n.RI [ options ]\n"
	".SH DESCRIPTION\n"
	"pxectl manages a pxecluster through any of its nodes. On a node it uses a unix socket,\n"
	"which is accessible to root and the group pxecluster. On other hosts it needs a key.\n"
	".SH OPTIONS\nAll commands accept these options:\n";

static const char page_end[] = ".SH FILES\n"
			       ".TP\n.I /etc/pxecluster/node.yaml\nlocal settings of a node\n"
			       ".SH SEE ALSO\n.BR pxed (8)\n"
			       ".PP\nThe manual:\n.I /usr/share/doc/pxecluster/manual/index.md\n"
			       "(in doc/pxecluster if installed from source)\n";

static void print_man(void)
{
	fputs(page_begin, stdout);
	put_options(NULL);
	puts(".SH COMMANDS");
	for (size_t i = 0; i < commands_table()->count; i++)
		put_command(&commands_table()->commands[i]);
	fputs(page_end, stdout);
}

/* ---- the lines for completion: COMMAND|ARGUMENTS|--FLAG --OPTION=VALUE ...; what all commands
 * take has no command. */

/* `alternatives` are parted by ',' here, as '|' parts the columns. */
static void put_words(const char *alternatives)
{
	for (const char *c = alternatives; *c != '\0'; c++)
		putchar(*c == '|' ? ',' : *c);
}

/* `cluster set` takes keys: "dhcp= option.". */
static void put_key_words(unsigned fields)
{
	const struct field *field = NULL;

	while ((field = field_next(fields, field)) != NULL)
		if (field->option != NULL)
			printf("%s%s ", field->option, field_is_map(field) ? "." : "=");
}

static void print_line(const struct command *command)
{
	struct command_option option;

	if (command != NULL) {
		printf("%s%s%s|", command->noun, command->verb == NULL ? "" : " ",
			command->verb == NULL ? "" : command->verb);
		if (command->fields == OF(SETTINGS))
			put_key_words(command->fields);
		else
			put_words(command->args);
		putchar('|');
	} else {
		fputs("||", stdout);
	}
	for (size_t i = 0; command_option_at(command, i, &option); i++) {
		printf("%s--%s%s", i == 0 ? "" : " ", option.name, option.value == NULL ? "" : "=");
		put_words(option.value == NULL ? "" : option.value);
	}
	putchar('\n');
}

static void print_commands(void)
{
	print_line(NULL);
	for (size_t i = 0; i < commands_table()->count; i++)
		print_line(&commands_table()->commands[i]);
}

int main(int argc, char **argv)
{
	if (argc == 2 && strcmp(argv[1], "man") == 0) {
		print_man();
	} else if (argc == 2 && strcmp(argv[1], "commands") == 0) {
		print_commands();
	} else {
		fputs("usage: pages man|commands\n", stderr);
		return 2;
	}
	return fflush(stdout) == 0 ? 0 : 1;
}
