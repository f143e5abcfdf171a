#include "proto/template/template_filter.h"

#include "proto/base/array.h"
#include "proto/base/url.h"

#include <stdbool.h>
#include <string.h>

static void put_quoted(const char *value, size_t bytes, struct strbuf *out)
{
	strbuf_add_char(out, '\'');
	for (const char *end = value + bytes; value < end; value++)
		if (*value == '\'')
			strbuf_add(out, "'\\''");
		else
			strbuf_add_char(out, *value);
	strbuf_add_char(out, '\'');
}

/* One word for a POSIX shell, and for Python's shlex, which parses kickstart files. */
static void put_sh(const char *value, struct strbuf *out)
{
	put_quoted(value, strlen(value), out);
}

/* The rest of a line in a format that has no quoting, such as Debian's preseed. */
static void put_line(const char *value, struct strbuf *out)
{
	strbuf_add_bytes(out, value, strcspn(value, "\r\n"));
}

/* As put_sh(), for a kickstart command, which ends with its line even inside quotes. */
static void put_word(const char *value, struct strbuf *out)
{
	put_quoted(value, strcspn(value, "\r\n"), out);
}

/* Uses only escapes that JSON, YAML and TOML have in common. U+2028 and U+2029 are escaped because
 * YAML 1.1 treats them as line breaks. */
static void put_string(const char *text, size_t bytes, struct strbuf *out)
{
	strbuf_add_char(out, '"');
	for (size_t i = 0; i < bytes; i++) {
		unsigned char c = (unsigned char)text[i];
		if (c == '"' || c == '\\') {
			strbuf_printf(out, "\\%c", c);
		} else if (c == '\n') {
			strbuf_add(out, "\\n");
		} else if (c < ' ' || c == 0x7f) {
			strbuf_printf(out, "\\u%04x", c);
		} else if (strncmp(text + i, "\u2028", 3) == 0 ||
			   strncmp(text + i, "\u2029", 3) == 0) {
			i += 2;
			strbuf_add(out, text[i] == "\u2028"[2] ? "\\u2028" : "\\u2029");
		} else {
			strbuf_add_char(out, text[i]);
		}
	}
	strbuf_add_char(out, '"');
}

static void put_json(const char *value, struct strbuf *out)
{
	put_string(value, strlen(value), out);
}

/* An array of the lines that are neither empty nor comments, as in an authorized_keys file. */
static void put_list(const char *value, struct strbuf *out)
{
	static const char space[] = " \t\r\n";
	bool is_first = true;

	strbuf_add_char(out, '[');
	for (value += strspn(value, space); *value != '\0'; value += strspn(value, space)) {
		size_t line_bytes = strcspn(value, "\r\n"), bytes = line_bytes;
		while (strchr(space, value[bytes - 1]) != NULL)
			bytes--;
		if (*value != '#') {
			strbuf_add(out, is_first ? "" : ", ");
			put_string(value, bytes, out);
			is_first = false;
		}
		value += line_bytes;
	}
	strbuf_add_char(out, ']');
}

/* Valid as element content and as an attribute value. */
static void put_xml(const char *value, struct strbuf *out)
{
	for (; *value != '\0'; value++)
		if (strchr("<>&\"'\t\r\n", *value) != NULL)
			strbuf_printf(out, "&#%d;", *value);
		else
			strbuf_add_char(out, *value);
}

static void put_url(const char *value, struct strbuf *out)
{
	url_add_encoded(out, value, "");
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
		{"line", put_line},
		{"word", put_word},
	};

	for (size_t i = 0; i < ARRAY_COUNT(filters); i++)
		if (strlen(filters[i].name) == name_bytes &&
			memcmp(filters[i].name, name, name_bytes) == 0)
			return filters[i].put;
	return NULL;
}

const char *template_filter_refusal(template_filter_cb *filter, const char *value)
{
	size_t bytes = strcspn(value, "\r\n");

	if (filter != put_line && filter != put_word)
		return NULL;
	if (value[bytes + strspn(value + bytes, "\r\n")] != '\0')
		return "has several lines, but only one is possible here";
	/* Debian's installer joins lines at a final backslash, and reads "\n" as a line break. */
	if (filter == put_line && strchr(value, '\\') != NULL)
		return "has a backslash, which is not possible here";
	return NULL;
}

/* The kernel knows only double quotes. */
bool template_filter_keeps_spaces(template_filter_cb *filter, bool is_for_loader)
{
	return is_for_loader ? filter == put_url || filter == put_json : filter != NULL;
}
