#include "proto/yaml/yaml_make.h"

#include "proto/base/array.h"

#include <ctype.h>
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistr.h>

/* Next of a walk over all that is below `top`, parents first; NULL: done. */
static const struct yaml_node *walk(const struct yaml_node *node, const struct yaml_node *top)
{
	if (node->kind != YAML_TEXT && node->first != NULL)
		return node->first;
	while (node != top && node->next == NULL)
		node = node->parent;
	return node == top ? NULL : node->next;
}

/* "010", "1e5", "0x1f", "nan": a reader that knows numbers would not give back the text. */
static bool is_odd_number(const char *text)
{
	char *end;

	strtod(text, &end);
	return *end == '\0' && ((text[0] == '0' && isdigit((unsigned char)text[1])) ||
				       strspn(text, "0123456789.-+") < strlen(text));
}

static bool is_plain(const char *text)
{
	static const char *const reserved[] = {
		"true", "false", "null", "yes", "no", "on", "off", "y", "n"};

	if ((!isalnum((unsigned char)text[0]) && text[0] != '/') || is_odd_number(text))
		return false;
	for (const char *at = text; *at != '\0'; at++)
		if (!isalnum((unsigned char)*at) && strchr("._/+-", *at) == NULL)
			return false;
	for (size_t i = 0; i < ARRAY_COUNT(reserved); i++)
		if (strcasecmp(text, reserved[i]) == 0)
			return false;
	return true;
}

/* Double quotes; bytes that are no UTF-8 stand as the code point of that number. */
static void write_quoted(const char *text, FILE *out)
{
	const unsigned char *at = (const unsigned char *)text;

	fputc('"', out);
	while (*at != '\0') {
		ucs4_t code = 0;
		const int size = u8_strmbtouc(&code, at);

		if (*at == '"' || *at == '\\')
			fprintf(out, "\\%c", *at);
		else if (*at == '\n')
			fputs("\\n", out);
		else if (*at == '\t')
			fputs("\\t", out);
		else if (size < 0 || *at < 0x20 || *at == 0x7f)
			fprintf(out, "\\x%02x", *at);
		else if (size > 1 && (code < 0xa0 || code == 0x2028 || code == 0x2029 ||
					     code == 0xfeff || (code & 0xfffe) == 0xfffe))
			fprintf(out, "\\U%08x", code);
		else
			fwrite(at, 1, (size_t)size, out);
		at += size < 0 ? 1 : size;
	}
	fputc('"', out);
}

static void write_text(const char *text, bool plain, FILE *out)
{
	if (plain || is_plain(text))
		fputs(text, out);
	else
		write_quoted(text, out);
}

static void write_todo(const char *todo, int indent, FILE *out)
{
	while (todo != NULL && *todo != '\0') {
		size_t length = strcspn(todo, "\n");

		fprintf(out, "%*s# TODO %.*s\n", indent, "", (int)length, todo);
		todo += length + (todo[length] == '\n' ? 1 : 0);
	}
}

/* A list of texts on one line: [a, b]. */
static bool is_flow(const struct yaml_node *node)
{
	if (node->kind != YAML_LIST)
		return false;
	for (const struct yaml_node *item = node->first; item != NULL; item = item->next)
		if (item->kind != YAML_TEXT || item->todo != NULL)
			return false;
	return true;
}

static void write_value(const struct yaml_node *node, FILE *out)
{
	if (node->kind == YAML_TEXT) {
		write_text(node->text, !node->quoted, out);
		fputc('\n', out);
	} else if (is_flow(node)) {
		fputc('[', out);
		for (const struct yaml_node *item = node->first; item != NULL; item = item->next) {
			write_text(item->text, !item->quoted, out);
			fputs(item->next != NULL ? ", " : "", out);
		}
		fputs("]\n", out);
	} else {
		fputs(node->first == NULL ? "{}\n" : "\n", out);
	}
}

static int depth_of(const struct yaml_node *node)
{
	int depth = -1;

	for (; node->parent != NULL; node = node->parent)
		depth++;
	return depth;
}

/* Each level is two columns further in; an entry of a list opens with "- " before its first key. */
static void write_node(const struct yaml_node *node, FILE *out)
{
	int indent = 2 * depth_of(node);
	bool dashed = node->key != NULL && node->parent->kind == YAML_MAP &&
		      node->parent->parent != NULL && node->parent->parent->kind == YAML_LIST &&
		      node->parent->first == node;

	if (node->key == NULL && node->kind == YAML_MAP) {
		write_todo(node->todo, indent, out);
		if (node->first == NULL)
			fprintf(out, "%*s- {}\n", indent, "");
		return;
	}
	if (dashed) {
		write_todo(node->todo, indent - 2, out);
		fprintf(out, "%*s- ", indent - 2, "");
	} else {
		write_todo(node->todo, indent, out);
		fprintf(out, "%*s%s", indent, "", node->key == NULL ? "- " : "");
	}
	if (node->key != NULL) {
		write_text(node->key->text, false, out);
		fputs(node->kind == YAML_TEXT || is_flow(node) || node->first == NULL ? ": " : ":",
			out);
	}
	write_value(node, out);
}

int yaml_write(const struct yaml_node *map, FILE *out)
{
	const struct yaml_node *node = map;

	while ((node = walk(node, map)) != NULL) {
		write_node(node, out);
		if (is_flow(node)) {
			/* Its items stand on its line. */
			while (node->first != NULL && node->last != NULL)
				node = node->last;
		}
	}
	return fflush(out) != 0 || ferror(out) ? -EIO : 0;
}
