/* What `pxectl help` prints, for lines of 80 columns or as JSON. */
#include "ctl/cli/command.h"

#include "ctl/cli/wrap.h"
#include "proto/base/mem.h"

#include <string.h>

#define COLUMNS        80
#define OPTION_COLUMNS 29
#define VERB_COLUMNS   34

/* Each line of the text is a paragraph. The cursor must be in column `indent`. */
static void print_filled(FILE *out, const char *text, size_t indent)
{
	char *copy = mem_strdup(text), *next = NULL;

	for (const char *at = strtok_r(copy, "\n", &next); at != NULL;
		at = strtok_r(NULL, "\n", &next)) {
		if (at != copy)
			fprintf(out, "\n%*s", (int)indent, "");
		wrap_print(out, at + strspn(at, " "), indent, COLUMNS);
	}
	free(copy);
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

/* ---- options, and the keys of `cluster set` */

struct row {
	const char *name, *help;
	char usage[64]; /* "-o, --output FORMAT", "mclt=TIME" */
	bool is_printed;
};

struct rows {
	const char *noun; /* "options" */
	struct row *row;
	size_t count;
};

static void add_options(struct rows *rows, const struct command *command)
{
	struct command_option option;

	for (size_t i = 0; command_option_at(command, i, &option); i++) {
		struct row row = {.name = option.name, .help = option.help};
		const char *letter = strcmp(option.name, "output") == 0  ? "-o, "
				     : strcmp(option.name, "quiet") == 0 ? "-q, "
				     : strcmp(option.name, "yes") == 0   ? "-y, "
				     : strcmp(option.name, "help") == 0  ? "-h, "
									 : "";
		snprintf(row.usage, sizeof row.usage, "%s--%s%s%s%s", letter, option.name,
			option.value == NULL ? "" : " ", option.value == NULL ? "" : option.value,
			option.many ? " ..." : "");
		ARRAY_PUSH(rows->row, rows->count, row);
	}
}

static void add_keys(struct rows *rows, unsigned fields)
{
	for (const struct field *field = NULL; (field = field_next(fields, field)) != NULL;) {
		struct row row = {.name = field->option, .help = field->help};

		if (field->option == NULL)
			continue;
		snprintf(row.usage, sizeof row.usage, "%s%s%s", field->option,
			field_is_map(field) ? "." : "=", field_syntax(field));
		ARRAY_PUSH(rows->row, rows->count, row);
	}
}

static bool lists(const char *list, const char *item)
{
	for (size_t bytes; *list != '\0'; list += bytes + strspn(list + bytes, ", ")) {
		bytes = strcspn(list, ",");
		if (bytes == strlen(item) && strncmp(list, item, bytes) == 0)
			return true;
	}
	return false;
}

/* Prints the rows that `names` lists, or all remaining ones for NULL. Returns false if there are none. */
static bool print_section(FILE *out, struct rows *rows, const char *title, const char *names)
{
	bool has_rows = false;

	for (struct row *row = rows->row; row < rows->row + rows->count; row++) {
		if (row->is_printed || (names != NULL && !lists(names, row->name)))
			continue;
		if (!has_rows)
			fprintf(out, "\n%s%s%s:\n", title, title[0] != '\0' ? " " : "", rows->noun);
		print_row(out, row->usage, row->help, OPTION_COLUMNS);
		row->is_printed = has_rows = true;
	}
	return has_rows;
}

/* Prints and frees the rows of the command with this name. */
static void print_sections(
	FILE *out, const struct command_table *table, const char *name, struct rows *rows)
{
	bool has_sections = false;

	if (rows->count == 0)
		return;
	for (size_t i = 0; i < table->section_count; i++) {
		const struct command_section *section = &table->sections[i];

		if (lists(section->commands, name))
			has_sections |= print_section(out, rows, section->title, section->options);
	}
	print_section(out, rows, has_sections ? "other" : "", NULL);
	free(rows->row);
}

/* ---- pages */

static void print_command(
	FILE *out, const struct command_table *table, const struct command *command)
{
	struct rows options = {.noun = "options"}, keys = {.noun = "keys"};
	char *name = mem_printf("%s%s%s", command->noun, command->verb == NULL ? "" : " ",
		command->verb == NULL ? "" : command->verb);

	add_options(&options, command);
	if (command->fields == OF(SETTINGS))
		add_keys(&keys, command->fields);
	char *usage = mem_printf("pxectl %s%s%s%s", name, command->args[0] == '\0' ? "" : " ",
		command->args, options.count > 0 ? " [options]" : "");

	print_filled(out, command->help, 0);
	fputs("\nusage: ", out);
	print_filled(out, usage, strlen("usage: "));
	if (command->more != NULL) {
		fputc('\n', out);
		print_filled(out, command->more, 0);
	}
	print_sections(out, table, name, &options);
	print_sections(out, table, name, &keys);
	if (command->example != NULL)
		fprintf(out, "\nexample:\n%s\n", command->example);
	free(usage);
	free(name);
}

static void print_globals(FILE *out, const struct command_table *table)
{
	struct rows options = {.noun = "options"};

	add_options(&options, NULL);
	fputs("All commands accept these options.\n", out);
	print_sections(out, table, COMMAND_HELP_OPTIONS, &options);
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
	if (command != NULL)
		print_command(out, table, command);
	else if (noun == NULL)
		print_topics(out, table);
	else if (strcmp(noun, COMMAND_HELP_OPTIONS) == 0)
		print_globals(out, table);
	else
		print_verbs(out, table, noun);
}

static json_t *options_json(const struct command *command)
{
	json_t *options = json_array();
	struct command_option option;

	for (size_t i = 0; command_option_at(command, i, &option); i++)
		json_array_append_new(
			options, json_pack("{s:s, s:s*, s:b, s:s*}", "name", option.name, "value",
					 option.value, "many", option.many, "help", option.help));
	return options;
}

json_t *command_json(
	const struct command_table *table, const char *noun, const struct command *command)
{
	json_t *commands = json_array();

	for (size_t i = 0; i < table->count; i++) {
		const struct command *one = &table->commands[i];

		if (command != NULL ? one != command : noun != NULL && strcmp(one->noun, noun) != 0)
			continue;
		json_array_append_new(commands,
			json_pack("{s:s, s:s*, s:s, s:s, s:s*, s:s*, s:o}", "noun", one->noun,
				"verb", one->verb, "args", one->args, "help", one->help, "more",
				one->more, "example", one->example, "options", options_json(one)));
	}
	return json_pack("{s:o, s:o}", "commands", commands, "options", options_json(NULL));
}
