/* ctl/cli/command_unknown.h: errors for unknown words on the command line, with a suggestion if a
 * known word is near. A destructive command or option is never suggested.
 *
 * Each function prints the error and returns CTL_USAGE. */
#ifndef CTL_CLI_COMMAND_UNKNOWN_H
#define CTL_CLI_COMMAND_UNKNOWN_H

#include "ctl/cli/command.h"

int command_unknown_noun(
	const struct ctl *ctl, const struct command_table *table, const char *word);
int command_unknown_verb(const struct ctl *ctl, const struct command_table *table, const char *noun,
	const char *word);
/* `word` as typed, with its dashes. `command` may be NULL. */
int command_unknown_option(const struct ctl *ctl, const struct command *command, const char *word);

#endif
