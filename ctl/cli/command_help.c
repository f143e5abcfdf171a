/* What `pxectl help` prints, for lines of 80 columns. */
#include "ctl/cli/command.h"

#include <string.h>

#define COLUMNS        80
#define OPTION_COLUMNS 29
#define VERB_COLUMNS   34

/* A text in lines of COLUMNS, beginning where the cursor is, at `indent`; so do further lines.
 * Between paragraphs is an empty line. */
static void print_filled(FILE *out, const char *text, size_t indent)
{
	size_t column = indent;

	while (*text != '\0') {
		size_t length = strcspn(text, " \n");
		if (column > indent && column + 1 + length > COLUMNS) {
			fprintf(out, "\n%*s", (int)indent, "");
			column = indent;
		} else if (column > indent) {
			fputc(' ', out);
			column++;
		}
		fwrite(text, 1, length, out);
		column += length;
		text += length;
		if (*text == '\n') {
			fprintf(out, "\n\n%*s", (int)indent, "");
			column = indent;
		}
		text += strspn(text, " \n");
	}
	fputc('\n', out);
}

/* A name, and at `indent` what it is: on the next line when the name is too long. */
static void print_row(FILE *out, const char *name, const char *help, size_t indent)
{
	if (2 + strlen(name) + 1 > indent)
		fprintf(out, "  %s\n%*s", name, (int)indent, "");
	else
		fprintf(out, "  %-*s", (int)indent - 2, name);
	print_filled(out, help, indent);
}

static void print_options(FILE *out, const struct command *command)
{
	struct command_option option;

	for (size_t i = 0; command_option_at(command, i, &option); i++) {
		char left[64];
		const char *letter = strcmp(option.name, "output") == 0  ? "-o, "
				     : strcmp(option.name, "quiet") == 0 ? "-q, "
				     : strcmp(option.name, "yes") == 0   ? "-y, "
				     : strcmp(option.name, "help") == 0  ? "-h, "
									 : "";
		snprintf(left, sizeof left, "%s--%s%s%s%s", letter, option.name,
			option.value == NULL ? "" : " ", option.value == NULL ? "" : option.value,
			option.many ? " ..." : "");
		print_row(out, left, option.help, OPTION_COLUMNS);
	}
}

/* "option.NAME=VALUE", "mclt=TIME" */
static void print_keys(FILE *out, unsigned fields)
{
	const struct field *field = NULL;

	fprintf(out, "\nkeys:\n");
	while ((field = field_next(fields, field)) != NULL) {
		char left[64];
		snprintf(left, sizeof left, "%s%s%s", field->option == NULL ? "" : field->option,
			field_is_map(field) ? "." : "=", command_value(field));
		if (field->option != NULL)
			print_row(out, left, field->help, OPTION_COLUMNS);
	}
}

static void print_command(FILE *out, const struct command *command)
{
	struct command_option option;
	bool has_options = command_option_at(command, 0, &option);

	fprintf(out, "%s\n\nusage: pxectl %s%s%s%s%s%s\n", command->help, command->noun,
		command->verb == NULL ? "" : " ", command->verb == NULL ? "" : command->verb,
		command->args[0] == '\0' ? "" : " ", command->args,
		has_options ? " [options]" : "");
	if (command->more != NULL) {
		fputc('\n', out);
		print_filled(out, command->more, 0);
	}
	if (has_options) {
		fprintf(out, "\noptions:\n");
		print_options(out, command);
	}
	if (command->fields == OF(SETTINGS))
		print_keys(out, command->fields);
	if (command->example != NULL)
		fprintf(out, "\nexample:\n%s\n", command->example);
}

static void print_verbs(FILE *out, const struct command_table *table, const char *noun)
{
	for (size_t i = 0; i < table->count; i++) {
		const struct command *command = &table->commands[i];
		char left[96];
		if (strcmp(noun, command->noun) != 0 || command->verb == NULL)
			continue;
		snprintf(left, sizeof left, "%s %s%s%s", noun, command->verb,
			command->args[0] == '\0' ? "" : " ", command->args);
		print_row(out, left, command->help, VERB_COLUMNS);
	}
	fprintf(out, "\nMore: pxectl help %s VERB\n", noun);
}

static void print_topics(FILE *out, const struct command_table *table)
{
	fprintf(out, "pxectl: operate a cluster of PXE boot servers\n\n"
		     "usage: pxectl COMMAND [options]\n\n");
	for (size_t i = 0; i < table->topic_count; i++)
		print_row(out, table->topics[i].nouns, table->topics[i].help, VERB_COLUMNS);
	fprintf(out, "\nMore: pxectl help COMMAND; options of all commands: "
		     "pxectl help " COMMAND_HELP_OPTIONS "\n");
}

void command_help(FILE *out, const struct command_table *table, const char *noun,
	const struct command *command)
{
	if (command != NULL) {
		print_command(out, command);
	} else if (noun == NULL) {
		print_topics(out, table);
	} else if (strcmp(noun, COMMAND_HELP_OPTIONS) == 0) {
		fprintf(out, "options of all commands:\n");
		print_options(out, NULL);
	} else {
		print_verbs(out, table, noun);
	}
}
