#include "ctl/site/read/site_table.h"

#include "ctl/site/read/site_impl.h"
#include "proto/base/array.h"
#include "proto/base/suggest.h"
#include "proto/diag/codes/site.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define WORD_BYTES 64

/* ---- cells */

struct yaml_node site_table_place(const char *file, const struct csv_cell *cell)
{
	const char *line_end = memchr(cell->start.at, '\n', cell->bytes);
	size_t bytes = line_end != NULL ? (size_t)(line_end - cell->start.at) : cell->bytes;

	return (struct yaml_node){.file = file,
		.line = cell->start.line,
		.column = cell->start.column,
		.width = bytes > 0 ? (unsigned)bytes : 1};
}

bool site_table_check_cell(struct site *site, const char *file, const struct csv_cell *cell)
{
	struct yaml_node at = site_table_place(file, cell);
	char text[WORD_BYTES];

	if (cell->error != CSV_OK) {
		at.column--;
		site_error(site, &at, "%s",
			cell->error == CSV_OPEN_QUOTE
				? "this quote is never closed"
				: "this quoted cell continues after its closing quote: write a "
				  "quote inside a cell as \"\"");
	} else if (csv_is_error_value(cell)) {
		site_error(site, &at,
			"%s is a spreadsheet's error value: correct the cell and save the file "
			"again",
			csv_text(cell, text, sizeof text));
	} else {
		return true;
	}
	return false;
}

/* ---- titles */

static const struct {
	const char *word, *key;
} aliases[] = {{"macaddress", "mac"}, {"macaddresses", "mac"}, {"macaddr", "mac"}, {"macs", "mac"},
	{"macadresse", "mac"}, {"adressemac", "mac"}, {"hardwareaddress", "mac"},
	{"hwaddress", "mac"}, {"hwaddr", "mac"}, {"ethernetaddress", "mac"},
	{"physicaladdress", "mac"}, {"ipaddress", "ip"}, {"ipaddresses", "ip"}, {"ipaddr", "ip"},
	{"ips", "ip"}, {"ipv4", "ip"}, {"ipv4address", "ip"}, {"ipv6", "ip"}, {"ipv6address", "ip"},
	{"ip6", "ip"}, {"ipv6addresses", "ip"}, {"ipv6adresse", "ip"}, {"adresseipv6", "ip"},
	{"fixedaddress6", "ip"}, {"ipadresse", "ip"}, {"adresseip", "ip"}, {"fixedaddress", "ip"},
	{"bootprofile", "boot"}, {"systemuuid", "uuid"}, {"smbiosuuid", "uuid"}, {"bmcurl", "bmc"},
	{"bmcaddress", "bmc"}, {"leasetime", "lease"}, {"clientidentifier", "client_id"}};

/* The hosts' names are in the column whose title comes first here. */
static const char *const name_titles[] = {"name", "hostname", "nodename", "servername",
	"computername", "machinename", "devicename", "host", "node", "server", "computer",
	"machine"};

/* "macaddress" of "MAC Address", up to a dot. A title that begins with '#' gives "". */
static char *word_of(const char *title, char ret_word[WORD_BYTES])
{
	size_t used = 0, blank;

	for (const char *at = title;
		*at != '\0' && *at != '.' && title[0] != '#' && used + 1 < WORD_BYTES;
		at += blank > 0 ? blank : 1) {
		blank = csv_blank_bytes(at);
		if (blank == 0 && strchr("-_*", *at) == NULL)
			ret_word[used++] = (char)tolower((unsigned char)*at);
	}
	ret_word[used] = '\0';
	return ret_word;
}

/* Lower is better; ARRAY_COUNT(name_titles): the column does not hold names. */
static size_t name_rank(const char *title)
{
	char word[WORD_BYTES];
	size_t rank = strchr(title, '.') == NULL ? 0 : ARRAY_COUNT(name_titles);

	word_of(title, word);
	while (rank < ARRAY_COUNT(name_titles) && strcmp(word, name_titles[rank]) != 0)
		rank++;
	return rank;
}

/* With `typos`, a word of three to six letters may have one, and a longer word two. */
static bool matches(const char *word, const char *name, bool typos)
{
	char other[WORD_BYTES];

	if (name == NULL)
		return false;
	word_of(name, other);
	if (!typos || strlen(name) < 3)
		return strcmp(word, other) == 0;
	return suggest_distance(word, other) <= (strlen(name) >= 7 ? 2u : 1u);
}

