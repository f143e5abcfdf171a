/* ctl/cli/wrap.h: measures UTF-8 text as a terminal shows it, and breaks it into lines. Pure but for
 * the stream that it prints to. */
#ifndef CTL_CLI_WRAP_H
#define CTL_CLI_WRAP_H

#include <stddef.h>
#include <stdio.h>

/* Returns the columns of the first `bytes` bytes. A wide character has two, and a combining one none. */
size_t wrap_width(const char *text, size_t bytes);
/* Returns the bytes of the first line of at most `width` columns. The line ends before a blank if
 * possible, or else after a slash or comma. It has at least one character, unless the text is empty. */
size_t wrap_line(const char *text, size_t width);
/* Prints the text and a newline. The cursor must be in column `indent`, where further lines begin too. */
void wrap_print(FILE *out, const char *text, size_t indent, size_t width);

#endif
