/* A site file of what the cluster has. */
#include "ctl/site/export/site_write.h"

#include "ctl/site/export/site_json.h"
#include "ctl/site/read/site_table.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/value/value_diff.h"
#include "proto/value/value_write.h"
#include "proto/yaml/yaml_make.h"

#include <jansson.h>
#include <string.h>
#include <strings.h>

/* Appends the object to its section of `parent`, and returns its map. */
static struct yaml_node *write_object(
	struct yaml_tree *tree, struct yaml_node *parent, const ProtobufCMessage *object)
{
	struct yaml_node *section =
		yaml_list(tree, parent, kind_of_type(object->descriptor)->section);
	struct yaml_node *map = yaml_tree_add(tree, section, YAML_MAP);

	yaml_set(tree, map, "name", kind_object_name(object));
	value_write_all(tree, map, object, false); /* a pool's subnet is not among the keys */
	return map;
}

static void write_subnets(struct yaml_tree *tree, struct yaml_node *root,
	const Pxe__ObjectList *subnets, const Pxe__ObjectList *pools)
{
	for (size_t i = 0; i < subnets->n_subnets; i++) {
		struct yaml_node *map = write_object(tree, root, &subnets->subnets[i]->base);

		for (size_t j = 0; j < pools->n_pools; j++)
			if (strcmp(pools->pools[j]->subnet, subnets->subnets[i]->name) == 0)
				write_object(tree, map, &pools->pools[j]->base);
	}
}

static int by_order(const void *a, const void *b)
{
	const Pxe__Group *one = *(Pxe__Group *const *)a, *other = *(Pxe__Group *const *)b;

	return one->order != other->order ? (one->order < other->order ? -1 : 1)
					  : strcmp(one->name, other->name);
}

/* Groups are written in the order in which they apply, other objects in that of their names. */
static void write_section(struct yaml_tree *tree, struct yaml_node *root,
	const Pxe__ObjectList *const lists[KIND_MAX], Pxe__ObjectKind kind)
{
	size_t count;
	ProtobufCMessage *const *objects = kind_objects(lists[kind], kind, &count);
	ProtobufCMessage **sorted = yaml_tree_alloc(tree, (count + 1) * sizeof *sorted);

	for (size_t i = 0; i < count; i++)
		sorted[i] = objects[i];
	if (kind == KIND(GROUP))
		ARRAY_SORT(sorted, count, by_order);
	for (size_t i = 0; i < count; i++)
		write_object(tree, root, sorted[i]);
}

static void write_sections(struct yaml_tree *tree, struct yaml_node *root,
	const Pxe__ObjectList *const lists[KIND_MAX])
{
	value_write_all(tree, yaml_map(tree, root, "cluster"),
		&lists[KIND(SETTINGS)]->settings->base, false);
	write_subnets(tree, root, lists[KIND(SUBNET)], lists[KIND(POOL)]);
	write_section(tree, root, lists, KIND(IMAGE));
	for (const struct kind *kind = NULL; (kind = site_next_kind(kind)) != NULL;)
		if (kind->id != KIND(SUBNET) && kind->id != KIND(POOL) && kind->id != KIND(IMAGE))
			write_section(tree, root, lists, kind->id);
}

int site_write_json(const struct ctl *ctl, const Pxe__ObjectList *const lists[KIND_MAX])
{
	struct yaml_tree *tree = yaml_tree_new();
	struct yaml_node *root = yaml_tree_add(tree, NULL, YAML_MAP);
	int result;

	yaml_set_plain(tree, root, "version", "1");
	write_sections(tree, root, lists);
	result = site_json_print(ctl, root);
	yaml_tree_free(tree);
	return result;
}

int site_write(const Pxe__ObjectList *const lists[KIND_MAX], FILE *out)
{
	const Pxe__Settings *settings = lists[KIND(SETTINGS)]->settings;
	struct yaml_tree *tree = yaml_tree_new();
	struct yaml_node *root = yaml_tree_add(tree, NULL, YAML_MAP);
	int result;

	write_sections(tree, root, lists);
	/* Scripts compare exports with saved ones, so this line keeps its wording. */
	fprintf(out,
		"# site.yaml: what the cluster %s has. Change it, then: pxectl diff -f site.yaml\n",
		settings->cluster);
	fputs("version: 1\n", out);
	result = yaml_write(root, out);
	yaml_tree_free(tree);
	return result;
}

