/* Hosts from a table: a header (site_table.h), then a row for each. The rows become the maps that
 * YAML would have given, so one reader takes both.
 *
 * The header is the row near the top that names the most settings, with any of the separators that
 * spreadsheets use. Rows above it are titles. No row that may be a host is skipped silently. */
#include "ctl/site/read/site_impl.h"
#include "ctl/site/read/site_table.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/diag/codes/site.h"
#include "proto/rule/field/rule.h"
#include "proto/value/edit_message.h"
#include "proto/value/value.h"
#include "proto/yaml/yaml_make.h"

#include <fnmatch.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define GIVEN_TWICE     "also has a value in its own column; keep one of the two"
#define TITLE_LINES_MAX 100

struct reader {
	struct site *site;
	struct site_table *table;
	struct csv csv;
	struct yaml_node *list, *row; /* `row` is NULL until a cell of it has a setting */
};

/* ---- the header */

/* Excel's "sep=;" in the first line, perhaps quoted. '\0': there is none. */
static char stated_separator(const char *text)
{
	text += *text == '"';
	if (strncasecmp(text, "sep=", 4) != 0 || text[4] == '\0' ||
		strchr(",;\t|: ", text[4]) == NULL)
		return '\0';
	return text[4];
}

static bool find_header(const char *text, struct csv *ret_header)
{
	const char stated[] = {stated_separator(text), '\0'};
	struct csv row = {.at = text, .line = 1, .column = 1};
	size_t best = 0;

	for (; row.line <= TITLE_LINES_MAX && *row.at != '\0'; csv_skip_line(&row)) {
		/* The statement may be wrong, so it only comes first. */
		for (size_t i = stated[0] != '\0' ? 0 : 1; i <= strlen(",;\t|"); i++) {
			row.separator = *(i == 0 ? stated : &",;\t|"[i - 1]);
			size_t score = 2 * site_table_score(row);
			score -= score > 0 && *row.at == '#'; /* a comment may list the columns */
			if (score > best) {
				best = score;
				*ret_header = row;
			}
		}
	}
	return best > 0;
}

bool site_is_table(const char *text)
{
	struct csv header;

	return find_header(text, &header) && header.at[strcspn(header.at, ":[]{}\n")] <= '\n';
}

/* ---- rows that are not hosts */

/* A line that begins with '#', unless that is an error value. "#####" is one only in a row that
 * has further values. */
static bool is_comment(struct csv row)
{
	struct csv_cell cell;

	if (*row.at != '#')
		return false;
	bool is_alone = !csv_next(&row, &cell);
	bool is_banner = strspn(cell.start.at, "#") == cell.bytes;
	while (is_banner && !is_alone) {
		struct csv_cell next;
		is_alone = !csv_next(&row, &next);
		if (next.bytes > 0)
			return !csv_is_error_value(&cell);
	}
	return is_banner || !csv_is_error_value(&cell);
}

/* Sorting a sheet can move hosts above their header. */
static void check_titles(struct site *site, const char *file, const char *text, struct csv header)
{
	struct csv csv = {.at = text, .line = 1, .column = 1, .separator = header.separator};

	while (csv.at < header.at) {
		char word[TEXT_HWADDR_BYTES];
		struct csv_cell cell;
		uint8_t mac[6];

		if (csv.column == 1 && is_comment(csv)) {
			csv_skip_line(&csv);
			continue;
		}
		(void)csv_next(&csv, &cell);
		struct yaml_node at = site_table_place(file, &cell);
		csv_text(&cell, word, sizeof word);
		word[strcspn(word, " ,;\n")] = '\0';
		if (cell.error == CSV_OK && site_table_check_cell(site, file, &cell) &&
			word[strspn(word, "0123456789")] != '\0' && text_mac_parse(word, mac) == 0)
			site_error(site, &at,
				"this row looks like a host, but it is above the header in line "
				"%u: "
				"move the header up",
				header.line);
	}
}

