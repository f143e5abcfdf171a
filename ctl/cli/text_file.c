#include "ctl/cli/text_file.h"

#include "ctl/cli/charset.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"

#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

/* ---- what it is written in */

static bool begins_with(const char *data, size_t bytes, const char *mark, size_t mark_bytes)
{
	return bytes >= mark_bytes && memcmp(data, mark, mark_bytes) == 0;
}

enum text_encoding { TEXT_8_BIT, TEXT_UTF16_LE, TEXT_UTF16_BE };

static enum text_encoding encoding_of(const char *data, size_t bytes, size_t *ret_mark_bytes)
{
	*ret_mark_bytes = 2;
	if (begins_with(data, bytes, "\xff\xfe", 2))
		return TEXT_UTF16_LE;
	if (begins_with(data, bytes, "\xfe\xff", 2))
		return TEXT_UTF16_BE;
	*ret_mark_bytes = 0;
	if (bytes >= 2 && data[0] != '\0' && data[1] == '\0')
		return TEXT_UTF16_LE;
	if (bytes >= 2 && data[0] == '\0' && data[1] != '\0')
		return TEXT_UTF16_BE;
	*ret_mark_bytes = begins_with(data, bytes, "\xef\xbb\xbf", 3) ? 3 : 0;
	return TEXT_8_BIT;
}

char *text_file_from_windows_1252(const char *text)
{
	for (const char *at = text; *at != '\0'; at++)
		if (text_utf8_bytes(at) > 1)
			return NULL;
	return charset_from_windows_1252(text);
}

/* ---- its lines */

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
	size_t mark_bytes;
	const enum text_encoding encoding = encoding_of(data, bytes, &mark_bytes);
	const char *zero;
	char *text = data;

	if (begins_with(data, bytes, "PK\3\4", 4) ||
		begins_with(data, bytes, "\xd0\xcf\x11\xe0", 4)) {
		snprintf(ret_why, why_bytes,
			"it is not text, but a workbook or a ZIP archive: save a sheet as CSV");
		free(data);
		return -EILSEQ;
	}
	bytes -= mark_bytes;
	if (encoding != TEXT_8_BIT) {
		text = charset_from_utf16(
			data + mark_bytes, bytes, encoding == TEXT_UTF16_BE, &bytes);
		free(data);
	} else {
		memmove(text, text + mark_bytes, bytes);
	}
	if (text == NULL) {
		snprintf(ret_why, why_bytes, "it is not valid UTF-16 text: save it as UTF-8");
		return -EILSEQ;
	}
	zero = memchr(text, '\0', bytes);
	if (zero != NULL) {
		snprintf(ret_why, why_bytes, "it is not text: there is a zero byte at %zu",
			(size_t)(zero - text) + mark_bytes);
		free(text);
		return -EILSEQ;
	}
	bytes = end_lines_alike(text, bytes);
	text[bytes] = '\0';
	*ret_text = text;
	*ret_bytes = bytes;
	return 0;
}

/* ---- the file */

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
