#include "proto/rule/profile/user_data.h"

#include "proto/base/array.h"
#include "proto/template/template.h"
#include "proto/yaml/yaml_syntax.h"

#include <stdlib.h>
#include <string.h>

#define VALUE             "pxeclustervalue" /* stands for that of every variable */
#define SPACES            " \t\r\n\v\f"
#define JINJA_HEADER      "## template: jinja"
#define MIME_SEARCH_BYTES 4096

enum format {
	FORMAT_NONE,
	FORMAT_CONFIG,
	FORMAT_ARCHIVE,
	FORMAT_SCRIPT,
	FORMAT_JINJA,
	FORMAT_OTHER,
};

/* cloud-init skips white space, ignores case, and takes the longest header that the text begins with. */
static enum format format_of(const char *text)
{
	static const struct {
		const char *header;
		enum format format;
	} formats[] = {
		{"#cloud-config-archive", FORMAT_ARCHIVE},
		{"#cloud-config-jsonp", FORMAT_OTHER},
		{"#cloud-config", FORMAT_CONFIG},
		{"#cloud-boothook", FORMAT_OTHER},
		{"#part-handler", FORMAT_OTHER},
		{"#include", FORMAT_OTHER},
		{JINJA_HEADER, FORMAT_JINJA},
		{"#!", FORMAT_SCRIPT},
	};

	text += strspn(text, SPACES);
	const char *value = strstr(text, VALUE);
	for (size_t i = 0; i < ARRAY_COUNT(formats); i++)
		if (strncasecmp(text, formats[i].header, strlen(formats[i].header)) == 0)
			return formats[i].format;
	for (size_t i = 0; value != NULL && i < ARRAY_COUNT(formats); i++)
		if (strncasecmp(text, formats[i].header, (size_t)(value - text)) == 0)
			return FORMAT_OTHER; /* the variable may complete the header */
	return FORMAT_NONE;
}

static const char *next_line(const char *text)
{
	text += strcspn(text, "\n");
	return text + (*text != '\0');
}

/* A field of a mail header, or its continuation (RFC 5322 §2.2). */
static bool is_header_line(const char *line)
{
	return line[0] == ' ' || line[0] == '\t' || strncmp(line, "From ", 5) == 0 ||
	       line[strcspn(line, ":" SPACES)] == ':';
}

/* The text without its MIME header, if it has one. NULL if that header gives a type or an encoding. */
static const char *plain_body(const char *text)
{
	const char *version = strcasestr(text, "MIME-Version:"), *line = text;

	if (version == NULL || version - text >= MIME_SEARCH_BYTES)
		return text;
	for (; is_header_line(line); line = next_line(line)) {
		const char *value = line + strcspn(line, ":");

		value += strspn(value, ": \t");
		if ((strncasecmp(line, "Content-Type:", 13) == 0 &&
			    strncasecmp(value, "text/plain", 10) != 0) ||
			strncasecmp(value, "base64", 6) == 0)
			return NULL;
	}
	return line[0] == '\r' || line[0] == '\n' ? next_line(line) : line;
}

/* Such a variable may hold lines of YAML. */
static bool has_line_that_begins_with_value(const char *text)
{
	for (; *text != '\0'; text = next_line(text))
		if (strncmp(text + strspn(text, " "), VALUE, strlen(VALUE)) == 0)
			return true;
	return false;
}

static enum user_data_verdict check_yaml(
	const char *text, enum yaml_syntax_root wanted, unsigned *ret_line)
{
	if (has_line_that_begins_with_value(text))
		return USER_DATA_USABLE;
	enum yaml_syntax_root root = yaml_syntax_check(text, ret_line);
	if (root == YAML_SYNTAX_INVALID)
		return USER_DATA_INVALID_YAML;
	if (root == YAML_SYNTAX_EMPTY)
		return USER_DATA_EMPTY;
	if (root == wanted)
		return USER_DATA_USABLE;
	return wanted == YAML_SYNTAX_MAP ? USER_DATA_NOT_A_MAP : USER_DATA_NOT_A_LIST;
}

/* The header must be the whole first line. What follows needs a header of its own. */
static enum user_data_verdict check_jinja(const char *text)
{
	const char *end = text + strlen(JINJA_HEADER), *body = next_line(text);
	enum format format = format_of(body);

	if (text[0] != '#')
		return USER_DATA_INDENTED_HEADER;
	if (end + strspn(end, SPACES) < body)
		return USER_DATA_NO_HEADER;
	if (body[strspn(body, SPACES)] == '{') /* Jinja may produce any header */
		return USER_DATA_USABLE;
	return format == FORMAT_NONE || format == FORMAT_JINJA ? USER_DATA_JINJA_NO_HEADER
							       : USER_DATA_USABLE;
}

static enum user_data_verdict check_text(const char *text, unsigned *ret_line)
{
	text = plain_body(text);
	if (text == NULL)
		return USER_DATA_USABLE;
	switch (format_of(text)) {
	case FORMAT_CONFIG: return check_yaml(text, YAML_SYNTAX_MAP, ret_line);
	case FORMAT_ARCHIVE: return check_yaml(text, YAML_SYNTAX_LIST, ret_line);
	case FORMAT_SCRIPT: return text[0] == '#' ? USER_DATA_USABLE : USER_DATA_INDENTED_HEADER;
	case FORMAT_JINJA: return check_jinja(text);
	case FORMAT_OTHER: return USER_DATA_USABLE;
	case FORMAT_NONE: break;
	}
	return text[strspn(text, SPACES)] == '\0' ? USER_DATA_EMPTY : USER_DATA_NO_HEADER;
}

static const char *any_value(void *ctx, const char *name)
{
	(void)ctx;
	(void)name;
	return VALUE;
}

enum user_data_verdict user_data_check(const char *template, unsigned *ret_line)
{
	struct template_place place;
	char *text = NULL, error[200];
	size_t bytes;

	*ret_line = 0;
	if (template_render(template, &(struct template_values){NULL, any_value}, &text, &bytes,
		    &place, error, sizeof error) != 0)
		return USER_DATA_USABLE;
	enum user_data_verdict verdict = check_text(text, ret_line);
	free(text);
	return verdict;
}