/* Where the first column holds free text, a leading '#' need not mean a comment. */
static void skip_comment(struct reader *reader)
{
	const struct site_table *table = reader->table;
	const struct field *first = table->columns[0].field;
	struct csv row = reader->csv;
	struct csv_cell cell;
	bool more = csv_next(&row, &cell) && (first == NULL || first->type == FIELD_VARS);
	struct yaml_node at = site_table_place(table->file, &cell);

	for (size_t i = 1; more && i < table->count; i++) {
		const struct field *field = table->columns[i].field;
		more = csv_next(&row, &cell);
		if (cell.bytes > 0 && field != NULL && strcmp(field->key, "name") == 0)
			site_warn(reader->site, &at, CODE(row_doubtful),
				"this row begins with # and is left out as a comment; if it is a "
				"host, put its first cell in quotes");
	}
	csv_skip_line(&reader->csv);
}

/* Two stray quotes make one cell of all rows between them. */
static void check_line_breaks(struct reader *reader, const struct csv_cell *cell)
{
	const char *end = cell->start.at + cell->bytes;
	const char *at = cell->quoted ? memchr(cell->start.at, '\n', cell->bytes) : NULL;
	size_t separators = 0;

	for (; at != NULL && at < end; at++) {
		separators = *at == '\n' ? 0 : separators + (*at == cell->start.separator);
		if (separators >= 2 && separators + 1 >= reader->table->count) {
			struct yaml_node place = site_table_place(reader->table->file, cell);
			struct yaml_node *kept = yaml_tree_alloc(reader->site->tree, sizeof *kept);

			*kept = place;
			kept->text =
				yaml_tree_copy(reader->site->tree, cell->start.at, cell->bytes);
			kept->next = reader->table->doubtful_cells;
			reader->table->doubtful_cells = kept;
			site_warn(reader->site, &place, CODE(row_doubtful),
				"this quoted cell has several lines, and one looks like a "
				"separate row: is a closing quote missing?");
			return;
		}
	}
}

/* ---- cells */

static struct yaml_node *add_node(struct reader *reader, struct yaml_node *parent,
	enum yaml_kind kind, const struct csv_cell *cell)
{
	struct yaml_node *node = yaml_tree_add(reader->site->tree, parent, kind);
	struct yaml_node at = site_table_place(reader->table->file, cell);

	node->line = at.line;
	node->column = at.column;
	node->width = at.width;
	node->quoted = true;
	return node;
}

/* Spreadsheets capitalize Auto. */
static struct yaml_node *add_text(struct reader *reader, struct yaml_node *parent,
	const struct field *field, const struct csv_cell *cell)
{
	struct yaml_node *node = add_node(reader, parent, YAML_TEXT, cell);
	char *text = csv_text(
		cell, yaml_tree_alloc(reader->site->tree, cell->bytes + 1), cell->bytes + 1);

	node->text = field->type == FIELD_RESERVED && strcasecmp(text, "auto") == 0 ? "auto" : text;
	return node;
}

static size_t delimiter_bytes(const struct field *field, const char *at)
{
	return strchr(field->type == FIELD_MACS ? ",;|/" : ",;|", *at) != NULL
		       ? 1
		       : csv_blank_bytes(at);
}

static void check_family(
	struct reader *reader, const struct site_column *column, const struct yaml_node *item)
{
	bool is6 = strchr(item->text, ':') != NULL;

	if (column->family == (is6 ? SITE_IP4 : SITE_IP6))
		site_error(reader->site, item,
			"'%.60s' is not an %s address: correct it, or name the column ip, which "
			"takes both families",
			item->text, is6 ? "IPv4" : "IPv6");
}

/* The columns of both address families add to one list. */
static void add_list(
	struct reader *reader, const struct site_column *column, const struct csv_cell *cell)
{
	const struct field *field = column->field;
	struct yaml_node *list = yaml_child(reader->row, column->key.text);
	const char *end = cell->start.at + cell->bytes;
	struct csv_cell item = *cell;

