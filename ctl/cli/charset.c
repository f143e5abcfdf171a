#include "ctl/cli/charset.h"

#include "ctl/cli/directory.h"
#include "proto/base/mem.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

static locale_t utf8_locale;

static void load_utf8_locale(void)
{
	char shipped[PATH_MAX];

	utf8_locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	if (utf8_locale != (locale_t)0 || getenv("LOCPATH") != NULL)
		return;
	/* The variable must not reach child programs, which use the host's C library. */
	directory_find_shipped("lib/locale", shipped);
	setenv("LOCPATH", shipped, 1);
	utf8_locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	unsetenv("LOCPATH");
}

locale_t charset_utf8_locale(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, load_utf8_locale);
	return utf8_locale;
}

char *charset_put_utf8(char *to, uint32_t code)
{
	static const uint8_t lead[] = {0x00, 0xc0, 0xe0, 0xf0};
	unsigned more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;

	*to++ = (char)(lead[more] | code >> (6 * more));
	while (more-- > 0)
		*to++ = (char)(0x80 | (code >> (6 * more) & 0x3f));
	*to = '\0';
	return to;
}

static uint32_t utf16_unit(const char *at, bool is_big_endian)
{
	const uint32_t first = (uint8_t)at[0], second = (uint8_t)at[1];

	return is_big_endian ? first << 8 | second : second << 8 | first;
}

/* RFC 2781 §2.2 */
char *charset_from_utf16(const char *data, size_t bytes, bool is_big_endian, size_t *ret_bytes)
{
	if (bytes % 2 != 0)
		return NULL;
	char *text = mem_calloc(bytes / 2 + 1, 3), *end = text;

	for (size_t i = 0; i < bytes; i += 2) {
		uint32_t code = utf16_unit(data + i, is_big_endian);

		if (code >= 0xd800 && code <= 0xdfff) {
			i += 2;
			const uint32_t low = i < bytes ? utf16_unit(data + i, is_big_endian) : 0;

			if (code > 0xdbff || low < 0xdc00 || low > 0xdfff) {
				free(text);
				return NULL;
			}
			code = 0x10000 + ((code & 0x3ff) << 10 | (low & 0x3ff));
		}
		end = charset_put_utf8(end, code);
	}
	*ret_bytes = (size_t)(end - text);
	return text;
}

char *charset_from_windows_1252(const char *text)
{
	/* Only the bytes 0x80 to 0x9f differ from their code points. Five of them are undefined. */
	static const uint16_t special[32] = {0x20ac, 0, 0x201a, 0x0192, 0x201e, 0x2026, 0x2020,
		0x2021, 0x02c6, 0x2030, 0x0160, 0x2039, 0x0152, 0, 0x017d, 0, 0, 0x2018, 0x2019,
		0x201c, 0x201d, 0x2022, 0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0,
		0x017e, 0x0178};
	char *converted = mem_calloc(strlen(text) + 1, 3), *end = converted;

	for (const uint8_t *at = (const uint8_t *)text; *at != 0; at++) {
		const uint32_t code = *at >= 0x80 && *at <= 0x9f ? special[*at - 0x80] : *at;

		if (code == 0) {
			free(converted);
			return NULL;
		}
		end = charset_put_utf8(end, code);
	}
	return converted;
}
