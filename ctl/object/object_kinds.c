#include "ctl/object/object_kinds.h"

#include "ctl/object/show_field.h"
#include "proto/base/array.h"
#include "proto/msg/msg_ip4.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define COLUMN_BYTES 24  /* of the name of what stands in a column */
#define ROWS_AT_ONCE 256 /* that share the memory of their texts */

static const struct table_column subnet_columns[] = {{"NAME", false, false},
	{"NETWORK", false, false}, {"GATEWAY", false, false}, {"LEASE", false, false},
	{"PROFILE", false, false}, {"DNS", false, false}, {"DOMAIN", false, true},
	{"NTP", false, true}, {"MTU", true, true}, {"DHCP", false, true}, {"SHARED", false, true},
	{"QUIRKS", false, true}};

static const struct table_column pool_columns[] = {{"NAME", false, false}, {"SUBNET", false, false},
	{"FIRST", false, false}, {"LAST", false, false}, {"SIZE", true, false},
	{"ONLY", false, false}, {"EXCEPT", false, false}, {"LEASE", false, true},
	{"EXCLUDED", false, true}};

static const struct table_column group_columns[] = {{"NAME", false, false}, {"ORDER", true, false},
	{"PROFILE", false, false}, {"LEASE", false, false}, {"OPTIONS", true, false},
	{"MATCH", false, false}, {"QUIRKS", false, true}};

static const struct table_column host_columns[] = {{"NAME", false, false}, {"IP", false, false},
	{"PROFILE", false, false}, {"MAC", false, false}, {"HOSTNAME", false, true},
	{"UUID", false, true}, {"GROUPS", false, true}, {"CLIENT-ID", false, true},
	{"CIRCUIT", false, true}};

static const struct table_column profile_columns[] = {{"NAME", false, false},
	{"IMAGE", false, false}, {"BOOTS", false, false}, {"ARGS", false, true}};

/* ---- what is made of several fields */

/* Of its addresses, those that may be leased: excluded ranges may overlap. */
static uint32_t pool_size(const Pxe__Pool *pool)
{
	uint32_t first = msg_ip4_get(pool->first_ip), last = msg_ip4_get(pool->last_ip);
	uint64_t size = 0, at = first;

	while (at <= last) {
		uint64_t next = (uint64_t)last + 1, skip = at;
		for (size_t i = 0; i < pool->n_exclude; i++) {
			uint32_t from = msg_ip4_get(pool->exclude[i]->first_ip);
			uint32_t to = msg_ip4_get(pool->exclude[i]->last_ip);
			if (from <= at && at <= to && to >= skip)
				skip = (uint64_t)to + 1;
			else if (from > at && from < next)
				next = from;
		}
		size += skip > at ? 0 : next - at;
		at = skip > at ? skip : next;
	}
	return (uint32_t)size;
}

static const char *profile_boots(struct yaml_tree *tree, const Pxe__Profile *profile)
{
	return profile->local               ? "local disk"
	       : profile->script[0] != '\0' ? "script"
	       : profile->kernel[0] != '\0' ? profile->kernel
	       : profile->iso[0] != '\0'    ? profile->iso
	       : profile->menu != NULL ? yaml_format(tree, "menu of %zu", profile->menu->n_items)
				       : yaml_format(tree, "%zu loaders", profile->n_loaders);
}

/* A column that no field has for itself. */
static const char *own_text(
	struct yaml_tree *tree, const ProtobufCMessage *object, const char *column)
{
	const Pxe__Pool *pool = (const Pxe__Pool *)(const void *)object;
	char text[SHOW_BYTES];

	if (strcmp(column, "first") == 0)
		return yaml_format(tree, "%s", show_ip(&pool->first_ip, text));
	if (strcmp(column, "last") == 0)
		return yaml_format(tree, "%s", show_ip(&pool->last_ip, text));
	if (strcmp(column, "size") == 0)
		return yaml_format(tree, "%" PRIu32, pool_size(pool));
	if (strcmp(column, "options") == 0)
		return yaml_format(
			tree, "%zu", ((const Pxe__Group *)(const void *)object)->n_options);
	assert(strcmp(column, "boots") == 0);
	return profile_boots(tree, (const Pxe__Profile *)(const void *)object);
}

/* ---- rows and details */

static const char *cell_text(
	struct yaml_tree *tree, const ProtobufCMessage *object, const char *column)
{
	const struct field *field = field_by_option(field_of_type(object->descriptor), column);
	const protobuf_c_boolean *ignore = field_at(object, "ignore", NULL);
	char word[FIELD_WORD_BYTES];
	const char *text;