/* ---- hosts as a CSV table that site_csv.c reads back unchanged, with one line for each host.
 *
 * A cell cannot hold an empty text, and a spreadsheet runs a text that looks like a formula. Such values
 * go into the column SITE_COLUMN_MORE, and so do the settings that cannot have a column. */

/* Variables and options leave room for the columns of all other settings. */
#define ENTRY_COLUMNS_MAX (SITE_COLUMNS_MAX - 56)
#define FORMULA_STARTS    "=+-@"

struct writer {
	char *titles[SITE_COLUMNS_MAX]; /* in the order of their first use */
	size_t count;
	bool has_more;
	/* The current row. */
	struct yaml_tree *tree;
	const char *cells[SITE_COLUMNS_MAX];
	json_t *more;
};

/* A spreadsheet that expects semicolons begins a cell after each, whatever the quotes. */
static bool fits_cell(const char *text)
{
	struct csv_cell cell = {.start.at = text, .bytes = strlen(text)};

	for (const char *at = text; *at != '\0'; at++)
		if ((unsigned char)*at < ' ' ||
			((at == text || at[-1] == ';') &&
				strspn(at + strspn(at, " \""), FORMULA_STARTS) > 0))
			return false;
	csv_trim(&cell);
	return cell.bytes > 0 && cell.bytes == strlen(text) && !csv_is_error_value(&cell);
}

static void set_more(struct writer *writer, const char *title, json_t *value)
{
	writer->has_more = true;
	json_object_set_new(writer->more, title, value);
}

/* Of the titles that differ only in letter case, the first one gets the column. */
static void set_cell(struct writer *writer, const char *title, const char *text, size_t columns_max)
{
	size_t at = 0;

	while (at < writer->count && strcasecmp(writer->titles[at], title) != 0)
		at++;
	if (at == writer->count && at < columns_max && fits_cell(text))
		writer->titles[writer->count++] = mem_strdup(title);
	if (at < writer->count && strcmp(writer->titles[at], title) == 0 && fits_cell(text))
		writer->cells[at] = text;
	else
		set_more(writer, title, json_string(text));
}

static void set_field(
	struct writer *writer, const struct field *field, const struct yaml_node *value)
{
	const char *title = yaml_format(writer->tree, "%s%s",
		field->column != FIELD_COLUMN_PLAIN ? SITE_COLUMN_PREFIX : "", field->key);

	/* An identifier may contain any separator, so a cell holds only one. */
	if (field->type == FIELD_IDENTITIES &&
		(value->count > 1 || !fits_cell(value->first->text))) {
		json_t *list = mem_check(json_array());

		for (const struct yaml_node *item = value->first; item != NULL; item = item->next)
			json_array_append_new(list, json_string(item->text));
		set_more(writer, field->key, list);
		return;
	}
	if (value->kind != YAML_MAP) {
		set_cell(writer, title,
			value->kind == YAML_TEXT ? value->text
						 : value_join(writer->tree, value, " "),
			SITE_COLUMNS_MAX);
		return;
	}
	for (const struct yaml_node *item = value->first; item != NULL; item = item->next) {
		const char *entry = yaml_format(writer->tree, "%s.%s", title, item->key->text);

		if (field->type != FIELD_BOOT)
			set_cell(writer, entry, item->text,
				field->type == FIELD_RECORD ? SITE_COLUMNS_MAX : ENTRY_COLUMNS_MAX);
		else if (strcmp(item->key->text, "default") == 0)
			set_cell(writer, title, item->text, SITE_COLUMNS_MAX);
		else
			set_more(writer, entry, json_string(item->text));
	}
}

