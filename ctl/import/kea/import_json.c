/* JSON is YAML, once comments are blanks and included files stand in their places: on lines of their
 * own, so that each line of the whole has one place. */
#include "ctl/import/kea/import_json.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <string.h>

struct json_file {
	const char *path, *at;
	unsigned line;
	struct json_file *below;
};

struct json_reader {
	struct import *im;
	struct json_file *top;
	size_t files;
	struct strbuf yaml;
	struct import_at *places; /* one for each line of `yaml` */
	size_t place_count;
	char last; /* that is no blank */
	bool failed;
};

static void fail(struct json_reader *reader, struct import_at at, const char *why)
{
	if (!reader->failed)
		import_remark(reader->im, IMPORT_LEFT_OUT, at, NULL, "invalid JSON: %s", why);
	reader->failed = true;
}

static struct import_at place(const struct json_reader *reader)
{
	return (struct import_at){reader->top->path, reader->top->line};
}

static void begin_line(struct json_reader *reader)
{
	strbuf_add_char(&reader->yaml, '\n');
	ARRAY_PUSH(reader->places, reader->place_count, place(reader));
}

static void open_file(struct json_reader *reader, const char *path, const char *text)
{
	struct json_file *file = import_alloc(reader->im, sizeof *file);

	*file = (struct json_file){path, text, 1, reader->top};
	reader->top = file;
	reader->files++;
	begin_line(reader);
}

/* <?include "file"?> */
static void include(struct json_reader *reader)
{
	struct json_file *file = reader->top;
	const struct import_at at = place(reader);
	const char *quote = strchr(file->at, '"'), *end = strstr(file->at, "?>");
	const char *close = quote != NULL ? strchr(quote + 1, '"') : NULL;
	size_t bytes;

	if (strncmp(file->at, "<?include", 9) != 0 || end == NULL || close == NULL || close > end ||
		reader->files > IMPORT_DEPTH_MAX) {
		fail(reader, at, "'<' must begin <?include \"file\"?>");
		return;
	}
	const char *path = import_path(
		reader->im, import_copy(reader->im, quote + 1, (size_t)(close - quote) - 1), at);
	const char *text = import_open(reader->im, path, at, &bytes);
	file->at = end + 2;
	if (text != NULL)
		open_file(reader, path, text);
	else if (strchr("{[,:", reader->last) != NULL) /* where something has to stand */
		strbuf_add(&reader->yaml, " null ");
}

/* Three kinds: #, // and C's. False: it is none. */
static bool skip_comment(struct json_reader *reader)
{
	struct json_file *file = reader->top;

	if (file->at[0] == '#' || strncmp(file->at, "//", 2) == 0) {
		file->at += strcspn(file->at, "\n");
		return true;
	}
	if (strncmp(file->at, "/*", 2) != 0)
		return false;
	const char *end = strstr(file->at + 2, "*/");
	if (end == NULL)
		fail(reader, place(reader), "unterminated comment");
	for (; end != NULL && file->at < end + 2; file->at++)
		file->line += *file->at == '\n' ? 1 : 0;
	begin_line(reader);
	return true;
}

/* Is it "\u0000", or half of a character? */
static bool is_no_char(const char *escape)
{
	return strncmp(escape, "\\u0000", 6) == 0 ||
	       (strncasecmp(escape, "\\ud", 3) == 0 && strchr("89abcdefABCDEF", escape[3]) != NULL);
}

static void copy_string(struct json_reader *reader)
{
	const char *at = reader->top->at;
	size_t bytes;

	do {
		bytes = *at == '\\' && at[1] != '\0' ? 2 : text_utf8_bytes(at);
		if (bytes == 2 && *at == '\\' && is_no_char(at) && strlen(at) > 6) {
			strbuf_add_char(&reader->yaml, '?');
			bytes = 6;
		} else if (bytes == 0 || (text_is_control(at) && *at != '\t')) {
			strbuf_add_char(&reader->yaml, '?');
			bytes = bytes == 0 ? 1 : bytes;
		} else {
			strbuf_add_bytes(&reader->yaml, at, bytes);
		}
		at += bytes;
	} while (*at != '"' && *at != '\0' && *at != '\n');
	if (*at != '"')
		fail(reader, place(reader), "unterminated string");
	else
		strbuf_add_char(&reader->yaml, *at++);
	reader->top->at = at;
}

static void copy_all(struct json_reader *reader)
{
	while (reader->top != NULL && !reader->failed) {
		struct json_file *file = reader->top;
		char c = *file->at;

		if (c == '\0') {
			reader->top = file->below;
			reader->files--;
			if (reader->top != NULL)
				begin_line(reader);
		} else if (c == '<') {
			include(reader);
		} else if (c == '"') {
			copy_string(reader);
			reader->last = c;
		} else if (!skip_comment(reader)) {
			file->at++;
			file->line += c == '\n' ? 1 : 0;
			if (c == '\n')
				begin_line(reader);
			else
				strbuf_add_char(&reader->yaml, c > ' ' && c < 0x7f ? c : ' ');
			reader->last = c > ' ' && c < 0x7f ? c : reader->last;
		}
	}
}

struct yaml_node *import_json_next(struct yaml_node *at, bool is_inside)
{
	if (is_inside && at->first != NULL)
		return at->first;
	while (at != NULL && at->next == NULL)
		at = at->parent;
	return at == NULL ? NULL : at->next;
}

struct yaml_node *import_json_parse(struct import *im, const char *path, const char *text)
{
	struct yaml_tree_error error;
	struct yaml_node *root = NULL;
	struct json_reader reader = {.im = im};

	open_file(&reader, path, text);
	copy_all(&reader);
	/* The first line is empty, and none of the file's. */
	const struct import_at *places = reader.places;
	size_t last = reader.place_count - 1;
	if (!reader.failed)
		root = yaml_tree_read(import_tree(im), path, reader.yaml.text, &error);
	if (!reader.failed && root == NULL)
		fail(&reader,
			places[error.line < 2           ? 0
				: error.line - 2 > last ? last
							: error.line - 2],
			error.text);
	for (struct yaml_node *at = root; at != NULL; at = import_json_next(at, true)) {
		const struct import_at *found = &places[at->line < 2 ? 0 : at->line - 2];

		at->file = found->file;
		at->line = found->line;
	}
	free(reader.places);
	free(reader.yaml.text);
	return root;
}

/* ---- what is in it */

struct yaml_node *import_json_take(struct yaml_node *map, const char *key)
{
	struct yaml_node *found = map->kind == YAML_MAP ? yaml_child(map, key) : NULL;

	if (found == NULL ||
		(!found->quoted && found->text != NULL && strcmp(found->text, "null") == 0))
		return NULL;
	found->mark = true;
	return found;
}

struct yaml_node *import_json_first(struct yaml_node *map, const char *key)
{
	struct yaml_node *list = import_json_take(map, key);

	return list == NULL || list->kind != YAML_LIST ? NULL : list->first;
}

const char *import_json_text(struct yaml_node *map, const char *key)
{
	struct yaml_node *found = import_json_take(map, key);

	return found == NULL ? NULL : found->text;
}

bool import_json_flag(struct yaml_node *map, const char *key, bool usual)
{
	const char *text = import_json_text(map, key);

	return text == NULL ? usual : strcmp(text, "true") == 0;
}

struct import_at import_json_at(const struct yaml_node *node)
{
	return (struct import_at){node->file, node->line};
}

void import_json_done(struct yaml_node *node)
{
	node->mark = true;
	node->first = node->last = NULL;
}
