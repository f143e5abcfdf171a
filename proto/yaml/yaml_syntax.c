#include "proto/yaml/yaml_syntax.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <libfyaml.h>
#include <stdlib.h>
#include <string.h>

#define STANDARD_TAGS "tag:yaml.org,2002:"

struct check {
	const char *text;
	size_t scanned; /* bytes that were searched for tabs */
	enum yaml_syntax_root root;
	unsigned documents, values, line;
	struct strbuf anchors; /* each between spaces */
};

/* PyYAML's safe loader refuses the tags of applications, as in "password: !x". */
static bool check_value(struct check *check, enum yaml_syntax_root kind, struct fy_token *anchor,
	struct fy_token *tag)
{
	const char *name = tag != NULL ? fy_token_get_text0(tag) : "!";

	if (check->values++ == 0)
		check->root = kind;
	if (anchor != NULL)
		strbuf_printf(&check->anchors, " %s ", fy_token_get_text0(anchor));
	return name != NULL &&
	       (strcmp(name, "!") == 0 || strncmp(name, STANDARD_TAGS, strlen(STANDARD_TAGS)) == 0);
}

/* PyYAML accepts a tab only in a comment, or in a quoted or block scalar. No such scalar lies between
 * `scanned` and `end`. */
static bool check_tabs(struct check *check, size_t end)
{
	const char *text = check->text;

	for (size_t at = check->scanned; at < end; at++) {
		if (text[at] == '#' && (at == 0 || text[at - 1] == ' ' || text[at - 1] == '\n')) {
			at += strcspn(text + at, "\n");
		} else if (text[at] == '\t') {
			for (check->line = 1; at > 0; at--)
				check->line += text[at - 1] == '\n';
			return false;
		}
	}
	return true;
}

static bool check_scalar(struct check *check, const struct fy_event *event)
{
	struct fy_token *value = event->scalar.value;
	bool is_empty = value == NULL || fy_token_get_text_length(value) == 0;

	if (!is_empty && fy_token_scalar_style(value) != FYSS_PLAIN) {
		if (!check_tabs(check, fy_token_start_mark(value)->input_pos))
			return false;
		check->scanned = fy_token_end_mark(value)->input_pos;
	}
	return check_value(check, is_empty ? YAML_SYNTAX_EMPTY : YAML_SYNTAX_TEXT,
		event->scalar.anchor, event->scalar.tag);
}

static bool has_anchor(const struct check *check, struct fy_token *alias)
{
	char *wanted = mem_printf(" %s ", fy_token_get_text0(alias));
	bool is_found = check->anchors.text != NULL && strstr(check->anchors.text, wanted) != NULL;

	free(wanted);
	return is_found;
}

static bool check_event(struct check *check, struct fy_event *event)
{
	const struct fy_mark *mark = fy_event_start_mark(event);

	if (mark != NULL)
		check->line = (unsigned)mark->line + 1;
	switch ((int)event->type) {
	case FYET_DOCUMENT_START: return check->documents++ == 0;
	case FYET_ALIAS: return has_anchor(check, event->alias.anchor);
	case FYET_SCALAR: return check_scalar(check, event);
	case FYET_SEQUENCE_START:
		return check_value(check, YAML_SYNTAX_LIST, event->sequence_start.anchor,
			event->sequence_start.tag);
	case FYET_MAPPING_START:
		return check_value(check, YAML_SYNTAX_MAP, event->mapping_start.anchor,
			event->mapping_start.tag);
	default: return true;
	}
}

static bool check_stream(struct check *check, struct fy_parser *parser)
{
	bool is_valid = true, has_ended = false;

	while (is_valid && !has_ended) {
		struct fy_event *event = fy_parser_parse(parser);

		if (event == NULL)
			return false;
		has_ended = event->type == FYET_STREAM_END;
		is_valid = check_event(check, event);
		fy_parser_event_free(parser, event);
	}
	return is_valid && !fy_parser_get_stream_error(parser) &&
	       check_tabs(check, strlen(check->text));
}

enum yaml_syntax_root yaml_syntax_check(const char *text, unsigned *ret_line)
{
	struct check check = {.text = text, .root = YAML_SYNTAX_EMPTY, .line = 1};
	struct fy_diag_cfg diag_config;

	/* libfyaml 0.7 never returns from a directive with a byte that is not UTF-8. */
	if (!text_is_utf8(text, ret_line, &(unsigned){0}))
		return YAML_SYNTAX_INVALID;
	fy_diag_cfg_default(&diag_config);
	diag_config.fp = NULL;
	struct fy_parse_cfg config = {.diag = mem_check(fy_diag_create(&diag_config)),
		.flags = FYPCF_COLLECT_DIAG | FYPCF_QUIET | FYPCF_DEFAULT_VERSION_1_1 |
			 FYPCF_SLOPPY_FLOW_INDENTATION};
	fy_diag_set_collect_errors(config.diag, true);
	struct fy_parser *parser = mem_check(fy_parser_create(&config));
	if (fy_parser_set_string(parser, text, strlen(text)) != 0 || !check_stream(&check, parser))
		check.root = YAML_SYNTAX_INVALID;
	const struct fy_diag_error *error = fy_diag_errors_iterate(config.diag, &(void *){NULL});
	*ret_line = error != NULL && error->line > 0 ? (unsigned)error->line : check.line;
	fy_parser_destroy(parser);
	fy_diag_destroy(config.diag);
	free(check.anchors.text);
	return check.root == YAML_SYNTAX_MAP && check.values == 1 ? YAML_SYNTAX_EMPTY : check.root;
}