static void set_row(struct writer *writer, const Pxe__Host *host)
{
	yaml_tree_free(writer->tree);
	writer->tree = yaml_tree_new();
	struct yaml_node *map = yaml_tree_add(writer->tree, NULL, YAML_MAP);

	json_object_clear(writer->more);
	memset(writer->cells, 0, sizeof writer->cells);
	writer->cells[0] = host->name;
	for (const struct field *field = NULL; (field = field_next(OF(HOST), field)) != NULL;) {
		const struct yaml_node *before = map->last;

		value_write(writer->tree, map, field, &host->base, false);
		if (map->last != before)
			set_field(writer, field, map->last);
	}
}

static void write_cell(struct strbuf *out, const char *text, bool is_json)
{
	if (strpbrk(text, "\",;|") == NULL) {
		strbuf_add(out, text);
		return;
	}
	strbuf_add(out, "\"");
	for (const char *at = text; *at != '\0'; at++)
		strbuf_add(out, *at == '"'              ? "\"\""
				: *at == ';' && is_json ? "\\u003b"
							: (char[]){*at, '\0'});
	strbuf_add(out, "\"");
}

static void write_line(
	struct strbuf *out, const struct writer *writer, const char *const *cells, const char *more)
{
	for (size_t i = 0; i < writer->count; i++) {
		write_cell(out, cells[i] != NULL ? cells[i] : "", false);
		strbuf_add(out, i + 1 < writer->count || writer->has_more ? "," : "");
	}
	write_cell(out, writer->has_more ? more : "", true);
	strbuf_add(out, "\n");
}

/* The first pass over the hosts collects the columns. The caller frees the result. */
static char *format_table(const Pxe__ObjectList *hosts)
{
	static const char *const always[] = {"name", "mac", "ip", "groups", "boot"};
	struct writer writer = {.more = mem_check(json_object())};
	struct strbuf out = {0};

	for (; writer.count < ARRAY_COUNT(always); writer.count++)
		writer.titles[writer.count] = mem_strdup(always[writer.count]);
	for (size_t i = 0; i < hosts->n_hosts; i++)
		set_row(&writer, hosts->hosts[i]);
	write_line(&out, &writer, (const char *const *)writer.titles, SITE_COLUMN_MORE);
	for (size_t i = 0; i < hosts->n_hosts; i++) {
		set_row(&writer, hosts->hosts[i]);
		char *more = mem_check(json_dumps(writer.more, 0));

		write_line(
			&out, &writer, writer.cells, json_object_size(writer.more) > 0 ? more : "");
		free(more);
	}
	while (writer.count > 0)
		free(writer.titles[--writer.count]);
	json_decref(writer.more);
	yaml_tree_free(writer.tree);
	return strbuf_take(&out);
}

static void list_key(void *ctx, const char *key, const char *before, const char *after)
{
	(void)before;
	(void)after;
	strbuf_item(ctx, ", ", "%s", key);
}

static int check_table(const struct ctl *ctl, const Pxe__ObjectList *hosts, const char *text)
{
	struct site *site = site_open("hosts.csv", text, true);
	char buffer[200];
	struct strbuf keys = strbuf_over(buffer, sizeof buffer);
	int result = CTL_OK;

	for (size_t i = 0; i < hosts->n_hosts && result == CTL_OK; i++) {
		const Pxe__Host *host = hosts->hosts[i];
		const struct site_object *row = site_find(site, KIND(HOST), host->name);

		if (row == NULL || value_diff(&host->base, row->message, list_key, &keys) > 0)
			result = ctl_fail(ctl, CTL_REFUSED,
				"a table cannot hold %s of host %s unchanged. Run the command without --csv",
				row != NULL ? buffer : "the settings", host->name);
	}
	site_close(site);
	return result;
}

int site_write_csv(const struct ctl *ctl, const Pxe__ObjectList *hosts)
{
	char *text = format_table(hosts);
	int result = check_table(ctl, hosts, text);

	if (result == CTL_OK && (fputs(text, ctl->out) == EOF || fflush(ctl->out) != 0))
		result = ctl_fail(ctl, CTL_REFUSED, "cannot write the table");
	free(text);
	return result;
}
