#include "ctl/cli/text_file.h"

#include "proto/base/file.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool begins_with(const char *data, size_t bytes, const char *mark, size_t mark_bytes)
{
	return bytes >= mark_bytes && memcmp(data, mark, mark_bytes) == 0;
}

/* Names the cause for files that people take for text. NULL: it is none of those. */
static const char *refusal_of(const char *data, size_t bytes)
{
	if (begins_with(data, bytes, "PK\3\4", 4) ||
		begins_with(data, bytes, "\xd0\xcf\x11\xe0", 4))
		return "it is not text, but a workbook or a ZIP archive: save a sheet as CSV UTF-8";
	if (begins_with(data, bytes, "\xff\xfe", 2) || begins_with(data, bytes, "\xfe\xff", 2))
		return "it is UTF-16: save it as UTF-8, or convert it with iconv -f UTF-16 -t UTF-8";
	return NULL;
}

static size_t end_lines_alike(char *text, size_t bytes)
{
	size_t used = 0;

	if (memchr(text, '\r', bytes) == NULL)
		return bytes;
	for (size_t i = 0; i < bytes; i++)
		if (text[i] != '\r')
			text[used++] = text[i];
		else if (i + 1 == bytes || text[i + 1] != '\n')
			text[used++] = '\n';
	return used;
}

int text_file_decode(char *data, size_t bytes, char **ret_text, size_t *ret_bytes, char *ret_why,
	size_t why_bytes)
{
	const char *refusal = refusal_of(data, bytes), *zero = memchr(data, '\0', bytes);

	if (refusal != NULL || zero != NULL) {
		if (refusal != NULL)
			snprintf(ret_why, why_bytes, "%s", refusal);
		else
			snprintf(ret_why, why_bytes,
				"it is not text: there is a zero byte at %zu, as in UTF-16 or binary data. Save it as UTF-8",
				(size_t)(zero - data));
		free(data);
		return -EILSEQ;
	}
	if (begins_with(data, bytes, "\xef\xbb\xbf", 3)) {
		bytes -= 3;
		memmove(data, data + 3, bytes);
	}
	bytes = end_lines_alike(data, bytes);
	data[bytes] = '\0';
	*ret_text = data;
	*ret_bytes = bytes;
	return 0;
}

int text_file_read(const char *path, size_t max_bytes, char **ret_text, size_t *ret_bytes,
	char *ret_why, size_t why_bytes)
{
	char *data = NULL;
	size_t bytes = 0;
	int error = -file_read(path, max_bytes, &data, &bytes);

	if (error == 0)
		return text_file_decode(data, bytes, ret_text, ret_bytes, ret_why, why_bytes);
	if (error == EFBIG && max_bytes >> 20 > 0)
		snprintf(ret_why, why_bytes, "it is larger than %zu MiB", max_bytes >> 20);
	else if (error == EFBIG)
		snprintf(ret_why, why_bytes, "it is larger than %zu bytes", max_bytes);
	else
		snprintf(ret_why, why_bytes, "%s", strerror(error));
	return -error;
}

int text_file_read_template(
	const char *path, size_t max_bytes, char **ret_text, char *ret_error, size_t error_bytes)
{
	const int result = file_read_text(path, max_bytes, ret_text, ret_error, error_bytes);

	if (result == 0 && strncmp(*ret_text, "\xef\xbb\xbf", 3) == 0 &&
		fnmatch("*.ps?([md])1", path, FNM_EXTMATCH | FNM_CASEFOLD) != 0)
		memmove(*ret_text, *ret_text + 3, strlen(*ret_text + 3) + 1);
	return result;
}
