/* ctl/cli/text_file.h: text files as people and other systems save them, read as one kind: UTF-8
 * without a byte-order mark, lines that end with '\n'.
 *
 * UTF-16 is known by its mark, or by the zero bytes of its first character. CR LF and CR end a line
 * as LF does. What is in another code page stays as it is: which one it was nobody can tell.
 */
#ifndef CTL_CLI_TEXT_FILE_H
#define CTL_CLI_TEXT_FILE_H

#include <stddef.h>

/* The whole file ("-": standard input) with a NUL behind it, freed by the caller; *ret_bytes without the NUL. 0 or
 * -errno: -EFBIG above `max_bytes` in the file, -EILSEQ when it is no text. Then the reason, such
 * as "No such file or directory", is in ret_why, and nothing else is touched. */
int text_file_read(const char *path, size_t max_bytes, char **ret_text, size_t *ret_bytes,
	char *ret_why, size_t why_bytes);

/* The same of what was read already: `data` is heap memory of `bytes` and room for one more. It is
 * taken over. Pure. */
int text_file_decode(char *data, size_t bytes, char **ret_text, size_t *ret_bytes, char *ret_why,
	size_t why_bytes);

/* A text that is not UTF-8, read as Windows-1252; freed by the caller. NULL: it has a byte that is
 * not defined there, or parts of it are UTF-8. Pure. */
char *text_file_from_windows_1252(const char *text);

#endif
