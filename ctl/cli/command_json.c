#include "ctl/cli/command_json.h"

#include <string.h>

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