	if (strcmp(column, "profile") == 0 && ignore != NULL && *ignore)
		return "(ignored)";
	if (field == NULL)
		return own_text(tree, object, column);
	text = show_field(tree, field, object, NULL);
	return text[0] == '\0' && field->type == FIELD_WORD
		       ? yaml_format(tree, "%s", field_word(field, 0, word))
		       : text;
}

static void add_row(const struct object_kind *kind, struct yaml_tree *tree, struct table *table,
	const ProtobufCMessage *object)
{
	table_cell(table, *(char **)field_at(object, "name", NULL));
	for (const char *at = kind->shown; *at != '\0'; at += strspn(at, " ")) {
		char column[COLUMN_BYTES];
		size_t length = strcspn(at, " ");
		snprintf(column, sizeof column, "%.*s", (int)length, at);
		table_cell(table, cell_text(tree, object, column));
		at += length;
	}
}

struct table *object_kinds_table(
	const struct object_kind *kind, ProtobufCMessage *const *objects, size_t count)
{
	struct table *table = table_new(kind->columns, kind->column_count);
	struct yaml_tree *tree = NULL;

	for (size_t i = 0; i < count; i++) {
		if (i % ROWS_AT_ONCE == 0) {
			yaml_tree_free(tree);
			tree = yaml_tree_new();
		}
		add_row(kind, tree, table, objects[i]);
	}
	yaml_tree_free(tree);
	return table;
}

void object_kinds_show(
	struct ctl *ctl, const struct object_kind *kind, const ProtobufCMessage *object)
{
	const char *owner = *(char **)field_at(object, "owner", NULL);
	char line[SHOW_BYTES];

	show_pair(ctl, kind->noun, *(char **)field_at(object, "name", NULL));
	if (kind->kind == PXE__OBJECT_KIND__OBJECT_POOL) {
		snprintf(line, sizeof line, "%" PRIu32 " addresses",
			pool_size((const Pxe__Pool *)(const void *)object));
		show_pair(ctl, "size", line);
	}
	snprintf(line, sizeof line, "%.200s (pxectl apply)", owner);
	show_pair(ctl, "site file", owner[0] == '\0' ? "" : line);
	show_fields(ctl, object);
}

int object_kinds_show_template(struct ctl *ctl, const Pxe__Profile *profile, const char *name)
{
	for (size_t i = 0; i < profile->n_templates; i++) {
		if (strcmp(profile->templates[i]->name, name) == 0) {
			fputs(profile->templates[i]->text, ctl->out);
			return CTL_OK;
		}
	}
	return ctl_fail(ctl, CTL_NOT_FOUND, "profile %s has no template '%s'", profile->name, name);
}

#define COLUMNS(columns) columns, ARRAY_COUNT(columns)

static const struct object_kind kinds[] = {
	{"subnet", PXE__OBJECT_KIND__OBJECT_SUBNET, &pxe__subnet__descriptor,
		PXE__PUT__OBJECT_SUBNET, COLUMNS(subnet_columns),
		"cidr gateway lease profile dns domain ntp mtu dhcp shared-network quirk"},
	{"pool", PXE__OBJECT_KIND__OBJECT_POOL, &pxe__pool__descriptor, PXE__PUT__OBJECT_POOL,
		COLUMNS(pool_columns), "subnet first last size only except lease exclude"},
	{"group", PXE__OBJECT_KIND__OBJECT_GROUP, &pxe__group__descriptor, PXE__PUT__OBJECT_GROUP,
		COLUMNS(group_columns), "order profile lease options match quirk"},
	{"host", PXE__OBJECT_KIND__OBJECT_HOST, &pxe__host__descriptor, PXE__PUT__OBJECT_HOST,
		COLUMNS(host_columns), "ip profile mac hostname uuid group client-id circuit"},
	{"profile", PXE__OBJECT_KIND__OBJECT_PROFILE, &pxe__profile__descriptor,
		PXE__PUT__OBJECT_PROFILE, COLUMNS(profile_columns), "image boots args"},
};

const struct object_kind *object_kind_of(const struct invocation *in)
{
	for (size_t i = 0; i < ARRAY_COUNT(kinds); i++)
		if (strcmp(kinds[i].noun, in->command->noun) == 0)
			return &kinds[i];
	abort(); /* a command of the table names a kind that is not here */
}