	if (list == NULL) {
		list = add_node(reader, reader->row, YAML_LIST, cell);
		list->key = &column->key;
	}
	while (item.start.at < end) {
		item.bytes = 0;
		while (item.start.at + item.bytes < end &&
			delimiter_bytes(field, item.start.at + item.bytes) == 0)
			item.bytes++;
		if (item.bytes > 0)
			check_family(reader, column, add_text(reader, list, field, &item));
		csv_advance(&item.start,
			item.bytes > 0 ? item.bytes : delimiter_bytes(field, item.start.at));
	}
}

static struct yaml_node *map_of(struct reader *reader, const struct site_column *column)
{
	struct yaml_node *map = yaml_child(reader->row, column->key.text);

	if (map == NULL) {
		map = yaml_tree_add(reader->site->tree, reader->row, YAML_MAP);
		map->key = &column->key;
	}
	return map;
}

/* Windows exports the MAC address of a reservation as its ClientId, with dashes. As a client identifier,
 * that would match no machine. Returns the column that the cell's value belongs to. */
static const struct site_column *sort_client_id(
	struct reader *reader, const struct site_column *column, const struct csv_cell *cell)
{
	const struct yaml_node at = site_table_place(reader->table->file, cell);
	char text[sizeof "00-00-00-00-00-00-00"];
	uint8_t mac[6];

	csv_text(cell, text, sizeof text);
	if (fnmatch("[[:xdigit:]][[:xdigit:]]+(-[[:xdigit:]][[:xdigit:]])", text, FNM_EXTMATCH) ==
			0 &&
		cell->bytes >= sizeof text - 1)
		site_error(reader->site, &at,
			"this is not a MAC address. Write the machine's MAC address, or all bytes of its "
			"option 61 with colons, or put text: in front of it");
	if (text_mac_parse(text, mac) != 0 ||
		(strchr(text, '-') == NULL && strcasecmp(column->title, "ClientId") != 0))
		return column;
	struct site_column *macs = yaml_tree_alloc(reader->site->tree, sizeof *macs);

	*macs = *column;
	macs->key.text = "mac";
	macs->field = field_by_key(OF(HOST), "mac");
	return macs;
}

/* Only variables and options keep the blanks inside their quotes. */
static void put_cell(struct reader *reader, const struct site_column *column, struct csv_cell cell)
{
	const struct field *field = column->field;

	if (field->type != FIELD_VARS && field->type != FIELD_OPTIONS)
		csv_trim(&cell);
	if (cell.bytes == 0)
		return;
	if (strcmp(field->key, "client_id") == 0) {
		column = sort_client_id(reader, column, &cell);
		field = column->field;
	}
	if (reader->row == NULL)
		reader->row = yaml_tree_add(reader->site->tree, reader->list, YAML_MAP);
	if (column->entry.text != NULL)
		add_text(reader, map_of(reader, column), field, &cell)->key = &column->entry;
	else if (field_has_commas(field) || field->type == FIELD_MACS)
		add_list(reader, column, &cell);
	else
		add_text(reader, reader->row, field, &cell)->key = &column->key;
}

/* Returns false after reporting an error. */
static bool read_cell(struct reader *reader, size_t index, const struct csv_cell *cell)
{
	const struct site_table *table = reader->table;
	struct yaml_node at = site_table_place(table->file, cell);

	if (!site_table_check_cell(reader->site, table->file, cell))
		return false;
	/* Spreadsheets write empty cells to the right of the table, too. */
	if (cell->bytes == 0)
		return true;
	if (index >= table->count || table->columns[index].title[0] == '\0') {
		site_error(reader->site, &at,
			"this column has no name: name it in the header, or, if this text belongs "
			"to the previous cell, put that cell in quotes");
		return false;
	}
	check_line_breaks(reader, cell);
	if (table->columns[index].field != NULL)
		put_cell(reader, &table->columns[index], *cell);
	return true;
}

