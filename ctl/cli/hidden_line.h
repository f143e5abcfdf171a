/* ctl/cli/hidden_line.h: what a person types and nobody else is to see. */
#ifndef CTL_CLI_HIDDEN_LINE_H
#define CTL_CLI_HIDDEN_LINE_H

#include "ctl/cli/ctl.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

/* Asks on the terminal for a line, which it does not show. With its line end, if there was room. False:
 * there was none. Ctrl-C waits until it is there: it must not leave a terminal that shows nothing. */
bool hidden_line(FILE *terminal, const char *question, char *ret_line, size_t bytes);
/* A file that nobody else may read, whole; wiped and freed by the caller. An exit code, told unless
 * CTL_OK. */
int hidden_file(const struct ctl *ctl, const char *path, char **ret_text);

#endif
