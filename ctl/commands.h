/* ctl/commands.h: all commands of pxectl.
 *
 * A command is a handler and a row in the array at the end of the same cmd_*.c file.
 * commands.c lists these arrays.
 */
#ifndef CTL_COMMANDS_H
#define CTL_COMMANDS_H

#include "ctl/cli/command.h"

const struct command_table *commands_table(void);

#endif