/* NULL: the word names no setting whose column is at least as plain as `least`. Keys go first: `boot`
 * is also another row's option. */
static const struct field *field_named(enum field_column least, const char *word, bool typos)
{
	const struct field *field = NULL;

	while ((field = field_next(OF(HOST), field)) != NULL)
		if (field->key != NULL && field->column >= least &&
			(matches(word, field->key, typos) || matches(word, field->option, typos)))
			return field;
	for (size_t i = 0; i < ARRAY_COUNT(aliases); i++)
		if (matches(word, aliases[i].word, typos && strlen(aliases[i].word) > 4))
			return field_by_key(OF(HOST), aliases[i].key);
	return NULL;
}

static const struct field *field_of(const char *word, bool typos)
{
	return field_named(FIELD_COLUMN_PLAIN, word, typos);
}

/* The setting that a title "host.KEY" names, or NULL. Older tables may use the prefix for columns of
 * their own, so it does not apply to the settings that have a plain title. */
static const struct field *prefixed_field(const char *title)
{
	const size_t bytes = strlen(SITE_COLUMN_PREFIX);
	char word[WORD_BYTES];

	if (strncasecmp(title, SITE_COLUMN_PREFIX, bytes) != 0 ||
		strchr(title + bytes, '.') != NULL)
		return NULL;
	const struct field *field =
		field_named(FIELD_COLUMN_PREFIXED, word_of(title + bytes, word), false);

	return field != NULL && field->column != FIELD_COLUMN_PLAIN ? field : NULL;
}

/* Compares the title with one of the form PREFIX.NAME, whatever its letter case and word separators. */
static bool is_title(const char *title, const char *wanted)
{
	const size_t bytes = strcspn(wanted, ".") + 1;
	char word[WORD_BYTES];

	return strncasecmp(title, wanted, bytes) == 0 &&
	       matches(word_of(title + bytes, word), wanted + bytes, false);
}

/* The setting whose tentative column has this title, or NULL. */
static const struct field *tentative_field(const char *title)
{
	const char *dot = strchr(title, '.');
	char word[WORD_BYTES];
	const struct field *field =
		field_named(FIELD_COLUMN_TENTATIVE, word_of(title, word), false);

	return field != NULL && field->column != FIELD_COLUMN_PLAIN &&
			       (dot == NULL || dot[1] == '\0')
		       ? field
		       : NULL;
}

static bool is_name_title(const char *title)
{
	return name_rank(title) < ARRAY_COUNT(name_titles);
}

static bool is_known_title(const char *title)
{
	char word[WORD_BYTES];

	return is_name_title(title) || field_of(word_of(title, word), false) != NULL ||
	       prefixed_field(title) != NULL || tentative_field(title) != NULL;
}

static size_t count_titles(struct csv row, bool (*counts)(const char *title))
{
	size_t count = 0;
	bool more = true;

	for (size_t i = 0; more && i < SITE_COLUMNS_MAX; i++) {
		char title[WORD_BYTES];
		struct csv_cell cell;

		more = csv_next(&row, &cell);
		if (cell.error == CSV_OPEN_QUOTE)
			break;
		csv_trim(&cell);
		count += counts(csv_text(&cell, title, sizeof title));
	}
	return count;
}

/* Few rows have the title of a name, and the other titles cost far more to recognise. */
size_t site_table_score(struct csv row)
{
	return count_titles(row, is_name_title) > 0 ? count_titles(row, is_known_title) : 0;
}

/* ---- columns that hold a setting */

static char *lower_case(struct site *site, const char *text)
{
	char *lower = yaml_tree_copy(site->tree, text, strlen(text));

	for (char *at = lower; *at != '\0'; at++)
		*at = (char)tolower((unsigned char)*at);
	return lower;
}

static void set_entry(struct site *site, struct site_column *column, const char *dot)
{
	const char *name = dot + 1 + strspn(dot + 1, " ");
	bool is_variable = column->field->type == FIELD_VARS;
	bool keeps_case = is_variable && column->title[0] == 'v';

	column->entry = column->key;
	column->entry.text = keeps_case ? name : lower_case(site, name);
	column->recased = is_variable && !keeps_case ? name : NULL;
}

