/* ctl/site/read/site_table.h: the header of a table of hosts: which setting each column holds. Pure.
 *
 * A column is named by a host's key, by its option or by a common spelling ("MAC Address"), in any
 * letter case. Other columns are left out with a warning, unless they look like a mistyped
 * setting: that is an error, because the hosts would lose the setting. IPv6 addresses may have a
 * column of their own.
 *
 * That holds only for the settings of 0.4.0, because users' tables have columns of their own, which
 * a later setting must not claim. Any setting can have a column "host.KEY". The settings of 0.5.0
 * also have a tentative column by their plain names, which is left out unless all its cells suit
 * the setting. site_columns.h refuses the table if that would change its hosts.
 */
#ifndef CTL_SITE_SITE_TABLE_H
#define CTL_SITE_SITE_TABLE_H

#include "ctl/site/read/csv.h"
#include "ctl/site/read/site.h"
#include "proto/rule/field/field.h"

#define SITE_COLUMNS_MAX   256
#define SITE_COLUMN_PREFIX "host."
/* Its cells are JSON objects of titles and texts, for the settings that an ordinary cell cannot hold. */
#define SITE_COLUMN_MORE SITE_COLUMN_PREFIX "more_settings"
/* It marks the web page's report. Earlier releases refuse this title too. */
#define SITE_COLUMN_REPORT "name.not_for_import"

enum site_family { SITE_ANY_FAMILY, SITE_IP4, SITE_IP6 };

struct site_column {
	const char *title;         /* as it is written; "": none */
	const struct field *field; /* NULL: the column is left out */
	struct yaml_node key;      /* the field's key, at the title's place */
	struct yaml_node entry;    /* of a map: "slot" of "vars.slot"; else its text is NULL */
	/* "SLOT" of "VARS.SLOT", where the letter case says nothing about the variable's name;
	 * `entry` is then in lower case until site_merge_spellings(). Else NULL. */
	const char *recased;
	const char *
		subnet; /* "ib" of "ip.ib", whose addresses add to those of the other columns; else NULL */
	enum site_family family; /* of the addresses in a column such as "IPv6 Address" */
	bool is_tentative;
	bool is_more;                /* it is SITE_COLUMN_MORE */
	const struct field *dropped; /* of a tentative column that is left out; else NULL */
	struct yaml_node cause;      /* the cell or title because of which it is left out */
};

struct site_table {
	const char *file;
	const char *owner; /* that it has when it is applied by itself; NULL: it is not included */
	struct site_column columns[SITE_COLUMNS_MAX];
	size_t count;
	/* Quoted cells that seem to contain further rows, with their texts. */
	struct yaml_node *doubtful_cells;
};

/* How many settings the row at `row` names; 0 if none of its cells can be the hosts' name. */
size_t site_table_score(struct csv row);
/* Read the header at `csv`, and move past it. NULL after reporting an error. */
struct site_table *site_table_read(struct site *site, const char *file, struct csv *csv);
/* Leaves a tentative column out, with a warning. `reason` completes "because". */
void site_table_leave_out(struct site *site, struct site_column *column,
	const struct yaml_node *cause, const char *reason);
/* The place of a cell, for a message. */
struct yaml_node site_table_place(const char *file, const struct csv_cell *cell);
/* Report wrong quotes or a spreadsheet's error value in any cell. Returns true if there is none. */
bool site_table_check_cell(struct site *site, const char *file, const struct csv_cell *cell);

#endif
