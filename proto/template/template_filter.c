#include "proto/template/template_filter.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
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

/* Appends the lines that are neither empty nor comments, and returns their number. */
static size_t put_lines(const char *value, const char *separator,
	void (*put)(const char *text, size_t bytes, struct strbuf *out), struct strbuf *out)
{
	static const char space[] = " \t\r\n";
	size_t count = 0;

	for (value += strspn(value, space); *value != '\0'; value += strspn(value, space)) {
		size_t line_bytes = strcspn(value, "\r\n"), bytes = line_bytes;
		while (strchr(space, value[bytes - 1]) != NULL)
			bytes--;
		if (*value != '#') {
			strbuf_add(out, count++ == 0 ? "" : separator);
			put(value, bytes, out);
		}
		value += line_bytes;
	}
	return count;
}

/* An array of the entries of a file such as authorized_keys. */
static void put_list(const char *value, struct strbuf *out)
{
	strbuf_add_char(out, '[');
	(void)put_lines(value, ", ", put_string, out);
	strbuf_add_char(out, ']');
}

/* The same entries as words for a shell. They stay on one line, so that none can end a section of a
 * kickstart file. */
static void put_sh_list(const char *value, struct strbuf *out)
{
	if (put_lines(value, " ", put_quoted, out) == 0)
		strbuf_add(out, "''");
}

/* Items are separated by spaces, commas or line ends, and '#' begins a comment. */
static void put_items(const char *value, const char *separator,
	void (*put)(const char *text, size_t bytes, struct strbuf *out), struct strbuf *out)
{
	static const char between[] = " ,\t\r\n", byte_order_mark[] = "\xef\xbb\xbf";
	size_t count = 0;

	if (strncmp(value, byte_order_mark, strlen(byte_order_mark)) == 0)
		value += strlen(byte_order_mark);
	for (value += strspn(value, between); *value != '\0'; value += strspn(value, between)) {
		const size_t bytes = strcspn(value, *value == '#' ? "\r\n" : between);

		if (*value != '#') {
			strbuf_add(out, count++ == 0 ? "" : separator);
			put(value, bytes, out);
		}
		value += bytes;
	}
}

static void put_plain(const char *text, size_t bytes, struct strbuf *out)
{
	strbuf_add_bytes(out, text, bytes);
}

static void put_spaces(const char *value, struct strbuf *out)
{
	put_items(value, " ", put_plain, out);
}

static void put_commas(const char *value, struct strbuf *out)
{
	put_items(value, ", ", put_plain, out);
}

static void put_item_lines(const char *value, struct strbuf *out)
{
	put_items(value, "\n", put_plain, out);
}

static void put_item_array(const char *value, struct strbuf *out)
{
	strbuf_add_char(out, '[');
	put_items(value, ", ", put_string, out);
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
		{"spaces", put_spaces},
		{"commas", put_commas},
		{"sh_list", put_sh_list},
		{"item_lines", put_item_lines},
		{"item_array", put_item_array},
	};

	for (size_t i = 0; i < ARRAY_COUNT(filters); i++)
		if (strlen(filters[i].name) == name_bytes &&
			memcmp(filters[i].name, name, name_bytes) == 0)
			return filters[i].put;
	return NULL;
}

/* Debian's installer continues a line after a final backslash. */
static bool adds_lines(const char *value)
{
	size_t bytes = strlen(value);

	while (bytes > 0 && (value[bytes - 1] == '\n' || value[bytes - 1] == '\r'))
		bytes--;
	for (size_t i = 0; i < bytes; i++)
		if (value[i] == '\n' && (i == 0 || value[i - 1] != '\\'))
			return true;
	return false;
}

/* These lines of preseed and kickstart files have no filter for one line in the answer files of 0.4.0,
 * and so in the stored profiles and in the sites' copies of those files. */
static bool is_one_line_answer(const char *line)
{
	static const char *const beginnings[] = {"d-i ", "tasksel tasksel/", "lang ", "keyboard ",
		"timezone ", "rootpw ", "install --disk="};

	return text_begins_with_any(line, beginnings, ARRAY_COUNT(beginnings));
}

/* An empty line, a comment, or one that begins as in "d-i time/zone string". */
static bool is_preseed_line(const char *line)
{
	static const char blanks[] = " \t\r", ends[] = " \t\r\n";
	const char *owner = line + strspn(line, blanks), *question = owner + strcspn(owner, ends);

	question += strspn(question, blanks);
	const size_t bytes = strcspn(question, ends);
	const char *type = question + bytes + strspn(question + bytes, blanks);

	return strchr("#\n", *owner) != NULL ||
	       (memchr(question, '/', bytes) != NULL && strcspn(type, ends) > 0);
}

bool template_filter_adds_answers(const char *value, const char *line)
{
	/* A kickstart file has no form that tells a command from the rest of a list. */
	if (strncmp(line, "d-i ", strlen("d-i ")) != 0 &&
		strncmp(line, "tasksel ", strlen("tasksel ")) != 0)
		return true;
	for (const char *end = strchr(value, '\n'); end != NULL; end = strchr(end + 1, '\n'))
		if ((end == value || end[-1] != '\\') && !is_preseed_line(end + 1))
			return false;
	return true;
}

const char *template_filter_refusal(template_filter_cb *filter, const char *value, const char *line)
{
	static const char several_lines[] = "has several lines, but only one is possible here";
	const size_t bytes = strcspn(value, "\r\n");

	if ((filter == put_line || filter == put_word) &&
		value[bytes + strspn(value + bytes, "\r\n")] != '\0')
		return several_lines;
	if ((filter == NULL || filter == put_sh) && adds_lines(value) && is_one_line_answer(line))
		return several_lines;
	/* Debian's installer joins lines at a final backslash, and reads "\n" as a line break. */
	if ((filter == put_line || filter == put_spaces || filter == put_commas) &&
		strchr(value, '\\') != NULL)
		return "has a backslash, which is not possible here";
	/* A line such as %end would end the section of a kickstart file. */
	if (filter == put_item_lines && strchr(value, '%') != NULL)
		return "has a percent sign, which is not possible here";
	return NULL;
}

/* The kernel knows only double quotes. */
bool template_filter_keeps_spaces(template_filter_cb *filter, bool is_for_loader)
{
	return is_for_loader ? filter == put_url || filter == put_json : filter != NULL;
}
