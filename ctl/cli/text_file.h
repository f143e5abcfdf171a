/* ctl/cli/text_file.h: text files, without a byte order mark and with lines that end with '\n'.
 *
 * No encoding is converted, and UTF-16 is refused. Other bytes that are not UTF-8 stay, because the
 * files of other servers may have them in comments. Callers that need UTF-8 use text_is_utf8().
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

/* Like file_read_text(), for a script or template that machines get. Its line ends stay. A byte order mark,
 * which would hide #cloud-config or #!ipxe, is removed, except from a file for Windows PowerShell. */
int text_file_read_template(
	const char *path, size_t max_bytes, char **ret_text, char *ret_error, size_t error_bytes);

#endif
