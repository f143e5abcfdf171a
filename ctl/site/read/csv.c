#include "ctl/site/read/csv.h"

#include "proto/base/array.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <unistr.h>

#define ERROR_VALUE_BYTES 48

void csv_advance(struct csv *csv, size_t bytes)
{
	const char *end = csv->at + bytes;

	for (const char *found; (found = memchr(csv->at, '\n', (size_t)(end - csv->at))) != NULL;
		csv->at = found + 1) {
		csv->line++;
		csv->column = 1;
	}
	csv->column += (unsigned)u8_mbsnlen((const uint8_t *)csv->at, (size_t)(end - csv->at));
	csv->at = end;
}

void csv_skip_line(struct csv *csv)
{
	size_t bytes = strcspn(csv->at, "\n");

	csv_advance(csv, bytes + (csv->at[bytes] == '\n'));
}

size_t csv_blank_bytes(const char *text)
{
	/* U+00A0, U+200B, U+202F, U+3000 and U+FEFF come with text that was pasted into a cell. */
	static const char *const wide[] = {
		"\xc2\xa0", "\xe2\x80\x8b", "\xe2\x80\xaf", "\xe3\x80\x80", "\xef\xbb\xbf"};

	if ((unsigned char)*text < 0x80)
		return *text == ' ' || *text == '\t' || *text == '\r' || *text == '\n';
	for (size_t i = 0; i < ARRAY_COUNT(wide); i++)
		if (strncmp(text, wide[i], strlen(wide[i])) == 0)
			return strlen(wide[i]);
	return 0;
}

void csv_trim(struct csv_cell *cell)
{
	size_t blank, end = 0;

	while (cell->bytes > 0 && (blank = csv_blank_bytes(cell->start.at)) > 0) {
		csv_advance(&cell->start, blank);
		cell->bytes -= blank;
	}
	for (size_t i = 0; i<cell->bytes; i += blank> 0 ? blank : 1) {
		blank = csv_blank_bytes(cell->start.at + i);
		end = blank > 0 ? end : i + 1;
	}
	cell->bytes = end;
}

static bool is_at_cell_end(const struct csv *csv)
{
	return *csv->at == csv->separator || *csv->at == '\n' || *csv->at == '\0';
}

static void skip_blanks(struct csv *csv)
{
	while (!is_at_cell_end(csv) && csv_blank_bytes(csv->at) > 0)
		csv_advance(csv, csv_blank_bytes(csv->at));
}

static void read_quoted(struct csv *csv, struct csv_cell *cell)
{
	const char *end;

	csv_advance(csv, 1);
	cell->start = *csv;
	end = strchrnul(csv->at, '"');
	while (end[0] == '"' && end[1] == '"')
		end = strchrnul(end + 2, '"');
	cell->bytes = (size_t)(end - csv->at);
	csv_advance(csv, cell->bytes + (*end == '"'));
	skip_blanks(csv);
	if (*end != '"')
		cell->error = CSV_OPEN_QUOTE;
	else if (!is_at_cell_end(csv))
		cell->error = CSV_TEXT_AFTER_QUOTE;
}

bool csv_next(struct csv *csv, struct csv_cell *ret_cell)
{
	const char ends[] = {csv->separator, '\n', '\0'};
	size_t rest;
	bool continues;

	skip_blanks(csv);
	*ret_cell = (struct csv_cell){.start = *csv, .quoted = *csv->at == '"'};
	if (ret_cell->quoted)
		read_quoted(csv, ret_cell);
	rest = strcspn(csv->at, ends);
	if (!ret_cell->quoted) {
		ret_cell->bytes = rest;
		csv_trim(ret_cell);
	}
	continues = csv->at[rest] == csv->separator;
	csv_advance(csv, rest + (csv->at[rest] != '\0'));
	return continues;
}

char *csv_text(const struct csv_cell *cell, char *ret_text, size_t capacity)
{
	size_t used = 0;

	for (size_t i = 0; i < cell->bytes && used + 1 < capacity; i++) {
		ret_text[used++] = cell->start.at[i];
		i += cell->quoted && cell->start.at[i] == '"';
	}
	ret_text[used] = '\0';
	return ret_text;
}

/* Most error values of all languages: a word in capitals between '#' and '!' or '?'. */
static bool is_exclamation(const char *text)
{
	size_t length = strlen(text);

	if (length < 5 || (text[length - 1] != '!' && text[length - 1] != '?'))
		return false;
	for (size_t i = 1; i + 1 < length; i++) {
		unsigned char byte = (unsigned char)text[i];
		if (byte < 0x80 && !isupper(byte) && strchr("/0_.", byte) == NULL)
			return false;
	}
	return true;
}

bool csv_is_error_value(const struct csv_cell *cell)
{
	/* #N/A in several languages, and what else has no such form. */
	static const char *const others[] = {"#N/A", "#NV", "#N/D", "#N/B", "#N/V", "#I/T", "#YOK",
		"#N/E", "#\xd0\x9d/\xd0\x94", "#GETTING_DATA", "#REF!", "#VALUE!", "#NAME?"};
	char text[ERROR_VALUE_BYTES];
	struct csv_cell trimmed = *cell;

	csv_trim(&trimmed);
	csv_text(&trimmed, text, sizeof text);
	if (strncmp(text, "Err:", 4) == 0) /* LibreOffice */
		return strlen(text) == 7 && strspn(text + 4, "0123456789") == 3;
	if (text[0] != '#')
		return false;
	for (size_t i = 0; i < ARRAY_COUNT(others); i++)
		if (strcasecmp(text, others[i]) == 0)
			return true;
	/* A cell that was too narrow for its value is saved as it is shown. */
	return is_exclamation(text) || (strlen(text) >= 3 && text[strspn(text, "#")] == '\0');
}
