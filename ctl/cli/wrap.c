#include "ctl/cli/wrap.h"

#include <string.h>
#include <unistr.h>
#include <uniwidth.h>

/* A character of unknown width counts as wide, so that its line cannot overflow. */
static size_t measure_character(const char *text, size_t *ret_bytes)
{
	ucs4_t code;
	const int bytes = u8_strmbtouc(&code, (const uint8_t *)text);
	const int width = bytes > 1 ? uc_width(code, "UTF-8") : 1;

	*ret_bytes = bytes > 0 ? (size_t)bytes : 1;
	return width >= 0 ? (size_t)width : 2;
}

size_t wrap_width(const char *text, size_t bytes)
{
	size_t width = 0;

	for (size_t at = 0, step; at < bytes; at += step)
		width += measure_character(text + at, &step);
	return width;
}

size_t wrap_line(const char *text, size_t width)
{
	size_t at = 0, used = 0, blank = 0, separator = 0;

	for (size_t step; text[at] != '\0'; at += step) {
		const size_t columns = measure_character(text + at, &step);

		if (text[at] == ' ' && at > 0 && text[at - 1] != ' ')
			blank = at;
		used += columns;
		if (used > width && columns > 0 && at > 0)
			return blank > 0 ? blank : separator > 0 ? separator : at;
		if (text[at] == '/' || text[at] == ',')
			separator = at + 1;
	}
	return at;
}

void wrap_print(FILE *out, const char *text, size_t indent, size_t width)
{
	for (;;) {
		const size_t bytes = wrap_line(text, width > indent ? width - indent : 1);

		fprintf(out, "%.*s\n", (int)bytes, text);
		text += bytes + strspn(text + bytes, " ");
		if (*text == '\0')
			return;
		fprintf(out, "%*s", (int)indent, "");
	}
}
