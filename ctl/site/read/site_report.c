/* The errors and warnings of a site, for people and as JSON. */
#include "ctl/cli/ctl_report.h"
#include "ctl/site/read/site_impl.h"

#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/codec/msg_json.h"
#include "proto/diag/codes/site.h"
#include "proto/rule/variable/private_key.h"
#include "proto/rule/warning/warning.h"

#include <stdlib.h>
#include <string.h>

/* What is missing at the end of a file stands behind the last line that says anything. */
static const char *last_line(const char *text, const char *end, size_t *ret_column)
{
	const char *line;

	while (end > text && strchr("\r\n", end[-1]) != NULL)
		end--;
	for (line = end; line > text && line[-1] != '\n'; line--) {
	}
	*ret_column = (size_t)(end - line) + 1;
	return line;
}

/* A byte that is not UTF-8 counts as a character. */
static size_t character_bytes(const char *text)
{
	const size_t bytes = text_utf8_bytes(text);

	return bytes > 0 ? bytes : 1;
}

/* `column` counts characters; `length` and `width` are bytes. */
static void print_caret(const char *line, size_t length, size_t column, size_t width, FILE *out)
{
	size_t at = 0;

	for (size_t i = 1; i < column; i++) {
		fputc(at < length && line[at] == '\t' ? '\t' : ' ', out);
		at += at < length ? character_bytes(line + at) : 1;
	}
	fputc('^', out);
	for (size_t i = at; i < at + width && i < length; i += character_bytes(line + i))
		if (i > at)
			fputc('~', out);
	fputc('\n', out);
}

/* The source line, and a caret under the place. */
static void print_source(const struct site *site, const struct site_remark *remark, FILE *out)
{
	const char *text = NULL, *at;
	size_t column = remark->column;

	for (size_t i = 0; i < site->file_count && text == NULL; i++)
		text = strcmp(site->files[i].path, remark->file) == 0 ? site->files[i].text : NULL;
	at = text;
	for (unsigned line = 1; line < remark->line && at != NULL; line++) {
		at = strchr(at, '\n');
		at = at == NULL ? NULL : at + 1;
	}
	if (at != NULL && *at == '\0')
		at = last_line(text, at, &column);
	if (at == NULL || column > 160)
		return;
	size_t length = strcspn(at, "\r\n");
	char *source = mem_strndup(at, length);
	/* A report often ends up in a log, which must not get a copy of a private key. */
	const bool is_private = private_key_is_in_text(source);

	free(source);
	if (length == 0 || is_private)
		return;
	length = length < 180 ? length : 180;
	fputs("    ", out);
	for (size_t i = 0; i < length; i += character_bytes(at + i))
		if (text_utf8_bytes(at + i) == 0 || ((unsigned char)at[i] < 0x20 && at[i] != '\t'))
			fputc('?', out);
		else
			fwrite(at + i, 1, character_bytes(at + i), out);
	fputs("\n    ", out);
	print_caret(at, length, column, remark->width, out);
}

/* Files in the order they were read; in them by place. */
static int by_place(const void *a, const void *b, void *ctx)
{
	const struct site_remark *one = a, *other = b;
	const struct site *site = ctx;
	size_t first = 0, second = 0;

	while (first < site->file_count && strcmp(site->files[first].path, one->file) != 0)
		first++;
	while (second < site->file_count && strcmp(site->files[second].path, other->file) != 0)
		second++;
	if (first != second)
		return first < second ? -1 : 1;
	if (one->line != other->line)
		return one->line < other->line ? -1 : 1;
	return one->column == other->column  ? strcmp(one->text, other->text)
	       : one->column < other->column ? -1
					     : 1;
}

static void sort_remarks(struct site *site)
{
	if (site->remark_count > 1)
		qsort_r(site->remarks, site->remark_count, sizeof *site->remarks, by_place, site);
}