static void set_field(struct site *site, struct site_column *column, bool is_name)
{
	const char *dot = strchr(column->title, '.');
	char word[WORD_BYTES];
	const struct field *field =
		field_of(is_name ? "name" : word_of(column->title, word), false);

	if (field == NULL) {
		field = prefixed_field(column->title);
		dot = NULL;
	}
	if (field == NULL)
		return;
	column->field = field;
	column->key.text = field->key;
	/* "ip.ib" is a further column of addresses. */
	if (field->type == FIELD_RESERVED && dot != NULL && dot[1] != '\0') {
		column->subnet = dot + 1;
		return;
	}
	if (field->type == FIELD_RESERVED)
		column->family = strchr(word, '6') != NULL   ? SITE_IP6
				 : strchr(word, '4') != NULL ? SITE_IP4
							     : SITE_ANY_FAMILY;
	dot = dot != NULL && dot[1] != '\0' ? dot : NULL; /* "MAC Addr." */
	if (dot != NULL && field_is_map(field))
		set_entry(site, column, dot);
	else if (dot != NULL)
		site_error(site, &column->key, "unknown column '%.80s'; did you mean '%s'?",
			column->title, field->key);
	else if (field_is_map(field) && field->type != FIELD_RECORD)
		site_error(site, &column->key, "name what the column sets: %s.NAME", field->key);
}

/* Variables that differ in letter case keep it: site_check_case() reports them. */
static void check_pair(struct site *site, struct site_column *first, struct site_column *second)
{
	if (first->field != second->field || first->subnet != NULL || second->subnet != NULL ||
		(first->field == NULL && !(first->is_more && second->is_more)) ||
		(first->family == SITE_IP6) != (second->family == SITE_IP6))
		return;
	if (first->entry.text != NULL && second->entry.text != NULL) {
		if (strcasecmp(first->entry.text, second->entry.text) != 0)
			return;
		first->entry.text = first->recased != NULL ? first->recased : first->entry.text;
		second->entry.text = second->recased != NULL ? second->recased : second->entry.text;
		first->recased = second->recased = NULL;
		if (strcmp(first->entry.text, second->entry.text) != 0)
			return;
	}
	site_error(site, &second->key, "column %.80s appears twice, also as '%.80s': keep one",
		second->title, first->title);
}

/* ---- columns that hold none */

static bool has_field(const struct site_table *table, const struct field *field)
{
	for (size_t i = 0; i < table->count; i++)
		if (table->columns[i].field == field && table->columns[i].family != SITE_IP6)
			return true;
	return false;
}

/* By one of the title's words: "PXE MAC" without a column mac, "Vars Slot". */
static const struct field *field_among_words(const struct site_table *table, const char *title)
{
	for (const char *at = title; *at != '\0';) {
		char text[WORD_BYTES], word[WORD_BYTES];
		size_t length = 0;

		while (isalpha((unsigned char)at[length]))
			length++;
		snprintf(text, sizeof text, "%.*s", (int)length, at);
		const struct field *field = field_of(word_of(text, word), false);
		if (at == title &&
			(strcmp(word, "variable") == 0 || strcmp(word, "variables") == 0))
			return field_by_key(OF(HOST), "vars");
		if (field != NULL && (field_is_map(field) ? at == title : !has_field(table, field)))
			return field;
		at += length > 0 ? length : 1;
	}
	return NULL;
}

/* The setting that the title may have meant; NULL: it is a column of another kind. */
static const struct field *near_miss(const struct site_table *table, const char *title)
{
	char word[WORD_BYTES];
	size_t length = strlen(word_of(title, word));
	const struct field *field = field_of(word, true);

	if (field != NULL && (field_is_map(field) || !has_field(table, field)))
		return field;
	while (length > 0 && isdigit((unsigned char)word[length - 1]))
		word[--length] = '\0';
	field = field_of(word, false); /* "MAC 2" */
	if (field == NULL && (strcmp(word, "address") == 0 || strcmp(word, "pi") == 0) &&
		!has_field(table, field_by_key(OF(HOST), "ip")))
		field = field_by_key(OF(HOST), "ip");
	return field != NULL ? field : field_among_words(table, title);
}

/* A column may have the name of the key or of the option: `boot` or `profile`. */
static const char *nearest_title(const char *title, const struct field *field)
{
	char word[WORD_BYTES];

	return matches(word_of(title, word), field->option, true) &&
			       !matches(word, field->key, true)
		       ? field->option
		       : field->key;
}

static void report_unknown(
	struct site *site, const struct site_table *table, const struct site_column *column)
{
	const struct field *meant = near_miss(table, column->title);

	if (meant == NULL) {
		site_warn(site, &column->key, CODE(column_ignored),
			"column '%.80s' is not a setting of a host and is left out", column->title);
		return;
	}
	site_error(site, &column->key,
		"unknown column '%.80s'; did you mean '%s%s'? %sTo leave the column out, put # "
		"before its name",
		column->title, nearest_title(column->title, meant),
		field_is_map(meant) ? ".NAME" : "",
		field_is_list(meant) ? "Several values go into one cell. " : "");
}

