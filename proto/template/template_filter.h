/* proto/template/template_filter.h: the filters of {{name|filter}}, which quote a value for the
 * language that surrounds it. Pure.
 */
#ifndef PROTO_TEMPLATE_TEMPLATE_FILTER_H
#define PROTO_TEMPLATE_TEMPLATE_FILTER_H

#include "proto/base/strbuf.h"

#define TEMPLATE_FILTER_NAMES                                                                      \
	"sh, json, list, xml, url, line, word, spaces, commas, sh_list, item_lines, item_array"

/* Appends the quoted form of `value`, which is UTF-8 text. */
typedef void template_filter_cb(const char *value, struct strbuf *out);

/* Returns NULL if there is no such filter. `name` need not be NUL-terminated. */
template_filter_cb *template_filter_find(const char *name, size_t name_bytes);

/* Why the filter's language cannot hold `value`, without quoting it; NULL: it can. `filter` may be
 * NULL. `line` is the text that precedes the value on its line; it matters only if the value has
 * a line end. */
const char *template_filter_refusal(
	template_filter_cb *filter, const char *value, const char *line);
/* Could each further line of `value` be an answer of its own? `line` is as above. */
bool template_filter_adds_answers(const char *value, const char *line);
/* Is a space in the filter's result a part of the value, and no separator? `filter` may be NULL. */
bool template_filter_keeps_spaces(template_filter_cb *filter, bool is_for_loader);

#endif
