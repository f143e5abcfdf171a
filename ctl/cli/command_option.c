/* The options of a command: its own, and one for each field of its object. */
#include "ctl/cli/command.h"

#include "ctl/cli/var_file.h"

#include <string.h>

const struct command_option command_globals[] = {
	{"output", "FORMAT", false, "table, wide, json (stable field names) or name"},
	{"report", "FILE", false,
		"also write progress, warnings and results to this file as they occur, as lines of "
		"JSON"},
	{"node", "NAME", false, "send requests only to this node"},
	{"dir", "DIR", false,
		"the node's configuration directory (default /etc/pxecluster, or $PXECTL_DIR)"},
	{"socket", "PATH", false, "the node's unix socket (default: from its node.yaml)"},
	{"context", "NAME", false,
		"the context that names the cluster (default: $PXECTL_CONTEXT, else the node on "
		"this host, else the current context)"},
	{"endpoint", "IP[:PORT]", true,
		"connect to this address, with the keys of the context or node"},
	{"key", "FILE", false, "your key file, with --endpoint"},
	{"server-key", "KEY", false,
		"the cluster's API key (40 characters or a file), with --endpoint or after the "
		"key was changed"},
	{"timeout", "TIME", false, "give up after this time (default 10s)"},
	{"quiet", NULL, false, "print results only"},
	{"yes", NULL, false, "answer every question with yes, and accept every harm"},
	{"no-header", NULL, false, "print tables without a header line"},
	{"color", "WHEN", false, "auto, always or never (NO_COLOR is honoured)"},
	{"help", NULL, false, "show help for the command"},
	{"version", NULL, false, "print the version, and run no command"},
};
const size_t command_global_count = ARRAY_COUNT(command_globals);

const struct command_option command_force_options[] = {
	{"force", NULL, false, "remove it even if it is in use"},
};

static struct command_option option_of(const struct field *field)
{
	return (struct command_option){field->option, field_syntax(field),
		field_is_list(field) || field_is_map(field), field->help};
}

bool command_option_at(
	const struct command *command, size_t index, struct command_option *ret_option)
{
	const struct command_option *own = command == NULL ? command_globals : command->options;
	size_t count = command == NULL ? command_global_count : command->option_count;
	const struct field *field = NULL;
	size_t before = count;

	if (index < count) {
		*ret_option = own[index];
		return true;
	}
	if (command == NULL || command->fields == OF(SETTINGS))
		return false;
	while ((field = field_next(command->fields, field)) != NULL) {
		if (field->option == NULL)
			continue;
		if (before++ == index) {
			*ret_option = option_of(field);
			return true;
		}
		if (strcmp(field->option, "var") == 0 && before++ == index) {
			*ret_option = (struct command_option)VAR_FILE_ROW;
			return true;
		}
	}
	return false;
}
