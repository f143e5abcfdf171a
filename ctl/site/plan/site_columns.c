#include "ctl/site/plan/site_columns.h"

#include "ctl/site/read/site_impl.h"
#include "ctl/site/read/site_table.h"
#include "proto/diag/codes/site.h"
#include "proto/value/value.h"

#include <string.h>

#define READ_AS_SETTING                                                                            \
	"column '%.80s' is read as the hosts' setting %s. To confirm that, name "                  \
	"it " SITE_COLUMN_PREFIX "%s; to leave it out, put # before its name"
#define REMEDY         "Correct this cell; if the column means something else, put # before its name"
#define LONE_REMOTE_ID "host %s has a remote id, which names only a switch, but no circuit"

struct settler {
	struct site *site;
	const struct site_table *table;
	const struct site_have *have; /* may be NULL */
	bool keeps_circuits;          /* they come from the cluster, not from the table */
};

static bool has_column(const struct site_table *table, const struct field *field)
{
	for (size_t i = 0; i < table->count; i++)
		if (table->columns[i].field == field)
			return true;
	return false;
}

/* NULL: the cluster has no such host. */
static const Pxe__Host *stored_host(const struct settler *settler, const struct site_object *row)
{
	return settler->have != NULL && settler->have->list[KIND(HOST)] != NULL
		       ? (const void *)site_plan_find(settler->have, KIND(HOST), row->name)
		       : NULL;
}

static bool is_remote_id(const struct field *field)
{
	return strcmp(field->key, "remote_id") == 0;
}

/* Returns a host of the table that has the setting in the cluster, or NULL. */
static const char *find_user(const struct settler *settler, const struct field *field)
{
	for (size_t i = 0; i < settler->site->object_count; i++) {
		const struct site_object *row = settler->site->objects[i];
		const Pxe__Host *host =
			row->table == settler->table ? stored_host(settler, row) : NULL;

		if (host != NULL && (is_remote_id(field) ? host->n_remote_id > 0
							 : host->bond != PXE__BOND__BOND_UNSET))
			return host->name;
	}
	return NULL;
}

static bool has_circuit(const struct settler *settler, const struct site_object *row)
{
	const Pxe__Host *host =
		settler->keeps_circuits ? stored_host(settler, row) : (const void *)row->message;

	return host != NULL && host->n_circuit_id > 0;
}

/* Counts the rows that have a circuit, or that lack one. `with_remote_id` counts only those that have a remote ID. */
static size_t count_rows(const struct settler *settler, bool with_circuit, bool with_remote_id)
{
	size_t count = 0;

	for (size_t i = 0; i < settler->site->object_count; i++) {
		const struct site_object *row = settler->site->objects[i];

		count += row->table == settler->table &&
			 has_circuit(settler, row) == with_circuit &&
			 (!with_remote_id ||
				 ((const Pxe__Host *)(const void *)row->message)->n_remote_id > 0);
	}
	return count;
}

/* ---- columns that the reader has left out */

static void check_dropped(const struct settler *settler, const struct site_column *column)
{
	const struct field *field = column->dropped;

	if (has_column(settler->table, field))
		return;
	const char *user = find_user(settler, field);

	if (user != NULL)
		site_error(settler->site, &column->cause,
			"column '%.80s' cannot be left out, because host %s has the setting %s. " REMEDY,
			column->title, user, field->key);
	else if (is_remote_id(field) && count_rows(settler, true, false) > 0)
		site_error(settler->site, &column->cause,
			"column '%.80s' cannot be left out, because the hosts' circuits would match "
			"behind every switch. " REMEDY,
			column->title);
}

/* ---- tentative columns */

/* A remote ID names the switch of a circuit, so a row without a circuit cannot have one. */
static void drop_lone_remote_ids(
	const struct settler *settler, const struct field *field, const char *user)
{
	for (size_t i = 0; i < settler->site->object_count; i++) {
		struct site_object *row = settler->site->objects[i];

		if (row->table != settler->table || has_circuit(settler, row) ||
			((const Pxe__Host *)(const void *)row->message)->n_remote_id == 0)
			continue;
		const struct yaml_node *cell = site_key_node(row, field->key);

		if (user != NULL)
			site_error(settler->site, cell,
				LONE_REMOTE_ID ": add its circuit, or empty this cell", row->name);
		else
			site_warn(settler->site, cell, CODE(row_doubtful),
				LONE_REMOTE_ID
				", so this cell is left out. Add its circuit or empty the "
				"cell, or the table will be refused once its hosts have "
				"remote IDs",
				row->name);
		value_clear(row->message, field);
	}
}