/* Returns what is wrong with the list, or NULL. */
static const char *put_identifiers(struct reader *reader, const char *key, const json_t *list)
{
	size_t count = 0;

	if (yaml_child(reader->row, key) != NULL)
		return GIVEN_TWICE;
	for (const char *text; (text = json_string_value(json_array_get(list, count))) != NULL;
		count++) {
		yaml_add(reader->site->tree, reader->row, key, text);
		if (yaml_child(reader->row, key)->count > RULE_MACS_MAX)
			return NULL; /* The reader of the host refuses the list, and names its limit. */
	}
	return count > 0 && count == json_array_size(list) ? NULL : "must have a list of texts";
}

/* Returns what is wrong with a member of SITE_COLUMN_MORE, or NULL. Values are only texts, so that a
 * table cannot name a file. */
static const char *put_member(struct reader *reader, const char *title, const json_t *value)
{
	const char *text = json_string_value(value);
	struct yaml_tree *tree = reader->site->tree;
	const char *dot = strchrnul(title, '.');
	const struct field *field =
		field_by_key(OF(HOST), yaml_tree_copy(tree, title, (size_t)(dot - title)));

	if (field != NULL && field->type == FIELD_IDENTITIES && *dot == '\0')
		return put_identifiers(reader, field->key, value);
	if (field == NULL ||
		(*dot == '.' ? field->type != FIELD_VARS && field->type != FIELD_OPTIONS &&
					field->type != FIELD_BOOT
			     : field->type != FIELD_TEXT && field->type != FIELD_ARGS))
		return "is unknown; write vars.NAME, options.NAME, boot.ARCH, args+, bmc, "
		       "client_id, circuit_id or remote_id";
	if (text == NULL)
		return "must have a text in double quotes";
	const char *usual = field->type == FIELD_BOOT ? yaml_get(reader->row, field->key) : NULL;
	struct yaml_node *map = *dot == '.' ? yaml_map(tree, reader->row, field->key) : reader->row;
	const char *key = *dot == '.' ? dot + 1 : field->key;

	if (usual != NULL)
		yaml_set(tree, map, "default", usual);
	if (yaml_child(map, key) != NULL)
		return GIVEN_TWICE;
	yaml_set(tree, map, key, text);
	return NULL;
}

/* It follows the other cells of its row. Returns false after reporting an error. */
static bool read_more(struct reader *reader, const struct csv_cell *cell)
{
	const struct yaml_node at = site_table_place(reader->table->file, cell);
	const size_t errors = site_errors(reader->site);
	char *text = yaml_tree_alloc(reader->site->tree, cell->bytes + 1);
	json_t *value, *more = json_loads(
			       csv_text(cell, text, cell->bytes + 1), JSON_REJECT_DUPLICATES, NULL);
	const char *title;

	if (reader->row == NULL)
		reader->row = yaml_tree_add(reader->site->tree, reader->list, YAML_MAP);
	if (!json_is_object(more))
		site_error(reader->site, &at,
			"this cell must be a JSON object, such as {\"boot.bios\": \"local\"}");
	if (json_object_size(more) > SITE_COLUMNS_MAX) {
		site_error(reader->site, &at,
			"this cell has %zu settings, which is more than a host can have; for variables, the limit is %d",
			json_object_size(more), RULE_VARS_MAX);
		json_object_clear(more);
	}
	json_object_foreach(more, title, value)
	{
		const char *problem = put_member(reader, title, value);

		if (problem != NULL)
			site_error(reader->site, &at, "'%.80s' %s", title, problem);
	}
	json_decref(more);
	return site_errors(reader->site) == errors;
}

/* A row with a bad cell is read no further, so that one cause gives one error. */
static void read_row(struct reader *reader)
{
	bool more = true, is_good = true;
	struct csv_cell last = {.bytes = 0};

	reader->row = NULL;
	reader->list->line = reader->csv.line; /* the row's map takes its place from the list */
	for (size_t i = 0; more; i++) {
		struct csv_cell cell;

		more = csv_next(&reader->csv, &cell);
		is_good = is_good && read_cell(reader, i, &cell);
		if (is_good && cell.bytes > 0 && reader->table->columns[i].is_more)
			last = cell;
	}
	is_good = is_good && (last.bytes == 0 || read_more(reader, &last));
	if (reader->row != NULL)
		reader->row->mark = !is_good;
}

