/* dhcpd's files: statements of words that end with ';', '{' or '}'. */
#include "ctl/import/dhcpd/import_dhcpd.h"

#include <string.h>

void dhcpd_push(struct dhcpd *dd, const char *path, const char *text, struct import_at at)
{
	size_t bytes = 0;
	struct dhcpd_file *file;

	if (dd->files >= IMPORT_DEPTH_MAX) {
		import_remark(dd->im, IMPORT_LEFT_OUT, at, NULL,
			"%s: includes are nested too deeply", path);
		return;
	}
	path = import_path(dd->im, path, at);
	if (text == NULL)
		text = import_open(dd->im, path, at, &bytes);
	if (text == NULL || (at.file == NULL && !import_is_of(dd->im, path, text, "dhcpd"))) {
		dd->failed |= at.file == NULL;
		return;
	}
	file = import_alloc(dd->im, sizeof *file);
	*file = (struct dhcpd_file){import_text(dd->im, "%s", path), text, 1, dd->top};
	dd->top = file;
	dd->files++;
}

const char *dhcpd_word(const struct dhcpd *dd, size_t at)
{
	return at < dd->statement.count ? dd->statement.word[at].text : "";
}

bool dhcpd_is(const struct dhcpd *dd, size_t at, const char *text)
{
	return strcasecmp(dhcpd_word(dd, at), text) == 0;
}

bool dhcpd_is_among(const struct dhcpd *dd, size_t at, const char *list)
{
	return import_is_among(dd->im, import_lower(dd->im, dhcpd_word(dd, at)), list);
}

bool dhcpd_is_token(const struct dhcpd *dd, size_t at, const char *text)
{
	return at < dd->statement.count && !dd->statement.word[at].quoted && dhcpd_is(dd, at, text);
}

const char *dhcpd_text(const struct dhcpd *dd, size_t from)
{
	const struct dhcpd_statement *statement = &dd->statement;

	if (from >= statement->count)
		return "";
	return import_copy(dd->im, statement->word[from].from,
		(size_t)(statement->to - statement->word[from].from));
}

/* Blanks and comments. */
static void skip_blank(struct dhcpd_file *file)
{
	for (;; file->at++) {
		if (*file->at == '#')
			file->at += strcspn(file->at, "\n");
		if (*file->at == '\n')
			file->line++;
		else if (*file->at == '\0' || strchr(" \t\r\f\v", *file->at) == NULL)
			return;
	}
}

static void read_word(struct dhcpd *dd)
{
	struct dhcpd_statement *statement = &dd->statement;
	struct dhcpd_file *file = dd->top;
	struct dhcpd_word word = {.from = file->at, .quoted = *file->at == '"'};

	if (statement->count == 0)
		statement->at = (struct import_at){file->path, file->line};
	if (word.quoted) {
		word.text = import_unquote(dd->im, true, file->at + 1, &file->at, &word.size);
		for (const char *at = word.from; at < file->at; at++)
			file->line += *at == '\n' ? 1 : 0;
	} else {
		word.size = strcspn(file->at, " \t\r\f\v\n;{}(),=\"#");
		word.size += word.size == 0 ? 1 : 0;
		word.text = import_copy(dd->im, file->at, word.size);
		file->at += word.size;
	}
	statement->to = file->at;
	if (statement->count < DHCPD_WORDS_MAX)
		statement->word[statement->count++] = word;
	else if (import_is_first(dd->im, statement->at, "too long"))
		dhcpd_left_out(dd, "the statement is too long; only its first %u words were read",
			DHCPD_WORDS_MAX);
}

/* In the definition of an option, braces enclose a record type instead of a block. */
static bool is_definition(const struct dhcpd *dd)
{
	return dhcpd_is_token(dd, 0, "option") && dhcpd_is_token(dd, 2, "code");
}

bool dhcpd_next(struct dhcpd *dd)
{
	struct dhcpd_statement *statement = &dd->statement;

	statement->count = 0;
	statement->end = '\0';
	while (dd->top != NULL) {
		struct dhcpd_file *file = dd->top;

		skip_blank(file);
		if (*file->at == '\0') {
			if (statement->count > 0)
				return true; /* a statement does not go over the end of a file */
			dd->top = file->below;
			dd->files -= dd->files > 0 ? 1 : 0;
		} else if (strchr(is_definition(dd) ? ";" : ";{}", *file->at) != NULL) {
			if (statement->count == 0)
				statement->at = (struct import_at){file->path, file->line};
			/* "}" ends what stands before it, too; a lone ';' is nothing. */
			if (*file->at == '}' && statement->count > 0) {
				statement->end = ';';
				return true;
			}
			statement->end = *file->at++;
			if (statement->end != ';' || statement->count > 0)
				return true;
		} else {
			read_word(dd);
		}
	}
	return false;
}
