/* ctl/cli/command_json.h: the help as JSON. Pure. */
#ifndef CTL_CLI_COMMAND_JSON_H
#define CTL_CLI_COMMAND_JSON_H

#include "ctl/cli/command.h"

#include <jansson.h>

/* {"commands": [...], "options": [...]}: the commands that command_help() would describe for the same
 * arguments, and the options of all commands. */
json_t *command_json(
	const struct command_table *table, const char *noun, const struct command *command);

#endif
