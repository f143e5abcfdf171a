/* ctl/commands.h: all commands of pxectl.
 *
 * A command is a handler and a row in the array at the end of the same cmd_*.c file.
 * commands.c lists these arrays.
 */
#ifndef CTL_COMMANDS_H
#define CTL_COMMANDS_H

#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"

const struct command_table *commands_table(void);
/* What a command prints with -o json. `command` is NULL if the command line names none. */
enum ctl_json commands_json(const struct command *command);
/* command_help(), or command_json() with -o json. */
void commands_help(const struct ctl *ctl, const char *noun, const struct command *command);

#endif