/* ---- tentative columns */

void site_table_leave_out(struct site *site, struct site_column *column,
	const struct yaml_node *cause, const char *reason)
{
	site_warn(site, &column->key, CODE(column_ignored),
		"column '%.80s' is left out, because %s. If it holds the setting %s, name it " SITE_COLUMN_PREFIX
		"%s",
		column->title, reason, column->field->key, column->field->key);
	column->dropped = column->field;
	column->cause = *cause;
	column->field = NULL;
	column->is_tentative = false;
}

static void set_tentative(
	struct site *site, const struct site_table *table, struct site_column *column)
{
	const struct field *field = tentative_field(column->title);
	size_t count = 0;

	for (size_t i = 0; i < table->count; i++)
		count += tentative_field(table->columns[i].title) == field ||
			 prefixed_field(table->columns[i].title) == field;
	column->field = field;
	column->key.text = field->key;
	column->is_tentative = true;
	if (count > 1)
		site_table_leave_out(
			site, column, &column->key, "another column has the same meaning");
}

/* ---- the header */

static void read_titles(struct site *site, struct site_table *table, struct csv *csv)
{
	for (bool more = true; more;) {
		struct csv_cell cell;

		more = csv_next(csv, &cell);
		if (!site_table_check_cell(site, table->file, &cell))
			return;
		csv_trim(&cell);
		struct yaml_node at = site_table_place(table->file, &cell);
		if (table->count < SITE_COLUMNS_MAX) {
			char *title = yaml_tree_alloc(site->tree, cell.bytes + 1);
			table->columns[table->count++] = (struct site_column){
				.title = csv_text(&cell, title, cell.bytes + 1), .key = at};
		} else if (cell.bytes > 0) {
			site_error(site, &at, "more than %d columns", SITE_COLUMNS_MAX);
			return;
		}
	}
}

/* The page of 0.6.0 did not mark its report, so that one is recognised by its default columns. */
static bool is_old_report(const struct site_table *table)
{
	static const char *const titles[] = {"name", "phase", "mac", "ip", "group", "profile",
		"model", "memory_gib", "disks", "last_seen"};
	size_t found = 0;

	for (size_t i = 0; i < table->count; i++)
		if (found < ARRAY_COUNT(titles) &&
			strcmp(table->columns[i].title, titles[found]) == 0)
			found++;
		else if (strcmp(table->columns[i].title, "ip6") != 0)
			return false;
	return found == ARRAY_COUNT(titles);
}

static void refuse_report(struct site *site, const struct site_table *table)
{
	for (size_t i = 0; i < table->count; i++) {
		const struct site_column *column = &table->columns[i];

		if (is_title(column->title, SITE_COLUMN_REPORT) || (i == 0 && is_old_report(table)))
			site_error(site, &column->key,
				"this is the web page's report of machines. It has leases, inherited "
				"values and only one MAC address per host, so importing it would change "
				"the hosts. For a table of their settings, run: pxectl export --csv");
	}
}

struct site_table *site_table_read(struct site *site, const char *file, struct csv *csv)
{
	struct site_table *table = yaml_tree_alloc(site->tree, sizeof *table);
	struct site_column *columns = table->columns;
	size_t errors = site_errors(site), name = 0;

	table->file = file;
	read_titles(site, table, csv);
	refuse_report(site, table);
	if (site_errors(site) > errors)
		return NULL;
	for (size_t i = 0; i < table->count; i++)
		name = name_rank(columns[i].title) < name_rank(columns[name].title) ? i : name;
	for (size_t i = 0; i < table->count; i++) {
		columns[i].is_more = is_title(columns[i].title, SITE_COLUMN_MORE);
		set_field(site, &columns[i],
			name_rank(columns[i].title) == name_rank(columns[name].title));
		for (size_t j = 0; j < i; j++)
			check_pair(site, &columns[j], &columns[i]);
	}
	for (size_t i = 0; i < table->count; i++)
		if (tentative_field(columns[i].title) != NULL)
			set_tentative(site, table, &columns[i]);
		else if (columns[i].field == NULL && columns[i].title[0] != '\0' &&
			 columns[i].title[0] != '#' && !columns[i].is_more)
			report_unknown(site, table, &columns[i]);
	return site_errors(site) > errors ? NULL : table;
}