static bool read_rows(struct reader *reader)
{
	while (*reader->csv.at != '\0') {
		if (is_comment(reader->csv))
			skip_comment(reader);
		else
			read_row(reader);
		if (reader->list->count > RULE_HOSTS_MAX) {
			site_error(reader->site, reader->row, "there are more than %d hosts",
				RULE_HOSTS_MAX);
			return false;
		}
	}
	return true;
}

/* ---- tentative columns */

static bool is_value_of(struct site *site, const struct field *field, const struct csv_cell *cell)
{
	struct yaml_node node = {.kind = YAML_TEXT, .quoted = true};
	struct value_in in = {.message = edit_new(&pxe__host__descriptor), .tree = site->tree};

	node.text = csv_text(cell, yaml_tree_alloc(site->tree, cell->bytes + 1), cell->bytes + 1);
	value_read(&in, field, &node);
	protobuf_c_message_free_unpacked(in.message, NULL);
	return in.flaws == 0;
}

/* Moves past a row. Returns false if its cell in that column is not a value for a named host. */
static bool row_suits(
	const struct reader *reader, struct csv *csv, size_t index, struct csv_cell *ret_cell)
{
	const struct site_table *table = reader->table;
	bool more = true, has_name = false;
	struct csv_cell cell, value = {.bytes = 0};

	for (size_t i = 0; more; i++) {
		const struct field *field = i < table->count ? table->columns[i].field : NULL;

		more = csv_next(csv, &cell);
		csv_trim(&cell);
		if (field != NULL && strcmp(field->key, "name") == 0)
			has_name = cell.bytes > 0;
		if (i == index)
			value = cell;
	}
	*ret_cell = value;
	return value.bytes == 0 ||
	       (has_name && is_value_of(reader->site, table->columns[index].field, &value));
}

/* One unsuitable cell suggests that the whole column means something else. */
static void try_column(const struct reader *reader, struct site_column *column, size_t index)
{
	for (struct csv csv = reader->csv; *csv.at != '\0';) {
		const unsigned line = csv.line;
		struct csv_cell cell;
		char reason[96];

		if (is_comment(csv)) {
			csv_skip_line(&csv);
		} else if (!row_suits(reader, &csv, index, &cell)) {
			const struct yaml_node place = site_table_place(reader->table->file, &cell);

			snprintf(reason, sizeof reason, "its cell in line %u is not a host's %s",
				line, column->field->key);
			site_table_leave_out(reader->site, column, &place, reason);
			return;
		}
	}
}

/* ---- the table */

void site_read_csv(struct site *site, const char *file, const char *text)
{
	struct reader reader = {.site = site, .list = yaml_tree_add(site->tree, NULL, YAML_LIST)};
	struct site_table *table;

	if (!find_header(text, &reader.csv)) {
		site_error_at(site, file, 1, 1,
			"no column is called name or hostname: add a header line above the hosts, "
			"such as name,mac,ip,profile,groups");
		return;
	}
	check_titles(site, file, text, reader.csv);
	reader.table = table = site_table_read(site, file, &reader.csv);
	reader.list->file = file;
	for (size_t i = 0; table != NULL && i < table->count; i++)
		if (table->columns[i].is_tentative)
			try_column(&reader, &table->columns[i], i);
	if (table == NULL || !read_rows(&reader))
		return;
	ARRAY_INSERT(site->tables, site->table_count, 0);
	site->tables[0] = table;
	for (const struct yaml_node *row = reader.list->first; row != NULL; row = row->next) {
		struct site_object *host =
			row->mark ? NULL : site_read_object(site, KIND(HOST), row);
		if (host != NULL)
			host->table = table;
	}
}