void site_report(struct site *site, FILE *out)
{
	size_t more_warnings = site->warning_count;

	sort_remarks(site);
	for (size_t i = 0; i < site->remark_count; i++) {
		const struct site_remark *remark = &site->remarks[i];

		fprintf(out, "%s:%u:%u: %s: %s\n", remark->file, remark->line, remark->column,
			remark->is_warning ? "warning" : "error", remark->text);
		print_source(site, remark, out);
		more_warnings -= remark->is_warning;
	}
	if (site->error_count > SITE_ERRORS_MAX)
		fprintf(out, "and %zu more errors\n", site->error_count - SITE_ERRORS_MAX);
	if (more_warnings > 0)
		fprintf(out, "and %zu more warnings\n", more_warnings);
}

/* ---- JSON */

static void record_remark(const struct ctl *ctl, const struct site_remark *remark)
{
	const size_t bytes = strlen(remark->text);
	char *text = mem_strndup(remark->text, remark->kind != NULL ? remark->text_bytes : bytes);

	ctl_record_remark(ctl, remark->is_warning ? "warnings" : "errors",
		&(struct report_remark){.kind = remark->kind != NULL ? remark->kind : "file",
			.advice.code =
				remark->code != NULL ? remark->code : CODE_NAME(file_invalid),
			.advice.kind = remark->object_kind,
			.advice.name = remark->object_name,
			.field = remark->field,
			.text = text,
			.remedy = remark->remedy_bytes <= bytes
					  ? remark->text + bytes - remark->remedy_bytes
					  : NULL,
			.file = remark->file,
			.line = remark->line,
			.column = remark->column});
	free(text);
}

void site_record(struct site *site, const struct ctl *ctl)
{
	sort_remarks(site);
	for (size_t i = 0; i < site->remark_count + site->unlisted_count; i++) {
		struct site_remark *remark = i < site->remark_count
						     ? &site->remarks[i]
						     : &site->unlisted[i - site->remark_count];

		if (!remark->is_recorded)
			record_remark(ctl, remark);
		remark->is_recorded = true;
	}
	ctl_record(ctl, json_pack("{s:I, s:I}", "error_count", (json_int_t)site->error_count,
				"warning_count", (json_int_t)site->warning_count));
}

static void put_string(const char *key, const char *text, FILE *out)
{
	char *json = mem_check(msg_json_string(text));

	fprintf(out, "\"%s\": %s", key, json);
	free(json);
}

static void put_remarks(const struct site *site, bool warnings, FILE *out)
{
	size_t listed = 0;

	fprintf(out, "  \"%s_count\": %zu,\n", warnings ? "warning" : "error",
		warnings ? site->warning_count : site->error_count);
	fprintf(out, "  \"%s\": [", warnings ? "warnings" : "errors");
	for (size_t i = 0; i < site->remark_count; i++) {
		const struct site_remark *remark = &site->remarks[i];
		if (remark->is_warning != warnings)
			continue;
		fputs(listed++ > 0 ? ",\n    {" : "\n    {", out);
		put_string("file", remark->file, out);
		fprintf(out, ", \"line\": %u, \"column\": %u, ", remark->line, remark->column);
		put_string("message", remark->text, out);
		if (remark->field[0] != '\0') {
			fputs(", ", out);
			put_string("field", remark->field, out);
		}
		fputc('}', out);
	}
	fputs(listed > 0 ? "\n  ],\n" : "],\n", out);
}

void site_report_json(struct site *site, FILE *out)
{
	sort_remarks(site);
	fputs("{\n  ", out);
	put_string("file", site->path, out);
	fprintf(out, ",\n  \"valid\": %s,\n", site->error_count == 0 ? "true" : "false");
	put_remarks(site, false, out);
	put_remarks(site, true, out);
	fputs("  \"counts\": {", out);
	for (const struct kind *kind = NULL; (kind = site_next_kind(kind)) != NULL;)
		fprintf(out, "%s\"%s\": %zu", kind == site_next_kind(NULL) ? "" : ", ",
			kind_plural(kind), site_count_of(site, kind->id));
	fputs("}\n}\n", out);
}