static void clear_column(
	struct site *site, const struct site_table *table, const struct field *field)
{
	for (size_t i = 0; i < site->object_count; i++)
		if (site->objects[i]->table == table)
			value_clear(site->objects[i]->message, field);
}

static bool has_exact_title(const struct site_column *column)
{
	return strcmp(column->title, column->field->key) == 0 ||
	       strcmp(column->title, column->field->option) == 0;
}

static void settle(const struct settler *settler, struct site_column *column)
{
	const struct field *field = column->field;
	const char *obstacle = NULL;

	if (is_remote_id(field) && count_rows(settler, false, true) > 0) {
		const char *user = find_user(settler, field);

		if (user == NULL && count_rows(settler, true, true) == 0)
			obstacle = "a host has a value in it but no circuit";
		else
			drop_lone_remote_ids(settler, field, user);
	}
	if (obstacle != NULL) {
		clear_column(settler->site, settler->table, field);
		site_table_leave_out(settler->site, column, &column->key, obstacle);
	} else if (!has_exact_title(column)) {
		site_warn(settler->site, &column->key, CODE(column_as_setting), READ_AS_SETTING,
			column->title, field->key, field->key);
	}
}

/* Otherwise a column such as "ip.gateway" would become reservations. */
static void check_subnet(const struct settler *settler, const struct site_column *column)
{
	const Pxe__ObjectList *stored = settler->have->list[KIND(SUBNET)];

	for (size_t i = 0; stored != NULL && i < stored->n_subnets; i++)
		if (strcasecmp(stored->subnets[i]->name, column->subnet) == 0)
			return;
	if (site_find(settler->site, KIND(SUBNET), column->subnet) == NULL)
		site_error(settler->site, &column->key,
			"column '%s' has the addresses of subnet '%s', which does not exist. Add the subnet, or correct the title",
			column->title, column->subnet);
}

void site_columns_settle(struct site *site, const struct site_have *have)
{
	for (size_t at = 0; at < site->table_count; at++) {
		struct site_table *table = site->tables[at];
		const struct settler settler = {site, table, have,
			have != NULL && !has_column(table, field_by_json(OF(HOST), "circuit_id"))};

		for (size_t i = 0; i < table->count; i++)
			if (table->columns[i].is_tentative)
				settle(&settler, &table->columns[i]);
			else if (table->columns[i].dropped != NULL)
				check_dropped(&settler, &table->columns[i]);
			else if (table->columns[i].subnet != NULL && have != NULL)
				check_subnet(&settler, &table->columns[i]);
	}
}

void site_columns_note(const struct ctl *ctl, const struct site *site)
{
	for (size_t at = 0; at < site->table_count; at++) {
		for (size_t i = 0; i < site->tables[at]->count; i++) {
			const struct site_column *column = &site->tables[at]->columns[i];

			if (column->is_tentative && has_exact_title(column))
				ctl_hint(ctl, READ_AS_SETTING, column->title, column->field->key,
					column->field->key);
		}
	}
}

/* ---- rows inside a quoted cell */

static bool has_cell(const char *rows, const char *name)
{
	static const char bounds[] = "\r\n,;\t|\" ";

	for (const char *at = strchr(rows, '\n'); at != NULL && (at = strstr(at, name)) != NULL;
		at++)
		if (strchr(bounds, at[-1]) != NULL && strchr(bounds, at[strlen(name)]) != NULL)
			return true;
	return false;
}

void site_columns_check_removals(struct site *site, const struct site_plan *plan)
{
	for (size_t at = 0; at < site->table_count; at++)
		for (const struct yaml_node *cell = site->tables[at]->doubtful_cells; cell != NULL;
			cell = cell->next)
			for (size_t i = 0; i < plan->count; i++) {
				const struct site_step *step = &plan->steps[i];

				if (step->step == SITE_REMOVE && step->kind == KIND(HOST) &&
					has_cell(cell->text, step->name))
					site_error(site, cell,
						"--prune would remove host %s, whose row is inside this "
						"quoted cell: correct the quotes",
						step->name);
			}
}
