#include "proto/template/template_filter.h"

#include "proto/base/array.h"

#include <stdbool.h>
#include <string.h>

/* One word for a POSIX shell, and for Python's shlex, which parses kickstart files. */
static void put_sh(const char *value, FILE *out)
{
	fputc('\'', out);
	for (; *value != '\0'; value++)
		if (*value == '\'')
			fputs("'\\''", out);
		else
			fputc(*value, out);
	fputc('\'', out);
}

/* Uses only escapes that JSON, YAML and TOML have in common. U+2028 and U+2029 are escaped because
 * YAML 1.1 treats them as line breaks. */
static void put_string(const char *text, size_t bytes, FILE *out)
{
	fputc('"', out);
	for (size_t i = 0; i < bytes; i++) {
		unsigned char c = (unsigned char)text[i];
		if (c == '"' || c == '\\') {
			fprintf(out, "\\%c", c);
		} else if (c == '\n') {
			fputs("\\n", out);
		} else if (c < ' ' || c == 0x7f) {
			fprintf(out, "\\u%04x", c);
		} else if (strncmp(text + i, "\u2028", 3) == 0 ||
			   strncmp(text + i, "\u2029", 3) == 0) {
			i += 2;
			fputs(text[i] == "\u2028"[2] ? "\\u2028" : "\\u2029", out);
		} else {
			fputc(c, out);
		}
	}
	fputc('"', out);
}

static void put_json(const char *value, FILE *out)
{
	put_string(value, strlen(value), out);
}

/* An array of the lines that are neither empty nor comments, as in an authorized_keys file. */
static void put_list(const char *value, FILE *out)
{
	static const char space[] = " \t\r\n";
	bool is_first = true;

	fputc('[', out);
	for (value += strspn(value, space); *value != '\0'; value += strspn(value, space)) {
		size_t line_bytes = strcspn(value, "\r\n"), bytes = line_bytes;
		while (strchr(space, value[bytes - 1]) != NULL)
			bytes--;
		if (*value != '#') {
			fputs(is_first ? "" : ", ", out);
			put_string(value, bytes, out);
			is_first = false;
		}
		value += line_bytes;
	}
	fputc(']', out);
}

/* Valid as element content and as an attribute value. */
static void put_xml(const char *value, FILE *out)
{
	for (; *value != '\0'; value++)
		if (strchr("<>&\"'\t\r\n", *value) != NULL)
			fprintf(out, "&#%d;", *value);
		else
			fputc(*value, out);
}

/* Everything but the unreserved characters is percent-encoded (RFC 3986 §2.3). */
static void put_url(const char *value, FILE *out)
{
	static const char unreserved[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~";

	for (; *value != '\0'; value++)
		if (strchr(unreserved, *value) != NULL)
			fputc(*value, out);
		else
			fprintf(out, "%%%02X", (unsigned char)*value);
}

template_filter_cb *template_filter_find(const char *name, size_t name_bytes)
{
	static const struct {
		const char *name;
		template_filter_cb *put;
	} filters[] = {
		{"sh", put_sh},
		{"json", put_json},
		{"list", put_list},
		{"xml", put_xml},
		{"url", put_url},
	};

	for (size_t i = 0; i < ARRAY_COUNT(filters); i++)
		if (strlen(filters[i].name) == name_bytes &&
			memcmp(filters[i].name, name, name_bytes) == 0)
			return filters[i].put;
	return NULL;
}
